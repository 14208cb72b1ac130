//! Moves finished tasks from the ledger to the archive, and expires old ones.
//!
//! A task's record moves to the archive some time after the task ends. Only then does the ledger
//! forget it, so it stays in the ledger while the archive is down. Administrative acts are archived
//! too, and never expire. Tasks older than the retention policy allows are removed. Only the leader
//! moves tasks, and only to the archive that the ledger knows. Without PostgreSQL, each member keeps
//! its own copy of the archive up to date, and compares it with the others. The keys of inputs are
//! removed elsewhere, by each member's upkeep.

mod audit;
mod batches;
mod copies;
mod erasures;
mod import;
mod release;
mod service;
mod sweep;

use std::sync::Arc;
use std::time::Duration;

use aureole_coordinator::blobs::Peers;
use aureole_ledger::{Millis, State};
use aureole_store::Archive as _;
use aureole_telemetry::causes;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use tokio_util::sync::CancellationToken;

use self::batches::{BatchOutcome, Refused, Round, move_acts, move_batch};
pub use self::copies::Copies;
use self::copies::CopyError;
use self::erasures::move_erased;
use self::import::import;
use self::release::Releaser;
pub use self::service::HistoryService;
use self::sweep::Sweeper;
use crate::Desk;
use crate::history::{UnusableArchive, recognise};

/// How often finished tasks are moved to the archive.
const ROUND: Duration = Duration::from_secs(5);

/// The first and the longest pause after a failure, before jitter. A restarted archive is found
/// within seconds, and one that stays down is not flooded with retries.
const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// How long a finished task stays in the ledger: reads are cheapest there.
const KEEP_MS: Millis = 60 * 60 * 1000;

/// How long the oldest finished task is overdue. A task should be in the archive [`KEEP_MS`] plus
/// one round after its end.
#[must_use]
pub fn lag_ms(now: Millis, oldest_end: Option<Millis>) -> Millis {
    oldest_end.map_or(0, |ended| now.saturating_sub(ended).saturating_sub(KEEP_MS))
}

/// Moves finished tasks, one batch after the other, and remembers whether that works.
struct Archiver {
    desk: Desk,
    copies: Option<Copies>,
    sweeper: Sweeper,
    releaser: Releaser,
    /// The backoff, while the archive is failing.
    failing: Option<ExponentialBackoff>,
    /// The last logged reason for not using the archive, so that it is logged only once.
    logged: Option<String>,
    /// Likewise for this member's file being behind.
    logged_copy: Option<String>,
    /// Likewise for erased or expired tasks that stay in the file.
    logged_tidy: Option<String>,
    refused: Arc<Refused>,
}

/// Runs until `stop` is cancelled.
pub async fn run(
    desk: Desk,
    copies: Option<Copies>,
    peers: Arc<dyn Peers>,
    stop: CancellationToken,
) {
    let sweeper = Sweeper::new(desk.history.clone(), peers);
    let own_copy = copies.clone().filter(|_| !desk.history.is_shared());
    let mut archiver = Archiver {
        releaser: Releaser::new(sweeper.interval()),
        sweeper,
        desk,
        copies: copies.clone(),
        failing: None,
        logged: None,
        logged_copy: None,
        logged_tidy: None,
        refused: Arc::default(),
    };
    let wanted = || async {
        match &copies {
            Some(copies) => copies.file.wanted().await,
            None => std::future::pending().await,
        }
    };
    let rounds = async {
        loop {
            let is_wanted = tokio::time::timeout(archiver.pause(), wanted()).await;
            archiver.round(is_wanted.is_ok()).await;
        }
    };
    let watching = async {
        if let Some(copies) = &own_copy {
            tokio::join!(copies.report(), copies.keep_audited());
        }
    };
    stop.run_until_cancelled(async { tokio::join!(rounds, watching) })
        .await;
}

// === impl Archiver ===

impl Archiver {
    /// How long to wait before the next round.
    fn pause(&mut self) -> Duration {
        match &mut self.failing {
            Some(pauses) => pauses.next().unwrap_or(PAUSE_MAX),
            None => ROUND,
        }
    }

    /// Runs one round. It `is_wanted` if a reader or the leader waits for this member's file.
    async fn round(&mut self, is_wanted: bool) {
        self.catch_up(is_wanted).await;
        self.lead().await;
        self.tidy().await;
    }

    /// Removes expired tasks and erased bytes from this member's file.
    async fn tidy(&mut self) {
        let Some(copies) = self
            .copies
            .as_ref()
            .filter(|_| !self.desk.history.is_shared())
        else {
            return;
        };
        let why = copies.tidy(false).await.err().map(|why| causes(&why));
        if why.is_some() && why != self.logged_tidy {
            tracing::warn!(
                why,
                "archive.sqlite or its write-ahead log may keep erased or expired tasks for now"
            );
        }
        self.logged_tidy = why;
    }

    /// Does the leader's part of a round.
    async fn lead(&mut self) {
        let (desk, refused) = (self.desk.clone(), Arc::clone(&self.refused));
        let (coordinator, archive) = (&desk.coordinator, desk.history.archive());
        // A new leader's state may lag behind the log, and a wrong archive could then pass for the
        // cluster's.
        if !coordinator.is_leading() || coordinator.linearizable().await.is_err() {
            self.failing = None;
            return;
        }
        let Some((term, index)) = coordinator.own_entry() else {
            return;
        };
        if coordinator.permits(aureole_ledger::SERVING_LEVEL).is_err() {
            return;
        }
        let copies = self.copies.clone().filter(|_| !desk.history.is_shared());
        let round = Round {
            desk: &desk,
            copies: copies.as_ref(),
            term,
            index,
            refused: &refused,
        };
        refused.release();
        if !self.recognises(&round).await {
            return self.start_backoff();
        }
        // Before the batches, which fail on a full disk.
        self.sweeper.sweep(&round).await;
        loop {
            // Before each batch, so that a flood of tasks does not hold the acts up.
            if !move_acts(&round).await {
                return self.start_backoff();
            }
            let erased = move_erased(&round).await;
            if erased == BatchOutcome::Failed {
                return self.start_backoff();
            }
            match move_batch(&round).await {
                BatchOutcome::Nothing if erased == BatchOutcome::Nothing => {
                    break self.reset_backoff();
                }
                BatchOutcome::More | BatchOutcome::Nothing => self.reset_backoff(),
                BatchOutcome::Failed => return self.start_backoff(),
            }
        }
        if coordinator.is_leading() {
            self.releaser.step(coordinator, archive).await;
        }
    }

    /// Fetches the history that this member's file lacks.
    async fn catch_up(&mut self, is_wanted: bool) {
        let (coordinator, history) = (&self.desk.coordinator, &self.desk.history);
        let Some(copies) = self
            .copies
            .as_ref()
            .filter(|_| coordinator.member_count() > 1)
        else {
            return;
        };
        if !history.is_shared()
            && let Err(why) = copies.replace_damaged().await
        {
            let why = Some(causes(&why));
            if self.logged_copy != why {
                tracing::error!(
                    why,
                    "this coordinator's copy of the history is damaged, and stays for now"
                );
            }
            self.logged_copy = why;
            return tokio::time::sleep(PAUSE_MIN).await;
        }
        let is_behind = match (coordinator.read(State::archive), copies.file.mark().await) {
            // Beside PostgreSQL, a file counts only until its history has moved there.
            (Some(known), Ok(own)) => {
                !own.includes(known) && (own.archive == known.archive || !history.is_shared())
            }
            _ => false,
        };
        if !is_behind && (!is_wanted || coordinator.is_leading()) {
            return;
        }
        let failure = copies.catch_up().await.err();
        let why = failure.as_ref().map(|why| causes(why));
        if let Some(why) = &why {
            if self.logged_copy.as_ref() != Some(why) {
                tracing::warn!(why, "this coordinator's copy of the history is behind");
            }
            // Waiting readers would start the next attempt at once.
            let is_full = matches!(failure, Some(CopyError::NoRoom));
            tokio::time::sleep(if is_full { ROUND } else { PAUSE_MIN }).await;
        }
        self.logged_copy = why;
    }

    /// Whether this is the cluster's archive. If the ledger knows no archive yet, it records this
    /// one. If the history is in this member's file, it moves it to a newly configured database.
    async fn recognises(&mut self, round: &Round<'_>) -> bool {
        let (coordinator, history) = (&round.desk.coordinator, &round.desk.history);
        let claimed = async {
            let mut found = recognise(coordinator, history.archive()).await;
            if let (Err(UnusableArchive::Another { .. }), Some(file)) = (&found, history.file())
                && import(history, file, coordinator).await?
            {
                tracing::info!("the history has moved: archive.sqlite is no longer used");
                // From now on a copy of the database from before the move is detected.
                round.raise_mark().await;
                found = recognise(coordinator, history.archive()).await;
            }
            let mark = found?;
            let claimed = history.claim(coordinator).await;
            if matches!(claimed, Err(UnusableArchive::Archive(_))) {
                history.set_writes_fail(true);
            }
            claimed.map(|()| mark)
        };
        let mark = match claimed.await {
            Ok(mark) => mark,
            Err(why) => {
                if history.has_copies(coordinator) {
                    history.set_writes_fail(true);
                }
                self.log_once(Some(causes(&why)));
                return false;
            }
        };
        self.logged = None;
        if coordinator.read(State::archive).is_none() {
            tracing::info!(archive = %mark.archive, "the cluster stores its history in this archive from now on");
            return round.record_mark(mark).await == BatchOutcome::More;
        }
        true
    }

    /// Logs why the archive is not used, once for each reason.
    fn log_once(&mut self, why: Option<String>) {
        if let Some(why) = &why
            && self.logged.as_ref() != Some(why)
        {
            tracing::error!(
                why,
                "the archive is not used: finished tasks wait, and no blob is collected"
            );
        }
        self.logged = why;
    }

    fn reset_backoff(&mut self) {
        // The other tasks go on, but an operator must hear of a refused one.
        self.desk.history.set_writes_fail(!self.refused.is_empty());
        if self.failing.take().is_some() {
            tracing::info!("the archive takes tasks again");
        }
    }

    fn start_backoff(&mut self) {
        self.failing.get_or_insert_with(|| {
            ExponentialBuilder::new()
                .with_min_delay(PAUSE_MIN)
                .with_max_delay(PAUSE_MAX)
                .with_jitter()
                .without_max_times()
                .build()
        });
    }
}
