//! Proofs for Ethereum: a circuit's verifier contract, and the calldata for a proof.

use aureole_api::{Problem, codes, rest};
use aureole_ir::Field;
use aureole_ledger::CircuitId;
use aureole_ledger::commands;
use aureole_verbs::{Caller, Gateway, GetContract, KeepParams};

use super::view::part;
use super::{Desk, Handle, storage};

// === impl Desk ===

impl Handle<GetContract> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetContract { circuit }: GetContract,
    ) -> Result<rest::Contract, Problem> {
        let facts = self.ready_facts(caller, &circuit)?;
        let record = self.circuit_record(caller, &circuit)?;
        if self.circuit_view(&record).await?.contract.is_none() {
            let detail = format!("contracts cannot verify the proofs of circuit {circuit}");
            return Err(Problem::new(codes::circuit::NO_CONTRACT, detail));
        }
        let written = self
            .verifications
            .contract(&caller.tenant, facts.circuit_digest);
        let aureole_worker::Contract {
            solidity,
            abi,
            solc_version,
            solc_settings,
            cost,
        } = written.await?;
        let json = |text: &str| {
            serde_json::from_str(text)
                .map_err(|error| storage(&error, "cannot parse the contract's settings"))
        };
        Ok(rest::Contract {
            solidity,
            abi: json(&abi)?,
            solc_version,
            solc_settings: json(&solc_settings)?,
            key_digest: facts.key_digest.to_string(),
            cost: rest::ContractCost {
                code_bytes: cost.code_bytes,
                code_bytes_max: cost.code_bytes_max,
                calldata_bytes: cost.calldata_bytes,
                gas: cost.gas,
                params_digest: cost.params_digest,
                forgeable: cost.forgeable,
            },
        })
    }
}

impl Handle<KeepParams, Gateway> for Desk {
    async fn handle(&self, _: &Gateway, KeepParams { params }: KeepParams) -> Result<(), Problem> {
        let now = self.coordinator.now();
        // Either outcome is fine: the ledger records the parameters, or already has larger ones.
        let _ = self.propose(commands::KeepParams { params, now }).await?;
        Ok(())
    }
}

impl Desk {
    /// Returns the calldata that verifies a task's proof, if its circuit has a contract.
    pub(super) async fn calldata(
        &self,
        task: &rest::Task,
        proof: &[u8],
    ) -> Result<Option<String>, Problem> {
        let circuit = task.circuit.as_ref();
        let circuit: Option<CircuitId> = circuit.and_then(|circuit| circuit.parse().ok());
        let (Some(report), Some(named)) = (self.report(circuit).await?, &task.public_inputs) else {
            return Ok(None);
        };
        if part::<rest::ContractCost>(&report, "contract")?.is_none() {
            return Ok(None);
        }
        let inputs: Vec<rest::PublicInput> = part(&report, "public_inputs")?.unwrap_or_default();
        let mut calldata = String::from("0x");
        for input in &inputs {
            // Elements are already in the chain's format: 32 bytes, big-endian.
            let elements = named.get(&input.name).map(rest::Elements::texts);
            let digits = elements.into_iter().flatten();
            calldata.extend(digits.map(|element| element.trim_start_matches("0x")));
        }
        calldata.push_str(&hex::encode(proof));
        Ok(Some(calldata))
    }
}

/// Returns the field of a circuit's public inputs.
pub(super) fn field(circuit: &rest::Circuit) -> Field {
    match circuit.contract {
        Some(_) => Field::Bn254Scalar,
        None => Field::PallasBase,
    }
}
