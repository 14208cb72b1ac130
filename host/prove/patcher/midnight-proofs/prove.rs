//! `create_proof`: the choice of the prover, and a proof by ours that reads upstream's key in place.

use std::{
    marker::PhantomData,
    mem,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

use aureole_ir::{self as ir, CheckedCircuit};
use aureole_kernels::{Arithmetic, Bls12381, Wiped};
use aureole_openings::{Midnight, library};
use aureole_plonk::Generators;
use ff::{PrimeField, WithSmallOrderMulGroup};
use midnight_curves::Fq;
use rand_core::RngCore;

use super::{
    convert::{Randomness, Writer, cast, upstream_error},
    keys::other_columns,
    params, system, witness,
};
use crate::{
    plonk::{Circuit, ConstraintSystem, Error, ProvingKey},
    poly::commitment::PolynomialCommitmentScheme,
    transcript::{Hashable, Sampleable, Transcript},
};

/// Our prover, for one proof with a key.
pub(crate) struct Prover<'a, F: PrimeField, CS: PolynomialCommitmentScheme<F>> {
    pk: &'a ProvingKey<F, CS>,
    circuit: CheckedCircuit,
    generators: Generators<Bls12381>,
}

/// Each circuit's instance columns. Those that are committed to may be secret, so they are overwritten.
struct Instances(Vec<Vec<Vec<Fq>>>);

impl Drop for Instances {
    fn drop(&mut self) {
        self.0.drain(..).flatten().map(Wiped).for_each(drop);
    }
}

impl<'a, F: WithSmallOrderMulGroup<3>, CS: PolynomialCommitmentScheme<F>> Prover<'a, F, CS> {
    /// Logs the choice. `None` leaves the proof to upstream.
    pub(crate) fn choose(params: &CS::Parameters, pk: &'a ProvingKey<F, CS>) -> Option<Self> {
        let ours = Self::new(params, pk);
        let reason = ours.as_ref().err().cloned();
        let prover = reason.map_or(library::Prover::Aureole, library::Prover::Stock);
        // The first proof of each prover is logged at info, because some servers log their requests at debug.
        static IS_LOGGED: [AtomicBool; 2] = [AtomicBool::new(false), AtomicBool::new(false)];
        match IS_LOGGED[usize::from(ours.is_ok())].swap(true, Relaxed) {
            false => tracing::info!(target: "aureole", %prover, "create_proof"),
            true => tracing::debug!(target: "aureole", %prover, "create_proof"),
        }
        ours.ok()
    }

    fn new(params: &CS::Parameters, pk: &'a ProvingKey<F, CS>) -> Result<Self, String> {
        if cfg!(feature = "truncated-challenges") {
            return Err("the feature `truncated-challenges` is on".into());
        }
        let params = params::kzg::<F, CS>(params).ok_or("the scheme is not KZG over BLS12-381")?;
        let (k, pieces) = (pk.vk.domain.k(), pk.vk.domain.get_quotient_poly_degree());
        let circuit = checked(cast(&pk.vk.cs), k, pieces + 1)?;
        let points = params::points(params, k)?;
        let (for_coefficients, for_values) = points.split_at(1 << k);
        let generators = Generators::new(Arithmetic::fastest(), for_coefficients, for_values);
        Ok(Self {
            pk,
            circuit,
            generators,
        })
    }

    /// As `create_proof`. The first `committed` instance columns are committed to.
    pub(crate) fn prove<T: Transcript>(
        self,
        circuits: &[impl Circuit<F>],
        committed: usize,
        instances: &[&[&[F]]],
        transcript: &mut T,
        rng: impl RngCore,
    ) -> Result<(), Error>
    where
        F: Hashable<T::Hash> + Sampleable<T::Hash>,
        CS::Commitment: Hashable<T::Hash>,
    {
        let (pk, shape) = (self.pk, self.circuit.shape());
        if circuits.is_empty() || circuits.len() != instances.len() {
            return Err(Error::InvalidInstances);
        }
        let copied = copy_instances(shape, committed, instances)?;
        let mut advice = witness::advice(shape, &pk.vk.cs, circuits, instances)?;

        let values = pk.fixed_values.iter().chain(&pk.permutation.permutations);
        let coefficients = pk.fixed_polys.iter().chain(&pk.permutation.polys);
        let polynomials = Vec::from_iter(values.zip(coefficients).map(|(values, coefficients)| {
            [&values.values, &coefficients.values].map(|it| &cast::<Vec<Fq>>(it)[..])
        }));
        let key = Midnight::borrowed_key(&self.circuit, Arc::new(self.generators), &polynomials)
            .ok_or_else(other_columns)?
            .for_midnight(committed, env!("CARGO_PKG_VERSION_MINOR") == "8");

        pk.vk.hash_into(transcript)?;
        Midnight::prove_borrowed(
            &key,
            &copied.0,
            &mut |commit| commit(mem::take(&mut advice)).map(drop),
            &mut Writer::<T, F, CS::Commitment>(transcript, PhantomData),
            &mut Randomness(rng),
        )
        .map_err(upstream_error)
    }
}

/// A key's circuit without its layout, or the reason to leave it to upstream.
fn checked(cs: &ConstraintSystem<Fq>, k: u32, degree: usize) -> Result<CheckedCircuit, String> {
    if cs.num_challenges > 0 || cs.phases().count() > 1 {
        return Err("the circuit has challenges or several phases".into());
    }
    if !cs.unblinded_advice_columns.is_empty() {
        return Err("the circuit has unblinded advice columns".into());
    }
    let (system, trash_arguments) = system::describe(cs);
    if usize::from(trash_arguments) != cs.trashcans.len() {
        return Err("the circuit has more than 255 gates with additive selectors".into());
    }
    let backend = ir::Backend::Midnight(ir::Midnight {
        trash_arguments,
        ..ir::Midnight::default()
    });
    let kind = (backend, ir::Field::Bls12381Scalar);
    let circuit = library::check(kind, k, system, ir::Layout::default())?;
    let shape = circuit.shape();
    if shape.degree as usize != degree || shape.blinding_factors as usize != cs.blinding_factors() {
        return Err(
            "the key has another degree or other random rows than its constraints need".into(),
        );
    }
    Ok(circuit)
}

/// Makes upstream's checks first.
fn copy_instances<F: PrimeField>(
    shape: &ir::Shape,
    committed: usize,
    instances: &[&[&[F]]],
) -> Result<Instances, Error> {
    let count = shape.instance_columns as usize;
    if committed > count || instances.iter().any(|columns| columns.len() != count) {
        return Err(Error::InvalidInstances);
    }
    let mut columns = instances.iter().copied().flatten();
    if columns.any(|column| column.len() > shape.rows_usable as usize) {
        return Err(Error::InstanceTooLarge);
    }
    let copy = |column: &&[F]| Vec::from_iter(column.iter().map(|value| *cast::<Fq>(value)));
    let copies = instances.iter().map(|it| it.iter().map(copy).collect());
    Ok(Instances(copies.collect()))
}
