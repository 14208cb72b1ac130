//! Lists tasks, page by page or as one stream.

use std::{collections::VecDeque, time::Duration};

use aureole_api::rest::{Task, TaskPage, TaskState, Timestamp};
use futures::{Stream, stream};

use crate::{Client, Error, client::path};

/// Which tasks to list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskQuery {
    /// Only tasks in this state.
    pub state: Option<TaskState>,
    /// Only tasks of this plugin: name, name@version or digest.
    pub plugin: Option<String>,
    /// Only tasks of this circuit, by its id.
    pub circuit: Option<String>,
    /// Only tasks that failed with this code.
    pub code: Option<String>,
    /// Only tasks with this label, as `name=value`.
    pub label: Option<String>,
    /// Only tasks of this tenant; for administrators.
    pub tenant: Option<String>,
    /// Only tasks submitted at this time or later.
    pub since: Option<Timestamp>,
    /// Only tasks submitted before this time.
    pub until: Option<Timestamp>,
    /// The order of the list.
    pub sort: Sort,
    /// The `next` value of the previous page.
    pub before: Option<String>,
    /// The size of a page, up to 200. `None` means the node's default.
    pub limit: Option<u32>,
}

/// The order of a list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sort {
    /// The newest first.
    #[default]
    Newest,
    /// The oldest first.
    Oldest,
    /// Last ended first, without unfinished and erased tasks. Not together with a state, plugin,
    /// circuit, code, label or times.
    Ended,
}

/// The state of a stream over all pages.
#[derive(Debug)]
struct Pagination {
    client: Client,
    /// The next page; `None` after the last.
    query: Option<TaskQuery>,
    page: VecDeque<Task>,
}

// === impl Client ===

impl Client {
    /// Returns one page of tasks.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn tasks(&self, query: &TaskQuery) -> Result<TaskPage, Error> {
        self.http
            .get(&path(&["tasks"]), &query.pairs(), Duration::ZERO)
            .await
    }

    /// Returns a stream of all matching tasks, which reads page after page. Tasks that are
    /// submitted meanwhile may be missing.
    ///
    /// # Errors
    /// An error is the stream's last item; see [`Error`].
    pub fn all_tasks(
        &self,
        query: TaskQuery,
    ) -> impl Stream<Item = Result<Task, Error>> + Send + 'static {
        let reading = Pagination {
            client: self.clone(),
            query: Some(query),
            page: VecDeque::new(),
        };
        stream::unfold(reading, |mut reading| async move {
            let item = reading.next().await?;
            Some((item, reading))
        })
    }
}

// === impl Pagination ===

impl Pagination {
    async fn next(&mut self) -> Option<Result<Task, Error>> {
        loop {
            if let Some(task) = self.page.pop_front() {
                return Some(Ok(task));
            }
            let mut query = self.query.take()?;
            match self.client.tasks(&query).await {
                Ok(page) => {
                    self.page = page.tasks.into();
                    self.query = page.next.map(|next| {
                        query.before = Some(next);
                        query
                    });
                }
                Err(error) => return Some(Err(error)),
            }
        }
    }
}

// === impl TaskQuery ===

impl TaskQuery {
    fn pairs(&self) -> Vec<(&'static str, String)> {
        let sort = match self.sort {
            Sort::Newest => None,
            Sort::Oldest => Some("oldest".to_owned()),
            Sort::Ended => Some("ended".to_owned()),
        };
        let given = [
            ("state", self.state.map(|state| state.to_string())),
            ("plugin", self.plugin.clone()),
            ("circuit", self.circuit.clone()),
            ("code", self.code.clone()),
            ("label", self.label.clone()),
            ("tenant", self.tenant.clone()),
            ("since", self.since.map(|since| since.to_string())),
            ("until", self.until.map(|until| until.to_string())),
            ("sort", sort),
            ("before", self.before.clone()),
            ("limit", self.limit.map(|limit| limit.to_string())),
        ];
        given
            .into_iter()
            .filter_map(|(key, value)| Some((key, value?)))
            .collect()
    }
}
