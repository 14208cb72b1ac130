//! Reads the log of proofs: receipts, checkpoints, tiles, inclusion and consistency proofs.

use std::error::Error;

use aureole_api::{Problem, codes, rest};
use aureole_coordinator::ProposeError;
use aureole_coordinator::receipts::SignerError;
use aureole_ledger::Digest;
use aureole_receipts::{
    Checkpoint, Head, Log, LogError, Opening, Receipt, Tile, TileReader as _, TrustedKeys,
};
use aureole_store::TileLogError;
use aureole_verbs::{Blob, Caller, GetProof, GetReceipt, Perform, ReadLog};
use serde::Serialize;
use serde_json::Value;

use super::{Desk, Handle, blocking, not_committed, storage};

/// Any error from reading the log on a blocking thread.
type Failure = Box<dyn Error + Send + Sync>;

// === impl Desk ===

impl Handle<GetReceipt> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetReceipt { task: id }: GetReceipt,
    ) -> Result<Value, Problem> {
        let task = self.task_anywhere(caller, id).await?;
        let Some(accepted) = task.receipt else {
            // The task has no accepted proof. Return the same error as a request for the proof
            // would.
            self.perform(caller, GetProof { task: id }).await?;
            let detail = format!("task {id} has no receipt");
            return Err(Problem::new(codes::task::NO_PROOF, detail));
        };
        let index = accepted.leaf;
        let note = self.covering(index.saturating_add(1)).await?;
        let (log, trusted) = (self.coordinator.log().clone(), self.trusted()?);
        let made = blocking(move || -> Result<Receipt, Failure> {
            let leaf = log.leaf(index)?;
            Ok(Receipt::make(&*log, leaf, index, &note, &trusted)?)
        });
        let receipt = made.await?.map_err(|error| self.unreadable(&*error))?;
        let build = receipt.leaf.verifier;
        let verifier = self
            .coordinator
            .read(|state| state.build(&build).map(str::to_owned));
        let receipt = match verifier {
            Some(verifier) => {
                let opening = Opening {
                    salt: parsed(&accepted.salt)?,
                    public_inputs: parsed(&accepted.public_inputs_digest)?,
                    verifier,
                };
                let opened = receipt.opened(opening);
                opened.map_err(|error| self.unreadable(&error))?
            }
            None => receipt,
        };
        serde_json::to_value(&receipt).map_err(|error| unavailable(&error))
    }
}

impl Handle<ReadLog> for Desk {
    async fn handle(&self, _: &Caller, read: ReadLog) -> Result<Blob, Problem> {
        match read {
            ReadLog::Key => {
                let key = self.checkpoint_signer.verifier().await;
                let key = key.map_err(|error| self.unsigned(&error))?;
                Ok(blob(format!("{key}\n").into_bytes()))
            }
            ReadLog::Checkpoint => Ok(blob(self.newest().await?.1.into_bytes())),
            ReadLog::Tile(path) => self.tile(path).await,
            ReadLog::Inclusion { index, size } => {
                let (head, note) = self.head_at(size).await?;
                if index >= head.size {
                    return Err(beyond(index, head.size));
                }
                self.proof_about(head, note, index, move |log| log.inclusion(index))
                    .await
            }
            ReadLog::Consistency { from, to } => {
                let (head, note) = self.head_at(to).await?;
                if from > head.size {
                    return Err(beyond(from, head.size));
                }
                self.proof_about(head, note, from, move |log| log.consistency(from))
                    .await
            }
        }
    }
}

impl Desk {
    async fn tile(&self, path: String) -> Result<Blob, Problem> {
        let unknown = || Problem::new(codes::log::TILE, "the log has no tile at this path");
        let tile: Tile = path.parse().map_err(|_| unknown())?;
        // Serve only tiles that a checkpoint covers.
        let (size, _) = self.newest().await?;
        if !tile.is_within(size) {
            return Err(unknown());
        }
        let log = self.coordinator.log().clone();
        let read = blocking(move || log.read(&tile)).await?;
        let bytes = read.map_err(|error| self.unreadable(&error))?;
        Ok(blob(bytes.ok_or_else(unknown)?))
    }

    /// Returns the log's head at `size` (by default the newest checkpoint's size), and the newest
    /// checkpoint.
    async fn head_at(&self, size: Option<u64>) -> Result<(Head, String), Problem> {
        let (newest, note) = self.newest().await?;
        let size = size.unwrap_or(newest);
        if size > newest {
            return Err(beyond(size, newest));
        }
        let log = self.coordinator.log().clone();
        let root = blocking(move || Log::new(&*log, size).root_at(size)).await?;
        let root = root.map_err(|error| self.unreadable(&error))?;
        Ok((Head { size, root }, note))
    }

    async fn proof_about(
        &self,
        head: Head,
        checkpoint: String,
        of: u64,
        prove: impl FnOnce(
            &mut Log<'_, aureole_store::TileLog>,
        ) -> Result<Vec<aureole_receipts::Hash>, LogError<TileLogError>>
        + Send
        + 'static,
    ) -> Result<Blob, Problem> {
        let log = self.coordinator.log().clone();
        let hashes = blocking(move || prove(&mut Log::new(&*log, head.size))).await?;
        let hashes = hashes.map_err(|error| self.unreadable(&error))?;
        document(&rest::LogProof {
            of,
            size: head.size,
            root: head.root.to_string(),
            hashes: hashes.iter().map(ToString::to_string).collect(),
            checkpoint,
        })
    }

    /// Returns the newest checkpoint and its size. The first checkpoint is signed on demand.
    async fn newest(&self) -> Result<(u64, String), Problem> {
        let leaves = self.coordinator.read(|state| state.log().size()).min(1);
        if leaves == 0 {
            return Err(Problem::new(codes::log::EMPTY, "the log has no leaf yet"));
        }
        let note = self.covering(leaves).await?;
        let opened = Checkpoint::open(&note, &self.trusted()?);
        let opened = opened.map_err(|error| self.unreadable(&error))?;
        Ok((opened.checkpoint.head().size, note))
    }

    /// Returns a checkpoint that covers at least `leaves` leaves.
    async fn covering(&self, leaves: u64) -> Result<String, Problem> {
        let note = self.checkpoint_signer.covering(leaves).await;
        note.map_err(|error| self.unsigned(&error))
    }

    fn trusted(&self) -> Result<TrustedKeys, Problem> {
        let trusted = self.checkpoint_signer.trusted();
        trusted.map_err(|error| self.unsigned(&error))
    }

    fn unsigned(&self, error: &SignerError) -> Problem {
        match error {
            // The new key of a restored log waits for the cluster's level.
            SignerError::NotLeader(level @ ProposeError::Level { .. }) => not_committed(level),
            SignerError::NotLeader(_) => Problem::new(
                codes::node::NO_LEADER,
                "only the leader can sign checkpoints",
            ),
            error => self.unreadable(error),
        }
    }

    /// Reports a read error and requests an early audit of the log on this disk. The audit's result
    /// shows in this member's health.
    fn unreadable(&self, error: &(dyn Error + 'static)) -> Problem {
        self.coordinator.log().suspect();
        unavailable(error)
    }
}

fn blob(bytes: Vec<u8>) -> Blob {
    Blob {
        digest: Digest::of(&bytes),
        bytes: bytes.into(),
    }
}

fn document(document: &impl Serialize) -> Result<Blob, Problem> {
    let bytes = serde_json::to_vec(document);
    Ok(blob(bytes.map_err(|error| unavailable(&error))?))
}

fn beyond(asked: u64, size: u64) -> Problem {
    let detail = format!("{asked} is out of range: the log has {size} leaves");
    Problem::new(codes::log::BEYOND, detail)
}

fn parsed<T: std::str::FromStr<Err: Error + 'static>>(text: &str) -> Result<T, Problem> {
    text.parse()
        .map_err(|error: T::Err| storage(&error, "a task's record is damaged"))
}

/// Logs the cause for the operator. The caller gets a general message.
fn unavailable(error: &(dyn Error + 'static)) -> Problem {
    tracing::error!(error, "cannot read the log of proofs");
    Problem::new(
        codes::log::UNAVAILABLE,
        "the log of proofs cannot be read now",
    )
}
