//! Compiles a circuit's gates, lookups and permutation to programs over columns.

mod degrees;
mod polynomials;
mod sum;

use std::collections::BTreeMap;

use aureole_ir::{
    CheckedCircuit, ConstraintSystem, Expression, FieldElement, NodeIndex, Phases, Query, Trash,
};
use aureole_kernels::{Node, Program, ProgramBuilder, ScalarField};

use self::{polynomials::Polynomials, sum::Sum};
use crate::{
    Selectors,
    parts::Parts,
    quotient::{MemoryAllowance, Plan, Term, Terms},
    slots::Slots,
};

/// The places of the protocol's challenges among a program's parameters. The circuit's own challenges follow.
pub(crate) const THETA: usize = 0;
pub(crate) const BETA: usize = 1;
pub(crate) const GAMMA: usize = 2;
pub(crate) const Y: usize = 3;
pub(crate) const TAU: usize = 4;
pub(crate) const CIRCUIT_CHALLENGES: usize = 5;

/// All that a proof computes row by row.
#[derive(Debug)]
pub(crate) struct Programs<F> {
    /// For each lookup, its input and its table, each compressed to one column.
    pub(crate) lookups: Vec<Program<F>>,
    /// For each product, in the order of slots, the numerator and the denominator of its factors.
    pub(crate) products: Vec<Program<F>>,
    /// For each trash argument, its constraints compressed to one column.
    pub(crate) trash: Vec<Program<F>>,
    pub(crate) constraints: Constraints<F>,
    /// How many they are.
    pub(crate) constraint_count: usize,
}

/// All constraints, combined by powers of y.
#[derive(Debug)]
pub(crate) enum Constraints<F> {
    /// Each proof makes a plan for its number of witnesses.
    Planned(Terms<F>, MemoryAllowance),
    /// All proofs follow the plan that takes the least memory.
    Plain(Plan<F>),
}

struct Compiler<'a, F> {
    circuit: &'a CheckedCircuit,
    system: &'a ConstraintSystem,
    selectors: &'a Selectors,
    slots: &'a Slots,
    polynomials: &'a Polynomials<'a>,
    is_shared: &'a [bool],
    builder: ProgramBuilder<F>,
    built: Vec<Option<Node>>,
    /// The sum of the degrees that may still be tried in a shorter form. It bounds the time and the nodes for that.
    degrees_left: usize,
}

/// A constraint as `selector * body`. Constraints with the same selector are added first, and multiplied by it once.
type Constraint = (SelectorFactor, Body);

/// A column, or one of the [selectors](crate::selectors::SelectorColumn) that share it.
#[derive(Clone, Copy)]
struct SelectorFactor {
    column: Node,
    root: u64,
    sharers: u64,
}

/// Those of the circuit are built when their selector's turn comes, which keeps few values alive.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Body {
    Expression(NodeIndex),
    /// An expression without the selector among its factors.
    WithoutSelector(NodeIndex),
    Built(Node),
}

/// A constraint with its part.
type ConstraintInPart = (usize, Constraint);

impl From<Node> for SelectorFactor {
    fn from(column: Node) -> Self {
        Self {
            column,
            root: 1,
            sharers: 1,
        }
    }
}

/// Which of the circuit's challenges a constant stands for.
fn challenge_of(circuit: &CheckedCircuit, value: &FieldElement) -> Option<usize> {
    let challenge = Phases::placeholder_of(value).map(usize::from);
    challenge.filter(|index| *index < circuit.circuit().phases().challenges().len())
}

impl<F: ScalarField> Programs<F> {
    /// Without `allowance`, proofs follow the plain plan.
    pub(crate) fn new(
        circuit: &CheckedCircuit,
        selectors: &Selectors,
        slots: &Slots,
        allowance: Option<MemoryAllowance>,
    ) -> Self {
        let system = &circuit.circuit().constraint_system;
        let (polynomials, is_shared) =
            (Polynomials::new(circuit), sum::shared(&system.expressions));
        let compiler = || Compiler {
            circuit,
            system,
            selectors,
            slots,
            polynomials: &polynomials,
            is_shared: &is_shared,
            builder: ProgramBuilder::default(),
            built: vec![None; system.expressions.len()],
            degrees_left: system.expressions.len() / 2,
        };
        let compile = |outputs: &dyn Fn(&mut Compiler<'_, F>) -> [Node; 2]| {
            let mut compiler = compiler();
            let outputs = outputs(&mut compiler);
            compiler.builder.compile(&outputs)
        };
        let (sets, lookups) = (0..slots.permutation_products.len(), 0..system.lookups.len());
        let of_sets = sets.map(|set| compile(&|compiler| compiler.permutation_factors(set)));
        let of_lookups = lookups
            .clone()
            .map(|lookup| compile(&|compiler| compiler.lookup_factors(lookup)));
        let of_trash = |trash: &Trash| {
            let mut compiler = compiler();
            let output = compiler.compressed_trash(trash);
            compiler.builder.compile(&[output])
        };
        let (terms, constraint_count) = compiler().all_constraints(allowance.is_some());
        let constraints = match allowance {
            Some(allowance) => Constraints::Planned(terms, allowance),
            None => Constraints::Plain(terms.plain(circuit.shape().degree as usize - 1)),
        };
        Self {
            products: of_sets.chain(of_lookups).collect(),
            lookups: lookups
                .map(|lookup| compile(&|compiler| compiler.compressed(lookup)))
                .collect(),
            trash: circuit.circuit().trash().iter().map(of_trash).collect(),
            constraints,
            constraint_count,
        }
    }
}

impl<F: ScalarField> Compiler<'_, F> {
    fn all_constraints(mut self, by_degree: bool) -> (Terms<F>, usize) {
        let (system, parts) = (self.system, Parts::new(self.circuit));
        let mut constraints = Vec::new();
        let gates = self.circuit.circuit().plain_gates();
        for constraint in gates.iter().flat_map(|gate| &gate.constraints) {
            let part = parts.of_expression(constraint.expression);
            constraints.push((part, self.split(constraint.expression)));
        }
        self.permutation_constraints(&parts, &mut constraints);
        for (index, lookup) in system.lookups.iter().enumerate() {
            let part = parts.of_lookup(lookup);
            constraints.extend(self.lookup_constraints(index).map(|each| (part, each)));
        }
        for (slot, trash) in self.slots.trash.clone().zip(self.circuit.circuit().trash()) {
            let part = trash.constraints.iter().map(|it| parts.of_expression(*it));
            constraints.push((part.max().unwrap_or(0), self.trash_constraint(slot, &trash)));
        }

        // The verifier folds the constraints by Horner's rule, so the last one has the weight one.
        let (count, y) = (constraints.len(), self.builder.parameter(Y));
        let cosets = match by_degree {
            true => self.cosets(&constraints),
            false => vec![self.circuit.shape().degree as usize - 1; count],
        };
        let mut by_part: BTreeMap<usize, BTreeMap<usize, Sum>> = BTreeMap::new();
        let mut powers = vec![self.builder.constant(F::ONE)];
        let constraints = constraints.into_iter().zip(cosets).rev();
        for (power, ((part, (selector_factor, body)), cosets)) in constraints.enumerate() {
            let sum = by_part.entry(part).or_default().entry(cosets).or_default();
            sum.push(selector_factor, power, body);
            powers.push(self.builder.mul(powers[power], y));
        }
        let mut list = Vec::new();
        for (part, by_cosets) in by_part.into_values().enumerate() {
            for (cosets, sum) in by_cosets {
                let node = self.sum(sum, &powers);
                list.push(Term { node, part, cosets });
            }
        }
        let builder = self.builder;
        (Terms { builder, list }, count)
    }

    /// One of the circuit's constraints.
    fn split(&mut self, root: NodeIndex) -> Constraint {
        let Some(selector_factor) = self.selector_factor(root) else {
            return (self.builder.constant(F::ONE).into(), Body::Expression(root));
        };
        let body = match self.system.expressions[root as usize] {
            Expression::Product(a, b) if a == selector_factor => Body::Expression(b),
            Expression::Product(a, b) if b == selector_factor => Body::Expression(a),
            _ => Body::WithoutSelector(root),
        };
        match self.system.expressions[selector_factor as usize] {
            Expression::Selector(selector) => (self.place(selector), body),
            _ => (self.expression(selector_factor).into(), body),
        }
    }

    fn body(&mut self, body: Body) -> Node {
        match body {
            Body::Expression(node) => self.expression(node),
            Body::WithoutSelector(node) => self.without_selector(node),
            Body::Built(node) => node,
        }
    }

    /// A selector or fixed column that is a factor of the expression.
    fn selector_factor(&self, node: NodeIndex) -> Option<NodeIndex> {
        match self.system.expressions[node as usize] {
            Expression::Selector(_) | Expression::Fixed(_) => Some(node),
            Expression::Product(a, b) => {
                self.selector_factor(a).or_else(|| self.selector_factor(b))
            }
            _ => None,
        }
    }

    /// The expression without the factor that [`Compiler::selector_factor`] finds.
    fn without_selector(&mut self, node: NodeIndex) -> Node {
        match self.system.expressions[node as usize] {
            _ if self.selector_factor(node).is_none() => self.expression(node),
            Expression::Product(a, b) => {
                let (with, other) = if self.selector_factor(a).is_some() {
                    (a, b)
                } else {
                    (b, a)
                };
                let (rest, other) = (self.without_selector(with), self.expression(other));
                self.builder.mul(rest, other)
            }
            _ => self.builder.constant(F::ONE),
        }
    }

    /// The circuit's check bounds the depth of this recursion.
    fn expression(&mut self, index: NodeIndex) -> Node {
        let known = self.built[index as usize].or_else(|| self.shortened(index));
        if let Some(node) = known.or_else(|| self.series(index)) {
            return node;
        }
        let (system, slots) = (self.system, self.slots);
        let mut query = |first: usize, query: Query| {
            self.builder
                .cell(first + query.column as usize, query.rotation)
        };
        let node = match system.expressions[index as usize] {
            Expression::Fixed(index) => {
                query(slots.fixed.start, system.fixed_queries[index as usize])
            }
            Expression::Advice(index) => {
                query(slots.advice.start, system.advice_queries[index as usize])
            }
            Expression::Instance(index) => query(
                slots.instance.start,
                system.instance_queries[index as usize],
            ),
            Expression::Constant(value) => self.constant(value),
            Expression::Selector(selector) => self.selector(selector),
            Expression::Negated(a) => {
                let a = self.expression(a);
                self.builder.neg(a)
            }
            Expression::Sum(a, b) => {
                let (a, b) = (self.expression(a), self.expression(b));
                self.builder.add(a, b)
            }
            Expression::Product(a, b) => {
                let (a, b) = (self.expression(a), self.expression(b));
                self.builder.mul(a, b)
            }
            Expression::Scaled(a, factor) => {
                let (a, factor) = (
                    self.expression(a),
                    self.builder.constant(F::from_integer(factor.to_limbs())),
                );
                self.builder.mul(a, factor)
            }
        };
        self.built[index as usize] = Some(node);
        node
    }

    /// A polynomial in one value, if it has a form with fewer multiplications.
    #[inline(never)]
    fn shortened(&mut self, index: NodeIndex) -> Option<Node> {
        let form = self.polynomials.long(index)?;
        self.degrees_left = self.degrees_left.checked_sub(form.degree.into())?;
        let x = self.expression(form.variable?);
        let coefficients = self.polynomials.coefficients(index);
        let (node, products) = polynomials::evaluate(&mut self.builder, &coefficients, x);
        self.built[index as usize] = (products < form.products).then_some(node);
        self.built[index as usize]
    }

    /// A sum of powers, by Horner's rule.
    #[inline(never)]
    fn series(&mut self, index: NodeIndex) -> Option<Node> {
        let series = self.polynomials.series(index)?;
        let (x, mut sum) = (self.expression(series.x), self.builder.constant(F::ZERO));
        for next in series.coefficients.into_iter().chain([series.rest]) {
            let (higher, next) = (self.builder.mul(sum, x), self.expression(next));
            sum = self.builder.add(higher, next);
        }
        self.built[index as usize] = Some(sum);
        Some(sum)
    }

    fn constant(&mut self, value: FieldElement) -> Node {
        match challenge_of(self.circuit, &value) {
            Some(challenge) => self.builder.parameter(CIRCUIT_CHALLENGES + challenge),
            None => self.builder.constant(F::from_integer(value.to_limbs())),
        }
    }

    fn place(&mut self, selector: u32) -> SelectorFactor {
        let place = self.selectors.get(selector);
        let column = self.system.fixed_columns as usize + place.column;
        SelectorFactor {
            column: self.builder.cell(column, 0),
            root: place.root,
            sharers: place.sharers,
        }
    }

    /// The factors below the selector's root times those above it: selectors of one column share both products.
    fn selector(&mut self, selector: u32) -> Node {
        let place = self.place(selector);
        let (q, builder) = (place.column, &mut self.builder);
        let one = builder.constant(F::ONE);
        let mut times_root = |product: Node, root: u64| {
            let root = builder.constant(F::from(root));
            let factor = builder.sub(root, q);
            builder.mul(product, factor)
        };
        let below = (1..place.root).fold(q, &mut times_root);
        let above = (place.root + 1..=place.sharers).rev().fold(one, times_root);
        builder.mul(below, above)
    }

    /// Over the columns of one set: the products of `value + beta * identity + gamma` and of
    /// `value + beta * sigma + gamma`.
    fn permutation_factors(&mut self, set: usize) -> [Node; 2] {
        let (slots, builder) = (self.slots, &mut self.builder);
        let [beta, gamma] = [BETA, GAMMA].map(|challenge| builder.parameter(challenge));
        let mut products = [builder.constant(F::ONE); 2];
        for (index, column) in self
            .system
            .permutation
            .iter()
            .enumerate()
            .skip(set * slots.set_size)
            .take(slots.set_size)
        {
            let (value, delta) = (
                builder.cell(slots.of(*column), 0),
                builder.constant(F::DELTA.power(index)),
            );
            let shifted = builder.add(value, gamma);
            let labels = [
                (builder.mul(beta, delta), slots.x),
                (beta, slots.sigma.start + index),
            ];
            for (product, (weight, label)) in products.iter_mut().zip(labels) {
                let label = builder.cell(label, 0);
                let weighted = builder.mul(weight, label);
                let factor = builder.add(shifted, weighted);
                *product = builder.mul(*product, factor);
            }
        }
        products
    }

    /// A lookup's inputs and its table's columns, each folded with theta.
    fn compressed(&mut self, lookup: usize) -> [Node; 2] {
        let lookup = &self.system.lookups[lookup];
        let [inputs, mut table] = [&lookup.inputs, &lookup.computed_table]
            .map(|roots| Vec::from_iter(roots.iter().map(|root| self.expression(*root))));
        let builder = &mut self.builder;
        let columns = lookup.table.iter();
        table.extend(columns.map(|column| builder.cell(*column as usize, 0)));
        [inputs, table].map(|parts| self.folded(parts, THETA))
    }

    /// Horner's rule in a challenge.
    fn folded(&mut self, parts: Vec<Node>, challenge: usize) -> Node {
        let builder = &mut self.builder;
        let (zero, challenge) = (builder.constant(F::ZERO), builder.parameter(challenge));
        parts.into_iter().fold(zero, |sum, part| {
            let shifted = builder.mul(sum, challenge);
            builder.add(shifted, part)
        })
    }

    fn compressed_trash(&mut self, trash: &Trash) -> Node {
        let parts = trash.constraints.iter().map(|it| self.expression(*it));
        let parts = parts.collect();
        self.folded(parts, TAU)
    }

    /// `compressed - (1 - selector) * trash`, on all rows.
    fn trash_constraint(&mut self, slot: usize, trash: &Trash) -> Constraint {
        let (compressed, selector) = (
            self.compressed_trash(trash),
            self.expression(trash.selector),
        );
        let builder = &mut self.builder;
        let (one, column) = (builder.constant(F::ONE), builder.cell(slot, 0));
        let is_off = builder.sub(one, selector);
        let thrown_away = builder.mul(is_off, column);
        (
            one.into(),
            Body::Built(builder.sub(compressed, thrown_away)),
        )
    }

    /// `(input + beta) * (table + gamma)`, of the compressed columns and of the permuted ones.
    fn lookup_factors(&mut self, lookup: usize) -> [Node; 2] {
        let ([input, table, _], compressed) = (self.slots.lookup(lookup), self.compressed(lookup));
        let builder = &mut self.builder;
        let [beta, gamma] = [BETA, GAMMA].map(|challenge| builder.parameter(challenge));
        [compressed, [builder.cell(input, 0), builder.cell(table, 0)]].map(|[input, table]| {
            let (input, table) = (builder.add(input, beta), builder.add(table, gamma));
            builder.mul(input, table)
        })
    }

    /// A constraint on the rows where an indicator is one.
    fn on(&mut self, indicator: usize, body: Node) -> Constraint {
        (self.builder.cell(indicator, 0).into(), Body::Built(body))
    }

    fn starts_at_one(&mut self, product: usize) -> Constraint {
        let (one, z) = (self.builder.constant(F::ONE), self.builder.cell(product, 0));
        let body = self.builder.sub(one, z);
        self.on(self.slots.first_row, body)
    }

    fn ends_at_zero_or_one(&mut self, product: usize) -> Constraint {
        let z = self.builder.cell(product, 0);
        let squared = self.builder.mul(z, z);
        let body = self.builder.sub(squared, z);
        self.on(self.slots.last_row, body)
    }

    fn steps_by(&mut self, product: usize, [numerator, denominator]: [Node; 2]) -> Constraint {
        let builder = &mut self.builder;
        let (z, next) = (builder.cell(product, 0), builder.cell(product, 1));
        let (after, before) = (builder.mul(next, denominator), builder.mul(z, numerator));
        let body = builder.sub(after, before);
        self.on(self.slots.usable_rows, body)
    }

    fn permutation_constraints(&mut self, parts: &Parts, constraints: &mut Vec<ConstraintInPart>) {
        let products = self.slots.permutation_products.clone();
        if products.is_empty() {
            return;
        }
        let sets = self.system.permutation.chunks(self.slots.set_size);
        let parts: Vec<_> = sets.map(|set| parts.of_columns(set)).collect();
        constraints.extend([
            (parts[0], self.starts_at_one(products.start)),
            (
                parts[parts.len() - 1],
                self.ends_at_zero_or_one(products.end - 1),
            ),
        ]);
        let to_last_row = -self.circuit.shape().blinding_factors.cast_signed() - 1;
        for (set, product) in products.clone().enumerate().skip(1) {
            let (start, previous_end) = (
                self.builder.cell(product, 0),
                self.builder.cell(product - 1, to_last_row),
            );
            let body = self.builder.sub(start, previous_end);
            constraints.push((parts[set], self.on(self.slots.first_row, body)));
        }
        for (set, product) in products.enumerate() {
            let factors = self.permutation_factors(set);
            constraints.push((parts[set], self.steps_by(product, factors)));
        }
    }

    fn lookup_constraints(&mut self, lookup: usize) -> [Constraint; 5] {
        let ([input, table, product], factors) =
            (self.slots.lookup(lookup), self.lookup_factors(lookup));
        let builder = &mut self.builder;
        let (previous, input, table) = (
            builder.cell(input, -1),
            builder.cell(input, 0),
            builder.cell(table, 0),
        );
        let (from_table, from_previous) = (builder.sub(input, table), builder.sub(input, previous));
        let is_either = builder.mul(from_table, from_previous);
        [
            self.starts_at_one(product),
            self.ends_at_zero_or_one(product),
            self.steps_by(product, factors),
            self.on(self.slots.first_row, from_table),
            self.on(self.slots.usable_rows, is_either),
        ]
    }
}
