//! Finds the lines of circom that assign a signal, or assert something of it. A plugin has no sources, so they are those in the author's folder.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::commands::plugin::circom_files;

/// The definitions of each template.
#[derive(Default)]
pub(super) struct Sources(BTreeMap<String, Vec<Template>>);

struct Template {
    file: PathBuf,
    first_line: usize,
    /// Without comments.
    body: String,
}

pub(super) struct Line<'a> {
    pub(super) file: &'a Path,
    pub(super) number: usize,
    /// Whether it assigns without a constraint.
    pub(super) is_hint: bool,
    pub(super) is_in_library: bool,
}

fn is_in_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_' || character == '$'
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it| !is_in_name(it))
        .filter(|word| !word.is_empty())
}

/// The text without its comments, and with all its lines.
fn code_of(mut text: &str) -> String {
    let mut code = String::new();
    while let Some(start) = text
        .as_bytes()
        .windows(2)
        .position(|pair| pair == b"//" || pair == b"/*")
    {
        let (before, comment) = text.split_at(start);
        let end = if comment.starts_with("//") {
            comment.find('\n')
        } else {
            comment[2..].find("*/").map(|at| at + 4)
        };
        let (comment, rest) = comment.split_at(end.unwrap_or(comment.len()));
        code.push_str(before);
        code.extend(comment.matches('\n'));
        text = rest;
    }
    code + text
}

impl Template {
    fn is_in_library(&self) -> bool {
        self.file.iter().any(|part| part == "node_modules")
    }

    /// The signals and components that an `assert` reads, apart from inputs.
    fn asserted(&self) -> BTreeSet<&str> {
        let (mut declared, mut read) = (BTreeSet::new(), BTreeSet::new());
        for statement in self.body.split(';') {
            let after = |keyword: &str| {
                let at = statement.rfind(keyword)?;
                let rest = &statement[at + keyword.len()..];
                (!statement[..at].ends_with(is_in_name) && !rest.starts_with(is_in_name))
                    .then_some(rest)
            };
            read.extend(after("assert").into_iter().flat_map(words));
            if let Some(rest) = after("signal").or_else(|| after("component"))
                && words(rest).next() != Some("input")
            {
                // A size in brackets is no name.
                let names = rest.split(['<', '=']).take(1).flat_map(|it| it.split('['));
                let names = names.enumerate().filter_map(|(at, part)| match at {
                    0 => Some(part),
                    _ => Some(part.rsplit_once(']')?.1),
                });
                declared.extend(names.flat_map(words));
            }
        }
        &declared & &read
    }
}

impl Sources {
    pub(super) fn below(folder: &Path) -> Self {
        let mut sources = Self::default();
        for file in circom_files::below(folder, "circom") {
            if let Ok(Ok(text)) = std::fs::read(&file).as_deref().map(aureole_text::decode) {
                sources.add(file.strip_prefix(".").unwrap_or(&file), &code_of(&text));
            }
        }
        sources
    }

    fn add(&mut self, file: &Path, code: &str) {
        let is_word = |at: &usize| {
            !code[..*at].ends_with(is_in_name)
                && !code[at + "template".len()..].starts_with(is_in_name)
        };
        let mut starts = Vec::from_iter(
            code.match_indices("template")
                .map(|(at, _)| at)
                .filter(is_word),
        );
        starts.push(code.len());
        for range in starts.windows(2) {
            let body = &code[range[0]..range[1]];
            let name = words(body)
                .skip(1)
                .find(|word| !["parallel", "custom"].contains(word));
            self.0
                .entry(name.unwrap_or_default().to_owned())
                .or_default()
                .push(Template {
                    file: file.to_owned(),
                    first_line: 1 + code[..range[0]].matches('\n').count(),
                    body: body.to_owned(),
                });
        }
    }

    /// For each of the author's own templates, the computed signals and the components that an `assert` reads.
    pub(super) fn asserted(&self) -> BTreeMap<&str, BTreeSet<&str>> {
        let mut all = BTreeMap::new();
        for (name, templates) in &self.0 {
            let own = templates.iter().filter(|it| !it.is_in_library());
            let signals = BTreeSet::from_iter(own.flat_map(Template::asserted));
            all.extend((!signals.is_empty()).then_some((name.as_str(), signals)));
        }
        all
    }

    /// The files with an `assert` on a computed signal.
    #[cfg(feature = "evm")]
    pub(super) fn files_with_asserts(&self) -> impl Iterator<Item = &Path> {
        let own = self.0.values().flatten().filter(|it| !it.is_in_library());
        own.filter(|it| !it.asserted().is_empty())
            .map(|it| &*it.file)
    }

    /// The file of the template of this name that has an `assert` in this line.
    #[cfg(feature = "evm")]
    pub(super) fn file_with_assert(&self, template: &str, line: usize) -> Option<&Path> {
        self.0.get(template)?.iter().find_map(|it| {
            let text = it.body.lines().nth(line.checked_sub(it.first_line)?)?;
            words(text)
                .any(|word| word == "assert")
                .then_some(&*it.file)
        })
    }

    /// The line that assigns a signal, or else declares it. Two different templates of one name give none.
    pub(super) fn line(&self, template: &str, path: &str) -> Option<Line<'_>> {
        let all = self.0.get(template)?;
        let has_own = !all.iter().all(Template::is_in_library);
        let mut candidates = all.iter().filter(|it| !(has_own && it.is_in_library()));
        let template = candidates
            .next()
            .filter(|first| candidates.all(|other| other.body == first.body))?;
        let name = words(path.rsplit('.').next()?).next()?;
        // Another component's signal may have the same name, after a dot.
        let has_name = |text: &str| {
            text.split(|it| !is_in_name(it) && it != '.')
                .any(|word| word == name)
        };
        let mut line = template.first_line;
        let statements = template.body.split(';').map(|statement| {
            let start = line;
            line += statement.matches('\n').count();
            (start, statement)
        });
        let mut declared = None;
        for (start, statement) in statements {
            let found = |end: usize, is_hint| Line {
                file: &template.file,
                number: start + statement[..end].matches('\n').count(),
                is_hint,
                is_in_library: template.is_in_library(),
            };
            for (operator, is_hint) in
                [("<--", true), ("<==", false), ("-->", true), ("==>", false)]
            {
                let Some((left, right)) = statement.split_once(operator) else {
                    continue;
                };
                let target = if operator.starts_with('<') {
                    left.rsplit(['{', '}']).next()?
                } else {
                    right
                };
                if has_name(target) {
                    return Some(found(left.len(), is_hint));
                }
            }
            if words(statement).any(|word| word == "signal") && has_name(statement) {
                declared.get_or_insert(found(statement.len(), false));
            }
        }
        declared
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_assignment_is_found_past_comments_declarations_and_other_components() {
        let text = "/* template Half() {\n half <== 1; } */\ntemplate parallel Half(n) {\n signal input x;\n signal half[n];\n \
                    // half <== x;\n other.half <== x;\n for (var i = 0; i < n; i++) {\n half[i] <-- x / 2; } }";
        let mut sources = Sources::default();
        sources.add(Path::new("a.circom"), &code_of(text));
        let line = |sources: &Sources, path| {
            sources
                .line("Half", path)
                .map(|line| (line.number, line.is_hint))
        };
        assert_eq!(line(&sources, "halves[2].half[3]"), Some((9, true)));
        assert_eq!(line(&sources, "x"), Some((4, false)));
        sources.add(Path::new("b.circom"), "template Half() { signal x; }");
        assert_eq!(line(&sources, "x"), None);
    }

    #[test]
    fn an_assert_on_parameters_or_inputs_watches_no_signal() {
        let text = "template Split(n) { signal input x; signal low[n], high; component bits = Bits(n); signal asserted <== x;
                    assert(n < 9 && x > 0); if (n > 1) { assert(low[0] < bits.out); } }";
        let mut sources = Sources::default();
        sources.add(Path::new("a.circom"), text);
        assert_eq!(sources.asserted()["Split"], ["bits", "low"].into());
    }
}
