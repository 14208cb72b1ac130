//! A circuit as constraints on variables, without rows and selectors.
//!
//! Each class of cells is a variable, under its own number. Helper variables follow, each for one polynomial.

use std::collections::{BTreeSet, HashMap, HashSet};

use aureole_ir::{ConstraintSystem, Lookup};

use super::polynomial::{DEGREE_MAX, Monomial, Polynomial};
use super::wide::Wide;
use crate::cells::{CONSTANT, Cells, Field};
use crate::effort::{Effort, Stop};
use crate::program::{Program, Step};

/// The most terms of a product that is written out. It has room for the fifth power of a sum of three cells.
const PRODUCT_TERMS_MAX: usize = 128;

/// The most terms of a model. Each takes 64 bytes, so that is 256 MiB.
const TERMS_MAX: usize = 1 << 22;

pub(crate) enum Constraint<F> {
    /// The polynomial is zero.
    Zero(Polynomial<F>),
    /// The variables are a row of the fixed table with this number.
    Fixed(Vec<usize>, usize),
    /// The variables are a row of the advice table with this number.
    Advice(Vec<usize>, usize),
    /// Stands for all lookups in an advice table, so that each of its cells has one reader for them.
    Table(usize),
}

pub(crate) struct FixedTable<F> {
    pub(crate) rows: Vec<Vec<F>>,
    /// For each column, the rows that hold each value.
    pub(crate) index: Vec<HashMap<[u8; 32], Vec<usize>>>,
}

/// A table whose cells are variables.
pub(crate) struct AdviceTable {
    pub(crate) rows: Vec<Vec<usize>>,
    /// The constraints that look something up in it.
    pub(crate) lookups: Vec<usize>,
}

#[derive(Default)]
pub(crate) struct Model<F> {
    pub(crate) classes: usize,
    pub(crate) constraints: Vec<Constraint<F>>,
    pub(crate) fixed_tables: Vec<FixedTable<F>>,
    pub(crate) advice_tables: Vec<AdviceTable>,
    /// Variables that lie between zero and a number.
    pub(crate) ranges: Vec<(usize, Wide)>,
    /// Variables that have one of a few values.
    pub(crate) sets: Vec<(usize, Vec<F>)>,
    /// For each variable, the constraints that read it.
    pub(crate) readers: Vec<Vec<u32>>,
    /// The number of terms and of looked-up values.
    pub(crate) size: usize,
    /// Whether the constraints with a challenge were left out. A solution is then no witness.
    pub(crate) is_partial: bool,
    /// What each helper variable stands for.
    helpers: Vec<Polynomial<F>>,
    helper_of: HashMap<Vec<(Monomial, [u8; 32])>, usize>,
}

/// Some steps of a program, and which steps they depend on.
struct Outputs<F> {
    program: Program<F>,
    outputs: Vec<usize>,
    is_needed: Vec<bool>,
}

// === impl Model ===

impl<F: Field> Model<F> {
    /// The constraints of the first `rows` rows.
    pub(crate) fn new(
        system: &ConstraintSystem,
        cells: &Cells<F>,
        rows: u32,
        effort: &Effort,
    ) -> Result<Self, Stop> {
        let mut model = Self {
            classes: cells.classes.len(),
            ..Self::default()
        };
        for constraint in system.gates.iter().flat_map(|it| &it.constraints) {
            let factors = Outputs::factors(Program::compile(system, constraint.expression, cells)?);
            if factors.program.has_challenge {
                model.is_partial = true;
                continue;
            }
            let on = (0..rows).filter(|row| !factors.program.is_off(cells, *row));
            for (step, row) in on.enumerate() {
                model.check(effort, step)?;
                let factors = model.expand(&factors, cells, row);
                model.add_product(factors);
            }
        }
        for lookup in &system.lookups {
            model.add_lookup(system, lookup, cells, (rows, effort))?;
        }
        model.readers = vec![Vec::new(); model.classes + model.helpers.len()];
        for index in 0..model.constraints.len() {
            for variable in model.variables(index) {
                model.readers[variable].push(index as u32);
            }
        }
        Ok(model)
    }

    /// Adds an equation that follows from the constraints.
    pub(crate) fn add_lemma(&mut self, lemma: Polynomial<F>) {
        let index = self.constraints.len();
        self.add_zero(lemma);
        for variable in self.variables(index) {
            self.readers[variable].push(index as u32);
        }
    }

    /// The variables of a constraint, each once.
    pub(crate) fn variables(&self, constraint: usize) -> Vec<usize> {
        let mut variables = match &self.constraints[constraint] {
            Constraint::Zero(polynomial) => polynomial.variables().collect(),
            Constraint::Fixed(inputs, _) | Constraint::Advice(inputs, _) => inputs.clone(),
            Constraint::Table(table) => self.advice_tables[*table].rows.concat(),
        };
        variables.sort_unstable();
        variables.dedup();
        variables
    }

    /// The values of all variables, from those of the classes.
    pub(crate) fn with_helpers(&self, classes: &[F]) -> Vec<F> {
        let mut values = classes.to_vec();
        for helper in &self.helpers {
            values.push(helper.value(|it| values[it]));
        }
        values
    }

    fn check(&self, effort: &Effort, step: usize) -> Result<(), Stop> {
        match self.size > TERMS_MAX {
            true => Err(Stop::Unfinished),
            false => effort.check(step),
        }
    }

    fn expand(&mut self, of: &Outputs<F>, cells: &Cells<F>, row: u32) -> Vec<Polynomial<F>> {
        let mut results = Vec::<Polynomial<F>>::with_capacity(of.is_needed.len());
        for (step, is_needed) in of.program.steps().iter().zip(&of.is_needed) {
            let result = match *step {
                _ if !is_needed => Polynomial::default(),
                Step::Constant(value) => Polynomial::number(value),
                Step::Selector(it) if cells.is_on(it, row) => Polynomial::number(F::ONE),
                Step::Selector(_) => Polynomial::default(),
                Step::Cell(column, rotation) => {
                    let cell = (column, cells.rotate(row, rotation));
                    match cells.class_of(cell) {
                        CONSTANT => Polynomial::number(cells.at(cell)),
                        class => Polynomial::variable(class),
                    }
                }
                Step::Negated(a) => results[a].scaled(-F::ONE),
                Step::Scaled(a, by) => results[a].scaled(by),
                Step::Sum(a, b) => results[a].plus(&results[b]),
                Step::Product(a, b) => self.product(&results[a], &results[b]),
            };
            results.push(result);
        }
        of.outputs.iter().map(|it| results[*it].clone()).collect()
    }

    fn product(&mut self, a: &Polynomial<F>, b: &Polynomial<F>) -> Polynomial<F> {
        let is_short = a.0.len().min(b.0.len()) <= 1 || a.0.len() * b.0.len() <= PRODUCT_TERMS_MAX;
        if is_short && a.degree() + b.degree() <= DEGREE_MAX {
            return a.times(b);
        }
        let [a, b] = [a, b].map(|it| Polynomial::variable(self.variable_for(it)));
        a.times(&b)
    }

    /// A variable that equals a polynomial.
    fn variable_for(&mut self, polynomial: &Polynomial<F>) -> usize {
        if let [(monomial, factor)] = *polynomial.0
            && monomial.degree() == 1
            && factor == F::ONE
        {
            return monomial.first();
        }
        let key = polynomial.0.iter().map(|it| (it.0, it.1.to_repr()));
        let next = self.classes + self.helpers.len();
        let variable = *self.helper_of.entry(key.collect()).or_insert(next);
        if variable == next {
            self.helpers.push(polynomial.clone());
            self.add_zero(polynomial.plus(&Polynomial::variable(next).scaled(-F::ONE)));
        }
        variable
    }

    fn add_zero(&mut self, polynomial: Polynomial<F>) {
        self.size += polynomial.0.len();
        self.constraints.push(Constraint::Zero(polynomial));
    }

    /// Adds that one of the factors is zero.
    fn add_product(&mut self, mut factors: Vec<Polynomial<F>>) {
        if factors.iter().any(|it| it.0.is_empty()) {
            return;
        }
        factors.retain(|it| !it.split().1.is_empty());
        if let Some((sum, values)) = as_set(&factors) {
            let variable = self.variable_for(&sum);
            self.size += values.len();
            return self.sets.push((variable, values));
        }
        let product = factors
            .into_iter()
            .reduce(|all, it| self.product(&all, &it));
        self.add_zero(product.unwrap_or_else(|| Polynomial::number(F::ONE)));
    }

    fn add_lookup(
        &mut self,
        system: &ConstraintSystem,
        lookup: &Lookup,
        cells: &Cells<F>,
        (rows, effort): (u32, &Effort),
    ) -> Result<(), Stop> {
        let compile = |root: &u32| Program::compile(system, *root, cells).map(Outputs::whole);
        let fixed = |column: &u32| Program::fixed(*column, cells).map(Outputs::whole);
        let inputs: Vec<_> = lookup
            .inputs
            .iter()
            .map(compile)
            .collect::<Result<_, _>>()?;
        let table = lookup.table.iter().map(fixed);
        let table: Vec<_> = table
            .chain(lookup.computed_table.iter().map(compile))
            .collect::<Result<_, _>>()?;
        if inputs
            .iter()
            .chain(&table)
            .any(|it| it.program.has_challenge)
        {
            self.is_partial = true;
            return Ok(());
        }
        let inputs = self.tuples(&inputs, cells, rows, effort)?;
        let table = self.tuples(&table, cells, rows, effort)?;
        let inputs = self.as_variables(&inputs);
        if table.iter().flatten().all(|it| it.split().1.is_empty()) {
            let numbers = |row: &Vec<Polynomial<F>>| row.iter().map(|it| it.split().0).collect();
            self.add_fixed(inputs, table.iter().map(numbers).collect());
            return Ok(());
        }
        let (rows, table) = (self.as_variables(&table), self.advice_tables.len());
        let lookups = Vec::from_iter(self.constraints.len()..self.constraints.len() + inputs.len());
        self.constraints
            .extend(inputs.into_iter().map(|it| Constraint::Advice(it, table)));
        self.constraints.push(Constraint::Table(table));
        self.advice_tables.push(AdviceTable { rows, lookups });
        Ok(())
    }

    /// The different tuples of one side of a lookup.
    fn tuples(
        &mut self,
        side: &[Outputs<F>],
        cells: &Cells<F>,
        rows: u32,
        effort: &Effort,
    ) -> Result<Vec<Vec<Polynomial<F>>>, Stop> {
        let (mut tuples, mut seen) = (Vec::new(), HashSet::new());
        for row in 0..rows {
            self.check(effort, row as usize)?;
            let tuple = Vec::from_iter(side.iter().map(|it| match it.program.is_off(cells, row) {
                true => Polynomial::default(),
                false => self.expand(it, cells, row).remove(0),
            }));
            let terms = tuple
                .iter()
                .enumerate()
                .flat_map(|(at, it)| it.0.iter().map(move |term| (at, term.0, term.1.to_repr())));
            if seen.insert(Vec::from_iter(terms)) {
                self.size += tuple.len();
                tuples.push(tuple);
            }
        }
        Ok(tuples)
    }

    fn as_variables(&mut self, tuples: &[Vec<Polynomial<F>>]) -> Vec<Vec<usize>> {
        let variables = |it: &Vec<_>| it.iter().map(|it| self.variable_for(it)).collect();
        tuples.iter().map(variables).collect()
    }

    fn add_fixed(&mut self, inputs: Vec<Vec<usize>>, rows: Vec<Vec<F>>) {
        let columns = 0..rows.first().map_or(0, Vec::len);
        let largest = |column: usize| rows.iter().map(|it| Wide::of(it[column])).max();
        let largest = Vec::from_iter(columns.clone().filter_map(largest));
        for tuple in &inputs {
            self.ranges
                .extend(tuple.iter().copied().zip(largest.iter().copied()));
        }
        // A table of all numbers up to some bound says nothing more than the range.
        if largest == [Wide::small(rows.len() as u64 - 1)] {
            return;
        }
        let mut index = vec![HashMap::<_, Vec<usize>>::new(); columns.len()];
        for (at, row) in rows.iter().enumerate() {
            for (index, value) in index.iter_mut().zip(row) {
                index.entry(value.to_repr()).or_default().push(at);
            }
        }
        let table = self.fixed_tables.len();
        self.constraints
            .extend(inputs.into_iter().map(|it| Constraint::Fixed(it, table)));
        self.fixed_tables.push(FixedTable { rows, index });
    }
}

/// Reads factors that differ only in their constants and signs as a set of values for one sum:
///
/// ```text
/// word = rest - 4 * next
/// word * (1 - word) * (2 - word) * (3 - word) = 0
/// so word is 0, 1, 2 or 3
/// ```
fn as_set<F: Field>(factors: &[Polynomial<F>]) -> Option<(Polynomial<F>, Vec<F>)> {
    let [first, _, ..] = factors else {
        return None;
    };
    let mut sum = Polynomial(first.split().1.to_vec());
    let mut negated = sum.scaled(-F::ONE);
    // A single cell needs no helper if its sign is positive.
    if negated.0[0].1 == F::ONE {
        std::mem::swap(&mut sum, &mut negated);
    }
    let values = factors.iter().map(|factor| match factor.split() {
        (constant, terms) if terms == sum.0 => Some(-constant),
        (constant, terms) if terms == negated.0 => Some(constant),
        _ => None,
    });
    let values = values.collect::<Option<_>>()?;
    Some((sum, values))
}

// === impl Outputs ===

impl<F: Field> Outputs<F> {
    fn whole(program: Program<F>) -> Self {
        let root = program.steps().len() - 1;
        Self::new(program, vec![root])
    }

    /// The different factors of the program's result.
    fn factors(program: Program<F>) -> Self {
        let (mut pending, mut factors) = (BTreeSet::from([program.steps().len() - 1]), Vec::new());
        while let Some(at) = pending.pop_last() {
            match program.steps()[at] {
                Step::Product(a, b) => pending.extend([a, b]),
                _ => factors.push(at),
            }
        }
        Self::new(program, factors)
    }

    fn new(program: Program<F>, outputs: Vec<usize>) -> Self {
        let mut is_needed = vec![false; program.steps().len()];
        for at in &outputs {
            is_needed[*at] = true;
        }
        for (at, step) in program.steps().iter().enumerate().rev() {
            match *step {
                _ if !is_needed[at] => {}
                Step::Negated(a) | Step::Scaled(a, _) => is_needed[a] = true,
                Step::Sum(a, b) | Step::Product(a, b) => {
                    (is_needed[a], is_needed[b]) = (true, true)
                }
                Step::Constant(_) | Step::Selector(_) | Step::Cell(..) => {}
            }
        }
        Self {
            program,
            outputs,
            is_needed,
        }
    }
}
