//! Keeps a worker that cannot work from holding tasks: its disk hangs, or it cannot start child processes.
//!
//! Such a worker joins as a draining one, so it gets no tasks until it has recovered. Its attempts go on while their
//! children compute. The others end, at no cost to their tasks.
//!
//! An attempt whose children work repeats its stage to the leader. The leader gives a task without such reports to
//! another worker, which covers the hangs that this worker cannot see.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

use super::report::FinishedAttempt;
use super::running::AttemptKey;
use super::{Context, join};
use crate::limits::{FITNESS_EVERY, PROGRESS_REPORTS};
use crate::{Activity, Error};

const DISK_HANGS: &str = "its disk hangs";
const NO_CHILDREN: &str = "it cannot start its child processes";

/// Whether this worker can work.
#[derive(Debug, Default)]
pub(super) struct HealthMonitor {
    /// Why it cannot.
    trouble: watch::Sender<Option<&'static str>>,
    cannot_start: AtomicBool,
}

// === impl HealthMonitor ===

impl HealthMonitor {
    /// Returns a watch on the reason why this worker cannot work.
    pub(super) fn watch(&self) -> watch::Receiver<Option<&'static str>> {
        self.trouble.subscribe()
    }

    pub(super) fn is_unfit(&self) -> bool {
        self.trouble.borrow().is_some()
    }

    fn set(&self, now: Option<&'static str>) {
        let differs = |trouble: &mut _| std::mem::replace(trouble, now) != now;
        if self.trouble.send_if_modified(differs) {
            match now {
                Some(trouble) => tracing::error!("this worker takes no tasks: {trouble}"),
                None => tracing::info!("this worker takes tasks again"),
            }
        }
    }
}

/// Follows the disk, and tries to start children after a start has failed. It never returns.
pub(super) async fn keep_checking(context: Arc<Context>) {
    let fitness = &context.fitness;
    loop {
        sleep(FITNESS_EVERY).await;
        if context.config.disk_hangs.load(Ordering::Relaxed) {
            fitness.set(Some(DISK_HANGS));
            continue;
        }
        if fitness.cannot_start.load(Ordering::Relaxed) {
            let (provers, sandboxes) = (&context.provers, &context.sandboxes);
            if tokio::try_join!(provers.check_start(), sandboxes.check_start()).is_err() {
                fitness.set(Some(NO_CHILDREN));
                continue;
            }
            fitness.cannot_start.store(false, Ordering::Relaxed);
        }
        fitness.set(None);
    }
}

/// Does an attempt's work, reports its progress, and gives it up if this worker cannot do it.
pub(super) async fn supervise(
    context: &Context,
    key: &AttemptKey,
    work: impl Future<Output = Result<FinishedAttempt, Error>>,
) -> Result<FinishedAttempt, Error> {
    let activity = Arc::new(Activity::default());
    let result = tokio::select! {
        biased;
        result = activity.record(work) => result,
        () = until_disk_hangs(context, key, &activity) => Err(Error::DiskHangs),
    };
    match result {
        Err(error) if error.is_failed_start() => {
            context.fitness.cannot_start.store(true, Ordering::Relaxed);
            context.fitness.set(Some(NO_CHILDREN));
            // Before the task goes back, or the leader would send it here again.
            join::tell_draining(context).await;
            Err(Error::CannotStart(Box::new(error)))
        }
        result => result,
    }
}

/// Repeats an attempt's stage while its children work. Returns when they have not worked for too long, and the disk
/// hangs. A large circuit gets its estimate on top, because writing its keys can occupy a slow disk.
async fn until_disk_hangs(context: &Context, key: &AttemptKey, activity: &Activity) {
    let config = &context.config;
    let pause = config.hang_timeout / PROGRESS_REPORTS;
    let mut idle = Duration::ZERO;
    loop {
        sleep(pause).await;
        if activity.take_work() {
            idle = Duration::ZERO;
            context.reporter.repeat_stage(key);
            continue;
        }
        idle += pause;
        if idle >= config.hang_timeout + activity.estimate()
            && config.disk_hangs.load(Ordering::Relaxed)
        {
            return;
        }
    }
}
