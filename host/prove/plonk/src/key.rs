//! The proving key: all that proofs of one circuit share.

mod borrowed;
mod file;

use std::{
    borrow::Cow,
    fmt,
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};

use aureole_ir::{CheckedCircuit, Phases, Shape};
use aureole_kernels::{
    Affine, Arithmetic, Column, Curve, Domain, Field, Integer, ScalarField, jobs, powers,
};

pub(crate) use self::borrowed::KeyColumns;
pub use self::{
    borrowed::{BorrowedKey, KeyPolynomials},
    file::KeyStore,
};
use crate::{
    Budget, Committer, Generators, Mask, Point, Scalar, Scheme, Selectors, TableSize,
    budget::Reservation, constraints::Programs, generators::Tables, openings::Queries,
    permutation::Permutation, quotient, selectors, slots::Slots,
};

/// A circuit's fixed polynomials and compiled constraints.
///
/// From its second proof on, or after [`ProvingKey::prepare`], it also has tables, within a [`Budget`]: multiples
/// of the generators, and the fixed polynomials' values on the quotient's cosets.
pub struct ProvingKey<S: Scheme> {
    pub(crate) shape: Shape,
    pub(crate) phases: Phases,
    pub(crate) slots: Slots,
    pub(crate) queries: Queries,
    pub(crate) domain: Domain<Scalar<S>>,
    pub(crate) programs: Programs<Scalar<S>>,
    /// By slot, the values on the domain that lookups and products read. Sigma's and the other columns are empty.
    values: Vec<Column<Scalar<S>>>,
    /// A borrowed key has none.
    permutation: Option<Permutation<Scalar<S>>>,
    /// By slot, without X.
    pub(crate) coefficients: Vec<Column<Scalar<S>>>,
    generators: Arc<Generators<S::Curve>>,
    table_budget: Budget,
    table_size: TableSize,
    tables: OnceLock<KeyTables<S::Curve>>,
    /// Set by the one call that makes the tables.
    makes_tables: AtomicBool,
    has_proved: AtomicBool,
    masks: Mutex<Vec<Mask<S::Curve>>>,
}

struct KeyTables<C: Curve> {
    generators: Arc<Tables<C>>,
    /// For the first cosets, the values of the first slots.
    cosets: Vec<Vec<Column<C::Scalar>>>,
    _reserved: Reservation,
}

/// The commitments of a verifying key. `None` is the point at infinity.
#[derive(Debug)]
pub struct KeyCommitments<C: Curve> {
    /// To the fixed columns, followed by those that selectors became.
    pub fixed: Vec<Option<Affine<C::Base>>>,
    /// To the permutation's columns.
    pub permutation: Vec<Option<Affine<C::Base>>>,
}

impl<S: Scheme> ProvingKey<S> {
    /// Makes the key of a circuit over the scheme's field, with generators for its number of rows.
    #[must_use]
    pub fn new(
        circuit: &CheckedCircuit,
        generators: Arc<Generators<S::Curve>>,
        table_budget: u64,
    ) -> (Self, KeyCommitments<S::Curve>) {
        Self::with_file(circuit, generators, table_budget, None)
    }

    /// The part of a key that follows from the constraint system.
    fn without_columns(
        circuit: &CheckedCircuit,
        selectors: &Selectors,
        generators: Arc<Generators<S::Curve>>,
        table_budget: Budget,
    ) -> Self {
        let shape = circuit.shape().clone();
        let slots = Slots::new(&shape, selectors.columns(), circuit.circuit().trash().len());
        let room = quotient::MemoryAllowance::of(&shape);
        Self {
            phases: circuit.circuit().phases(),
            queries: Queries::new::<S>(circuit, &slots),
            domain: Domain::new(generators.arithmetic(), shape.k),
            programs: Programs::new(circuit, selectors, &slots, room),
            shape,
            slots,
            values: Vec::new(),
            permutation: None,
            coefficients: Vec::new(),
            generators,
            table_budget,
            table_size: S::table_size(circuit),
            tables: OnceLock::new(),
            makes_tables: AtomicBool::new(false),
            has_proved: AtomicBool::new(false),
            masks: Mutex::default(),
        }
    }

    /// A slot's values on the domain.
    pub(crate) fn values(&self, slot: usize) -> Cow<'_, Column<Scalar<S>>> {
        match &self.permutation {
            Some(permutation) if self.slots.sigma.contains(&slot) => {
                permutation.sigma(slot - self.slots.sigma.start)
            }
            _ => Cow::Borrowed(&self.values[slot]),
        }
    }

    /// By slot, whether a lookup, a product or a trash argument reads values on the domain that the key must keep.
    fn read_on_domain(&self) -> Vec<bool> {
        let mut is_read = vec![false; self.slots.trash.end];
        let row_programs = self.programs.lookups.iter().chain(&self.programs.products);
        row_programs
            .chain(&self.programs.trash)
            .flat_map(|program| program.columns())
            .for_each(|slot| is_read[*slot] = !self.slots.sigma.contains(slot));
        is_read
    }

    /// Appends the columns with these values, then the book's `l_0`, `q_last` and `1 - q_last - q_blind`, and then X.
    fn complete(&mut self, mut values: Vec<Column<Scalar<S>>>) {
        let (arithmetic, domain) = (self.arithmetic(), &self.domain);
        let (rows, usable) = (domain.rows(), self.shape.rows_usable as usize);
        for ones in [0..1, usable..usable + 1, 0..usable] {
            let indicator = |row| [u64::from(ones.contains(&row)), 0, 0, 0];
            values.push(Column::from_integers(arithmetic, rows, ones.end, indicator));
        }
        let interpolate = |(values, is_read): (&mut Column<_>, &bool)| {
            let coefficients = domain.interpolate(values);
            if !is_read {
                *values = Column::zeros(arithmetic, 0);
            }
            coefficients
        };
        let is_read = &self.read_on_domain()[self.values.len()..];
        let coefficients: Vec<_> = jobs::map(values.iter_mut().zip(is_read), interpolate);
        self.coefficients.extend(coefficients);
        values.push(Column::geometric(
            arithmetic,
            rows,
            Field::ONE,
            domain.omega(),
        ));
        self.values.extend(values);
    }

    /// The budget of its tables.
    #[must_use]
    pub fn table_budget(&self) -> &Budget {
        &self.table_budget
    }

    /// The arithmetic that its proofs are computed with.
    #[must_use]
    pub fn arithmetic(&self) -> Arithmetic {
        self.generators.arithmetic()
    }

    /// Does the part of the next proof's work that needs no witness: makes the tables, and the masks for one proof.
    ///
    /// # Errors
    /// [`crate::Error::Randomness`].
    #[cfg(feature = "os-random")]
    pub fn prepare(&self) -> Result<(), crate::Error> {
        self.make_tables();
        let masks = || self.masks.lock().unwrap_or_else(PoisonError::into_inner);
        let missing = (1 + S::OPENING_MASKS).saturating_sub(masks().len());
        for _ in 0..missing {
            let mask = Mask::new(self.committer(), &mut crate::OsRandomness)?;
            masks().push(mask);
        }
        Ok(())
    }

    /// Makes the tables, unless another call has begun to. Proofs that start in the meantime run without them.
    fn make_tables(&self) {
        // No caller may wait for the tables: the thread that makes them can take up another proof of this key from its
        // pool, and would then wait for itself.
        if self.makes_tables.swap(true, Ordering::Relaxed) {
            return;
        }
        let TableSize {
            is_small,
            cosets_max,
        } = self.table_size;
        let (generators, shifts) = (
            self.generators.tables(&self.table_budget, is_small),
            quotient::shifts(&self.shape),
        );
        let element = Column::<Scalar<S>>::element_bytes(self.arithmetic());
        let column = (self.domain.rows() * element) as u64;
        let all = (shifts.len().min(cosets_max) * self.coefficients.len()) as u64;
        // Small tables of generators save more time for their bytes, so some room stays for those of other sizes.
        let spared = u64::from(is_small) * (self.table_budget.limit() / 4);
        let reserved = self
            .table_budget
            .reserve(|left| (left.saturating_sub(spared) / column).min(all) * column);
        let mut room = (reserved.bytes() / column) as usize;
        let cosets = shifts.into_iter().map_while(|shift| {
            let columns = self.coefficients.get(..room).unwrap_or(&self.coefficients);
            room -= columns.len();
            let coset = (!columns.is_empty()).then(|| self.domain.coset(shift))?;
            Some(jobs::map(columns, |column| coset.evaluate(column)))
        });
        let cosets = cosets.collect();
        let _ = self.tables.set(KeyTables {
            generators,
            cosets,
            _reserved: reserved,
        });
    }

    /// Begins a proof: returns the masks that were made ahead. A single proof does not repay tables, a second does.
    pub(crate) fn begin(&self) -> Vec<Mask<S::Curve>> {
        if self.has_proved.swap(true, Ordering::Relaxed) {
            self.make_tables();
        }
        std::mem::take(&mut self.masks.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn committer(&self) -> Committer<'_, S> {
        Committer::new(
            &self.generators,
            self.tables.get().map(|tables| &*tables.generators),
        )
    }

    /// The values on a coset that are kept, by slot.
    pub(crate) fn kept_on_coset(&self, coset: usize) -> &[Column<Scalar<S>>] {
        self.tables
            .get()
            .and_then(|tables| tables.cosets.get(coset))
            .map_or(&[], Vec::as_slice)
    }
}

/// The values of the fixed and the permutation's columns, and their commitments, which are computed unless known.
fn committed_columns<S: Scheme>(
    circuit: &CheckedCircuit,
    selectors: &Selectors,
    key: &ProvingKey<S>,
    known: Option<KeyCommitments<S::Curve>>,
) -> (Vec<Column<Scalar<S>>>, KeyCommitments<S::Curve>) {
    let (domain, committer) = (&key.domain, key.committer());
    let (arithmetic, rows) = (domain.arithmetic(), domain.rows());
    let is_known = known.is_some();
    let columns = 0..circuit.shape().fixed_columns as usize + selectors.columns();
    let (mut values, fixed): (Vec<_>, Vec<_>) = jobs::map(columns, |column| {
        let integers = fixed_column(circuit, selectors, column);
        let values = Column::from_integers(arithmetic, rows, rows, |row| integers[row]);
        if is_known {
            return (values, None);
        }
        let commitment = committer.values(&values, Field::ONE);
        (values, commitment.affine())
    });

    let (sigmas, permutation): (Vec<_>, Vec<_>) = jobs::map(
        key.slots.sigma.clone().zip(powers(Scalar::<S>::DELTA)),
        |(slot, delta)| {
            let sigma = key.values(slot).into_owned();
            if is_known {
                return (sigma, None);
            }
            // A cell without a copy keeps its own label, so sigma less delta^c * X is zero there.
            let identity = Column::geometric(arithmetic, rows, delta, domain.omega());
            let moved =
                Column::combination(&[(Field::ONE, &sigma), (-Scalar::<S>::ONE, &identity)]);
            let commitment: Point<S> =
                committer.values(&moved, Field::ZERO) + committer.monomial(1, delta, Field::ONE);
            (sigma, commitment.affine())
        },
    );
    values.extend(sigmas);
    (
        values,
        known.unwrap_or(KeyCommitments { fixed, permutation }),
    )
}

/// One of the circuit's fixed columns, or after those one that selectors became.
fn fixed_column(circuit: &CheckedCircuit, selectors: &Selectors, column: usize) -> Vec<Integer> {
    let (shape, layout) = (circuit.shape(), &circuit.circuit().layout);
    let mut values = vec![[0; 4]; shape.rows as usize];
    for fill in layout
        .fixed_fills
        .iter()
        .filter(|fill| fill.column as usize == column)
    {
        let usable = values[..shape.rows_usable as usize].iter_mut();
        usable
            .skip(fill.from_row as usize)
            .for_each(|value| *value = fill.value.to_limbs());
    }
    let from = |column: usize| {
        layout
            .fixed_cells
            .partition_point(|cell| (cell.column as usize) < column)
    };
    for cell in &layout.fixed_cells[from(column)..from(column + 1)] {
        values[cell.row as usize] = cell.value.to_limbs();
    }
    for selector in 0..shape.selectors {
        let place = selectors.get(selector);
        if shape.fixed_columns as usize + place.column == column {
            let rows = selectors::rows_of(circuit, selector as usize).iter();
            rows.for_each(|on| values[on.row as usize] = [place.root, 0, 0, 0]);
        }
    }
    values
}

impl<S: Scheme> fmt::Debug for ProvingKey<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ProvingKey")
            .field("domain", &self.domain)
            .field("constraints", &self.programs.constraints)
            .finish_non_exhaustive()
    }
}
