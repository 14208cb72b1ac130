//! The verifier of `midnight-proofs` 0.8 as a contract, on the precompiled contracts of EIP-2537.
//!
//! No upstream wrote this one. It follows stock's `prepare` step by step, for the circuits that `kzg-bls12-381` takes.
//! Tests compare both on damaged proofs, and drop each of its statements in turn.
//!
//! Every point of a proof goes through one call of G1MSM, which checks its encoding, its curve and its subgroup. So the
//! code checks only the length and the scalars. It must never pass such a point to G1ADD, which skips the subgroup.

mod code;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use aureole_ir::{CheckedCircuit, Expression, Query};
use halo2_axiom::halo2curves::{
    ff::{Field as _, PrimeField as _},
    group::prime::PrimeCurveAffine as _,
};
use midnight_curves_03::{Fq, G1Affine};

use self::code::{Code, Point, Value};
use super::{Assembled, assemble, cost::Cost, yul::Program};
use crate::{
    Error,
    bls12_381::{Key, element, last_row, point_sets, products, proof_bytes},
    proof::SCALAR_BYTES,
};

/// What a proof has for one witness.
#[derive(Default)]
struct Witness {
    /// Its public inputs, as bytes of the calldata.
    inputs: std::ops::Range<usize>,
    advice: Vec<Point>,
    products: Vec<Point>,
    /// The claimed value of each query of advice.
    at_advice: Vec<Value>,
    /// Those of each product: on this row, on the next, and for all but the last product where it ends.
    at_products: Vec<Vec<Value>>,
}

/// A proof and its challenges, by their names in halo2.
struct Proof {
    witnesses: Vec<Witness>,
    beta: Value,
    gamma: Value,
    mask: Point,
    y: Value,
    pieces: Vec<Point>,
    x: Value,
    at_fixed: Vec<Value>,
    at_mask: Value,
    at_sigma: Vec<Value>,
    x1: Value,
    x2: Value,
    f: Point,
    x3: Value,
    /// The claimed value of each set's folded polynomial.
    at_x3: Vec<Value>,
    x4: Value,
    /// The commitment that proves the last evaluation.
    pi: Point,
}

/// The values at x and x3 that need a division.
struct Quotients {
    x_to_the_n: Value,
    over_x: Value,
    /// `1 / (x^n - 1)`
    over_vanishing: Value,
    /// Lagrange's polynomials of the first row, and of the rows from the last usable one on.
    lagrange: BTreeMap<i32, Value>,
    /// For each rotation i, `1 / (x3 - omega^i x)`.
    over_gap: BTreeMap<i32, Value>,
    /// The instance column of each witness.
    instances: Vec<Value>,
}

/// A polynomial as multiples of commitments, and its claimed value at each rotation.
struct Opened(Vec<(Value, Point)>, BTreeMap<i32, Value>);

struct Generator<'a> {
    circuit: &'a CheckedCircuit,
    key: &'a Key,
    code: Code,
}

/// The verifier for proofs of so many witnesses.
pub(super) fn verifier(
    circuit: &CheckedCircuit,
    key: &Key,
    witnesses: u32,
) -> Result<Assembled, Error> {
    let inputs: u32 = circuit.shape().instance_lengths.iter().sum();
    let calldata_bytes =
        u64::from(witnesses * inputs) * SCALAR_BYTES + proof_bytes(circuit, witnesses);
    let code = Code::new(calldata_bytes as usize, witnesses as usize);
    let mut generator = Generator { circuit, key, code };

    let proof = generator.read(witnesses, inputs as usize);
    let quotients = generator.divide(&proof);
    let opened = generator.opened(&proof, &quotients);
    let terms = generator.fold(&proof, &quotients, &opened);
    let (source, further_gas) = generator.code.finish(&terms, &proof.pi, key.g2);

    let gas = Cost::of(&source, calldata_bytes, 0, 0).gas + further_gas;
    let program = Program {
        code: source,
        table: Vec::new(),
    };
    Ok(Assembled {
        bytecode: assemble::bytecode(&program).ok_or(Error::Contract)?,
        program,
        calldata_bytes,
        gas,
    })
}

impl Generator<'_> {
    /// The root of unity of a row, which may be counted from the end.
    fn omega(&self, row: i32) -> Fq {
        let k = self.circuit.shape().k;
        let omega = Fq::ROOT_OF_UNITY.pow_vartime([1_u64 << (Fq::S - k)]);
        omega.pow_vartime([row.rem_euclid(1 << k) as u64])
    }

    /// Reads the calldata, and draws each challenge after what it tests.
    fn read(&mut self, count: u32, inputs: usize) -> Proof {
        let (shape, code) = (self.circuit.shape(), &mut self.code);
        let products = products(shape);
        let mut witnesses = Vec::from_iter((0..count).map(|_| Witness::default()));
        code.hash(self.key.hash());
        for witness in witnesses.iter_mut().filter(|_| shape.instance_columns > 0) {
            code.hash(Fq::from(inputs as u64));
            witness.inputs = code.scalar_bytes(inputs);
        }
        witnesses
            .iter_mut()
            .for_each(|it| it.advice = code.points(shape.advice_columns));
        // The first is for lookups.
        let [_, beta, gamma] = [(); 3].map(|()| code.challenge());
        witnesses
            .iter_mut()
            .for_each(|it| it.products = code.points(products));
        // This one is for trash arguments.
        code.challenge();
        let (mask, y) = (code.point(), code.challenge());
        let (pieces, x) = (code.points(shape.degree - 1), code.challenge());

        let each = shape.advice_queries + 3 * products - 1;
        let all = count * each + shape.fixed_queries + 1 + shape.permutation_columns;
        let mut values = code.scalars(all as usize).into_iter();
        let mut next = |count: u32| Vec::from_iter(values.by_ref().take(count as usize));
        witnesses
            .iter_mut()
            .for_each(|it| it.at_advice = next(shape.advice_queries));
        let (at_fixed, at_mask) = (next(shape.fixed_queries), next(1).remove(0));
        let at_sigma = next(shape.permutation_columns);
        for witness in &mut witnesses {
            witness.at_products =
                Vec::from_iter((1..=products).map(|it| next(2 + u32::from(it < products))));
        }
        // The fields are evaluated in this order.
        Proof {
            x1: code.challenge(),
            x2: code.challenge(),
            f: code.point(),
            x3: code.challenge(),
            at_x3: code.scalars(point_sets(self.circuit).len()),
            x4: code.challenge(),
            pi: code.point(),
            witnesses,
            beta,
            gamma,
            mask,
            y,
            pieces,
            x,
            at_fixed,
            at_mask,
            at_sigma,
        }
    }

    /// One inversion serves all denominators.
    fn divide(&mut self, proof: &Proof) -> Quotients {
        let (shape, x) = (self.circuit.shape(), &proof.x);
        let rows = Vec::from_iter((last_row(shape)..=0).map(|row| (row, self.omega(row))));
        let rotations = BTreeSet::from_iter(point_sets(self.circuit).into_iter().flatten());
        let rotations = Vec::from_iter(rotations.into_iter().map(|it| (it, self.omega(it))));
        let (step, code) = (self.omega(-1), &mut self.code);
        let over_n = Fq::TWO_INV.pow_vartime([u64::from(shape.k)]);

        let x_to_the_n = (0..shape.k).fold(x.clone(), |power, _| code.mul(&power, &power));
        let vanishing = code.sub(&x_to_the_n, &Value::one());
        let sums = Vec::from_iter(
            proof
                .witnesses
                .iter()
                .map(|it| code.sum_of_fractions(&it.inputs, x, step)),
        );
        let mut divisors = vec![x.clone(), vanishing.clone()];
        divisors.extend(
            rows.iter()
                .map(|(_, omega)| code.add(x, &Value::of(-*omega))),
        );
        divisors.extend(
            rotations
                .iter()
                .map(|(_, omega)| code.mul_add(x, &Value::of(-*omega), &proof.x3)),
        );
        divisors.extend(sums.iter().map(|[_, denominator]| denominator.clone()));
        let mut inverses = code.inverses(&divisors).into_iter();
        let mut next = || inverses.next().unwrap_or_default();

        let (over_x, over_vanishing) = (next(), next());
        // Lagrange's polynomial of a root w is (x^n - 1) / n * w / (x - w).
        let factor = code.mul(&vanishing, &Value::of(over_n));
        let lagrange = rows.iter().map(|(row, omega)| {
            let numerator = code.mul(&factor, &Value::of(*omega));
            (*row, code.mul(&numerator, &next()))
        });
        let lagrange = lagrange.collect();
        let over_gap = rotations
            .iter()
            .map(|(rotation, _)| (*rotation, next()))
            .collect();
        let instances = sums.iter().map(|[numerator, _]| {
            let sum = code.mul(numerator, &next());
            code.mul(&sum, &factor)
        });
        Quotients {
            instances: instances.collect(),
            x_to_the_n,
            over_x,
            over_vanishing,
            lagrange,
            over_gap,
        }
    }

    /// The value of each constraint of the gates.
    fn gates(&mut self, proof: &Proof, witness: &Witness, instance: &Value) -> Vec<Value> {
        let (system, code) = (&self.circuit.circuit().constraint_system, &mut self.code);
        let mut nodes: Vec<Value> = Vec::new();
        for node in &system.expressions {
            let at = |node: u32| &nodes[node as usize];
            nodes.push(match *node {
                Expression::Constant(value) => Value::of(element(&value)),
                Expression::Advice(query) => witness.at_advice[query as usize].clone(),
                Expression::Fixed(query) => proof.at_fixed[query as usize].clone(),
                Expression::Instance(_) => instance.clone(),
                Expression::Negated(a) => code.sub(&Value::default(), at(a)),
                Expression::Sum(a, b) => code.add(at(a), at(b)),
                Expression::Product(a, b) => code.mul(at(a), at(b)),
                Expression::Scaled(a, by) => code.mul(at(a), &Value::of(element(&by))),
                Expression::Selector(_) => {
                    unreachable!("the circuit's check has refused selectors")
                }
            });
        }
        let constraints = system.gates.iter().flat_map(|gate| &gate.constraints);
        constraints
            .map(|it| nodes[it.expression as usize].clone())
            .collect()
    }

    /// The value of each constraint of the permutation argument.
    fn permutation(
        &mut self,
        proof: &Proof,
        witness: &Witness,
        lagrange: &BTreeMap<i32, Value>,
    ) -> Vec<Value> {
        let (shape, code) = (self.circuit.shape(), &mut self.code);
        let (system, products) = (
            &self.circuit.circuit().constraint_system,
            &witness.at_products,
        );
        let (one, last) = (Value::one(), last_row(shape));

        // The first product begins with 1, the last ends with 0 or 1, and each other begins where the one before ends.
        let end = &products[products.len() - 1][0];
        let squared = code.mul(end, end);
        let mut in_one_row = vec![
            (code.sub(&one, &products[0][0]), 0),
            (code.sub(&squared, end), last),
        ];
        in_one_row.extend(
            products
                .windows(2)
                .map(|pair| (code.sub(&pair[1][0], &pair[0][2]), 0)),
        );
        let mut terms = Vec::from_iter(
            in_one_row
                .iter()
                .map(|(value, row)| code.mul(value, &lagrange[row])),
        );

        let on_usable_rows = (last..0).fold(one, |rest, row| code.sub(&rest, &lagrange[&row]));
        let mut label = code.mul(&proof.beta, &proof.x);
        let mut columns = system.permutation.iter().zip(&proof.at_sigma);
        for product in products {
            let (mut left, mut right) = (product[1].clone(), product[0].clone());
            for (column, sigma) in columns.by_ref().take(shape.degree as usize - 2) {
                let mut queries = system.advice_queries.iter().zip(&witness.at_advice);
                let Some((_, cell)) =
                    queries.find(|(it, _)| (it.column, it.rotation) == (column.index, 0))
                else {
                    unreachable!("the circuit's check demands this query");
                };
                let cell = code.add(cell, &proof.gamma);
                let factors = [
                    code.mul_add(&proof.beta, sigma, &cell),
                    code.add(&label, &cell),
                ];
                (left, right) = (code.mul(&left, &factors[0]), code.mul(&right, &factors[1]));
                label = code.mul(&label, &Value::of(Fq::DELTA));
            }
            let difference = code.sub(&left, &right);
            terms.push(code.mul(&difference, &on_usable_rows));
        }
        terms
    }

    /// All polynomials in stock's order. The quotient's value is the one that the constraints give.
    fn opened(&mut self, proof: &Proof, quotients: &Quotients) -> Vec<Opened> {
        let (shape, system) = (
            self.circuit.shape(),
            &self.circuit.circuit().constraint_system,
        );
        let (mut opened, mut constraints) = (Vec::new(), Vec::new());
        for (witness, instance) in proof.witnesses.iter().zip(&quotients.instances) {
            constraints.extend(self.gates(proof, witness, instance));
            constraints.extend(self.permutation(proof, witness, &quotients.lagrange));
            opened.extend(Opened::columns(
                &system.advice_queries,
                &witness.at_advice,
                &witness.advice,
            ));
            for (point, values) in witness.products.iter().zip(&witness.at_products) {
                opened.push(Opened::of(
                    point,
                    [0, 1, last_row(shape)].into_iter().zip(values),
                ));
            }
        }
        let of_key = Vec::from_iter(self.key.points().into_iter().map(Point::Constant));
        let (fixed, sigma) = of_key.split_at(shape.fixed_columns as usize);
        opened.extend(Opened::columns(
            &system.fixed_queries,
            &proof.at_fixed,
            fixed,
        ));
        opened.extend(
            sigma
                .iter()
                .zip(&proof.at_sigma)
                .map(|(point, value)| Opened::of(point, [(0, value)])),
        );

        let code = &mut self.code;
        let sum = code.horner(constraints.iter(), &proof.y);
        // Each piece has n - 1 coefficients.
        let step = code.mul(&quotients.x_to_the_n, &quotients.over_x);
        let pieces = code
            .powers(Value::one(), &step, proof.pieces.len())
            .into_iter()
            .zip(proof.pieces.clone());
        let value = code.mul(&sum, &quotients.over_vanishing);
        opened.push(Opened(pieces.collect(), [(0, value)].into()));
        opened.push(Opened::of(&proof.mask, [(0, &proof.at_mask)]));
        opened
    }

    /// The multipoint opening. Returns the multiples of points whose sum must be the secret times pi.
    ///
    /// x1 folds the polynomials of each set of points p to q. With Z zero on those points, f(x3) adds for each set
    ///
    /// ```text
    /// q(x3) / Z(x3) - sum_p q(p) / (Z'(p) (x3 - p))
    /// ```
    fn fold(
        &mut self,
        proof: &Proof,
        quotients: &Quotients,
        opened: &[Opened],
    ) -> Vec<(Value, Point)> {
        // The smallest sets come first, and equally large ones as they first appear.
        let mut sets = Vec::from_iter(opened.iter().map(|it| Vec::from_iter(it.1.keys().copied())));
        let mut seen = BTreeSet::new();
        sets.retain(|set| seen.insert(set.clone()));
        sets.sort_by_key(Vec::len);
        debug_assert_eq!(sets.len(), proof.at_x3.len());

        let powers_of_x4 = self.code.powers(Value::one(), &proof.x4, sets.len() + 1);
        let (mut terms, mut parts_of_f) = (Vec::new(), Vec::new());
        for ((set, at_x3), power) in sets.iter().zip(&proof.at_x3).zip(&powers_of_x4) {
            let members = Vec::from_iter(opened.iter().filter(|it| it.1.keys().eq(set)));
            let weights = self.code.powers(power.clone(), &proof.x1, members.len());
            for (member, weight) in members.iter().zip(&weights) {
                terms.extend(
                    member
                        .0
                        .iter()
                        .map(|(factor, point)| (self.code.mul(factor, weight), point.clone())),
                );
            }
            let gaps = set.iter().map(|rotation| &quotients.over_gap[rotation]);
            let mut part = gaps.fold(at_x3.clone(), |part, gap| self.code.mul(&part, gap));
            // Z'(p) is a constant times x to the power of the set's other points.
            let over_power = set[1..]
                .iter()
                .fold(Value::one(), |it, _| self.code.mul(&it, &quotients.over_x));
            for rotation in set {
                let others = set.iter().filter(|other| *other != rotation);
                let slope: Fq = others
                    .map(|other| self.omega(*rotation) - self.omega(*other))
                    .product();
                let code = &mut self.code;
                let folded = code.horner(members.iter().rev().map(|it| &it.1[rotation]), &proof.x1);
                let factors = [&over_power, &quotients.over_gap[rotation]];
                let divided = factors
                    .into_iter()
                    .fold(folded, |product, it| code.mul(&product, it));
                part = code.mul_add(
                    &divided,
                    &Value::of(-slope.invert().unwrap_or(Fq::ZERO)),
                    &part,
                );
            }
            parts_of_f.push(part);
        }
        let at_f = self.code.horner(parts_of_f.iter().rev(), &proof.x2);
        let value = self
            .code
            .horner(proof.at_x3.iter().chain([&at_f]).rev(), &proof.x4);
        terms.extend([
            (powers_of_x4[sets.len()].clone(), proof.f.clone()),
            (proof.x3.clone(), proof.pi.clone()),
            (value, Point::Constant(-G1Affine::generator())),
        ]);
        terms
    }
}

impl Opened {
    fn of<'a>(point: &Point, values: impl IntoIterator<Item = (i32, &'a Value)>) -> Self {
        let values = values.into_iter().map(|(at, value)| (at, value.clone()));
        Self(vec![(Value::one(), point.clone())], values.collect())
    }

    /// The columns in the order of their first queries.
    fn columns(queries: &[Query], values: &[Value], points: &[Point]) -> Vec<Self> {
        let mut seen = BTreeSet::new();
        let firsts = queries.iter().filter(|query| seen.insert(query.column));
        let column = |first: &Query| {
            let own = queries
                .iter()
                .zip(values)
                .filter(|(it, _)| it.column == first.column);
            Self::of(
                &points[first.column as usize],
                own.map(|(it, value)| (it.rotation, value)),
            )
        };
        firsts.map(column).collect()
    }
}
