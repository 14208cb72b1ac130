//! Tries a plugin whose proofs are for Ethereum, as `plugin check` and `plugin test` do.
//!
//! A trial makes its own parameters. So it needs no imported ones, and its proofs could be forged.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use aureole_ir::{CheckedCircuit, Phases, Witness};
use aureole_kzg::{
    CONTRACT_BYTES_MAX, Contract, Error, Forgeable, Params, ProofFormat, ProvingKeys,
};
use aureole_prover::check;
use aureole_worker::{Problem, Proved, SecondPhase, Unsatisfied, clean_problem};

use super::{proof, timed, too_large};

/// The keys of a circuit, and the contract that would verify its proofs.
#[derive(Debug)]
pub(crate) struct Trial {
    keys: ProvingKeys<Forgeable>,
    contract: Contract,
}

// === impl Trial ===

impl Trial {
    /// Makes parameters, keys and contract.
    pub(crate) fn new(circuit: &CheckedCircuit) -> Result<Self, Problem> {
        let make = || -> Result<Self, Error> {
            let params = Arc::new(Params::make_forgeable(circuit.shape().k)?);
            let keys = ProvingKeys::new(Arc::new(circuit.clone()), params)?;
            let contract = keys.verifying().contract()?;
            Ok(Self { keys, contract })
        };
        make().map_err(problem)
    }

    /// Refuses a contract that is too large for Ethereum.
    pub(crate) fn check_contract(&self) -> Result<(), Problem> {
        match self.contract.code_bytes {
            ..=CONTRACT_BYTES_MAX => Ok(()),
            bytes => Err(Problem::new("contract.size", too_large(bytes))),
        }
    }

    /// Checks a witness, proves and verifies. Returns the proof and the time to verify it.
    pub(crate) fn prove(
        &self,
        witness: &[u8],
        plugin: &SecondPhase,
    ) -> Result<(Proved, Duration), Problem> {
        let witness = Witness::decode(witness)
            .map_err(|error| clean_problem("plugin.output_malformed", error))?;
        let keys = self.keys.verifying();
        let circuit = keys.circuit();
        let (check, checked) = timed(|| match circuit.circuit().phases() {
            Phases::ONE => check(circuit, &witness),
            _ => Ok(()), // during the proof
        });
        checked.map_err(|broken| Unsatisfied(broken).to_problem())?;
        let (prove, proof) = timed(|| proof::prove(&self.keys, circuit, &witness, plugin));
        let proof = proof?;
        let public_inputs = witness.public_inputs;
        let (verify, verified) = timed(|| keys.verify(&public_inputs, &proof, ProofFormat::Evm));
        verified.map_err(problem)?;
        let proved = Proved {
            proof,
            public_inputs,
            check,
            keygen: Duration::ZERO,
            prove,
            peak_bytes: 0,
        };
        Ok((proved, verify))
    }
}

impl fmt::Display for Trial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Contract {
            code_bytes,
            calldata_bytes,
            gas,
            ..
        } = self.contract;
        write!(
            f,
            "about {code_bytes} bytes of code, of at most {CONTRACT_BYTES_MAX}; a call has \
             {calldata_bytes} bytes and takes about {gas} gas"
        )
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is handed to map_err")]
fn problem(error: Error) -> Problem {
    clean_problem(error.code(), &error)
}
