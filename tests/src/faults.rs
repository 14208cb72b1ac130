//! Injects disk and clock faults into a node: slow, hanging or failing syncs, a full disk, a power
//! cut, a wrong time.
//!
//! A small library sits between the node and the C library (`LD_PRELOAD`). It needs no root, no
//! special file system and no support in the product. It is compiled from `faults/shim.c` with the
//! C compiler that Rust links with. Faults begin and end while the node runs, and are counted where
//! they happen. Linux only.

mod power;

use std::fs::{self, File, OpenOptions};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};

use crate::place::target_dir;

const SOURCE: &str = include_str!("faults/shim.c");

/// The variable in which the library finds its control file.
const VARIABLE: &str = "AUREOLE_FAULTS_FILE";

/// The variable in which it finds the file for its notes on writes and syncs.
const NOTES: &str = "AUREOLE_NOTES_FILE";

/// Numbers of eight bytes in the control file: the orders, then five counts.
const ORDERS: usize = 6;
const NUMBERS: usize = ORDERS + 5;

/// One node's faults: none at first.
#[derive(Debug)]
pub struct Faults {
    path: PathBuf,
    control: File,
    notes: PathBuf,
}

/// How often each fault has really happened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FaultCounts {
    /// Syncs that took longer.
    pub syncs_delayed: u64,
    /// Syncs that failed.
    pub syncs_failed: u64,
    /// Writes that found no room.
    pub writes_failed: u64,
    /// Looks at the clock that showed another time.
    pub clocks_shifted: u64,
    /// Look-ups of names that took longer.
    pub lookups_delayed: u64,
}

/// The orders, by their places in the control file.
#[derive(Clone, Copy)]
enum Order {
    SyncDelay = 0,
    SyncError = 1,
    WriteError = 2,
    ClockOffset = 3,
    LookupDelay = 4,
    Slept = 5,
}

// === impl Faults ===

impl Faults {
    /// Makes a control file in this folder, with no fault in it.
    ///
    /// # Errors
    /// When the library cannot be built, with what is missing.
    pub fn new(folder: &Path) -> anyhow::Result<Self> {
        library()?;
        let path = folder.join("faults");
        // The last number is the library's own: how many writes it has noted.
        fs::write(&path, [0; (NUMBERS + 1) * 8])?;
        let control = OpenOptions::new().read(true).write(true).open(&path)?;
        let notes = folder.join("faults.notes");
        Ok(Self {
            path,
            control,
            notes,
        })
    }

    /// Puts the library between a program and the system. What programs before this one wrote counts as
    /// synced from now on.
    ///
    /// # Errors
    /// When the library is not there.
    pub fn apply_to(&self, command: &mut Command) -> anyhow::Result<()> {
        fs::write(&self.notes, [])?;
        command
            .env("LD_PRELOAD", library()?)
            .env(VARIABLE, &self.path)
            .env(NOTES, &self.notes);
        Ok(())
    }

    /// How many writes below a folder no sync has reached.
    ///
    /// # Errors
    /// When nothing was started, or the folder cannot be read.
    pub fn unsynced(&self, folder: &Path) -> anyhow::Result<usize> {
        power::unsynced(&fs::read(&self.notes)?, folder)
    }

    /// Undoes these writes, as a power cut does, and returns their number. The process that made
    /// them must have exited.
    ///
    /// # Errors
    /// When nothing was started, or a file cannot be changed.
    pub fn cut_power(&self, folder: &Path) -> anyhow::Result<usize> {
        power::take_back(&fs::read(&self.notes)?, folder)
    }

    /// From now on every sync takes this much longer.
    ///
    /// # Errors
    /// When the control file cannot be written; so with the others.
    pub fn slow_disk(&self, by: Duration) -> anyhow::Result<()> {
        self.order(Order::SyncDelay, i64::try_from(by.as_micros())?)
    }

    /// Makes every sync wait until this time is over. Other faults stay.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub async fn stall(&self, time: Duration) -> anyhow::Result<()> {
        let mut delay = [0; 8];
        self.control
            .read_exact_at(&mut delay, 8 * Order::SyncDelay as u64)?;
        self.hanging_disk()?;
        tokio::time::sleep(time).await;
        self.order(Order::SyncDelay, i64::from_ne_bytes(delay))
    }

    /// From now on every look-up of a name takes this much longer.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub fn slow_lookups(&self, by: Duration) -> anyhow::Result<()> {
        self.order(Order::LookupDelay, i64::try_from(by.as_micros())?)
    }

    /// From now on no sync returns until the disk is healed.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub fn hanging_disk(&self) -> anyhow::Result<()> {
        self.order(Order::SyncDelay, -1)
    }

    /// From now on every sync fails with an input/output error.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub fn failing_disk(&self) -> anyhow::Result<()> {
        self.order(
            Order::SyncError,
            rustix::io::Errno::IO.raw_os_error().into(),
        )
    }

    /// From now on no file can be written to.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub fn full_disk(&self) -> anyhow::Result<()> {
        let full = rustix::io::Errno::NOSPC.raw_os_error();
        self.order(Order::WriteError, full.into())
    }

    /// From now on the wall clock shows another time, by so many milliseconds.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub fn shift_clock(&self, by_ms: i64) -> anyhow::Result<()> {
        self.order(Order::ClockOffset, by_ms)
    }

    /// Sets the clocks as after a sleep of the machine. Only the monotonic one has stood still.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub fn wake_up_after(&self, sleep: Duration) -> anyhow::Result<()> {
        self.order(Order::Slept, i64::try_from(sleep.as_secs())?)
    }

    /// Ends all faults; what happened stays counted.
    ///
    /// # Errors
    /// See [`Faults::slow_disk`].
    pub fn heal(&self) -> anyhow::Result<()> {
        for order in [
            Order::SyncDelay,
            Order::SyncError,
            Order::WriteError,
            Order::ClockOffset,
            Order::LookupDelay,
        ] {
            self.order(order, 0)?;
        }
        Ok(())
    }

    /// How often each fault has happened.
    ///
    /// # Errors
    /// When the control file cannot be read.
    pub fn happened(&self) -> anyhow::Result<FaultCounts> {
        let mut bytes = [0; NUMBERS * 8];
        self.control.read_exact_at(&mut bytes, 0)?;
        let mut numbers = bytes
            .as_chunks::<8>()
            .0
            .iter()
            .skip(ORDERS)
            .map(|number| u64::from_ne_bytes(*number));
        let mut next = || numbers.next().unwrap_or_default();
        Ok(FaultCounts {
            syncs_delayed: next(),
            syncs_failed: next(),
            writes_failed: next(),
            clocks_shifted: next(),
            lookups_delayed: next(),
        })
    }

    fn order(&self, order: Order, number: i64) -> anyhow::Result<()> {
        let at = order as u64 * 8;
        self.control.write_all_at(&number.to_ne_bytes(), at)?;
        Ok(())
    }
}

// === impl FaultCounts ===

impl FaultCounts {
    /// Syncs and writes that failed: what a coordinator may end by itself over.
    #[must_use]
    pub const fn refusals(&self) -> u64 {
        self.syncs_failed + self.writes_failed
    }
}

/// The library, compiled by the first test that asks.
fn library() -> anyhow::Result<PathBuf> {
    static BUILT: OnceLock<Result<PathBuf, String>> = OnceLock::new();
    let built = BUILT.get_or_init(|| build().map_err(|error| format!("{error:#}")));
    built.clone().map_err(anyhow::Error::msg)
}

fn build() -> anyhow::Result<PathBuf> {
    if !cfg!(target_os = "linux") {
        bail!("faults of disk and clock need Linux: they are injected with LD_PRELOAD");
    }
    let folder = target_dir()?.join("faults");
    fs::create_dir_all(&folder)?;
    let source = folder.join("shim.c");
    fs::write(&source, SOURCE)?;
    // Built aside and renamed: other test processes build it at the same time.
    let made = folder.join(format!("shim-{}.so", std::process::id()));
    let library = folder.join("shim.so");
    let output = Command::new("cc")
        .args(["-shared", "-fPIC", "-O1", "-o"])
        .arg(&made)
        .arg(&source)
        .arg("-ldl")
        .output()
        .context("could not start cc; Rust needs it too: install gcc or clang")?;
    ensure!(
        output.status.success(),
        "cc could not build the faults: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    fs::rename(&made, &library)?;
    Ok(library)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    //! The faults reach a real program, are counted there, and end.

    use super::{FaultCounts, Faults};
    use std::process::{Command, Output};
    use std::time::{Duration, Instant};

    fn dd(faults: &Faults, file: &std::path::Path) -> anyhow::Result<Output> {
        let mut command = Command::new("dd");
        command
            .args(["if=/dev/zero", "bs=512", "count=2", "conv=fsync"])
            .arg(format!("of={}", file.display()));
        faults.apply_to(&mut command)?;
        Ok(command.output()?)
    }

    #[test]
    fn a_disk_is_full_failing_slow_and_whole_again() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let faults = Faults::new(folder.path())?;
        let file = folder.path().join("file");
        faults.failing_disk()?;
        assert!(!dd(&faults, &file)?.status.success());
        assert_eq!(faults.happened()?.syncs_failed, 1);
        faults.heal()?;
        faults.slow_disk(Duration::from_millis(300))?;
        let start = Instant::now();
        assert!(dd(&faults, &file)?.status.success());
        assert!(start.elapsed() >= Duration::from_millis(300));
        assert_eq!(faults.happened()?.syncs_delayed, 1);
        faults.heal()?;
        assert!(dd(&faults, &file)?.status.success());
        Ok(())
    }

    #[test]
    fn a_clock_shows_another_time() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let faults = Faults::new(folder.path())?;
        faults.shift_clock(-7_200_000)?;
        let mut command = Command::new("date");
        command.arg("+%s");
        let right: i64 = String::from_utf8(command.output()?.stdout)?
            .trim()
            .parse()?;
        faults.apply_to(&mut command)?;
        let wrong: i64 = String::from_utf8(command.output()?.stdout)?
            .trim()
            .parse()?;
        assert!((right - wrong - 7_200).abs() <= 1, "{right} and {wrong}");
        assert!(faults.happened()?.clocks_shifted >= 1);
        assert_eq!(
            faults.happened()?.writes_failed,
            FaultCounts::default().writes_failed
        );
        Ok(())
    }
}
