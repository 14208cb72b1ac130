//! Reads the rows of a list as spreadsheets and databases save it, without losing a line.

use anyhow::{bail, ensure};
use csv::{ReaderBuilder, StringRecord};

/// Rows in which the headings are sought. A title may stand above them.
pub(super) const HEADING_ROWS: usize = 50;

/// Lines that one message names: enough to show a pattern.
const NAMED_LINES_MAX: usize = 20;

/// The characters that may separate cells.
pub(super) const SEPARATORS: [u8; 4] = *b",;\t|";

/// A list with a row of headings.
pub(super) struct Table<'a> {
    text: &'a str,
    separator: u8,
    pub(super) headings: Row<'a>,
}

/// A row that is not empty.
pub(super) struct Row<'a> {
    pub(super) line: u64,
    cells: StringRecord,
    source: &'a str,
}

/// Ends all lines with line feeds, because the parser counts only those.
pub(super) fn with_line_feeds(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}

/// Names lines in a message: `line 3`, or `lines 3, 7`.
pub(super) fn name_lines(lines: &[u64]) -> String {
    let named = Vec::from_iter(lines.iter().take(NAMED_LINES_MAX).map(u64::to_string)).join(", ");
    match lines.len() {
        1 => format!("line {named}"),
        count if count <= NAMED_LINES_MAX => format!("lines {named}"),
        count => format!("lines {named} and {} more", count - NAMED_LINES_MAX),
    }
}

// === impl Table ===

impl<'a> Table<'a> {
    /// Finds the row with all of these headings, in a text [`with_line_feeds`].
    pub(super) fn find(text: &'a str, wanted: &[&str]) -> Option<Self> {
        SEPARATORS.into_iter().find_map(|separator| {
            let has_all = |row: &Row<'_>| wanted.iter().all(|it| !row.columns(it).is_empty());
            let headings = rows(text, separator).take(HEADING_ROWS).find(has_all)?;
            Some(Self {
                text,
                separator,
                headings,
            })
        })
    }

    /// The one column with this heading.
    pub(super) fn column(&self, heading: &str) -> anyhow::Result<usize> {
        let line = self.headings.line;
        match self.headings.columns(heading)[..] {
            [column] => Ok(column),
            [] => bail!("line {line} lacks the heading `{heading}`: name one of its headings"),
            _ => bail!("line {line} has a heading twice: rename the column that is not meant"),
        }
    }

    /// Refuses a list with data outside its [rows](Self::rows). A line is data if one of its `columns` has a value.
    pub(super) fn check(
        &self,
        columns: &[usize],
        is_value: impl Fn(&str) -> bool,
    ) -> anyhow::Result<()> {
        let is_data = |line: &&str| {
            let mut cells = line.split(char::from(self.separator)).enumerate();
            cells.any(|(at, cell)| columns.contains(&at) && is_value(cell.trim_matches(['"', ' '])))
        };
        for row in rows(self.text, self.separator) {
            let line = row.line;
            // The parser lets an open quote run on to the next quote, or to the end of the list.
            let is_closed = |cell: &str| {
                let quoted = format!("\"{}\"", cell.replace('"', "\"\""));
                row.source.contains(&quoted)
            };
            let own_data = usize::from(line > self.headings.line);
            let mut long_cells = row.cells.iter().filter(|cell| cell.contains('\n'));
            ensure!(
                long_cells.all(|cell| is_closed(cell)
                    && row.source.lines().filter(is_data).count() <= own_data),
                "line {line} opens a quote that takes in the lines below it: close the quote on this line"
            );
            ensure!(
                line >= self.headings.line || !columns.iter().any(|at| is_value(row.cell(*at))),
                "line {line} looks like a row, but stands above the headings: move it below them, or remove it"
            );
            ensure!(
                line <= self.headings.line || row.width() <= self.headings.width(),
                "line {line} has more cells than there are headings: put quotes around a cell that has the separator, \
                 or add a heading"
            );
        }
        Ok(())
    }

    /// The rows below the headings.
    pub(super) fn rows(&self) -> impl Iterator<Item = Row<'a>> {
        rows(self.text, self.separator).filter(|row| row.line > self.headings.line)
    }
}

// === impl Row ===

impl Row<'_> {
    /// A cell without the spaces around it. A missing cell is empty.
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).unwrap_or_default().trim()
    }

    /// The number of cells, without the empty ones at the end.
    pub(super) fn width(&self) -> usize {
        let last = (0..self.cells.len()).rfind(|at| !self.cell(*at).is_empty());
        last.map_or(0, |at| at + 1)
    }

    /// The columns with this text, in capitals or not.
    pub(super) fn columns(&self, text: &str) -> Vec<usize> {
        let text = text.trim().to_lowercase();
        let has_it = |at: &usize| self.cell(*at).trim_matches('"').to_lowercase() == text;
        (0..self.cells.len()).filter(has_it).collect()
    }
}

fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row<'_>> {
    let mut reader = ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes());
    let rows = std::iter::from_fn(move || {
        let (start, mut cells) = (reader.position().clone(), StringRecord::new());
        // Text in memory, in rows of any length, has no errors.
        let is_read = reader.read_record(&mut cells).ok()?;
        let source = &text[start.byte() as usize..reader.position().byte() as usize];
        // A row's position is that of the empty lines before it.
        let empty = source.bytes().take_while(|byte| *byte == b'\n').count();
        is_read.then_some(Row {
            line: start.line() + empty as u64,
            cells,
            source,
        })
    });
    rows.filter(|row| row.width() > 0)
}
