//! Proofs: download the proof of a finished task, or verify a proof that a caller sends.

use std::collections::BTreeMap;

use aureole_api::{Problem, codes, rest};
use aureole_coordinator::Verdict;
use aureole_ir::FieldElement;
use aureole_ledger::Digest;
use aureole_verbs::{Blob, Caller, GetProof, VerifyProof};
use bytes::Bytes;

use super::contracts::field;
use super::{Desk, Handle, storage};

/// Proofs are a few kilobytes; a circuit with a thousand columns stays below this.
const PROOF_BYTES_MAX: u64 = 1 << 20;

// === impl Desk ===

impl Handle<GetProof> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetProof { task: id }: GetProof,
    ) -> Result<Blob, Problem> {
        let task = self.task_anywhere(caller, id).await?;
        match (task.state, task.error, task.proof) {
            (rest::TaskState::Done, _, Some(proof)) => {
                let digest: Digest = proof
                    .digest
                    .parse()
                    .map_err(|error| storage(&error, "a stored proof digest is malformed"))?;
                Ok(Blob {
                    digest,
                    bytes: self.proof_blob(&digest).await?,
                })
            }
            (rest::TaskState::Done, _, None) if id.is_sealed() => Err(Problem::new(
                codes::task::NO_PROOF,
                format!("the proof of task {id} went to its caller and was not kept"),
            )),
            (rest::TaskState::Done, _, None) => Err(Problem::new(
                codes::task::NO_PROOF,
                format!("task {id} has no proof: it inspected a plugin or prepared a circuit"),
            )),
            (rest::TaskState::Failed, Some(problem), _) => Err(problem),
            (rest::TaskState::Cancelled, ..) => Err(Problem::new(
                codes::task::CANCELLED,
                format!("task {id} was cancelled"),
            )),
            (state, ..) => Err(Problem::new(
                codes::task::NOT_DONE,
                format!("task {id} is {state}; wait for it with GET /api/v1/tasks/{id}?wait=30s"),
            )),
        }
    }
}

impl Handle<VerifyProof> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        VerifyProof { circuit, claim }: VerifyProof,
    ) -> Result<rest::Verdict, Problem> {
        let record = self.circuit_record(caller, &circuit)?;
        let facts = self.ready_facts(caller, &circuit)?;
        let view = self.circuit_view(&record).await?;
        let flat = flat(&view, &claim.public_inputs)?;
        let proof = claim.proof;
        let revoked = self.revocation_of(&facts.key_digest);
        let expected = facts.proof_bytes as usize;
        if proof.len() != expected {
            return Ok(wrong_length(&view, proof.len(), expected, revoked));
        }
        self.verifications
            .one(&caller.tenant, &facts, flat, proof)
            .await
            .map(|found| verdict(&view, found, revoked))
    }
}

impl Desk {
    pub(super) async fn proof_blob(&self, digest: &Digest) -> Result<Bytes, Problem> {
        self.depot
            .get(digest, PROOF_BYTES_MAX)
            .await
            .map_err(|error| storage(&error, "the proof cannot be read"))
    }
}

/// The verdict on a proof that has the wrong length for its circuit.
pub(super) fn wrong_length(
    circuit: &rest::Circuit,
    found: usize,
    expected: usize,
    revoked: Option<rest::Revocation>,
) -> rest::Verdict {
    let reason =
        format!("the proof has {found} bytes; proofs of this circuit have exactly {expected}");
    rest::Verdict {
        valid: false,
        verifies: Some(false),
        reason: Some(reason),
        revoked,
        forgeable: circuit.is_forgeable(),
        trusted_ceremony: aureole_api::ceremony::trusted(&circuit.params),
    }
}

/// Converts the verifier's verdict into the API's form. Under a revoked key, even a proof that
/// verifies is invalid.
pub(super) fn verdict(
    circuit: &rest::Circuit,
    found: Verdict,
    revoked: Option<rest::Revocation>,
) -> rest::Verdict {
    let verifies = found == Verdict::Valid;
    let reason = match found {
        Verdict::Valid => revoked.as_ref().map(|revoked| {
            let reason = &revoked.reason;
            format!("the proof verifies, but its key is revoked: {reason}")
        }),
        Verdict::Invalid { reason } => Some(reason),
    };
    rest::Verdict {
        valid: reason.is_none(),
        verifies: Some(verifies),
        reason,
        revoked,
        forgeable: circuit.is_forgeable(),
        trusted_ceremony: aureole_api::ceremony::trusted(&circuit.params),
    }
}

/// Encodes public inputs in the circuit's order, input after input, as 32 little-endian bytes each.
/// Refuses unknown names, wrong lengths and non-canonical elements.
pub(super) fn flat(
    circuit: &rest::Circuit,
    given: &BTreeMap<String, Vec<[u8; 32]>>,
) -> Result<Vec<u8>, Problem> {
    let (inputs, field) = (&circuit.public_inputs, field(circuit));
    if let Some(name) = given
        .keys()
        .find(|name| !inputs.iter().any(|input| input.name == **name))
    {
        let known: Vec<&str> = inputs.iter().map(|input| input.name.as_str()).collect();
        let detail = format!(
            "`{}` is not a public input of the circuit; it has: {}",
            name.escape_debug(),
            known.join(", ")
        );
        return Err(Problem::new(codes::proof::PUBLIC_INPUTS_LENGTH, detail).at("/public_inputs"));
    }
    let count = circuit.inputs.unwrap_or(1) as usize;
    let mut flat = vec![Vec::new(); count];
    for input in inputs {
        let path = format!("/public_inputs/{}", input.name);
        let values = given.get(&input.name).map_or(&[][..], Vec::as_slice);
        let rows = input.rows as usize;
        if values.len() != rows * count {
            let (name, count, rows) = (&input.name, values.len(), rows * count);
            let detail = format!("`{name}` has {count} elements, the circuit expects {rows}");
            return Err(Problem::new(codes::proof::PUBLIC_INPUTS_LENGTH, detail).at(path));
        }
        for (at, big_endian) in values.iter().enumerate() {
            let mut element = FieldElement(*big_endian);
            element.0.reverse();
            if !element.is_canonical(field) {
                let detail = "the value is not below the field's modulus";
                let code = codes::proof::PUBLIC_INPUTS_NON_CANONICAL;
                return Err(Problem::new(code, detail).at(&path));
            }
            flat[at / rows].extend_from_slice(&element.0);
        }
    }
    Ok(flat.concat())
}
