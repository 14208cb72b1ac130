//! The whole translation on R1CS files that these tests write, and the check against damaged translations.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod builder;
mod files;
mod mutants;

use aureole_bn254::Fr;
use aureole_circom_check::{Certificate, CheckError, R1cs, check};
use aureole_circom_tables::{Layout, PublicSignal};
use aureole_ir::{CheckedCircuit, Circuit, Limits, Witness};
use ff::{Field as _, PrimeField as _};

use self::builder::Builder;
use crate::system::System;

/// A translation, without the module around it.
struct Lowered {
    r1cs: R1cs,
    layout: Layout,
    circuit: Circuit,
    certificate: Certificate,
}

impl Lowered {
    fn new(builder: &Builder) -> Self {
        let r1cs = builder.r1cs();
        Self::of(crate::passes::simplify(&r1cs), r1cs)
    }

    fn of(system: System, r1cs: R1cs) -> Self {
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
    fn is_satisfied_by(&self, values: &[Fr]) -> bool {
        let columns = self
            .layout
            .witness(|wire| values[wire as usize].to_repr())
            .columns;
        let public = &values[1..=self.r1cs.public_signals() as usize];
        let witness = Witness {
            advice_rows: columns.iter().map(|column| column.len() as u32).collect(),
            advice_values: columns.concat().concat(),
            denominators: Vec::new(),
            public_inputs: public.iter().flat_map(Fr::to_repr).collect(),
        };
        aureole_check::check(&checked(&self.circuit), &witness).is_ok()
    }
}

fn checked(circuit: &Circuit) -> CheckedCircuit {
    circuit.clone().check(&Limits::default()).unwrap()
}

#[test]
fn a_random_r1cs_is_implied_by_its_circuit_and_its_witness_satisfies_that() {
    for seed in 0..400 {
        let builder = Builder::random(seed);
        let lowered = Lowered::new(&builder);
        assert_eq!(lowered.check(), Ok(()), "seed {seed}");
        assert!(lowered.is_satisfied_by(&builder.values), "seed {seed}");
    }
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
}
