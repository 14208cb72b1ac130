//! A verifying key as a few kilobytes, from which a verifier works without the circuit's parameters.
//!
//! | bytes | what |
//! |---|---|
//! | 32 | the digest of the parameters |
//! | 128, or 192 over BLS12-381 | the secret's point in G2 |
//! | 64 each, or 96 | the commitments to the fixed columns, then to the permutation's |
//!
//! The bytes need no trust: the point must be that of the circuit's ceremony, and the key's digest covers the rest.

use std::sync::Arc;

use aureole_backend::StoredKey;
use aureole_ir::CheckedCircuit;

use crate::{
    CeremonyName, Curve, Error, Origin, Params, ParamsDigest, ParamsSource, VerifyingKeys,
    stock::StockKey,
};

const MALFORMED: Error = Error::StoredKey {
    fault: "is malformed",
};

const OTHER_CEREMONY: Error = Error::StoredKey {
    fault: "was made with the parameters of another ceremony",
};

impl CeremonyName {
    /// The ceremony whose secret a circuit's stored key has.
    ///
    /// # Errors
    /// [`Error::StoredKey`].
    pub fn of_stored_key(circuit: &CheckedCircuit, stored: &[u8]) -> Result<Self, Error> {
        Ok(Self::of_secret(split(circuit, stored)?.1))
    }
}

impl VerifyingKeys {
    /// Reads a stored key without any parameters. Its secret must be that of the circuit's ceremony.
    ///
    /// The caller decides whether it trusts that ceremony. Nothing ties the commitments to the circuit's rows,
    /// except a [digest](Self::digest) that the caller trusts.
    ///
    /// # Errors
    /// [`Error::StoredKey`], or when upstream cannot take the circuit.
    pub fn from_stored(circuit: &CheckedCircuit, stored: &[u8]) -> Result<Self, Error> {
        let (digest, secret, points) = split(circuit, stored)?;
        let ceremony = CeremonyName::of_secret(secret);
        if ceremony != CeremonyName::of(circuit.circuit())? || ceremony.is_forgeable() {
            return Err(OTHER_CEREMONY);
        }
        let curve = Curve::of(circuit.circuit())?;
        let params =
            Params::of_secret(curve, secret, circuit.shape().k, digest).ok_or(MALFORMED)?;
        Self::from_commitments(circuit, Arc::new(params), points)
    }
}

/// The stored key with these parameters and commitments.
pub(crate) fn join<O: Origin>(params: &Params<O>, commitments: &[u8]) -> Vec<u8> {
    [&params.digest().0[..], &params.points.secret(), commitments].concat()
}

/// The three parts of a stored key.
fn split<'a>(
    circuit: &CheckedCircuit,
    stored: &'a [u8],
) -> Result<(ParamsDigest, &'a [u8], &'a [u8]), Error> {
    let secret_bytes = 2 * Curve::of(circuit.circuit())?.facts().point_bytes;
    let (digest, rest) = stored.split_first_chunk().ok_or(MALFORMED)?;
    let (secret, points) = rest.split_at_checked(secret_bytes).ok_or(MALFORMED)?;
    Ok((ParamsDigest(*digest), secret, points))
}

impl<O: Origin> VerifyingKeys<O> {
    /// The key as a proof file has it, and as [`VerifyingKeys::from_stored`] reads it.
    #[must_use]
    pub fn export(&self) -> Vec<u8> {
        join(&self.params, &self.key.commitments())
    }

    pub(crate) fn from_commitments(
        circuit: &CheckedCircuit,
        params: Arc<Params<O>>,
        points: &[u8],
    ) -> Result<Self, Error> {
        params.fit(circuit)?;
        Ok(Self {
            key: Arc::new(StockKey::read(circuit, &params.points, points)?.ok_or(MALFORMED)?),
            circuit: Arc::new(circuit.clone()),
            params,
        })
    }

    pub(crate) fn import(
        circuit: &CheckedCircuit,
        stored: &StoredKey,
        source: &impl ParamsSource<Origin = O>,
    ) -> Result<Self, Error> {
        let (digest, secret, points) = split(circuit, &stored.bytes)?;
        let smallest = source.smallest_of(circuit)?;
        if smallest.points.secret() != secret {
            return Err(OTHER_CEREMONY);
        }
        let params = smallest.for_verifying(circuit.shape().k, digest);
        let keys = Self::from_commitments(circuit, Arc::new(params), points)?;
        match keys.digest() == stored.digest.0 {
            true => Ok(keys),
            false => Err(Error::StoredKey {
                fault: "does not have the circuit's key digest",
            }),
        }
    }
}
