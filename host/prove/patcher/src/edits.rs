//! Our edits of one upstream crate, as `edits/NAME.toml` has them.
//!
//! - `versions` lists the releases that the edits were tested with.
//! - `replaces` lists the files and folders whose work our code does instead. A fork may have changed the protocol
//!   there, so each file must be that of a release. `edits/released.txt` has their digests.
//! - `empties` lists the fields of upstream's proving key that stay empty when our key does their work.
//! - An `[[unsound]]` has the `versions` with a known `fault`, which may need a `feature`.
//! - `[dependencies]` has the crates that the hooks need besides ours and upstream's own.
//! - An `[[edit]]` names a `file`, and texts to `find` in it, each after the one before. It puts lines `before` or
//!   `after` the line of the last text, or replaces that text `with` another. It may be only for some `versions`, or
//!   only for the `verifier`.

use std::{collections::BTreeMap, fmt::Write as _};

use anyhow::{Context as _, Result, bail};
use toml_edit::{DocumentMut, Item, Table};

use crate::files::{self, Files};

/// The crates that the command patches.
pub(crate) const CRATES: [&str; 3] = ["halo2_proofs", "halo2_gadgets", "halo2-axiom"];

pub(crate) struct Edits(DocumentMut);

/// What becomes of one line of a file.
#[derive(Default)]
struct Change {
    before: String,
    line: Option<String>,
    after: String,
}

fn texts(item: Option<&Item>) -> Vec<&str> {
    let values = item.and_then(Item::as_array).into_iter().flatten();
    values.filter_map(|value| value.as_str()).collect()
}

impl Edits {
    pub(crate) fn of(name: &str) -> Result<Self> {
        let file = files::carried("edits").remove(&format!("{name}.toml"));
        let file = file.with_context(|| format!("this command has no edits for {name}"))?;
        Ok(Self(String::from_utf8(file)?.parse()?))
    }

    pub(crate) fn versions(&self) -> Vec<&str> {
        texts(self.0.get("versions"))
    }

    pub(crate) fn dependencies(&self) -> Table {
        let table = self.0.get("dependencies").and_then(Item::as_table);
        table.cloned().unwrap_or_default()
    }

    /// The files that our code replaces, and that no release has in this form.
    pub(crate) fn unreleased<'a>(&self, sources: &'a Files) -> Vec<&'a str> {
        let released = files::carried("edits").remove("released.txt");
        let released = String::from_utf8(released.unwrap_or_default()).unwrap_or_default();
        let replaced = texts(self.0.get("replaces"));
        let unreleased = sources.iter().filter(|(name, bytes)| {
            replaced.iter().any(|path| name.starts_with(path))
                && !released.contains(&format!("{} {name}\n", &files::digest(bytes)[..16]))
        });
        unreleased.map(|(name, _)| &name[..]).collect()
    }

    /// A file that uses an emptied field of the proving key, as a fork does that stores its keys. Outside of the
    /// files that our code replaces, a release names each field only where it declares it.
    pub(crate) fn reader_of_keys<'a>(&self, sources: &'a Files) -> Option<&'a str> {
        let (replaced, fields) = (texts(self.0.get("replaces")), texts(self.0.get("empties")));
        let reader = sources.iter().find(|(name, bytes)| {
            let (text, declared) = (
                String::from_utf8_lossy(bytes),
                usize::from(*name == "src/plonk.rs"),
            );
            name.starts_with("src/plonk")
                && !replaced.contains(&name.as_str())
                && fields.iter().any(|it| text.matches(it).count() > declared)
        });
        reader.map(|(name, _)| &name[..])
    }

    /// The known faults of soundness in a release with these features.
    pub(crate) fn faults(&self, version: &str, has_feature: impl Fn(&str) -> bool) -> Vec<&str> {
        let all = self.0.get("unsound").and_then(Item::as_array_of_tables);
        let found = all.into_iter().flatten().filter(|it| {
            texts(it.get("versions")).contains(&version)
                && it
                    .get("feature")
                    .and_then(Item::as_str)
                    .is_none_or(&has_feature)
        });
        found.filter_map(|it| it.get("fault")?.as_str()).collect()
    }

    /// The files that change, and the change as a diff in which each insertion has one line of context.
    pub(crate) fn apply(
        &self,
        sources: &Files,
        version: &str,
        verifier: bool,
    ) -> Result<(Files, String)> {
        let mut by_file: BTreeMap<&str, Vec<&Table>> = BTreeMap::new();
        let all = self.0.get("edit").and_then(Item::as_array_of_tables);
        for edit in all.into_iter().flatten() {
            let only = texts(edit.get("versions"));
            if (verifier || !edit.contains_key("verifier"))
                && (only.is_empty() || only.contains(&version))
            {
                let file = edit.get("file").and_then(Item::as_str).unwrap_or_default();
                by_file.entry(file).or_default().push(edit);
            }
        }
        let (mut edited, mut diff) = (Files::new(), String::new());
        for (file, edits) in by_file {
            let source = sources.get(file);
            let source = source.with_context(|| format!("it has no file {file}"))?;
            let source = std::str::from_utf8(source)?;
            let changes = changes(source, &edits).with_context(|| format!("in {file}"))?;
            let text = changed(source, &changes, file, &mut diff);
            edited.insert(file.to_owned(), text.into());
        }
        Ok((edited, diff))
    }
}

/// By the line's index.
fn changes(source: &str, edits: &[&Table]) -> Result<BTreeMap<usize, Change>> {
    let mut changes: BTreeMap<usize, Change> = BTreeMap::new();
    for edit in edits {
        let (mut start, mut end) = (0, 0);
        for text in texts(edit.get("find")) {
            let Some(at) = source[end..].find(text) else {
                bail!("the text `{text}` is missing");
            };
            (start, end) = (end + at, end + at + text.len());
        }
        let line = source[..start].matches('\n').count();
        let change = changes.entry(line).or_default();
        let text = |key| edit.get(key).and_then(Item::as_str);
        change.before += text("before").unwrap_or_default();
        change.after += text("after").unwrap_or_default();
        if let Some(new) = text("with") {
            let head = source[..start].rsplit('\n').next().unwrap_or_default();
            let tail = source[end..].split('\n').next().unwrap_or_default();
            change.line = Some(format!("{head}{new}{tail}\n"));
        }
    }
    Ok(changes)
}

/// Also appends the change to `diff`. There is one hunk for each function or type.
fn changed(
    source: &str,
    changes: &BTreeMap<usize, Change>,
    file: &str,
    diff: &mut String,
) -> String {
    let (mut text, mut place, mut named) = (String::new(), "", None);
    for (index, line) in source.split_inclusive('\n').enumerate() {
        if !line.contains("//") && (line.contains("fn ") || line.contains("struct ")) {
            place = line.trim();
        }
        let Some(change) = changes.get(&index) else {
            text += line;
            continue;
        };
        let new = change.line.as_deref();
        text.extend([&change.before, new.unwrap_or(line), &change.after]);
        if named.replace(place) != Some(place) {
            let place = if place == line.trim() { "" } else { place };
            let _ = writeln!(
                diff,
                "{}",
                format!("@@ {file}:{} {place}", index + 1).trim_end()
            );
        }
        let sign = if new.is_some() { '-' } else { ' ' };
        let parts = [
            ('+', &change.before[..]),
            (sign, line),
            ('+', new.unwrap_or_default()),
            ('+', &change.after),
        ];
        for (sign, lines) in parts {
            for line in lines.lines().filter(|line| !line.is_empty()) {
                let _ = writeln!(diff, "{sign}{line}");
            }
        }
    }
    text
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    fn applied(edits: &str, version: &str, verifier: bool) -> Result<String> {
        let sources = Files::from([("a.rs".into(), "fn a() {\n1\n}\nfn b() {\n1 + 2\n}\n".into())]);
        let (edited, _) = Edits(edits.parse()?).apply(&sources, version, verifier)?;
        Ok(String::from_utf8(edited["a.rs"].clone())?)
    }

    #[test]
    fn an_edit_lands_at_the_last_of_its_texts_and_only_where_it_is_meant_for() {
        let edits = r#"
            [[edit]]
            file = "a.rs"
            find = ["fn b", "1"]
            with = "3"
            [[edit]]
            file = "a.rs"
            find = ["fn a"]
            after = "old;\n"
            versions = ["1.0.0"]
            [[edit]]
            file = "a.rs"
            find = ["fn b"]
            before = "//\n"
            verifier = true
        "#;
        let [old, new] = [("1.0.0", false), ("2.0.0", true)]
            .map(|(version, verifier)| applied(edits, version, verifier).unwrap());
        assert_eq!(old, "fn a() {\nold;\n1\n}\nfn b() {\n3 + 2\n}\n");
        assert_eq!(new, "fn a() {\n1\n}\n//\nfn b() {\n3 + 2\n}\n");
    }

    #[test]
    fn each_version_that_we_patch_has_a_digest_of_its_sources() {
        use aureole_releases::Sources;
        for name in CRATES {
            for version in Edits::of(name).unwrap().versions() {
                assert_eq!(
                    Sources::of(name, version, &Files::new()),
                    Sources::Changed,
                    "{name} {version}"
                );
            }
        }
    }

    #[test]
    fn a_missing_text_is_named_with_its_file() {
        let edits = "[[edit]]\nfile = 'a.rs'\nfind = ['fn b', 'fn a']";
        let error = applied(edits, "1.0.0", false).unwrap_err();
        assert_eq!(format!("{error:#}"), "in a.rs: the text `fn a` is missing");
    }
}
