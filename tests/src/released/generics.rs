//! Type parameters in outlines of Rust: what a caller may go on writing after a type or a function became more
//! general.

use std::collections::BTreeMap;

use serde_json::Value;

use super::outline::{Entry, split};

/// Adds each member of a type as a caller sees it who names no parameters: for `trait Plugin<F: Field = Fp>` the
/// member `Vec<F>` is also `Vec<Fp>`.
pub(super) fn by_default(head: &str, members: BTreeMap<String, Value>) -> BTreeMap<String, Value> {
    let defaults = defaults(head);
    let member = |(text, known): (String, Value)| {
        let named = defaults.iter().fold(text.clone(), |text, (name, default)| {
            with(&text, name, default)
        });
        // A type that had the parameter before was written down with it.
        [(text, known.clone()), (named, known)]
    };
    members.into_iter().flat_map(member).collect()
}

/// Adds what functions take beside what they say: with `impl<P: Plugin> AnyPlugin for P` in one of the files, a
/// function for every `AnyPlugin` is also one for every `Plugin`.
pub(super) fn add_narrower(files: &[Vec<Entry>], all: &mut BTreeMap<String, Value>) {
    for (narrow, wide) in files.iter().flatten().filter_map(blanket) {
        let functions = all.keys().filter(|head| head.starts_with("fn "));
        let narrower: Vec<String> = functions.map(|head| with(head, wide, narrow)).collect();
        for head in narrower {
            all.entry(head).or_insert(Value::Null);
        }
    }
}

/// `Plugin` and `AnyPlugin` of `impl<P: Plugin> AnyPlugin for P`.
fn blanket(entry: &Entry) -> Option<(&str, &str)> {
    let (bound, implemented) = entry.head.strip_prefix("impl<")?.split_once("> ")?;
    let (parameter, narrow) = bound.split_once(": ")?;
    let (wide, owner) = implemented.split_once(" for ")?;
    (owner == parameter).then_some((narrow, wide))
}

/// Name and default of each parameter that has one.
fn defaults(head: &str) -> Vec<(String, String)> {
    let Some((name, parameters)) = head.split_once('<') else {
        return Vec::new();
    };
    // The brackets of a bound or a field are not those of the type.
    if name.contains([':', '(']) {
        return Vec::new();
    }
    let mut depth = 1_i32;
    let own = parameters.chars().take_while(|each| {
        depth += i32::from(*each == '<') - i32::from(*each == '>');
        depth > 0
    });
    let parameters = split(&own.collect::<String>(), ',');
    let parameters = parameters.iter().filter_map(|one| one.split_once(" = "));
    parameters
        .map(|(name, default)| {
            let name = name.split(':').next().unwrap_or_default();
            (name.trim().to_owned(), default.to_owned())
        })
        .collect()
}

/// The text with another word in a word's place.
fn with(text: &str, word: &str, other: &str) -> String {
    let is_word = |each: char| each.is_alphanumeric() || each == '_';
    let pieces = text.split_inclusive(|each: char| !is_word(each));
    let piece = |piece: &str| match piece.strip_prefix(word) {
        Some(rest) if !rest.starts_with(is_word) => format!("{other}{rest}"),
        _ => piece.to_owned(),
    };
    pieces.map(piece).collect()
}

#[cfg(test)]
mod tests {
    //! What callers wrote before still fits.

    use serde_json::json;

    use super::super::{lost, outline};

    #[test]
    fn a_more_general_type_or_function_loses_nothing() {
        let read = |text: &str| json!(outline::crates(&[outline::read(text)]));
        let old = read("pub trait Plugin { fn assign() -> Vec<Fp>; } pub fn check<P: Plugin>() {}");
        let new = read(
            "pub trait Plugin<F: Field = Fp> { fn assign() -> Vec<F>; }
             impl<P: Plugin> AnyPlugin for P {}
             pub fn check<P: AnyPlugin>() {}",
        );
        assert_eq!(lost(&old, &new), Vec::<String>::new());
        // Without a default, or without the other trait for all of them, callers have to change.
        let gone = read(
            "pub trait Plugin<F: Field> { fn assign() -> Vec<F>; } pub fn check<P: AnyPlugin>() {}",
        );
        assert_eq!(lost(&old, &gone).len(), 2);
    }
}
