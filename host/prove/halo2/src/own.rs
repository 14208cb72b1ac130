//! Our prover behind stock's signatures: a key from a recording, and a proof with stock's checks in stock's order.

use std::{
    io,
    marker::PhantomData,
    mem,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
};

use aureole_ir::CheckedCircuit;
use aureole_kernels::{Arithmetic, Column, Vesta};
use aureole_openings::{Ipa, library::Prover};
use aureole_plonk::{Budget, Generators, KeyCommitments};
use halo2_proofs::{
    arithmetic::CurveAffine,
    plonk::{Circuit, ConstraintSystem, Error, VerifyingKey},
    transcript::{EncodedChallenge, TranscriptWrite},
};
use rayon::prelude::*;

use super::{
    convert::{self, Randomness, Scalar, Transcript},
    record::Recorded,
};

/// The default budget for one key's tables, as that of a node's prover.
const TABLE_BYTES: u64 = 256 << 20;

/// Computes the columns of one witness, with [`Recorded::advice`].
type Advice<'a, W, Config, F> =
    &'a dyn Fn(&W, &Config, &[&[F]]) -> Result<Vec<Column<Scalar>>, Error>;

pub(crate) struct OwnKey {
    pub(crate) key: aureole_plonk::ProvingKey<Ipa>,
    pub(crate) recorded: Recorded,
}

/// Converts the parameters' generators for coefficients and for values, and their points W and U.
pub(crate) fn generators<C: CurveAffine>(
    bases: [&[C]; 2],
    further: &[C],
) -> Result<Arc<Generators<Vesta>>, String> {
    let [for_coefficients, for_values] = bases.map(|points| {
        let points = points.par_iter().chain(further).map(convert::point);
        let points: Option<Vec<_>> = points.collect();
        points.ok_or("the parameters contain the point at infinity")
    });
    let generators = Generators::new(Arithmetic::fastest(), &for_coefficients?, &for_values?);
    Ok(Arc::new(generators))
}

pub(crate) fn other_parameters() -> Error {
    let text = "these are not the proving key's parameters; pass those that `keygen_pk` got";
    io::Error::new(io::ErrorKind::InvalidInput, text).into()
}

impl OwnKey {
    pub(crate) fn new(
        recorded: Recorded,
        circuit: &CheckedCircuit,
        generators: Arc<Generators<Vesta>>,
    ) -> Self {
        // The caller's verifying key has the commitments, and a proof needs only its hash.
        let unneeded = KeyCommitments {
            fixed: Vec::new(),
            permutation: Vec::new(),
        };
        let budget = Budget::unshared(TABLE_BYTES);
        let (key, _) = Ipa::key(circuit, generators, budget, None, Some(unneeded));
        Self { key, recorded }
    }

    pub(crate) fn prove<C, E, T, W>(
        &self,
        vk: &VerifyingKey<C>,
        circuits: &[W],
        instances: &[&[&[C::Scalar]]],
        advice: Advice<'_, W, W::Config, C::Scalar>,
        next_u64: &mut dyn FnMut() -> u64,
        transcript: &mut T,
    ) -> Result<(), Error>
    where
        C: CurveAffine,
        E: EncodedChallenge<C>,
        T: TranscriptWrite<C, E>,
        W: Circuit<C::Scalar>,
    {
        let shape = &self.recorded.shape;
        if circuits.len() != instances.len()
            || instances
                .iter()
                .any(|it| it.len() != shape.instance_columns as usize)
        {
            return Err(Error::InvalidInstances);
        }
        vk.hash_into(transcript)?;
        let mut columns = instances.iter().copied().flatten();
        if columns.any(|column| column.len() > shape.rows_usable as usize) {
            return Err(Error::InstanceTooLarge);
        }

        let config = W::configure(&mut ConstraintSystem::default());
        let (mut witnesses, mut public) = (Vec::new(), Vec::new());
        for (circuit, instance) in circuits.iter().zip(instances) {
            witnesses.push(advice(circuit, &config, instance)?);
            let columns = instance
                .iter()
                .map(|column| column.iter().map(convert::element).collect());
            public.push(columns.collect());
        }
        Ipa::prove_columns(
            &self.key,
            &public,
            &mut |commit| commit(mem::take(&mut witnesses)).map(drop),
            &mut Transcript(transcript, PhantomData),
            &mut Randomness(next_u64),
        )
        .map_err(convert::stock_error)
    }
}

/// Says which prover makes a proof.
pub(crate) fn log(prover: &Prover) {
    // The first proof of each prover is logged at info, because some servers log their requests at debug.
    static IS_LOGGED: [AtomicBool; 2] = [AtomicBool::new(false), AtomicBool::new(false)];
    match IS_LOGGED[usize::from(*prover == Prover::Aureole)].swap(true, Relaxed) {
        false => tracing::info!(target: "aureole", %prover, "create_proof"),
        true => tracing::debug!(target: "aureole", %prover, "create_proof"),
    }
}
