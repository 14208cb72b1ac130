//! Reads a request with a proof file. The node has its own copy of the circuit, so most of the file is skipped.

use std::collections::BTreeMap;

use aureole_api::codes::{proof, request};
use aureole_api::{Problem, rest::VerifyFileRequest};
use aureole_verbs::{Claim, Expected, VerifyFile};
use serde::Deserialize;
use serde_json::Value;

use super::{circuit, decoded, element, elements};

const FORMAT: &str = "aureole-proof/1";

const KEY_FORM: &str = "a key's digest has 64 lower-case hex digits";

/// The members that a node reads.
#[derive(Deserialize)]
#[serde(expecting = "a proof file")]
struct File {
    format: String,
    key_digest: String,
    inputs: Option<u32>,
    public_inputs: Vec<PublicInput>,
    proof: String,
}

#[derive(Deserialize)]
struct PublicInput {
    name: String,
    values: Vec<String>,
}

pub(super) fn parse(asked: VerifyFileRequest) -> Result<VerifyFile, Problem> {
    let expected_key = asked.key.as_deref().map(str::parse).transpose();
    let expected_key = expected_key.map_err(|_| Problem::new(request::ID, KEY_FORM).at("/key"))?;
    let expected = match (&asked.circuit, expected_key) {
        (Some(id), _) => Expected::Circuit(circuit(id)?),
        (None, Some(key)) => Expected::Key(key),
        (None, None) => {
            let detail = "give the `circuit` or the `key` that you expect: a proof file cannot choose its own key";
            return Err(Problem::new(proof::EXPECTED_KEY, detail));
        }
    };
    let file: serde_json::Result<File> = match asked.file {
        Value::String(text) => serde_json::from_str(text.trim_start_matches('\u{feff}')),
        object => serde_json::from_value(object),
    };
    let file = file.map_err(|error| malformed("", &error.to_string()))?;
    if file.format != FORMAT {
        return Err(malformed(
            "/format",
            &format!("this node reads only the format {FORMAT}"),
        ));
    }
    let mut public_inputs = BTreeMap::new();
    for (index, input) in file.public_inputs.into_iter().enumerate() {
        let refuse = |detail: &str| malformed(&format!("/public_inputs/{index}"), detail);
        let values: Result<Vec<_>, _> = input.values.iter().map(|text| element(text)).collect();
        let values = values.map_err(|error| refuse(&error.to_string()))?;
        if public_inputs.insert(input.name, values).is_some() {
            return Err(refuse("an earlier public input has the same name"));
        }
    }
    Ok(VerifyFile {
        expected,
        expected_key,
        expected_inputs: elements(&asked.public_inputs, "")?,
        file_key: file
            .key_digest
            .parse()
            .map_err(|_| malformed("/key_digest", KEY_FORM))?,
        file_inputs: file.inputs,
        claim: Claim {
            public_inputs,
            proof: decoded(&file.proof, "/file")?,
        },
    })
}

fn malformed(member: &str, detail: &str) -> Problem {
    Problem::new(proof::FILE, detail).at(format!("/file{member}"))
}
