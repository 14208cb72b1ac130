//! The plugin `zkir` beside Midnight's own interpreter, on seeded random programs.

use std::{
    collections::{BTreeSet, HashSet},
    mem::discriminant,
    panic::catch_unwind,
};

use aureole_zkir::scalar;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use ff::Field as _;
use midnight_base_crypto::fab::{Alignment, AlignmentAtom, AlignmentSegment};
use midnight_curves::Fq;
use midnight_serialize::{Serializable, tagged_serialize};
use midnight_transient_crypto::{
    curve::Fr,
    hash::transient_commit,
    proofs::{KeyLocation, ProofPreimage, Zkir as _},
};
use midnight_zk_stdlib::Relation as _;
use midnight_zkir::{Instruction as I, IrSource};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha20Rng;
use serde_json::json;

const INSTRUCTIONS: usize = 26;

/// The inputs: 0, 1, two bytes, -1 and a random value.
const INPUTS: u32 = 6;

#[derive(Clone)]
struct Case {
    instructions: Vec<I>,
    preimage: ProofPreimage,
    /// How many values the memory has.
    values: u32,
    /// Where the last point begins.
    point: Option<u32>,
    outputs: Vec<Fr>,
}

fn bytes(value: &impl Serializable) -> Vec<u8> {
    let mut bytes = Vec::new();
    value.serialize(&mut bytes).unwrap();
    bytes
}

impl Case {
    fn new(rng: &mut ChaCha20Rng) -> Self {
        let mut inputs = [0, 1, rng.gen_range(2..256_u64), rng.gen_range(2..256)]
            .map(Fr::from)
            .to_vec();
        inputs.extend([Fr(-Fq::ONE), rng.r#gen()]);
        let preimage = ProofPreimage {
            inputs,
            private_transcript: Vec::new(),
            public_transcript_inputs: Vec::new(),
            public_transcript_outputs: Vec::new(),
            binding_input: rng.r#gen(),
            communications_commitment: None,
            key_location: KeyLocation("test".into()),
        };
        Self {
            instructions: Vec::new(),
            preimage,
            values: INPUTS,
            point: None,
            outputs: Vec::new(),
        }
    }

    fn program(&self) -> IrSource {
        IrSource {
            num_inputs: INPUTS,
            do_communications_commitment: self.preimage.communications_commitment.is_some(),
            instructions: self.instructions.clone().into(),
        }
    }

    /// The plugin reads only the head of a key: chips, a table of 8 bits, and 2^16 rows.
    fn params(&self) -> String {
        let (mut zkir, mut key) = (Vec::new(), Vec::new());
        tagged_serialize(&self.program(), &mut zkir).unwrap();
        self.program().used_chips().write(&mut key).unwrap();
        key.extend([8, 0, 0, 0, 0, 3, 16]);
        let key = [&b"midnight:verifier-key[v6]:"[..], &bytes(&key)].concat();
        json!({"zkir": STANDARD.encode(zkir), "verifying_key": STANDARD.encode(key)}).to_string()
    }

    fn input(&self, ask: Option<&str>) -> String {
        json!({"ask": ask, "preimage": STANDARD.encode(bytes(&self.preimage))}).to_string()
    }

    fn k(&self) -> u8 {
        let answer = aureole_zkir::witness(&self.params(), &self.input(Some("k")));
        answer.unwrap().public_inputs[0]
    }

    /// Adds a random instruction, which may be invalid.
    fn grow(&mut self, rng: &mut ChaCha20Rng) {
        let [a, b, var] = [(); 3].map(|()| {
            let end = [1, 3, self.values, self.values][rng.gen_range(0..4)];
            rng.gen_range(0..=end)
        });
        let bits = [0, 1, 7, 8, 9, 64, 248, 249, 255][rng.gen_range(0..9)];
        let guard = [None, Some(0), Some(1), Some(2)][rng.gen_range(0..4)];
        // Their `check` takes any x of the right parity, which the circuit then refuses. So a bad point has a bad y.
        let (a_x, a_y) = self.point.map_or((0, rng.gen_range(0..2)), |x| (x, x + 1));
        let (input, is_on) = (rng.gen_range(0..INPUTS), guard != Some(0));
        let (known, preimage) = (self.preimage.inputs[input as usize], &mut self.preimage);
        let kind = rng.gen_range(0..INSTRUCTIONS - 1);
        let (instruction, results) = match kind {
            0 => (
                I::EcAdd {
                    a_x,
                    a_y,
                    b_x: a_x,
                    b_y: a_y,
                },
                2,
            ),
            1 => (
                I::EcMul {
                    a_x,
                    a_y,
                    scalar: var,
                },
                2,
            ),
            2 => (I::EcMulGenerator { scalar: var }, 2),
            3 => (I::HashToCurve { inputs: vec![a, b] }, 2),
            4 => (I::Assert { cond: var }, 0),
            5 => (I::CondSelect { bit: var, a, b }, 1),
            6 => (I::ConstrainBits { var, bits }, 0),
            7 => (I::ConstrainEq { a, b }, 0),
            8 => (I::ConstrainToBoolean { var }, 0),
            9 => (I::Copy { var }, 1),
            10 => (I::LoadImm { imm: rng.r#gen() }, 1),
            11 => (I::DivModPowerOfTwo { var, bits }, 2),
            12 => (
                I::ReconstituteField {
                    divisor: a,
                    modulus: b,
                    bits,
                },
                1,
            ),
            13 => (
                I::TransientHash {
                    inputs: vec![a, b, var],
                },
                1,
            ),
            14 => (I::TestEq { a, b }, 1),
            15 => (I::Add { a, b }, 1),
            16 => (I::Mul { a, b }, 1),
            17 => (I::Neg { a }, 1),
            18 => (I::Not { a }, 1),
            19 => (I::LessThan { a, b, bits }, 1),
            20 => {
                let atoms = [AlignmentAtom::Field, AlignmentAtom::Bytes { length: 32 }];
                let alignment = Alignment(atoms.map(AlignmentSegment::Atom).into());
                (
                    I::PersistentHash {
                        alignment,
                        inputs: vec![var, a, b],
                    },
                    2,
                )
            }
            21 => {
                self.outputs.push(known);
                (I::Output { var: input }, 0)
            }
            22 => {
                preimage
                    .public_transcript_outputs
                    .extend(is_on.then_some(known));
                (I::PublicInput { guard }, 1)
            }
            23 => {
                preimage.private_transcript.extend(is_on.then_some(known));
                (I::PrivateInput { guard }, 1)
            }
            _ => {
                let count = rng.gen_range(0..3);
                for _ in 0..count {
                    preimage
                        .public_transcript_inputs
                        .extend(is_on.then_some(known));
                    self.instructions.push(I::DeclarePubInput { var: input });
                }
                (I::PiSkip { guard, count }, 0)
            }
        };
        self.point = (kind < 4).then_some(self.values).or(self.point);
        self.values += results;
        self.instructions.push(instruction);
    }

    /// Asserts that both interpreters give the same skips or both refuse, and returns our refusal.
    fn refusal(&self) -> Option<String> {
        let theirs = catch_unwind(|| self.program().check(&self.preimage).ok()).unwrap_or(None);
        let ours = aureole_zkir::witness(&self.params(), &self.input(Some("skips")));
        let skips = ours.as_ref().ok().map(|answer| {
            Vec::from_iter(
                answer
                    .public_inputs
                    .chunks(32)
                    .map(|number| usize::from(number[0]).checked_sub(1)),
            )
        });
        assert_eq!(skips, theirs, "{ours:?} for {:?}", self.instructions);
        ours.err().map(|problem| problem.message)
    }
}

#[test]
fn random_programs_get_the_verdict_and_the_skips_of_midnights_check_and_no_error_has_a_value() {
    let (mut used, mut refusals) = (HashSet::new(), Vec::new());
    for seed in 0..60 {
        let rng = &mut ChaCha20Rng::seed_from_u64(seed);
        let mut case = Case::new(rng);
        for _ in 0..25 {
            let mut longer = case.clone();
            longer.grow(rng);
            match longer.refusal() {
                None => case = longer,
                Some(message) => refusals.push(message),
            }
        }
        if rng.r#gen() {
            let (bound, opening) = (
                [&case.preimage.inputs[..], &case.outputs].concat(),
                rng.r#gen(),
            );
            case.preimage.communications_commitment =
                Some((transient_commit(&bound[..], opening), opening));
        }
        assert_eq!(case.refusal(), None);
        used.extend(case.instructions.iter().map(discriminant));

        assert_eq!(case.k(), case.program().k());

        // Their chips compute each value again, and refuse one that differs from our interpreter's.
        let witness = aureole_zkir::witness(&case.params(), &case.input(None)).unwrap();
        let limits = aureole_ir::Limits {
            k_max: 16,
            ..Default::default()
        };
        let circuit = aureole_zkir::circuit(&case.params())
            .unwrap()
            .check(&limits)
            .unwrap();
        circuit.check_witness(&witness).unwrap();

        for change in 0..12 {
            let mut changed = case.clone();
            let it = &mut changed.preimage;
            let lists = [
                &mut it.inputs,
                &mut it.private_transcript,
                &mut it.public_transcript_inputs,
                &mut it.public_transcript_outputs,
            ];
            // The last value goes, is replaced, or gets a successor.
            lists[change % 4].pop();
            lists[change % 4].extend((0..change / 4).map(|_| rng.r#gen::<Fr>()));
            refusals.extend(changed.refusal());
        }
    }
    assert_eq!(used.len(), INSTRUCTIONS);
    // Without the instruction's number only a few constant texts remain.
    let texts = BTreeSet::from_iter(refusals.iter().map(|it| it.rsplit(": ").next().unwrap()));
    assert!(
        refusals.len() > 500 && (14..20).contains(&texts.len()),
        "{} {texts:#?}",
        refusals.len()
    );
}

#[test]
fn k_is_midnights_at_the_last_row_of_a_size_and_where_a_wider_table_saves_rows() {
    let mut case = Case::new(&mut ChaCha20Rng::seed_from_u64(0));
    let mut assert_equal = |instructions: Vec<I>| {
        case.instructions = instructions;
        let k = case.k();
        assert_eq!(k, case.program().k(), "{}", case.instructions.len());
        k
    };
    for step in [I::Mul { a: 2, b: 3 }, I::DeclarePubInput { var: 2 }] {
        let sizes = (235..258).map(|count| assert_equal(vec![step.clone(); count]));
        assert_eq!(BTreeSet::from_iter(sizes).len(), 2);
    }
    for count in (10..300).step_by(13) {
        let checked = |index| {
            let (var, bits) = (INPUTS + index, 240);
            [
                I::PrivateInput { guard: None },
                I::ConstrainBits { var, bits },
            ]
        };
        assert_equal((0..count).flat_map(checked).collect());
    }
}

#[test]
fn both_encodings_of_a_program_give_one_circuit() {
    let mut case = Case::new(&mut ChaCha20Rng::seed_from_u64(0));
    case.instructions = vec![I::Mul { a: 2, b: 3 }];
    let mut params: serde_json::Value = case.params().parse().unwrap();
    let generic = [
        &b"midnight:ir-source[v2-generic]:\0"[..],
        &bytes(&case.program()),
    ]
    .concat();
    params["zkir"] = STANDARD.encode(generic).into();
    let [old, new] =
        [case.params(), params.to_string()].map(|it| aureole_zkir::circuit(&it).unwrap().encode());
    assert!(old == new);
}

#[test]
fn parts_are_joined_only_below_the_modulus() {
    // The lowest byte of -1 is zero.
    for (modulus, is_refused) in [(0, false), (1, true)] {
        let mut case = Case::new(&mut ChaCha20Rng::seed_from_u64(0));
        case.instructions = vec![
            I::DivModPowerOfTwo { var: 4, bits: 8 },
            I::ReconstituteField {
                divisor: INPUTS,
                modulus,
                bits: 8,
            },
        ];
        assert_eq!(case.refusal().is_some(), is_refused);
    }
}

#[test]
fn zkir_3_is_refused_by_name_and_other_bytes_as_no_program() {
    for (zkir, words) in [
        ("midnight:ir-source[v3]:", "ZKIR 3"),
        (r#"{"version": {"major": 3, "minor": 0}}"#, "ZKIR 3"),
        ("midnight:ir-source[v2]:", "not a whole program"),
        ("midnight:ir-source[v2-generic]:\x01", "ZKIR 2.1"),
        ("midnight:ir-source[v2-generic]:\0", "not a whole program"),
        ("", "not a whole program"),
    ] {
        let problem =
            aureole_zkir::circuit(&json!({"zkir": STANDARD.encode(zkir)}).to_string()).unwrap_err();
        assert!(
            problem.member == "zkir" && problem.message.contains(words),
            "{problem:?}"
        );
    }
}

#[test]
fn the_arithmetic_for_the_sandbox_equals_that_of_blst() {
    let rng = &mut ChaCha20Rng::seed_from_u64(0);
    let limbs = |value: Fq| aureole_ir::FieldElement(value.to_bytes_le()).to_limbs();
    let mut values = vec![Fq::ZERO, Fq::ONE, Fq::from(u64::MAX)];
    values.extend((0..100).map(|_| Fq::random(&mut *rng)));
    let values = Vec::from_iter(values.into_iter().flat_map(|value| [value, -value]));
    for &a in &values {
        for &b in &values {
            assert_eq!(scalar::add(limbs(a), limbs(b)), limbs(a + b));
            assert_eq!(scalar::subtract(limbs(a), limbs(b)), limbs(a - b));
            assert_eq!(
                scalar::multiply(scalar::multiply(limbs(a), limbs(b)), scalar::R2),
                limbs(a * b)
            );
        }
    }
}
