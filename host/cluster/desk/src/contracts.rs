//! Proofs for Ethereum: a circuit's verifier contract, and the calldata for a proof.

use aureole_api::{Problem, codes, rest};
use aureole_ir::{Field, PublicInput, parse_element};
use aureole_ledger::CircuitId;
use aureole_verbs::{Caller, GetContract};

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
        let view = self.circuit_view(&record).await?;
        if view.contract.is_none() {
            let backend = view.setup.as_ref().map_or("halo2-ipa", |it| &it.backend);
            let detail = format!(
                "contracts cannot verify the proofs of circuit {circuit}: it is for {backend}, and they need \
                 the Keccak transcript over BN254 or BLS12-381"
            );
            return Err(Problem::new(codes::circuit::NO_CONTRACT, detail));
        }
        // A deployed contract never learns of a revocation.
        if let Some(revoked) = self.revocation_of(&facts.key_digest) {
            let detail = format!(
                "the key of circuit {circuit} was revoked at {}, so it gets no contract: {}",
                revoked.at, revoked.reason
            );
            return Err(Problem::new(codes::verifying_key::REVOKED, detail));
        }
        let written = self.verifications.contract(&caller.tenant, &facts);
        let aureole_worker_engine::Contract {
            solidity,
            abi,
            solc_version,
            solc_settings,
            cost,
            ..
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

impl Desk {
    /// Adds the calldata and the public signals to a task, and marks a forgeable one, if its circuit has a contract.
    pub(super) async fn add_for_ethereum(
        &self,
        task: &mut rest::Task,
        bytes: &[u8],
    ) -> Result<(), Problem> {
        let circuit = task.circuit.as_ref();
        let circuit: Option<CircuitId> = circuit.and_then(|circuit| circuit.parse().ok());
        let report = self.report(circuit).await?;
        let (Some(report), Some(named), Some(proof)) =
            (report, &task.public_inputs, &mut task.proof)
        else {
            return Ok(());
        };
        let Some(contract) = part::<rest::ContractCost>(&report, "contract")? else {
            return Ok(());
        };
        let inputs: Vec<rest::PublicInput> = part(&report, "public_inputs")?.unwrap_or_default();
        let inputs: Vec<PublicInput> = inputs
            .into_iter()
            .map(|input| PublicInput::new(input.name, input.column, input.rows))
            .collect();
        let mut flat = Vec::new();
        let each = task.together.iter().map(|each| &each.public_inputs);
        let each = each.chain(task.together.is_empty().then_some(named));
        let elements =
            each.flat_map(|named| inputs.iter().filter_map(|input| named.get(&input.name)));
        for text in elements.flat_map(rest::Elements::texts) {
            let element = parse_element(text)
                .map_err(|error| storage(&error, "a task's public inputs are damaged"))?;
            flat.extend(element.0);
        }
        let calldata = aureole_worker_engine::together::calldata(&inputs, &flat, bytes);
        task.public_signals = Some(aureole_proof_file::signals_of(
            &calldata[..calldata.len() - bytes.len()],
        ));
        proof.calldata = Some(format!("0x{}", hex::encode(calldata)));
        // A task that an older version archived has no mark yet.
        proof.forgeable = contract.forgeable;
        Ok(())
    }
}

/// Returns the field of a circuit's public inputs.
pub(super) fn field(circuit: &rest::Circuit) -> Field {
    let named = circuit.field.as_deref().and_then(Field::named);
    // A report that 0.2.0 has stored names none, and its proof system decides.
    named.unwrap_or(match (&circuit.contract, &circuit.setup) {
        (None, None) => Field::PallasBase,
        (_, Some(setup)) if setup.backend == "midnight" => Field::Bls12381Scalar,
        _ => Field::Bn254Scalar,
    })
}
