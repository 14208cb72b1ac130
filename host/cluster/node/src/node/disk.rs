//! Notices a disk that hangs, as a detached network volume does. Such a disk returns no error, so nothing else would.
//!
//! One thread writes and syncs a byte on each file system that holds a folder of this process. A second thread counts
//! how long that takes. Neither needs the async runtime, whose threads may all be waiting for the disk.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::thread;
use std::time::{Duration, Instant};

use aureole_coordinator::{Coordinator, Speeds, TimedPart};
use tonic::service::Interceptor;
use tonic::{Request, Status};

use super::StartError;
use aureole_authority::Guard;
use aureole_config::{Config, NodeRole};

/// The folders below the data directory that operators may put on volumes of their own.
const FOLDERS: [&str; 7] = [
    "raft",
    "depot",
    "vault",
    "receipts",
    "blobs",
    "code",
    "proving-keys",
];

/// Writes in the time after which a disk hangs: one every five seconds by default.
const WRITES: u32 = 4;

/// The pause between two writes while any coordinator finds its disk slow.
const DOUBT_PAUSE: Duration = Duration::from_millis(500);

/// The time after which a disk hangs is counted in so many steps, so that a pause of the whole process counts as one of them.
const STEPS: u32 = 20;

/// A guard that also refuses calls while the coordinator's disk hangs. Each would hold a thread and its blob for as
/// long, and a caller that is refused goes to another coordinator at once.
#[derive(Clone)]
pub(super) struct DiskGuard(pub(super) Guard, pub(super) Coordinator);

impl Interceptor for DiskGuard {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let request = self.0.call(request)?;
        match self.1.disk_hangs() {
            true => Err(Status::unavailable("the coordinator's disk hangs")),
            false => Ok(request),
        }
    }
}

/// Removes the files that killed processes left half written. A ceremony's parameters have up to 2 GiB each.
pub(super) fn remove_abandoned_files(config: &Config) {
    let data = |name| config.data_dir.join(name);
    // With the levels of folders below each: the parameters have one for the curve, and one for the ceremony.
    let folders = [
        (config.params_dir(), 2),
        (config.ceremony_dir(), 1),
        (data("code"), 0),
        (data("proving-keys"), 0),
    ];
    let remove = |(folder, depth): &(PathBuf, u8)| aureole_files::remove_abandoned(folder, *depth);
    let files: usize = folders.iter().map(remove).sum();
    if files > 0 {
        tracing::info!(files, "removed half-written files");
    }
}

/// Starts to watch the disks. The flag is set while one of them hangs. The watch ends when the flag is dropped.
/// `speeds` gets the time of each write.
pub(super) fn watch(config: &Config, speeds: Speeds) -> Result<Arc<AtomicBool>, StartError> {
    let hangs = Arc::default();
    // A gateway stores nothing.
    if !config.is(NodeRole::Coordinator) && !config.is(NodeRole::Worker) {
        return Ok(hangs);
    }
    let mut folders = vec![config.data_dir.clone(), config.params_dir()];
    folders.extend(FOLDERS.map(|name| config.data_dir.join(name)));
    let (limit, flag) = (config.limits.hang_timeout(), Arc::clone(&hangs));
    // Without a buffer, the next write begins only after this one was counted.
    let (wrote, writes) = mpsc::sync_channel(0);
    let named = |name: &str| thread::Builder::new().name(name.to_owned());
    named("disk-write")
        .spawn(move || keep_writing(&folders, limit / WRITES, &speeds, &wrote))
        .and_then(|_| named("disk-watch").spawn(move || count(&writes, limit, &flag)))
        .map_err(StartError::Thread)?;
    Ok(hangs)
}

/// Waits until the disk hangs.
pub(super) async fn until_hang(hangs: &AtomicBool) {
    while !hangs.load(Ordering::Relaxed) {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Sets the flag while a write is overdue by `limit`.
fn count(writes: &Receiver<()>, limit: Duration, hangs: &Arc<AtomicBool>) {
    let mut steps = 0_u32;
    while Arc::strong_count(hangs) > 1 {
        steps = match writes.recv_timeout(limit / STEPS) {
            Ok(()) => 0,
            Err(RecvTimeoutError::Timeout) => steps.saturating_add(1),
            Err(RecvTimeoutError::Disconnected) => return,
        };
        // The pause between two writes does not count.
        let now = steps >= STEPS + STEPS / WRITES;
        match (hangs.swap(now, Ordering::Relaxed), now) {
            (false, true) => tracing::error!("the disk hangs: a write has taken over {limit:?}"),
            (true, false) => tracing::info!("the disk answers again"),
            _ => {}
        }
    }
}

fn keep_writing(folders: &[PathBuf], pause: Duration, speeds: &Speeds, wrote: &SyncSender<()>) {
    let mut files = BTreeMap::new();
    loop {
        let due = Instant::now() + pause;
        loop {
            thread::sleep(DOUBT_PAUSE.min(pause));
            if Instant::now() >= due || speeds.is_in_doubt(TimedPart::Disk) {
                break;
            }
        }
        // An error is an answer too. Other checks report disks that are full or fail.
        for folder in folders {
            if let Ok(about) = fs::metadata(folder)
                && let Entry::Vacant(device) = files.entry(about.dev())
                && let Ok(file) = nameless_file(folder)
            {
                device.insert(file);
            }
        }
        for file in files.values() {
            speeds.test_disk(|| drop(file.write_all_at(&[0], 0).and_then(|()| file.sync_data())));
        }
        if wrote.send(()).is_err() {
            return;
        }
    }
}

/// Creates a file and removes its name, so that it is in no backup and ends with the process.
fn nameless_file(folder: &Path) -> io::Result<File> {
    let random = getrandom::u64().map_err(io::Error::other)?;
    let path = folder.join(format!(".disk-test-{random:016x}"));
    let file = File::create_new(&path)?;
    fs::remove_file(path)?;
    Ok(file)
}
