//! Starts a member: opens its folder, starts Raft, and joins the group.

use std::collections::BTreeSet;
use std::fmt;
use std::io;
use std::sync::Arc;

use aureole_channels::Dial;
use aureole_leadership::MemberHealth;
use aureole_store::{TileLog, TileLogError, is_disk_full};
use futures::future::BoxFuture;
use openraft::{SnapshotPolicy, StepDownPolicy};
use thiserror::Error;
use tokio::sync::{Mutex, RwLock, watch};

use crate::batch::Batch;
use crate::clock::LedgerClock;
use crate::config::{Clock, Config, Founding, Simulation};
use crate::group::{
    Group, Halt, Reads, alone, found, send_heartbeats_during_writes, stand_when_leaderless,
    watch_leader,
};
use crate::handle::Consensus;
use crate::identity::Identity;
use crate::limits::{APPEND_ENTRIES_MAX, LOG_KEPT};
use crate::log::{LogError, LogStore};
use crate::machine::Machine;
use crate::members::{AuditRecorder, keep_certificates, keep_level};
use crate::network::Network;
use crate::proposer::{ProposeError, Proposer, write_nothing};
use crate::raft::{Raft, Types};
use crate::rng::seeded;
use crate::runtime::{RaftRuntime, apart};
use crate::snapshot::{SnapshotError, SnapshotFile};

/// A full disk has a cure that loses nothing, so it must not get the advice for damage.
fn cure(error: &(dyn std::error::Error + 'static)) -> &'static str {
    let is_full = std::iter::successors(Some(error), |error| error.source())
        .filter_map(|error| error.downcast_ref::<io::Error>())
        .any(is_disk_full);
    match is_full {
        true => "its disk is full: free some space or enlarge the volume, and keep this folder",
        false => {
            "if it is damaged and other members run: remove this member from the group, keep this \
             folder, and add the member again on a new one"
        }
    }
}

/// Why a coordinator does not start.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum StartError {
    /// The log does not open, or is damaged.
    #[error("the coordinator's log cannot be used ({})", cure(.0))]
    Log(#[from] LogError),
    /// The snapshot does not load.
    #[error("the coordinator's snapshot cannot be used ({})", cure(.0))]
    Snapshot(#[from] SnapshotError),
    /// The folder of the log of proofs cannot be used.
    #[error("the coordinator's log of proofs cannot be used")]
    Tiles(#[from] TileLogError),
    /// The configuration contradicts itself, or the folder.
    #[error("the coordinator's configuration is invalid: {reason}")]
    Config {
        /// What is wrong.
        reason: String,
    },
    /// Raft does not start.
    #[error("the coordinator cannot join its group: {reason}")]
    Raft {
        /// The cause.
        reason: String,
    },
    /// The log could not be brought up to date.
    #[error("the coordinator could not apply its log")]
    Apply(#[from] ProposeError),
}

impl Consensus {
    /// Starts a member on its own runtime, or on the caller's in a simulation.
    ///
    /// With [`Founding::Alone`], it returns when this member leads and has applied its whole log. Otherwise it returns
    /// at once, and the group forms while the member's services are reachable at `config.address`.
    ///
    /// # Errors
    /// [`StartError`].
    pub async fn start(
        config: &Config,
        clock: Arc<dyn Clock>,
        dial: Arc<dyn Dial>,
    ) -> Result<Self, StartError> {
        check(config)?;
        let runtime = match config.simulation {
            Some(_) => RaftRuntime::callers(),
            None => RaftRuntime::start().map_err(|error| failed(&error))?,
        };
        let on_raft = runtime.handle().clone();
        let raft_config = Arc::new(raft_config(config)?);
        let started = on_raft.spawn(joined(config.clone(), raft_config, clock, dial));
        let (group, proposer, reads) = started.await.map_err(|error| failed(&error))??;
        let clock = Arc::clone(&group.clock);
        Ok(Self {
            config: config.clone(),
            audit: AuditRecorder::new(Arc::clone(&group), proposer.clone(), clock),
            group,
            proposer,
            reads,
            runtime,
        })
    }
}

/// The parts of a member that has joined its group.
type MemberParts = (Arc<Group>, Proposer, Reads);

/// Opens the folder, starts Raft, and founds or joins the group.
///
/// An `async fn` and its callees are compiled where it is awaited. Without the box, all of Raft
/// would be compiled again in every program and test that starts a member.
fn joined(
    config: Config,
    raft_config: Arc<openraft::Config>,
    clock: Arc<dyn Clock>,
    dial: Arc<dyn Dial>,
) -> BoxFuture<'static, Result<MemberParts, StartError>> {
    Box::pin(async move {
        let (mut log, machine, snapshots, identity) = open(&config).await?;
        log.speeds = config.speeds.clone();
        let facts = Arc::clone(&machine.facts);
        let process = getrandom::u64().map_err(|error| failed(&error))?;
        let timeouts = config.timeouts();
        let tail = log.newest();
        let network = Network::new(
            Arc::clone(&identity),
            dial,
            tail.clone(),
            snapshots.clone(),
            timeouts,
        );
        let raft = Raft::new(config.node_id, raft_config, network.clone(), log, machine);
        let raft = match config.simulation {
            Some(Simulation { seed }) => seeded(seed, raft).await,
            None => raft.await,
        };
        let raft = raft.map_err(|error| failed(&error))?;
        let misses_leader = watch::Sender::new(false);
        let awaited = watch::Sender::new(None);
        let (stalled, is_stalled) = watch::channel(false);
        let group = Arc::new(Group {
            identity,
            address: config.address.clone(),
            settings: config.settings.clone(),
            tls: config.tls.clone(),
            leader: watch_leader(
                &raft,
                misses_leader.subscribe(),
                awaited.subscribe(),
                stalled,
                network.clone(),
            ),
            timeouts,
            raft,
            log: tail,
            facts: Arc::clone(&facts),
            clock: Arc::new(LedgerClock::new(clock, Arc::clone(&facts))),
            held_back: watch::Sender::new("the leader has not asked every member yet".to_owned()),
            snapshots,
            network,
            process,
            heard: watch::Sender::new(None),
            misses_leader,
            awaited,
            is_stalled,
            fitness: Arc::new(MemberHealth::new(
                Arc::clone(&config.disk_hangs),
                config.speeds.clone(),
            )),
            halt: Halt::new(),
            changing: Mutex::new(()),
            inventory: std::sync::OnceLock::new(),
            writing: Arc::new(RwLock::new(())),
        });
        settle(&group, &config).await?;
        tokio::spawn(stand_when_leaderless(Arc::clone(&group)));
        tokio::spawn(send_heartbeats_during_writes(Arc::clone(&group)));
        let proposer = Proposer::start(Arc::clone(&group));
        if config.founding == Founding::Alone {
            // No other member is asked: a group of one has its level before the first proposal.
            group.raise_level(&proposer).await;
        }
        tokio::spawn(keep_level(Arc::clone(&group), proposer.clone()));
        if config.tls.is_some() {
            tokio::spawn(keep_certificates(Arc::clone(&group)));
        }
        let reads = Reads::start(Arc::clone(&group));
        Ok((group, proposer, reads))
    })
}

/// Opens the folder.
async fn open(
    config: &Config,
) -> Result<(LogStore, Machine, SnapshotFile, Arc<Identity>), StartError> {
    let (dir, cluster, member) = (config.dir.clone(), config.cluster.clone(), config.node_id);
    let (receipts, tls) = (config.receipts_dir.clone(), config.tls.clone());
    let opened = apart(move || -> Result<_, StartError> {
        let log = LogStore::open(&dir)?;
        let identity = log.identity(&dir, &cluster, member)?;
        let tiles = Arc::new(TileLog::open(receipts)?);
        let snapshots = SnapshotFile::open(&dir)?;
        let machine = Machine::open(snapshots.clone(), tiles, log.purged())?;
        if let Some(tls) = tls {
            // The log is applied only when there is a leader, and a revoked member must not help to elect one.
            let batches = log.batches_after(machine.facts.last_index())?;
            let commands = batches.iter().flat_map(Batch::commands);
            tls.follow(&machine.facts.read(|state| state.denylist_after(commands)));
        }
        Ok((log, machine, snapshots, Arc::new(identity)))
    });
    opened.await.map_err(|error| failed(&error))?
}

/// Makes this member the leader of a group of one, or founds a larger group in the background.
async fn settle(group: &Arc<Group>, config: &Config) -> Result<(), StartError> {
    if config.founding == Founding::Alone {
        // Ask Raft itself, because its metrics may lag a moment behind at a start.
        let stands = |state: &openraft::RaftState<Types>| {
            state.membership_state.effective().voter_ids().collect()
        };
        let voters: BTreeSet<u64> = group
            .raft
            .with_raft_state(stands)
            .await
            .map_err(|error| failed(&error))?;
        if !voters.is_empty() && !voters.contains(&config.node_id) || voters.len() > 1 {
            return Err(StartError::Config {
                reason: format!(
                    "the folder belongs to a group of members {voters:?}; start it as one of them, \
                     not alone"
                ),
            });
        }
        alone(&group.raft, config.node_id, group.me())
            .await
            .map_err(|error| failed(&error))?;
        // Write an empty entry, to wait until all earlier entries are applied.
        write_nothing(group).await?;
        return Ok(());
    }
    let (group, founding) = (Arc::clone(group), config.founding.clone());
    tokio::spawn(async move {
        if let Err(error) = found(&group, &founding).await {
            group.halt.stop(&group.raft, error.to_string());
        }
    });
    Ok(())
}

/// Refuses a configuration that cannot make a group.
fn check(config: &Config) -> Result<(), StartError> {
    let refuse = |reason: String| Err(StartError::Config { reason });
    if config.cluster.is_empty() {
        return refuse("the cluster has no name".to_owned());
    }
    match &config.founding {
        Founding::Alone => Ok(()),
        Founding::Founders(_) | Founding::Join if config.address.is_empty() => refuse(format!(
            "member {} has no address under which the others could reach it",
            config.node_id
        )),
        Founding::Join => Ok(()),
        Founding::Founders(founders) => match founders.get(&config.node_id) {
            None => refuse(format!(
                "member {} is not among the founders {:?}",
                config.node_id,
                founders.keys().collect::<Vec<_>>()
            )),
            Some(address) if *address != config.address => refuse(format!(
                "member {} has the address {}, among the founders it has {address}",
                config.node_id, config.address
            )),
            Some(_) => Ok(()),
        },
    }
}

fn failed(error: &dyn fmt::Display) -> StartError {
    StartError::Raft {
        reason: error.to_string(),
    }
}

fn raft_config(config: &Config) -> Result<openraft::Config, StartError> {
    let timeouts = config.timeouts();
    let ms = |time: std::time::Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    openraft::Config {
        cluster_name: config.cluster.clone(),
        heartbeat_interval: ms(timeouts.heartbeat),
        election_timeout_min: ms(timeouts.election_min()),
        election_timeout_max: ms(timeouts.leaders_lease()),
        // In a larger group, elections start only after the others were asked: see
        // `group/candidacy.rs`.
        enable_elect: config.founding == Founding::Alone,
        max_payload_entries: APPEND_ENTRIES_MAX,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(config.snapshot_every),
        max_in_snapshot_log_to_keep: LOG_KEPT.min(config.snapshot_every),
        // A former leader asks the others before it stands, as every member does.
        enable_leader_restore: Some(false),
        // openraft would hand over with a message that 0.2.0 lacks: see `Group::step_down_if_removed`.
        removed_leader_step_down: StepDownPolicy::Never,
        ..openraft::Config::default()
    }
    .validate()
    .map_err(|error| StartError::Config {
        reason: error.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_on_a_full_disk_names_the_disk_and_does_not_advise_emptying_the_folder() {
        let message = |kind: io::ErrorKind| {
            let (path, source) = ("raft/log".into(), kind.into());
            StartError::Log(LogError::Io { path, source }).to_string()
        };
        let full = message(io::ErrorKind::StorageFull);
        assert!(full.contains("disk is full") && !full.contains("empty"));
        assert!(message(io::ErrorKind::InvalidData).contains("if it is damaged"));
    }
}
