//! A key whose polynomials stay in another library's key.
//!
//! A copy in our form would be as large as that key. So a proof converts each polynomial when it reads it.

use std::{borrow::Cow, fmt, sync::Arc};

use aureole_ir::CheckedCircuit;
use aureole_kernels::Column;

use super::ProvingKey;
use crate::{
    Budget, Error, Generators, Randomness, Scalar, Scheme, Selectors, Synthesis, Transcript,
};

/// The fixed columns and then the permutation's, each as its values and its coefficients.
pub type KeyPolynomials<'a, F> = &'a [[&'a [F]; 2]];

/// A proving key without tables, for polynomials that were made elsewhere.
pub struct BorrowedKey<'a, S: Scheme> {
    /// Its columns for the borrowed polynomials are empty.
    key: ProvingKey<S>,
    polynomials: KeyPolynomials<'a, Scalar<S>>,
    checks_lookups: bool,
}

/// The polynomials of either kind of key, as a proof reads them.
pub(crate) struct KeyColumns<'a, S: Scheme> {
    pub(crate) key: &'a ProvingKey<S>,
    /// Those of the first slots, if the key is borrowed.
    pub(crate) borrowed: KeyPolynomials<'a, Scalar<S>>,
    /// Whether an input that is not in its table ends the proof.
    pub(crate) checks_lookups: bool,
}

impl<'a, S: Scheme> BorrowedKey<'a, S> {
    /// The circuit's selectors are fixed columns already, and its layout is not read.
    ///
    /// Returns `None` if the polynomials' number or length is not the circuit's.
    #[must_use]
    pub fn new(
        circuit: &CheckedCircuit,
        generators: Arc<Generators<S::Curve>>,
        polynomials: KeyPolynomials<'a, Scalar<S>>,
    ) -> Option<Self> {
        let (selectors, no_tables) = (Selectors::new(circuit), Budget::unshared(0));
        let mut key = ProvingKey::without_columns(circuit, &selectors, generators, no_tables);
        let mut lists = polynomials.as_flattened().iter();
        if polynomials.len() != key.slots.sigma.end
            || lists.any(|list| list.len() != key.domain.rows())
        {
            return None;
        }
        key.values = vec![Column::zeros(key.arithmetic(), 0); polynomials.len()];
        key.coefficients = key.values.clone();
        key.complete(Vec::new());
        Some(Self {
            key,
            polynomials,
            checks_lookups: false,
        })
    }

    /// The key for one call of `midnight-proofs`, whose caller chooses how many of the first instance columns are
    /// committed to. Release 0.8 opens the polynomials in another order than 0.7. In both, an input that is not in its
    /// table ends the proof.
    #[must_use]
    pub fn for_midnight(mut self, committed_instances: usize, is_release_08: bool) -> Self {
        self.key.queries.committed_instances = committed_instances;
        self.key.queries.has_order_of_midnight_08 = is_release_08;
        self.checks_lookups = true;
        self
    }

    /// As [`ProvingKey::prove_columns`]. But as in halo2-axiom, an input that is not in its table gives an invalid proof.
    ///
    /// # Errors
    /// The same, with [`Error::Lookup`] only [for Midnight](Self::for_midnight).
    pub fn prove_columns(
        &self,
        instances: &[Vec<Vec<Scalar<S>>>],
        synthesis: Synthesis<'_, Scalar<S>>,
        transcript: &mut dyn Transcript<S::Curve>,
        randomness: &mut dyn Randomness,
    ) -> Result<(), Error> {
        let columns = KeyColumns {
            key: &self.key,
            borrowed: self.polynomials,
            checks_lookups: self.checks_lookups,
        };
        columns.prove(instances, synthesis, transcript, randomness)
    }
}

impl<'a, S: Scheme> KeyColumns<'a, S> {
    /// A slot's values on the domain.
    pub(crate) fn values(&self, slot: usize) -> Cow<'a, Column<Scalar<S>>> {
        match self.borrowed.get(slot) {
            Some([values, _]) => self.converted(values),
            None => self.key.values(slot),
        }
    }

    /// A slot's coefficients.
    pub(crate) fn coefficients(&self, slot: usize) -> Cow<'a, Column<Scalar<S>>> {
        match self.borrowed.get(slot) {
            Some([_, coefficients]) => self.converted(coefficients),
            None => Cow::Borrowed(&self.key.coefficients[slot]),
        }
    }

    fn converted(&self, elements: &[Scalar<S>]) -> Cow<'a, Column<Scalar<S>>> {
        let arithmetic = self.key.arithmetic();
        Cow::Owned(Column::from_elements(arithmetic, elements.len(), elements))
    }
}

impl<S: Scheme> fmt::Debug for BorrowedKey<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("BorrowedKey").field(&self.key).finish()
    }
}
