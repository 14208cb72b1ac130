//! Checks witnesses and proves them. No proof of a witness that fails its check leaves this file.

use std::time::{Duration, Instant};

use aureole_ir::{FieldElement, Phases, Witness};
use aureole_prover::{JobWitness, Proof, ProofJob};

use super::{Prover, ProverStep, refusal};
use crate::child::loaded::Loaded;
use crate::child::micros;
use crate::child::process::{Connection, wipe_witness};
use crate::child::witness::{both_phases, unsatisfied_reply};
use crate::frame::Blobs;
use crate::lent::ReceivedBytes;
use crate::message::{Reply, Stage};

impl Prover {
    pub(super) fn prove(
        &self,
        circuit: &Loaded,
        witnesses: &mut [Witness<ReceivedBytes>],
        stock: bool,
        parent: &mut Connection,
    ) -> Result<(Reply, Blobs), Reply> {
        parent.notify(&Reply::Stage(Stage::Check));
        let public_inputs = witnesses
            .iter()
            .flat_map(|witness| &witness.public_inputs)
            .copied()
            .collect();
        let (proof, checked) = if let [first] = &*witnesses
            && circuit.circuit().phases() != Phases::ONE
        {
            self.prove_in_phases(circuit, first, stock, parent)?
        } else if !stock && self.backend(circuit)?.is_on_card(circuit) {
            parent.notify(&Reply::Stage(Stage::Prove));
            self.prove_beside_check(circuit, witnesses)?
        } else {
            // On the processor both would share the cores, and a wrong input would cost a whole proof.
            let start = Instant::now();
            check_all(circuit, witnesses)?;
            let checked = start.elapsed();
            parent.notify(&Reply::Stage(Stage::Prove));
            // The backend drops each witness, which wipes its bytes, as soon as it has read the values.
            let mut job = ProofJob::new(
                witnesses
                    .iter_mut()
                    .map(std::mem::take)
                    .map(JobWitness::owned),
            );
            job.stock = stock;
            let proof = self.backend(circuit)?.create_proof(circuit, job);
            (
                proof.map_err(|error| refusal(&error, ProverStep::Proof))?,
                checked,
            )
        };
        let reply = Reply::Proved {
            check_micros: micros(checked),
            keygen_micros: micros(proof.timings.keys),
            prove_micros: micros(proof.timings.values.saturating_add(proof.timings.prove)),
            is_from_gpu: !stock && self.backend(circuit)?.is_on_card(circuit),
        };
        Ok((reply, vec![proof.bytes, public_inputs]))
    }

    /// Proves a circuit with challenges. Its witness is complete only in the middle of the proof, and is checked
    /// there. Returns the time for the second phase and the check as well.
    fn prove_in_phases(
        &self,
        circuit: &Loaded,
        first: &Witness<ReceivedBytes>,
        stock: bool,
        parent: &mut Connection,
    ) -> Result<(Proof, Duration), Reply> {
        let (checker, mut checked) = (&circuit.checker, Ok(Duration::ZERO));
        let second = |drawn: &[FieldElement]| {
            let start = Instant::now();
            let mut whole = None;
            let judged = if circuit.circuit().phases().has_second() {
                both_phases(circuit, first, drawn, parent).and_then(|joined| {
                    let checked = checker.check(circuit, whole.insert(joined), Some(drawn));
                    checked.map_err(unsatisfied_reply)
                })
            } else {
                let checked = checker.check(circuit, first, Some(drawn));
                checked.map_err(unsatisfied_reply)
            };
            checked = judged.map(|()| start.elapsed());
            if checked.is_err() {
                whole.iter_mut().for_each(wipe_witness);
                return None;
            }
            parent.notify(&Reply::Stage(Stage::Prove));
            Some(whole.unwrap_or_default())
        };
        let mut job = ProofJob::new([JobWitness::borrowed(first)]);
        (job.second, job.stock) = (Box::new(second), stock);
        let proof = self.backend(circuit)?.create_proof(circuit, job);
        let checked = checked?;
        let mut proof = proof.map_err(|error| refusal(&error, ProverStep::Proof))?;
        proof.timings.prove = proof.timings.prove.saturating_sub(checked);
        Ok((proof, checked))
    }

    /// Proves on a GPU while the processor checks. Returns the time that the check has added as well.
    fn prove_beside_check(
        &self,
        circuit: &Loaded,
        witnesses: &[Witness<ReceivedBytes>],
    ) -> Result<(Proof, Duration), Reply> {
        let (backend, start) = (self.backend(circuit)?, Instant::now());
        let prove = || {
            let job = ProofJob::new(witnesses.iter().map(JobWitness::borrowed));
            (backend.create_proof(circuit, job), start.elapsed())
        };
        let ((proof, proved_after), checked) = rayon::join(prove, || check_all(circuit, witnesses));
        checked?;
        let proof = proof.map_err(|error| refusal(&error, ProverStep::Proof))?;
        Ok((proof, start.elapsed().saturating_sub(proved_after)))
    }
}

fn check_all(circuit: &Loaded, witnesses: &[Witness<ReceivedBytes>]) -> Result<(), Reply> {
    let check = |witness| circuit.checker.check(circuit, witness, None);
    witnesses
        .iter()
        .try_for_each(check)
        .map_err(unsatisfied_reply)
}
