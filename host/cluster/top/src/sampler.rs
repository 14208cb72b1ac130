//! Reads the state of the cluster through the public REST API.

use aureole_client::{Client, Error, Sort, TaskQuery};

use crate::limits::{FIRST_PAGE, FIRST_PAGES_MAX, LATER_PAGE, LATER_PAGES_MAX, MINUTES};
use crate::{Frame, RecentTasks, Stats};

/// Looks at a cluster again and again.
#[derive(Debug)]
pub struct Sampler {
    client: Client,
    recent: RecentTasks,
    looked: bool,
}

// === impl Sampler ===

impl Sampler {
    /// Of the cluster behind a node.
    pub fn new(client: Client) -> Self {
        Self {
            client,
            recent: RecentTasks::default(),
            looked: false,
        }
    }

    /// Looks once.
    ///
    /// # Errors
    /// [`Error::Problem`] with `access.forbidden` when the caller is no administrator; see [`Error`]
    /// for the rest.
    pub async fn look(&mut self) -> Result<Frame, Error> {
        let overview = self.client.overview().await?;
        let health = self.client.ready().await?;
        // The leader's clock is the one that tasks' times are told by.
        let now = overview.at.millis();
        let since = now.saturating_sub(u64::from(MINUTES) * 60_000);
        self.read(since).await?;
        self.looked = true;
        self.recent.forget(since);
        Ok(Frame {
            node: self.client.base().to_owned(),
            ready: health.ready,
            version: health.version,
            checks: health.checks,
            overview,
            recent: Stats::of(&self.recent, now),
        })
    }

    /// Reads what ended since the look before, or since a moment: however long it had waited until then.
    async fn read(&mut self, since: u64) -> Result<(), Error> {
        let (limit, pages_max) = match self.looked {
            false => (FIRST_PAGE, FIRST_PAGES_MAX),
            true => (LATER_PAGE, LATER_PAGES_MAX),
        };
        let mut query = TaskQuery {
            sort: Sort::Ended,
            limit: Some(limit),
            ..TaskQuery::default()
        };
        for page in 1..=pages_max {
            let found = self.client.tasks(&query).await?;
            let last = found.tasks.last().and_then(|task| task.finished_at);
            let known = self.recent.take(found.tasks);
            query.before = found.next;
            let Some(last) = last.filter(|last| last.millis() >= since) else {
                break;
            };
            if query.before.is_none() || known {
                break;
            }
            if page == pages_max {
                self.recent.miss(last.millis());
            }
        }
        Ok(())
    }
}
