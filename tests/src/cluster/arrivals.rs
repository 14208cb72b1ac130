//! Submissions that arrive at a fixed rate and wait for no earlier answer, as those of many clients do.

use std::cell::RefCell;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::ensure;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;

use super::{SlowCluster, Store};

/// The time between two submissions. A development build keeps up with it on a busy machine.
const PACE: Duration = Duration::from_secs(1);

/// Of so many submissions, one is large and one gets a proof. The plugin refuses the others, which costs little.
const ROUND: usize = 4;

/// Each large input is longer than the last by this step, so that its blob can be found by its size.
const SIZE_STEP: usize = 256;

/// What has become of the submissions so far.
#[derive(Debug)]
pub struct Arrivals {
    large_bytes: usize,
    answers: RefCell<Vec<Answer>>,
}

#[derive(Debug)]
struct Answer {
    sent: Instant,
    took: Duration,
    is_accepted: bool,
    task: Option<String>,
}

/// Returns whether a file below a folder, with so many levels of folders between, passes a test.
fn has_file(folder: &Path, levels: u8, test: &impl Fn(&fs::DirEntry) -> bool) -> bool {
    let mut entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.any(|entry| match levels {
        0 => test(&entry),
        _ => has_file(&entry.path(), levels - 1, test),
    })
}

impl Default for Arrivals {
    /// Large inputs take a gateway's second connection, and 1.6 Mbit/s from the leader to two followers.
    fn default() -> Self {
        Self::with_large(400_000)
    }
}

impl Arrivals {
    /// Traffic whose large inputs have about so many bytes.
    #[must_use]
    pub fn with_large(large_bytes: usize) -> Self {
        Self {
            large_bytes,
            answers: RefCell::default(),
        }
    }

    /// Submits through a gateway until the future is dropped.
    ///
    /// # Errors
    /// When an acknowledged input or its key is not on the disks of a majority.
    pub async fn run(&self, cluster: &SlowCluster, gateway: &str) -> anyhow::Result<()> {
        let (mut pace, mut waiting) = (tokio::time::interval(PACE), FuturesUnordered::new());
        loop {
            tokio::select! {
                _ = pace.tick() => waiting.push(self.one(cluster, gateway, cluster.next_number())),
                Some(checked) = waiting.next() => checked?,
            }
            // On a busy machine the next submission is always due, and the test that watches would never get a turn.
            tokio::task::yield_now().await;
        }
    }

    async fn one(&self, slowed: &SlowCluster, gateway: &str, number: usize) -> anyhow::Result<()> {
        let padding = match number % ROUND {
            0 => self.large_bytes + number / ROUND * SIZE_STEP,
            1 => 0,
            _ => 1,
        };
        let (sent, cluster) = (Instant::now(), &slowed.cluster);
        let answer = slowed.submit_once(gateway, padding).await;
        let (is_accepted, task) = (answer.is_ok(), answer.ok().flatten());
        self.answers.borrow_mut().push(Answer {
            sent,
            took: sent.elapsed(),
            is_accepted,
            task: task.clone(),
        });
        let Some(task) = task.filter(|_| padding >= self.large_bytes) else {
            return Ok(());
        };
        let names = cluster.coordinators();
        let is_on_majority = |folder: &str, levels, test: &dyn Fn(&fs::DirEntry) -> bool| {
            let servers = names.iter().filter_map(|name| cluster.server(name).ok());
            let holders = servers.filter(|it| has_file(&it.data_dir().join(folder), levels, &test));
            holders.count() > names.len() / 2
        };
        let sizes = padding as u64..(padding + SIZE_STEP) as u64;
        let is_input =
            |file: &fs::DirEntry| file.metadata().is_ok_and(|it| sizes.contains(&it.len()));
        let is_key = |file: &fs::DirEntry| file.file_name().to_string_lossy().starts_with(&task);
        let has_key = is_on_majority("vault/keys", 0, &is_key);
        let has_input =
            cluster.layout().store == Store::Minio || is_on_majority("depot/blobs", 1, &is_input);
        // Both are removed when their task ends, so only a task that is still unfinished afterwards shows a fault.
        if !(has_key && has_input)
            && let Ok(now) = cluster.client(gateway)?.task(&task, Duration::ZERO).await
        {
            ensure!(
                now.state.is_final(),
                "{task} was acknowledged too early. On a majority: key {has_key}, input {has_input}"
            );
        }
        Ok(())
    }

    /// Returns the last task of eight submissions in a row that were sent after a moment and accepted in time.
    #[must_use]
    pub fn flow_since(&self, since: Instant, in_time: Duration) -> Option<String> {
        let answers = self.answers.borrow();
        let last = answers.last_chunk::<8>()?;
        let is_good = |it: &Answer| it.is_accepted && it.took < in_time && it.sent >= since;
        let task = last.iter().rev().find_map(|it| it.task.clone());
        task.filter(|_| last.iter().all(is_good))
    }

    /// Returns the tasks that were acknowledged.
    #[must_use]
    pub fn tasks(&self) -> Vec<String> {
        Vec::from_iter(
            self.answers
                .borrow()
                .iter()
                .filter_map(|it| it.task.clone()),
        )
    }

    /// Returns how many submissions were accepted, and how many were answered.
    #[must_use]
    pub fn tally(&self) -> (usize, usize) {
        let answers = self.answers.borrow();
        let accepted = answers.iter().filter(|it| it.is_accepted);
        (accepted.count(), answers.len())
    }
}
