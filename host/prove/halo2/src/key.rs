//! The proving key. Stock's keeps its columns private, so ours is made from a recording of the circuit.

use std::{any::TypeId, fmt, sync::Arc};

use aureole_kernels::{Arithmetic, Vesta};
use aureole_openings::Ipa;
use aureole_plonk::{Budget, Generators, KeyCommitments};
use halo2_proofs::{
    arithmetic::CurveAffine,
    plonk::{self as stock, Circuit, Error, VerifyingKey},
    poly::commitment::Params,
};
use pasta_curves::EqAffine;
use rayon::prelude::*;

use crate::{Prover, convert, record::Recorded};

/// The default budget for one key's tables, as that of a node's prover.
const TABLE_BYTES: u64 = 256 << 20;

/// The key that [`create_proof`](crate::plonk::create_proof) takes. Clones share their columns and tables.
#[derive(Clone)]
pub struct ProvingKey<C: CurveAffine>(pub(crate) Key<C>);

#[derive(Clone)]
pub(crate) enum Key<C: CurveAffine> {
    Own(Arc<OwnKey>, Arc<VerifyingKey<C>>),
    /// With the reason.
    Stock(Arc<stock::ProvingKey<C>>, String),
}

pub(crate) struct OwnKey {
    pub(crate) key: aureole_plonk::ProvingKey<Ipa>,
    pub(crate) recorded: Recorded,
    /// The parameters that the key's generators are from, as stock writes them.
    pub(crate) params: Vec<u8>,
}

/// Makes the proving key of a circuit. [`ProvingKey::prover`] tells which prover it is for.
///
/// # Errors
/// Those of stock's `keygen_pk`, which gets every circuit that our prover does not take.
pub fn keygen_pk<C, ConcreteCircuit>(
    params: &Params<C>,
    vk: VerifyingKey<C>,
    circuit: &ConcreteCircuit,
) -> Result<ProvingKey<C>, Error>
where
    C: CurveAffine,
    ConcreteCircuit: Circuit<C::Scalar>,
{
    Ok(ProvingKey(match own_key(params, circuit) {
        Ok(key) => Key::Own(Arc::new(key), Arc::new(vk)),
        Err(reason) => Key::Stock(Arc::new(stock::keygen_pk(params, vk, circuit)?), reason),
    }))
}

fn own_key<C: CurveAffine>(
    params: &Params<C>,
    circuit: &impl Circuit<C::Scalar>,
) -> Result<OwnKey, String> {
    if TypeId::of::<C>() != TypeId::of::<EqAffine>() {
        return Err("the curve is not Vesta".into());
    }
    let (recorded, circuit) = Recorded::new(circuit, params.k())?;
    let bytes = written(params);
    let generators = generators(&params.get_g(), &bytes)
        .ok_or("the parameters contain the point at infinity")?;
    // The caller's verifying key has the commitments, and a proof needs only its hash.
    let unneeded = KeyCommitments {
        fixed: Vec::new(),
        permutation: Vec::new(),
    };
    let (key, _) = Ipa::key(
        &circuit,
        Arc::new(generators),
        Budget::unshared(TABLE_BYTES),
        None,
        Some(unneeded),
    );
    Ok(OwnKey {
        key,
        recorded,
        params: bytes,
    })
}

/// k in four bytes, then compressed points: the generators for coefficients, those for values, W and U.
pub(crate) fn written<C: CurveAffine>(params: &Params<C>) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(4 + 32 * ((2 << params.k()) + 2));
    // Writing to memory cannot fail.
    let _ = params.write(&mut bytes);
    bytes
}

/// Stock shows the generators for coefficients. The other points come from the written parameters.
fn generators<C: CurveAffine>(shown: &[C], written: &[u8]) -> Option<Generators<Vesta>> {
    let rest = written[4..].par_chunks(32).skip(shown.len()).map(|bytes| {
        let mut compressed = C::Repr::default();
        compressed.as_mut().copy_from_slice(bytes);
        convert::point(&C::from_bytes(&compressed).into_option()?)
    });
    let for_values: Vec<_> = rest.collect::<Option<_>>()?;
    let mut for_coefficients: Vec<_> = shown.iter().map(convert::point).collect::<Option<_>>()?;
    for_coefficients.extend_from_slice(&for_values[shown.len()..]);
    Some(Generators::new(
        Arithmetic::fastest(),
        &for_coefficients,
        &for_values,
    ))
}

impl<C: CurveAffine> ProvingKey<C> {
    /// Stock's verifying key.
    #[must_use]
    pub fn get_vk(&self) -> &VerifyingKey<C> {
        match &self.0 {
            Key::Own(_, vk) => vk,
            Key::Stock(key, _) => key.get_vk(),
        }
    }

    /// The prover that makes this key's proofs.
    #[must_use]
    pub fn prover(&self) -> Prover {
        match &self.0 {
            Key::Own(..) => Prover::Aureole,
            Key::Stock(_, reason) => Prover::Stock(reason.clone()),
        }
    }

    /// Limits the tables that the key makes at its second proof; a later call has no effect. The default is 256 MiB.
    pub fn limit_tables(&self, bytes: u64) {
        if let Key::Own(own, _) = &self.0 {
            own.key.table_budget().set_limit(bytes);
        }
    }

    /// Bytes that the key's tables take now.
    #[must_use]
    pub fn table_bytes(&self) -> u64 {
        match &self.0 {
            Key::Own(own, _) => own.key.table_budget().used(),
            Key::Stock(..) => 0,
        }
    }
}

impl<C: CurveAffine> fmt::Debug for ProvingKey<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProvingKey")
            .field("prover", &self.prover())
            .finish_non_exhaustive()
    }
}
