//! Checks that every witness of a circuit gives a witness of the R1CS, with the same public signals.
//!
//! Cells that the copies join are one variable. The [`Certificate`] writes each wire as a polynomial in these
//! variables, and each constraint of the R1CS as a sum of multiples of the gates' constraints. Both sides of each such
//! identity are evaluated at one random point. Different polynomials of a degree below 2^97 agree there with a
//! probability below 2^-156 (Schwartz-Zippel), so the identities hold, and satisfied gates satisfy the R1CS.

use aureole_ir::{
    CheckedCircuit, Circuit, ColumnKind, Expression, Field, FieldElement, NodeIndex, Phases, Query,
};

use crate::{Certificate, Combination, R1cs, Scalar, Term};

/// What the circuit was not shown to imply.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CheckError {
    /// A constraint of the R1CS, counted from 0.
    #[error("the circuit does not imply constraint {0} of the R1CS")]
    Constraint(u32),
    /// A public signal, counted from 0.
    #[error("the circuit does not bind public signal {0}")]
    PublicSignal(u32),
    /// The circuit has a part that this check gives no meaning to.
    #[error("the circuit has {0}")]
    Circuit(&'static str),
    /// The certificate breaks its own rules.
    #[error("the certificate has {0}")]
    Certificate(&'static str),
    /// There is no random point.
    #[error("the system gave no random numbers: {0}")]
    Random(getrandom::Error),
}

/// The circuit's cells at a random point.
struct Point<'a, F> {
    circuit: &'a Circuit,
    rows: usize,
    /// The advice columns and then the instance column, one after another.
    variables: Vec<F>,
    /// The fixed columns, one after another. `None` is an unassigned cell, which is zero.
    fixed: Vec<Option<&'a FieldElement>>,
}

/// A polynomial's value at the point, and a bound on its degree.
#[derive(Clone, Copy, Default)]
struct Value<F> {
    at_point: F,
    degree: u64,
}

/// Checks a circuit against the R1CS that it was translated from.
///
/// # Errors
/// The first thing that the circuit was not shown to imply.
///
/// # Panics
/// If the certificate names more wires or facts than it announces.
pub fn check(
    r1cs: &R1cs,
    circuit: &CheckedCircuit,
    certificate: &Certificate,
) -> Result<(), CheckError> {
    match r1cs.field {
        Field::Bls12381Scalar => check_over::<bls12_381::Scalar>(r1cs, circuit, certificate),
        _ => check_over::<aureole_bn254::Fr>(r1cs, circuit, certificate),
    }
}

fn check_over<F: Scalar>(
    r1cs: &R1cs,
    circuit: &CheckedCircuit,
    certificate: &Certificate,
) -> Result<(), CheckError> {
    let point = Point::<F>::draw(circuit, r1cs.public_signals())?;
    let cell = |column, row| point.variables[column as usize * point.rows + row as usize];
    let wires = read_wires(&cell, r1cs, certificate)?;
    let facts = facts(&point, circuit.shape().rows_usable, &wires, certificate)?;

    for signal in 0..r1cs.public_signals() {
        let fact = certificate.public_facts.get(signal as usize);
        let difference = wires[1 + signal as usize].at_point - point.instance(signal as usize);
        if fact.map(|&fact| facts[fact as usize]) != Some(difference) {
            return Err(CheckError::PublicSignal(signal));
        }
    }
    let value = |combination: Combination<'_>| -> F {
        let terms = combination.terms();
        terms
            .map(|(wire, coefficient)| F::of(&coefficient) * wires[wire as usize].at_point)
            .sum()
    };
    for (index, [a, b, c]) in (0..).zip(r1cs.constraints()) {
        let fact = facts.get(index as usize).copied().unwrap_or_default();
        if fact != value(a) * value(b) - value(c) {
            return Err(CheckError::Constraint(index));
        }
    }
    Ok(())
}

/// The witness of the R1CS that a witness of the circuit gives. `cell` takes an advice column and a row.
///
/// # Errors
/// If the certificate breaks its own rules.
pub fn wires(
    r1cs: &R1cs,
    certificate: &Certificate,
    cell: &dyn Fn(u32, u32) -> FieldElement,
) -> Result<Vec<FieldElement>, CheckError> {
    match r1cs.field {
        Field::Bls12381Scalar => wires_over::<bls12_381::Scalar>(r1cs, certificate, cell),
        _ => wires_over::<aureole_bn254::Fr>(r1cs, certificate, cell),
    }
}

fn wires_over<F: Scalar>(
    r1cs: &R1cs,
    certificate: &Certificate,
    cell: &dyn Fn(u32, u32) -> FieldElement,
) -> Result<Vec<FieldElement>, CheckError> {
    let wires = read_wires(&|column, row| F::of(&cell(column, row)), r1cs, certificate)?;
    let own = wires.iter().take(r1cs.wires() as usize);
    Ok(own.map(|wire| wire.at_point.element()).collect())
}

/// Reads the wires from the cells. Any way to do so is sound, as long as wire 0 is one.
fn read_wires<F: Scalar>(
    value: &dyn Fn(u32, u32) -> F,
    r1cs: &R1cs,
    certificate: &Certificate,
) -> Result<Vec<Value<F>>, CheckError> {
    let mut wires = vec![Value::default(); certificate.wires.max(r1cs.wires()) as usize];
    wires[0].at_point = F::ONE;
    let changeable = |wire: u32| match wire {
        0 => Err(CheckError::Certificate(
            "another value for the constant one",
        )),
        _ => Ok(wire as usize),
    };
    for (wire, cell) in &certificate.cells {
        wires[changeable(*wire)?] = Value {
            at_point: value(cell.column, cell.row),
            degree: 1,
        };
    }
    for (wire, terms) in &certificate.solutions {
        wires[changeable(*wire)?] = evaluate(terms, &wires)?;
    }
    Ok(wires)
}

fn facts<F: Scalar>(
    point: &Point<'_, F>,
    usable_rows: u32,
    wires: &[Value<F>],
    certificate: &Certificate,
) -> Result<Vec<F>, CheckError> {
    let gates = &point.circuit.constraint_system.gates;
    let constraints = Vec::from_iter(gates.iter().flat_map(|gate| &gate.constraints));
    let mut facts = vec![F::ZERO; certificate.facts as usize];
    for source in &certificate.sources {
        let constraint = constraints.get(source.constraint as usize);
        let constraint = constraint.ok_or(CheckError::Certificate("an unknown constraint"))?;
        if source.rows.end > usable_rows {
            return Err(CheckError::Certificate("a row that blinds the proof"));
        }
        let rows = source.rows.clone();
        let sum: F = rows
            .map(|row| point.evaluate(constraint.expression, row))
            .sum();
        facts[source.fact as usize] = sum * F::of(&source.factor);
    }
    // Each step adds less than 2^64 to a fact's degree.
    if u32::try_from(certificate.steps.len()).is_err() {
        return Err(CheckError::Certificate("too many steps"));
    }
    for step in &certificate.steps {
        let multiple = facts[step.other as usize] * evaluate(&step.factor, wires)?.at_point;
        facts[step.fact as usize] -= multiple;
    }
    Ok(facts)
}

fn evaluate<F: Scalar>(terms: &[Term], wires: &[Value<F>]) -> Result<Value<F>, CheckError> {
    let mut sum = Value::<F>::default();
    for term in terms {
        let mut product = F::of(&term.coefficient);
        let mut degree = 0_u64;
        for &wire in term.wires.iter().filter(|&&wire| wire != 0) {
            product *= wires[wire as usize].at_point;
            let raised = degree.checked_add(wires[wire as usize].degree);
            degree = raised.ok_or(CheckError::Certificate("a degree of 2^64"))?;
        }
        sum.at_point += product;
        sum.degree = sum.degree.max(degree);
    }
    Ok(sum)
}

impl<'a, F: Scalar> Point<'a, F> {
    fn draw(checked: &'a CheckedCircuit, public_signals: u32) -> Result<Self, CheckError> {
        let circuit = checked.circuit();
        let system = &circuit.constraint_system;
        // A challenge would stand in the expressions as a constant.
        if circuit.field != F::FIELD || circuit.phases() != Phases::ONE {
            return Err(CheckError::Circuit("another field, or challenges"));
        }
        if !system.selectors.is_empty() || !circuit.layout.fixed_fills.is_empty() {
            return Err(CheckError::Circuit("selectors or filled columns"));
        }
        let lengths = &checked.shape().instance_lengths;
        if lengths.len() > 1 || lengths.iter().sum::<u32>() != public_signals {
            return Err(CheckError::Circuit("another number of public signals"));
        }

        let rows = checked.shape().rows as usize;
        let advice_cells = system.advice_columns as usize * rows;
        let mut variables = random_elements(advice_cells + public_signals as usize)?;
        // A verifier takes the instance cells after the public signals as zero.
        variables.resize(advice_cells + rows, F::ZERO);
        let mut classes = Classes(Vec::from_iter(0..advice_cells));
        for copy in &circuit.layout.copies {
            let left = system.permutation[copy.left_column as usize];
            let right = system.permutation[copy.right_column as usize];
            // To ignore any other copy can only make the check fail.
            if left.kind == ColumnKind::Advice && right.kind == ColumnKind::Advice {
                classes.join(
                    left.index as usize * rows + copy.left_row as usize,
                    right.index as usize * rows + copy.right_row as usize,
                );
            }
        }
        for cell in 0..advice_cells {
            variables[cell] = variables[classes.root(cell)];
        }
        let mut fixed = vec![None; system.fixed_columns as usize * rows];
        for cell in &circuit.layout.fixed_cells {
            fixed[cell.column as usize * rows + cell.row as usize] = Some(&cell.value);
        }
        Ok(Self {
            circuit,
            rows,
            variables,
            fixed,
        })
    }

    fn instance(&self, row: usize) -> F {
        self.variables[self.variables.len() - self.rows + row]
    }

    fn evaluate(&self, node: NodeIndex, row: u32) -> F {
        let system = &self.circuit.constraint_system;
        let cell = |query: Query| {
            let rotated = (i64::from(row) + i64::from(query.rotation)).rem_euclid(self.rows as i64);
            query.column as usize * self.rows + rotated as usize
        };
        match system.expressions[node as usize] {
            Expression::Constant(value) => F::of(&value),
            Expression::Selector(_) => unreachable!("`draw` has refused selectors"),
            Expression::Fixed(query) => {
                self.fixed[cell(system.fixed_queries[query as usize])].map_or(F::ZERO, F::of)
            }
            Expression::Advice(query) => {
                self.variables[cell(system.advice_queries[query as usize])]
            }
            Expression::Instance(query) => {
                self.instance(cell(system.instance_queries[query as usize]))
            }
            Expression::Negated(inner) => -self.evaluate(inner, row),
            Expression::Sum(left, right) => self.evaluate(left, row) + self.evaluate(right, row),
            Expression::Product(left, right) => match self.evaluate(left, row) {
                // Most coefficients of a row are zero.
                zero if zero == F::ZERO => zero,
                left => left * self.evaluate(right, row),
            },
            Expression::Scaled(inner, factor) => self.evaluate(inner, row) * F::of(&factor),
        }
    }
}

/// For each cell another one of its class, or itself if it stands for the class (union-find).
struct Classes(Vec<usize>);

impl Classes {
    fn root(&mut self, mut cell: usize) -> usize {
        while self.0[cell] != cell {
            self.0[cell] = self.0[self.0[cell]];
            cell = self.0[cell];
        }
        cell
    }

    fn join(&mut self, left: usize, right: usize) {
        let left = self.root(left);
        self.0[left] = self.root(right);
    }
}

/// Each is one of 2^253 elements.
fn random_elements<F: Scalar>(count: usize) -> Result<Vec<F>, CheckError> {
    let mut bytes = vec![[0; 32]; count];
    getrandom::fill(bytes.as_flattened_mut()).map_err(CheckError::Random)?;
    let below_modulus = |mut bytes: [u8; 32]| {
        bytes[31] &= 0x1f;
        F::of(&FieldElement(bytes))
    };
    Ok(bytes.into_iter().map(below_modulus).collect())
}
