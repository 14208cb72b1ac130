//! The bare steps that a call cannot do without, each timed on one thread.

use std::collections::BTreeMap;
use std::fs;
use std::hint::black_box;

use anyhow::ensure;
use aureole_circom_check::R1cs;
use aureole_client::{TaskQuery, rest::TaskPage};
use aureole_ir::{CheckedCircuit, Witness};
use aureole_liabilities::Liabilities;
use aureole_member::{Member, Poseidon};
use aureole_merkle::Merkle;
use aureole_prover::{Halo2Ipa, ParamsDir, VerifyingKeys};
use aureole_sdk::{Fp, Plugin, bn254::Fr, native};
use aureole_tests::circom::{Compiler, write_witness};
use aureole_tests::{params, params_dir};
use serde_json::{Value, json};

use super::inputs::{Inputs, leaves, votes};
use super::timer;
use super::user::{Call, User, wait};

/// Different proofs in a batch. Larger batches take hardly less for each.
const BATCH: usize = 32;

/// About the length of a member's path.
const FILE_BYTES: usize = 1200;

/// Room for the keys of any circuit here.
const KEY_BYTES: u64 = 1 << 30;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Circuit {
    /// With the depth that so many accounts need.
    Liabilities,
    Member,
    /// With a depth of 32.
    Merkle,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    /// Poseidon of two elements over Pasta.
    Hash,
    Bn254Hash,
    /// Writing a new small file.
    File,
    /// A warm proof, with tables.
    Proof(Circuit),
    /// Upstream's verifying key.
    Key(Circuit),
    /// One proof's share of a batch.
    Verification(Circuit),
    /// `aureole health`.
    Request,
    /// Writing a task as JSON, and reading it.
    Record,
    /// Starting Node.js.
    NodeJs,
    /// circom's compilation of the source.
    Circom,
    /// The script with which circom computes a witness.
    CircomWitness,
    /// Reading all terms of the R1CS.
    Constraints,
}

/// The processor's milliseconds for the steps that were timed so far, by step and size.
pub(super) struct Steps<'a> {
    user: &'a User,
    known: BTreeMap<(Step, Option<u32>), f64>,
}

impl Step {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Hash | Self::Bn254Hash => "hash",
            Self::File => "file",
            Self::Proof(_) => "proof",
            Self::Key(_) => "key",
            Self::Verification(_) => "verification",
            Self::Request => "request",
            Self::Record => "record",
            Self::NodeJs => "start of Node.js",
            Self::Circom => "circom's compilation",
            Self::CircomWitness => "circom's witness",
            Self::Constraints => "reading the constraints",
        }
    }

    fn depends_on_size(self) -> bool {
        match self {
            Self::Proof(circuit) | Self::Key(circuit) | Self::Verification(circuit) => {
                circuit == Circuit::Liabilities
            }
            _ => matches!(self, Self::Circom | Self::CircomWitness | Self::Constraints),
        }
    }
}

impl<'a> Steps<'a> {
    pub(super) fn new(user: &'a User) -> Self {
        Self {
            user,
            known: BTreeMap::new(),
        }
    }

    pub(super) fn ms(&mut self, step: Step, size: u32) -> anyhow::Result<f64> {
        let key = (step, step.depends_on_size().then_some(size));
        if let Some(&ms) = self.known.get(&key) {
            return Ok(ms);
        }
        let ms = measure(self.user, step, size)?;
        self.user.remove_outputs()?;
        self.known.insert(key, ms);
        Ok(ms)
    }
}

fn measure(user: &User, step: Step, size: u32) -> anyhow::Result<f64> {
    Inputs::None.prepare(user, size)?;
    let circom = |name: &str| user.folder(Inputs::Circom, size).join(name);
    let backend = || anyhow::Ok(Halo2Ipa::new(ParamsDir::open(params_dir()?)?, KEY_BYTES));
    match step {
        Step::Hash => ms(|| Ok(Fp::poseidon(black_box([Fp::from(3); 2])))),
        Step::Bn254Hash => ms(|| Ok(Fr::poseidon(black_box([Fr::from(3); 2])))),
        Step::File => ms(|| Ok(fs::write(user.new_path(), [b'0'; FILE_BYTES])?)),
        Step::Proof(circuit) => {
            let (circuit, witness) = circuit.record(size)?;
            let backend = backend()?;
            let prove = || Ok(backend.prove(&circuit, &witness)?);
            // The first proof makes the key, and the second the tables.
            prove().and_then(|_| prove())?;
            ms(prove)
        }
        Step::Key(circuit) => {
            let (circuit, _) = circuit.record(size)?;
            let params = params(circuit.shape().k)?;
            ms(|| Ok(VerifyingKeys::new(&circuit, params.clone())?))
        }
        Step::Verification(circuit) => {
            let (circuit, witness) = circuit.record(size)?;
            let backend = backend()?;
            let proofs = (0..BATCH).map(|_| backend.prove(&circuit, &witness));
            let proofs = proofs.collect::<Result<Vec<_>, _>>()?;
            let public_inputs = witness.public_inputs.as_slice();
            let batch = Vec::from_iter(proofs.iter().map(|proof| (public_inputs, &*proof.bytes)));
            backend.verifying(&circuit)?;
            let all = ms(|| {
                let verdicts = backend.verify_batch(&circuit, &batch)?;
                let is_valid = verdicts.iter().all(|verdict| verdict.is_valid());
                ensure!(is_valid, "upstream refuses a proof");
                Ok(())
            })?;
            Ok(all / BATCH as f64)
        }
        Step::Request => ms(|| user.call(Call::Shell("aureole health"), Inputs::None, size)),
        Step::Record => {
            let page = wait(user.node.client()?.tasks(&TaskQuery::default()))?;
            let all = ms(|| {
                Ok(serde_json::from_slice::<TaskPage>(&serde_json::to_vec(
                    &page,
                )?)?)
            })?;
            Ok(all / page.tasks.len() as f64)
        }
        Step::NodeJs => ms(|| user.call(Call::TypeScript(""), Inputs::None, size)),
        Step::Circom => ms(|| Compiler::USUAL.compile(&circom("squares.circom"), &[])),
        Step::CircomWitness => {
            let out = circom("witness.wtns");
            ms(|| write_witness(&circom("squares.r1cs"), &circom("input.json"), &out))
        }
        Step::Constraints => ms(|| {
            let r1cs = R1cs::read(fs::read(circom("squares.r1cs"))?)?;
            let terms = r1cs.constraints().flatten().flat_map(|sum| sum.terms());
            Ok(terms.map(black_box).count())
        }),
    }
}

fn ms<T>(work: impl FnMut() -> anyhow::Result<T>) -> anyhow::Result<f64> {
    Ok(timer::time(work)?.processor_ms)
}

impl Circuit {
    fn record(self, size: u32) -> anyhow::Result<(CheckedCircuit, Witness)> {
        match self {
            Self::Liabilities => {
                let example = serde_json::from_str(<Liabilities as Plugin>::EXAMPLES[0])?;
                record::<Liabilities>(size.next_power_of_two().ilog2().max(1), &example)
            }
            Self::Member => record::<Member>(aureole_member::DEPTH_DEFAULT, &votes(2)?[0]),
            Self::Merkle => record::<Merkle>(32, &leaves(2, 0)),
        }
    }
}

fn record<P: Plugin>(depth: u32, input: &Value) -> anyhow::Result<(CheckedCircuit, Witness)> {
    let params = json!({"depth": depth}).to_string();
    let witness = native::witness::<P>(&params, &input.to_string())?;
    Ok((native::check::<P>(&params)?, witness))
}
