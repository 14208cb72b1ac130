//! Each gadget over both fields: true statements have a witness, the solver refutes false ones, and the search for
//! missing constraints finds nothing.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_audit::{audit, impossible};
use aureole_gadgets::{BITS_MAX, Cell, GadgetConfig, Gadgets, Poseidon, merkle_root};
use aureole_sdk::{Element, Fp, Over, Plugin, Problem, PublicInput, bn254::Fr, native};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    dev::MockProver,
    plonk::{Circuit, ConstraintSystem, Error},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The gadget that a circuit has, with its operands' numbers of bits.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
enum Gadget {
    Bits(usize),
    AtMost(usize, usize),
    Less(usize, usize),
    IsLess(usize, usize),
    /// The first value is the condition.
    Choice,
    /// The first value must be the constant 7.
    Seven,
    /// The values are a leaf, an index of so many bits, and two siblings.
    Path(usize),
    Hash,
}

#[derive(Clone, Copy, Serialize, Deserialize, JsonSchema)]
struct Params {
    gadget: Gadget,
}

#[derive(Clone, Deserialize, JsonSchema)]
#[serde(bound = "")]
#[schemars(bound = "", rename = "Input")]
struct Input<F: Poseidon> {
    values: Vec<Element<F>>,
}

/// A circuit with one gadget. Its plugin refuses nothing, so only the constraints reject a false statement.
struct Trial<F: Poseidon> {
    gadget: Gadget,
    input: Value<Input<F>>,
}

/// An input with the public results that its prover claims.
struct Claim<F> {
    gadget: Gadget,
    values: Vec<F>,
    results: Vec<F>,
}

/// What [`Trial`] cannot lay out: inputs of Rust's types, and Pasta's hashes that need padding.
#[derive(Default)]
struct Record {
    flag: Value<bool>,
    byte: Value<u16>,
}

// === impl Gadget ===

impl Gadget {
    fn operands(self) -> usize {
        match self {
            Self::Bits(_) | Self::Seven => 1,
            Self::AtMost(..) | Self::Less(..) | Self::IsLess(..) | Self::Hash => 2,
            Self::Choice => 3,
            Self::Path(_) => 4,
        }
    }

    /// What the circuit makes public. A gadget without a result shows its last operand.
    fn results<F: Poseidon>(self, input: &[Element<F>]) -> Vec<F> {
        let value = |at: usize| input[at].get();
        let bit = |is_set: bool| F::from(u64::from(is_set));
        match self {
            Self::Bits(bits) => (0..bits).map(|at| bit(value(0).to_le_bits()[at])).collect(),
            Self::AtMost(..) | Self::Less(..) => vec![value(1)],
            Self::IsLess(..) => vec![bit(value(0) < value(1))],
            Self::Choice => vec![value(if value(0) == F::ONE { 1 } else { 2 })],
            Self::Seven => vec![value(0)],
            Self::Path(_) => vec![merkle_root(value(0), value(1).to_repr()[0], &input[2..])],
            Self::Hash => vec![F::poseidon([value(0), value(1)])],
        }
    }

    fn lay_out<F: Poseidon>(
        self,
        gadgets: &mut Gadgets<'_, F, impl Layouter<F>>,
        cells: &[Cell<F>],
    ) -> Result<Vec<Cell<F>>, Error> {
        let result = match self {
            Self::Bits(bits) => {
                let number = gadgets.range_check("number", &cells[0], bits)?;
                return Ok(number.bits().iter().map(|bit| Cell::clone(bit)).collect());
            }
            Self::AtMost(left, right) | Self::Less(left, right) | Self::IsLess(left, right) => {
                let left = gadgets.range_check("left", &cells[0], left)?;
                let right = gadgets.range_check("right", &cells[1], right)?;
                match self {
                    Self::AtMost(..) => gadgets.assert_at_most(&left, &right)?,
                    Self::Less(..) => gadgets.assert_less(&left, &right)?,
                    _ => return Ok(vec![Cell::clone(&*gadgets.is_less(&left, &right)?)]),
                }
                cells[1].clone()
            }
            Self::Choice => {
                let condition = gadgets.range_check("condition", &cells[0], 1)?;
                gadgets.choose(&condition.bits()[0], &cells[1], &cells[2])?
            }
            Self::Seven => {
                let seven = gadgets.constant(F::from(7))?;
                gadgets.assert_equal(&cells[0], &seven)?;
                cells[0].clone()
            }
            Self::Path(bits) => {
                let index = gadgets.range_check("index", &cells[1], bits)?;
                gadgets.merkle_root(&cells[0], &index, &cells[2..])?
            }
            Self::Hash => gadgets.hash([&cells[0], &cells[1]])?,
        };
        Ok(vec![result])
    }
}

// === impl Trial ===

impl<F: Poseidon> Circuit<F> for Trial<F> {
    type Config = GadgetConfig<F>;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        let gadget = self.gadget;
        Self::shape(&Params { gadget })
    }

    fn configure(meta: &mut ConstraintSystem<F>) -> Self::Config {
        GadgetConfig::new(meta)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<F>,
    ) -> Result<(), Error> {
        let mut gadgets = Gadgets::new(&config, &mut layouter);
        let values = self.input.as_ref().map(|input| &input.values);
        let cells = gadgets.input_list("/values", values, self.gadget.operands())?;
        let results = self.gadget.lay_out(&mut gadgets, &cells)?;
        gadgets.expose(&Vec::from_iter(&results))
    }
}

impl<F: Poseidon> Plugin<F> for Trial<F> {
    const NAME: &'static str = "trial";
    const VERSION: &'static str = "1.0.0";
    const SUMMARY: &'static str = "One gadget.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[("results", "Its results.")];
    type Params = Params;
    type Input = Input<F>;
    type Circuit = Self;

    fn public_inputs(params: &Params) -> Vec<PublicInput> {
        let rows = match params.gadget {
            Gadget::Bits(bits) => bits as u32,
            _ => 1,
        };
        vec![PublicInput::new("results", 0, rows)]
    }

    fn shape(&Params { gadget }: &Params) -> Self {
        let input = Value::unknown();
        Self { gadget, input }
    }

    fn assign(&Params { gadget }: &Params, input: Input<F>) -> Result<(Self, Vec<F>), Problem> {
        // The search also tries a longer list.
        if input.values.len() != gadget.operands() {
            return Err(Problem::new("/values", "must have one for each operand"));
        }
        let results = gadget.results(&input.values);
        let input = Value::known(input);
        Ok((Self { gadget, input }, results))
    }
}

// === impl Record ===

impl Circuit<Fp> for Record {
    type Config = GadgetConfig<Fp>;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self::default()
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        GadgetConfig::new(meta)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        let mut gadgets = Gadgets::new(&config, &mut layouter);
        let flag = gadgets.input_bit("/flag", self.flag)?;
        let byte = gadgets.input_uint("/byte", self.byte, 8)?;
        let inner = gadgets.hash([&flag])?;
        let outer = gadgets.hash([&flag, &byte, &inner])?;
        gadgets.expose(&[&outer])
    }
}

// === impl Claim ===

/// The claim of the results that the plugin computes.
fn claim<F: Poseidon>(gadget: Gadget, values: &[F]) -> Claim<F> {
    Claim {
        gadget,
        values: values.to_vec(),
        results: gadget.results(&elements(values)),
    }
}

fn elements<F: Poseidon>(values: &[F]) -> Vec<Element<F>> {
    values.iter().copied().map(Element::from).collect()
}

fn power<F: Poseidon>(bits: usize) -> F {
    F::from(2).pow_vartime([bits as u64])
}

fn params(gadget: Gadget) -> String {
    json!({"gadget": gadget}).to_string()
}

impl<F: Poseidon> Claim<F> {
    fn with_results(self, results: &[F]) -> Self {
        let results = results.to_vec();
        Self { results, ..self }
    }

    fn input(&self) -> String {
        json!({"values": elements(&self.values)}).to_string()
    }

    #[track_caller]
    fn holds(&self) {
        let outcome = native::mock::<Over<Trial<F>, F>>(&params(self.gadget), &self.input());
        assert_eq!(outcome, Ok(()), "{:?} of {:?}", self.gadget, self.values);
    }

    #[track_caller]
    fn is_refuted(&self) {
        let public = json!({"results": elements(&self.results)}).to_string();
        let verdict = impossible::<Over<Trial<F>, F>>(&params(self.gadget), &self.input(), &public);
        let (gadget, values) = (self.gadget, &self.values);
        assert!(verdict.is_ok(), "{gadget:?} of {values:?}: {verdict:?}");
    }

    #[track_caller]
    fn holds_only_if(&self, is_true: bool) {
        match is_true {
            true => self.holds(),
            false => self.is_refuted(),
        }
    }
}

/// Makes a test for each field from a generic function.
macro_rules! over_both_fields {
    ($($name:ident),* $(,)?) => {$(
        mod $name {
            #[test]
            fn over_pasta() {
                super::$name::<super::Fp>();
            }

            #[test]
            fn over_bn254() {
                super::$name::<super::Fr>();
            }
        }
    )*};
}

over_both_fields!(
    a_range_ends_exactly_at_its_power_of_two,
    a_number_has_no_other_bits,
    comparisons_agree_with_the_integers,
    the_widest_comparisons_do_not_wrap_around_the_modulus,
    a_comparison_has_no_proof_for_a_negative_or_an_oversized_operand,
    a_choice_gives_only_the_chosen_value,
    a_cell_that_equals_a_constant_has_no_other_value,
    a_hash_has_no_other_result,
    a_path_leads_only_from_its_own_leaf_and_index_to_the_root,
    the_search_finds_nothing_and_needs_no_file_of_names,
);

fn a_range_ends_exactly_at_its_power_of_two<F: Poseidon>() {
    for bits in [1, 7, 64, BITS_MAX] {
        let gadget = Gadget::Bits(bits);
        claim(gadget, &[F::ZERO]).holds();
        claim(gadget, &[power::<F>(bits) - F::ONE]).holds();
        claim(gadget, &[power::<F>(bits)]).is_refuted();
        claim(gadget, &[-F::ONE]).is_refuted();
    }
}

fn a_number_has_no_other_bits<F: Poseidon>() {
    let six =
        |bits: [u64; 3]| claim(Gadget::Bits(3), &[F::from(6)]).with_results(&bits.map(F::from));
    six([0, 1, 1]).holds();
    // The last two have the right sum.
    for bits in [[1, 1, 0], [1, 1, 1], [2, 0, 1], [0, 3, 0]] {
        six(bits).is_refuted();
    }
}

fn compare<F: Poseidon>((left_bits, right_bits): (usize, usize), left: F, right: F) {
    let values = [left, right];
    claim(Gadget::AtMost(left_bits, right_bits), &values).holds_only_if(left <= right);
    claim(Gadget::Less(left_bits, right_bits), &values).holds_only_if(left < right);
    let is_less = claim(Gadget::IsLess(left_bits, right_bits), &values);
    is_less.holds();
    let opposite = F::from(u64::from(left >= right));
    is_less.with_results(&[opposite]).is_refuted();
}

fn comparisons_agree_with_the_integers<F: Poseidon>() {
    for widths in [(2, 2), (1, 3), (3, 1)] {
        for left in 0..1_u64 << widths.0 {
            for right in 0..1_u64 << widths.1 {
                compare(widths, F::from(left), F::from(right));
            }
        }
    }
}

fn the_widest_comparisons_do_not_wrap_around_the_modulus<F: Poseidon>() {
    let ends = [F::ZERO, power::<F>(BITS_MAX) - F::ONE];
    for left in ends {
        for right in ends {
            compare((BITS_MAX, BITS_MAX), left, right);
        }
    }
}

/// The differences of these operands are small, so only the operands' own ranges reject them.
fn a_comparison_has_no_proof_for_a_negative_or_an_oversized_operand<F: Poseidon>() {
    for values in [[-F::ONE, F::from(18)], [F::from(200), F::from(256)]] {
        claim(Gadget::AtMost(8, 8), &values).is_refuted();
        claim(Gadget::Less(8, 8), &values).is_refuted();
        for result in [F::ZERO, F::ONE] {
            let is_less = claim(Gadget::IsLess(8, 8), &values);
            is_less.with_results(&[result]).is_refuted();
        }
    }
}

fn a_choice_gives_only_the_chosen_value<F: Poseidon>() {
    let choice = |condition: u64, result: u64| {
        claim(Gadget::Choice, &[condition, 30, 20].map(F::from)).with_results(&[F::from(result)])
    };
    choice(1, 30).holds();
    choice(0, 20).holds();
    choice(1, 20).is_refuted();
    choice(0, 30).is_refuted();
    // The gate's formula gives 40 for the condition 2.
    choice(2, 40).is_refuted();
}

fn a_cell_that_equals_a_constant_has_no_other_value<F: Poseidon>() {
    claim(Gadget::Seven, &[F::from(7)]).holds();
    claim(Gadget::Seven, &[F::from(8)]).is_refuted();
}

fn a_hash_has_no_other_result<F: Poseidon>() {
    let [first, second] = [3, 5].map(F::from);
    let hash = claim(Gadget::Hash, &[first, second]);
    hash.holds();
    let swapped = F::poseidon([second, first]);
    hash.with_results(&[swapped]).is_refuted();
}

fn a_path_leads_only_from_its_own_leaf_and_index_to_the_root<F: Poseidon>() {
    let leaves = [11, 12, 13, 14].map(F::from);
    let parents = [0, 2].map(|at| F::poseidon([leaves[at], leaves[at + 1]]));
    let root = F::poseidon(parents);
    for at in 0..4 {
        let path = |leaf: F, index: usize| {
            let index = F::from(index as u64);
            let values = [leaf, index, leaves[at ^ 1], parents[(at / 2) ^ 1]];
            claim(Gadget::Path(2), &values)
        };
        assert_eq!(path(leaves[at], at).results, [root]);
        path(leaves[at], at).holds();
        path(F::from(15), at).with_results(&[root]).is_refuted();
        // The last index has the same low bits.
        for index in [at ^ 1, at ^ 2, at + 4] {
            path(leaves[at], index).with_results(&[root]).is_refuted();
        }
    }
}

fn the_search_finds_nothing_and_needs_no_file_of_names<F: Poseidon>() {
    let [first, second, third] = [1, 2, 3].map(|seed| F::poseidon([F::from(seed); 2]));
    let numbers = [1_234_567, 7_654_321].map(F::from);
    // The path has choices. A choice alone leaves its other value free, which the search rightly reports.
    for trial in [
        claim(Gadget::Bits(24), &numbers[..1]),
        claim(Gadget::AtMost(24, 32), &numbers),
        claim(Gadget::Less(32, 24), &numbers),
        claim(Gadget::IsLess(24, 24), &numbers),
        claim(Gadget::Hash, &[first, second]),
        claim(Gadget::Path(2), &[first, F::from(2), second, third]),
    ] {
        let report = audit::<Over<Trial<F>, F>>(&params(trial.gadget), &trial.input());
        assert!(report.is_ok(), "{:?}: {report:?}", trial.gadget);
    }
}

#[test]
#[should_panic(expected = "the range check of number must have 1 to 252 bits, not 253")]
fn a_range_in_which_a_comparison_could_wrap_is_refused() {
    drop(native::circuit::<Trial<Fp>>(&params(Gadget::Bits(253))));
}

#[test]
#[should_panic(expected = "with 2 siblings must have 2 bits, not 3")]
fn an_index_with_more_bits_than_the_path_has_siblings_is_refused() {
    drop(native::circuit::<Trial<Fp>>(&params(Gadget::Path(3))));
}

#[test]
fn a_failed_comparison_names_its_operands() {
    let minor = claim(Gadget::AtMost(8, 8), &[18, 17].map(Fp::from));
    let failures = native::mock::<Trial<Fp>>(&params(minor.gadget), &minor.input()).unwrap_err();
    assert!(failures[0].contains("check left <= right"), "{failures:?}");
}

#[test]
fn typed_inputs_keep_their_range_and_hash_in_messages_of_odd_lengths() {
    let holds = |flag: bool, byte: u16| {
        let elements = [u64::from(flag), u64::from(byte)].map(Fp::from);
        let hash = Fp::poseidon([elements[0], elements[1], Fp::poseidon([elements[0]])]);
        let record = Record {
            flag: Value::known(flag),
            byte: Value::known(byte),
        };
        let prover = MockProver::run(8, &record, vec![vec![hash]]).unwrap();
        prover.verify().is_ok()
    };
    assert!(holds(false, 0) && holds(true, 255));
    assert!(!holds(true, 256));
}
