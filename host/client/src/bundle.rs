//! Downloads everything that is needed to verify a proof offline.

use std::time::Duration;

use aureole_api::rest::{Circuit, FileVerdict, Revocation, Task, VerifyFileRequest};
use bytes::Bytes;
use reqwest::Method;
use sha2::{Digest as _, Sha256};

use crate::client::path;
use crate::retry::Idempotency;
use crate::{Client, Error};

/// A finished task with everything that is needed to verify its proof. A verifier need not trust
/// the node: it rebuilds the key from the circuit's bytes.
#[derive(Clone, Debug)]
pub struct Bundle {
    /// The task, with its public inputs by name.
    pub task: Task,
    /// Its circuit, with digests and the order of the public inputs.
    pub circuit: Circuit,
    /// The circuit's canonical bytes. Their digest was checked.
    pub circuit_bytes: Bytes,
    /// The proof. Its digest was checked.
    pub proof: Bytes,
    /// Set if the circuit's key is revoked, with the reason. Then the proof is not valid.
    pub revoked: Option<Revocation>,
}

// === impl Client ===

impl Client {
    /// Verifies a proof file on the node, under the circuit or key that the request names. The verdict on a valid proof
    /// has its public inputs.
    ///
    /// # Errors
    /// See [`Error`]. An invalid proof is a result, and a malformed file is an error.
    pub async fn verify_file(&self, request: &VerifyFileRequest) -> Result<FileVerdict, Error> {
        let path = path(&["proofs", "verify:file"]);
        let answer = self
            .http
            .post(&path, &[], request, Duration::ZERO, Idempotency::Idempotent);
        answer.await?.document()
    }

    /// Downloads the proof file of a finished task: JSON with all that verification needs. Save it
    /// unchanged; `aureole verify` and the verifier page read it.
    ///
    /// # Errors
    /// `bundle.too_large` for a large circuit, which [`Self::bundle`] still downloads; see
    /// [`Error`] for the rest.
    pub async fn proof_file(&self, task: &str) -> Result<Bytes, Error> {
        let segments = path(&["tasks", task, "bundle"]);
        let request = self.http.request(Method::GET, &segments);
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::Idempotent);
        answer.await?.raw()
    }

    /// Downloads the bundle of a finished task and checks the digests.
    ///
    /// # Errors
    /// [`Error::NoProof`] when the task has no proof, [`Error::Digest`] when downloaded bytes do
    /// not have the expected digest; see [`Error`] for the rest.
    pub async fn bundle(&self, task: &str) -> Result<Bundle, Error> {
        let task = self.task(task, Duration::ZERO).await?;
        if task.erased_at.is_some() {
            // The node's refusal has the code `task.erased`, which callers get for the proof too.
            self.proof(&task.id).await?;
        }
        let (Some(proof), Some(circuit)) = (&task.proof, &task.circuit) else {
            return Err(Error::NoProof {
                task: task.id.clone(),
                state: task.state,
                problem: task.error.clone(),
            });
        };
        let (proof_digest, circuit) = (proof.digest.clone(), circuit.clone());
        let circuit = self.circuit(&circuit, Duration::ZERO).await?;
        let circuit_bytes = self.circuit_ir(&circuit.id).await?;
        let proof = self.proof(&task.id).await?;
        check("proof", &proof, &proof_digest)?;
        check(
            "circuit",
            &circuit_bytes,
            circuit.circuit_digest.as_deref().unwrap_or("none"),
        )?;
        let revoked = self.circuit_key(&circuit.id).await?.revoked;
        Ok(Bundle {
            task,
            circuit,
            circuit_bytes,
            proof,
            revoked,
        })
    }
}

fn check(what: &'static str, bytes: &[u8], expected: &str) -> Result<(), Error> {
    let found = hex::encode(Sha256::digest(bytes));
    if found == expected {
        return Ok(());
    }
    Err(Error::Digest {
        what,
        expected: expected.to_owned(),
        found,
    })
}
