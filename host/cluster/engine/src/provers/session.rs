//! The use of one prover process for one circuit.

use std::sync::Arc;
use std::time::Duration;

use aureole_api::rest::Drawing;
use aureole_ledger::{MemoryNeed, ProvingSpeed};
use aureole_prover::{Contract, Values};
use aureole_store::{DepotError, Digest, Secret};
use bytes::Bytes;

use super::cores::{Claim, CoreShare};
use super::{Inner, Proved, VERIFICATION, Verdicts};
use crate::child::Kind;
use crate::error::Error;
use crate::frame::Blobs;
use crate::limits::CIRCUIT_PART_BYTES;
use crate::message::{Key, Prepared, Reply, Request, Size, Stage};
use crate::phase::SecondPhase;
use crate::pool::Lease;
use crate::process::{OnReply, Progress};
use crate::unsatisfied::Unsatisfied;
use crate::witness_handle::WitnessSource;

const PROOF: &str = "the proof";
const LOADING: &str = "loading the circuit";
const KEYGEN: &str = "making the keys";

/// One process, held for one circuit: its keys are made while the witness is computed elsewhere.
#[derive(Debug)]
pub struct Session {
    lease: Lease,
    inner: Arc<Inner>,
    circuit: Digest,
    /// Threads for the work; 0 is all of the process's.
    threads: u32,
    /// From its first work on a proving key. It also lasts while the witness is computed, which takes a core too.
    share: Option<Arc<CoreShare>>,
    /// Whether stock halo2 proves, whichever prover is configured.
    stock: bool,
    second_phase: Option<SecondPhase>,
    /// Known once the process has the circuit.
    size: Option<Size>,
}

/// The keys to make.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keys {
    Verifying,
    Proving,
    /// The proving key, and for a large circuit's report the verifying key of stock halo2.
    Exported,
}

// === impl Session ===

impl Session {
    pub(super) const fn new(lease: Lease, inner: Arc<Inner>, circuit: Digest) -> Self {
        Self {
            lease,
            inner,
            circuit,
            threads: 0,
            share: None,
            stock: false,
            second_phase: None,
            size: None,
        }
    }

    /// Sets the source of the second phase of later witnesses, for a circuit that has one.
    #[must_use]
    pub fn with_second_phase(mut self, second_phase: SecondPhase) -> Self {
        self.second_phase = Some(second_phase);
        self
    }

    /// Starts keys and proofs with fewer threads than the process has; 0 is all of them.
    #[must_use]
    pub const fn with_threads(mut self, threads: u32) -> Self {
        self.threads = threads;
        self
    }

    /// Proves with stock halo2 if `stock` is set, and otherwise with the configured prover.
    #[must_use]
    pub const fn with_stock(mut self, stock: bool) -> Self {
        self.stock = stock;
        self
    }

    /// Has the process load the circuit unless it knows it, and returns the circuit's estimate.
    ///
    /// # Errors
    /// As [`Session::warm`].
    pub async fn size(&mut self) -> Result<Size, Error> {
        match self.size {
            Some(size) => Ok(size),
            None => self.measure(None).await,
        }
    }

    /// As [`Session::size`]. Without `bytes`, an unknown circuit comes from the depot.
    pub(super) async fn measure(&mut self, bytes: Option<&[u8]>) -> Result<Size, Error> {
        let circuit = self.key();
        let request = Request::Measure { circuit };
        let reply = match (self.load(&request, &[]).await?, bytes) {
            (Reply::NeedCircuit, Some(bytes)) => self.load(&request, &[bytes]).await?,
            (Reply::NeedCircuit, None) => {
                self.lease.lacks(circuit);
                let last = self.send_first_parts().await?;
                self.load(&request, &[&last]).await?
            }
            (reply, _) => reply,
        };
        let Reply::Measured(size) = reply else {
            return Err(self.lease.unexpected(LOADING));
        };
        self.lease
            .set_estimate(Duration::from_secs(size.patience().into()));
        if size.is_large
            && let Some((digest, key)) = self.inner.stored_key(&self.circuit).await?
        {
            let digest = Key(*digest.as_bytes());
            self.load(&Request::ImportKey { circuit, digest }, &[&key])
                .await?;
        }
        self.lease.has(circuit);
        Ok(*self.size.insert(size))
    }

    /// Returns the threads that keys or a proof start with, and the most that they may get later.
    fn claim_cores(&mut self, size: &Size) -> (u32, u32) {
        let Inner { config, cores, .. } = &*self.inner;
        let all = config.threads.max(1);
        let wanted = match self.threads {
            0 => all,
            threads => threads.min(all),
        };
        let allowed = if config.shares_cores { all } else { wanted };
        let share = self.share.get_or_insert_with(|| {
            Arc::new(cores.share(Claim {
                threads_max: allowed.min(ProvingSpeed::useful_threads(size.work)),
                memory_bytes: size.memory_bytes,
            }))
        });
        self.lease.follow(share);
        let most = share.threads_max();
        (wanted.min(most), most)
    }

    /// Sends the circuit from the depot to the process, except for the last part, which it returns.
    async fn send_first_parts(&mut self) -> Result<Bytes, Error> {
        let (depot, circuit) = (&self.inner.depot, self.circuit);
        let file = match depot.get(&circuit, CIRCUIT_PART_BYTES).await {
            Err(DepotError::TooLarge { .. }) => depot.file(&circuit).await?,
            whole => return Ok(whole?),
        };
        let (total, mut offset) = (file.bytes(), 0);
        loop {
            let part = file.part(&circuit, offset, CIRCUIT_PART_BYTES).await?;
            offset += CIRCUIT_PART_BYTES;
            if offset >= total {
                return Ok(part);
            }
            self.load(&Request::CircuitPart { total }, &[&part]).await?;
        }
    }

    /// Returns the crates of the circuit's proof system, and the ceremony that the circuit names.
    pub(super) async fn crates(&mut self) -> Result<(String, Option<String>), Error> {
        self.size().await?;
        let (circuit, setup) = (self.key(), self.inner.config.setup);
        match self.load(&Request::Crates { circuit, setup }, &[]).await? {
            Reply::Crates { crates, ceremony } => Ok((crates, ceremony)),
            _ => Err(self.lease.unexpected(LOADING)),
        }
    }

    async fn load(&mut self, request: &Request, blobs: &[&[u8]]) -> Result<Reply, Error> {
        let limit = self.inner.config.keygen_timeout;
        Ok(self
            .lease
            .call(request, blobs, LOADING, limit, &mut |_| {})
            .await?
            .0)
    }

    /// Makes the circuit's keys unless they are warm; returns the time that took.
    ///
    /// # Errors
    /// As [`Provers::prepare`], and [`Error::Depot`] if the circuit's bytes are not there.
    pub async fn warm(&mut self) -> Result<Duration, Error> {
        let prepared = self.prepare(Keys::Proving).await?;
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
        witness: impl Into<WitnessSource<'w>>,
        on_stage: impl FnMut(Stage) + Send,
    ) -> Result<Result<Proved, Unsatisfied>, Error> {
        self.prove_all(&[witness.into()], on_stage).await
    }

    /// As [`Session::prove`], with as many witnesses as the circuit has inputs.
    pub(crate) async fn prove_all(
        &mut self,
        witnesses: &[WitnessSource<'_>],
        mut on_stage: impl FnMut(Stage) + Send,
    ) -> Result<Result<Proved, Unsatisfied>, Error> {
        let mut on_reply = |progress| {
            if let Progress::Stage(stage) = progress {
                on_stage(stage);
            }
        };
        let size = self.size().await?;
        let (threads, _) = self.claim_cores(&size);
        let request = Request::Prove {
            circuit: self.key(),
            lent: witnesses.iter().map(|witness| witness.loan()).collect(),
            threads,
            stock: self.stock,
        };
        let limit = self.inner.config.prove_timeout;
        let blobs = Vec::from_iter(witnesses.iter().filter_map(|witness| witness.blob()));
        let (reply, blobs) = self
            .call(&request, &blobs, PROOF, limit, &mut on_reply)
            .await?;
        match (reply, <[Vec<u8>; 2]>::try_from(blobs)) {
            (
                Reply::Proved {
                    check_micros,
                    keygen_micros,
                    prove_micros,
                    is_from_gpu,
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
                    is_from_gpu,
                    peak_bytes: self.lease.peak_bytes(),
                }))
            }
            (Reply::Unsatisfied(unsatisfied), _) => Ok(Err(Unsatisfied(*unsatisfied))),
            _ => Err(self.lease.unexpected(PROOF)),
        }
    }

    /// Checks a witness against the circuit; returns its public inputs, as a proof has them.
    ///
    /// # Errors
    /// As [`Session::prove`].
    pub async fn check<'w>(
        &mut self,
        witness: impl Into<WitnessSource<'w>>,
    ) -> Result<Result<Vec<u8>, Unsatisfied>, Error> {
        let witness = witness.into();
        let request = Request::Check {
            circuit: self.key(),
            lent: witness.loan(),
        };
        self.judge(&request, &Vec::from_iter(witness.blob())).await
    }

    /// Checks a witness, and reports each failure by name: region, row and cells. The cells' values
    /// are included if `values` asks for them.
    ///
    /// # Errors
    /// As [`Session::prove`].
    pub async fn diagnose<'w>(
        &mut self,
        annotations: &[u8],
        witness: impl Into<WitnessSource<'w>>,
        values: Values,
    ) -> Result<Result<Vec<u8>, Unsatisfied>, Error> {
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
    ) -> Result<Result<Vec<u8>, Unsatisfied>, Error> {
        let during = "the check of the witness";
        let limit = self.inner.config.prove_timeout;
        match self
            .call(request, blobs, during, limit, &mut |_| {})
            .await?
        {
            (Reply::Checked, mut blobs) if blobs.len() == 1 => Ok(Ok(blobs.remove(0))),
            (Reply::Unsatisfied(unsatisfied), _) => Ok(Err(Unsatisfied(*unsatisfied))),
            _ => Err(self.lease.unexpected(during)),
        }
    }

    /// Draws the circuit, and writes its formulas. Without annotations, the picture has no regions.
    ///
    /// # Errors
    /// As [`Session::prove`].
    pub async fn draw(
        &mut self,
        title: String,
        annotations: Option<&[u8]>,
    ) -> Result<Drawing, Error> {
        let during = "drawing the circuit";
        let request = Request::Draw {
            circuit: self.key(),
            title,
        };
        let limit = self.inner.config.verify_timeout;
        let (reply, blobs) = self
            .call(&request, annotations.as_slice(), during, limit, &mut |_| {})
            .await?;
        let drawing = match (reply, &*blobs) {
            (Reply::Made { .. }, [drawing]) => serde_json::from_slice(drawing).ok(),
            _ => None,
        };
        drawing.ok_or_else(|| self.lease.unexpected(during))
    }

    pub(super) async fn contract(&mut self) -> Result<Contract, Error> {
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

    pub(super) async fn key_for_file(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let during = "writing the verifying key";
        let request = Request::KeyForFile {
            circuit: self.key(),
        };
        let limit = self.inner.config.keygen_timeout;
        match self.call(&request, &[], during, limit, &mut |_| {}).await? {
            (Reply::Done, mut blobs) => Ok(blobs.pop()),
            _ => Err(self.lease.unexpected(during)),
        }
    }

    pub(super) async fn params_file(&mut self) -> Result<Vec<u8>, Error> {
        let during = "reading the public parameters";
        let request = Request::ParamsFile {
            circuit: self.key(),
            ceremony_dir: self.inner.config.ceremony_dir.clone(),
        };
        let limit = self.inner.config.keygen_timeout;
        let (_, mut blobs) = self.call(&request, &[], during, limit, &mut |_| {}).await?;
        blobs.pop().ok_or_else(|| self.lease.unexpected(during))
    }

    /// Verifies pairs of public inputs and proof, alternating.
    pub(super) async fn verify(&mut self, blobs: &[&[u8]]) -> Result<Verdicts, Error> {
        let request = Request::Verify {
            circuit: self.key(),
        };
        let limit = self.inner.config.verify_timeout;
        match self
            .call(&request, blobs, VERIFICATION, limit, &mut |_| {})
            .await?
        {
            (
                Reply::Verdicts {
                    verdicts,
                    key,
                    micros,
                },
                _,
            ) => Ok(Verdicts {
                key: Digest::from_bytes(key.0),
                verdicts,
                took: Duration::from_micros(micros),
            }),
            _ => Err(self.lease.unexpected(VERIFICATION)),
        }
    }

    /// Calls the process, and supplies the circuit or a witness's second phase if it needs them. `limit` is the
    /// timeout for a small circuit.
    async fn call(
        &mut self,
        request: &Request,
        blobs: &[&[u8]],
        during: &'static str,
        limit: Duration,
        on_reply: OnReply<'_>,
    ) -> Result<(Reply, Blobs), Error> {
        let limit = limit.saturating_mul(self.size().await?.patience());
        let answer = self
            .lease
            .call(request, blobs, during, limit, on_reply)
            .await?;
        let ((Reply::NeedSecondPhase, challenges), Some(plugin)) = (&answer, &self.second_phase)
        else {
            return Ok(answer);
        };
        let second = plugin.witness(&challenges.concat()).await;
        // Resume the process after a refusal too, so that it survives and keeps its keys.
        let blobs = Vec::from_iter(second.as_ref().map(Secret::expose));
        let answer = self
            .lease
            .call(&Request::Resume, &blobs, during, limit, on_reply)
            .await;
        second.and(answer)
    }

    /// Makes the keys unless they are warm.
    pub(super) async fn prepare(&mut self, keys: Keys) -> Result<Prepared, Error> {
        let (proving, export) = (keys != Keys::Verifying, keys == Keys::Exported);
        let mut threads = self.threads;
        if proving {
            let size = self.size().await?;
            self.inner.fetch_shared(&size).await;
            let (first, most) = self.claim_cores(&size);
            threads = first;
            let needed = if export {
                size.preparing_bytes
            } else {
                size.memory_bytes
            };
            let config = &self.inner.config;
            // The process refuses larger work.
            if needed <= config.limits.memory_bytes {
                // Idle processes also make way for further threads, and for tables, which no estimate includes.
                let tables = config.table_bytes.saturating_mul(config.size.into());
                self.lease.make_room(
                    needed.saturating_add(MemoryNeed::of_threads(size.memory_bytes, most)),
                    config.limits.memory_bytes.saturating_sub(tables),
                );
            }
        }
        let during = KEYGEN;
        let key = self.key();
        let request = Request::Prepare {
            circuit: key,
            proving,
            export,
            threads,
        };
        let limit = self.inner.config.keygen_timeout;
        match self.call(&request, &[], during, limit, &mut |_| {}).await? {
            (Reply::Prepared(prepared), _) if prepared.circuit_digest == hex::encode(key.0) => {
                // Drop the private input if no second phase needs it.
                self.second_phase.take_if(|_| !prepared.two_phases);
                if proving {
                    let size = self.size().await?;
                    self.inner.offer_shared(&size);
                }
                Ok(*prepared)
            }
            _ => Err(self.lease.unexpected(during)),
        }
    }

    /// Asks for the verifying key, which the caller has `waited` for so far.
    pub(super) async fn verifying_key(&mut self, waited: Duration) -> Result<Prepared, Error> {
        let patience = self.size().await?.patience();
        let limit = self.inner.config.keygen_timeout.saturating_mul(patience);
        if waited <= limit {
            return self.prepare(Keys::Verifying).await;
        }
        // Only the end of the process stops the threads that make the key.
        self.lease.condemn();
        Err(Error::Timeout {
            kind: Kind::Prover,
            during: KEYGEN,
            limit,
        })
    }

    /// The error for an answer of the wrong kind.
    pub(super) fn unexpected(&mut self, during: &'static str) -> Error {
        self.lease.unexpected(during)
    }

    fn key(&self) -> Key {
        Key(*self.circuit.as_bytes())
    }
}
