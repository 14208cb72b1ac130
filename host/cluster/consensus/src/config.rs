//! The configuration of a member, and its source of time.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aureole_leadership::{HANG_TIMEOUT, Speeds};
use aureole_ledger::{Millis, Reading};

use crate::members::MemberTls;
use crate::timeouts::Timeouts;

/// The configuration of a member.
#[derive(Clone, Debug)]
pub struct Config {
    /// Name of the cluster, the same on every member and in no other cluster: messages of another
    /// cluster are refused. Default `aureole`.
    pub cluster: String,
    /// This member's id.
    pub node_id: u64,
    /// host:port under which the other members reach this one. Default empty, for a group of one.
    pub address: String,
    /// How the group is formed. Used only while the folder is empty. Default alone.
    pub founding: Founding,
    /// Digests of the settings that a new member must share with the leader, by name. Default: none.
    pub settings: BTreeMap<String, String>,
    /// The process's TLS. Default none: members then have no certificates.
    pub tls: Option<Arc<dyn MemberTls>>,
    /// Folder of the log and the snapshot. It must not be shared with another coordinator.
    pub dir: PathBuf,
    /// Folder of the tiles of the log of proofs. Default `receipts` in `dir`.
    pub receipts_dir: PathBuf,
    /// The interval of Raft's heartbeats. Its other timeouts are multiples of it. Default 200 ms.
    pub heartbeat: Duration,
    /// The time after which a part that does nothing counts as hanging. Default 20 s.
    pub hang_timeout: Duration,
    /// Set by the process while its disk hangs. Default: never set.
    pub disk_hangs: Arc<AtomicBool>,
    /// The process may add the times of its other disks here. Default: only the log's disk is timed.
    pub speeds: Speeds,
    /// Log entries between snapshots. Default 8000.
    pub snapshot_every: u64,
    /// Only for simulations. Default: none.
    pub simulation: Option<Simulation>,
}

/// Extra settings for a simulation. Raft then has no threads of its own, so that it uses the
/// simulation's single-threaded clock and network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Simulation {
    /// The seed for this member's election timeouts.
    pub seed: u64,
}

/// How a new member finds or creates its group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Founding {
    /// This member founds a group of one. More may be added while it runs.
    #[default]
    Alone,
    /// These members, including this one, found a group together. Each gets the same map. The one
    /// with the lowest id creates the group, after all have answered that they are empty.
    Founders(BTreeMap<u64, String>),
    /// This member waits to be added to a group that exists.
    Join,
}

/// The member's source of time. Called for every proposal; must not block.
pub trait Clock: Send + Sync + fmt::Debug + 'static {
    /// Reads the clocks. If the wall clock jumps, the member's time follows it slowly.
    fn read(&self) -> Reading;
}

/// The operating system's clocks.
#[derive(Clone, Copy, Debug)]
pub struct SystemClock {
    started: Duration,
}

// === impl Config ===

impl Config {
    /// Returns the defaults for a member that keeps its data in a folder.
    pub fn new(node_id: u64, dir: impl Into<PathBuf>) -> Self {
        let dir = dir.into();
        Self {
            cluster: "aureole".to_owned(),
            node_id,
            address: String::new(),
            founding: Founding::Alone,
            settings: BTreeMap::new(),
            tls: None,
            receipts_dir: dir.join("receipts"),
            dir,
            heartbeat: Timeouts::DEFAULT.heartbeat,
            hang_timeout: HANG_TIMEOUT,
            disk_hangs: Arc::default(),
            speeds: Speeds::default(),
            snapshot_every: crate::limits::SNAPSHOT_EVERY,
            simulation: None,
        }
    }

    pub(crate) const fn timeouts(&self) -> Timeouts {
        Timeouts {
            heartbeat: self.heartbeat,
        }
    }
}

// === impl SystemClock ===

impl Default for SystemClock {
    fn default() -> Self {
        Self {
            started: since_boot(),
        }
    }
}

impl Clock for SystemClock {
    fn read(&self) -> Reading {
        // A clock before 1970 counts as unset. The ledger's later time is used then.
        let wall = SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .map_or(0, |time| {
                Millis::try_from(time.as_millis()).unwrap_or(Millis::MAX)
            });
        Reading {
            stopwatch: since_boot().saturating_sub(self.started),
            wall,
        }
    }
}

/// Reads a monotonic clock that goes on while the machine sleeps. `Instant` stops then.
#[allow(unsafe_code, reason = "the standard library lacks this clock")]
fn since_boot() -> Duration {
    #[cfg(target_os = "linux")]
    let clock = libc::CLOCK_BOOTTIME;
    #[cfg(not(target_os = "linux"))]
    let clock = libc::CLOCK_MONOTONIC;
    let mut time = libc::timespec {
        tv_sec: 0,
        tv_nsec: 0,
    };
    // SAFETY: The call only writes to `time`, which outlives it. It cannot fail for these clocks.
    unsafe { libc::clock_gettime(clock, &raw mut time) };
    Duration::from_secs(time.tv_sec.unsigned_abs())
        + Duration::from_nanos(time.tv_nsec.unsigned_abs())
}
