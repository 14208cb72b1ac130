//! `create_proof`: stock's checks in stock's order, the caller's synthesis, and our prover.

use std::{io, marker::PhantomData, mem};

use aureole_openings::Ipa;
use halo2_proofs::{
    arithmetic::CurveAffine,
    plonk::{self as stock, Circuit, ConstraintSystem, Error},
    poly::commitment::Params,
    transcript::{EncodedChallenge, TranscriptWrite},
};
// In rand 0.10 this is stock's bound. In 0.8 it holds for exactly the types that have stock's `RngCore`.
use rand::Rng;

use crate::{
    convert::{self, Randomness, Transcript},
    key::{self, Key, ProvingKey},
};

/// Writes one proof of all circuits, on the rayon pool that the call is made in. All blinding comes from `rng`.
///
/// # Errors
/// Those of stock's `create_proof`. [`Error::Transcript`] also for other parameters than the key was made with.
pub fn create_proof<
    C: CurveAffine,
    E: EncodedChallenge<C>,
    R: Rng,
    T: TranscriptWrite<C, E>,
    ConcreteCircuit: Circuit<C::Scalar>,
>(
    params: &Params<C>,
    pk: &ProvingKey<C>,
    circuits: &[ConcreteCircuit],
    instances: &[&[&[C::Scalar]]],
    rng: R,
    transcript: &mut T,
) -> Result<(), Error> {
    tracing::debug!(target: "aureole", prover = %pk.prover(), "create_proof");
    let (own, vk) = match &pk.0 {
        Key::Own(own, vk) => (own, vk),
        Key::Stock(key, _) => {
            return stock::create_proof(params, key, circuits, instances, rng, transcript);
        }
    };
    let shape = &own.recorded.shape;
    if circuits.len() != instances.len()
        || instances
            .iter()
            .any(|it| it.len() != shape.instance_columns as usize)
    {
        return Err(Error::InvalidInstances);
    }
    if key::written(params) != own.params {
        let text = "these are not the proving key's parameters; pass those that `keygen_pk` got";
        return Err(io::Error::new(io::ErrorKind::InvalidInput, text).into());
    }
    vk.hash_into(transcript)?;
    let mut columns = instances.iter().copied().flatten();
    if columns.any(|column| column.len() > shape.rows_usable as usize) {
        return Err(Error::InstanceTooLarge);
    }

    let config = ConcreteCircuit::configure(&mut ConstraintSystem::default());
    let (mut advice, mut public) = (Vec::new(), Vec::new());
    for (circuit, instance) in circuits.iter().zip(instances) {
        advice.push(own.recorded.advice(
            own.key.arithmetic(),
            circuit,
            config.clone(),
            instance,
        )?);
        let columns = instance
            .iter()
            .map(|column| column.iter().map(convert::element).collect());
        public.push(columns.collect());
    }
    Ipa::prove_columns(
        &own.key,
        &public,
        &mut |commit| commit(mem::take(&mut advice)).map(drop),
        &mut Transcript(transcript, PhantomData),
        &mut Randomness(rng),
    )
    .map_err(convert::stock_error)
}
