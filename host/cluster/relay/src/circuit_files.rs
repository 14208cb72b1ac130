//! Fetches what a gateway makes a verifying key from: the circuit, and a ceremony's parameters.
//!
//! The gateway asks as the caller, who may download both. Its children compute Pasta's parameters.

use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

use aureole_ledger::CeremonyParams;
use aureole_store::Depot;
use aureole_verbs::{
    Caller, DescribeSetup, DownloadCircuit, DownloadSetup, Statement, StatementField,
};
use aureole_worker_engine::fetch_ceremony;

use super::Relay;

/// The largest file. A child verifies nothing while it reads a circuit.
const FILE_BYTES_MAX: usize = 16 << 20;

/// The folder is emptied above this size, which holds a thousand first-party circuits.
const FOLDER_BYTES_MAX: u64 = 256 << 20;

pub(super) type Failure = Box<dyn Error + Send + Sync>;

/// A gateway's cache of these files. Each is stored under its digest, and checked when it is read.
#[derive(Debug)]
pub struct CircuitFiles {
    depot: Depot,
    ceremony_dir: PathBuf,
    /// Held during a download, so that only one file is in memory.
    downloading: tokio::sync::Mutex<()>,
}

impl CircuitFiles {
    /// Keeps downloads in `depot`, and gives the children a ceremony's parameters in `ceremony_dir`.
    #[must_use]
    pub fn new(depot: Depot, ceremony_dir: PathBuf) -> Self {
        Self {
            depot,
            ceremony_dir,
            downloading: tokio::sync::Mutex::default(),
        }
    }

    /// The leader serves neither Midnight's parameters nor those of an unsafe setup.
    pub(super) fn are_served(statement: &Statement) -> bool {
        (statement.field != StatementField::Bls12381 || statement.has_contract)
            && !statement.forgeable
    }

    /// Fetches the files that are missing or damaged. Calls `emptied` if it removes other circuits' files for that.
    pub(super) async fn fetch(
        &self,
        relay: &Relay,
        caller: &Caller,
        statement: &Statement,
        emptied: impl FnOnce(),
    ) -> Result<(), Failure> {
        let (circuit, depot) = (statement.circuit, &self.depot);
        // Before the lock, because the leader may have to cut the file first.
        let setup = match statement.field {
            StatementField::Pasta => None,
            _ => Some(relay.at_leader(caller, DescribeSetup { circuit }).await?),
        };
        let _turn = self.downloading.lock().await;
        let stored = depot.list().await?;
        if stored.iter().map(|blob| blob.bytes).sum::<u64>() > FOLDER_BYTES_MAX {
            emptied();
            depot.collect(|_| false, Duration::ZERO, false).await?;
        }
        if depot.file(&statement.facts.circuit_digest).await.is_err() {
            let (mut bytes, mut parts) = (Vec::new(), 0);
            while bytes.len() as u64 == u64::from(parts) * DownloadCircuit::PART_BYTES {
                let next = DownloadCircuit {
                    circuit,
                    part: parts,
                };
                bytes.extend_from_slice(&relay.at_leader(caller, next).await?.bytes);
                parts += 1;
                if bytes.len() > FILE_BYTES_MAX {
                    return Err(format!("the circuit has more than {FILE_BYTES_MAX} bytes").into());
                }
            }
            depot.put(bytes).await?;
        }
        let Some((digest, length)) = setup else {
            return Ok(());
        };
        if depot.file(&digest).await.is_err() {
            let mut bytes = Vec::new();
            while bytes.len() < length.min(FILE_BYTES_MAX) {
                let offset = bytes.len();
                let part = relay
                    .at_leader(caller, DownloadSetup { circuit, offset })
                    .await?;
                if part.bytes.is_empty() {
                    return Err("the leader sent only a part of the ceremony's parameters".into());
                }
                bytes.extend_from_slice(&part.bytes);
            }
            depot.put(bytes).await?;
        }
        let ceremony = statement
            .ceremony
            .as_deref()
            .unwrap_or(match statement.field {
                StatementField::Bls12381 => aureole_api::ceremony::MIDNIGHT,
                _ => CeremonyParams::DEFAULT,
            });
        Ok(fetch_ceremony(&self.ceremony_dir, &depot.clone().into(), ceremony, &digest).await?)
    }
}
