//! Prints every table of the benches, and turns a bench's lines of JSON into the text of its page.
//!
//! A line is an array for a row of a table, or a string for a paragraph. A table's first row has its headings.

use anyhow::{bail, ensure};
use serde_json::Value;

/// Returns a table in Markdown. A column of figures stands on the right, so that their digits line up.
pub(super) fn table(headings: &[impl AsRef<str>], rows: &[Vec<String>]) -> String {
    debug_assert!(rows.iter().all(|row| row.len() == headings.len()));
    let line = |cells: Vec<&str>| format!("| {} |\n", cells.join(" | "));
    let mut text = line(headings.iter().map(AsRef::as_ref).collect());
    for column in 0..headings.len() {
        let has_figures = column > 0 && rows.iter().all(|row| is_figure(&row[column]));
        text += if has_figures { "|---:" } else { "|---" };
    }
    text += "|\n";
    for row in rows {
        text += &line(row.iter().map(String::as_str).collect());
    }
    text
}

/// A missing figure counts too.
fn is_figure(cell: &str) -> bool {
    let first = cell.trim_start_matches('*').chars().next();
    first.is_none_or(|first| first.is_ascii_digit() || first == '–')
}

/// Returns the tables and paragraphs that a bench has printed.
pub(super) fn text(lines: &[Value]) -> anyhow::Result<String> {
    let cell = |value: &Value| {
        value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned)
    };
    let mut parts = Vec::new();
    for part in lines.chunk_by(|one, next| one.is_array() && next.is_array()) {
        parts.push(match part {
            [Value::String(paragraph)] => format!("{paragraph}\n"),
            [Value::Array(headings), rows @ ..] => {
                let rows = rows.iter().filter_map(Value::as_array);
                let rows = Vec::from_iter(rows.map(|row| Vec::from_iter(row.iter().map(cell))));
                for row in &rows {
                    let count = headings.len();
                    ensure!(
                        row.len() == count,
                        "the row {row:?} must have {count} cells"
                    );
                }
                table(&Vec::from_iter(headings.iter().map(cell)), &rows)
            }
            _ => bail!("a bench must print arrays and strings before its figures, not {part:?}"),
        });
    }
    Ok(parts.join("\n"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn rows_become_a_table_with_its_figures_on_the_right_and_a_string_a_paragraph()
    -> anyhow::Result<()> {
        let lines = [
            json!(["circuit", "k", "ratio", "missed"]),
            json!(["2 hashes", 12, "**0.50**", "`a`"]),
            json!(["mean", "", "–", "1"]),
            json!("A sentence."),
        ];
        let page = "| circuit | k | ratio | missed |\n|---|---:|---:|---|\n\
                    | 2 hashes | 12 | **0.50** | `a` |\n| mean |  | – | 1 |\n\nA sentence.\n";
        assert_eq!(text(&lines)?, page);
        Ok(())
    }

    #[test]
    fn a_row_that_lacks_a_cell_is_refused() {
        let refused =
            text(&[json!(["a", "b"]), json!(["only"])]).map_err(|error| error.to_string());
        assert_eq!(
            refused,
            Err("the row [\"only\"] must have 2 cells".to_owned())
        );
    }
}
