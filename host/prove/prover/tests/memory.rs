//! The estimates against the process's real memory. Linux only: it reads `/proc/self`.
//!
//! A test program of its own, so that no other test's memory is counted.

#![cfg(target_os = "linux")]
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    missing_docs,
    reason = "tests state facts; a broken one should stop right there"
)]

use aureole_ir::{CheckedCircuit, Limits, PublicInput, Witness};
use aureole_prover::{Halo2Ipa, ParamsDir, estimate, verifying_bytes};
use aureole_sdk::{K, record};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Fixed, Selector},
    poly::Rotation,
};
use pasta_curves::Fp;

mod resident;

use resident::{forget_peak, memory};

const K_TESTED: u32 = 11;

/// Ten advice columns under a gate of degree 6, six fixed columns, all in the permutation.
struct Wide;

#[derive(Clone)]
struct Config {
    advice: Vec<Column<Advice>>,
    fixed: Vec<Column<Fixed>>,
    on: Selector,
}

impl Circuit<Fp> for Wide {
    type Config = Config;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Config {
        let advice: Vec<_> = (0..10).map(|_| meta.advice_column()).collect();
        let fixed: Vec<_> = (0..6).map(|_| meta.fixed_column()).collect();
        let on = meta.selector();
        advice
            .iter()
            .for_each(|column| meta.enable_equality(*column));
        fixed
            .iter()
            .for_each(|column| meta.enable_equality(*column));
        meta.create_gate("fifth powers", |cells| {
            let on = cells.query_selector(on);
            let sum = advice
                .iter()
                .map(|column| cells.query_advice(*column, Rotation::cur()));
            let sum = sum.reduce(|sum, value| sum + value).unwrap();
            vec![on * sum.clone().square() * sum.clone().square() * sum]
        });
        Config { advice, fixed, on }
    }

    fn synthesize(&self, config: Config, mut layouter: impl Layouter<Fp>) -> Result<(), Error> {
        layouter.assign_region(
            || "rows",
            |mut region| {
                for row in 0..64 {
                    config.on.enable(&mut region, row)?;
                    for column in &config.advice {
                        region.assign_advice(|| "", *column, row, || Value::known(Fp::zero()))?;
                    }
                    for column in &config.fixed {
                        region.assign_fixed(|| "", *column, row, || Value::known(Fp::one()))?;
                    }
                }
                Ok(())
            },
        )
    }
}

fn recorded() -> (CheckedCircuit, Witness) {
    let none: Vec<PublicInput> = Vec::new();
    let circuit = record::circuit(&Wide, K::Fixed(K_TESTED), none).unwrap();
    let circuit = circuit.check(&Limits::default()).unwrap();
    let witness = record::witness(&Wide, circuit.circuit(), &[]).unwrap();
    (circuit, witness)
}

#[test]
fn estimates_bound_what_is_measured() {
    let dir = concat!(env!("CARGO_TARGET_TMPDIR"), "/prover-params");
    let backend = Halo2Ipa::new(ParamsDir::open(dir).unwrap(), 1 << 30);
    let (circuit, witness) = recorded();
    let holds = |what: &str, bound: u64| {
        let peak = memory("VmHWM");
        assert!(
            peak <= bound * 5 / 4,
            "{what}: peak {peak}, estimate {bound}"
        );
        assert!(peak >= bound / 4, "{what}: peak {peak}, estimate {bound}");
    };

    forget_peak();
    backend.prove(&circuit, &witness).unwrap();
    holds("proving", estimate(circuit.shape()).whole_bytes());

    drop(backend);
    let backend = Halo2Ipa::new(ParamsDir::open(dir).unwrap(), 1 << 30);
    forget_peak();
    backend.verifying(&circuit).unwrap();
    holds("verifying", verifying_bytes(circuit.shape()));
}
