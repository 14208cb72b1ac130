//! Writes R1CS files, with a witness, from the kinds of constraints that circom's libraries have.

use std::collections::BTreeMap;

use aureole_circom_check::{R1cs, Scalar};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

/// A linear combination. Wire 0 is the constant one.
pub(super) type Sum<F> = Vec<(u32, F)>;

const INPUTS: u32 = 4;

/// The first wires are the constant, the outputs and the private inputs.
#[derive(Clone)]
pub(super) struct BuilderOver<F> {
    pub(super) values: Vec<F>,
    pub(super) constraints: Vec<[Sum<F>; 3]>,
    outputs: u32,
    bits: Vec<u32>,
    random: ChaCha8Rng,
}

fn wire<F: Scalar>(wire: u32) -> Sum<F> {
    vec![(wire, F::ONE)]
}

pub(super) type Builder = BuilderOver<aureole_bn254::Fr>;

impl<F: Scalar> BuilderOver<F> {
    fn new(seed: u64, outputs: u32) -> Self {
        let mut builder = Self {
            values: vec![F::ONE],
            constraints: Vec::new(),
            outputs,
            bits: Vec::new(),
            random: ChaCha8Rng::seed_from_u64(seed),
        };
        for _ in 0..outputs + INPUTS {
            let value = builder.element();
            builder.add_wire(value);
        }
        builder
    }

    pub(super) fn random(seed: u64) -> Self {
        let mut builder = Self::new(seed, (seed % 4) as u32);
        for _ in 0..builder.below(60) + 1 {
            match builder.below(24) {
                0..6 => builder.random_product(),
                6..9 => builder.random_linear(),
                9..11 => builder.constant(),
                11..14 => builder.bit_of_sum(),
                14..17 => builder.xor(),
                17..19 => builder.square(),
                19..21 => {
                    let root = builder.sum(3);
                    builder.fifth_power(&root);
                }
                21 => builder.additions_of_words(),
                22 => builder.hash(6),
                _ => builder.repeat(),
            }
        }
        builder.with_outputs()
    }

    pub(super) fn for_every_pass() -> Self {
        let mut builder = Self::new(0, 2);
        builder.hash(30);
        builder.additions_of_words();
        for _ in 0..12 {
            builder.constant();
            builder.random_linear();
            builder.random_product();
            builder.xor();
        }
        builder.with_outputs()
    }

    pub(super) fn with_long_sum(terms: u32) -> Self {
        let mut builder = Self::new(0, 1);
        let first = builder.values.len() as u32;
        (0..terms).for_each(|_| builder.constant());
        builder.linear((first..first + terms).flat_map(wire).collect());
        builder.with_outputs()
    }

    fn with_outputs(mut self) -> Self {
        for output in 1..=self.outputs {
            let sum = [wire(self.values.len() as u32 - 1), self.sum(3)].concat();
            self.values[output as usize] = self.value(&sum);
            self.constraints.push([wire(0), sum, wire(output)]);
        }
        self
    }

    fn below(&mut self, limit: u32) -> u32 {
        self.random.random_range(0..limit)
    }

    fn element(&mut self) -> F {
        let bytes: [u8; 64] = std::array::from_fn(|_| self.random.random());
        bytes.iter().rfold(F::ZERO, |sum, &byte| {
            sum * F::from(256) + F::from(byte.into())
        })
    }

    /// Small coefficients make terms cancel.
    fn coefficient(&mut self) -> F {
        match self.below(6) {
            0..3 => F::ONE,
            3 => -F::ONE,
            4 => F::from(2_u64),
            _ => self.element(),
        }
    }

    /// Up to so many terms, mostly of recent wires.
    fn sum(&mut self, most: u32) -> Sum<F> {
        let wires = self.values.len() as u32;
        let terms = 1 + self.below(most);
        let term = |_| {
            let reach = [INPUTS, wires - 1 - self.outputs][(self.below(3) / 2) as usize];
            let wire = if self.below(6) == 0 {
                0
            } else {
                wires - 1 - self.below(reach)
            };
            (wire, self.coefficient())
        };
        (0..terms).map(term).collect()
    }

    fn value(&self, sum: &Sum<F>) -> F {
        sum.iter()
            .map(|&(wire, factor)| self.values[wire as usize] * factor)
            .sum()
    }

    fn add_wire(&mut self, value: F) -> u32 {
        self.values.push(value);
        self.values.len() as u32 - 1
    }

    /// A new wire with the value `a * b - rest`.
    fn product(&mut self, a: Sum<F>, b: Sum<F>, rest: Sum<F>) -> u32 {
        let result = self.add_wire(self.value(&a) * self.value(&b) - self.value(&rest));
        self.constraints.push([a, b, [rest, wire(result)].concat()]);
        result
    }

    fn linear(&mut self, sum: Sum<F>) -> u32 {
        let negated = sum.into_iter().map(|(wire, factor)| (wire, -factor));
        self.product(Vec::new(), Vec::new(), negated.collect())
    }

    fn random_product(&mut self) {
        let most = [1, 2, 7][self.below(3) as usize];
        let [a, b, rest] = [most, most, 2].map(|most| self.sum(most));
        self.product(a, b, rest);
    }

    fn random_linear(&mut self) {
        let most = [1, 3, 20][self.below(3) as usize];
        let sum = self.sum(most);
        self.linear(sum);
    }

    fn constant(&mut self) {
        let value = self.coefficient() - F::ONE;
        self.linear(vec![(0, value)]);
    }

    fn square(&mut self) {
        let root = self.sum(3);
        self.product(root.clone(), root, Vec::new());
    }

    fn repeat(&mut self) {
        self.constraints.extend(self.constraints.last().cloned());
    }

    fn require_bit(&mut self, sum: Sum<F>) {
        let less_one = [&sum[..], &[(0, -F::ONE)]].concat();
        self.constraints.push([sum, less_one, Vec::new()]);
    }

    fn bit(&mut self, is_set: bool) -> u32 {
        let bit = self.add_wire(u64::from(is_set).into());
        self.require_bit(wire(bit));
        self.bits.push(bit);
        bit
    }

    fn random_bit(&mut self) -> u32 {
        let is_set = self.random.random();
        self.bit(is_set)
    }

    /// `--O2` leaves such checks, where a bit was solved for.
    fn bit_of_sum(&mut self) {
        let sum = self.sum(4);
        let bit = F::from(u64::from(self.random.random::<bool>()));
        let rest = self.add_wire(bit - self.value(&sum));
        self.require_bit([sum, wire(rest)].concat());
    }

    fn xor(&mut self) {
        self.random_bit();
        let [a, b] = [(); 2].map(|()| {
            let index = self.below(self.bits.len() as u32);
            self.bits[index as usize]
        });
        let xor = self.product(
            vec![(a, -F::from(2_u64))],
            wire(b),
            vec![(a, -F::ONE), (b, -F::ONE)],
        );
        self.bits.push(xor);
    }

    fn fifth_power(&mut self, root: &Sum<F>) -> u32 {
        let square = self.product(root.clone(), root.clone(), Vec::new());
        let fourth = self.product(wire(square), wire(square), Vec::new());
        self.product(wire(fourth), root.clone(), Vec::new())
    }

    /// Rounds with one S-box, like the partial rounds of Poseidon.
    fn hash(&mut self, rounds: u32) {
        let mut state = [(); 3].map(|()| self.sum(1));
        for _ in 0..rounds {
            let root = [&state[0][..], &[(0, self.element())]].concat();
            let root = wire(self.linear(root));
            state[0] = wire(self.fifth_power(&root));
            state = [(); 3].map(|()| {
                let factors = [(); 3].map(|()| self.element());
                let terms = state
                    .iter()
                    .zip(factors)
                    .map(|(sum, factor)| (sum[0].0, factor));
                wire(self.linear(terms.collect()))
            });
        }
    }

    /// Three sums that each have the same word of 16 bits.
    fn additions_of_words(&mut self) {
        let word =
            Vec::from_iter((0..16).map(|place| (self.random_bit(), F::from(1_u64 << place))));
        for _ in 0..3 {
            let sum = [word.clone(), self.sum(2)].concat();
            let sum = self.linear(sum);
            self.product(wire(sum), wire(sum), Vec::new());
        }
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        let wires = self.values.len() as u32;
        let numbers = |numbers: &[u32]| {
            Vec::from_iter(numbers.iter().flat_map(|number| number.to_le_bytes()))
        };
        let counts = [
            wires,
            self.outputs,
            0,
            INPUTS,
            wires,
            0,
            self.constraints.len() as u32,
        ];
        let header = [numbers(&[32]), F::FIELD.modulus().into(), numbers(&counts)].concat();
        let mut body = Vec::new();
        for sum in self.constraints.iter().flatten() {
            let mut terms = BTreeMap::<u32, F>::new();
            for &(wire, factor) in sum {
                *terms.entry(wire).or_default() += factor;
            }
            body.extend(numbers(&[terms.len() as u32]));
            for (wire, factor) in terms {
                body.extend(wire.to_le_bytes().into_iter().chain(factor.to_repr()));
            }
        }
        let labels = Vec::from_iter((0..u64::from(wires)).flat_map(u64::to_le_bytes));
        let mut file = [b"r1cs".to_vec(), numbers(&[1, 3])].concat();
        for (kind, section) in (1..).zip([header, body, labels]) {
            file.extend([numbers(&[kind, section.len() as u32, 0]), section].concat());
        }
        file
    }

    pub(super) fn r1cs(&self) -> R1cs {
        R1cs::read(self.bytes()).unwrap()
    }
}
