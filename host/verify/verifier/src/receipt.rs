//! Checks that a file's receipt is that of its proof, and who signed it.

use aureole_proof_file::ProofFile;
use aureole_receipts::{Digest, Receipt, TrustedKeys, VerifierKey};
use serde::Deserialize as _;

use crate::error::quoted;
use crate::{Error, Reason, ReasonCode, ReceiptFacts, reading};

/// The recipient's keys of the log, if there are any.
pub(crate) fn log_keys(texts: &[String]) -> Result<Option<TrustedKeys>, Error> {
    if texts.is_empty() {
        return Ok(None);
    }
    let refused = |error: String| Error::Recipient(format!("a key of the log is refused: {error}"));
    let keys: Result<Vec<VerifierKey>, _> = texts.iter().map(|key| key.trim().parse()).collect();
    let keys = keys.map_err(|error| refused(error.to_string()))?;
    let keys = TrustedKeys::new(keys).map_err(|error| refused(error.to_string()))?;
    Ok(Some(keys))
}

/// Checks the receipt of a file whose key digest is right. `flat` has its public inputs.
pub(crate) fn check(
    file: &ProofFile,
    flat: &[u8],
    keys: Option<&TrustedKeys>,
) -> Result<Option<ReceiptFacts>, Reason> {
    let fault = |message: &str| Reason::new(ReasonCode::Receipt, message);
    let Some(receipt) = &file.receipt else {
        return match keys {
            Some(_) => Err(fault(
                "you named a key of the log, and the file has no receipt",
            )),
            None => Ok(None),
        };
    };
    let receipt = Receipt::deserialize(receipt).map_err(|error| {
        let error = quoted(&error.to_string());
        fault(&format!("the file's receipt is malformed: {error}"))
    })?;
    let opening = receipt.opening.as_ref();
    if receipt.leaf.key.to_string() != file.key_digest
        || !receipt.is_of_proof(&Digest::of(&file.proof.0))
        || opening.is_some_and(|opening| opening.public_inputs != Digest::of(flat))
    {
        return Err(fault("the file's receipt belongs to another proof"));
    }
    let signed = keys.map(|keys| receipt.verify(keys)).transpose();
    let signed = signed.map_err(|error| fault(&error.to_string()))?;
    Ok(Some(ReceiptFacts {
        accepted_at: reading::time(receipt.leaf.finished_ms / 1000),
        index: receipt.index,
        signed_by: signed.map(|signed| signed.origin),
    }))
}
