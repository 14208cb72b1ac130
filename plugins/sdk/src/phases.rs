//! Circuits of two phases, for crates that wrap circuits of another halo2, as `aureole-axiom` does.
//!
//! `halo2_proofs` knows neither phases nor challenges. So a wrapper [`declare`]s them in its `configure`, gets a
//! value for each challenge, and uses it as a constant. A witness is then recorded for one phase at a time: the
//! first one by default, the second one inside of [`second`].

use std::cell::{Cell, RefCell};

use aureole_ir::{FieldElement, Phases};

use crate::CircuitField;

thread_local! {
    /// What the circuit that is being configured has declared.
    static DECLARED: Cell<Phases> = const { Cell::new(Phases::ONE) };
    /// The challenges that were drawn after the first phase, while the second one is recorded.
    static DRAWN: RefCell<Option<Vec<FieldElement>>> = const { RefCell::new(None) };
}

/// Ends the second phase, also when the circuit panics.
struct Second;

/// Declares the phases of the circuit that is being configured, and returns a value for each of its challenges.
/// Outside of [`second`] these are their [placeholders](Phases::placeholder).
#[must_use]
pub fn declare<F: CircuitField>(phases: Phases) -> Vec<F> {
    DECLARED.set(phases);
    let values = DRAWN.with_borrow(|drawn| {
        phases.values(drawn.as_deref().unwrap_or_default(), Phases::placeholder)
    });
    let element = |value: FieldElement| Option::from(F::from_repr(value.0)).unwrap_or(F::ZERO);
    values.into_iter().map(element).collect()
}

/// Makes `record` record the second phase of a witness, for the challenges that were drawn after the first:
///
/// ```text
/// let second = phases::second(&challenges, || native::witness::<Over<Votes, Fr>>(params, input))?;
/// ```
pub fn second<T>(challenges: &[FieldElement], record: impl FnOnce() -> T) -> T {
    DRAWN.set(Some(challenges.to_vec()));
    let _second = Second;
    record()
}

/// Runs a circuit's `configure`, and returns the phases that it declares.
pub(crate) fn declared_by<T>(configure: impl FnOnce() -> T) -> (T, Phases) {
    DECLARED.set(Phases::ONE);
    (configure(), DECLARED.get())
}

/// The phase whose columns are being recorded.
pub(crate) fn current() -> u8 {
    DRAWN.with_borrow(|drawn| drawn.is_some().into())
}

impl Drop for Second {
    fn drop(&mut self) {
        DRAWN.set(None);
    }
}
