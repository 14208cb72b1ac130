//! Public parameters for a verifier or a prover that has no disk.

use std::io;

use aureole_ir::CheckedCircuit;
use aureole_kernels::Arithmetic;
use halo2_proofs::poly::commitment::Params;
use pasta_curves::EqAffine;
use sha2::{Digest as _, Sha256};

use super::digests::{K_MIN, pinned_digest};
use super::{at, points, same};
use crate::{Error, KeyPair, limits::K_MAX, rebuild::guard};

/// The public parameters for circuits of one size.
pub type PastaParams = Params<EqAffine>;

/// The parameters for 2^k rows: read from `file` if it has their known digest, and computed otherwise.
///
/// # Errors
/// [`Error::K`], or when this machine computes wrongly.
pub fn params_in_memory(k: u32, file: &[u8]) -> Result<PastaParams, Error> {
    let (file, _) = checked(k, file)?;
    Params::read(&mut &*file).map_err(at("read", "memory".as_ref()))
}

/// The keys of a circuit, and the file of its parameters: `file` if it has their known digest, or else a computed one.
///
/// # Errors
/// As [`params_in_memory`] and [`VerifyingKeys::new`](crate::VerifyingKeys::new).
pub fn keys_in_memory(
    circuit: &CheckedCircuit,
    file: &[u8],
    table_bytes: u64,
) -> Result<(KeyPair, Vec<u8>), Error> {
    let (file, ordinates) = checked(circuit.shape().k, file)?;
    let read = points::decode(&file, &ordinates).and_then(|points| {
        let generators = points::generators(Arithmetic::fastest(), &points)?;
        Some((points, generators))
    });
    let read = read.ok_or_else(|| io::Error::from(io::ErrorKind::InvalidData));
    let (points, generators) = read.map_err(at("read", "memory".as_ref()))?;
    let keys = KeyPair::new(circuit, (&file, &points), generators, table_bytes)?;
    Ok((keys, file))
}

/// The right file for k. If it had to be computed, the y coordinates of its points come with it.
fn checked(k: u32, file: &[u8]) -> Result<(Vec<u8>, Vec<u8>), Error> {
    let (min, max) = (K_MIN, K_MAX);
    if !(min..=max).contains(&k) {
        return Err(Error::K { k, min, max });
    }
    let digest = |bytes: &[u8]| hex::encode(Sha256::digest(bytes));
    if pinned_digest(k) == Some(digest(file).as_str()) {
        return Ok((file.to_vec(), Vec::new()));
    }
    let generate = || points::generate(Arithmetic::fastest(), k);
    // Without points the bytes are empty, and reading them fails.
    let made = guard("generating public parameters", generate)?.unwrap_or_default();
    pinned_digest(k).map_or(Ok(()), |expected| same(k, expected, &digest(&made.0)))?;
    Ok(made)
}
