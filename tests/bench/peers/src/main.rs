//! `peers [CASE]...`: proves the same recorded witnesses with our prover and its peers, in turns.
//!
//! Stock halo2 verifies a proof of each prover. The last line of the output has all figures as JSON, from which
//! `cargo xtask bench prove` writes the page. `peers author DEPTH K` is the other side of the bench `throughput`.

mod action;
mod cases;
mod earlier;
mod mutants;
mod side;

use std::path::Path;

use anyhow::{Context as _, ensure};
use aureole_kernels::Arithmetic;
use aureole_prover::{Backends, ProverKind, Speed};
use serde_json::{Value, json};

use crate::{
    cases::{CASES, Case},
    side::{Prover, Request, Side},
};

/// The allocator of the platform's programs, for all sides.
#[global_allocator]
static ALLOCATOR: aureole_allocator::Allocator = aureole_allocator::Allocator;

/// Where parameters and recorded circuits are kept.
const FOLDER: &str = "target/peers/cases";

fn main() -> anyhow::Result<()> {
    let (folder, arguments) = (
        Path::new(FOLDER),
        std::env::args().skip(1).collect::<Vec<_>>(),
    );
    let named = |name: &String| {
        CASES
            .iter()
            .find(|case| case.name == name)
            .with_context(|| format!("no case is named {name}"))
    };
    let chosen = |names: &[String]| match names {
        [] => Ok(Vec::from_iter(&CASES)),
        names => names.iter().map(named).collect(),
    };
    let cases = match arguments.as_slice() {
        [side, case, prover] if side == "side" => {
            return side::serve(folder, named(case)?, serde_json::from_str(prover)?);
        }
        [author, depth, k] if author == "author" => {
            return side::serve_loops(depth.parse()?, k.parse()?);
        }
        [verb, seed] if verb == "mutants" => return mutants::run(folder, seed.parse()?),
        [verb, program, names @ ..] if verb == "earlier" => {
            return earlier::compare(folder, Path::new(program), &chosen(names)?);
        }
        names => chosen(names)?,
    };
    let (judge, cores) = (
        side::backends(folder, ProverKind::Aureole)?,
        std::thread::available_parallelism()?.get(),
    );
    let rows = cases
        .into_iter()
        .map(|case| measure(folder, case, &judge, cores));
    let rows: Vec<Value> = rows.collect::<Result<_, _>>()?;
    let arithmetic = Arithmetic::fastest().name();
    println!(
        "{}",
        json!({"bench": "prove", "cores": cores, "arithmetic": arithmetic, "rows": rows})
    );
    Ok(())
}

fn measure(folder: &Path, case: &Case, judge: &Backends, cores: usize) -> anyhow::Result<Value> {
    case.write(folder)?;
    let (circuit, witness) = case.read(folder)?;
    let (shape, backend) = (circuit.shape(), judge.of(&circuit)?);
    backend.verifying_key(&circuit)?;
    if case.name == "action" {
        action::check_bundle(backend)?;
        println!("the crate orchard verifies our proof of two Actions");
    }
    let mut provers = match backend.name() {
        "halo2-ipa" => vec![
            Prover::Aureole,
            Prover::Scalar,
            Prover::Zakura,
            Prover::Stock,
        ],
        _ => vec![Prover::Aureole, Prover::Stock],
    };
    let has_fma = Arithmetic::all().iter().any(|it| it.name() == "fma");
    provers.extend(has_fma.then_some(Prover::Fma));
    let is_judged = |proof: &[u8]| {
        let claim = (&*witness.public_inputs.repeat(case.witnesses), proof);
        anyhow::Ok(backend.verify_proofs(&circuit, case.witnesses as u32, &[claim])?[0].is_valid())
    };

    let mut sides = Vec::new();
    for prover in &provers {
        let mut side = Side::start(case, *prover)?;
        let (key, first) = (
            side.ask(Request::Key(cores))?,
            side.ask(Request::Prove(cores))?,
        );
        ensure!(
            is_judged(&first.proof)?,
            "stock halo2 refuses the proof of {prover:?}"
        );
        let mut figures = json!({"key_s": key.seconds, "first_s": first.seconds, "first_mib": first.peak_mib, "mib": first.peak_mib});
        if !matches!(prover, Prover::Zakura | Prover::Stock) {
            // This proof makes the tables.
            side.ask(Request::Prove(cores))?;
        }
        if *prover == Prover::Aureole {
            let counted = side.ask(Request::Count(cores))?;
            figures["multiplications"] = counted.multiplications.into();
            figures["least_s"] = counted.seconds.into();
        }
        // Stock halo2 has no tables, so its first proof is like any other.
        let on_all_cores = (*prover == Prover::Stock).then_some(first.seconds);
        sides.push((side, figures, [Vec::new(), Vec::from_iter(on_all_cores)]));
    }
    // A proof that is cut for many cores takes more memory, so those have a process of their own.
    let mut replayed = Side::start(case, Prover::Aureole)?;
    replayed.ask(Request::Key(cores))?;
    for _ in 0..2 {
        replayed.ask(Request::Prove(cores))?;
    }
    let cost = backend.cost(shape, case.witnesses as u32);
    let (mut estimates, mut forecasts) = (
        Vec::new(),
        [1, cores, 16, 64].map(|cores| (cores, Vec::new())),
    );
    for round in 0..case.rounds {
        let speed = Speed::measure(
            &*judge
                .generated_params()
                .proving(Speed::measured_k(shape.k))?,
        )?;
        estimates.push(speed.time(cost.work).as_secs_f64());
        for (index, threads) in [1, cores].into_iter().enumerate() {
            for (prover, (side, figures, seconds)) in provers.iter().zip(&mut sides) {
                // Beside Zakura, stock halo2 is not the peer to beat, and it takes most of the run.
                if *prover == Prover::Stock
                    && (provers.contains(&Prover::Zakura) || (round, index) == (0, 1))
                {
                    continue;
                }
                if matches!(prover, Prover::Scalar | Prover::Fma) && index == 1 {
                    continue;
                }
                let step = side.ask(Request::Prove(threads))?;
                ensure!(
                    round > 0 || is_judged(&step.proof)?,
                    "stock halo2 refuses the proof of {prover:?}"
                );
                figures["mib"] = step.peak_mib.into();
                seconds[index].push(step.seconds);
            }
        }
        for (cores, times) in &mut forecasts {
            let step = replayed.ask(Request::Forecast(*cores))?;
            ensure!(
                round > 0 || is_judged(&step.proof)?,
                "stock halo2 refuses the proof that was cut for {cores} cores"
            );
            times.extend(step.forecast);
        }
    }

    let mut row = json!({
        "name": case.name, "title": case.title, "backend": backend.name(), "k": shape.k, "advice": shape.advice_columns,
        "lookups": shape.lookups, "degree": shape.degree, "work": cost.work, "estimated_s": estimates,
        "estimated_mib": cost.memory.whole_bytes() as f64 / f64::from(1 << 20),
    });
    for (name, (_, times)) in ["one", "all", "16", "64"].into_iter().zip(forecasts) {
        for (index, figure) in ["work_s", "path_s", "time_s"].into_iter().enumerate() {
            row["forecast"][name][figure] = times.iter().map(|times| times[index]).collect();
        }
    }
    for (prover, (_, mut figures, [one, all])) in provers.iter().zip(sides) {
        (figures["one_thread_s"], figures["all_cores_s"]) = (one.into(), all.into());
        row[format!("{prover:?}")] = figures;
    }
    println!("{row}");
    Ok(row)
}
