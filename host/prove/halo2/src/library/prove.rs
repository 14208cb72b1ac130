//! `create_proof`, for either kind of key.

use halo2_proofs::{
    arithmetic::CurveAffine,
    plonk::{self as stock, Circuit, Error},
    poly::commitment::Params,
    transcript::{EncodedChallenge, TranscriptWrite},
};
// In rand 0.10 this is stock's bound. In 0.8 it holds for exactly the types that have stock's `RngCore`.
use rand::Rng;

use super::key::{self, Key, ProvingKey};
use crate::own;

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
    mut rng: R,
    transcript: &mut T,
) -> Result<(), Error> {
    own::log(&pk.prover());
    let (own, vk) = match &pk.0 {
        Key::Own { written, .. } if **written != key::written(params) => {
            return Err(own::other_parameters());
        }
        Key::Own { own, vk, .. } => (own, vk),
        Key::Stock(key, _) => {
            return stock::create_proof(params, key, circuits, instances, rng, transcript);
        }
    };
    own.prove(
        vk,
        circuits,
        instances,
        &|circuit, config, instance| {
            let arithmetic = own.key.arithmetic();
            (own.recorded).advice(arithmetic, circuit, config.clone(), instance)
        },
        &mut || rng.next_u64(),
        transcript,
    )
}
