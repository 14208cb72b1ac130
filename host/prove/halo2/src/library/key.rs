//! The proving key. Stock's keeps its columns private, so ours is made from a recording of the circuit.

use std::{fmt, sync::Arc};

use halo2_proofs::{
    arithmetic::CurveAffine,
    plonk::{self as stock, Circuit, ConstraintSystem, Error, VerifyingKey},
    poly::commitment::Params,
};
use rayon::prelude::*;

use super::gates;
use crate::{
    Prover, convert,
    own::{self, OwnKey},
    record::{self, Recorded},
};

/// The key that [`create_proof`](crate::plonk::create_proof) takes. Clones share their columns and tables.
#[derive(Clone)]
pub struct ProvingKey<C: CurveAffine>(pub(crate) Key<C>);

#[derive(Clone)]
pub(crate) enum Key<C: CurveAffine> {
    Own {
        own: Arc<OwnKey>,
        vk: Arc<VerifyingKey<C>>,
        /// The parameters that the key's generators are from, as stock writes them.
        written: Arc<Vec<u8>>,
    },
    /// With the reason.
    Stock(Arc<stock::ProvingKey<C>>, String),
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
    Ok(ProvingKey(match own_key(params, &vk, circuit) {
        Ok((own, written)) => Key::Own {
            own: Arc::new(own),
            vk: Arc::new(vk),
            written: Arc::new(written),
        },
        Err(reason) => Key::Stock(Arc::new(stock::keygen_pk(params, vk, circuit)?), reason),
    }))
}

fn own_key<C: CurveAffine, W: Circuit<C::Scalar>>(
    params: &Params<C>,
    vk: &VerifyingKey<C>,
    circuit: &W,
) -> Result<(OwnKey, Vec<u8>), String> {
    if !convert::is_vesta::<C>() {
        return Err("the curve is not Vesta".into());
    }
    let (mut system, shown) = (ConstraintSystem::default(), params.get_g());
    let (config, k) = (W::configure(&mut system), params.k());
    let (recorded, circuit) = Recorded::new(record::system(&system)?, circuit, config, k)?;
    if !gates::are_those_of(vk, &system, &circuit) {
        return Err("`configure` made other gates or lookups than the verifying key has".into());
    }
    let bytes = written(params);
    let rest = decompressed::<C>(&bytes[4 + 32 * shown.len()..])
        .ok_or("the parameters contain bytes that are no point")?;
    let (for_values, further) = rest.split_at(shown.len());
    let generators = own::generators([&shown, for_values], further)?;
    Ok((OwnKey::new(recorded, &circuit, generators), bytes))
}

/// k in four bytes, then compressed points: the generators for coefficients, those for values, W and U.
pub(crate) fn written<C: CurveAffine>(params: &Params<C>) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(4 + 32 * ((2 << params.k()) + 2));
    // Writing to memory cannot fail.
    let _ = params.write(&mut bytes);
    bytes
}

/// Stock shows only the generators for coefficients. The other points come from the written parameters.
fn decompressed<C: CurveAffine>(written: &[u8]) -> Option<Vec<C>> {
    let points = written.par_chunks(32).map(|bytes| {
        let mut compressed = C::Repr::default();
        compressed.as_mut().copy_from_slice(bytes);
        Option::<C>::from(C::from_bytes(&compressed))
    });
    points.collect()
}

impl<C: CurveAffine> ProvingKey<C> {
    /// Stock's verifying key.
    #[must_use]
    pub fn get_vk(&self) -> &VerifyingKey<C> {
        match &self.0 {
            Key::Own { vk, .. } => vk,
            Key::Stock(key, _) => key.get_vk(),
        }
    }

    /// The prover that makes this key's proofs.
    #[must_use]
    pub fn prover(&self) -> Prover {
        match &self.0 {
            Key::Own { .. } => Prover::Aureole,
            Key::Stock(_, reason) => Prover::Stock(reason.clone()),
        }
    }

    /// Limits the tables that the key makes at its second proof; a later call has no effect. The default is 256 MiB.
    pub fn limit_tables(&self, bytes: u64) {
        if let Key::Own { own, .. } = &self.0 {
            own.key.table_budget().set_limit(bytes);
        }
    }

    /// Bytes that the key's tables take now.
    #[must_use]
    pub fn table_bytes(&self) -> u64 {
        match &self.0 {
            Key::Own { own, .. } => own.key.table_budget().used(),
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
