//! Writes the benches' figures: the platform's page, the summary on the prover's page, and the page of targets.

pub(super) mod promises;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde_json::Value;

use super::provers;
use promises::{LEAD, PROMISES, Promise, Target};

/// The page, relative to the workspace.
const PAGE: &str = "docs/platform-benchmarks.md";

/// The only page that has the targets.
pub(super) const TARGETS: &str = "docs/targets.md";

/// Ends the part of a page that a bench writes. The text outside such blocks is written by hand.
const BLOCK_END: &str = "\n<!-- end -->\n";

/// The folder of the benches' results, relative to the workspace.
const LINES: &str = "target/bench";

/// A target with its measured figure.
struct Row {
    promise: &'static Promise,
    figure: Option<f64>,
}

/// What one run of all benches measured.
pub(super) struct Page {
    promises: &'static [Promise],
    rows: Vec<Row>,
    /// Date and commit of each measured bench.
    measured: BTreeMap<&'static str, String>,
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

/// Prints the stored results, and writes them to the pages. The platform's part is written first, because the
/// prover's needs benches that take much longer.
pub(super) fn write(workspace: &Path) -> anyhow::Result<()> {
    let platform = Page::kept(PROMISES, workspace)?;
    println!("\n{}", platform.table());
    platform.write(workspace)?;
    write_block(workspace, TARGETS, "page", &platform.targets())?;
    let lead = Page::kept(LEAD, workspace)?;
    println!("{}", lead.table());
    write_block(workspace, TARGETS, "prove", &lead.targets())?;
    write_block(workspace, provers::PAGE, "page", &lead.summary())
}

/// Replaces the block of a page that a bench writes.
pub(super) fn write_block(
    workspace: &Path,
    page: &str,
    bench: &str,
    text: &str,
) -> anyhow::Result<()> {
    let path = workspace.join(page);
    let old = fs::read_to_string(&path).with_context(|| format!("could not read {page}"))?;
    let new = with_block(&old, bench, text)
        .with_context(|| format!("{page} lacks the comments around the figures of `{bench}`"))?;
    fs::write(path, new).with_context(|| format!("could not write {page}"))
}

/// The page with `text` between the comment that names a bench and the next [`BLOCK_END`].
pub(super) fn with_block(page: &str, bench: &str, text: &str) -> Option<String> {
    let start = format!("<!-- written by `cargo xtask bench {bench}` -->\n");
    let (before, rest) = page.split_once(&start)?;
    let (_, after) = rest.split_once(BLOCK_END)?;
    Some(format!("{before}{start}\n{text}{BLOCK_END}{after}"))
}

// === impl Page ===

impl Page {
    /// Finds each figure in the benches' results.
    pub(super) fn of(promises: &'static [Promise], lines: &[Value]) -> Self {
        let figure = |promise: &Promise| {
            let line = lines.iter().find(|line| line["bench"] == promise.bench)?;
            line.pointer(promise.pointer)?.as_f64()
        };
        let rows = promises.iter().map(|promise| Row {
            promise,
            figure: figure(promise),
        });
        let measured = benches(promises).filter_map(|bench| {
            let line = lines.iter().find(|line| line["bench"] == bench)?;
            Some((bench, measured(line)))
        });
        Self {
            promises,
            rows: rows.collect(),
            measured: measured.collect(),
        }
    }

    /// All figures as one table in Markdown.
    pub(super) fn table(&self) -> String {
        self.table_of(|_| true)
    }

    fn table_of(&self, is_shown: impl Fn(&Row) -> bool) -> String {
        let mut table =
            "| bench | figure | measured | target | met |\n|---|---|---|---|---|\n".to_owned();
        for row in self.rows.iter().filter(|row| is_shown(row)) {
            let _ = writeln!(
                table,
                "| `{}` | {} | {} | {} | {} |",
                row.promise.bench,
                row.promise.what,
                row.shown(),
                row.promise.target.shown(),
                row.verdict()
            );
        }
        table
    }

    /// A section for each bench: when it was measured, a link to its method, and its figures.
    fn sections(&self) -> String {
        let mut text = String::new();
        for bench in benches(self.promises) {
            let measured = self.measured.get(bench);
            let measured = measured.map_or("Not measured.", String::as_str);
            let _ = writeln!(
                text,
                "## {bench}\n\n[Method](bench-methods.md#{bench}). {measured}"
            );
            text.push_str("\n| figure | measured | how |\n|---|---|---|\n");
            for row in self.rows.iter().filter(|row| row.promise.bench == bench) {
                let _ = writeln!(
                    text,
                    "| {} | {} | {} |",
                    row.promise.what,
                    row.shown(),
                    row.promise.way.shown()
                );
            }
            text.push('\n');
        }
        text
    }

    /// The page made from the stored results.
    fn kept(promises: &'static [Promise], workspace: &Path) -> anyhow::Result<Self> {
        let mut lines = Vec::new();
        for bench in benches(promises) {
            let path = workspace.join(LINES).join(format!("{bench}.json"));
            let line = fs::read_to_string(&path).with_context(|| {
                format!("{bench} has not been measured yet: run `cargo xtask bench {bench}`")
            })?;
            lines.push(serde_json::from_str(&line)?);
        }
        Ok(Self::of(promises, &lines))
    }

    /// The figures that have a target, each beside it.
    pub(super) fn targets(&self) -> String {
        self.dated(&self.table_of(|row| !matches!(row.promise.target, Target::Stated)))
    }

    /// All figures, without their targets.
    fn summary(&self) -> String {
        let mut table = "| figure | measured |\n|---|---|\n".to_owned();
        for row in &self.rows {
            let _ = writeln!(table, "| {} | {} |", row.promise.what, row.shown());
        }
        self.dated(&table)
    }

    /// A table, below the dates and commits of its figures.
    fn dated(&self, table: &str) -> String {
        let stamps: BTreeSet<&str> = self.measured.values().map(String::as_str).collect();
        format!("{}\n\n{table}", Vec::from_iter(stamps).join(" "))
    }

    /// Writes the platform's page.
    fn write(&self, workspace: &Path) -> anyhow::Result<()> {
        let page = format!(
            "# Benchmarks of the platform\n\n\
             These are figures of whole nodes and clusters. [The prover has its own page](benchmarks.md).\n\
             Each figure comes from one run on one machine. Most are ratios of two things measured in the same run, because a ratio depends much less on the machine than a time does. `A / B` means A divided by B.\n\n\
             | how | meaning |\n\
             |---|---|\n\
             | alternating | both sides in turns, so that noise on the machine affects both |\n\
             | in sequence | first one side, then the other |\n\
             | absolute | one value, in the unit given |\n\
             | calculated | from other figures of the run |\n\n\
             `cargo xtask bench` measures everything and writes this page; `cargo xtask bench NAME` measures one section.\n\n{}",
            self.sections()
        );
        let page = format!("{}\n", page.trim_end());
        fs::write(workspace.join(PAGE), page).with_context(|| format!("could not write {PAGE}"))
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
    fn the_pages_have_the_blocks_that_a_run_replaces() {
        let targets = include_str!("../../../../../docs/targets.md");
        let prover = include_str!("../../../../../docs/benchmarks.md");
        for (page, bench) in [(targets, "page"), (targets, "prove"), (prover, "page")] {
            assert!(with_block(page, bench, "").is_some(), "{bench}");
        }
        assert!(prover.contains(provers::SUMMARY));
    }

    #[test]
    fn each_bench_has_the_section_that_its_figures_link_to() {
        let methods = include_str!("../../../../../docs/bench-methods.md");
        for bench in benches(PROMISES).chain(benches(LEAD)) {
            assert!(methods.contains(&format!("\n## {bench}\n")), "{bench}");
        }
    }

    #[test]
    fn each_bench_has_one_section_which_says_when_it_was_measured_and_how() {
        let page = Page::of(
            PROMISES,
            &[
                json!({"bench": "scale", "ratio": 1.95, "date": "2026-11-24", "commit": "0123abcd"}),
                json!({"bench": "failover", "median_s": 1.6}),
            ],
        );
        let sections = page.sections();
        assert!(sections.contains("## scale\n\n[Method]("));
        assert!(sections.contains("#scale). Measured on 2026-11-24 at 0123abcd.\n"));
        assert!(sections.contains("| 1.950 | alternating |\n"));
        assert!(sections.contains("#failover). Measured before dates"));
        assert!(sections.contains("#witness). Not measured."));
        let mut names: Vec<_> = benches(PROMISES).collect();
        let count = names.len();
        assert_eq!(sections.matches("\n| figure |").count(), count);
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), count, "a bench's promises stand together");
    }
}
