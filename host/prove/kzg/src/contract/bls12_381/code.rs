//! Writes straight-line Yul: arithmetic in the scalar field, the transcript, and the calls of the chain's functions.
//!
//! Memory begins with the bytes that are hashed next. Each computed value then gets a word of its own, and the input of
//! the chain's functions comes last. No word is used twice, so one that was not written is zero.

use std::{collections::BTreeSet, fmt, ops::Range};

use halo2_axiom::halo2curves::ff::{Field as _, PrimeField as _};
use midnight_curves_03::{Bls12, Fq, G1Affine, G2Affine};

use crate::{
    bls12_381::{POINT_BYTES, write_point},
    params::Pairing as _,
};

const WORD: usize = 32;
const COORDINATE_BYTES: usize = POINT_BYTES / 2;

/// The chain takes each coordinate after 16 zeros.
const PADDED_COORDINATE: usize = 2 * WORD;
const PADDED_POINT: usize = 2 * PADDED_COORDINATE;

/// G1MSM takes all the gas that it is given if it refuses a point. So it gets only this much for each, which is about
/// twice its price for a usual proof, and a quarter more than its price without a discount.
const MSM_GAS_MAX: usize = 15_000;

/// The price of a point in G1MSM, and the thousandths of it that are due for 8, 16, 32, 64 and 128 or more points.
const MSM_GAS: u64 = 12_000;
const MSM_DISCOUNTS: [u64; 5] = [728, 677, 627, 576, 519];

/// Gas of a turn of the loop that checks scalars, and of the one that sums public inputs.
const CHECK_TURN_GAS: u64 = 89;
const SUM_TURN_GAS: u64 = 161;

/// A scalar below the modulus. The default is zero.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Value {
    Constant(Fq),
    Calldata(usize),
    Memory(usize),
}

#[derive(Clone, Debug)]
pub(super) enum Point {
    Constant(G1Affine),
    Calldata(usize),
}

/// A statement, with the words of memory that it reads.
struct Line {
    text: String,
    /// The word that it computes. Such a line is left out if no other reads that word.
    computes: Option<usize>,
    reads: Vec<Value>,
}

pub(super) struct Code {
    lines: Vec<Line>,
    /// Bytes of the calldata that were read, and that were also copied for the next hash.
    read: usize,
    copied: usize,
    /// Bytes of memory that the next hash covers so far.
    to_hash: usize,
    /// The first unused word.
    free: usize,
    /// Gas that the source does not show.
    gas: u64,
}

// === impl Value ===

impl Value {
    pub(super) const fn of(constant: Fq) -> Self {
        Self::Constant(constant)
    }

    pub(super) const fn one() -> Self {
        Self::Constant(Fq::ONE)
    }
}

impl Default for Value {
    fn default() -> Self {
        Self::Constant(Fq::ZERO)
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Constant(value) => f.write_str(&number(&value.to_bytes_be())),
            Self::Calldata(at) => write!(f, "calldataload({at})"),
            Self::Memory(at) => write!(f, "mload({at})"),
        }
    }
}

fn number(big_endian: &[u8]) -> String {
    format!("0x{:0>1}", hex::encode(big_endian).trim_start_matches('0'))
}

// === impl Code ===

impl Code {
    /// Begins a verifier that takes calls of one length, without ether.
    pub(super) fn new(calldata_bytes: usize, witnesses: usize) -> Self {
        let mut code = Self {
            lines: Vec::new(),
            read: 0,
            copied: 0,
            to_hash: 0,
            // A hash covers at most the calldata, the key's hash, and the number of each witness's inputs.
            free: calldata_bytes + WORD * (1 + witnesses),
            gas: 0,
        };
        code.line(format!("let r := {}", Fq::MODULUS), []);
        code.require("iszero(callvalue())", []);
        code.require(&format!("eq(calldatasize(), {calldata_bytes})"), []);
        code
    }

    fn line<const N: usize>(&mut self, text: String, reads: [&Value; N]) {
        self.lines.push(Line {
            text,
            computes: None,
            reads: reads.map(Value::clone).into(),
        });
    }

    fn require<const N: usize>(&mut self, condition: &str, reads: [&Value; N]) {
        self.line(format!("if iszero({condition}) {{ revert(0, 0) }}"), reads);
    }

    /// Returns the address of so many unused bytes.
    fn reserve(&mut self, bytes: usize) -> usize {
        self.free += bytes;
        self.free - bytes
    }

    fn compute<const N: usize>(&mut self, expression: &str, reads: [&Value; N]) -> Value {
        let at = self.reserve(WORD);
        self.lines.push(Line {
            text: format!("mstore({at}, {expression})"),
            computes: Some(at),
            reads: reads.map(Value::clone).into(),
        });
        Value::Memory(at)
    }

    // The transcript.

    fn copy_for_hash(&mut self) {
        let (to, from, bytes) = (self.to_hash, self.copied, self.read - self.copied);
        if bytes > 0 {
            self.line(format!("calldatacopy({to}, {from}, {bytes})"), []);
        }
        (self.to_hash, self.copied) = (to + bytes, self.read);
        self.gas += 3 * (bytes / WORD) as u64;
    }

    /// Hashes a scalar that the calldata does not have.
    pub(super) fn hash(&mut self, constant: Fq) {
        self.copy_for_hash();
        self.line(
            format!("mstore({}, {})", self.to_hash, Value::of(constant)),
            [],
        );
        self.to_hash += WORD;
    }

    pub(super) fn challenge(&mut self) -> Value {
        self.copy_for_hash();
        self.line(format!("mstore(0, keccak256(0, {}))", self.to_hash), []);
        self.gas += 6 * (self.to_hash / WORD) as u64;
        self.to_hash = WORD;
        self.compute("mod(mload(0), r)", [])
    }

    /// Reads scalars, and refuses any that is not below the modulus. Returns where the calldata has them.
    pub(super) fn scalar_bytes(&mut self, count: usize) -> Range<usize> {
        let bytes = self.read..self.read + WORD * count;
        let check = "if iszero(lt(calldataload(at), r)) { revert(0, 0) }";
        self.line(format!("{} {{ {check} }}", each_word(&bytes)), []);
        self.gas += CHECK_TURN_GAS * count.saturating_sub(1) as u64;
        self.read = bytes.end;
        bytes
    }

    pub(super) fn scalars(&mut self, count: usize) -> Vec<Value> {
        self.scalar_bytes(count)
            .step_by(WORD)
            .map(Value::Calldata)
            .collect()
    }

    pub(super) fn point(&mut self) -> Point {
        self.read += POINT_BYTES;
        Point::Calldata(self.read - POINT_BYTES)
    }

    pub(super) fn points(&mut self, count: u32) -> Vec<Point> {
        (0..count).map(|_| self.point()).collect()
    }

    // The scalar field.

    pub(super) fn add(&mut self, a: &Value, b: &Value) -> Value {
        self.compute(&format!("addmod({a}, {b}, r)"), [a, b])
    }

    pub(super) fn sub(&mut self, a: &Value, b: &Value) -> Value {
        self.compute(&format!("addmod({a}, sub(r, {b}), r)"), [a, b])
    }

    pub(super) fn mul(&mut self, a: &Value, b: &Value) -> Value {
        match (*a == Value::one(), *b == Value::one()) {
            (true, _) => b.clone(),
            (_, true) => a.clone(),
            _ => self.compute(&format!("mulmod({a}, {b}, r)"), [a, b]),
        }
    }

    pub(super) fn mul_add(&mut self, a: &Value, b: &Value, c: &Value) -> Value {
        self.compute(&format!("addmod(mulmod({a}, {b}, r), {c}, r)"), [a, b, c])
    }

    /// The polynomial with these coefficients, the highest first, at a point.
    pub(super) fn horner<'a>(
        &mut self,
        coefficients: impl Iterator<Item = &'a Value>,
        at: &Value,
    ) -> Value {
        let sum = coefficients
            .cloned()
            .reduce(|sum, next| self.mul_add(&sum, at, &next));
        sum.unwrap_or_default()
    }

    /// `first`, `first * ratio` and so on.
    pub(super) fn powers(&mut self, first: Value, ratio: &Value, count: usize) -> Vec<Value> {
        let all = std::iter::successors(Some(first), |last| Some(self.mul(last, ratio)));
        all.take(count).collect()
    }

    /// The sum of `v[i] / (x step^i - 1)` over scalars of the calldata, as a numerator and a denominator. It is a loop,
    /// so the code does not grow with their number.
    pub(super) fn sum_of_fractions(
        &mut self,
        scalars: &Range<usize>,
        x: &Value,
        step: Fq,
    ) -> [Value; 2] {
        if scalars.is_empty() {
            return [Value::default(), Value::one()];
        }
        let (at, step) = (self.reserve(2 * WORD), Value::of(step));
        let lines = [
            format!("{{\nlet y := {x}\nlet numerator := 0\nlet denominator := 1\n{} {{", each_word(scalars)),
            // `y` is zero only if the hash x is, so the subtraction needs no reduction.
            "let divisor := sub(y, 1)".to_owned(),
            "numerator := addmod(mulmod(numerator, divisor, r), mulmod(calldataload(at), denominator, r), r)".to_owned(),
            "denominator := mulmod(denominator, divisor, r)".to_owned(),
            format!("y := mulmod(y, {step}, r)\n}}"),
            format!("mstore({at}, numerator)\nmstore({}, denominator)\n}}", at + WORD),
        ];
        self.line(lines.join("\n"), [x]);
        self.gas += SUM_TURN_GAS * (scalars.len() / WORD - 1) as u64;
        [at, at + WORD].map(Value::Memory)
    }

    /// The inverse of each value, by one power of their product. The call is refused if that has no inverse.
    pub(super) fn inverses(&mut self, values: &[Value]) -> Vec<Value> {
        let (mut before, mut all) = (Vec::new(), Value::one());
        for value in values {
            let next = self.mul(&all, value);
            before.push(std::mem::replace(&mut all, next));
        }
        let input = self.free;
        for word in ["32", "32", "32", &all.to_string(), "sub(r, 2)", "r"] {
            let at = self.reserve(WORD);
            self.line(format!("mstore({at}, {word})"), [&all]);
        }
        let output = self.reserve(WORD);
        self.line(
            format!(
                "pop(staticcall(gas(), 0x5, {input}, {}, {output}, 32))",
                output - input
            ),
            [],
        );
        let mut rest = Value::Memory(output);
        self.require(&format!("eq(mulmod({all}, {rest}, r), 1)"), [&all]);
        let mut inverses = Vec::new();
        for (value, before) in values.iter().zip(&before).rev() {
            inverses.push(self.mul(&rest, before));
            rest = self.mul(&rest, value);
        }
        inverses.reverse();
        inverses
    }

    // The curve.

    fn append_coordinates(&mut self, coordinates: &[u8]) {
        for coordinate in coordinates.chunks(COORDINATE_BYTES) {
            let (high, low) = coordinate.split_at(COORDINATE_BYTES - WORD);
            for word in [high, low] {
                let at = self.reserve(WORD);
                self.line(format!("mstore({at}, {})", number(word)), []);
            }
        }
    }

    fn append_point(&mut self, point: &Point) {
        match point {
            Point::Constant(point) => self.append_coordinates(&write_point(point)),
            Point::Calldata(at) => {
                for from in [*at, at + COORDINATE_BYTES] {
                    let to = self.reserve(PADDED_COORDINATE) + PADDED_COORDINATE - COORDINATE_BYTES;
                    self.line(
                        format!("calldatacopy({to}, {from}, {COORDINATE_BYTES})"),
                        [],
                    );
                }
            }
        }
    }

    fn append_second(&mut self, point: &G2Affine) {
        // The chain wants each coordinate's real part first, and blst writes it second.
        let mut bytes = Bls12::write_g2(point);
        bytes
            .chunks_mut(POINT_BYTES)
            .for_each(|it| it.rotate_left(COORDINATE_BYTES));
        self.append_coordinates(&bytes);
    }

    /// Accepts the call if the sum of the terms is the secret times `pi`, which must be among them. Returns the source,
    /// and the gas that it does not show.
    pub(super) fn finish(
        mut self,
        terms: &[(Value, Point)],
        pi: &Point,
        [generator, secret]: [G2Affine; 2],
    ) -> (String, u64) {
        let msm = self.free;
        for (scalar, point) in terms {
            self.append_point(point);
            let at = self.reserve(WORD);
            self.line(format!("mstore({at}, {scalar})"), [scalar]);
        }
        let pairs = self.free;
        self.append_point(pi);
        self.append_second(&secret);
        let sum = self.reserve(PADDED_POINT);
        self.append_second(&-generator);
        let (verdict, gas) = (self.free, MSM_GAS_MAX * terms.len());
        self.line(
            format!(
                "pop(staticcall({gas}, 0xc, {msm}, {}, {sum}, {PADDED_POINT}))",
                pairs - msm
            ),
            [],
        );
        // A call that has failed returns nothing. So does one on a chain without the function, although it succeeds.
        self.require(&format!("eq(returndatasize(), {PADDED_POINT})"), []);
        self.line(
            format!(
                "pop(staticcall(gas(), 0xf, {pairs}, {}, {verdict}, 32))",
                verdict - pairs
            ),
            [],
        );
        self.require(&format!("mload({verdict})"), []);

        let mut needed = BTreeSet::new();
        let mut kept = Vec::new();
        for line in self.lines.iter().rev() {
            if line.computes.is_none_or(|at| needed.contains(&at)) {
                needed.extend(line.reads.iter().filter_map(|value| match value {
                    Value::Memory(at) => Some(*at),
                    _ => None,
                }));
                kept.push(&*line.text);
            }
        }
        kept.reverse();
        let source = format!("{{\n{}\nreturn(0, 0)\n}}", kept.join("\n"));
        (source, self.gas + msm_gas(terms.len() as u64))
    }
}

/// The head of a loop over words of the calldata.
fn each_word(bytes: &Range<usize>) -> String {
    format!(
        "for {{ let at := {} }} lt(at, {}) {{ at := add(at, 32) }}",
        bytes.start, bytes.end
    )
}

/// The price of G1MSM, within a hundredth.
fn msm_gas(points: u64) -> u64 {
    let between = points.clamp(8, 127);
    let (step, below) = (between.ilog2() as usize - 3, 1 << between.ilog2());
    let [from, to] = [MSM_DISCOUNTS[step], MSM_DISCOUNTS[step + 1]];
    points * MSM_GAS * (from - (from - to) * (between - below) / below) / 1000
}
