//! Answers a request with a proof file. The node has its own copy of the circuit, so most of the file is skipped.

use std::collections::BTreeMap;

use aureole_api::rest::{FileVerdict, VerifyFileRequest};
use aureole_api::{Problem, codes::proof};
use aureole_ledger::Digest;
use aureole_proof_file::public_input_named;
use aureole_verbs::{Claim, VerifyFile};
use serde::Deserialize;
use serde_json::Value;

use super::accepted::{AcceptedKeys, AcceptedValues, KEY_FORM};
use super::{admit_values, decoded, element, elements, value_count};
use crate::{Caller, budget::Reservation, json::Meter, shared::Shared};

const FORMAT: &str = "aureole-proof/1";

/// A file's proof, and what the caller expects of it.
pub(super) struct SentFile {
    keys: AcceptedKeys,
    values: AcceptedValues,
    expected_inputs: BTreeMap<String, Vec<[u8; 32]>>,
    file_key: Digest,
    file_inputs: Option<u32>,
    claim: Claim,
}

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
) -> Result<SentFile, Problem> {
    let keys = AcceptedKeys::read(&asked)?;
    let values = AcceptedValues::read(&asked.one_of, reservation)?;
    let file: serde_json::Result<File> = match asked.file {
        Value::String(text) => {
            // Each value of the file but its first follows a comma.
            let commas = u32::try_from(text.matches(',').count()).unwrap_or(u32::MAX);
            let counted = Meter::new(Some(reservation.clone())).count_values(commas);
            counted.map_err(|problem| problem.at("/file"))?;
            // A client that reads the file as text may keep its byte-order mark.
            let text = aureole_text::decode(text.as_bytes())
                .map_err(|error| malformed("", &error.to_string()))?;
            serde_json::from_str(&text)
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
    // Only a file with the circuit's names is valid, so its names can stand for the circuit's.
    let named = |typed: &str| public_input_named(typed, |name| public_inputs.contains_key(name));
    let mut expected_inputs = BTreeMap::new();
    for (typed, value) in elements(&asked.public_inputs, "")? {
        if expected_inputs.insert(named(&typed), value).is_some() {
            let detail = "two names mean the same public input: give only one";
            return Err(Problem::new(proof::PUBLIC_INPUTS_LENGTH, detail).at("/public_inputs"));
        }
    }
    Ok(SentFile {
        keys,
        values: values.renamed(named),
        expected_inputs,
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

impl SentFile {
    pub(super) async fn verify(
        self,
        shared: &Shared,
        caller: &Caller,
    ) -> Result<FileVerdict, Problem> {
        let inputs = self.file_inputs.unwrap_or(1);
        let chosen = match self
            .keys
            .choose(shared, caller, self.file_key, inputs)
            .await?
        {
            Ok(chosen) => chosen,
            Err(reason) => {
                let mut verdict = FileVerdict::default();
                verdict.reason = Some(reason);
                return Ok(verdict);
            }
        };
        let compared = self.values.compare(&self.claim, inputs);
        let verb = VerifyFile {
            expected: chosen.expected,
            expected_key: chosen.key,
            expected_inputs: self.expected_inputs,
            lists: self.values.names(),
            file_key: self.file_key,
            file_inputs: self.file_inputs,
            claim: self.claim,
        };
        let mut verdict = shared.perform(caller, verb).await?;
        verdict.key_version = chosen.version;
        // Only a valid proof has the circuit's names and lengths, so only then is a misfit the caller's error.
        if verdict.valid
            && let Some(reason) = compared?
        {
            verdict.valid = false;
            verdict.reason = Some(reason);
            verdict.public_inputs.clear();
        }
        Ok(verdict)
    }
}

fn malformed(member: &str, detail: &str) -> Problem {
    Problem::new(proof::FILE, detail).at(format!("/file{member}"))
}
