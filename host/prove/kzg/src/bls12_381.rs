//! All that differs over BLS12-381: its points, its transcript, and the calls of stock `midnight-proofs` 0.8.
//!
//! The kernels have their numbers from another release of `midnight-curves`, so values cross as integers.

mod keccak;
mod layout;
mod points;
mod rebuild;
mod stock;
#[cfg(test)]
pub(crate) mod tests;

use aureole_backend::KeyFile;
use aureole_ir::CheckedCircuit;
use aureole_openings::Midnight;
use aureole_plonk::{Budget, ProvingKey};
use midnight_curves_03::Bls12;

pub(crate) use self::{
    layout::{last_row, point_sets, products, proof_bytes},
    points::{POINT_BYTES, Points, write_point},
    rebuild::element,
    stock::{Key, StockProver},
};
use crate::{
    Error, ProofFormat,
    own::{self, Compiled, Prove, Writing},
    params::Pairing as _,
    rebuild::guard,
};

impl Compiled for Midnight {
    const PREPARE: fn(&ProvingKey<Self>) -> Result<(), aureole_plonk::Error> = Self::prepare;
    const PROVE: Prove<Self> = Self::prove;

    fn written(_: ProofFormat, prove: Writing<'_, Self>) -> Result<Vec<u8>, Error> {
        let mut writer = keccak::Writer::new();
        prove(&mut writer)?;
        Ok(writer.finish())
    }
}

/// Reads or makes the key of our prover, and has stock read the verifying key with its commitments.
pub(crate) fn own_key(
    circuit: &CheckedCircuit,
    points: &Points,
    tables: Budget,
    file: KeyFile<'_>,
) -> Result<(own::Key<Midnight>, Key), Error> {
    let make = || Midnight::key(circuit, points.generators(), tables, Some(&file), None);
    let (key, made) = guard("keygen_pk", make)?;
    let commitments = made.fixed.into_iter().chain(made.permutation);
    let commitments =
        commitments.flat_map(|it| write_point(&Bls12::of_kernels(it.unwrap_or_default())));
    let verifying = Key::read(circuit, points, &Vec::from_iter(commitments))?;
    let verifying = verifying.ok_or(Error::StoredKey {
        fault: "has a point outside the group: remove the ceremony's parameters, and import them again",
    })?;
    let hash = points::scalar_for_kernels(verifying.hash());
    Ok((own::Key { key, hash }, verifying))
}
