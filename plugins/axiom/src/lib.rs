//! Circuits that were written for `halo2-axiom` or `halo2-base`, as plugins.
//!
//! [`Axiom`] wraps such a circuit, and presents it as a circuit of zcash's `halo2_proofs` to the
//! SDK, `MockProver` and other code that takes circuits over [`Fr`](aureole_sdk::bn254::Fr):
//!
//! ```text
//! impl Plugin<Fr> for Votes {
//!     type Circuit = Axiom<VotesCircuit>;
//!     fn shape(params: &Params) -> Self::Circuit { Axiom::new(VotesCircuit::new(params, None)) }
//!     ...
//! }
//! aureole_sdk::export!(Over<Votes, Fr>);
//! ```
//!
//! Its constraint system is rebuilt with the same columns, queries and order, and its assignments
//! are forwarded call by call. So its key is the one that stock `halo2-axiom` makes of the wrapped
//! circuit: with plain `keygen_vk` if the plugin sets `COMBINE_SELECTORS` to `false`.
//!
//! With the feature `pse` the same code wraps circuits of PSE's fork, from which halo2-axiom descends.
//! With the feature `pasta` the circuits of either fork are over [`Fp`](aureole_sdk::Fp).

pub extern crate halo2_wrapped as halo2_axiom;

mod compare;
mod direct;
#[cfg_attr(feature = "pasta", path = "pasta.rs")]
#[cfg_attr(not(feature = "pasta"), path = "bn254.rs")]
mod field;
mod foreign;
#[cfg(not(feature = "pse"))]
mod leaked;
#[cfg(not(feature = "pse"))]
mod names;
#[cfg(feature = "pse")]
mod pse;
mod randomness;
mod record;
mod rows;
mod system;

use std::any::Any;
use std::cell::RefCell;
use std::fmt;
use std::rc::{Rc, Weak};

use aureole_sdk::halo2_proofs::circuit::Layouter;
use aureole_sdk::halo2_proofs::plonk;
use aureole_sdk::{ir, wrapper};
use halo2_axiom::plonk::{Circuit, Column, ConstraintSystem, Fixed, FloorPlanner as _};

#[cfg(feature = "pse")]
pub use self::{Axiom as Pse, from_axiom as from_pse, to_axiom as to_pse};
use field::{AxiomFr, Fr};
pub use field::{from_axiom, to_axiom};
#[cfg(not(feature = "pse"))]
pub use names::name_cell;
#[cfg(feature = "pse")]
#[allow(
    unused_imports,
    reason = "unused with the fork's feature `circuit-params`"
)]
use pse::NoParams as _;
pub use randomness::allow_predictable_randomness;
use rows::{Forward, Job, Planner};
use system::Columns;

/// A circuit of `halo2-axiom` as one of `halo2_proofs`.
///
/// It may have one phase or two, with challenges. Its columns may depend on its parameters
/// ([`Circuit::params`]); those of the circuit that was wrapped last are used.
pub struct Axiom<C>(Rc<C>);

/// What `configure` leaves for the layout.
#[derive(Clone, Debug)]
pub struct Config<C> {
    own: C,
    constants: Vec<Column<Fixed>>,
    columns: Rc<Columns>,
    /// Why the circuit cannot be proved. `configure` has no way to say it.
    refusal: Option<String>,
}

thread_local! {
    /// The wrapped circuits, the newest last: halo2_proofs configures without a circuit. One may take gigabytes,
    /// so none is kept alive here.
    static WRAPPED: RefCell<Vec<Weak<dyn Any>>> = const { RefCell::new(Vec::new()) };
}

// === impl Axiom ===

impl<C: Circuit<AxiomFr> + 'static> Axiom<C> {
    /// Wraps a circuit.
    pub fn new(circuit: C) -> Self {
        let circuit = Rc::new(circuit);
        WRAPPED.with_borrow_mut(|all| {
            all.retain(|other| other.strong_count() > 0);
            all.push(Rc::<C>::downgrade(&circuit));
        });
        Self(circuit)
    }
}

impl<C: Circuit<AxiomFr> + 'static> plonk::Circuit<Fr> for Axiom<C> {
    type Config = Config<C::Config>;
    type FloorPlanner = Planner;

    fn without_witnesses(&self) -> Self {
        Self::new(self.0.without_witnesses())
    }

    fn configure(meta: &mut plonk::ConstraintSystem<Fr>) -> Self::Config {
        let wrapped = WRAPPED.with_borrow(|all| {
            all.iter()
                .rev()
                .find_map(|it| it.upgrade()?.downcast::<C>().ok())
        });
        let params = wrapped
            .as_ref()
            .map_or_else(Default::default, |circuit| C::params(circuit));
        let mut system = ConstraintSystem::default();
        let own = C::configure_with_params(&mut system, params);
        if wrapper::needs_gates() && foreign::is_foreign(&system) {
            wrapper::declare(wrapper::Foreign {
                system: record::record(&system),
                #[cfg(not(target_arch = "wasm32"))]
                mock: wrapped.as_ref().map(foreign::mock),
                #[cfg(target_arch = "wasm32")]
                mock: None,
            });
        }
        let phases = ir::Phases::new(&system.advice_column_phase(), &system.challenge_phase());
        let refusal = phases.as_ref().err().map(ToString::to_string);
        #[cfg(feature = "pse")]
        let refusal = refusal.or_else(|| pse::refusal(&system));
        let columns = Rc::new(Columns::new(&system, phases.unwrap_or_default(), meta));
        #[cfg(feature = "pasta")]
        let refusal = field::refusal(&system)
            .or(refusal)
            .or_else(|| field::capped_degree(&system, meta.degree()));
        wrapper::allow_separate_selectors();
        Config {
            own,
            refusal,
            constants: system.constants().clone(),
            columns,
        }
    }

    /// Leaves the layout to [`Planner`], which calls this.
    fn synthesize(&self, config: Self::Config, _: impl Layouter<Fr>) -> Result<(), plonk::Error> {
        if let Some(refusal) = &config.refusal {
            return Err(wrapper::refuse(refusal.clone()));
        }
        let circuit = Rc::clone(&self.0);
        Job::leave(move |rows| {
            let mut forward = Forward::new(rows, &config.columns);
            let laid_out =
                C::FloorPlanner::synthesize(&mut forward, &*circuit, config.own, config.constants);
            forward.finish(laid_out)
        });
        Ok(())
    }
}

impl<C> fmt::Debug for Axiom<C> {
    /// Shows nothing of the circuit: it may have a witness.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Axiom").finish_non_exhaustive()
    }
}
