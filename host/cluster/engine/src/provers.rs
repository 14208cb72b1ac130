//! Makes keys and proofs, and verifies proofs, in child processes.
//!
//! Requests name a circuit by its digest. If a child process does not have the circuit, it gets the
//! bytes from the depot and keeps the circuit and its keys in memory. A coordinator verifies with
//! its own [`Provers`], so the process that made a proof never verifies it.

mod config;
mod cores;
mod crates;
mod gpus;
mod session;
mod shared;
mod stored;
mod warm;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use aureole_prover::{Contract, ProverKind, Verdict};
use aureole_store::{Digest, SharedBlobs};
use tokio::time::{Instant, sleep};
use tracing::Instrument as _;

pub(crate) use self::cores::CoreShare;
pub use self::{
    config::ProversConfig,
    session::Session,
    shared::{FileGroup, SharedFiles},
};
use self::{cores::Cores, session::Keys};
use crate::ceremony::fetch_ceremony;
use crate::child::Kind;
use crate::error::Error;
use crate::limits::{KEY_POLL, VERIFY_BATCH_MAX};
use crate::message::{Key, Prepared, Reply, Request, Role, Stage, Start};
use crate::pool::Pool;
use crate::process::Progress;
use crate::unsatisfied::Unsatisfied;
use crate::witness_handle::WitnessSource;

/// Provers or verifiers; clones share the processes.
#[derive(Clone, Debug)]
pub struct Provers {
    pool: Pool,
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    config: ProversConfig,
    cores: Cores,
    depot: SharedBlobs,
    stored: stored::StoredKeys,
    sharing: OnceLock<shared::Sharing>,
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
    /// Whether a GPU has made it.
    pub is_from_gpu: bool,
    /// The process's peak resident memory meanwhile, keys included; 0 if the system does not report
    /// it.
    pub peak_bytes: u64,
}

/// Verdicts, in the order of the proofs, and the time they took.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdicts {
    /// The digest of the verifying key that gave them. It depends on the process's parameters.
    pub key: Digest,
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
            hang_timeout: config.hang_timeout,
            role: Role::Prover {
                params_dir: config.params_dir.clone(),
                ceremony_dir: config.ceremony_dir.clone(),
                threads: config.threads,
                options: config.options(),
                key_files: config.key_files(),
                shared_key_bytes: config.shared_key_bytes,
                prepares_next: config.prepares_next,
                verifies_only: config.verifies_only,
                limits: config.limits,
                setup: config.setup,
                gpus: config.gpus.clone().map(Box::new),
            },
        };
        let pool = Pool::new(config.command.clone(), Kind::Prover, start, config.size);
        pool.limit_idle_keys(config.idle_key_bytes);
        Self {
            pool,
            inner: Arc::new(Inner {
                cores: Cores::new(config.shared_cores(), config.limits.memory_bytes),
                config,
                depot,
                stored: stored::StoredKeys::default(),
                sharing: OnceLock::new(),
            }),
        }
    }

    /// Starts a few processes, so that the first calls need not wait for them.
    ///
    /// # Errors
    /// [`Error::Spawn`], [`Error::Crashed`] and the like.
    pub async fn fill(&self) -> Result<(), Error> {
        self.pool.fill(self.inner.config.size.max(1)).await
    }

    /// Checks that a new process can be started.
    ///
    /// # Errors
    /// As [`Provers::fill`].
    pub async fn check_start(&self) -> Result<(), Error> {
        self.pool.check_start().await
    }

    /// The number of threads that a request for `wanted` threads gets; 0 requests all.
    #[must_use]
    pub fn threads(&self, wanted: u32) -> u32 {
        let all = self.inner.config.threads.max(1);
        if wanted == 0 { all } else { wanted.min(all) }
    }

    /// The first threads of an attempt whose lease names `leased`, while `running` attempts run with it included.
    pub fn threads_among(&self, leased: u32, running: usize) -> u32 {
        let config = &self.inner.config;
        let share = config.threads / u32::try_from(running).unwrap_or(u32::MAX).max(1);
        match config.shares_cores {
            true => self.threads(leased).max(share),
            false => self.threads(leased),
        }
    }

    /// Whether proofs are made by Aureole's own prover, so that stock halo2 is a second way.
    pub fn has_own_prover(&self) -> bool {
        self.inner.config.prover == ProverKind::Aureole
    }

    /// Circuits whose proving keys are in memory, as the processes last reported.
    #[must_use]
    pub fn warm(&self) -> Vec<Digest> {
        let kept = self.pool.kept().into_iter();
        kept.map(|key| Digest::from_bytes(key.0)).collect()
    }

    /// Bytes of the proving keys in memory, over all processes, as they last reported.
    #[must_use]
    pub fn warm_bytes(&self) -> u64 {
        self.pool.kept_bytes()
    }

    /// Generates the public parameters that are missing or damaged on disk, and reports each k
    /// before starting on it. Takes seconds to minutes; a node does it once, beginning at its first
    /// start.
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
    pub async fn fetch_ceremony(&self, ceremony: &str, digest: &Digest) -> Result<(), Error> {
        let Inner { config, depot, .. } = &*self.inner;
        fetch_ceremony(&config.ceremony_dir, depot, ceremony, digest).await
    }

    /// Checks a circuit, makes its keys and returns the facts about it.
    ///
    /// # Errors
    /// [`Error::Refused`] with an `ir.*`, `limits.*` or `circuit.*` code, [`Error::TooSmall`], and the
    /// errors of a child process.
    pub async fn prepare(&self, circuit: &[u8]) -> Result<Prepared, Error> {
        self.load(&Digest::of(circuit), circuit)
            .await?
            .prepare(Keys::Proving)
            .await
    }

    /// As [`Provers::prepare`], with fewer threads than the process has; 0 is all of them. The report gets
    /// the lints. That on a large circuit also gets the verifying key, if stock halo2 can read one and has confirmed it.
    ///
    /// # Errors
    /// As [`Provers::prepare`].
    pub async fn prepare_with(
        &self,
        digest: &Digest,
        circuit: &[u8],
        threads: u32,
    ) -> Result<Prepared, Error> {
        self.load(digest, circuit)
            .await?
            .with_threads(threads)
            .prepare(Keys::Exported)
            .await
    }

    /// Takes a process, and has it check a circuit that may not be in the depot yet.
    pub async fn load(&self, digest: &Digest, circuit: &[u8]) -> Result<Session, Error> {
        let mut session = self.open(digest).await?;
        session.measure(Some(circuit)).await?;
        Ok(session)
    }

    /// Makes a circuit's verifying key, unless it is warm, and returns the facts about the circuit.
    ///
    /// # Errors
    /// As [`Provers::prepare`], and [`Error::Depot`] if the circuit's bytes are not there.
    ///
    /// # Cancel safety
    /// When a process has started, it completes the key even if the call is dropped. The next
    /// caller finds the key in memory.
    pub async fn verifying_key(&self, circuit: &Digest) -> Result<Prepared, Error> {
        let [mut wait, longest] = KEY_POLL;
        let mut since = None;
        loop {
            let mut session = self.open(circuit).await?;
            let waited = since.get_or_insert_with(Instant::now).elapsed();
            match to_its_end(async move { session.verifying_key(waited).await }).await {
                // The process serves other circuits meanwhile.
                Err(Error::KeyPending) => sleep(wait).await,
                done => return done,
            }
            wait = longest.min(wait * 2);
        }
    }

    /// Makes a call that needs the verifying key. If a verifier has to make the key first, the call is repeated.
    async fn with_key<T, F>(
        &self,
        circuit: &Digest,
        call: impl Fn(Session) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        loop {
            match call(self.open(circuit).await?).await {
                Err(Error::KeyPending) => drop(self.verifying_key(circuit).await?),
                done => return done,
            }
        }
    }

    /// Writes the contract that verifies a circuit's proofs on a chain.
    ///
    /// # Errors
    /// [`Error::Refused`] for a circuit whose proofs no chain verifies, and as [`Provers::verifying_key`].
    ///
    /// # Cancel safety
    /// As [`Provers::verifying_key`].
    pub async fn contract(&self, circuit: &Digest) -> Result<Contract, Error> {
        let write = |mut session: Session| to_its_end(async move { session.contract().await });
        self.with_key(circuit, write).await
    }

    /// Returns the verifying key for a proof file, if the circuit's proof system can read one.
    ///
    /// # Errors
    /// As [`Provers::verifying_key`].
    pub async fn key_for_file(&self, circuit: &Digest) -> Result<Option<Vec<u8>>, Error> {
        let write = |mut session: Session| to_its_end(async move { session.key_for_file().await });
        self.with_key(circuit, write).await
    }

    /// Returns the file of a circuit's public parameters.
    ///
    /// # Errors
    /// As [`Provers::verifying_key`].
    pub async fn params_file(&self, circuit: &Digest) -> Result<Vec<u8>, Error> {
        let read = |mut session: Session| to_its_end(async move { session.params_file().await });
        self.with_key(circuit, read).await
    }

    /// Takes a process for one circuit, waiting for a free one.
    ///
    /// # Errors
    /// [`Error::Spawn`], [`Error::Crashed`] and the like.
    pub async fn open(&self, circuit: &Digest) -> Result<Session, Error> {
        let lease = self.pool.take(Some(Key(*circuit.as_bytes()))).await?;
        Ok(Session::new(lease, Arc::clone(&self.inner), *circuit))
    }

    /// Proves; see [`Session::prove`].
    ///
    /// # Errors
    /// As [`Session::prove`].
    pub async fn prove<'w>(
        &self,
        circuit: &Digest,
        witness: impl Into<WitnessSource<'w>>,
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
        self.with_key(circuit, |mut session| {
            let (public_inputs, proof) = (public_inputs.to_vec(), proof.to_vec());
            to_its_end(async move {
                let verdicts = session.verify(&[&public_inputs, &proof]).await?;
                match <[Verdict; 1]>::try_from(verdicts.verdicts) {
                    Ok([verdict]) => Ok((verdict, verdicts.took)),
                    Err(_) => Err(session.unexpected(VERIFICATION)),
                }
            })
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
        let blobs: Vec<&[u8]> = proofs
            .iter()
            .flat_map(|(inputs, proof)| [*inputs, *proof])
            .collect();
        let (blobs, count) = (&blobs, proofs.len());
        self.with_key(circuit, |mut session| async move {
            let verdicts = session.verify(blobs).await?;
            if verdicts.verdicts.len() == count {
                Ok(verdicts)
            } else {
                Err(session.unexpected(VERIFICATION))
            }
        })
        .await
    }
}

const VERIFICATION: &str = "the verification";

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
