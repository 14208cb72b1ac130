//! Applies our edits to the sources of a release, for `aureole-patch`, for plugins and for the prover for browsers.
//!
//! The edits are a TOML document.
//! An `[[edit]]` names a `file`, and texts to `find` in it, each after the one before. It puts lines `before` or
//! `after` the line of the last text, or replaces that text `with` another. It may be only for some `versions`, or
//! only for the `verifier`.

use std::{collections::BTreeMap, fmt::Write as _};

use anyhow::{Context as _, Result, bail};
use toml_edit::{DocumentMut, Item, Table};

use crate::Files;

/// With one of these features halo2-base builds on another halo2, which our edits do not fit.
pub const OTHER_BACKENDS: [&str; 2] = ["cuda", "halo2-pse"];

/// What becomes of one line of a file.
#[derive(Default)]
struct Change {
    before: String,
    line: Option<String>,
    after: String,
}

/// The strings of a list in the document.
pub fn texts(item: Option<&Item>) -> Vec<&str> {
    let values = item.and_then(Item::as_array).into_iter().flatten();
    values.filter_map(|value| value.as_str()).collect()
}

/// Returns the files that change, and the change as a diff in which each insertion has one line of context.
///
/// # Errors
///
/// If a file or a text is missing. The error names it.
pub fn apply(
    edits: &DocumentMut,
    sources: &Files,
    version: &str,
    verifier: bool,
) -> Result<(Files, String)> {
    let mut by_file: BTreeMap<&str, Vec<&Table>> = BTreeMap::new();
    let all = edits.get("edit").and_then(Item::as_array_of_tables);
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
        let (edited, _) = apply(&edits.parse()?, &sources, version, verifier)?;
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
    fn a_missing_text_is_named_with_its_file() {
        let edits = "[[edit]]\nfile = 'a.rs'\nfind = ['fn b', 'fn a']";
        let error = applied(edits, "1.0.0", false).unwrap_err();
        assert_eq!(format!("{error:#}"), "in a.rs: the text `fn a` is missing");
    }
}
