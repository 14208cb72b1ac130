//! The worker role of a process.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use aureole_coordinator::{Speeds, TimedPart};
use aureole_store::SharedBlobs;
use aureole_telemetry::WorkerMeters;
use aureole_worker::{
    Dial, DialError, Provers, RemoteBlobs, RemoteConfig, Sandboxes, Worker, WorkerConfig,
    WorkerMonitor,
};
use tonic::transport::Channel;

use super::coordinator::Member;
use super::{StartError, cores, provers_config, sandboxes_config};
use crate::link::Link;
use crate::metrics::WorkerSource;
use aureole_authority::{Transport, write_public};
use aureole_config::Config;
use aureole_desk::check::Checker;

/// Placeholder address of the coordinator in this process, which is reached in memory.
const IN_PROCESS: &str = "coordinator.internal:0";

/// How often the time of a heartbeat is read: as often as an idle worker sends one.
const SPEED_EVERY: Duration = Duration::from_secs(1);

/// Connects to coordinators, including the one in this process.
struct Connector {
    transport: Transport,
    here: Option<Link>,
}

impl Dial for Connector {
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        if let (IN_PROCESS, Some(link)) = (address, &self.here) {
            return Ok(link.channel());
        }
        self.transport.channel(address)
    }

    fn generation(&self) -> u64 {
        self.transport.generation()
    }
}

/// Starts the worker. If this process has a coordinator, the worker connects to it.
pub(super) async fn start(
    config: &Config,
    transport: &Transport,
    member: Option<&mut Member>,
    meters: WorkerMeters,
    disk_hangs: &Arc<AtomicBool>,
) -> Result<(Worker, WorkerSource), StartError> {
    let provers = provers_config(config)?;
    let slots = provers.size;
    let arithmetic = aureole_prover::arithmetic();
    tracing::info!(arithmetic, "the provers' arithmetic is chosen");
    let mut sandboxes = sandboxes_config(config, &provers);
    let code_dir = sandboxes.code_dir.clone();
    sandboxes.meters = meters.clone();
    sandboxes.shares_disk_with = member.as_ref().map(|member| member.depot().clone());
    // One more than the slots, because a single component must leave one sandbox to the others.
    sandboxes.size = slots + 1;
    let connector = Connector {
        transport: transport.clone(),
        here: member.as_ref().map(|member| member.link()),
    };
    let coordinators = match &member {
        Some(_) => vec![IN_PROCESS.to_owned()],
        None => config.cluster.coordinators.clone(),
    };
    let mut remote = None;
    let blobs: SharedBlobs = match &member {
        Some(member) => member.blobs().clone(),
        None => {
            let mut cache = RemoteConfig::new(config.data_dir.join("blobs"), coordinators.clone());
            cache.meters = meters.clone();
            let bulk = Transport::Bulk(Box::new(transport.clone()));
            let opened = Arc::new(RemoteBlobs::open(cache, Arc::new(bulk)).await?);
            remote = Some(opened.clone());
            opened
        }
    };
    let worker = WorkerConfig {
        id: name(config, member.as_deref())?,
        coordinators,
        slots,
        cores: cores(),
        memory_bytes: provers.limits.memory_bytes,
        k_max: config.limits.k_max,
        meters,
        drain: Duration::from_millis(config.worker.drain_ms),
        disk_hangs: Arc::clone(disk_hangs),
        hang_timeout: config.limits.hang_timeout(),
    };
    let sandboxes = Sandboxes::new(sandboxes, blobs.clone())?;
    let provers = Provers::with_tested_gpus(provers, blobs.clone()).await;
    if let Some(remote) = &remote {
        provers.share_files(Arc::clone(remote), worker.id.clone());
    }
    if let Some(member) = member {
        member.lend(Checker::new(sandboxes.clone(), provers.clone()));
    }
    let worker = Worker::start(worker, connector, blobs, sandboxes, provers.clone()).await?;
    let source = WorkerSource {
        monitor: worker.monitor(),
        provers,
        blobs: remote.clone(),
        code_dir,
    };
    if let Some(remote) = remote {
        // Prefer the leader: it has the newest blobs, while others may have to fetch them first.
        worker.tell_coordinators(move |addresses| remote.prefer(addresses));
    }
    Ok((worker, source))
}

/// The worker's name: the configured one, else one derived from this process's coordinator, else a
/// random one that is chosen at the first start and kept.
fn name(config: &Config, member: Option<&Member>) -> Result<String, StartError> {
    if let Some(name) = &config.worker.name {
        return Ok(name.clone());
    }
    if let Some(member) = member {
        return Ok(format!("local-{}", member.coordinator().id()));
    }
    let path = config.data_dir.join("worker-name");
    kept_name(&path).map_err(|source| StartError::File { path, source })
}

/// Reads the name from a file, or generates and stores one. An empty file counts as missing: a
/// power cut can leave one behind, and coordinators refuse a worker without a name.
fn kept_name(path: &Path) -> io::Result<String> {
    match std::fs::read_to_string(path) {
        Ok(name) if !name.trim().is_empty() => return Ok(name.trim().to_owned()),
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut bytes = [0; 8];
    getrandom::fill(&mut bytes).map_err(io::Error::other)?;
    let name = format!("worker-{}", hex::encode(bytes));
    write_public(path, name.as_bytes()).map_err(io::Error::other)?;
    Ok(name)
}

/// Records the time of each heartbeat, and logs the slow parts of a worker whose process has no coordinator.
pub(super) async fn watch_speed(monitor: WorkerMonitor, speeds: Speeds) {
    loop {
        tokio::time::sleep(SPEED_EVERY).await;
        if let Some(took) = monitor.take_round_trip() {
            speeds.record(TimedPart::Link, took);
        }
        speeds.log_slow_parts(None);
    }
}

#[cfg(test)]
mod tests {
    //! A worker keeps its name, and recovers from an empty name file.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::WorkerId;

    use super::kept_name;

    #[test]
    fn a_name_is_drawn_once_and_anew_where_a_power_cut_left_an_empty_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("worker-name");
        let first = kept_name(&path).unwrap();
        assert_eq!(kept_name(&path).unwrap(), first);
        std::fs::write(&path, "").unwrap();
        let second = kept_name(&path).unwrap();
        assert!(WorkerId::new(second.as_str()).is_ok(), "{second:?}");
        assert_eq!(kept_name(&path).unwrap(), second);
    }
}
