//! Verifies proofs over BN254, with the file's verifying key or with a ceremony's parameters.

use std::sync::Arc;

use aureole_backend::KeyDigest;
use aureole_kzg::{CeremonyName, Error as KzgError, ProofFormat, VerifyingKeys};

use crate::check::{Finding, Statement};
use crate::error::quoted;
use crate::{CeremonyUsed, Error, Parameters, Reason, ReasonCode, Recipient};

const FORGEABLE: &str =
    "the node that made the proof was started with `--unsafe-setup`: anybody can forge such proofs";

pub(crate) fn verify(
    statement: &Statement<'_>,
    recipient: &Recipient,
    parameters: &dyn Parameters,
) -> Result<Finding, Error> {
    let Statement { file, circuit, .. } = *statement;
    let named = CeremonyName::of(circuit.circuit()).map_err(Error::key)?;
    let stored = file.verifying_key.as_ref().map(|key| key.0.as_slice());
    let used = stored.map_or(Ok(named), CeremonyName::of_stored_key);
    let used = used.map_err(Error::key)?;
    if file.forgeable || used.is_forgeable() {
        return Ok(Finding::refused(ReasonCode::Forgeable, FORGEABLE));
    }
    if let Some(said) = &file.ceremony
        && *said != named.to_string()
    {
        let said = quoted(said);
        let message = format!("the file names the ceremony `{said}`, its circuit `{named}`");
        return Ok(Finding::refused(ReasonCode::UnknownCeremony, message));
    }
    let known = used.known().is_some();
    let mut trusted = recipient.ceremonies.iter();
    let is_trusted = known || trusted.any(|it| CeremonyName::from_fingerprint(it) == Some(used));
    let keys = match stored {
        Some(_) if !is_trusted => {
            let message = format!(
                "the proof relies on an unknown ceremony with the fingerprint {used}: its maker may be \
                 able to forge proofs"
            );
            return Ok(Finding::refused(ReasonCode::UnknownCeremony, message));
        }
        Some(stored) => {
            let admitted = parameters.admit_stored_key(circuit);
            admitted.map_err(Error::Parameters)?;
            VerifyingKeys::from_stored(circuit, stored)
        }
        // The recipient imported these parameters, and so trusts their ceremony.
        None => {
            let params = parameters.ceremony(circuit).map_err(Error::Parameters)?;
            VerifyingKeys::new(Arc::new(circuit.clone()), params)
        }
    };
    let keys = keys.map_err(Error::key)?;
    let proof = [(statement.flat, file.proof.0.as_slice())];
    let mut results = keys.verify_batch_of(statement.witnesses, &proof, ProofFormat::of(circuit));
    let fault = match results.pop().unwrap_or(Err(KzgError::Invalid)) {
        Ok(()) => None,
        Err(error @ (KzgError::Invalid | KzgError::ProofLength { .. } | KzgError::Refused(_))) => {
            Some(Reason::new(ReasonCode::Proof, error.to_string()))
        }
        Err(error) => return Err(Error::key(error)),
    };
    let name = used.to_string();
    Ok(Finding {
        key_digest: Some(KeyDigest(keys.digest()).to_string()),
        is_key_from_file: stored.is_some(),
        ceremony: Some(CeremonyUsed { name, known }),
        fault,
    })
}
