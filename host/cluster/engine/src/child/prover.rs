//! The prover process: makes keys and proofs, checks witnesses and verifies proofs. It keeps its
//! circuits in memory.
//!
//! A circuit arrives once as bytes, is decoded and checked, and is then requested by digest. Its
//! keys are made at its preparation and kept within the prover's byte budget. A witness's data is
//! wiped after each request. A proof starts with the requested number of threads: when
//! tasks queue, several proofs with one thread each finish sooner.

mod errors;
mod proving;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use aureole_ir::{Annotations, CheckedCircuit, Circuit};
use aureole_ledger::codes;
use aureole_prover::{
    Backend, Backends, Checker, CircuitReport, Cost, KeyDigest, StoredKey, check, circuit_limits,
    explain, key_cells,
};
use aureole_store::Digest;
use rayon::ThreadPool;
use serde_json::json;

pub(super) use self::errors::{malformed, refusal};
use super::key_makers::KeyMakers;
use super::loaded::{Loaded, PartialCircuit};
use super::lru::BoundedCache;
use super::pools::{thread_pool, with_share_of_cores};
use super::process::{Connection, forget_peak, peak_bytes, wipe_witness};
use super::witness::{judge, receive, receive_all};
use super::{Service, foreign, micros, plain, take};
use crate::frame::Blobs;
use crate::gpus::GpuSettings;
use crate::limits::{LOADED_CIRCUITS_BYTES, LOADED_CIRCUITS_MAX, VERIFIER_CIRCUITS_PART};
use crate::message::{CircuitLimits, Key, Prepared, Reply, Request, Size, Usage};
use crate::problem::{Problem, library_problem};
use crate::together;

pub(super) struct Prover {
    backends: Arc<Backends>,
    settings: Settings,
    circuits: BoundedCache<Arc<Loaded>>,
    arriving: PartialCircuit,
    /// The threads of the last request. There is no global pool: with a process for each core, idle
    /// threads would grow with the square of the cores.
    pool: Option<Arc<ThreadPool>>,
    key_makers: KeyMakers,
    /// The digests of verifying keys in memory, by circuit. It saves hashing a key's whole text for each verdict.
    key_digests: BTreeMap<[u8; 32], Key>,
    /// The circuit of the last proof, until its next proof has been prepared.
    proved: Option<Arc<Loaded>>,
}

/// What the parent has set; see [`ProversConfig`](crate::ProversConfig).
pub(super) struct Settings {
    pub(super) threads: usize,
    pub(super) limits: CircuitLimits,
    pub(super) table_bytes: u64,
    pub(super) shared_key_bytes: u64,
    pub(super) verifies_only: bool,
    pub(super) prepares_next: bool,
    pub(super) gpus: Option<Box<GpuSettings>>,
}

/// The prover's activity when an error occurred.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ProverStep {
    Keygen,
    Proof,
    Verification,
}

impl Prover {
    pub(super) fn new(backends: Backends, settings: Settings) -> Self {
        let circuit_bytes = match settings.verifies_only {
            true => {
                LOADED_CIRCUITS_BYTES.max(settings.limits.memory_bytes / VERIFIER_CIRCUITS_PART)
            }
            false => LOADED_CIRCUITS_BYTES,
        };
        Self {
            backends: Arc::new(backends),
            settings,
            circuits: BoundedCache::new(LOADED_CIRCUITS_MAX, circuit_bytes),
            arriving: PartialCircuit::default(),
            pool: None,
            key_makers: KeyMakers::default(),
            key_digests: BTreeMap::new(),
            proved: None,
        }
    }

    /// The threads that a request asks for, at most the process's number.
    fn pool_for(&mut self, request: &Request) -> Result<Arc<ThreadPool>, Reply> {
        let threads = match *request {
            Request::Prepare { threads, .. } | Request::Prove { threads, .. } if threads > 0 => {
                self.settings.threads.min(threads as usize)
            }
            _ => self.settings.threads,
        };
        let kept = self.pool.take();
        let pool = match kept.filter(|pool| pool.current_num_threads() == threads) {
            Some(pool) => pool,
            None => Arc::new(thread_pool(threads)?),
        };
        Ok(Arc::clone(self.pool.insert(pool)))
    }

    /// In a verifier, answers that the circuit's key is pending until other threads have made it.
    fn require_key(&mut self, circuit: &Arc<Loaded>) -> Result<(), Reply> {
        if !self.backend(circuit)?.has_verifying_key(circuit) {
            // A key that is made again may be another one.
            self.key_digests.clear();
        }
        if !self.settings.verifies_only {
            return Ok(());
        }
        self.check_memory(circuit, false)?;
        self.key_makers
            .require(&self.backends, circuit, &self.settings)
    }

    /// Reports the work's peak memory, and the keys that are warm now, to the parent.
    fn tell_usage(&self, parent: &mut Connection) {
        let warm = self.backends.warm().into_iter();
        parent.notify(&Reply::Usage(Usage {
            peak_bytes: peak_bytes(),
            warm: warm.map(|digest| Key(digest.0)).collect(),
            warm_bytes: self.backends.warm_bytes(),
            gpu_problems: self.backends.take_gpu_problems(),
        }));
    }

    fn answer(
        &mut self,
        request: &Request,
        blobs: Blobs,
        parent: &mut Connection,
    ) -> Result<(Reply, Blobs), Reply> {
        match *request {
            Request::Prepare {
                circuit,
                proving,
                export,
                ..
            } => {
                let circuit = self.circuit(circuit)?;
                self.check_memory(&circuit, proving)?;
                self.require_key(&circuit)?;
                forget_peak();
                let reply = self.prepare(&circuit, proving, export);
                self.tell_usage(parent);
                reply
            }
            Request::Prove {
                circuit,
                ref lent,
                stock,
                ..
            } => {
                let circuit = self.circuit(circuit)?;
                self.check_memory(&circuit, true)?;
                forget_peak();
                let mut witnesses = receive_all(&circuit, lent, blobs)?;
                let reply = self.prove(&circuit, &mut witnesses, stock, parent);
                witnesses.iter_mut().for_each(wipe_witness);
                // A large circuit's preparation would hold up the next request for seconds.
                self.proved = (reply.is_ok() && !stock && !circuit.is_large).then_some(circuit);
                self.tell_usage(parent);
                reply
            }
            Request::Check { circuit, ref lent } => {
                let circuit = self.circuit(circuit)?;
                let witness = receive(lent.as_ref(), blobs)?;
                let public_inputs = witness.public_inputs.clone();
                let checked = judge(&circuit, witness, parent, check)?;
                let decided = self.backend(&circuit)?.decide(&circuit, &public_inputs);
                decided.map_err(|error| refusal(&error, ProverStep::Proof))?;
                Ok(checked)
            }
            Request::Diagnose {
                circuit,
                ref lent,
                values,
            } => {
                let circuit = self.circuit(circuit)?;
                let mut blobs = blobs.into_iter();
                let annotations = blobs.next().unwrap_or_default();
                let annotations =
                    Annotations::decode(&annotations).map_err(|error| malformed(&error))?;
                let witness = receive(lent.as_ref(), blobs.collect())?;
                judge(&circuit, witness, parent, |circuit, witness| {
                    explain(circuit, &annotations, witness, values)
                })
            }
            Request::ImportKey { circuit, digest } => {
                let (circuit, [bytes]) = (self.circuit(circuit)?, take(blobs)?);
                let digest = KeyDigest(digest.0);
                self.backend(&circuit)?
                    .import_key(&circuit, StoredKey { digest, bytes });
                Ok(plain(Reply::Done))
            }
            Request::Verify { circuit } => {
                let circuit = self.circuit(circuit)?;
                self.require_key(&circuit)?;
                self.verify(&circuit, &blobs)
            }
            Request::Contract { circuit } => {
                let circuit = self.circuit(circuit)?;
                self.require_key(&circuit)?;
                self.contract(&circuit)
            }
            Request::KeyForFile { circuit } => {
                let circuit = self.circuit(circuit)?;
                self.require_key(&circuit)?;
                let key = self.backend(&circuit)?.key_for_file(&circuit);
                let key = key.map_err(|error| refusal(&error, ProverStep::Keygen))?;
                Ok((Reply::Done, Vec::from_iter(key)))
            }
            Request::ParamsFile {
                circuit,
                ref ceremony_dir,
            } => {
                let circuit = self.circuit(circuit)?;
                // The key's threads generate or cut missing parameters, while this one goes on verifying.
                self.require_key(&circuit)?;
                let file = self.backends.params_file(&circuit, ceremony_dir);
                Ok((Reply::Done, vec![file.map_err(|it| errors::failed(&it))?]))
            }
            Request::Draw { circuit, ref title } => {
                super::drawing::draw(&self.circuit(circuit)?.circuit, title, &blobs)
            }
            Request::CircuitPart { total } => Ok(plain(self.arriving.add(&blobs, total))),
            Request::Crates { circuit, setup } => Ok(plain(self.circuit(circuit)?.crates(setup))),
            Request::GenerateParams { k_min, k_max } => {
                self.backends
                    .generated_params()
                    .generate_missing(k_min..=k_max, |k| parent.notify(&Reply::Params { k }))
                    .map_err(|error| refusal(&error, ProverStep::Keygen))?;
                Ok(plain(Reply::Done))
            }
            Request::TestGpus if let Some(settings) = &self.settings.gpus => {
                let (passed, problems) = aureole_prover::test_gpus(&settings.gpus, settings.k_min);
                Ok(plain(Reply::Gpus { passed, problems }))
            }
            _ => Ok(foreign()),
        }
    }

    /// A circuit that was loaded before.
    fn circuit(&mut self, key: Key) -> Result<Arc<Loaded>, Reply> {
        self.circuits.get(key).cloned().ok_or(Reply::NeedCircuit)
    }

    /// The proof system that a circuit is for.
    fn backend(&self, circuit: &CheckedCircuit) -> Result<&dyn Backend, Reply> {
        let backend = self.backends.of(circuit);
        backend.map_err(|error| refusal(&error, ProverStep::Keygen))
    }

    /// What the circuit's proof system predicts for it, with the tables of its check.
    fn cost(&self, circuit: &Loaded) -> Result<Cost, Reply> {
        let mut cost = self
            .backend(circuit)?
            .cost(circuit.shape(), circuit.witnesses());
        cost.memory.key_bytes += Checker::bytes_max(circuit.shape());
        Ok(cost)
    }

    /// Decodes and checks a circuit, and keeps it.
    fn load(&mut self, key: Key, bytes: &[u8]) -> Result<Arc<Loaded>, Reply> {
        if let Ok(circuit) = self.circuit(key) {
            return Ok(circuit);
        }
        let limits = circuit_limits(self.settings.limits.k_max);
        let (inputs, single) = together::split(bytes);
        let circuit = Circuit::decode(single).map_err(|error| malformed(&error))?;
        let circuit = circuit
            .check(&limits)
            .map_err(|refusal| Reply::Refused(library_problem(refusal.code, &refusal, None)))?;
        let digest = match inputs {
            None => Digest::from_bytes(circuit.digest().0),
            Some(_) => Digest::of(bytes),
        };
        if *digest.as_bytes() != key.0 {
            return Err(Reply::Failed {
                detail: format!("the circuit's bytes have digest {digest}"),
            });
        }
        let circuit = Loaded {
            checker: Checker::new(&circuit),
            is_large: key_cells(circuit.shape()) >= self.settings.limits.large_key_cells,
            circuit,
            key,
            inputs,
        };
        circuit.check_inputs(&limits)?;

        let circuit = Arc::new(circuit);
        let bytes = bytes.len() as u64 + Checker::bytes_max(circuit.shape());
        self.circuits.put(key, Arc::clone(&circuit), bytes);
        Ok(circuit)
    }

    /// Loads a circuit if the request has its bytes, and estimates it.
    fn measure(&mut self, key: Key, blobs: Blobs) -> Result<Size, Reply> {
        let circuit = match self.arriving.finish(blobs) {
            Some(bytes) => self.load(key, &bytes)?,
            None => self.circuit(key)?,
        };
        let (cost, shape) = (self.cost(&circuit)?, circuit.shape());
        let of_stock_key = if circuit.is_large {
            cost.verifying_bytes
        } else {
            0
        };
        Ok(Size {
            preparing_bytes: cost.memory.whole_bytes().max(of_stock_key),
            advice_cells: u64::from(shape.rows) * u64::from(shape.advice_columns),
            memory_bytes: cost.memory.whole_bytes(),
            work: cost.work,
            is_large: circuit.is_large,
            key_prefix: Key(aureole_prover::KeyFiles::prefix(&circuit)),
            pasta_k: circuit.pasta_k(),
        })
    }

    /// Refuses a circuit that needs more memory than this worker has, before any work. If needed,
    /// keys of other circuits are removed from memory. Verifying needs no proving key.
    fn check_memory(&self, circuit: &Loaded, proving: bool) -> Result<(), Reply> {
        let cost = self.cost(circuit)?;
        let (item, needed) = match proving {
            true => ("parameters, keys and a proof", cost.memory.whole_bytes()),
            false => (
                "parameters and the verifying key",
                self.backend(circuit)?.verifying_bytes(circuit),
            ),
        };
        let there = self.settings.limits.memory_bytes;
        if needed <= there {
            if proving {
                let free = (there - needed).saturating_sub(self.settings.table_bytes);
                // An earlier key above this process's share goes before the next is made.
                self.backends
                    .make_room(circuit, free.min(self.settings.shared_key_bytes));
            }
            return Ok(());
        }
        let detail = format!(
            "{item} of this circuit would need about {needed} bytes of memory, this worker has \
             {there}"
        );
        Err(Reply::TooSmall { detail, needed })
    }

    fn prepare(
        &self,
        circuit: &Loaded,
        proving: bool,
        export: bool,
    ) -> Result<(Reply, Blobs), Reply> {
        let refused = |error| refusal(&error, ProverStep::Keygen);
        let start = Instant::now();
        let was_warm = self.backends.warm().contains(&circuit.digest());
        let backend = self.backend(circuit)?;
        let (exported, lints) = rayon::join(
            || (export && circuit.is_large).then(|| backend.confirmed_key(circuit)),
            || export.then(|| CircuitReport::lints_of(circuit)),
        );
        let exported = exported.transpose().map_err(refused)?.flatten();
        let facts = match proving {
            true => self.backends.keygen(circuit),
            false => backend.verifying_key(circuit),
        };
        let facts = facts.map_err(refused)?;
        let cost = self.cost(circuit)?;
        let proof_bytes = facts.proof_bytes_of(circuit.witnesses());
        circuit.check_length(proof_bytes)?;
        let mut report = CircuitReport::without_lints(circuit, &facts, cost.memory);
        report.lints = lints.unwrap_or_default();
        (report.circuit_digest, report.proof_bytes) = (hex::encode(circuit.key.0), proof_bytes);
        if proving {
            let others_max = self
                .settings
                .shared_key_bytes
                .saturating_sub(facts.memory_bytes);
            self.backends.make_room(circuit, others_max);
            let contract = backend
                .contract_for(circuit, circuit.witnesses())
                .map_err(refused)?;
            report.contract = contract.map(|contract| contract.cost);
            report.setup = backend.setup(circuit).map_err(refused)?;
            report.verifying_key = exported.map(|key| hex::encode(key.bytes));
        }
        let too_long = |_| Reply::Failed {
            detail: format!("proofs of {proof_bytes} bytes are too long"),
        };
        Ok(plain(Reply::Prepared(Box::new(Prepared {
            circuit_digest: hex::encode(circuit.key.0),
            key_digest: facts.key_digest.to_string(),
            pinned_sha256: hex::encode(facts.pinned_sha256),
            accumulator: circuit.circuit().accumulator.map(|declared| declared.cells),
            k: circuit.circuit().k,
            two_phases: circuit.circuit().phases().has_second(),
            proof_bytes: proof_bytes.try_into().map_err(too_long)?,
            report,
            keygen_micros: if was_warm { 0 } else { micros(start.elapsed()) },
            peak_bytes: peak_bytes(),
            memory_bytes: cost.memory.whole_bytes(),
            work: cost.work,
        }))))
    }

    fn contract(&self, circuit: &Loaded) -> Result<(Reply, Blobs), Reply> {
        let start = Instant::now();
        let contract = self
            .backend(circuit)?
            .contract_for(circuit, circuit.witnesses());
        let contract = contract.map_err(|error| refusal(&error, ProverStep::Keygen))?;
        let contract = contract.ok_or_else(|| {
            let backend = circuit.circuit().backend;
            let (code, reason) = match backend.transcript() {
                Some(_) => (
                    codes::circuit::NO_CONTRACT,
                    format!(
                        "it is for {}, and contracts need the Keccak transcript over BN254",
                        backend.name()
                    ),
                ),
                None => (
                    codes::circuit::BACKEND,
                    "its plugin is not for Ethereum".to_owned(),
                ),
            };
            let detail = format!("no contract can verify the proofs of this circuit: {reason}");
            Reply::Refused(Problem::new(code, detail))
        })?;
        let reply = Reply::Made {
            log: Vec::new(),
            micros: micros(start.elapsed()),
        };
        Ok((reply, vec![json!(contract).to_string().into_bytes()]))
    }

    fn verify(&mut self, circuit: &Loaded, blobs: &Blobs) -> Result<(Reply, Blobs), Reply> {
        let (pairs, rest) = blobs.as_chunks::<2>();
        if !rest.is_empty() {
            let detail = "the public inputs of a proof are missing".to_owned();
            return Err(Reply::Failed { detail });
        }
        // The reported time is without the key's.
        let backend = self.backend(circuit)?;
        let made = || -> Result<Key, Reply> {
            self.check_memory(circuit, false)?;
            let facts = backend.verifying_key(circuit);
            let facts = facts.map_err(|error| refusal(&error, ProverStep::Keygen))?;
            Ok(Key(facts.key_digest.0))
        };
        let known = self.key_digests.get(&circuit.digest().0).copied();
        let key = known.map_or_else(made, Ok)?;
        let start = Instant::now();
        let pairs: Vec<(&[u8], &[u8])> = pairs
            .iter()
            .map(|[public_inputs, proof]| (public_inputs.as_slice(), proof.as_slice()))
            .collect();
        let verdicts = backend.verify_proofs(circuit, circuit.witnesses(), &pairs);
        let verdicts = verdicts.map_err(|error| refusal(&error, ProverStep::Verification))?;
        let micros = micros(start.elapsed().max(Duration::from_micros(1)));
        self.key_digests.insert(circuit.digest().0, key);
        Ok(plain(Reply::Verdicts {
            verdicts,
            key,
            micros,
        }))
    }
}

impl Service for Prover {
    fn handle(
        &mut self,
        request: Request,
        blobs: Blobs,
        parent: &mut Connection,
    ) -> (Reply, Blobs) {
        // It needs no threads, so the pool stays as the last proof had it.
        if let Request::Measure { circuit } = request {
            return plain(
                self.measure(circuit, blobs)
                    .map_or_else(|refusal| refusal, Reply::Measured),
            );
        }
        let pool = self.pool_for(&request);
        let answer = || match request {
            Request::Prepare { proving: true, .. } | Request::Prove { .. } => {
                with_share_of_cores(parent.clone(), || self.answer(&request, blobs, parent))
            }
            _ => self.answer(&request, blobs, parent),
        };
        let answer = pool.and_then(|pool| pool.install(answer));
        answer.unwrap_or_else(plain)
    }

    fn has_idle_work(&self) -> bool {
        self.settings.prepares_next && self.proved.is_some()
    }

    /// Prepares the next proof of the last circuit, if its keys are still in memory.
    fn idle(&mut self) {
        let warm = self.backends.warm();
        let Some(circuit) = self.proved.take().filter(|it| warm.contains(&it.digest())) else {
            return;
        };
        // After a failure the next proof does this work itself, and reports its own error.
        if let Ok(backend) = self.backends.of(&circuit) {
            let _ = backend.prepare(&circuit, self.pool.as_deref());
        }
    }
}
