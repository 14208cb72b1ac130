//! What a wrapper of another halo2, such as `aureole-axiom`, tells the recorder past `halo2_proofs`.

use std::cell::{Cell, RefCell};
use std::fmt;

use aureole_ir as ir;

/// Runs the other halo2's mock prover with k and the instance columns, and returns its failures.
pub type Mock = Box<dyn FnOnce(u32, Vec<Vec<ir::FieldElement>>) -> Result<(), Vec<String>>>;

/// A constraint system that `halo2_proofs` cannot express.
pub struct Foreign {
    /// Recorded in place of the one that `configure` makes, which must have the same columns and permutation.
    pub system: ir::ConstraintSystem,
    /// Takes the place of `MockProver` in [`native::mock`](crate::native::mock).
    pub mock: Option<Mock>,
}

thread_local! {
    static DECLARED: RefCell<Option<Foreign>> = const { RefCell::new(None) };
    static REFUSED: RefCell<Option<String>> = const { RefCell::new(None) };
    static NEEDS_GATES: Cell<bool> = const { Cell::new(true) };
    static SEPARATE_SELECTORS: Cell<bool> = const { Cell::new(false) };
}

/// False while a circuit is configured for a witness, which needs only its columns and constants.
#[must_use]
pub fn needs_gates() -> bool {
    NEEDS_GATES.get()
}

/// Runs a circuit's `configure` for a witness.
pub(crate) fn without_gates<T>(configure: impl FnOnce() -> T) -> T {
    /// Acts also when the circuit panics.
    struct Reset;
    impl Drop for Reset {
        fn drop(&mut self) {
            NEEDS_GATES.set(true);
        }
    }
    NEEDS_GATES.set(false);
    let _reset = Reset;
    configure()
}

/// Declares the constraint system of the circuit that is being configured.
pub fn declare(foreign: Foreign) {
    DECLARED.set(Some(foreign));
}

/// Declares that the halo2 of the circuit that is being configured can make a key without combining selectors.
/// [`Plugin::COMBINE_SELECTORS`](crate::Plugin::COMBINE_SELECTORS) then counts over [`Fp`](crate::Fp) too.
pub fn allow_separate_selectors() {
    SEPARATE_SELECTORS.set(true);
}

/// Whether a circuit has declared that since [`declared_by`].
pub(crate) fn allows_separate_selectors() -> bool {
    SEPARATE_SELECTORS.get()
}

/// Says why the circuit that is being laid out cannot be proved, and returns the error for `synthesize`.
#[must_use]
pub fn refuse(reason: String) -> halo2_proofs::plonk::Error {
    REFUSED.with_borrow_mut(|first| {
        first.get_or_insert(reason);
    });
    halo2_proofs::plonk::Error::Synthesis
}

/// Runs a circuit's `configure`, and returns the system that it declares.
pub(crate) fn declared_by<T>(configure: impl FnOnce() -> T) -> (T, Option<Foreign>) {
    DECLARED.set(None);
    REFUSED.set(None);
    SEPARATE_SELECTORS.set(false);
    (configure(), DECLARED.take())
}

/// The first reason for a refusal since [`declared_by`].
pub(crate) fn refusal() -> Option<String> {
    REFUSED.take()
}

impl fmt::Debug for Foreign {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Foreign").field(&self.system).finish()
    }
}
