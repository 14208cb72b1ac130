//! The circuits that are measured, each with a witness.

use std::{fs, path::Path};

use aureole_axiom::{Axiom, from_axiom};
use aureole_base::Work;
use aureole_circuits::Plan;
use aureole_ir::{CheckedCircuit, Circuit, Limits, PublicInput, Witness};
use aureole_merkle::Merkle;
use aureole_peer_sha256 as sha256;
use aureole_sdk::{K, native, record};
use halo2_base::gates::circuit::CircuitBuilderStage;

use crate::action;

/// The input of the circuits of halo2-base.
pub const SECRET: u64 = 7;

/// A row of the table.
pub struct Case {
    /// Its name on the command line.
    pub name: &'static str,
    pub title: &'static str,
    /// Witnesses in one proof.
    pub witnesses: usize,
    /// Proofs of each prover for each number of threads.
    pub rounds: usize,
    record: fn() -> anyhow::Result<(Circuit, Witness)>,
}

const fn case(
    name: &'static str,
    title: &'static str,
    [witnesses, rounds]: [usize; 2],
    record: fn() -> anyhow::Result<(Circuit, Witness)>,
) -> Case {
    Case {
        name,
        title,
        witnesses,
        rounds,
        record,
    }
}

pub const CASES: [Case; 9] = [
    case("merkle-8", "Merkle path of 8", [1, 9], || merkle(8)),
    case("merkle-32", "Merkle path of 32", [1, 9], || merkle(32)),
    case("merkle-32x16", "16 Merkle paths of 32", [16, 5], || {
        merkle(32)
    }),
    case("action", "Orchard's Action", [1, 9], || action::recorded(1)),
    case("wide", "wide, with lookups", [1, 3], || {
        Ok(Plan::wide(14).record())
    }),
    case("sha256", "SHA-256 of 55 blocks", [1, 1], || {
        sha256::recorded(55)
    }),
    case("hashes-12", "halo2-base: 8 hashes", [1, 5], || {
        base(Work::Hashes, 12, 8)
    }),
    case("ecdsa", "halo2-ecc: ECDSA", [1, 3], || {
        base(Work::Ecdsa, 15, 0)
    }),
    case("hashes-18", "halo2-base: 220 hashes", [1, 1], || {
        base(Work::Hashes, 18, 220)
    }),
];

fn merkle(depth: u32) -> anyhow::Result<(Circuit, Witness)> {
    let params = format!(r#"{{"depth": {depth}}}"#);
    let input = format!(
        r#"{{"leaves": ["0x{}"], "leaf_index": 0}}"#,
        "1234567890abcdef".repeat(4)
    );
    let failed = |problem| anyhow::anyhow!("{problem:?}");
    let circuit = native::check::<Merkle>(&params)
        .map_err(failed)?
        .circuit()
        .clone();
    Ok((
        circuit,
        native::witness::<Merkle>(&params, &input).map_err(failed)?,
    ))
}

pub fn base(work: Work, k: u32, hashes: usize) -> anyhow::Result<(Circuit, Witness)> {
    let built = || work.sized(CircuitBuilderStage::Mock, SECRET, k, hashes);
    let result = from_axiom(*built().assigned_instances[0][0].value());
    let circuit = record::circuit_over(
        &Axiom::new(built()),
        K::Fixed(k),
        vec![PublicInput::new("result", 0, 1)],
    )?;
    let witness = record::witness_over(&Axiom::new(built()), &circuit, &[vec![result]])?;
    Ok((circuit, witness))
}

/// Checks a circuit against limits that all cases fit.
pub fn checked(circuit: Circuit) -> anyhow::Result<CheckedCircuit> {
    Ok(circuit.check(&Limits {
        k_max: 18,
        extended_bytes_max: 8 << 30,
        ..Limits::default()
    })?)
}

impl Case {
    /// Records the circuit and its witness into the folder.
    pub fn write(&self, folder: &Path) -> anyhow::Result<()> {
        let (circuit, witness) = (self.record)()?;
        fs::write(
            folder.join(format!("{}.circuit", self.name)),
            circuit.encode(),
        )?;
        Ok(fs::write(
            folder.join(format!("{}.witness", self.name)),
            witness.encode(),
        )?)
    }

    pub fn read(&self, folder: &Path) -> anyhow::Result<(CheckedCircuit, Witness)> {
        let read = |kind| fs::read(folder.join(format!("{}.{kind}", self.name)));
        Ok((
            checked(Circuit::decode(&read("circuit")?)?)?,
            Witness::decode(&read("witness")?)?,
        ))
    }
}
