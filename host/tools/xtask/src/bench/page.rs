//! Writes the benches' figures: each into its page, and into the page of targets whether it meets its target.

pub(super) mod promises;

use std::fmt::Write as _;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::Context as _;
use serde_json::Value;

use super::{markdown, provers};
use promises::{LEAD, PROMISES, Promise, Target};

/// The page, relative to the workspace.
pub(super) const PAGE: &str = "tests/bench/platform.md";

/// The only page that has the targets.
pub(super) const TARGETS: &str = "tests/bench/targets.md";

/// Ends the part of a page that a bench writes. The text outside such blocks is written by hand.
const BLOCK_END: &str = "\n<!-- end -->\n";

/// The folder of the benches' results, relative to the workspace.
const LINES: &str = "target/bench";

/// A target with its measured figure.
struct Row {
    promise: &'static Promise,
    figure: Option<f64>,
}

/// The figures of one or more benches.
pub(super) struct Page {
    rows: Vec<Row>,
}

/// Stores a bench's result. The pages use the newest result of each bench.
pub(super) fn keep(workspace: &Path, line: &Value) -> anyhow::Result<()> {
    let name = line["bench"]
        .as_str()
        .context("the bench's result has no name")?;
    let folder = workspace.join(LINES);
    fs::create_dir_all(&folder)
        .and_then(|()| fs::write(folder.join(format!("{name}.json")), line.to_string()))
        .with_context(|| format!("could not write to {LINES}"))
}

/// Writes the stored results to the pages. A bench without a result keeps its figures there.
pub(super) fn write(workspace: &Path) -> anyhow::Result<()> {
    for bench in benches(PROMISES).chain(benches(LEAD)) {
        let file = format!("{LINES}/{bench}.json");
        match fs::read(workspace.join(&file))
            .and_then(|it| Ok(serde_json::from_slice::<Value>(&it)?))
        {
            Ok(line) => renew(workspace, bench, &line)?,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                println!("`{bench}` has no result, so its figures stay")
            }
            Err(error) => return Err(error).context(format!("could not read {file}")),
        }
    }
    Ok(())
}

/// Writes the result of `prove`, or of a bench of the platform's page.
pub(super) fn renew(workspace: &Path, bench: &str, line: &Value) -> anyhow::Result<()> {
    let promises = PROMISES.iter().chain(LEAD).filter(|it| it.bench == bench);
    let page = Page::of(promises, std::slice::from_ref(line));
    if bench == "prove" {
        provers::write(workspace, line)?;
    } else {
        let section = page.section(bench, line);
        edit(workspace, PAGE, bench, |old| {
            with_section(old, bench, &section)
        })?;
    }
    page.write_targets(workspace, bench)
}

/// Rewrites a page. `change` returns nothing if the page has no place for the bench.
fn edit(
    workspace: &Path,
    page: &str,
    bench: &str,
    change: impl FnOnce(&str) -> Option<String>,
) -> anyhow::Result<()> {
    let path = workspace.join(page);
    let old = fs::read_to_string(&path).with_context(|| format!("could not read {page}"))?;
    let new = change(&old).with_context(|| {
        format!("{page} has no place for `{bench}`: add one like another bench's")
    })?;
    fs::write(path, new).with_context(|| format!("could not write {page}"))
}

/// Replaces the block of a page that a bench writes.
pub(super) fn write_block(
    workspace: &Path,
    page: &str,
    bench: &str,
    text: &str,
) -> anyhow::Result<()> {
    edit(workspace, page, bench, |old| with_block(old, bench, text))
}

/// The page with `text` between the comment that names a bench and the next [`BLOCK_END`].
pub(super) fn with_block(page: &str, bench: &str, text: &str) -> Option<String> {
    let start = format!("<!-- written by `cargo xtask bench {bench}` -->\n");
    let (before, rest) = page.split_once(&start)?;
    let (_, after) = rest.split_once(BLOCK_END)?;
    Some(format!("{before}{start}\n{text}{BLOCK_END}{after}"))
}

/// The page with `text` between a bench's heading and the next one.
fn with_section(page: &str, bench: &str, text: &str) -> Option<String> {
    let heading = format!("\n## {bench}\n");
    let (before, rest) = page.split_once(&heading)?;
    let after = rest.find("\n## ").map_or("", |at| &rest[at..]);
    Some(format!("{before}{heading}\n{text}{after}"))
}

/// The page with `rows` in place of the adjacent rows that begin with a bench's name.
pub(super) fn with_rows(page: &str, bench: &str, rows: &str) -> Option<String> {
    let start = format!("| `{bench}` |");
    let (before, rest) = page.split_at(page.find(&start)?);
    let after: String = rest
        .split_inclusive('\n')
        .skip_while(|row| row.starts_with(&start))
        .collect();
    Some(format!("{before}{rows}{after}"))
}

// === impl Page ===

impl Page {
    /// Finds each figure in the benches' results.
    pub(super) fn of(
        promises: impl IntoIterator<Item = &'static Promise>,
        lines: &[Value],
    ) -> Self {
        let figure = |promise: &Promise| {
            let line = lines.iter().find(|line| line["bench"] == promise.bench)?;
            line.pointer(promise.pointer)?.as_f64()
        };
        let rows = promises.into_iter().map(|promise| Row {
            promise,
            figure: figure(promise),
        });
        Self {
            rows: rows.collect(),
        }
    }

    /// All figures as one table in Markdown.
    pub(super) fn table(&self) -> String {
        let rows = self.rows.iter().map(|row| {
            let Promise {
                bench,
                what,
                target,
                ..
            } = row.promise;
            vec![
                format!("`{bench}`"),
                what.to_string(),
                row.shown(),
                target.shown(),
                row.verdict().to_owned(),
            ]
        });
        markdown::table(
            &["bench", "figure", "measured", "target", "met"],
            &Vec::from_iter(rows),
        )
    }

    /// A bench's section of the platform's page: a link to its method, when it was measured, and its figures.
    fn section(&self, bench: &str, line: &Value) -> String {
        let rows = self.rows.iter().map(|row| {
            let Promise { what, way, .. } = row.promise;
            vec![what.to_string(), row.shown(), way.shown().to_string()]
        });
        let table = markdown::table(&["figure", "measured", "how"], &Vec::from_iter(rows));
        format!("[Method](README.md#{bench}). {}\n\n{table}", measured(line))
    }

    /// Prints a bench's figures, and writes whether they meet their targets.
    pub(super) fn write_targets(&self, workspace: &Path, bench: &str) -> anyhow::Result<()> {
        let mut rows = String::new();
        for row in &self.rows {
            let Promise { what, target, .. } = row.promise;
            if !matches!(target, Target::Stated) {
                let _ = writeln!(
                    rows,
                    "| `{bench}` | {what} | {} | {} |",
                    target.shown(),
                    row.verdict()
                );
            }
        }
        if rows.is_empty() {
            return Ok(());
        }
        println!("\n{}", self.table());
        edit(workspace, TARGETS, bench, |old| {
            with_rows(old, bench, &rows)
        })
    }
}

// === impl Row ===

impl Row {
    fn shown(&self) -> String {
        self.figure.map_or_else(|| "–".to_owned(), shown)
    }

    fn verdict(&self) -> &'static str {
        match (self.margin(), self.promise.target) {
            (_, Target::Stated) => "",
            (Some(margin), _) if margin >= 1.0 => "yes",
            (Some(_), _) => "no",
            (None, _) => "not measured",
        }
    }

    /// How many times better than the target the figure is.
    fn margin(&self) -> Option<f64> {
        let figure = self.figure?;
        match self.promise.target {
            // A target of zero has no ratio.
            Target::AtMost(0.0) => Some(f64::from(figure <= 0.0)),
            // Less than nothing added is as good as a hair's breadth.
            Target::AtMost(most) => Some(most / figure.max(most / 16.0)),
            Target::AtLeast(least) => Some((figure / least).max(1.0 / 16.0)),
            Target::Stated => None,
        }
    }
}

/// The names of the benches, in the page's order.
fn benches(promises: &[Promise]) -> impl Iterator<Item = &'static str> {
    let together = promises.chunk_by(|one, next| one.bench == next.bench);
    together.filter_map(|promises| Some(promises.first()?.bench))
}

/// When, at which commit and where a bench's line was measured.
pub(super) fn measured(line: &Value) -> String {
    let stamp = ["date", "commit", "machine"].map(|field| line[field].as_str());
    match stamp {
        [Some(date), Some(commit), Some(machine)] => {
            format!("Measured on {date} at {commit}, on {machine}.")
        }
        [Some(date), Some(commit), None] => format!("Measured on {date} at {commit}."),
        _ => "Measured before dates and commits were recorded.".to_owned(),
    }
}

fn shown(figure: f64) -> String {
    if figure >= 100.0 {
        format!("{figure:.0}")
    } else {
        format!("{figure:.3}")
    }
}

#[cfg(test)]
mod tests {
    //! Tests of the page's rows and sections.

    use serde_json::json;

    use super::*;

    #[test]
    fn a_figure_is_held_to_its_promise_and_a_missing_one_is_said_to_be_missing() {
        let page = Page::of(
            PROMISES,
            &[
                json!({"bench": "scale", "ratio": 1.95}),
                json!({"bench": "witness", "ratio": 1.5}),
            ],
        );
        let table = page.table();
        let row = |bench: &str| {
            let line = table
                .lines()
                .find(|line| line.contains(&format!("`{bench}`")));
            line.unwrap_or_default().to_owned()
        };
        assert!(
            row("scale").ends_with("| 1.950 | at least 1.9 | yes |"),
            "{}",
            row("scale")
        );
        assert!(row("witness").ends_with("| 1.500 | at most 1.3 | no |"));
        assert!(row("failover").ends_with("| – | at most 2 | not measured |"));
    }

    #[test]
    fn a_block_is_replaced_and_the_rest_of_its_page_stays() {
        let block = |bench, text| {
            format!("<!-- written by `cargo xtask bench {bench}` -->\n\n{text}\n\n<!-- end -->\n")
        };
        let page = format!(
            "# Page\n{}by hand\n{}",
            block("one", "old"),
            block("two", "kept")
        );
        let new = with_block(&page, "one", "new\n");
        assert_eq!(new, Some(page.replace("old", "new")));
        assert_eq!(with_block(&page, "three", ""), None);
    }

    #[test]
    fn a_result_renews_its_own_figures_and_verdicts_and_the_others_stay() -> anyhow::Result<()> {
        let copy = copy_of_the_pages()?;
        let read = |page| fs::read_to_string(copy.path().join(page));
        let others = |page: &str| {
            Vec::from_iter(
                page.lines()
                    .filter(|it| !it.contains("#scale)") && !it.contains("per second with two"))
                    .map(str::to_owned),
            )
        };
        let before = [others(&read(PAGE)?), others(&read(TARGETS)?)];
        for (ratio, met) in [(1.95, "yes"), (1.5, "no")] {
            let line = json!({"bench": "scale", "ratio": ratio, "date": "2026-11-24", "commit": "0123abcd"});
            keep(copy.path(), &line)?;
            write(copy.path())?;
            let (page, targets) = (read(PAGE)?, read(TARGETS)?);
            assert!(page.contains("#scale). Measured on 2026-11-24 at 0123abcd.\n"));
            assert!(page.contains(&format!("one worker | {ratio:.3} | alternating |\n")));
            assert!(targets.contains(&format!("one worker | at least 1.9 | {met} |\n")));
            assert_eq!(targets.matches("| `scale` |").count(), 1);
            assert_eq!([others(&page), others(&targets)], before);
        }
        Ok(())
    }

    #[test]
    fn each_bench_has_the_section_that_its_figures_link_to() {
        let methods = include_str!("../../../../../tests/bench/README.md");
        for bench in benches(PROMISES).chain(benches(LEAD)) {
            assert!(methods.contains(&format!("\n## {bench}\n")), "{bench}");
        }
    }

    #[test]
    fn each_bench_has_its_places_in_the_pages() -> anyhow::Result<()> {
        let (copy, mut seen) = (copy_of_the_pages()?, Vec::new());
        for bench in benches(PROMISES).chain(benches(LEAD)) {
            assert!(!seen.contains(&bench), "a bench's promises stand together");
            seen.push(bench);
            renew(copy.path(), bench, &json!({"bench": bench, "rows": []}))?;
        }
        Ok(())
    }

    fn copy_of_the_pages() -> anyhow::Result<tempfile::TempDir> {
        let copy = tempfile::tempdir()?;
        for folder in ["docs", "tests/bench"] {
            fs::create_dir_all(copy.path().join(folder))?;
        }
        for page in [PAGE, TARGETS, provers::PAGE] {
            fs::copy(crate::workspace()?.join(page), copy.path().join(page))?;
        }
        Ok(copy)
    }
}
