//! A verifying key as a few kilobytes, from which a verifier works without the circuit's parameters.
//!
//! | bytes | what |
//! |---|---|
//! | 32 | the digest of the parameters |
//! | 128 | the secret's point in G2 |
//! | 64 each | the commitments to the fixed columns, then to the permutation's |
//!
//! The bytes need no trust: the point must be that of the circuit's ceremony, and the key's digest covers the rest.

use std::sync::Arc;

use aureole_backend::StoredKey;
use aureole_ir::CheckedCircuit;
use halo2_axiom::{
    halo2curves::{
        bn256::{Bn256, Fr, G1Affine, G2Affine},
        serde::SerdeObject as _,
    },
    plonk::{Circuit as _, ConstraintSystem, VerifyingKey},
    poly::kzg::commitment::ParamsKZG,
};

use crate::{
    CeremonyName, Error, Origin, Params, ParamsDigest, ParamsSource, VerifyingKeys, halo2,
    keys::compresses_selectors,
    outline,
    rebuild::{Description, Rebuilt, guard},
};

pub(crate) const G1_BYTES: usize = 64;
const G2_BYTES: usize = 128;

const MALFORMED: Error = Error::StoredKey {
    fault: "is malformed",
};

const OTHER_CEREMONY: Error = Error::StoredKey {
    fault: "was made with the parameters of another ceremony",
};

impl CeremonyName {
    /// The ceremony whose secret a stored key has.
    ///
    /// # Errors
    /// [`Error::StoredKey`].
    pub fn of_stored_key(stored: &[u8]) -> Result<Self, Error> {
        Ok(Self::of_secret(split(stored)?.1))
    }
}

impl VerifyingKeys {
    /// Reads a stored key without any parameters. Its secret must be that of the circuit's ceremony.
    ///
    /// The caller decides whether it trusts that ceremony. Nothing ties the commitments to the circuit's rows,
    /// except a [digest](Self::digest) that the caller trusts.
    ///
    /// # Errors
    /// [`Error::StoredKey`], or when halo2-axiom cannot take the circuit.
    pub fn from_stored(circuit: &CheckedCircuit, stored: &[u8]) -> Result<Self, Error> {
        let (digest, secret, points) = split(stored)?;
        let ceremony = CeremonyName::of_secret(secret);
        if ceremony != CeremonyName::of(circuit.circuit())? || ceremony.is_forgeable() {
            return Err(OTHER_CEREMONY);
        }
        let secret = G2Affine::from_raw_bytes(secret).ok_or(MALFORMED)?;
        let params = Params::of_secret(secret, circuit.shape().k, digest);
        Self::from_commitments(circuit, Arc::new(params), points)
    }
}

/// The stored key with these parameters and commitments.
pub(crate) fn join<O: Origin>(params: &Params<O>, commitments: &[u8]) -> Vec<u8> {
    let secret = params.halo2().s_g2().to_raw_bytes();
    [&params.digest().0[..], &secret, commitments].concat()
}

/// The three parts of a stored key.
fn split(stored: &[u8]) -> Result<(ParamsDigest, &[u8], &[u8]), Error> {
    let (digest, rest) = stored.split_first_chunk().ok_or(MALFORMED)?;
    let (secret, points) = rest.split_at_checked(G2_BYTES).ok_or(MALFORMED)?;
    Ok((ParamsDigest(*digest), secret, points))
}

impl<O: Origin> VerifyingKeys<O> {
    /// The key as a proof file has it, and as [`VerifyingKeys::from_stored`] reads it.
    #[must_use]
    pub fn export(&self) -> Vec<u8> {
        join(&self.params, &self.commitments())
    }

    pub(crate) fn commitments(&self) -> Vec<u8> {
        let points = self
            .key
            .fixed_commitments()
            .iter()
            .chain(self.key.permutation().commitments());
        points.flat_map(G1Affine::to_raw_bytes).collect()
    }

    pub(crate) fn from_commitments(
        circuit: &CheckedCircuit,
        params: Arc<Params<O>>,
        points: &[u8],
    ) -> Result<Self, Error> {
        Ok(Self {
            key: Arc::new(read(circuit, params.halo2(), points)?),
            circuit: Arc::new(circuit.clone()),
            params,
        })
    }

    pub(crate) fn import(
        circuit: &CheckedCircuit,
        stored: &StoredKey,
        source: &impl ParamsSource<Origin = O>,
    ) -> Result<Self, Error> {
        let (digest, secret, points) = split(&stored.bytes)?;
        let smallest = source.get_of(circuit.circuit().ceremony.as_deref(), 1)?;
        if smallest.halo2().s_g2().to_raw_bytes() != secret {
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

/// The circuit's key with the bytes of [`VerifyingKeys::commitments`]. It can verify, and make no proving key.
fn read(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bn256>,
    points: &[u8],
) -> Result<VerifyingKey<G1Affine>, Error> {
    let compress = compresses_selectors(circuit)?;
    let points = points.chunks(G1_BYTES).map(G1Affine::from_raw_bytes);
    let points = points.collect::<Option<Vec<_>>>().ok_or(MALFORMED)?;
    let description = halo2::checked(circuit, params, Description::without_layout(circuit)?)?;
    let read = || {
        let mut system = ConstraintSystem::default();
        Rebuilt::<Fr>::configure_with_params(&mut system, description);
        outline::verifying_key(circuit, system, compress, points)
    };
    guard("reading a verifying key", read)?.ok_or(MALFORMED)
}
