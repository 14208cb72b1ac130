//! Makes key files, and reads their keys.
//!
//! A key's digest is made of the circuit's digest, the parameters' digest, and halo2's key with its gates and
//! commitments. A key file has all three, so a verifier computes the digest again. The names of the public inputs, the
//! accumulator and the ceremony enter that digest only through the circuit's, which needs the rows. So a verdict
//! shows [another digest](crate::key_file_digest), which covers the whole file.

use aureole_backend::{KeyDigest, circuit_limits};
use aureole_ipa::K_MAX;
use aureole_ir::{CheckedCircuit, CircuitDigest};
use aureole_kzg::{CeremonyName, ParamsDigest, VerifyingKeys};
use aureole_proof_file::{Bytes, CircuitBytes, KEY_FORMAT, KeyFile, Presentation};

use crate::batch::Group;
use crate::check::{Finding, Statement};
use crate::error::quoted;
use crate::{Error, Recipient, evm};

/// Makes the key file of a circuit over BN254 or BLS12-381. `verifying_key` has the bytes of that member of a proof file.
///
/// If either came from somebody else, compare the result's `key_digest` with one that you trust.
///
/// # Errors
/// [`Error::Key`] for a key that does not fit the circuit, or that allows forged proofs.
pub fn key_file(circuit: &CheckedCircuit, verifying_key: &[u8]) -> Result<KeyFile, Error> {
    let ceremony = CeremonyName::of_stored_key(circuit, verifying_key).map_err(Error::key)?;
    if ceremony.is_forgeable() {
        return Err(Error::key(evm::FORGEABLE));
    }
    let outline = aureole_kzg::outline(circuit).check(&circuit_limits(K_MAX))?;
    let keys = VerifyingKeys::from_stored(&outline, verifying_key).map_err(Error::key)?;
    Ok(KeyFile {
        format: KEY_FORMAT.to_owned(),
        key_digest: KeyDigest(keys.digest_for(circuit.digest())).to_string(),
        circuit_digest: circuit.digest().to_string(),
        ceremony: ceremony.to_string(),
        presentation: Presentation::default(),
        verifying_key: Bytes(verifying_key.to_vec()),
        outline: CircuitBytes::compressed(&outline.circuit().encode()),
    })
}

/// Reads the recipient's key. The statement's circuit is the key file's outline.
pub(crate) fn find_key(
    statement: &Statement<'_>,
    key: &KeyFile,
    recipient: &Recipient,
    group: &Group<'_>,
) -> Result<Finding, Error> {
    let stored = &key.verifying_key.0;
    let whole = ParamsDigest::from_hex(&key.circuit_digest)
        .ok_or_else(|| damaged("`circuit_digest` needs 64 hex digits"))?;
    let read = group.key(|keys| {
        let read = keys.stored(statement.circuit, CircuitDigest(whole.0), stored);
        read.map_err(damaged)
    })?;
    if read.digest != key.key_digest {
        return Err(damaged("its key does not have the digest that it names"));
    }
    let ceremony = CeremonyName::of_stored_key(statement.circuit, stored).map_err(damaged)?;
    if ceremony.to_string() != key.ceremony {
        let said = quoted(&key.ceremony);
        return Err(damaged(format!(
            "it names the ceremony `{said}`, and its key is of `{ceremony}`"
        )));
    }
    let refusal = evm::refusal(statement.file, ceremony, ceremony);
    if let Some(refusal) = refusal.or_else(|| evm::distrust(ceremony, recipient)) {
        return Ok(refusal);
    }
    Ok(Finding {
        is_key_from_file: true,
        ..evm::accepted(read, ceremony)
    })
}

fn damaged(cause: impl std::fmt::Display) -> Error {
    aureole_proof_file::Error::KeyFile(cause.to_string()).into()
}
