//! What every backend of the registry promises, through the trait alone.

#[cfg(feature = "midnight")]
#[path = "../../../midnight/tests/bls/sample.rs"]
mod midnight;

use std::path::Path;

use aureole_ir::{CheckedCircuit, Field, FieldElement, Limits, Phases, Transcript, Witness};
#[cfg(feature = "midnight")]
use aureole_prover::midnight::constraint_system;
use aureole_prover::{
    BACKENDS, Backend, Backends, Error, JobWitness, Options, ProofJob, ProverKind, Reason, Setup,
    Verdict, WITNESSES_MAX,
};
use rayon::ThreadPoolBuilder;

const INVALID: Verdict = Verdict::Invalid {
    reason: Reason::Proof,
};

pub fn open(options: Options) -> Backends {
    let params = Path::new(concat!(env!("CARGO_TARGET_TMPDIR"), "/prover-params"));
    Backends::open(params, &params.join("bn254"), Setup::Unsafe, options).unwrap()
}

/// A circuit for this backend with a gate, a lookup and a copy: a * b is public, and a is below 4.
pub fn circuit(backend: &str) -> CheckedCircuit {
    let (mut circuit, _) = aureole_handmade::multiply();
    let kzg = aureole_ir::Backend::Halo2Kzg {
        compress_selectors: false,
        phases: Phases::ONE,
    };
    let each = [
        Transcript::Keccak,
        Transcript::Poseidon,
        Transcript::Blake2b,
    ]
    .map(|it| kzg.with_transcript(it));
    if let Some(kzg) = each.into_iter().find(|kzg| kzg.name() == backend) {
        (circuit.backend, circuit.field) = (kzg, Field::Bn254Scalar);
    }
    if backend == "kzg-bls12-381" {
        circuit = without_lookup();
    }
    #[cfg(feature = "midnight")]
    if backend == "midnight" {
        circuit = midnight::circuit();
    }
    assert_eq!(circuit.backend.name(), backend, "give it a circuit here");
    circuit.check(&Limits::default()).unwrap()
}

/// The same product as circom's translation would have it.
fn without_lookup() -> aureole_ir::Circuit {
    use aureole_ir::{
        Column, ColumnKind, Constraint, Expression, FixedCell, Gate, PublicInput, Query,
    };

    let query = |column| Query {
        column,
        rotation: 0,
    };
    let constraint = |expression| Constraint {
        name: "product".to_owned(),
        expression,
    };
    let mut expressions = Vec::from_iter((0..3).map(Expression::Advice));
    expressions.extend([
        Expression::Fixed(0),
        Expression::Instance(0),
        Expression::Product(0, 1),
        Expression::Negated(2),
        Expression::Sum(5, 6),
        Expression::Product(3, 7),
        Expression::Sum(4, 6),
        Expression::Product(3, 9),
    ]);
    aureole_ir::Circuit {
        backend: aureole_ir::Backend::KzgBls12381,
        field: Field::Bls12381Scalar,
        k: 4,
        constraint_system: aureole_ir::ConstraintSystem {
            advice_columns: 3,
            fixed_columns: 1,
            instance_columns: 1,
            advice_queries: (0..3).map(query).collect(),
            fixed_queries: vec![query(0)],
            instance_queries: vec![query(0)],
            expressions,
            gates: vec![Gate {
                name: "multiply".to_owned(),
                constraints: [8, 10].map(constraint).into(),
            }],
            permutation: vec![Column {
                kind: ColumnKind::Advice,
                index: 2,
            }],
            ..Default::default()
        },
        layout: aureole_ir::Layout {
            fixed_cells: vec![FixedCell {
                column: 0,
                row: 0,
                value: FieldElement::from_limbs([1, 0, 0, 0]),
            }],
            ..Default::default()
        },
        public_inputs: vec![PublicInput::new("product", 0, 1)],
        accumulator: None,
        ceremony: None,
    }
}

fn elements(numbers: &[u64]) -> Vec<u8> {
    let element = |number: &u64| FieldElement::from_limbs([*number, 0, 0, 0]).0;
    numbers.iter().flat_map(element).collect()
}

fn witness(circuit: &CheckedCircuit, a: u64, b: u64) -> JobWitness<'static> {
    let columns = 0..circuit.shape().advice_columns;
    JobWitness::owned(Witness {
        advice_rows: columns.map(|column| u32::from(column < 3)).collect(),
        advice_values: elements(&[a, b, a * b]),
        denominators: Vec::new(),
        public_inputs: elements(&[a * b]),
    })
}

/// Runs a test on each backend, with empty caches.
fn each(options: Options, test: impl Fn(&dyn Backend, &CheckedCircuit)) {
    for name in BACKENDS {
        let backends = open(options);
        let circuit = circuit(name);
        test(backends.of(&circuit).unwrap(), &circuit);
    }
}

/// Leaves out Midnight, whose proofs have one witness.
fn each_of_several_witnesses(test: impl Fn(&dyn Backend, &CheckedCircuit)) {
    each(defaults(), |backend, circuit| {
        if backend.name() != "midnight" {
            test(backend, circuit);
        }
    });
}

pub fn defaults() -> Options {
    Options::new(1 << 30)
}

fn prove(backend: &dyn Backend, circuit: &CheckedCircuit) -> Vec<u8> {
    let proof = backend.create_proof(circuit, ProofJob::new([witness(circuit, 2, 3)]));
    proof.unwrap().bytes
}

fn verdict(
    backend: &dyn Backend,
    circuit: &CheckedCircuit,
    public: &[u64],
    proof: &[u8],
) -> Verdict {
    let witnesses = u32::try_from(public.len()).unwrap();
    let verdicts = backend.verify_proofs(circuit, witnesses, &[(&elements(public), proof)]);
    verdicts.unwrap().remove(0)
}

#[test]
fn the_registry_has_the_backends_that_it_names_and_each_refuses_the_circuits_of_the_others() {
    let backends = open(defaults());
    let base = |name: &&str| circuit(name).circuit().backend.base().name();
    let mut names = Vec::from_iter(BACKENDS.iter().map(base));
    names.dedup();
    assert_eq!(Vec::from_iter(backends.all().map(Backend::name)), names);
    for backend in backends.all() {
        for other in BACKENDS.iter().filter(|name| base(name) != backend.name()) {
            let circuit = circuit(other);
            let job = ProofJob::new([witness(&circuit, 2, 3)]);
            for error in [
                backend.keygen(&circuit).unwrap_err(),
                backend.verifying_key(&circuit).unwrap_err(),
                backend.create_proof(&circuit, job).unwrap_err(),
                backend.verify_batch(&circuit, &[]).unwrap_err(),
                backend.contract(&circuit).unwrap_err(),
            ] {
                assert_eq!(error.code(), "circuit.backend", "{error}");
            }
        }
    }
}

#[test]
fn both_keys_have_one_identity_and_stay_in_memory() {
    each(defaults(), |backend, circuit| {
        assert!(!backend.has_verifying_key(circuit));
        let verifying = backend.verifying_key(circuit).unwrap();
        assert!(backend.has_verifying_key(circuit));
        assert_eq!(backend.warm(), []);
        let proving = backend.keygen(circuit).unwrap();
        assert_eq!(backend.warm(), [circuit.digest()]);
        assert_eq!(verifying.key_digest, proving.key_digest);
        assert_eq!(verifying.proof_bytes, prove(backend, circuit).len() as u64);
    });
}

#[test]
fn a_verifying_key_is_kept_in_a_cache_that_is_smaller_than_the_peak_of_making_it() {
    let options = Options {
        verifying_cache_bytes: 1 << 20,
        ..defaults()
    };
    each(options, |backend, circuit| {
        assert!(backend.cost(circuit.shape(), 1).verifying_bytes > options.verifying_cache_bytes);
        backend.verifying_key(circuit).unwrap();
        assert!(backend.has_verifying_key(circuit), "{}", backend.name());
    });
}

#[test]
fn proofs_verify_with_each_prover_on_any_threads_and_with_or_without_tables() {
    let pool = ThreadPoolBuilder::new().num_threads(1).build().unwrap();
    for (prover, table_bytes) in [
        (ProverKind::Aureole, Options::TABLE_BYTES),
        (ProverKind::Aureole, 0),
        (ProverKind::Stock, 0),
    ] {
        let options = Options {
            prover,
            table_bytes,
            ..defaults()
        };
        each(options, |backend, circuit| {
            for (stock, pool) in [(false, None), (false, Some(&pool)), (true, Some(&pool))] {
                let mut job = ProofJob::new([witness(circuit, 2, 3)]);
                (job.stock, job.pool) = (stock, pool);
                let proof = backend.create_proof(circuit, job).unwrap().bytes;
                assert_eq!(verdict(backend, circuit, &[6], &proof), Verdict::Valid);
            }
        });
    }
}

#[test]
fn proofs_after_one_preparation_are_valid_and_share_no_commitment() {
    each(defaults(), |backend, circuit| {
        backend.keygen(circuit).unwrap();
        backend.prepare(circuit, None).unwrap();
        let proofs = [prove(backend, circuit), prove(backend, circuit)];
        for proof in &proofs {
            assert_eq!(verdict(backend, circuit, &[6], proof), Verdict::Valid);
        }
        // Three advice columns, a lookup's three polynomials, a product and the random polynomial.
        let words = proofs[0].chunks(32).zip(proofs[1].chunks(32));
        assert!(words.take(8).all(|(first, second)| first != second));
    });
}

#[test]
fn each_bad_claim_of_a_batch_gets_its_own_reason() {
    each(defaults(), |backend, circuit| {
        let (six, proof) = (elements(&[6]), prove(backend, circuit));
        let longer = [&proof[..], &[0]].concat();
        let claims: [(&[u8], &[u8]); 6] = [
            (&six, &proof),
            (&elements(&[7]), &proof),
            (&six, &longer),
            (&elements(&[6, 0]), &proof),
            (&[0xff; 32], &proof),
            (&six, &proof),
        ];
        let verdicts = backend.verify_batch(circuit, &claims).unwrap();
        let codes = verdicts.iter().map(|verdict| match verdict {
            Verdict::Valid => "valid",
            Verdict::Invalid { reason } => reason.code(),
        });
        let expected = [
            "valid",
            "proof.invalid",
            "proof.length",
            "public_inputs.length",
            "public_inputs.field_non_canonical",
            "valid",
        ];
        assert_eq!(Vec::from_iter(codes), expected, "{}", backend.name());
    });
}

#[test]
fn a_witness_of_another_shape_and_a_number_of_witnesses_outside_the_limits_are_refused() {
    each(defaults(), |backend, circuit| {
        let empty = ProofJob::new([JobWitness::owned(Witness::<Vec<u8>>::default())]);
        let error = backend.create_proof(circuit, empty).unwrap_err();
        assert!(matches!(error, Error::Refused(_)), "{error}");
        for error in [
            backend
                .create_proof(circuit, ProofJob::new([]))
                .unwrap_err(),
            backend.verify_proofs(circuit, 0, &[]).unwrap_err(),
            backend
                .verify_proofs(circuit, WITNESSES_MAX + 1, &[])
                .unwrap_err(),
        ] {
            assert!(error.to_string().contains("1 to 1024"), "{error}");
        }
    });
}

#[test]
fn more_witnesses_cost_more_but_less_than_as_many_proofs() {
    each(defaults(), |backend, circuit| {
        let [one, four] = [1, 4].map(|witnesses| backend.cost(circuit.shape(), witnesses));
        assert!(one.work < four.work && four.work < 4 * one.work);
        assert!(one.memory.prove_bytes < four.memory.prove_bytes);
        assert_eq!(one.memory.key_bytes, four.memory.key_bytes);
    });
}

#[test]
fn a_contract_takes_the_public_inputs_of_each_witness_and_the_proof() {
    each_of_several_witnesses(|backend, circuit| {
        let facts = backend.verifying_key(circuit).unwrap();
        for witnesses in [1, 3] {
            let contract = backend.contract_for(circuit, witnesses).unwrap();
            let bytes = 32 * u64::from(witnesses) + facts.proof_bytes_of(witnesses);
            let for_chain = circuit.circuit().backend.has_contract();
            let calldata_bytes = contract.map(|contract| contract.cost.calldata_bytes);
            assert_eq!(calldata_bytes, for_chain.then_some(bytes));
        }
    });
}

#[test]
fn one_proof_of_several_witnesses_holds_for_their_public_inputs_in_their_order() {
    each_of_several_witnesses(|backend, circuit| {
        let job = ProofJob::new([
            witness(circuit, 2, 3),
            witness(circuit, 1, 5),
            witness(circuit, 3, 7),
        ]);
        let proof = backend.create_proof(circuit, job).unwrap().bytes;
        let facts = backend.verifying_key(circuit).unwrap();
        assert_eq!(proof.len() as u64, facts.proof_bytes_of(3));
        assert_eq!(
            verdict(backend, circuit, &[6, 5, 21], &proof),
            Verdict::Valid
        );
        assert_eq!(verdict(backend, circuit, &[5, 6, 21], &proof), INVALID);
        assert_eq!(verdict(backend, circuit, &[6, 5, 22], &proof), INVALID);
        assert!(!verdict(backend, circuit, &[6, 5], &proof).is_valid());

        let (good, short) = (elements(&[6, 5, 21]), elements(&[6, 5]));
        let too_large = [&short[..], &[0xff; 32]].concat();
        let claims: [(&[u8], &[u8]); 4] = [
            (&good, &proof),
            (&good, &proof),
            (&short, &proof),
            (&too_large, &proof),
        ];
        let verdicts = backend.verify_proofs(circuit, 3, &claims).unwrap();
        assert_eq!(verdicts[..2], [Verdict::Valid, Verdict::Valid]);
        for (verdict, words) in verdicts[2..]
            .iter()
            .zip(["each of the 3 witnesses", "witness 2"])
        {
            assert!(format!("{verdict:?}").contains(words), "{verdict:?}");
        }
    });
}

#[test]
fn stock_halo2_proves_several_witnesses_too() {
    each_of_several_witnesses(|backend, circuit| {
        let mut job = ProofJob::new([
            witness(circuit, 2, 3),
            witness(circuit, 1, 5),
            witness(circuit, 3, 7),
        ]);
        job.stock = true;
        let proof = backend.create_proof(circuit, job).unwrap().bytes;
        assert_eq!(
            verdict(backend, circuit, &[6, 5, 21], &proof),
            Verdict::Valid
        );
        assert_eq!(verdict(backend, circuit, &[5, 6, 21], &proof), INVALID);
    });
}
