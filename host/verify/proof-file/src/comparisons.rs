//! Which public inputs a recipient must compare. Every verifier asks this module whether a valid proof may pass.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::text::quoted;

/// A plugin's declaration of the public inputs that its prover could make up, such as the root of a tree.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Comparisons {
    /// The public inputs that mean nothing unless they are compared.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub required: Vec<String>,
    /// Groups of public inputs. A recipient who compares one of a group must compare all, and from the same source.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub together: Vec<Vec<String>>,
}

/// What a recipient has compared.
#[derive(Clone, Debug, Default)]
pub struct Compared<'a> {
    /// The public inputs that had to have one value.
    pub exactly: Vec<&'a str>,
    /// The name of each list of values: one public input, or several with commas between them.
    pub lists: Vec<&'a str>,
    /// The spellings that the recipient knows, by name.
    pub signals: BTreeMap<String, String>,
}

impl Comparisons {
    /// Stands for a declaration that cannot be read. No proof can meet it, so the author notices.
    pub(crate) fn malformed() -> Self {
        Self {
            required: vec!["(the plugin's `x-aureole.compare` is malformed)".to_owned()],
            together: Vec::new(),
        }
    }

    /// Those of a first-party plugin, whose stored components are older than the declaration. None for another name, or
    /// for a circuit that lacks the public inputs.
    #[must_use]
    pub fn of_first_party(plugin: &str, has_input: impl Fn(&str) -> bool) -> Self {
        let (required, together): (&[&str], &[&str]) = match plugin {
            // An inner node of such a tree passes for a leaf of a shorter one.
            "lean-imt" => (&[], &["root", "last_index"]),
            "member" | "member-evm" => (&["root", "last_index", "scope"], &["root", "last_index"]),
            "liabilities" => (&["root", "total"], &["root", "total"]),
            _ => return Self::default(),
        };
        if !required.iter().chain(together).all(|name| has_input(name)) {
            return Self::default();
        }
        let owned = |names: &[&str]| Vec::from_iter(names.iter().map(|&name| name.to_owned()));
        Self {
            required: owned(required),
            together: vec![owned(together)],
        }
    }

    /// Whether it asks for nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.required.is_empty() && self.together.is_empty()
    }

    /// Returns why a valid proof must not pass after only these comparisons, or `None` if it may.
    #[must_use]
    pub fn unmet(&self, compared: &Compared<'_>) -> Option<String> {
        let is_in = |list: &str, name: &str| list.split(',').any(|part| part.trim() == name);
        let spelled = |names: &[String]| {
            Vec::from_iter(
                names
                    .iter()
                    .map(|name| compared.signals.get(name).unwrap_or(name).clone()),
            )
        };
        let is_exact = |name: &String| compared.exactly.contains(&name.as_str());
        let is_compared =
            |name: &String| is_exact(name) || compared.lists.iter().any(|list| is_in(list, name));
        let missing = Vec::from_iter(
            self.required
                .iter()
                .filter(|name| !is_compared(name))
                .cloned(),
        );
        if !missing.is_empty() {
            return Some(format!(
                "its sender can make up any {}: compare that with what was published",
                listed(&spelled(&missing))
            ));
        }
        // Two lists would pair one tree's root with another's size.
        let is_whole = |group: &[String]| {
            let has_all = |list: &&str| group.iter().all(|name| is_in(list, name));
            group.iter().all(is_exact) || compared.lists.iter().any(has_all)
        };
        let split = self
            .together
            .iter()
            .find(|group| group.iter().any(is_compared) && !is_whole(group))?;
        Some(format!(
            "{} mean something only together: expect one value of each, or give one list for `{}`",
            listed(&spelled(split)),
            quoted(&spelled(split).join(","))
        ))
    }
}

fn listed(names: &[String]) -> String {
    format!("`{}`", quoted(&names.join("`, `")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_root_counts_only_with_its_last_index_from_the_same_source() {
        for (plugin, exactly, lists, passes) in [
            ("range", "", "", true),
            ("lean-imt", "", "", true),
            ("lean-imt", "leaf", "", true),
            ("lean-imt", "root", "", false),
            ("lean-imt", "root last_index", "", true),
            ("member", "", "", false),
            ("member", "root scope", "", false),
            ("member", "root last_index", "", false),
            ("member", "root last_index scope", "", true),
            ("member", "scope", "root", false),
            ("member", "scope last_index", "root", false),
            ("member", "scope", "root last_index", false),
            ("member-evm", "", "last_index,root scope", true),
            ("liabilities", "account balance", "", false),
            ("liabilities", "root total", "", true),
        ] {
            let compared = Compared {
                exactly: exactly.split_whitespace().collect(),
                lists: lists.split_whitespace().collect(),
                ..Compared::default()
            };
            let unmet = Comparisons::of_first_party(plugin, |_| true).unmet(&compared);
            assert_eq!(unmet.is_none(), passes, "{plugin} {compared:?}: {unmet:?}");
        }
    }
}
