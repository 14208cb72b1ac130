//! Public parameters for a verifier that has no disk.

use aureole_kernels::Arithmetic;
use halo2_proofs::poly::commitment::Params;
use pasta_curves::EqAffine;
use sha2::{Digest as _, Sha256};

use super::digests::{K_MIN, known_digest};
use super::{at, points, same};
use crate::{Error, limits::K_MAX, rebuild::guard};

/// The public parameters for circuits of one size.
pub type PastaParams = Params<EqAffine>;

/// The parameters for 2^k rows: read from `file` if it has their known digest, and computed otherwise.
///
/// # Errors
/// [`Error::K`], or when this machine computes wrongly.
pub fn params_in_memory(k: u32, file: &[u8]) -> Result<PastaParams, Error> {
    let (min, max) = (K_MIN, K_MAX);
    if !(min..=max).contains(&k) {
        return Err(Error::K { k, min, max });
    }
    let digest = |bytes: &[u8]| hex::encode(Sha256::digest(bytes));
    let read = |mut bytes: &[u8]| Params::read(&mut bytes).map_err(at("read", "memory".as_ref()));
    if known_digest(k) == Some(digest(file).as_str()) {
        return read(file);
    }
    let generate = || points::generate(Arithmetic::fastest(), k);
    // Without points the bytes are empty, and reading them fails.
    let (bytes, _) = guard("generating public parameters", generate)?.unwrap_or_default();
    known_digest(k).map_or(Ok(()), |expected| same(k, expected, &digest(&bytes)))?;
    read(&bytes)
}
