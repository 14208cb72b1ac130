//! The whole translation on R1CS files that these tests write, and the check against damaged translations.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod builder;
mod files;
mod mutants;

use aureole_bn254::Fr;
use aureole_circom_check::{Certificate, CheckError, R1cs, Scalar, check};
use aureole_circom_tables::{Layout, PublicSignal};
use aureole_ir::{CheckedCircuit, Circuit, Limits, Witness};
use ff::Field as _;

use self::builder::{Builder, BuilderOver};
use crate::system::System;

/// A translation, without the module around it.
struct Lowered {
    r1cs: R1cs,
    layout: Layout,
    circuit: Circuit,
    certificate: Certificate,
}

impl Lowered {
    fn new<F: Scalar>(builder: &BuilderOver<F>) -> Self {
        let r1cs = builder.r1cs();
        Self::of(crate::passes::simplify::<F>(&r1cs), r1cs)
    }

    fn of<F: Scalar>(system: System<F>, r1cs: R1cs) -> Self {
        let (layout, certificate) = crate::lay_out(system, &r1cs);
        let public = (r1cs.public_signals() > 0).then(|| PublicSignal {
            name: "out".to_owned(),
            summary: String::new(),
            size: r1cs.public_signals(),
        });
        Self {
            circuit: layout.circuit(public.as_slice()),
            r1cs,
            layout,
            certificate,
        }
    }

    fn check(&self) -> Result<(), CheckError> {
        check(&self.r1cs, &checked(&self.circuit), &self.certificate)
    }

    /// Whether the prover's own check accepts the cells for these values of the wires.
    fn is_satisfied_by<F: Scalar>(&self, values: &[F]) -> bool {
        let columns = self
            .layout
            .witness(|wire| values[wire as usize].to_repr())
            .columns;
        let public = &values[1..=self.r1cs.public_signals() as usize];
        let witness = Witness {
            advice_rows: columns.iter().map(|column| column.len() as u32).collect(),
            advice_values: columns.concat().concat(),
            denominators: Vec::new(),
            public_inputs: public.iter().flat_map(F::to_repr).collect(),
        };
        aureole_check::check(&checked(&self.circuit), &witness).is_ok()
    }
}

fn checked(circuit: &Circuit) -> CheckedCircuit {
    circuit.clone().check(&Limits::default()).unwrap()
}

#[test]
fn a_random_r1cs_is_implied_by_its_circuit_and_its_witness_satisfies_that() {
    fn over<F: Scalar>(seeds: std::ops::Range<u64>) {
        let builders = seeds.map(BuilderOver::<F>::random);
        for (index, builder) in builders.chain([BuilderOver::for_every_pass()]).enumerate() {
            let lowered = Lowered::new(&builder);
            assert_eq!(lowered.circuit.field, F::FIELD);
            assert_eq!(lowered.check(), Ok(()), "circuit {index}");
            assert!(lowered.is_satisfied_by(&builder.values), "circuit {index}");
        }
    }
    over::<Fr>(0..400);
    over::<bls12_381::Scalar>(400..600);
}

#[test]
fn a_circuit_over_one_prime_does_not_pass_for_an_r1cs_over_the_other() {
    let mut lowered = Lowered::new(&Builder::with_long_sum(1));
    lowered.r1cs = BuilderOver::<bls12_381::Scalar>::with_long_sum(1).r1cs();
    assert!(matches!(lowered.check(), Err(CheckError::Circuit(_))));
}

#[test]
fn a_wrong_output_does_not_satisfy_the_circuit() {
    let builder = Builder::for_every_pass();
    let lowered = Lowered::new(&builder);
    assert!(lowered.is_satisfied_by(&builder.values));
    for output in 1..=lowered.r1cs.outputs as usize {
        let mut values = builder.values.clone();
        values[output] += Fr::ONE;
        assert!(!lowered.is_satisfied_by(&values), "output {output}");
    }
}

#[test]
fn a_sum_of_thousands_of_constants_is_translated() {
    let builder = Builder::with_long_sum(5000);
    let lowered = Lowered::new(&builder);
    assert_eq!(lowered.check(), Ok(()));
    assert!(lowered.is_satisfied_by(&builder.values));
}

/// If this fails, users' keys have changed. Undo the change, and make it a part of a new translation.
#[test]
fn translation_1_gives_the_circuits_that_it_always_gave() {
    let digest = |builder| Lowered::new(&builder).circuit.digest().to_string()[..16].to_owned();
    let builders = [
        Builder::for_every_pass(),
        Builder::random(1),
        Builder::random(2),
        Builder::random(3),
    ];
    assert_eq!(
        builders.map(digest),
        [
            "5c95018af4c822db",
            "aca8429f8a1b4efd",
            "125c8b655c110f5b",
            "2502c932acc61a82"
        ]
    );
    let over_bls12_381 = Lowered::new(&BuilderOver::<bls12_381::Scalar>::for_every_pass());
    assert_eq!(
        over_bls12_381.circuit.digest().to_string()[..16],
        *"1e0550d0aa73a661"
    );
}
