//! Reads a request with a proof file. The node has its own copy of the circuit, so most of the file is skipped.

use std::collections::BTreeMap;

use aureole_api::codes::{proof, request};
use aureole_api::{Problem, rest::VerifyFileRequest};
use aureole_verbs::{Claim, Expected, VerifyFile};
use serde::Deserialize;
use serde_json::Value;

use super::{admit_values, circuit, decoded, element, elements, value_count};
use crate::{budget::Reservation, json::Meter};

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

pub(super) fn parse(
    asked: VerifyFileRequest,
    reservation: &Reservation,
) -> Result<VerifyFile, Problem> {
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
        Value::String(text) => {
            // Each value of the file but its first follows a comma.
            let commas = u32::try_from(text.matches(',').count()).unwrap_or(u32::MAX);
            let counted = Meter::new(Some(reservation.clone())).count_values(commas);
            counted.map_err(|problem| problem.at("/file"))?;
            serde_json::from_str(text.trim_start_matches('\u{feff}'))
        }
        object => serde_json::from_value(object),
    };
    let file = file.map_err(|error| malformed("", &error.to_string()))?;
    if file.format != FORMAT {
        return Err(malformed(
            "/format",
            &format!("this node reads only the format {FORMAT}"),
        ));
    }
    let counts = file.public_inputs.iter().map(|input| input.values.len());
    admit_values(counts.sum(), "/file/public_inputs", reservation)?;
    admit_values(
        value_count(&asked.public_inputs),
        "/public_inputs",
        reservation,
    )?;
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
