//! Finds the key of a proof with KZG: the file's verifying key, or one made with a ceremony's parameters.

use aureole_kzg::{CeremonyName, Error as KzgError};
use aureole_proof_file::ProofFile;

use crate::batch::Group;
use crate::check::{Finding, Statement};
use crate::error::quoted;
use crate::keys::{Fault, Key};
use crate::{CeremonyUsed, Error, Reason, ReasonCode, Recipient};

pub(crate) const FORGEABLE: &str =
    "the node that made the proof was started with `--unsafe-setup`: anybody can forge such proofs";

pub(crate) fn find_key(
    statement: &Statement<'_>,
    recipient: &Recipient,
    group: &Group<'_>,
) -> Result<Finding, Error> {
    let Statement { file, circuit, .. } = *statement;
    let named = CeremonyName::of(circuit.circuit()).map_err(Error::key)?;
    let stored = file.verifying_key.as_ref().map(|key| key.0.as_slice());
    let used = stored.map_or(Ok(named), |stored| {
        CeremonyName::of_stored_key(circuit, stored)
    });
    let used = used.map_err(Error::key)?;
    // Without a key in the file, the recipient imported the parameters, and so trusts their ceremony.
    let refusal = refusal(file, named, used);
    if let Some(refusal) = refusal.or_else(|| stored.and(distrust(used, recipient))) {
        return Ok(refusal);
    }
    let key = group.key(|keys| {
        let key = match stored {
            Some(stored) => {
                let admitted = group.parameters.admit_stored_key(circuit);
                admitted.map_err(Error::Parameters)?;
                keys.stored(circuit, circuit.digest(), stored)
            }
            None => {
                let params = group.parameters.ceremony(circuit);
                keys.of_ceremony(circuit, params.map_err(Error::Parameters)?)
            }
        };
        key.map_err(Error::key)
    })?;
    Ok(Finding {
        is_key_from_file: stored.is_some(),
        ..accepted(key, used)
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

/// The finding for a key whose ceremony the recipient trusts.
pub(crate) fn accepted(key: &Key, used: CeremonyName) -> Finding {
    let ceremony = CeremonyUsed {
        name: used.to_string(),
        known: used.known().is_some(),
    };
    Finding {
        key_digest: Some(key.digest.clone()),
        ceremony: Some(ceremony),
        ..Finding::default()
    }
}

/// Tells a proof that does not hold from a failure of the upstream verifier.
pub(crate) fn fault(result: Result<(), KzgError>) -> Result<Fault, Error> {
    match result {
        Ok(()) => Ok(None),
        Err(error @ (KzgError::Invalid | KzgError::ProofLength { .. } | KzgError::Refused(_))) => {
            Ok(Some(Reason::new(ReasonCode::Proof, error.to_string())))
        }
        Err(error) => Err(Error::key(error)),
    }
}
