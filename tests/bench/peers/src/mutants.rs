//! `peers mutants SEED`: how many dropped constraints the search of `aureole plugin fuzz` reports, how many alarms it
//! raises on unchanged circuits, and how long it takes. `tests/bench/README.md` has the method.

mod drop;
mod subjects;

use std::{path::Path, time::Instant};

use aureole_audit::{Report, Search};
use aureole_base::Work;
use aureole_prover::{Effort, JobWitness, ProofJob, ProverKind};
use rayon::prelude::*;
use serde_json::json;

use self::drop::{Kind, Subject, Verdict};
use crate::{action::VERSION, cases::checked, side};

const KINDS: [Kind; 4] = [Kind::Copy, Kind::Selector, Kind::Polynomial, Kind::Lookup];

/// The first circuits are the mix that has the targets. The rules were tuned on these and on the next one.
const MIX: usize = 3;

/// The report, unless the witness breaks a constraint.
fn search(search: &Search<'_>) -> Option<Report> {
    aureole_prover::search(search, &Effort::unbounded()).ok()
}

pub fn run(folder: &Path, seed: u64) -> anyhow::Result<()> {
    // With the draws of copies, and of each other kind. Two in three of Action's copies are implied by others.
    let subjects = [
        ("Merkle path of 8", subjects::merkle()?, [100, 100]),
        (
            "Orchard's Action",
            subjects::action(1, VERSION)?,
            [230, 100],
        ),
        (
            "halo2-base: 8 hashes",
            subjects::base(Work::Hashes, 12, 8)?,
            [100, 100],
        ),
        (
            "halo2-ecc: ECDSA",
            subjects::base(Work::Ecdsa, 15, 0)?,
            [20, 20],
        ),
        (
            "voting-circuits: delegation",
            subjects::delegation()?,
            [100, 40],
        ),
        ("SHA-256 by `Table16`", subjects::sha256()?, [40, 40]),
    ];
    println!(
        "{}",
        json!([
            "circuit",
            "copies",
            "selector rows",
            "polynomials",
            "lookups",
            "all, with `audit.toml`",
            "unchanged: findings (places)"
        ])
    );
    let (mut mix, mut alarms, mut slowest) = (Vec::new(), Vec::new(), 0_f64);
    let with_file = |it: &Verdict| it.is_reported || it.has_more_free_cells;
    for (at, (title, subject, draws)) in subjects.iter().enumerate() {
        let before = subject.report()?;
        let mutants =
            |kind| subject.mutants(&before, kind, draws[usize::from(kind != Kind::Copy)], seed);
        let kinds: Vec<_> = KINDS
            .into_par_iter()
            .map(mutants)
            .collect::<Result<_, _>>()?;
        let mut cells = Vec::from_iter(
            kinds
                .iter()
                .map(|all| fraction(all.iter().map(|it| it.is_reported))),
        );
        cells.push(fraction(kinds.iter().flatten().map(with_file)));
        let places: u64 = before.findings.iter().map(|it| it.count).sum();
        cells.insert(0, (*title).to_owned());
        cells.push(format!("{} ({places})", before.findings.len()));
        println!("{}", json!(cells));
        alarms.push(before.findings.len());
        mix.extend(kinds.into_iter().flatten().filter(|_| at < MIX));
        if at <= MIX {
            let one_thread = rayon::ThreadPoolBuilder::new().num_threads(1).build()?;
            let ratio = one_thread.install(|| rules_by_proof(folder, subject))?;
            eprintln!("the rules take {ratio:.2} of a proof's time");
            slowest = slowest.max(ratio);
        }
    }
    let bundled = subjects::bundled()?.map(|it| anyhow::Ok(it.report()?.findings.len()));
    let figures = json!({
        "bench": "mutants",
        "cores": std::thread::available_parallelism()?.get(),
        "reported": percent(mix.iter().map(|it| it.is_reported)),
        "copies": percent(mix.iter().filter(|it| it.kind == Kind::Copy).map(|it| it.is_reported)),
        "with_file": percent(mix.iter().map(with_file)),
        "located": percent(mix.iter().filter_map(|it| it.is_located)),
        "bundled": bundled.into_iter().sum::<Result<usize, _>>()?,
        "action": alarms[1],
        "ecdsa": alarms[MIX],
        "time": slowest,
    });
    let [reported, saved] = ["reported", "with_file"].map(|it| figures[it].as_f64().unwrap_or(0.0));
    let sentence = format!(
        "In the first three circuits, the rules report {reported:.0}% of the mutants of seed {seed}, or {saved:.0}% with \
         `audit.toml`. Up to ECDSA, they take at most {slowest:.2} of a proof's time."
    );
    println!("{}\n{figures}", json!(sentence));
    Ok(())
}

fn fraction(hits: impl Iterator<Item = bool> + Clone) -> String {
    match hits.clone().count() {
        0 => "–".to_owned(),
        all => format!("{}/{all}", hits.filter(|it| *it).count()),
    }
}

fn percent(hits: impl Iterator<Item = bool> + Clone) -> f64 {
    100.0 * hits.clone().filter(|it| *it).count() as f64 / hits.count() as f64
}

/// The time of a search without the probe, divided by that of a warm proof: the median of five turns.
fn rules_by_proof(folder: &Path, subject: &Subject) -> anyhow::Result<f64> {
    let backends = side::backends(folder, ProverKind::Aureole)?;
    let (mut rules, mut ratios) = (subject.search(&subject.circuit), Vec::new());
    rules.probe = false;
    for _ in 0..7 {
        let (job, start) = (
            ProofJob::new([JobWitness::borrowed(&subject.witness)]),
            Instant::now(),
        );
        backends
            .of(&subject.circuit)?
            .create_proof(&subject.circuit, job)?;
        let proved = Instant::now();
        search(&rules);
        ratios.push(proved.elapsed().div_duration_f64(proved - start));
    }
    // The first two proofs make the key and the tables.
    ratios[2..].sort_by(f64::total_cmp);
    Ok(ratios[4])
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use orchard::circuit::OrchardCircuitVersion::InsecurePreNu6_2;

    use super::*;

    #[test]
    fn orchards_old_circuit_is_reported_at_the_two_cells_that_its_fixed_one_copies()
    -> anyhow::Result<()> {
        for seed in 1..=3 {
            let suspects = |version| {
                let mut cells = BTreeSet::new();
                for finding in subjects::action(seed, version)?.report()?.findings {
                    let first = finding.places.iter().map(|place| &place[0]);
                    cells
                        .extend(first.map(|it| {
                            (finding.rule, finding.region.clone(), it.column, it.offset)
                        }));
                }
                anyhow::Ok(cells)
            };
            let (old, fixed) = (suspects(InsecurePreNu6_2)?, suspects(VERSION)?);
            let base = [0, 1].map(|column| {
                (
                    "untied",
                    "variable-base scalar mul".to_owned(),
                    column,
                    Some(2),
                )
            });
            assert_eq!(&old ^ &fixed, base.into(), "seed {seed}");
            assert!(fixed.iter().all(|it| it.0 != "untied"), "{fixed:?}");
        }
        Ok(())
    }
}
