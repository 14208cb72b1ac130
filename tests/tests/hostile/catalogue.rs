//! The catalogue of hostile inputs names only tests that exist.

use std::{fs, path::Path};

use anyhow::Context as _;

/// A row of one of the page's tables.
struct Row {
    number: String,
    tests: Vec<(String, String)>,
}

/// The pages: hostile plugins, and bad requests.
const PAGES: [&str; 2] = ["hostile/README.md", "hostile/REQUESTS.md"];

fn rows(page: &str) -> anyhow::Result<Vec<Row>> {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join(page);
    let page = fs::read_to_string(&page).context("the page is there")?;
    let rows = page.lines().filter_map(|line| {
        let cells: Vec<&str> = line.trim_matches('|').split(" | ").map(str::trim).collect();
        let [number, _, _, proved] = cells.as_slice() else {
            return None;
        };
        let first = number.split(", ").next()?;
        let is_number = first.trim_start_matches('T').parse::<u8>().is_ok();
        let tests = proved
            .split('`')
            .filter_map(|quoted| quoted.rsplit_once("::"));
        is_number.then(|| Row {
            number: (*number).to_owned(),
            tests: tests
                .map(|(file, test)| (file.to_owned(), test.to_owned()))
                .collect(),
        })
    });
    Ok(rows.collect())
}

#[test]
fn every_test_that_the_page_names_exists() -> anyhow::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let pages = PAGES.into_iter().map(rows).collect::<Result<Vec<_>, _>>()?;
    for row in pages.into_iter().flatten() {
        assert!(!row.tests.is_empty(), "{} is proved by nothing", row.number);
        for (file, test) in &row.tests {
            let text = fs::read_to_string(root.join(file))
                .with_context(|| format!("{}: {file}", row.number))?;
            let at = text.find(&format!("fn {test}("));
            let before = at.and_then(|at| text.get(at.saturating_sub(120)..at));
            let is_test = before.is_some_and(|it| it.contains("test]") || it.contains("test("));
            assert!(is_test, "{}: {file} has no test {test}", row.number);
        }
    }
    Ok(())
}
