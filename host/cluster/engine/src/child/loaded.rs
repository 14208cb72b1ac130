//! A circuit in the prover process, with the number of inputs that each of its proofs covers.

use std::ops::Deref;

use aureole_ir::{Backend, CheckedCircuit, Limits, Phases};
use aureole_ledger::codes;
use aureole_prover::Checker;

use crate::frame::Blobs;
use crate::limits::TOGETHER_PROOF_BYTES_MAX;
use crate::message::{Key, Reply, Setup};
use crate::problem::Problem;

pub(super) struct Loaded {
    pub(super) circuit: CheckedCircuit,
    /// The digest of its bytes, with the marker if they have one.
    pub(super) key: Key,
    /// The number of inputs, if they are proved together.
    pub(super) inputs: Option<u32>,
    /// See [`CircuitLimits::large_key_cells`](crate::CircuitLimits::large_key_cells).
    pub(super) is_large: bool,
    pub(super) checker: Checker,
}

impl Loaded {
    /// Names the code that verifies the circuit's proofs.
    pub(super) fn crates(&self, setup: Setup) -> Reply {
        let circuit = self.circuit.circuit();
        Reply::Crates {
            crates: aureole_prover::crates(&circuit.backend, setup),
            ceremony: circuit.ceremony.clone(),
        }
    }

    /// Its k, if it is proved over Pasta.
    pub(super) fn pasta_k(&self) -> Option<u32> {
        let circuit = self.circuit.circuit();
        (circuit.backend == Backend::Halo2Ipa).then_some(circuit.k)
    }

    /// The witnesses of each proof.
    pub(super) fn witnesses(&self) -> u32 {
        self.inputs.unwrap_or(1)
    }

    /// Refuses a circuit that cannot prove its inputs together, as far as its shape tells.
    pub(super) fn check_inputs(&self, limits: &Limits) -> Result<(), Reply> {
        let Some(inputs) = self.inputs else {
            return Ok(());
        };
        if self.circuit.circuit().phases() != Phases::ONE {
            return Err(refused(
                "the circuit has challenges: prove each input alone".to_owned(),
            ));
        }
        let (each, most): (u32, _) = (
            self.shape().instance_lengths.iter().sum(),
            limits.instance_cells_max,
        );
        if each.saturating_mul(inputs) > most {
            return Err(refused(format!(
                "each input has {each} public field elements, and a proof may have {most}: prove at most {} inputs together",
                most / each
            )));
        }
        Ok(())
    }

    /// Refuses a proof of several inputs that is too long to be served.
    pub(super) fn check_length(&self, proof_bytes: u64) -> Result<(), Reply> {
        match self.inputs {
            Some(inputs) if proof_bytes > TOGETHER_PROOF_BYTES_MAX => Err(refused(format!(
                "a proof of {inputs} inputs would have {proof_bytes} bytes, {TOGETHER_PROOF_BYTES_MAX} are allowed: prove fewer inputs together"
            ))),
            _ => Ok(()),
        }
    }
}

impl Deref for Loaded {
    type Target = CheckedCircuit;

    fn deref(&self) -> &CheckedCircuit {
        &self.circuit
    }
}

fn refused(detail: String) -> Reply {
    Reply::Refused(Problem::new(codes::circuit::TOGETHER, detail))
}

/// The parts of a circuit that have arrived so far.
#[derive(Default)]
pub(super) struct PartialCircuit(Vec<u8>);

impl PartialCircuit {
    /// Appends parts of a circuit of `total` bytes.
    pub(super) fn add(&mut self, parts: &[Vec<u8>], total: u64) -> Reply {
        let total = usize::try_from(total).unwrap_or(0);
        self.0.reserve_exact(total.saturating_sub(self.0.len()));
        for part in parts {
            self.0.extend_from_slice(part);
        }
        Reply::Done
    }

    /// Returns the circuit that ends with the blob. Without a blob, it drops the parts of an abandoned transfer.
    pub(super) fn finish(&mut self, mut blobs: Blobs) -> Option<Vec<u8>> {
        let mut bytes = std::mem::take(&mut self.0);
        let last = blobs.pop()?;
        if bytes.is_empty() {
            return Some(last);
        }
        bytes.extend_from_slice(&last);
        Some(bytes)
    }
}
