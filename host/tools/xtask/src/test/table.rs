//! Reads `tests/suites.toml`, which gives every check its suite and explains its own keys.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use aureole_servers::Need;
use clap::ValueEnum as _;
use toml_edit::DocumentMut;

use super::programs::{self, Target};
use crate::modules::Part;

const FILE: &str = "tests/suites.toml";

/// The suite of the README's command, which may neither install a tool nor skip a test.
pub(super) const MAIN: &str = "main";

/// The suite of the tests that no entry names.
const UNLISTED: &str = "core";

/// The sets of plugins that `aureole-build` provides. Each has all plugins of those before it.
pub(super) const PLUGINS: [&str; 3] = ["bundled", "short", "long"];

#[derive(Debug)]
pub(super) struct Table {
    pub(super) suites: Vec<Suite>,
    pub(super) waiting: Vec<String>,
    pub(super) computing: Vec<String>,
    pub(super) quick: Vec<String>,
    /// The paths that every suite covers.
    pub(super) all_cover: Vec<String>,
    pub(super) targets: Vec<Target>,
}

#[derive(Debug)]
pub(super) struct Suite {
    pub(super) name: String,
    pub(super) about: String,
    pub(super) gate: bool,
    /// The files and folders whose change calls for a new run.
    pub(super) covers: Vec<String>,
    /// An index of [`PLUGINS`].
    pub(super) plugins: Option<usize>,
    /// Cargo's arguments beside those of the demo.
    pub(super) demo: Vec<String>,
    pub(super) modules: Vec<Part>,
    pub(super) tools: Vec<Need>,
    pub(super) variables: Vec<(String, String)>,
    pub(super) commands: Vec<String>,
    pub(super) finally: Vec<String>,
    tests: Vec<Entry>,
    again: Vec<Entry>,
}

/// The tests of a program in one module, such as `kills::`. The empty prefix means all.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    program: String,
    prefix: String,
}

// === impl Table ===

impl Table {
    /// Also checks all that needs no compiled test.
    pub(super) fn read(workspace: &Path) -> anyhow::Result<Self> {
        let text = std::fs::read_to_string(workspace.join(FILE)).context(FILE)?;
        let table = Self::parse(&text, programs::targets(workspace)?).context(FILE)?;
        let covered = table.suites.iter().flat_map(|suite| &suite.covers);
        for path in covered.chain(&table.all_cover) {
            ensure!(
                workspace.join(path).exists(),
                "{FILE}: a suite covers `{path}`, which does not exist: correct or remove it"
            );
        }
        Ok(table)
    }

    pub(super) fn parse(text: &str, targets: Vec<Target>) -> anyhow::Result<Self> {
        let mut keys = text.parse::<DocumentMut>()?.into_table();
        let mut names = |key| take(&mut keys, key, owned);
        let mut table = Self {
            suites: Vec::new(),
            waiting: names("waiting")?,
            computing: names("computing")?,
            quick: names("quick")?,
            all_cover: names("all-cover")?,
            targets,
        };
        for (name, item) in keys {
            let keys = item.into_table().ok().context("expected a suite");
            let suite = keys.and_then(|keys| Suite::parse(&name, keys));
            table.suites.push(suite.context(name)?);
        }
        ensure!(
            table.suite(UNLISTED)?.gate,
            "{UNLISTED} must have `gate = true`"
        );
        let listed = [&table.waiting, &table.computing, &table.quick]
            .into_iter()
            .flatten();
        for name in listed.chain(table.entries().map(|entry| &entry.program)) {
            let exists = table
                .targets
                .iter()
                .any(|it| it.has_tests && it.name == *name);
            ensure!(exists, "there is no test program `{name}`");
        }
        let mut seen = BTreeSet::new();
        for entry in table.suites.iter().flat_map(|suite| &suite.tests) {
            let Entry { program, prefix } = entry;
            ensure!(seen.insert(entry), "`{program} {prefix}` is listed twice");
        }
        Ok(table)
    }

    pub(super) fn suite(&self, name: &str) -> anyhow::Result<&Suite> {
        self.suites
            .iter()
            .find(|it| it.name == name)
            .with_context(|| {
                let names = Vec::from_iter(self.suites.iter().map(|it| it.name.as_str()));
                format!(
                    "there is no suite `{name}`: choose one of {}",
                    names.join(", ")
                )
            })
    }

    /// Whether a suite runs this test.
    pub(super) fn runs(&self, suite: &Suite, program: &str, test: &str) -> bool {
        let entries = self
            .suites
            .iter()
            .flat_map(|it| it.tests.iter().map(move |entry| (it, entry)));
        let longest = entries
            .filter(|(_, entry)| entry.matches(program, test))
            .max_by_key(|(_, entry)| entry.prefix.len());
        longest.map_or(UNLISTED, |(owner, _)| &owner.name) == suite.name
            || suite.again.iter().any(|entry| entry.matches(program, test))
    }

    /// Whether a suite may run any test of this program.
    pub(super) fn needs(&self, suite: &Suite, program: &str) -> bool {
        suite.entries().any(|entry| entry.program == program) || self.runs(suite, program, "")
    }

    /// Fails if an entry of any suite names this program, and none of its tests.
    pub(super) fn check(&self, program: &str, tests: &[&String]) -> anyhow::Result<()> {
        let own = self.entries().filter(|entry| entry.program == program);
        let stale = own.filter(|entry| !tests.iter().any(|test| entry.matches(program, test)));
        let stale = Vec::from_iter(stale.map(|entry| &entry.prefix));
        ensure!(
            stale.is_empty(),
            "{FILE}: no test of `{program}` begins with {stale:?}: correct or remove that entry"
        );
        Ok(())
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.suites.iter().flat_map(Suite::entries)
    }
}

// === impl Suite ===

impl Suite {
    fn parse(name: &str, mut keys: toml_edit::Table) -> anyhow::Result<Self> {
        let keys = &mut keys;
        let gate = keys.remove("gate").map_or(Some(false), |it| it.as_bool());
        let tool = |name: &str| Need::ALL.into_iter().find(|it| format!("{it:?}") == name);
        let variable = |text: &str| {
            text.split_once('=')
                .map(|(name, value)| (name.into(), value.into()))
        };
        let suite = Self {
            name: name.to_owned(),
            about: take(keys, "about", owned)?
                .pop()
                .context("`about` is missing")?,
            gate: gate.context("`gate` must be true or false")?,
            covers: take(keys, "covers", owned)?,
            plugins: take(keys, "plugins", |set| {
                PLUGINS.iter().position(|it| *it == set)
            })?
            .pop(),
            demo: take(keys, "demo", owned)?,
            modules: take(keys, "modules", |part| Part::from_str(part, false).ok())?,
            tools: take(keys, "tools", tool)?,
            variables: take(keys, "variables", variable)?,
            commands: take(keys, "commands", owned)?,
            finally: take(keys, "finally", owned)?,
            tests: Entry::take(keys, "tests")?,
            again: Entry::take(keys, "again")?,
        };
        if let Some((key, _)) = keys.iter().next() {
            bail!("unknown key `{key}`");
        }
        ensure!(!suite.covers.is_empty(), "`covers` is missing");
        Ok(suite)
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.tests.iter().chain(&self.again)
    }
}

// === impl Entry ===

impl Entry {
    /// Each line has a program and any number of modules.
    fn take(keys: &mut toml_edit::Table, key: &str) -> anyhow::Result<Vec<Self>> {
        let mut entries = Vec::new();
        for line in take(keys, key, owned)? {
            let mut words = line.split_whitespace().map(str::to_owned);
            let [program, first] = [words.next(), words.next()].map(Option::unwrap_or_default);
            for prefix in [first].into_iter().chain(words) {
                ensure!(
                    prefix.is_empty() || prefix.ends_with("::"),
                    "`{program} {prefix}` is no module: put its tests into one, and end its name with `::`"
                );
                let program = program.clone();
                entries.push(Self { program, prefix });
            }
        }
        Ok(entries)
    }

    fn matches(&self, program: &str, test: &str) -> bool {
        self.program == program && test.starts_with(&self.prefix)
    }
}

/// Removes a key that may have a string or a list of strings, and parses each.
fn take<T>(
    keys: &mut toml_edit::Table,
    key: &str,
    parse: impl Fn(&str) -> Option<T>,
) -> anyhow::Result<Vec<T>> {
    let values = match keys.remove(key).map(toml_edit::Item::into_value) {
        None => Vec::new(),
        Some(Ok(toml_edit::Value::Array(list))) => list.into_iter().collect(),
        Some(value) => value.into_iter().collect(),
    };
    let parsed = values.iter().map(|value| {
        let parsed = value.as_str().and_then(&parse);
        parsed.with_context(|| format!("invalid value in `{key}`: {value}"))
    });
    parsed.collect()
}

fn owned(text: &str) -> Option<String> {
    Some(text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(slow: &str) -> anyhow::Result<Table> {
        let targets = ["e2e", "sim"].map(|name| Target {
            name: name.to_owned(),
            package: "tests".to_owned(),
            flag: format!("--test={name}"),
            has_tests: true,
        });
        let core = "[core]\nabout = ''\ngate = true\ncovers = '.'\ntests = ['e2e kills::short::']";
        Table::parse(
            &format!("{core}\n[slow]\nabout = ''\ncovers = '.'\n{slow}"),
            targets.into(),
        )
    }

    #[test]
    fn the_longest_entry_decides_and_an_unlisted_test_gates_a_change() -> anyhow::Result<()> {
        let table = table("tests = ['e2e disks:: kills::', 'sim']\nagain = ['e2e twice::']")?;
        let suites = |program, test| {
            let suites = table
                .suites
                .iter()
                .filter(|it| table.runs(it, program, test));
            Vec::from_iter(suites.map(|it| it.name.as_str()))
        };
        assert_eq!(suites("e2e", "kills::long"), ["slow"]);
        assert_eq!(suites("e2e", "kills::short::test"), ["core"]);
        assert_eq!(suites("e2e", "new::kills::long"), ["core"]);
        assert_eq!(suites("e2e", "twice::test"), ["core", "slow"]);
        assert_eq!(suites("new", "kills::long"), ["core"]);
        let needs = |suite| ["e2e", "sim", "new"].map(|program| table.needs(suite, program));
        assert_eq!(needs(table.suite("core")?), [true, false, true]);
        assert_eq!(needs(table.suite("slow")?), [true, true, false]);
        Ok(())
    }

    #[test]
    fn each_mistake_in_the_table_is_named() {
        for (line, expected) in [
            ("tests = ['gone']", "no test program `gone`"),
            ("tests = ['e2e gone::']", "gone::"),
            ("again = ['e2e gone::']", "gone::"),
            ("tests = ['e2e kills::short::']", "listed twice"),
            ("tests = ['e2e kills::a_leader']", "is no module"),
            ("test = ['sim']", "slow: unknown key `test`"),
            ("tools = ['Hammer']", "Hammer"),
        ] {
            let checked =
                table(line).and_then(|it| it.check("e2e", &[&"kills::short::test".to_owned()]));
            assert!(
                checked.is_err_and(|it| format!("{it:#}").contains(expected)),
                "{line}"
            );
        }
    }
}
