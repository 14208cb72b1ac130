//! `peers earlier PROGRAM [CASE]...`: our prover beside the one in an earlier build of this program, by turns.

use std::path::Path;

use anyhow::ensure;
use aureole_kernels::Arithmetic;
use aureole_prover::ProverKind;
use serde_json::json;

use crate::{
    cases::Case,
    side::{self, Prover, Request, Side},
};

/// Differences of a few percent take several turns to show, even for the largest circuits.
const TURNS_MIN: usize = 3;

/// Prints the fastest proof of each build on one thread. Both take their arithmetic from `AUREOLE_ARITHMETIC`.
pub fn compare(folder: &Path, program: &Path, cases: &[&Case]) -> anyhow::Result<()> {
    let judge = side::backends(folder, ProverKind::Aureole)?;
    let cores = std::thread::available_parallelism()?.get();
    let arithmetic = Arithmetic::fastest().name();
    println!(
        "{}",
        json!([
            format!("circuit, with `{arithmetic}`"),
            "this build, s",
            "earlier, s",
            "ratio"
        ])
    );
    let mut ratios = json!({});
    for case in cases {
        case.write(folder)?;
        let (circuit, witness) = case.read(folder)?;
        let mut sides = [
            Side::start(case, Prover::Aureole)?,
            Side::of_program(program, case, Prover::Aureole)?,
        ];
        // The second proof of a key makes its tables.
        for side in &mut sides {
            side.ask(Request::Key(cores))?;
            side.ask(Request::Prove(cores))?;
            side.ask(Request::Prove(cores))?;
        }
        let mut fastest = [f64::MAX; 2];
        let mut proofs = [Vec::new(), Vec::new()];
        for _ in 0..case.rounds.max(TURNS_MIN) {
            for (index, side) in sides.iter_mut().enumerate() {
                let step = side.ask(Request::Prove(1))?;
                fastest[index] = fastest[index].min(step.seconds);
                proofs[index] = step.proof;
            }
        }
        let public_inputs = witness.public_inputs.repeat(case.witnesses);
        let claim = (&public_inputs[..], &proofs[0][..]);
        let backend = judge.of(&circuit)?;
        let verdicts = backend.verify_proofs(&circuit, case.witnesses as u32, &[claim])?;
        ensure!(verdicts[0].is_valid(), "stock halo2 refuses our proof");

        let [ours, earlier] = fastest;
        let ratio = ours / earlier;
        println!(
            "{}",
            json!([
                format!("`{}`", case.name),
                format!("{ours:.3}"),
                format!("{earlier:.3}"),
                format!("{ratio:.2}")
            ])
        );
        ratios[case.name] = ratio.into();
    }
    println!("{}", json!({"bench": "earlier", "ratios": ratios}));
    Ok(())
}
