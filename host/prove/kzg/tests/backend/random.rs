//! Circuits drawn from a seed, written as an author of halo2-axiom would write them.
//!
//! Every constraint is `guard * (expression - balance)` with a fixed column of its own for the balance,
//! and every lookup's input likewise, so whatever the other cells hold, both can be made to hold.

use std::{collections::BTreeMap, sync::Arc};

use halo2_axiom::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    halo2curves::{
        bn256::Fr,
        ff::{Field as _, FromUniformBytes as _},
    },
    plonk::{
        Advice, Assigned, Circuit, Column, ConstraintSystem, Error, Expression, Fixed, Instance,
        Selector, VirtualCells,
    },
    poly::Rotation,
};

use self::tables::{Entries, TableKind};

mod tables;

/// Rows above and below that an expression reads.
const REACH: i32 = 3;

/// Numbers that follow from a seed: SplitMix64.
struct Dice(u64);

#[derive(Clone, Debug)]
enum Expr {
    Constant(Fr),
    Advice(usize, i32),
    Fixed(usize, i32),
    Instance(usize, i32),
    /// A complex selector.
    Selector(usize),
    Negated(Box<Expr>),
    Sum(Box<Expr>, Box<Expr>),
    Product(Box<Expr>, Box<Expr>),
    Scaled(Box<Expr>, Fr),
}

/// An expression and the fixed column of its balance.
#[derive(Clone, Debug)]
struct Balanced(Expr, usize);

#[derive(Clone, Debug)]
struct Gate {
    guard: usize,
    constraints: Vec<Balanced>,
    /// Whether the guard stands on the right of the product.
    guard_last: bool,
}

/// `guard * (expression - balance) + the table's first row`, for each of the table's columns.
#[derive(Clone, Debug)]
struct Lookup {
    guard: usize,
    table: usize,
    inputs: Vec<Balanced>,
}

/// Rows of a lookup table; one that is not loaded has zeros only.
#[derive(Clone, Debug)]
struct Table {
    columns: usize,
    rows: Vec<Vec<Fr>>,
    loaded: bool,
    kind: TableKind,
}

/// A step of `configure`; their order is part of the circuit.
#[derive(Clone, Copy, Debug)]
enum Step {
    Gate(usize),
    Lookup(usize),
    EqualAdvice(usize),
    EqualFixed(usize),
    EqualInstance(usize),
    Constants,
}

/// An advice cell: column and row.
type CellPosition = (usize, usize);

/// What a circuit is.
#[derive(Clone, Debug, Default)]
pub(crate) struct Spec {
    advice: usize,
    fixed: usize,
    balances: usize,
    pub(crate) instance: Vec<Vec<Fr>>,
    /// Simple or not.
    selectors: Vec<bool>,
    tables: Vec<Table>,
    gates: Vec<Gate>,
    lookups: Vec<Lookup>,
    steps: Vec<Step>,
    minimum_degree: Option<usize>,
    cells: BTreeMap<CellPosition, Fr>,
    fixed_cells: BTreeMap<CellPosition, Fr>,
    /// Selector and row.
    on: Vec<CellPosition>,
    copies: Vec<(CellPosition, CellPosition)>,
    constants: Vec<CellPosition>,
    exposed: Vec<(CellPosition, CellPosition)>,
}

/// A spec as a circuit, with or without its witness.
#[derive(Clone, Debug)]
pub(crate) struct SpecCircuit {
    pub(crate) spec: Arc<Spec>,
    pub(crate) known: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Config {
    advice: Vec<Column<Advice>>,
    fixed: Vec<Column<Fixed>>,
    /// For constants.
    constants: Column<Fixed>,
    balances: Vec<Column<Fixed>>,
    instance: Vec<Column<Instance>>,
    selectors: Vec<Selector>,
    tables: Vec<Vec<Entries>>,
}

// === impl Dice ===

impl Dice {
    fn number(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    fn below(&mut self, end: usize) -> usize {
        (self.number() % end as u64) as usize
    }

    fn one_in(&mut self, of: usize) -> bool {
        self.below(of) == 0
    }

    fn element(&mut self) -> Fr {
        let mut bytes = [0; 64];
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.number().to_le_bytes());
        }
        Fr::from_uniform_bytes(&bytes)
    }
}

// === impl Spec ===

impl Spec {
    /// Draws a circuit of fewer than 24 rows whose witness satisfies it.
    pub(crate) fn new(seed: u64) -> Self {
        let dice = &mut Dice(seed);
        let mut spec = Self {
            advice: 1 + dice.below(5),
            fixed: dice.below(4),
            selectors: (0..1 + dice.below(6)).map(|_| dice.one_in(2)).collect(),
            minimum_degree: dice.one_in(6).then(|| 1 + dice.below(10)),
            ..Self::default()
        };
        for _ in 0..dice.below(4) {
            let rows = dice.below(5);
            let values = (0..rows).map(|_| dice.element()).collect();
            spec.instance.push(values);
        }
        spec.draw_tables(dice);
        spec.draw_constraints(dice);
        spec.draw_rows(dice);
        spec.draw_steps(dice);
        spec.solve();
        spec
    }

    fn draw_tables(&mut self, dice: &mut Dice) {
        for _ in 0..dice.below(3) {
            let (columns, loaded) = (1 + dice.below(3), !dice.one_in(5));
            let rows = if loaded { 1 + dice.below(6) } else { 1 };
            let mut value = || match loaded {
                true => dice.element(),
                false => Fr::ZERO,
            };
            let rows = (0..rows)
                .map(|_| (0..columns).map(|_| value()).collect())
                .collect();
            self.tables.push(Table {
                columns,
                rows,
                loaded,
                kind: match dice.below(6) {
                    0 => TableKind::Fixed(dice.below(2)),
                    1 => TableKind::Advice,
                    2 => TableKind::Selected(dice.below(3)),
                    _ => TableKind::Table,
                },
            });
        }
    }

    fn draw_constraints(&mut self, dice: &mut Dice) {
        for _ in 0..dice.below(5) {
            let guard = dice.below(self.selectors.len());
            let constraints = (0..1 + dice.below(3)).map(|_| self.draw_balanced(dice, 3));
            let constraints = constraints.collect();
            let guard_last = dice.one_in(3);
            self.gates.push(Gate {
                guard,
                constraints,
                guard_last,
            });
        }
        let selectors = 0..self.selectors.len();
        let complex: Vec<usize> = selectors.filter(|at| !self.selectors[*at]).collect();
        if complex.is_empty() || self.tables.is_empty() {
            return;
        }
        for _ in 0..dice.below(4) {
            let table = dice.below(self.tables.len());
            let guard = complex[dice.below(complex.len())];
            let columns = 0..self.tables[table].columns;
            let inputs = columns.map(|_| self.draw_balanced(dice, 2)).collect();
            self.lookups.push(Lookup {
                guard,
                table,
                inputs,
            });
        }
    }

    fn draw_balanced(&mut self, dice: &mut Dice, height: usize) -> Balanced {
        self.balances += 1;
        Balanced(self.draw_expression(dice, height), self.balances - 1)
    }

    fn draw_expression(&self, dice: &mut Dice, height: usize) -> Expr {
        let at = |dice: &mut Dice| dice.below(7) as i32 - REACH;
        if height == 0 || dice.one_in(5) {
            return match dice.below(8) {
                0 => Expr::Constant(Fr::from(dice.number() % 3)),
                1 if self.fixed > 0 => Expr::Fixed(dice.below(self.fixed), at(dice) / 2),
                2 if !self.instance.is_empty() => {
                    Expr::Instance(dice.below(self.instance.len()), at(dice))
                }
                3 => match dice.below(self.selectors.len()) {
                    simple if self.selectors[simple] => Expr::Constant(dice.element()),
                    complex => Expr::Selector(complex),
                },
                _ => Expr::Advice(dice.below(self.advice), at(dice)),
            };
        }
        let inner = |dice: &mut Dice| Box::new(self.draw_expression(dice, height - 1));
        match dice.below(5) {
            0 => Expr::Negated(inner(dice)),
            1 => Expr::Scaled(inner(dice), dice.element()),
            2 => Expr::Product(inner(dice), inner(dice)),
            _ => Expr::Sum(inner(dice), inner(dice)),
        }
    }

    fn draw_rows(&mut self, dice: &mut Dice) {
        let rows = 7 + dice.below(16);
        for column in 0..self.advice {
            for row in 0..rows {
                if !dice.one_in(4) {
                    self.cells.insert((column, row), dice.element());
                }
            }
        }
        for column in 0..self.fixed {
            for row in (0..rows).filter(|_| dice.one_in(3)).collect::<Vec<_>>() {
                self.fixed_cells.insert((column, row), dice.element());
            }
        }
        let reach = REACH as usize;
        for selector in 0..self.selectors.len() {
            let inside = (reach..rows - reach).filter(|_| dice.one_in(3));
            self.on.extend(inside.map(|row| (selector, row)));
        }
    }

    fn draw_steps(&mut self, dice: &mut Dice) {
        let mut steps: Vec<Step> = (0..self.gates.len()).map(Step::Gate).collect();
        steps.extend((0..self.lookups.len()).map(Step::Lookup));
        let equal: Vec<usize> = (0..self.advice).filter(|_| dice.one_in(2)).collect();
        steps.extend(equal.iter().copied().map(Step::EqualAdvice));
        let fixed = (0..self.fixed).filter(|_| dice.one_in(3));
        steps.extend(fixed.map(Step::EqualFixed));
        let public: Vec<usize> = (0..self.instance.len())
            .filter(|_| !dice.one_in(4))
            .collect();
        steps.extend(public.iter().copied().map(Step::EqualInstance));
        let constants = dice.one_in(2);
        if constants {
            steps.push(Step::Constants);
        }
        for left in (1..steps.len()).rev() {
            steps.swap(left, dice.below(left + 1));
        }
        self.steps = steps;

        // Each cell is copied within its own group, shown, held by a constant, or left alone.
        let mut places: Vec<CellPosition> = self.cells.keys().copied().collect();
        places.retain(|(column, _)| equal.contains(column));
        for left in (1..places.len()).rev() {
            places.swap(left, dice.below(left + 1));
        }
        for group in places.as_chunks::<3>().0 {
            match dice.below(6) {
                0 => {
                    let value = self.cells[&group[0]];
                    self.cells.insert(group[1], value);
                    self.cells.insert(group[2], value);
                    self.copies.push((group[1], group[0]));
                    self.copies.push((group[2], group[1]));
                    self.copies.push((group[0], group[2]));
                }
                1 if constants => self.constants.push(group[0]),
                2 if !public.is_empty() => {
                    let column = public[dice.below(public.len())];
                    // One beyond the column's values is zero to every verifier.
                    let row = dice.below(self.instance[column].len() + 1);
                    let value = self.instance[column].get(row).copied();
                    self.cells.insert(group[0], value.unwrap_or(Fr::ZERO));
                    self.exposed.push((group[0], (column, row)));
                }
                _ => {}
            }
        }
    }

    /// Finds the balances that make every constraint and every lookup hold.
    fn solve(&mut self) {
        let mut solved = BTreeMap::new();
        for (selector, row) in &self.on {
            for gate in self.gates.iter().filter(|gate| gate.guard == *selector) {
                for Balanced(expression, balance) in &gate.constraints {
                    solved.insert((self.fixed + balance, *row), self.value(expression, *row));
                }
            }
            for lookup in self.lookups.iter().filter(|it| it.guard == *selector) {
                let rows = &self.tables[lookup.table].rows;
                let wanted = &rows[(row + lookup.table) % rows.len()];
                for (column, Balanced(expression, balance)) in lookup.inputs.iter().enumerate() {
                    let value = self.value(expression, *row) + rows[0][column] - wanted[column];
                    solved.insert((self.fixed + balance, *row), value);
                }
            }
        }
        self.fixed_cells.extend(solved);
    }

    fn value(&self, expr: &Expr, row: usize) -> Fr {
        let at = |offset: &i32| row.wrapping_add_signed(*offset as isize);
        let or_zero = |value: Option<&Fr>| value.copied().unwrap_or(Fr::ZERO);
        match expr {
            Expr::Constant(value) => *value,
            Expr::Advice(column, offset) => or_zero(self.cells.get(&(*column, at(offset)))),
            Expr::Fixed(column, offset) => or_zero(self.fixed_cells.get(&(*column, at(offset)))),
            Expr::Instance(column, offset) => or_zero(self.instance[*column].get(at(offset))),
            Expr::Selector(selector) => Fr::from(u64::from(self.on.contains(&(*selector, row)))),
            Expr::Negated(inner) => -self.value(inner, row),
            Expr::Sum(left, right) => self.value(left, row) + self.value(right, row),
            Expr::Product(left, right) => self.value(left, row) * self.value(right, row),
            Expr::Scaled(inner, by) => self.value(inner, row) * by,
        }
    }
}

// === impl SpecCircuit ===

impl Circuit<Fr> for SpecCircuit {
    type Config = Config;
    type FloorPlanner = SimpleFloorPlanner;
    type Params = Arc<Spec>;

    fn params(&self) -> Arc<Spec> {
        Arc::clone(&self.spec)
    }

    fn without_witnesses(&self) -> Self {
        Self {
            known: false,
            ..self.clone()
        }
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Config {
        Self::configure_with_params(meta, Arc::default())
    }

    fn configure_with_params(meta: &mut ConstraintSystem<Fr>, spec: Arc<Spec>) -> Config {
        let instance = spec.instance.iter();
        let instance = instance.map(|_| meta.instance_column()).collect();
        let config = Config {
            fixed: (0..spec.fixed).map(|_| meta.fixed_column()).collect(),
            balances: (0..spec.balances).map(|_| meta.fixed_column()).collect(),
            constants: meta.fixed_column(),
            tables: spec
                .tables
                .iter()
                .map(|table| {
                    let columns = 0..table.columns;
                    columns.map(|_| Entries::new(table.kind, meta)).collect()
                })
                .collect(),
            advice: (0..spec.advice).map(|_| meta.advice_column()).collect(),
            instance,
            selectors: spec
                .selectors
                .iter()
                .map(|simple| match simple {
                    true => meta.selector(),
                    false => meta.complex_selector(),
                })
                .collect(),
        };
        for step in &spec.steps {
            config.step(&spec, step, meta);
        }
        if let Some(degree) = spec.minimum_degree {
            meta.set_minimum_degree(degree);
        }
        config
    }

    fn synthesize(&self, config: Config, mut layouter: impl Layouter<Fr>) -> Result<(), Error> {
        let spec = &self.spec;
        for (table, columns) in spec.tables.iter().zip(&config.tables) {
            if !table.loaded {
                continue;
            }
            for (index, column) in columns.iter().enumerate() {
                let values: Vec<_> = table.rows.iter().map(|row| row[index]).collect();
                column.assign(&values, &mut layouter)?;
            }
        }
        let cells = layouter.assign_region(
            || "all",
            |mut region| {
                for ((column, row), value) in &spec.fixed_cells {
                    let mut columns = config.fixed.iter().chain(&config.balances);
                    region.assign_fixed(*columns.nth(*column).unwrap(), *row, *value);
                }
                for (selector, row) in &spec.on {
                    config.selectors[*selector].enable(&mut region, *row)?;
                }
                let mut cells = BTreeMap::new();
                for ((column, row), value) in &spec.cells {
                    // Some as fractions, which authors use to share inversions.
                    let value = match self.known {
                        false => Value::unknown(),
                        true if row % 5 == 1 => {
                            let by = Fr::from(7);
                            Value::known(Assigned::Rational(*value * by, by))
                        }
                        true => Value::known(Assigned::Trivial(*value)),
                    };
                    let cell = region.assign_advice(config.advice[*column], *row, value);
                    cells.insert((*column, *row), cell.cell());
                }
                for (left, right) in &spec.copies {
                    region.constrain_equal(cells[left], cells[right]);
                }
                for place in &spec.constants {
                    region.constrain_constant(cells[place], spec.cells[place])?;
                }
                Ok(cells)
            },
        )?;
        for (place, (column, row)) in &spec.exposed {
            layouter.constrain_instance(cells[place], config.instance[*column], *row);
        }
        Ok(())
    }
}

// === impl Config ===

impl Config {
    fn step(&self, spec: &Spec, step: &Step, meta: &mut ConstraintSystem<Fr>) {
        match step {
            Step::Gate(gate) => meta.create_gate("gate", |cells| {
                let gate = &spec.gates[*gate];
                let guard = cells.query_selector(self.selectors[gate.guard]);
                let mut polynomials = Vec::new();
                for constraint in &gate.constraints {
                    let inner = self.balanced(constraint, cells);
                    polynomials.push(match gate.guard_last {
                        true => inner * guard.clone(),
                        false => guard.clone() * inner,
                    });
                }
                polynomials
            }),
            Step::Lookup(lookup) => {
                meta.lookup_any("lookup", |cells| {
                    let lookup = &spec.lookups[*lookup];
                    let first = &spec.tables[lookup.table].rows[0];
                    let guard = cells.query_selector(self.selectors[lookup.guard]);
                    let columns = first.iter().zip(&self.tables[lookup.table]);
                    let mut pairs = Vec::new();
                    for (input, (first, column)) in lookup.inputs.iter().zip(columns) {
                        let inner = self.balanced(input, cells);
                        let input = guard.clone() * inner + Expression::Constant(*first);
                        pairs.push((input, column.query(cells)));
                    }
                    pairs
                });
            }
            Step::EqualAdvice(column) => meta.enable_equality(self.advice[*column]),
            Step::EqualFixed(column) => meta.enable_equality(self.fixed[*column]),
            Step::EqualInstance(column) => meta.enable_equality(self.instance[*column]),
            Step::Constants => meta.enable_constant(self.constants),
        }
    }

    fn balanced(&self, of: &Balanced, cells: &mut VirtualCells<'_, Fr>) -> Expression<Fr> {
        let Balanced(expression, balance) = of;
        let expression = self.expression(expression, cells);
        expression - cells.query_fixed(self.balances[*balance], Rotation::cur())
    }

    fn expression(&self, expr: &Expr, cells: &mut VirtualCells<'_, Fr>) -> Expression<Fr> {
        match expr {
            Expr::Constant(value) => Expression::Constant(*value),
            Expr::Advice(column, at) => cells.query_advice(self.advice[*column], Rotation(*at)),
            Expr::Fixed(column, at) => cells.query_fixed(self.fixed[*column], Rotation(*at)),
            Expr::Instance(column, at) => {
                cells.query_instance(self.instance[*column], Rotation(*at))
            }
            Expr::Selector(selector) => cells.query_selector(self.selectors[*selector]),
            Expr::Negated(of) => -self.expression(of, cells),
            Expr::Sum(left, right) => self.expression(left, cells) + self.expression(right, cells),
            Expr::Product(left, right) => {
                self.expression(left, cells) * self.expression(right, cells)
            }
            Expr::Scaled(of, by) => self.expression(of, cells) * *by,
        }
    }
}
