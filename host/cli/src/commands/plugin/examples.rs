//! The author's examples: inputs and their expected results.
//!
//! They are in the crate's `examples/*.json` and `aureole-tests.json`. A file has one example or a
//! list:
//!
//! ```json
//! {"name": "three factors of 30", "params": {"factors": 3}, "input": {"factors": [2, 3, 5]},
//!  "expect": {"proves": {"product": "0x00…1e"}}}
//! ```
//!
//! `expect` is `"proves"`, `{"proves": {NAME: ELEMENT or [ELEMENT…]}}` with public inputs,
//! `{"refused": {"code": CODE, "path": POINTER}}` with an optional path, or `"impossible"`. An impossible example may
//! give public inputs under `public`, and list under `open` the parts of its input that a forger may choose.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use aureole_audit::public_inputs_in;
use aureole_ir::FieldElement;
use aureole_runtime::Description;
use serde::Deserialize;
use serde_json::Value;

use crate::files;

/// The file for those who keep all examples in one.
const ONE_FILE: &str = "aureole-tests.json";

/// An input and what should become of it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Example {
    /// What it shows.
    pub(crate) name: String,
    /// The circuit's parameters, where the plugin's defaults will not do.
    pub(crate) params: Option<Value>,
    /// The input.
    pub(crate) input: Value,
    /// What should become of it.
    pub(crate) expect: Expectation,
    /// The public inputs of an impossible example, where they are not those of the plugin's witness.
    #[serde(default)]
    pub(crate) public: Elements,
    /// The JSON pointers of the parts of an impossible input that a forger may choose.
    #[serde(default)]
    pub(crate) open: Vec<String>,
    /// Whether the input is not the author's example, and may be a real secret.
    #[serde(skip)]
    pub(crate) is_private: bool,
}

/// What should become of an example.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Value")]
pub(crate) enum Expectation {
    /// A proof that verifies; where public inputs are named, with these.
    Proves(Elements),
    /// No witness satisfies the circuit, however a prover computes it.
    Impossible,
    /// A refusal with this code, at this place.
    Refused { code: String, path: Option<String> },
}

/// Public inputs by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Value")]
pub(crate) struct Elements(pub(crate) BTreeMap<String, Vec<FieldElement>>);

/// The plugin's constant `EXAMPLES`. They are for the default parameters, so a plugin without those has none.
pub(crate) fn of_plugin(description: &Description) -> Vec<Example> {
    let inputs = description.input_schema["examples"].as_array();
    let inputs = inputs
        .filter(|_| description.default_params.is_some())
        .into_iter()
        .flatten();
    let named = inputs
        .enumerate()
        .map(|(at, it)| Example::good(format!("EXAMPLES[{at}]"), None, it.clone()));
    named.collect()
}

/// Reads a crate's examples, in the order of their files' names.
pub(crate) fn read(folder: &Path) -> anyhow::Result<Vec<Example>> {
    let mut examples = Vec::new();
    for file in files(folder)? {
        let shown = file.display();
        let list = match files::json(&file)? {
            Value::Array(list) => list,
            one => vec![one],
        };
        for (at, example) in list.into_iter().enumerate() {
            let example = Example::deserialize(example)
                .with_context(|| format!("{shown}: example {at} is malformed"))?;
            ensure!(
                example.public.0.is_empty() || example.expect == Expectation::Impossible,
                "{shown}: example {at} has `public`, which only goes with \"expect\": \"impossible\"; write the public \
                 inputs of a proof as {{\"proves\": {{NAME: ELEMENT}}}}"
            );
            ensure!(
                example.open.is_empty() || example.expect == Expectation::Impossible,
                "{shown}: example {at} has `open`, which only goes with \"expect\": \"impossible\""
            );
            examples.push(example);
        }
    }
    ensure!(
        !examples.is_empty(),
        "{} has no examples: give --input FILE, or write `examples/NAME.json` with name, input and expect, such as \
         {{\"name\": \"good\", \"input\": {{}}, \"expect\": \"proves\"}}",
        folder.display()
    );
    Ok(examples)
}

pub(super) fn files(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let examples = folder.join("examples");
    if examples.is_dir() {
        let entries = fs::read_dir(&examples)
            .with_context(|| format!("could not read {}", examples.display()))?;
        for entry in entries {
            let path = entry?.path();
            if path.extension().is_some_and(|ending| ending == "json") {
                files.push(path);
            }
        }
    }
    files.sort();
    let one = folder.join(ONE_FILE);
    if one.is_file() {
        files.push(one);
    }
    Ok(files)
}

impl TryFrom<Value> for Expectation {
    type Error = anyhow::Error;

    fn try_from(value: Value) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Refused {
            code: String,
            path: Option<String>,
        }
        if value == "proves" {
            return Ok(Self::Proves(Elements::default()));
        }
        if value == "impossible" {
            return Ok(Self::Impossible);
        }
        let fields = value.as_object().filter(|fields| fields.len() == 1);
        match fields.and_then(|fields| fields.iter().next()) {
            Some((word, inputs)) if word == "proves" => {
                Ok(Self::Proves(Elements::deserialize(inputs)?))
            }
            Some((word, refused)) if word == "refused" => {
                let Refused { code, path } = Refused::deserialize(refused)
                    .context("`refused` takes a `code` and an optional `path`")?;
                Ok(Self::Refused { code, path })
            }
            _ => bail!(
                "`expect` is \"proves\", \"impossible\", {{\"proves\": {{…}}}} or {{\"refused\": {{\"code\": …}}}}"
            ),
        }
    }
}

impl TryFrom<Value> for Elements {
    type Error = String;

    fn try_from(value: Value) -> Result<Self, String> {
        public_inputs_in(&value).map(Self)
    }
}

// === impl Example ===

impl Example {
    /// An example that must give a proof.
    pub(crate) fn good(name: String, params: Option<Value>, input: Value) -> Self {
        Self {
            name,
            params,
            input,
            expect: Expectation::Proves(Elements::default()),
            public: Elements::default(),
            open: Vec::new(),
            is_private: false,
        }
    }

    /// A user's own input, which must give a proof.
    pub(crate) fn of_file(file: &Path, params: Option<Value>) -> anyhow::Result<Self> {
        Ok(Self {
            is_private: true,
            ..Self::good(file.display().to_string(), params, files::json(file)?)
        })
    }
}

#[cfg(test)]
mod tests {
    //! Tests of finding the example files.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;
    use serde_json::json;

    fn expectation(value: Value) -> Result<Expectation, String> {
        Expectation::deserialize(value).map_err(|error| error.to_string())
    }

    #[test]
    fn each_expectation_reads() {
        let proves = Expectation::Proves(Elements::default());
        assert_eq!(
            expectation(json!("impossible")),
            Ok(Expectation::Impossible)
        );
        assert_eq!(expectation(json!("proves")), Ok(proves.clone()));
        assert_eq!(expectation(json!({"proves": {}})), Ok(proves));
        let refused = json!({"refused": {"code": "input.invalid"}});
        let code = "input.invalid".to_owned();
        assert_eq!(
            expectation(refused),
            Ok(Expectation::Refused { code, path: None })
        );
    }

    #[test]
    fn another_expectation_is_refused_with_the_known_ones() {
        for other in [
            json!("fails"),
            json!({}),
            json!(null),
            json!({"refused": "no"}),
        ] {
            assert!(expectation(other.clone()).is_err(), "{other}");
        }
        assert!(
            expectation(json!("fails"))
                .unwrap_err()
                .contains("\"proves\"")
        );
    }

    #[test]
    fn a_folder_without_examples_is_refused_with_how_to_write_one() {
        let folder = tempfile::tempdir().unwrap();
        let error = read(folder.path()).unwrap_err().to_string();
        assert!(error.contains("examples/NAME.json"), "{error}");
    }

    #[test]
    fn examples_come_in_the_order_of_their_files_and_a_bad_one_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let examples = folder.path().join("examples");
        fs::create_dir(&examples).unwrap();
        let example = |name: &str| json!({"name": name, "input": 1, "expect": "proves"});
        fs::write(examples.join("b.json"), example("b").to_string()).unwrap();
        fs::write(examples.join("a.json"), json!([example("a")]).to_string()).unwrap();
        fs::write(folder.path().join(ONE_FILE), example("one").to_string()).unwrap();
        let names: Vec<String> = read(folder.path())
            .unwrap()
            .into_iter()
            .map(|example| example.name)
            .collect();
        assert_eq!(names, ["a", "b", "one"]);
        fs::write(examples.join("c.json"), "{\"name\": 1}").unwrap();
        let error = read(folder.path()).unwrap_err();
        assert!(error.to_string().contains("c.json: example 0"), "{error}");
    }
}
