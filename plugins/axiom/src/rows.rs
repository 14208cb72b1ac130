//! Forwards the assignments of a wrapped circuit, call by call.
//!
//! `halo2_proofs` lets a floor planner write cells directly, but the planner does not know the
//! circuit's type, nor does the circuit know the planner's. So the circuit stores its work as a
//! [`Job`], which [`Planner`] runs.

use std::any::Any as AnyType;
use std::cell::RefCell;

use aureole_sdk::ff::Field;
use aureole_sdk::halo2_proofs::circuit::{Cell, Layouter, Region, Table, Value};
use aureole_sdk::halo2_proofs::plonk::{
    Advice, Any, Assigned, Assignment, Circuit, Column, Error, Fixed, FloorPlanner, Instance,
    Selector,
};
use halo2_axiom::circuit::Value as AxiomValue;
use halo2_axiom::plonk as axiom;
#[cfg(not(feature = "pse"))]
use halo2_axiom::plonk::Error as ForkError;

use crate::direct::Direct;
use crate::field::{AxiomFr, Fr, from_axiom, to_axiom};
#[cfg(not(feature = "pse"))]
use crate::leaked::Leaked;
#[cfg(feature = "pse")]
use crate::pse::Error as ForkError;
use crate::system::Columns;

type Result<T = ()> = std::result::Result<T, Error>;

/// A cell's value as the wrapped circuit gives it, if it is known.
type Given<'a> = Option<&'a axiom::Assigned<AxiomFr>>;

/// The value of an assignment. PSE's circuits give a closure, which must run only when their own halo2 would run it.
#[cfg(feature = "pse")]
type Source<'a> = &'a mut dyn FnMut() -> Option<axiom::Assigned<AxiomFr>>;
#[cfg(not(feature = "pse"))]
type Source<'a> = Given<'a>;

/// Gives a cell's name. Only PSE's fork has one.
type Name<'a> = &'a mut dyn FnMut() -> String;

/// What the fork's `copy` returns.
#[cfg(feature = "pse")]
type Copied = std::result::Result<(), ForkError>;
#[cfg(not(feature = "pse"))]
type Copied = ();

/// The region in which halo2-base writes out the cells that it has computed. It reads none of them back.
const BASE_REGION: &str = "BaseCircuitBuilder generated circuit";

/// The layout of a circuit, to be written.
pub(crate) struct Job;

type Work = Box<dyn FnOnce(&mut dyn Rows) -> Result>;

thread_local! {
    /// From a circuit's `synthesize` to the planner that called it.
    static LEFT: RefCell<Option<Work>> = const { RefCell::new(None) };
}

/// Writes what a wrapped circuit assigns where it assigns it.
#[derive(Debug)]
pub struct Planner;

/// An [`Assignment`] whatever its type.
pub(crate) trait Rows {
    fn enter_region(&mut self, name: String);
    fn exit_region(&mut self);
    fn push_namespace(&mut self, name: String);
    fn pop_namespace(&mut self, gadget: Option<String>);
    fn selector(&mut self, selector: &Selector, row: usize) -> Result;
    fn instance(&self, column: Column<Instance>, row: usize) -> Result<Value<Fr>>;
    fn advice(
        &mut self,
        name: Name<'_>,
        column: Column<Advice>,
        row: usize,
        value: Source<'_>,
    ) -> Result;
    fn fixed(&mut self, column: Column<Fixed>, row: usize, value: Source<'_>) -> Result;
    fn copy(&mut self, left: (Column<Any>, usize), right: (Column<Any>, usize)) -> Result;
    fn fill(&mut self, column: Column<Fixed>, row: usize, value: Given<'_>) -> Result;
}

struct Writer<'a, F, CS> {
    to: &'a mut CS,
    _field: std::marker::PhantomData<F>,
}

/// A layouter for `synthesize`, which does not use it.
struct Nowhere;

/// The wrapped circuit's calls on their way.
pub(crate) struct Forward<'a> {
    rows: &'a mut dyn Rows,
    columns: &'a Columns,
    /// Only while a witness is recorded.
    direct: Option<Direct>,
    /// The first thing that went wrong where halo2-axiom has no error.
    wrong: Option<Error>,
    region: u32,
    /// Whether the region may read the values of the cells that it assigns.
    reads_back: bool,
    #[cfg(not(feature = "pse"))]
    leaked: Leaked,
    /// By column, the advice cells that were assigned, while there is no witness.
    #[cfg(not(feature = "pse"))]
    taken: Vec<Vec<Taken>>,
}

/// 64 rows of a column, a bit for each.
#[cfg(not(feature = "pse"))]
#[derive(Clone, Copy, Default)]
struct Taken {
    /// The last region to assign one of them.
    region: u32,
    by_earlier: u64,
    by_any: u64,
}

// === impl Job ===

impl Job {
    pub(crate) fn leave(work: impl FnOnce(&mut dyn Rows) -> Result + 'static) {
        LEFT.set(Some(Box::new(work)));
    }
}

// === impl Planner ===

impl FloorPlanner for Planner {
    fn synthesize<F: Field, CS: Assignment<F>, C: Circuit<F>>(
        cs: &mut CS,
        circuit: &C,
        config: C::Config,
        _: Vec<Column<Fixed>>,
    ) -> Result {
        circuit.synthesize(config, Nowhere)?;
        let work = LEFT.take().ok_or(Error::Synthesis)?;
        work(&mut Writer {
            to: cs,
            _field: std::marker::PhantomData,
        })
    }
}

// === impl Writer ===

/// A value as the assignment's field, which is always [`Fr`].
fn typed<T: Copy + 'static, U: Copy + 'static>(value: T) -> Option<U> {
    let value: &dyn AnyType = &value;
    value.downcast_ref().copied()
}

fn evaluated<F: Field>(value: Source<'_>) -> Value<Assigned<F>> {
    #[cfg(feature = "pse")]
    return converted(value().as_ref());
    #[cfg(not(feature = "pse"))]
    converted(value)
}

fn converted<F: Field>(value: Given<'_>) -> Value<Assigned<F>> {
    let element = |value: &AxiomFr| typed(from_axiom(*value)).unwrap_or(F::ZERO);
    match value {
        None => Value::unknown(),
        Some(axiom::Assigned::Zero) => Value::known(Assigned::Zero),
        Some(axiom::Assigned::Trivial(value)) => Value::known(Assigned::Trivial(element(value))),
        Some(axiom::Assigned::Rational(above, below)) => {
            Value::known(Assigned::Rational(element(above), element(below)))
        }
    }
}

impl<F: Field, CS: Assignment<F>> Rows for Writer<'_, F, CS> {
    fn enter_region(&mut self, name: String) {
        self.to.enter_region(|| name);
    }

    fn exit_region(&mut self) {
        self.to.exit_region();
    }

    fn push_namespace(&mut self, name: String) {
        self.to.push_namespace(|| name);
    }

    fn pop_namespace(&mut self, gadget: Option<String>) {
        self.to.pop_namespace(gadget);
    }

    fn selector(&mut self, selector: &Selector, row: usize) -> Result {
        self.to.enable_selector(|| "", selector, row)
    }

    fn instance(&self, column: Column<Instance>, row: usize) -> Result<Value<Fr>> {
        let mut known = Some(Value::unknown());
        let value = self.to.query_instance(column, row)?;
        let _ = value.map(|value| known = typed::<_, Fr>(value).map(Value::known));
        known.ok_or(Error::Synthesis)
    }

    fn advice(
        &mut self,
        name: Name<'_>,
        column: Column<Advice>,
        row: usize,
        value: Source<'_>,
    ) -> Result {
        self.to
            .assign_advice(name, column, row, || evaluated::<F>(value))
    }

    fn fixed(&mut self, column: Column<Fixed>, row: usize, value: Source<'_>) -> Result {
        self.to
            .assign_fixed(|| "", column, row, || evaluated::<F>(value))
    }

    fn copy(&mut self, left: (Column<Any>, usize), right: (Column<Any>, usize)) -> Result {
        self.to.copy(left.0, left.1, right.0, right.1)
    }

    fn fill(&mut self, column: Column<Fixed>, row: usize, value: Given<'_>) -> Result {
        self.to.fill_from_row(column, row, converted(value))
    }
}

// === impl Nowhere ===

impl<F: Field> Layouter<F> for Nowhere {
    type Root = Self;

    fn assign_region<A, AR, N, NR>(&mut self, _: N, _: A) -> Result<AR>
    where
        A: FnMut(Region<'_, F>) -> Result<AR>,
        N: Fn() -> NR,
        NR: Into<String>,
    {
        Err(Error::Synthesis)
    }

    fn assign_table<A, N, NR>(&mut self, _: N, _: A) -> Result
    where
        A: FnMut(Table<'_, F>) -> Result,
        N: Fn() -> NR,
        NR: Into<String>,
    {
        Err(Error::Synthesis)
    }

    fn constrain_instance(&mut self, _: Cell, _: Column<Instance>, _: usize) -> Result {
        Err(Error::Synthesis)
    }

    fn get_root(&mut self) -> &mut Self {
        self
    }

    fn push_namespace<NR, N>(&mut self, _: N)
    where
        NR: Into<String>,
        N: FnOnce() -> NR,
    {
    }

    fn pop_namespace(&mut self, _: Option<String>) {}
}

// === impl Forward ===

impl<'a> Forward<'a> {
    pub(crate) fn new(rows: &'a mut dyn Rows, columns: &'a Columns) -> Self {
        Self {
            rows,
            columns,
            direct: Direct::take(columns.advice.len()),
            wrong: None,
            region: 0,
            reads_back: true,
            #[cfg(not(feature = "pse"))]
            leaked: Leaked::new(),
            #[cfg(not(feature = "pse"))]
            taken: vec![Vec::new(); columns.advice.len()],
        }
    }

    /// The first error, if there was one.
    pub(crate) fn finish(self, laid_out: std::result::Result<(), ForkError>) -> Result {
        match self.wrong {
            Some(error) => Err(error),
            None => laid_out.map_err(|_| Error::Synthesis),
        }
    }

    fn note(&mut self, done: Result) {
        if let Err(error) = done {
            self.wrong.get_or_insert(error);
        }
    }

    /// Passes an advice cell on through `halo2_proofs`.
    #[cfg(not(feature = "pse"))]
    #[inline(never)]
    fn advice(&mut self, column: usize, row: usize, value: Given<'_>) {
        let written = match self.columns.advice.get(column) {
            Some(column) => self.rows.advice(&mut String::new, *column, row, value),
            None => Err(Error::BoundsFailure),
        };
        self.note(written);
        if value.is_none() && self.wrong.is_none() {
            self.take(column, row);
        }
    }

    /// Regions of halo2-axiom all begin in row 0, and one may overwrite another in silence.
    #[cfg(not(feature = "pse"))]
    fn take(&mut self, column: usize, row: usize) {
        let region = self.region;
        let Some(rows) = self.taken.get_mut(column) else {
            return;
        };
        let (word, bit) = (row / 64, 1 << (row % 64));
        rows.resize(rows.len().max(word + 1), Taken::default());
        let taken = &mut rows[word];
        if taken.region != region {
            (taken.region, taken.by_earlier) = (region, taken.by_any);
        }
        taken.by_any |= bit;
        if taken.by_earlier & bit != 0 {
            self.wrong = Some(aureole_sdk::wrapper::refuse(format!(
                "two regions assign row {row} of advice column {column}, and the second would overwrite the first: \
                 every region of halo2-axiom begins in row 0, so give each its own rows"
            )));
        }
    }
}

fn known<T>(value: AxiomValue<T>) -> Option<T> {
    let mut known = None;
    let _ = value.map(|value| known = Some(value));
    known
}

impl axiom::Assignment<AxiomFr> for Forward<'_> {
    fn enter_region<NR: Into<String>, N: FnOnce() -> NR>(&mut self, name: N) {
        self.region += 1;
        let name: String = name().into();
        self.reads_back = name != BASE_REGION;
        self.rows.enter_region(name);
    }

    fn annotate_column<A, AR>(&mut self, _: A, _: axiom::Column<axiom::Any>)
    where
        A: FnOnce() -> AR,
        AR: Into<String>,
    {
    }

    fn exit_region(&mut self) {
        self.rows.exit_region();
    }

    fn enable_selector<A, AR>(
        &mut self,
        _: A,
        selector: &axiom::Selector,
        row: usize,
    ) -> std::result::Result<(), ForkError>
    where
        A: FnOnce() -> AR,
        AR: Into<String>,
    {
        let selector = self.columns.selectors.get(selector.index());
        let enabled = match selector {
            Some(selector) => self.rows.selector(selector, row),
            None => Err(Error::BoundsFailure),
        };
        self.note(enabled);
        Ok(())
    }

    fn query_instance(
        &self,
        column: axiom::Column<axiom::Instance>,
        row: usize,
    ) -> std::result::Result<AxiomValue<AxiomFr>, ForkError> {
        let column = self.columns.instance.get(column.index());
        let column = column.ok_or(ForkError::BoundsFailure)?;
        let value = self.rows.instance(*column, row);
        let mut known = AxiomValue::unknown();
        let _ = value
            .map_err(|_| ForkError::Synthesis)?
            .map(|value| known = AxiomValue::known(to_axiom(value)));
        Ok(known)
    }

    #[cfg(feature = "pse")]
    fn assign_advice<V, VR, A, AR>(
        &mut self,
        name: A,
        column: axiom::Column<axiom::Advice>,
        row: usize,
        to: V,
    ) -> std::result::Result<(), ForkError>
    where
        V: FnOnce() -> AxiomValue<VR>,
        VR: Into<axiom::Assigned<AxiomFr>>,
        A: FnOnce() -> AR,
        AR: Into<String>,
    {
        let value = std::cell::LazyCell::new(|| known(to()).map(Into::into));
        if let Some(direct) = &mut self.direct
            && direct.append(column.index(), row, || Option::as_ref(&value))
        {
            return Ok(());
        }
        let column = self.columns.advice.get(column.index());
        let column = column.ok_or(ForkError::BoundsFailure)?;
        let name = std::cell::LazyCell::new(|| name().into());
        let written = self
            .rows
            .advice(&mut || String::clone(&name), *column, row, &mut || *value);
        self.note(written);
        Ok(())
    }

    #[cfg(feature = "pse")]
    fn assign_fixed<V, VR, A, AR>(
        &mut self,
        _: A,
        column: axiom::Column<axiom::Fixed>,
        row: usize,
        to: V,
    ) -> std::result::Result<(), ForkError>
    where
        V: FnOnce() -> AxiomValue<VR>,
        VR: Into<axiom::Assigned<AxiomFr>>,
    {
        let column = self
            .columns
            .fixed
            .get(column.index())
            .ok_or(ForkError::BoundsFailure)?;
        let mut to = Some(to);
        let written = self
            .rows
            .fixed(*column, row, &mut || known(to.take()?()).map(Into::into));
        self.note(written);
        Ok(())
    }

    #[cfg(not(feature = "pse"))]
    #[inline]
    fn assign_advice<'v>(
        &mut self,
        column: axiom::Column<axiom::Advice>,
        row: usize,
        to: AxiomValue<axiom::Assigned<AxiomFr>>,
    ) -> AxiomValue<&'v axiom::Assigned<AxiomFr>> {
        let (value, direct) = (known(to.as_ref()), self.direct.as_mut());
        if !direct.is_some_and(|it| it.append(column.index(), row, || value)) {
            self.advice(column.index(), row, value);
        }
        match value {
            Some(value) if self.reads_back => AxiomValue::known(self.leaked.get(value)),
            _ => AxiomValue::unknown(),
        }
    }

    #[cfg(not(feature = "pse"))]
    fn assign_fixed(
        &mut self,
        column: axiom::Column<axiom::Fixed>,
        row: usize,
        to: axiom::Assigned<AxiomFr>,
    ) {
        let written = match self.columns.fixed.get(column.index()) {
            Some(column) => self.rows.fixed(*column, row, Some(&to)),
            None => Err(Error::BoundsFailure),
        };
        self.note(written);
    }

    fn copy(
        &mut self,
        left: axiom::Column<axiom::Any>,
        left_row: usize,
        right: axiom::Column<axiom::Any>,
        right_row: usize,
    ) -> Copied {
        let copied = match (self.columns.any(left), self.columns.any(right)) {
            (Some(left), Some(right)) => self.rows.copy((left, left_row), (right, right_row)),
            _ => Err(Error::BoundsFailure),
        };
        self.note(copied);
        #[cfg(feature = "pse")]
        Ok(())
    }

    fn fill_from_row(
        &mut self,
        column: axiom::Column<axiom::Fixed>,
        row: usize,
        to: AxiomValue<axiom::Assigned<AxiomFr>>,
    ) -> std::result::Result<(), ForkError> {
        let filled = match self.columns.fixed.get(column.index()) {
            Some(column) => self.rows.fill(*column, row, known(to).as_ref()),
            None => Err(Error::BoundsFailure),
        };
        self.note(filled);
        Ok(())
    }

    /// Always known, so the circuit runs through both phases. The recorder keeps the columns of one.
    fn get_challenge(&self, challenge: axiom::Challenge) -> AxiomValue<AxiomFr> {
        let value = self.columns.challenges.get(challenge.index());
        value.map_or_else(AxiomValue::unknown, |value| {
            AxiomValue::known(to_axiom(*value))
        })
    }

    fn push_namespace<NR: Into<String>, N: FnOnce() -> NR>(&mut self, name: N) {
        self.rows.push_namespace(name().into());
    }

    fn pop_namespace(&mut self, gadget: Option<String>) {
        self.rows.pop_namespace(gadget);
    }
}
