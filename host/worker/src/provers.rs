//! Makes keys and proofs, and verifies proofs, in child processes.
//!
//! Requests name a circuit by its digest. If a child process does not have the circuit, it gets the
//! bytes from the depot and keeps the circuit and its keys in memory. A coordinator verifies with
//! its own [`Provers`], so the process that made a proof never verifies it.

mod config;

use std::sync::Arc;
use std::time::Duration;

use aureole_prover::{Contract, Values, Verdict};
use aureole_store::{BLOB_BYTES_MAX, Digest, SharedBlobs};
use tracing::Instrument as _;

pub use self::config::ProversConfig;
use crate::ceremony::fetch_ceremony;
use crate::child::Kind;
use crate::error::Error;
use crate::frame::Blobs;
use crate::limits::VERIFY_BATCH_MAX;
use crate::message::{Key, Prepared, Reply, Request, Role, Stage, Start};
use crate::pool::{Lease, Pool};
use crate::process::{OnReply, Progress};
use crate::transit::Witnessed;
use crate::unsatisfied::Unsatisfied;

/// Provers or verifiers; clones share the processes.
#[derive(Clone, Debug)]
pub struct Provers {
    pool: Pool,
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    config: ProversConfig,
    depot: SharedBlobs,
}

/// One process, held for one circuit: its keys are made while the witness is computed elsewhere.
#[derive(Debug)]
pub struct Session {
    lease: Lease,
    inner: Arc<Inner>,
    circuit: Digest,
    /// Threads for the work; 0 is all of the process's.
    threads: u32,
}

/// A proof that is not verified yet.
#[derive(Debug)]
pub struct Proved {
    /// The proof.
    pub proof: Vec<u8>,
    /// The public inputs, 32 bytes each, in the circuit's order.
    pub public_inputs: Vec<u8>,
    /// Time for the check of the witness.
    pub check: Duration,
    /// Time for the keys; near zero when they were warm.
    pub keygen: Duration,
    /// Time for the proof.
    pub prove: Duration,
    /// The most memory that the process had resident meanwhile, keys included; 0 where the system
    /// does not tell.
    pub peak_bytes: u64,
}

/// Verdicts, in the order of the proofs, and the time they took.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdicts {
    /// One for each proof.
    pub verdicts: Vec<Verdict>,
    /// Wall time inside the process.
    pub took: Duration,
}

// === impl Provers ===

impl Provers {
    /// A set of provers. No process is started yet: see [`Provers::fill`].
    #[must_use]
    pub fn new(config: ProversConfig, depot: SharedBlobs) -> Self {
        let start = Start {
            memory_bytes: config.address_bytes,
            cpu_seconds: None,
            nice: config.nice,
            role: Role::Prover {
                params_dir: config.params_dir.clone(),
                ceremony_dir: config.ceremony_dir.clone(),
                threads: config.threads,
                key_cache_bytes: config.key_cache_bytes,
                limits: config.limits,
                setup: config.setup,
            },
        };
        let pool = Pool::new(config.command.clone(), Kind::Prover, start, config.size);
        Self {
            pool,
            inner: Arc::new(Inner { config, depot }),
        }
    }

    /// Starts all processes, so that the first calls need not wait for them.
    ///
    /// # Errors
    /// [`Error::Spawn`], [`Error::Crashed`] and the like.
    pub async fn fill(&self) -> Result<(), Error> {
        self.pool.fill(self.inner.config.size.max(1)).await
    }

    /// Threads that a piece of work uses when it is asked to use so many; 0 asks for all.
    #[must_use]
    pub fn threads(&self, wanted: u32) -> u32 {
        let all = self.inner.config.threads.max(1);
        if wanted == 0 { all } else { wanted.min(all) }
    }

    /// Circuits whose proving keys are in memory, as the processes said after their last work.
    #[must_use]
    pub fn warm(&self) -> Vec<Digest> {
        let kept = self.pool.kept().into_iter();
        kept.map(|key| Digest::from_bytes(key.0)).collect()
    }

    /// Bytes of the proving keys in memory, over all processes, as they said after their last work.
    #[must_use]
    pub fn warm_bytes(&self) -> u64 {
        self.pool.kept_bytes()
    }

    /// Generates the public parameters that are missing or damaged on disk, telling each k before
    /// it starts. Takes seconds to minutes; a node has it done once, from its first start on.
    ///
    /// # Errors
    /// [`Error::Failed`], [`Error::Timeout`] and the other errors of a child process.
    pub async fn generate_params(
        &self,
        k_min: u32,
        k_max: u32,
        mut on_k: impl FnMut(u32) + Send,
    ) -> Result<(), Error> {
        let during = "generating parameters";
        let mut lease = self.pool.take(None).await?;
        let mut on_reply = |progress| {
            if let Progress::Params(k) = progress {
                on_k(k);
            }
        };
        let request = Request::GenerateParams { k_min, k_max };
        let limit = self.inner.config.prove_timeout;
        match lease
            .call(&request, &[], during, limit, &mut on_reply)
            .await?
        {
            (Reply::Done, _) => Ok(()),
            _ => Err(lease.unexpected(during)),
        }
    }

    /// Fetches a ceremony's parameters from the depot, unless they are here.
    ///
    /// # Errors
    /// [`Error::Depot`] and [`Error::Ceremony`].
    pub async fn fetch_ceremony(&self, digest: &Digest) -> Result<(), Error> {
        let Inner { config, depot } = &*self.inner;
        fetch_ceremony(&config.ceremony_dir, depot, digest).await
    }

    /// Checks a circuit, makes its keys and tells what is known of it.
    ///
    /// # Errors
    /// [`Error::Refused`] with an `ir.*`, `limits.*` or `circuit.*` code, [`Error::TooSmall`], and the
    /// errors of a child process.
    pub async fn prepare(&self, circuit: &[u8]) -> Result<Prepared, Error> {
        self.prepare_with(circuit, 0).await
    }

    /// As [`Provers::prepare`], with fewer threads than the process has; 0 is all of them.
    ///
    /// # Errors
    /// As [`Provers::prepare`].
    pub async fn prepare_with(&self, circuit: &[u8], threads: u32) -> Result<Prepared, Error> {
        let mut session = self.open(&Digest::of(circuit)).await?.with_threads(threads);
        session.prepare(&[circuit], true).await
    }

    /// Makes a circuit's verifying key, unless it is warm, and tells what is known of it.
    ///
    /// # Errors
    /// As [`Provers::prepare`], and [`Error::Depot`] if the circuit's bytes are not there.
    ///
    /// # Cancel safety
    /// When a process has started, it completes the key even if the call is dropped. The next
    /// caller finds the key in memory.
    pub async fn verifying_key(&self, circuit: &Digest) -> Result<Prepared, Error> {
        let mut session = self.open(circuit).await?;
        to_its_end(async move { session.prepare_known(false).await }).await
    }

    /// Writes the contract that verifies a circuit's proofs on a chain.
    ///
    /// # Errors
    /// [`Error::Refused`] for a circuit whose proofs no chain verifies, and as [`Provers::verifying_key`].
    ///
    /// # Cancel safety
    /// As [`Provers::verifying_key`].
    pub async fn contract(&self, circuit: &Digest) -> Result<Contract, Error> {
        let mut session = self.open(circuit).await?;
        to_its_end(async move { session.contract().await }).await
    }

    /// Takes a process for one circuit, waiting for a free one.
    ///
    /// # Errors
    /// [`Error::Spawn`], [`Error::Crashed`] and the like.
    pub async fn open(&self, circuit: &Digest) -> Result<Session, Error> {
        let lease = self.pool.take(Some(Key(*circuit.as_bytes()))).await?;
        Ok(Session {
            lease,
            inner: Arc::clone(&self.inner),
            circuit: *circuit,
            threads: 0,
        })
    }

    /// Proves; see [`Session::prove`].
    ///
    /// # Errors
    /// As [`Session::prove`].
    pub async fn prove<'w>(
        &self,
        circuit: &Digest,
        witness: impl Into<Witnessed<'w>>,
        on_stage: impl FnMut(Stage) + Send,
    ) -> Result<Result<Proved, Unsatisfied>, Error> {
        self.open(circuit).await?.prove(witness, on_stage).await
    }

    /// Verifies one proof against flat public inputs, 32 bytes each.
    ///
    /// # Errors
    /// The errors of a child process; a bad proof is a verdict, not an error.
    ///
    /// # Cancel safety
    /// As [`Provers::verifying_key`].
    pub async fn verify(
        &self,
        circuit: &Digest,
        public_inputs: &[u8],
        proof: &[u8],
    ) -> Result<(Verdict, Duration), Error> {
        let mut session = self.open(circuit).await?;
        let (public_inputs, proof) = (public_inputs.to_vec(), proof.to_vec());
        to_its_end(async move {
            let verdicts = session.verify(&[&public_inputs, &proof]).await?;
            match <[Verdict; 1]>::try_from(verdicts.verdicts) {
                Ok([verdict]) => Ok((verdict, verdicts.took)),
                Err(_) => Err(session.lease.unexpected(VERIFICATION)),
            }
        })
        .await
    }

    /// Verifies many proofs of one circuit, sharing the largest part of the work.
    ///
    /// # Errors
    /// [`Error::TooLarge`] above [`VERIFY_BATCH_MAX`] proofs, and as [`Provers::verify`].
    pub async fn verify_batch(
        &self,
        circuit: &Digest,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Verdicts, Error> {
        let value = proofs.len() as u64;
        if value > VERIFY_BATCH_MAX.into() {
            let limit = VERIFY_BATCH_MAX.into();
            return Err(Error::TooLarge {
                item: "the batch of proofs",
                value,
                limit,
            });
        }
        if proofs.is_empty() {
            return Ok(Verdicts {
                verdicts: Vec::new(),
                took: Duration::ZERO,
            });
        }
        let blobs: Vec<&[u8]> = proofs
            .iter()
            .flat_map(|(inputs, proof)| [*inputs, *proof])
            .collect();
        let mut session = self.open(circuit).await?;
        let verdicts = session.verify(&blobs).await?;
        if verdicts.verdicts.len() == proofs.len() {
            Ok(verdicts)
        } else {
            Err(session.lease.unexpected(VERIFICATION))
        }
    }
}

const VERIFICATION: &str = "the verification";
const PROOF: &str = "the proof";

/// Completes a piece of work even if the caller no longer waits. Dropping it half-way would kill
/// its process with all keys in memory, and the next caller would have to start again.
///
/// The work must hold its process already: then there are never more of them than processes, and each
/// ends by the time limit of its call.
async fn to_its_end<T: Send + 'static>(
    work: impl Future<Output = Result<T, Error>> + Send + 'static,
) -> Result<T, Error> {
    let done = tokio::spawn(work.in_current_span()).await;
    done.map_err(|_| Error::Stopped)?
}

// === impl Session ===

impl Session {
    /// Makes keys and proofs with fewer threads than the process has; 0 is all of them.
    #[must_use]
    pub const fn with_threads(mut self, threads: u32) -> Self {
        self.threads = threads;
        self
    }

    /// Makes the circuit's keys unless they are warm; returns the time that took.
    ///
    /// # Errors
    /// As [`Provers::prepare`], and [`Error::Depot`] if the circuit's bytes are not there.
    pub async fn warm(&mut self) -> Result<Duration, Error> {
        let prepared = self.prepare_known(true).await?;
        Ok(Duration::from_micros(prepared.keygen_micros))
    }

    /// Checks a witness against the circuit, and proves it if it holds.
    ///
    /// # Errors
    /// [`Error::Refused`] for a witness of another shape, [`Error::Timeout`],
    /// [`Error::Crashed`] and the other errors of a child process.
    ///
    /// # Cancel safety
    /// Dropping the call kills the process that proves.
    pub async fn prove<'w>(
        &mut self,
        witness: impl Into<Witnessed<'w>>,
        mut on_stage: impl FnMut(Stage) + Send,
    ) -> Result<Result<Proved, Unsatisfied>, Error> {
        let witness = witness.into();
        let mut on_reply = |progress| {
            if let Progress::Stage(stage) = progress {
                on_stage(stage);
            }
        };
        let request = Request::Prove {
            circuit: self.key(),
            lent: witness.loan(),
            threads: self.threads,
        };
        let limit = self.inner.config.prove_timeout;
        let blobs = Vec::from_iter(witness.blob());
        let (reply, blobs) = self
            .call(&request, &blobs, PROOF, limit, &mut on_reply)
            .await?;
        match (reply, <[Vec<u8>; 2]>::try_from(blobs)) {
            (
                Reply::Proved {
                    check_micros,
                    keygen_micros,
                    prove_micros,
                },
                Ok(blobs),
            ) => {
                let [proof, public_inputs] = blobs;
                Ok(Ok(Proved {
                    proof,
                    public_inputs,
                    check: Duration::from_micros(check_micros),
                    keygen: Duration::from_micros(keygen_micros),
                    prove: Duration::from_micros(prove_micros),
                    peak_bytes: self.lease.peak_bytes(),
                }))
            }
            (Reply::Unsatisfied(unsatisfied), _) => Ok(Err(Unsatisfied(*unsatisfied))),
            _ => Err(self.lease.unexpected(PROOF)),
        }
    }

    /// Checks a witness against the circuit; returns the time it took.
    ///
    /// # Errors
    /// As [`Session::prove`].
    pub async fn check<'w>(
        &mut self,
        witness: impl Into<Witnessed<'w>>,
    ) -> Result<Result<Duration, Unsatisfied>, Error> {
        let witness = witness.into();
        let request = Request::Check {
            circuit: self.key(),
            lent: witness.loan(),
        };
        self.judge(&request, &Vec::from_iter(witness.blob())).await
    }

    /// Checks a witness, and says by name what it breaks: region, row, cells, and what the cells
    /// hold where `values` says so.
    ///
    /// # Errors
    /// As [`Session::prove`].
    pub async fn diagnose<'w>(
        &mut self,
        annotations: &[u8],
        witness: impl Into<Witnessed<'w>>,
        values: Values,
    ) -> Result<Result<Duration, Unsatisfied>, Error> {
        let witness = witness.into();
        let request = Request::Diagnose {
            circuit: self.key(),
            lent: witness.loan(),
            values,
        };
        let blobs: Vec<&[u8]> = [annotations].into_iter().chain(witness.blob()).collect();
        self.judge(&request, &blobs).await
    }

    async fn judge(
        &mut self,
        request: &Request,
        blobs: &[&[u8]],
    ) -> Result<Result<Duration, Unsatisfied>, Error> {
        let during = "the check of the witness";
        let limit = self.inner.config.prove_timeout;
        match self
            .call(request, blobs, during, limit, &mut |_| {})
            .await?
        {
            (Reply::Checked { micros }, _) => Ok(Ok(Duration::from_micros(micros))),
            (Reply::Unsatisfied(unsatisfied), _) => Ok(Err(Unsatisfied(*unsatisfied))),
            _ => Err(self.lease.unexpected(during)),
        }
    }

    async fn contract(&mut self) -> Result<Contract, Error> {
        let during = "writing the contract";
        let request = Request::Contract {
            circuit: self.key(),
        };
        let limit = self.inner.config.keygen_timeout;
        let (reply, blobs) = self.call(&request, &[], during, limit, &mut |_| {}).await?;
        let contract = match (reply, &*blobs) {
            (Reply::Made { .. }, [contract]) => serde_json::from_slice(contract).ok(),
            _ => None,
        };
        contract.ok_or_else(|| self.lease.unexpected(during))
    }

    /// Verifies pairs of public inputs and proof, alternating.
    async fn verify(&mut self, blobs: &[&[u8]]) -> Result<Verdicts, Error> {
        let request = Request::Verify {
            circuit: self.key(),
        };
        let limit = self.inner.config.verify_timeout;
        match self
            .call(&request, blobs, VERIFICATION, limit, &mut |_| {})
            .await?
        {
            (Reply::Verdicts { verdicts, micros }, _) => Ok(Verdicts {
                verdicts,
                took: Duration::from_micros(micros),
            }),
            _ => Err(self.lease.unexpected(VERIFICATION)),
        }
    }

    /// Calls the process; gives it the circuit first if it does not know it.
    async fn call(
        &mut self,
        request: &Request,
        blobs: &[&[u8]],
        during: &'static str,
        limit: Duration,
        on_reply: OnReply<'_>,
    ) -> Result<(Reply, Blobs), Error> {
        let answer = self
            .lease
            .call(request, blobs, during, limit, on_reply)
            .await?;
        if !matches!(answer.0, Reply::NeedCircuit) {
            return Ok(answer);
        }
        let bytes = self.inner.depot.get(&self.circuit, BLOB_BYTES_MAX).await?;
        // A verifier needs no proving key; a proof makes its own.
        self.prepare(&[&bytes], false).await?;
        self.lease
            .call(request, blobs, during, limit, on_reply)
            .await
    }

    /// Makes the keys of the circuit, whose bytes are fetched if the process does not know it.
    async fn prepare_known(&mut self, proving: bool) -> Result<Prepared, Error> {
        match self.prepare(&[], proving).await {
            Err(Error::NeedCircuit) => {
                let bytes = self.inner.depot.get(&self.circuit, BLOB_BYTES_MAX).await?;
                self.prepare(&[&bytes], proving).await
            }
            result => result,
        }
    }

    async fn prepare(&mut self, circuit: &[&[u8]], proving: bool) -> Result<Prepared, Error> {
        let during = "making the keys";
        let key = self.key();
        let request = Request::Prepare {
            circuit: key,
            proving,
            threads: self.threads,
        };
        let limit = self.inner.config.keygen_timeout;
        match self
            .lease
            .call(&request, circuit, during, limit, &mut |_| {})
            .await?
        {
            (Reply::Prepared(prepared), _) if prepared.circuit_digest == hex::encode(key.0) => {
                self.lease.has(key);
                Ok(*prepared)
            }
            (Reply::NeedCircuit, _) => {
                self.lease.lacks(key);
                Err(Error::NeedCircuit)
            }
            _ => Err(self.lease.unexpected(during)),
        }
    }

    fn key(&self) -> Key {
        Key(*self.circuit.as_bytes())
    }
}
