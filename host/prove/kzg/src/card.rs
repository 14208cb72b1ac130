//! Chooses between a card and the processor for each circuit, and moves the work when the card cannot do it.

mod repeat;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak},
};

use aureole_backend::{Card, KeyCache};
use aureole_ir::{CheckedCircuit, CircuitDigest};
use aureole_kernels::{Bn254, device::Fault};
use aureole_plonk::{Budget, Generators};

pub(crate) use self::repeat::RepeatableProof;
use crate::{Origin, Params, ParamsDigest, own, warm::WarmKey};

/// A backend's card, and what it has learnt about it.
#[derive(Debug)]
pub(crate) struct Placement {
    card: Arc<dyn Card>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The circuits that did not get through on the card with tables.
    retreats: BTreeMap<CircuitDigest, Retreat>,
    /// The keys of one size share their points and tables.
    generators: BTreeMap<ParamsDigest, Weak<Generators<Bn254>>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Retreat {
    WithoutTables,
    Processor,
}

impl Placement {
    pub(crate) fn new(card: Arc<dyn Card>) -> Self {
        let state = Mutex::default();
        Self { card, state }
    }

    /// The points on the card and the budget for tables, if the circuit's key is to be made there.
    pub(crate) fn on_card<O: Origin>(
        &self,
        circuit: &CheckedCircuit,
        params: &Params<O>,
    ) -> Option<(Arc<Generators<Bn254>>, Budget)> {
        let retreat = self.state().retreats.get(&circuit.digest()).copied();
        if retreat == Some(Retreat::Processor) {
            return None;
        }
        let (arithmetic, table_bytes) = self.card.offer(circuit.shape().k)?;
        let known = self.state().generators.get(&params.digest()).cloned();
        let generators = known.and_then(|known| known.upgrade());
        let generators = generators.unwrap_or_else(|| own::generators(arithmetic, params.halo2()));
        let shared = Arc::downgrade(&generators);
        self.state().generators.insert(params.digest(), shared);
        let table_bytes = if retreat.is_some() { 0 } else { table_bytes };
        Some((generators, Budget::unshared(table_bytes)))
    }

    /// Repeats work with a circuit's key until no fault of the card stops it.
    ///
    /// If the card is full, the keys of other circuits go first and then the tables. After that, or if the card has
    /// failed, the circuit stays on the processor.
    pub(crate) fn despite_faults<O, T>(
        &self,
        circuit: &CheckedCircuit,
        keys: &KeyCache<WarmKey<O>>,
        mut work: impl FnMut() -> T,
    ) -> T {
        loop {
            let fault = match Fault::catch(&mut work) {
                Ok(done) => return done,
                Err(fault) => fault,
            };
            let mut on_card = keys.digests();
            on_card.retain(|digest| keys.get(digest).is_some_and(|it| it.key.is_on_card()));
            on_card.iter().for_each(|digest| keys.remove(digest));
            self.card.after_fault(&fault);

            let (own, mut state) = (circuit.digest(), self.state());
            let retreat = match (fault, state.retreats.get(&own)) {
                (Fault::Full, _) if on_card.iter().any(|digest| *digest != own) => continue,
                (Fault::Full, None) => Retreat::WithoutTables,
                _ => Retreat::Processor,
            };
            state.retreats.insert(own, retreat);
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
