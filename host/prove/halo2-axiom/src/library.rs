//! The library's calls, with stock's signatures. Each hands to stock what our code does not take.

use std::{
    hash::Hash,
    io,
    sync::{Arc, PoisonError},
};

use aureole_kernels::device::Card;
use halo2_axiom::{
    arithmetic::{CurveAffine, Field as _},
    halo2curves::{
        bn256::{Bn256, Fr, G1Affine, G2Affine},
        ff::{FromUniformBytes, WithSmallOrderMulGroup},
    },
    plonk::{self as stock, AdviceColumns, Circuit, Error, ProvingKey, VerifyingKey},
    poly::{
        commitment::{self, CommitmentScheme, Params},
        kzg::commitment::ParamsKZG,
    },
    transcript::{EncodedChallenge, TranscriptWrite},
};
use rand_core::RngCore;

use super::{Prover, key, keygen, prove};

/// Makes this process's later proofs on a GPU, such as `aureole_gpu::ChosenCard::default()`.
///
/// Small circuits stay on the processor. So does every proof if the machine has no card, or after the card has failed.
pub fn use_gpu(card: impl Card + 'static) {
    *prove::CARD.write().unwrap_or_else(PoisonError::into_inner) = Some(Arc::new(card));
}

/// Makes the parameters that stock's `ParamsKZG::<Bn256>::setup` makes with this `rng`.
///
/// Use them only for tests: anybody who learns the values of `rng` can forge proofs.
///
/// # Panics
/// If `k` is above 28.
#[must_use]
pub fn setup(k: u32, mut rng: impl RngCore) -> ParamsKZG<Bn256> {
    let (secret, g2) = (Fr::random(&mut rng), G2Affine::generator());
    let generators = keygen::generators(k, &G1Affine::generator(), &secret);
    // Stock's constructor is a method, so it needs other parameters, which it does not read.
    match (ParamsKZG::<Bn256>::read(&mut io::repeat(0)), generators) {
        (Ok(any), Some([g, lagrange])) => {
            any.from_parts(k, g, Some(lagrange), g2, (g2 * secret).into())
        }
        _ => ParamsKZG::setup(k, rng),
    }
}

/// Makes stock's verifying key, without combining selectors.
///
/// # Errors
/// Those of stock's `keygen_vk`.
pub fn keygen_vk<'params, C, P, ConcreteCircuit>(
    params: &P,
    circuit: &ConcreteCircuit,
) -> Result<VerifyingKey<C>, Error>
where
    C: CurveAffine<ScalarExt: FromUniformBytes<64>>,
    P: Params<'params, C> + Sync,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    keygen_vk_custom(params, circuit, false)
}

/// Makes stock's verifying key.
///
/// # Errors
/// Those of stock's `keygen_vk_custom`.
pub fn keygen_vk_custom<'params, C, P, ConcreteCircuit>(
    params: &P,
    circuit: &ConcreteCircuit,
    compress_selectors: bool,
) -> Result<VerifyingKey<C>, Error>
where
    C: CurveAffine<ScalarExt: FromUniformBytes<64>>,
    P: Params<'params, C> + Sync,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    keygen::verifying_key(params, circuit, compress_selectors)
        .unwrap_or_else(|| stock::keygen_vk_custom(params, circuit, compress_selectors))
}

/// Makes stock's proving key for a verifying key.
///
/// # Errors
/// Those of stock's `keygen_pk`.
pub fn keygen_pk<'params, C, P, ConcreteCircuit>(
    params: &P,
    vk: VerifyingKey<C>,
    circuit: &ConcreteCircuit,
) -> Result<ProvingKey<C>, Error>
where
    C: CurveAffine<ScalarExt: FromUniformBytes<64>>,
    P: Params<'params, C> + Sync,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    let (compress_selectors, mut vk) = (vk.compress_selectors(), Some(vk));
    keygen::proving_key(params, &mut vk, circuit, compress_selectors)
        .unwrap_or_else(|| stock::keygen_pk_impl(params, vk, circuit, compress_selectors))
}

/// Makes stock's proving key together with its verifying key.
///
/// # Errors
/// Those of stock's `keygen_pk2`.
pub fn keygen_pk2<'params, C, P, ConcreteCircuit>(
    params: &P,
    circuit: &ConcreteCircuit,
    compress_selectors: bool,
) -> Result<ProvingKey<C>, Error>
where
    C: CurveAffine<ScalarExt: FromUniformBytes<64>>,
    P: Params<'params, C> + Sync,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    keygen::proving_key(params, &mut None, circuit, compress_selectors)
        .unwrap_or_else(|| stock::keygen_pk2(params, circuit, compress_selectors))
}

/// The prover that `create_proof::<Scheme, P, ..>` uses with this key.
#[must_use]
pub fn prover<'params, Scheme: CommitmentScheme, P: commitment::Prover<'params, Scheme>>(
    pk: &ProvingKey<Scheme::Curve>,
) -> Prover {
    key::circuit::<Scheme, P>(pk).map_or_else(Prover::Stock, |_| Prover::Aureole)
}

/// Writes one proof of all circuits, on the rayon pool that the call is made in. All blinding comes from `rng`.
///
/// Several circuits are hashed in the order that stock's verifier expects: all instances, then all advice.
///
/// # Errors
/// Those of stock's `create_proof`, and those at which it panics.
pub fn create_proof<
    'params,
    'a,
    Scheme: CommitmentScheme,
    P: commitment::Prover<'params, Scheme>,
    E: EncodedChallenge<Scheme::Curve>,
    R: RngCore + 'a,
    T: TranscriptWrite<Scheme::Curve, E>,
    ConcreteCircuit: Circuit<Scheme::Scalar>,
>(
    params: &'params Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    circuits: &[ConcreteCircuit],
    instances: &[&[&'a [Scheme::Scalar]]],
    mut rng: R,
    transcript: &'a mut T,
) -> Result<(), Error>
where
    Scheme::Scalar: Hash + WithSmallOrderMulGroup<3>,
    Scheme::ParamsProver: Sync,
{
    prove::proof::<Scheme, P, E, _>(params, pk, circuits, instances, &mut rng, transcript)
        .unwrap_or_else(|| {
            stock::create_proof::<Scheme, P, E, R, T, _>(
                params, pk, circuits, instances, rng, transcript,
            )
        })
}

/// As [`create_proof`], of one circuit of one phase whose advice is given: 2^k values for each column. The prover
/// overwrites the rows that blind the proof.
///
/// # Errors
/// Those of stock's `create_proof_from_advice`, and those at which it panics.
pub fn create_proof_from_advice<
    'params,
    'a,
    Scheme: CommitmentScheme,
    P: commitment::Prover<'params, Scheme>,
    E: EncodedChallenge<Scheme::Curve>,
    R: RngCore + 'a,
    T: TranscriptWrite<Scheme::Curve, E>,
>(
    params: &'params Scheme::ParamsProver,
    pk: &ProvingKey<Scheme::Curve>,
    instances: &'a [&'a [Scheme::Scalar]],
    mut advice: AdviceColumns<Scheme::Scalar>,
    mut rng: R,
    transcript: &'a mut T,
) -> Result<(), Error>
where
    Scheme::Scalar: Hash + WithSmallOrderMulGroup<3>,
    Scheme::ParamsProver: Sync,
{
    prove::proof_from_advice::<Scheme, P, E>(
        params,
        pk,
        instances,
        &mut advice,
        &mut rng,
        transcript,
    )
    .unwrap_or_else(|| {
        stock::create_proof_from_advice::<Scheme, P, E, R, T>(
            params, pk, instances, advice, rng, transcript,
        )
    })
}
