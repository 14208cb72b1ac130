//! Compares the estimates with the process's real memory use, for circuits where gates dominate and
//! columns hardly count. Linux only: it reads `/proc/self`.
//!
//! A test program of its own, so that no other test's memory is counted.

#![cfg(target_os = "linux")]
#![allow(
    clippy::unwrap_used,
    missing_docs,
    reason = "tests state facts; a broken one should stop right there"
)]

use aureole_ir::{CheckedCircuit, Limits};
use aureole_prover::{Halo2Ipa, ParamsDir, estimate, verifying_bytes};
use aureole_sdk::{K, record};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Selector},
    poly::Rotation,
};
use pasta_curves::Fp;

mod resident;

use resident::{forget_peak, memory};

/// Sixteen constraints for each of 128 selectors that are never on: halo2 puts all of them into one column,
/// and a product with a factor for each into every constraint.
struct SharedSelectorColumn;

impl Circuit<Fp> for SharedSelectorColumn {
    type Config = ();
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) {
        let column = meta.advice_column();
        meta.set_minimum_degree(129);
        for _ in 0..128 {
            let on = meta.selector();
            meta.create_gate("shares its selector's column", |cells| {
                let on = cells.query_selector(on);
                vec![on * cells.query_advice(column, Rotation::cur()); 16]
            });
        }
    }

    fn synthesize(&self, (): (), _: impl Layouter<Fp>) -> Result<(), Error> {
        Ok(())
    }
}

/// `a + (a + (a + ...))`: each sum waits for the one on its right.
struct RightNestedSum;

impl Circuit<Fp> for RightNestedSum {
    type Config = (Column<Advice>, Selector);
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        let (column, on) = (meta.advice_column(), meta.selector());
        meta.set_minimum_degree(9);
        meta.create_gate("leans to the right", |cells| {
            let on = cells.query_selector(on);
            let value = cells.query_advice(column, Rotation::cur());
            let sum = (0..900).fold(value.clone(), |sum, _| value.clone() + sum);
            vec![on * sum]
        });
        (column, on)
    }

    fn synthesize(
        &self,
        (column, on): Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        layouter.assign_region(
            || "zero",
            |mut region| {
                on.enable(&mut region, 0)?;
                let zero = || Value::known(Fp::zero());
                region.assign_advice(|| "zero", column, 0, zero).map(|_| ())
            },
        )
    }
}

fn checked<C: Circuit<Fp>>(circuit: &C, k: u32) -> CheckedCircuit {
    let recorded = record::circuit(circuit, K::Fixed(k), Vec::new()).unwrap();
    recorded.check(&Limits::default()).unwrap()
}

#[test]
fn the_memory_estimate_covers_gate_expressions() {
    let dir = concat!(env!("CARGO_TARGET_TMPDIR"), "/prover-params");
    let backend = Halo2Ipa::new(ParamsDir::open(dir).unwrap(), 1 << 30);
    let holds = |peak: u64, bound: u64| {
        assert!(peak <= bound * 5 / 4, "peak {peak}, estimate {bound}");
        assert!(peak >= bound / 4, "peak {peak}, estimate {bound}");
    };

    let sharing = checked(&SharedSelectorColumn, 4);
    forget_peak();
    backend.verifying(&sharing).unwrap();
    holds(memory("VmHWM"), verifying_bytes(sharing.shape()));

    let leaning = checked(&RightNestedSum, 11);
    let witness = record::witness(&RightNestedSum, leaning.circuit(), &[]).unwrap();
    forget_peak();
    let before = memory("VmRSS");
    backend.prove(&leaning, &witness).unwrap();
    let (peak, bound) = (
        memory("VmHWM").saturating_sub(before),
        estimate(leaning.shape()).whole_bytes(),
    );
    // What the first key freed may be used again, so this peak has no lower bound.
    assert!(peak <= bound, "peak {peak}, estimate {bound}");
}
