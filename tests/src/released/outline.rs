//! Sources in outline: declarations as text, nested as their braces are. It reads TypeScript, WIT and
//! protobuf well enough to see what a change took away.

use serde_json::{Map, Value, json};

/// A declaration, and what stands in its braces if it has any.
#[derive(Debug)]
pub(super) struct Entry {
    /// Its text before the braces, without comments, on one line.
    pub(super) head: String,
    /// What is in them.
    pub(super) inner: Option<Vec<Entry>>,
}

struct Reader {
    text: Vec<char>,
    at: usize,
}

/// Reads a whole file.
pub(super) fn read(text: &str) -> Vec<Entry> {
    let text = text.chars().collect();
    Reader { text, at: 0 }.block()
}

/// Every declaration of a file of WIT or protobuf.
pub(super) fn whole(entries: &[Entry]) -> Value {
    let mut all = Map::new();
    let of_the_file = |entry: &&Entry| {
        ["import \"", "syntax ", "option "]
            .iter()
            .any(|word| entry.head.starts_with(word))
    };
    for entry in entries.iter().filter(|entry| !of_the_file(entry)) {
        let inner = entry.inner.as_ref();
        all.insert(
            entry.head.clone(),
            inner.map_or(Value::Null, |inner| whole(inner)),
        );
    }
    Value::Object(all)
}

/// What a file of TypeScript types declares. Alternatives are a list, so that one more is an addition, and so
/// are a function's parameters, as long as the new ones may be left out.
pub(super) fn typescript(entries: &[Entry]) -> Value {
    let mut all = Map::new();
    for entry in entries {
        let head = entry.head.as_str();
        if let Some(inner) = &entry.inner {
            all.insert(head.to_owned(), typescript(inner));
        } else if let Some((name, rest)) = head.split_once('(')
            && !name.contains(':')
        {
            let (parameters, gives) = rest
                .rsplit_once("):")
                .unwrap_or((rest.trim_end_matches(')'), ""));
            let parameters = split(parameters, ',');
            let needed = parameters
                .iter()
                .filter(|one| !one.split(':').next().unwrap_or_default().ends_with('?'));
            let needed: Vec<&str> = needed
                .map(|one| one.split(':').next().unwrap_or_default())
                .collect();
            all.insert(
                name.to_owned(),
                json!({"takes": parameters, "needs": needed.join(", "), "gives": gives.trim()}),
            );
        } else {
            let named = head.split_once(": ").or_else(|| head.split_once(" = "));
            let (name, kinds) = named.unwrap_or((head, ""));
            all.insert(name.to_owned(), json!(split(kinds, '|')));
        }
    }
    Value::Object(all)
}

/// The functions and classes of a Python file, with what they take by name.
pub(super) fn python(text: &str) -> Value {
    let mut all = Map::new();
    let mut class = String::new();
    let mut lines = text.lines();
    while let Some(line) = lines.next() {
        let indent = line.len() - line.trim_start().len();
        let line = line.trim();
        if let Some(name) = line.strip_prefix("class ") {
            class = format!("{}.", name.split(['(', ':']).next().unwrap_or_default());
        } else if let Some((name, rest)) = line
            .strip_prefix("def ")
            .and_then(|line| line.split_once('('))
        {
            let mut parameters = rest.to_owned();
            while !parameters.trim_end().ends_with(':') {
                let Some(more) = lines.next() else { break };
                parameters.push_str(more.trim());
            }
            if name.starts_with('_') && name != "__init__" || class.starts_with('_') {
                continue;
            }
            let whole = parameters
                .rsplit_once(')')
                .map_or("", |(parameters, _)| parameters);
            let owner = if indent == 0 { "" } else { class.as_str() };
            all.insert(format!("{owner}{name}"), parameters_of(whole));
        }
    }
    Value::Object(all)
}

/// Names in their order as far as it counts, and those that must be given.
fn parameters_of(text: &str) -> Value {
    let (mut taken, mut needed, mut named) = (Vec::new(), Vec::new(), false);
    for (place, parameter) in split(text, ',').iter().enumerate() {
        let name = parameter
            .split([':', '='])
            .next()
            .unwrap_or_default()
            .trim();
        if name == "*" {
            named = true;
            continue;
        }
        taken.push(if named {
            name.to_owned()
        } else {
            format!("{name} at {place}")
        });
        if !parameter.contains('=') && !name.starts_with('*') {
            needed.push(name.to_owned());
        }
    }
    json!({"takes": taken, "needs": needed.join(", ")})
}

/// Cuts at a character outside all brackets.
fn split(text: &str, at: char) -> Vec<String> {
    let (mut parts, mut part, mut depth) = (Vec::new(), String::new(), 0_i32);
    for each in text.chars() {
        match each {
            '(' | '[' | '{' | '<' => depth += 1,
            ')' | ']' | '}' | '>' => depth -= 1,
            _ => {}
        }
        if each == at && depth == 0 {
            parts.push(std::mem::take(&mut part));
        } else {
            part.push(each);
        }
    }
    parts.push(part);
    let parts = parts.iter().map(|part| part.trim().to_owned());
    parts.filter(|part| !part.is_empty()).collect()
}

// === impl Reader ===

impl Reader {
    fn peek(&self, ahead: usize) -> char {
        self.text.get(self.at + ahead).copied().unwrap_or('\0')
    }

    /// Reads to the brace that ends a block, or to the end.
    fn block(&mut self) -> Vec<Entry> {
        let (mut entries, mut head) = (Vec::new(), String::new());
        let (mut brackets, mut angles) = (0_i32, 0_i32);
        let mut end = |head: &mut String, inner: Option<Vec<Entry>>| {
            let text = on_one_line(head);
            head.clear();
            if !text.is_empty() || inner.as_ref().is_some_and(|inner| !inner.is_empty()) {
                entries.push(Entry { head: text, inner });
            }
        };
        while self.at < self.text.len() {
            if let Some(literal) = self.beyond_code() {
                head.push_str(&literal);
                continue;
            }
            let each = self.peek(0);
            self.at += 1;
            match each {
                '{' if brackets == 0 && !head.ends_with('<') => {
                    let inner = self.block();
                    end(&mut head, Some(inner));
                    angles = 0;
                    continue;
                }
                '}' if brackets == 0 => break,
                ';' if brackets == 0 => {
                    end(&mut head, None);
                    angles = 0;
                    continue;
                }
                ',' if brackets == 0 && angles == 0 => {
                    end(&mut head, None);
                    continue;
                }
                '(' | '[' | '{' => brackets += 1,
                ')' | ']' | '}' => brackets -= 1,
                '<' => angles += 1,
                // Not the one of an arrow.
                '>' if !head.ends_with(['-', '=']) => angles -= 1,
                _ => {}
            }
            head.push(each);
        }
        end(&mut head, None);
        entries
    }

    /// Takes a comment or a string that begins here, and returns what of it belongs to the
    /// declaration.
    fn beyond_code(&mut self) -> Option<String> {
        let from = self.at;
        match (self.peek(0), self.peek(1)) {
            ('/', '/') => self.to(|reader| reader.peek(0) == '\n'),
            ('/', '*') => {
                self.to(|reader| reader.peek(0) == '*' && reader.peek(1) == '/');
                self.at += 2;
            }
            ('"', _) => {
                self.quoted();
                return Some(self.text.get(from..self.at)?.iter().collect());
            }
            _ => return None,
        }
        Some(String::new())
    }

    fn quoted(&mut self) {
        self.at += 1;
        while self.at < self.text.len() && self.peek(0) != '"' {
            self.at += if self.peek(0) == '\\' { 2 } else { 1 };
        }
        self.at += 1;
    }

    fn to(&mut self, is_end: impl Fn(&Self) -> bool) {
        while self.at < self.text.len() && !is_end(self) {
            self.at += 1;
        }
    }
}

/// One space where there was any, and none where only a formatter wants it.
fn on_one_line(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    let line = words.join(" ").replace("( ", "(").replace(" )", ")");
    line.replace(",)", ")").replace(" | |", " |")
}

#[cfg(test)]
mod tests {
    //! What stands for others is seen, what does not is not.

    use serde_json::{Value, json};

    use super::{python, read, typescript, whole};

    #[test]
    fn wit_and_protobuf_are_read_whole() {
        let text = "syntax = \"proto3\"; message A { string b = 1; // c\n enum D { E = 0; } }\nrecord f { g: list<u8>, h: tuple<u8, u8> }";
        let expected = json!({
            "message A": {"string b = 1": null, "enum D": {"E = 0": null}},
            "record f": {"g: list<u8>": null, "h: tuple<u8, u8>": null},
        });
        assert_eq!(whole(&read(text)), expected);
    }

    #[test]
    fn a_parameter_that_may_be_left_out_is_an_addition() {
        let lost = |old: &Value, new: &Value| super::super::lost(old, new).len();
        let types = |text: &str| typescript(&read(text));
        let old = types("class A { wait(task: string): Promise<{ a: string }>; state: \"done\"; }");
        let new = types(
            "class A { wait(task: string, within?: number): Promise<{ a: string }>; state: \"done\" | \"failed\"; }",
        );
        assert_eq!((lost(&old, &new), lost(&new, &old)), (0, 2));
        assert!(
            lost(
                &old,
                &types(
                    "class A { wait(task: string, within: number): Promise<{ a: string }>; state: \"done\"; }"
                )
            ) > 0
        );
        let old = python("class A:\n    def wait(self, task):\n        pass\n");
        let new = python(
            "class A:\n    def wait(\n        self,\n        task: str,\n        *,\n        within: float = 1,\n    ) -> dict:\n        pass\n",
        );
        assert_eq!((lost(&old, &new), lost(&new, &old)), (0, 1));
        assert!(
            lost(
                &old,
                &python("class A:\n    def wait(self, task, within):\n")
            ) > 0
        );
    }
}
