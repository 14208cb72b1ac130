//! Verifies proofs over BN254, with the file's verifying key or with a ceremony's parameters.

use std::sync::Arc;

use aureole_backend::KeyDigest;
use aureole_kzg::{CeremonyName, Error as KzgError, ProofFormat, VerifyingKeys};
use aureole_proof_file::ProofFile;

use crate::check::{Finding, Statement};
use crate::error::quoted;
use crate::{CeremonyUsed, Error, Parameters, Reason, ReasonCode, Recipient};

pub(crate) const FORGEABLE: &str =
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
    // Without a key in the file, the recipient imported the parameters, and so trusts their ceremony.
    let refusal = refusal(file, named, used);
    if let Some(refusal) = refusal.or_else(|| stored.and(distrust(used, recipient))) {
        return Ok(refusal);
    }
    let keys = match stored {
        Some(stored) => {
            let admitted = parameters.admit_stored_key(circuit);
            admitted.map_err(Error::Parameters)?;
            VerifyingKeys::from_stored(circuit, stored)
        }
        None => {
            let params = parameters.ceremony(circuit).map_err(Error::Parameters)?;
            VerifyingKeys::new(Arc::new(circuit.clone()), params)
        }
    };
    let keys = keys.map_err(Error::key)?;
    Ok(Finding {
        key_digest: Some(KeyDigest(keys.digest()).to_string()),
        is_key_from_file: stored.is_some(),
        ..judge(statement, &keys, used)?
    })
}

/// Refuses forgeable parameters, and a file that names another ceremony than its circuit.
pub(crate) fn refusal(
    file: &ProofFile,
    named: CeremonyName,
    used: CeremonyName,
) -> Option<Finding> {
    if file.forgeable || used.is_forgeable() {
        return Some(Finding::refused(ReasonCode::Forgeable, FORGEABLE));
    }
    let said = file.ceremony.as_ref();
    let said = quoted(said.filter(|said| **said != named.to_string())?);
    let message = format!("the file names the ceremony `{said}`, its circuit `{named}`");
    Some(Finding::refused(ReasonCode::UnknownCeremony, message))
}

/// Refuses a ceremony that is neither known nor trusted by the recipient.
pub(crate) fn distrust(used: CeremonyName, recipient: &Recipient) -> Option<Finding> {
    let mut trusted = recipient.ceremonies.iter();
    if used.known().is_some()
        || trusted.any(|digits| CeremonyName::from_fingerprint(digits) == Some(used))
    {
        return None;
    }
    let message = format!(
        "the proof relies on an unknown ceremony with the fingerprint {used}: its maker may be \
         able to forge proofs"
    );
    Some(Finding::refused(ReasonCode::UnknownCeremony, message))
}

/// Has halo2-axiom check the proof. The caller adds the key's digest to the finding.
pub(crate) fn judge(
    statement: &Statement<'_>,
    keys: &VerifyingKeys,
    used: CeremonyName,
) -> Result<Finding, Error> {
    let proof = [(statement.flat, statement.file.proof.0.as_slice())];
    let format = ProofFormat::of(statement.circuit);
    let mut results = keys.verify_batch_of(statement.witnesses, &proof, format);
    let fault = match results.pop().unwrap_or(Err(KzgError::Invalid)) {
        Ok(()) => None,
        Err(error @ (KzgError::Invalid | KzgError::ProofLength { .. } | KzgError::Refused(_))) => {
            Some(Reason::new(ReasonCode::Proof, error.to_string()))
        }
        Err(error) => return Err(Error::key(error)),
    };
    let ceremony = CeremonyUsed {
        name: used.to_string(),
        known: used.known().is_some(),
    };
    Ok(Finding {
        ceremony: Some(ceremony),
        fault,
        ..Finding::default()
    })
}
