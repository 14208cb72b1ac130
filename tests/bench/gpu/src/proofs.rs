//! One circuit's proofs: on the card, by the peer and on the processor, in turns.

use std::{path::Path, sync::Arc, time::Instant};

use anyhow::{Context as _, ensure};
use aureole_axiom::{Axiom, from_axiom};
use aureole_backend::{JobWitness, Options};
use aureole_ir::{Backend, CheckedCircuit, PublicInput, Witness};
use aureole_kzg::{Forgeable, Params, ProofFormat, ProvingKeys};
use aureole_plonk::Randomness;
use aureole_sdk::{K, record};
use gpu_circuits::{Case, Request, instance};
use rand_chacha::{
    ChaCha8Rng,
    rand_core::{RngCore as _, SeedableRng as _},
};
use serde_json::{Value, json};

use crate::{card::Card, median, peer::Peer};

/// The processor's budget for the tables of all circuits together. It is more than they can use.
const PROCESSOR_TABLE_BYTES: u64 = 32 << 30;

type Keys = ProvingKeys<Forgeable>;

/// A circuit whose provers are ready, but for the card.
pub struct Prepared {
    name: String,
    circuit: Arc<CheckedCircuit>,
    witness: Witness,
    params: Arc<Params<Forgeable>>,
    processor: Keys,
    /// The processor's proof from seeded randomness.
    expected: Vec<u8>,
    peer: Option<Peer>,
}

struct Seeded(ChaCha8Rng);

impl Randomness for Seeded {
    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), aureole_plonk::Error> {
        self.0.fill_bytes(bytes);
        Ok(())
    }
}

fn prove(
    keys: &Keys,
    witness: &Witness,
    randomness: Option<&mut dyn Randomness>,
) -> anyhow::Result<Vec<u8>> {
    let (witnesses, second) = (vec![JobWitness::borrowed(witness)], Box::new(|_: &_| None));
    Ok(keys
        .prove_all(witnesses, second, ProofFormat::Evm, randomness)?
        .bytes)
}

fn seeded_proof(keys: &Keys, witness: &Witness) -> anyhow::Result<Vec<u8>> {
    prove(
        keys,
        witness,
        Some(&mut Seeded(ChaCha8Rng::seed_from_u64(1))),
    )
}

fn recorded(case: &Case) -> anyhow::Result<(CheckedCircuit, Witness)> {
    let built = case.circuit(None)?;
    let public = Vec::from_iter(instance(&built).into_iter().map(from_axiom));
    let (built, named) = (
        Axiom::new(built),
        PublicInput::new("result", 0, public.len() as u32),
    );
    let mut circuit = record::circuit_over(&built, K::Fixed(case.k), vec![named])?;
    drop(built);
    circuit.backend = Backend::Halo2Kzg {
        compress_selectors: false,
        phases: circuit.phases(),
    };
    let witness = record::witness_over(&Axiom::new(case.circuit(None)?), &circuit, &[public])?;
    Ok((
        circuit.check(&aureole_backend::circuit_limits(case.k))?,
        witness,
    ))
}

impl Prepared {
    /// With a folder for its parameters, the peer takes part.
    pub fn new(name: &str, peer_folder: Option<&Path>) -> anyhow::Result<Self> {
        let case: Case = name.parse()?;
        let params = Arc::new(Params::make_forgeable(case.k)?);
        let peer = peer_folder.map(|folder| Peer::start(name, &params, folder));
        let mut peer = peer.transpose()?;
        let (circuit, witness) = recorded(&case)?;
        let (circuit, mut options) = (Arc::new(circuit), Options::new(0));
        options.table_bytes = PROCESSOR_TABLE_BYTES;
        let processor = Keys::with_options(Arc::clone(&circuit), Arc::clone(&params), options)?;
        let expected = seeded_proof(&processor, &witness)?;
        if let Some(peer) = &mut peer {
            peer.ask(Request::Proof)?;
        }
        Ok(Self {
            name: name.to_owned(),
            circuit,
            witness,
            params,
            processor,
            expected,
            peer,
        })
    }

    /// A key on the card, whose proofs before and after its tables have the processor's bytes.
    fn key_on(&self, card: &Card, table_bytes: u64) -> anyhow::Result<Keys> {
        let (circuit, params) = (Arc::clone(&self.circuit), Arc::clone(&self.params));
        let keys = Keys::on_device(circuit, params, card.arithmetic, table_bytes)?;
        for _ in 0..2 {
            let is_equal = seeded_proof(&keys, &self.witness)? == self.expected;
            ensure!(is_equal, "the card's proof is not the processor's");
        }
        Ok(keys)
    }

    fn verify(&self, public_inputs: &[u8], proof: &[u8]) -> anyhow::Result<()> {
        let verdict = (self.processor.verifying()).verify(public_inputs, proof, ProofFormat::Evm);
        verdict.context("halo2-axiom refuses a proof")
    }

    fn seconds(&self, keys: &Keys) -> anyhow::Result<f64> {
        let start = Instant::now();
        let proof = prove(keys, &self.witness, None)?;
        let seconds = start.elapsed().as_secs_f64();
        self.verify(&self.witness.public_inputs, &proof)?;
        Ok(seconds)
    }

    fn seconds_of_peer(&mut self, request: Request) -> anyhow::Result<Option<f64>> {
        let Some(peer) = &mut self.peer else {
            return Ok(None);
        };
        let answer = peer.ask(request)?;
        self.verify(&answer.public_inputs, &answer.proof)?;
        Ok(Some(answer.seconds))
    }

    /// The medians of so many rounds on the card. The processor takes part in fewer.
    pub fn measure(
        mut self,
        card: &Card,
        [rounds, processor_rounds]: [usize; 2],
    ) -> anyhow::Result<Value> {
        let before = card.free_after_release()?;
        let plain = self.key_on(card, 0)?;
        let (plain_seconds, plain_free) = (self.seconds(&plain)?, card.free_bytes()?);
        drop(plain);

        let keys = self.key_on(card, card.free_after_release()? / 2)?;
        if processor_rounds > 0 {
            // The second proof makes the tables.
            self.seconds(&self.processor)?;
        }
        let [mut ours, mut peer, mut processor, mut task] = [const { Vec::new() }; 4];
        for round in 0..rounds {
            ours.push(self.seconds(&keys)?);
            peer.extend(self.seconds_of_peer(Request::Proof)?);
            if round < processor_rounds {
                processor.push(self.seconds(&self.processor)?);
            }
        }
        let free = card.free_bytes()?;
        let steps = card.timed.steps_of(|| self.seconds(&keys).map(drop))?;
        drop(keys);

        let with_peer = card.free_after_release()?;
        for _ in 0..processor_rounds {
            task.extend(self.seconds_of_peer(Request::Task)?);
        }
        let had_peer = self.peer.take().is_some();
        let peer_bytes = card.free_bytes()?.saturating_sub(with_peer);
        let steps = steps.into_iter().map(|(name, (calls, took))| {
            json!({"name": name, "calls": calls, "seconds": took.as_secs_f64()})
        });
        let own_bytes = |free: u64| card.idle_bytes + before.saturating_sub(free);
        Ok(json!({
            "name": self.name,
            "advice_columns": self.circuit.shape().advice_columns,
            "card": median(&ours),
            "card_rounds": ours,
            "card_without_tables": plain_seconds,
            "peer": median(&peer),
            "peer_rounds": peer,
            "peer_task": median(&task),
            "processor": median(&processor),
            "card_bytes": own_bytes(free),
            "card_bytes_without_tables": own_bytes(plain_free),
            "peer_bytes": had_peer.then_some(peer_bytes),
            "steps": Vec::from_iter(steps),
        }))
    }
}
