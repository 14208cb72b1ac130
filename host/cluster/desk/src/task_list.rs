//! Lists tasks: one page from the ledger and the archive together.
//!
//! A list goes in steps. Each takes one turn in its tenant's queue, and visits a bounded number of tasks. So a filter
//! that few tasks match delays only its own tenant. If the steps or the time run out, the page ends early.

use std::sync::Arc;
use std::time::Duration;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{
    Digest, Label, Millis, Role, TaskEntry, TaskId, TaskKind, TaskPhase, TaskRecord,
};
use aureole_store::{Cursor, LIST_VISITS_MAX, Order, Page};
use aureole_verbs::{Caller, ListLabelled, ListTasks, Sort};
use tokio::time::{Instant, timeout_at};

use super::{Desk, Handle, erase::erase, storage, tasks::unarchived};

/// The most steps of one request: 100,000 tasks.
const STEPS_MAX: u32 = 20;

/// How long a request may wait for its steps. The last step may take 4 s more, and the relay gives up after 7 s.
const LIST_TIME: Duration = Duration::from_secs(2);

/// The estimated time of a step, until a tenant's queue has measured some.
const STEP_TIME: Duration = Duration::from_millis(10);

/// What a caller lists.
struct Listing {
    caller: Caller,
    filter: ListTasks,
    label: Option<Label>,
    plugin: Option<Digest>,
}

// === impl Desk ===

impl Handle<ListTasks> for Desk {
    async fn handle(&self, caller: &Caller, filter: ListTasks) -> Result<rest::TaskPage, Problem> {
        self.list(caller, filter, None).await
    }
}

impl Handle<ListLabelled> for Desk {
    async fn handle(&self, caller: &Caller, verb: ListLabelled) -> Result<rest::TaskPage, Problem> {
        self.list(caller, verb.list, Some(verb.label)).await
    }
}

impl Desk {
    async fn list(
        &self,
        caller: &Caller,
        filter: ListTasks,
        label: Option<Label>,
    ) -> Result<rest::TaskPage, Problem> {
        let before = filter.before.as_deref().map(cursor).transpose()?;
        if filter.tenant.as_ref().is_some_and(|of| !caller.sees(of)) {
            // Another tenant's tasks look as if they did not exist.
            let (tasks, next) = (Vec::new(), None);
            return Ok(rest::TaskPage { tasks, next });
        }
        let plugin = match &filter.plugin {
            Some(reference) => Some(self.plugin_record(caller, reference)?.component),
            None => None,
        };
        let (limit, deadline) = (filter.limit, Instant::now() + LIST_TIME);
        let listing = Arc::new(Listing {
            caller: caller.clone(),
            filter,
            label,
            plugin,
        });
        let (mut tasks, mut next) = (Vec::new(), before);
        for step in 0..STEPS_MAX {
            let (desk, listing) = (self.clone(), Arc::clone(&listing));
            let wanted = limit - u32::try_from(tasks.len()).unwrap_or(limit);
            let work = async move { desk.list_step(&listing, next, wanted).await };
            let (found, after) = match self.in_turn(caller, deadline, work).await {
                Ok(done) => done?,
                Err(busy) if step == 0 => return Err(busy),
                Err(_) => break,
            };
            tasks.extend(found);
            next = after;
            if next.is_none() || tasks.len() >= limit as usize || Instant::now() >= deadline {
                break;
            }
        }
        let next = next.map(|cursor| cursor.to_string());
        Ok(rest::TaskPage { tasks, next })
    }

    /// Runs a step of a list in its tenant's turn.
    async fn in_turn<T: Send + 'static>(
        &self,
        caller: &Caller,
        deadline: Instant,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, Problem> {
        let (begin, begun) = tokio::sync::oneshot::channel::<()>();
        let work = async move {
            drop(begin);
            work.await
        };
        let mut done = std::pin::pin!(self.lists.run(&caller.tenant, 0, STEP_TIME, work));
        // Only the wait for the turn is limited. A step that hangs has its own error, which says more.
        tokio::select! {
            done = &mut done => done,
            begun = timeout_at(deadline, begun) => match begun {
                Ok(_) => done.await,
                Err(_) => {
                    let detail = format!(
                        "the list did not get its turn within {} s; send fewer lists at once, and try again",
                        LIST_TIME.as_secs()
                    );
                    Err(Problem::new(codes::node::BUSY, detail))
                }
            },
        }
    }

    /// Returns up to `wanted` tasks after a cursor, and where the list goes on.
    async fn list_step(
        &self,
        Listing {
            caller,
            filter,
            label,
            plugin,
        }: &Listing,
        before: Option<Cursor>,
        wanted: u32,
    ) -> Result<(Vec<rest::Task>, Option<Cursor>), Problem> {
        let filter = ListTasks {
            limit: wanted,
            ..filter.clone()
        };
        let limit = wanted as usize;
        // Read the ledger first: a task that is archived meanwhile then appears in at least one of
        // the two.
        let (live, live_bound) = self.live_tasks(
            caller,
            &filter,
            label.as_ref(),
            plugin.as_ref(),
            before.as_ref(),
        );
        // Before the archive too: the ledger drops an erasure once the archive has it.
        let erasures = self.coordinator.read(|state| state.erasures().clone());
        let archived = aureole_store::TaskFilter {
            tenant: match &filter.tenant {
                Some(of) => Some(of.to_string()),
                None => (caller.role != Role::Admin).then(|| caller.tenant.to_string()),
            },
            kind: Some("prove".to_owned()),
            state: filter.state.map(|state| state.name().to_owned()),
            plugin: plugin.map(|component| component.to_string()),
            circuit: filter.circuit.map(|circuit| circuit.to_string()),
            code: filter.code.clone(),
            label: label.clone(),
            since_ms: filter.since,
            until_ms: filter.until,
            order: match filter.sort {
                Sort::Newest => Order::Newest,
                Sort::Oldest => Order::Oldest,
                Sort::Ended => Order::Ended,
            },
            after: before,
            limit: filter.limit,
        };
        // Unfinished tasks are only in the ledger, so they are listed even when the archive is down. So are the
        // tasks that ended last, because the ledger forgets the oldest first.
        let asked = match filter.sort {
            Sort::Newest | Sort::Oldest => filter.state.is_none_or(rest::TaskState::is_final),
            Sort::Ended => live.len() < limit,
        };
        let page = match asked {
            true => (self.whole_archive().await?.list(&archived).await)
                .map_err(|error| storage(&error, "the archive cannot be read"))?,
            false => Page {
                tasks: Vec::new(),
                next: None,
            },
        };
        let mut tasks = Vec::with_capacity(live.len() + page.tasks.len());
        for entry in &live {
            tasks.push(in_list(self.task_view(entry).await?));
        }
        for archived in &page.tasks {
            // The task may be archived and still in the ledger. List it once.
            if !live.iter().any(|entry| entry.record.id == archived.id) {
                let mut task = unarchived(archived)?;
                if let Some(at) = erasures.get(&archived.id) {
                    erase(&mut task, *at);
                }
                tasks.push(in_list(task));
            }
        }
        let at = |task: &rest::Task| match filter.sort {
            Sort::Newest | Sort::Oldest => task.submitted_at,
            Sort::Ended => task.finished_at.unwrap_or(task.submitted_at),
        };
        tasks.sort_by(|a, b| (at(a), &a.id).cmp(&(at(b), &b.id)));
        if filter.sort != Sort::Oldest {
            tasks.reverse();
        }
        let place = |task: &rest::Task| {
            Some(Cursor {
                at_ms: at(task).millis(),
                id: task.id.parse().ok()?,
            })
        };
        let key = |cursor: &Cursor| (cursor.at_ms, cursor.id);
        // Beyond the nearer of these, one of the two sources has not been read.
        let bounds = page.next.into_iter().chain(live_bound);
        let mut next = match filter.sort {
            Sort::Oldest => bounds.min_by_key(key),
            Sort::Newest | Sort::Ended => bounds.max_by_key(key),
        };
        let is_beyond = |task: &rest::Task| {
            place(task)
                .zip(next)
                .is_some_and(|(place, bound)| comes_after(key(&place), &bound, filter.sort))
        };
        tasks.retain(|task| !is_beyond(task));
        if tasks.len() >= limit {
            tasks.truncate(limit);
            next = tasks.last().and_then(place);
        }
        // An erased task has no labels. It also leaves the ledger before the tasks that ended earlier,
        // so only some pages in the order of ends could have it.
        if label.is_some() || filter.sort == Sort::Ended {
            tasks.retain(|task| task.erased_at.is_none());
        }
        Ok((tasks, next))
    }

    /// Returns the ledger's part of a step, and the last task that it visited if it could not go on.
    fn live_tasks(
        &self,
        caller: &Caller,
        filter: &ListTasks,
        label: Option<&Label>,
        plugin: Option<&Digest>,
        before: Option<&Cursor>,
    ) -> (Vec<TaskEntry>, Option<Cursor>) {
        let ListTasks { state, sort, .. } = *filter;
        let phase = state.map(|state| match state {
            rest::TaskState::Queued => TaskPhase::Queued,
            rest::TaskState::Running => TaskPhase::Running,
            rest::TaskState::Done => TaskPhase::Done,
            rest::TaskState::Failed => TaskPhase::Failed,
            rest::TaskState::Cancelled => TaskPhase::Cancelled,
        });
        self.coordinator.read(|ledger| {
            let of_plugin = |task: &TaskRecord| match task.kind {
                TaskKind::Prove { circuit, .. } => {
                    filter.circuit.is_none_or(|wanted| wanted == circuit)
                        && plugin.is_none_or(|component| {
                            ledger
                                .circuit(&circuit)
                                .is_some_and(|circuit| circuit.plugin == *component)
                        })
                }
                _ => false,
            };
            let of_tenant = |task: &TaskRecord| {
                let asked = filter.tenant.as_ref();
                caller.sees(&task.tenant) && asked.is_none_or(|asked| task.tenant == *asked)
            };
            let has_code = |task: &TaskRecord| {
                let code = task.problem().map(|problem| &problem.code);
                filter.code.is_none() || filter.code.as_ref() == code
            };
            let is_wanted = |task: &TaskRecord| {
                (of_tenant(task) && of_plugin(task) && has_code(task))
                    && phase.is_none_or(|phase| phase == task.phase())
                    && filter.since.is_none_or(|since| task.submitted_at >= since)
                    && filter.until.is_none_or(|until| task.submitted_at < until)
                    && before.is_none_or(|before| comes_after(sort_key(task, sort), before, sort))
            };
            let limit = filter.limit as usize;
            let page = |tasks: &mut dyn Iterator<Item = &TaskRecord>| {
                let mut found = Vec::new();
                for (visits, task) in (1..).zip(tasks) {
                    found.extend(is_wanted(task).then(|| ledger.entry_of(task)));
                    if found.len() >= limit {
                        break;
                    }
                    // The finished tasks of all tenants are few, and no cursor may name another tenant's.
                    if visits == LIST_VISITS_MAX && sort != Sort::Ended {
                        let (at_ms, id) = sort_key(task, sort);
                        return (found, Some(Cursor { at_ms, id }));
                    }
                }
                (found, None)
            };
            if sort == Sort::Ended {
                return page(&mut ledger.finished_tasks().rev());
            }
            let (mut from, mut to) = (
                (filter.since.unwrap_or(0), TaskId::from_bytes([0; 16])),
                (
                    filter.until.unwrap_or(Millis::MAX),
                    TaskId::from_bytes([0; 16]),
                ),
            );
            let cursor = before.map(|before| (before.at_ms, before.id));
            match sort {
                Sort::Oldest => from = cursor.map_or(from, |cursor| cursor.max(from)),
                _ => to = cursor.map_or(to, |cursor| cursor.min(to)),
            }
            let own = (caller.role != Role::Admin).then_some(&caller.tenant);
            let tenant = filter.tenant.as_ref().or(own);
            let oldest_first = sort == Sort::Oldest;
            let between = (from, to);
            match label {
                Some(label) => {
                    page(&mut ledger.tasks_with_label(label, tenant, phase, between, oldest_first))
                }
                None => page(&mut ledger.tasks_by_time(tenant, phase, between, oldest_first)),
            }
        })
    }
}

/// Returns a task's sort key for this order.
fn sort_key(task: &TaskRecord, sort: Sort) -> (Millis, TaskId) {
    let at = match sort {
        Sort::Newest | Sort::Oldest => task.submitted_at,
        Sort::Ended => task.finished_at.unwrap_or(task.submitted_at),
    };
    (at, task.id)
}

/// Whether a task comes after a cursor in a list of this order.
fn comes_after(task: (Millis, TaskId), cursor: &Cursor, sort: Sort) -> bool {
    let cursor = (cursor.at_ms, cursor.id);
    match sort {
        Sort::Newest | Sort::Ended => task < cursor,
        Sort::Oldest => task > cursor,
    }
}

/// Reads a cursor. It refuses times beyond the archive's range, which the archive would answer with an error.
fn cursor(text: &str) -> Result<Cursor, Problem> {
    let read: Option<Cursor> = text.parse().ok();
    let known = read.filter(|cursor| i64::try_from(cursor.at_ms).is_ok());
    known.ok_or_else(|| {
        Problem::new(
            codes::request::CURSOR,
            "`before` is not a valid cursor: use the `next` of the previous page",
        )
    })
}

/// Removes the detailed failures from a task's error. Lists leave them out.
fn in_list(mut task: rest::Task) -> rest::Task {
    task.error = task.error.map(|problem| problem.with_failures(Vec::new()));
    task
}

#[cfg(test)]
mod tests {
    //! Which cursors are accepted.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    #[test]
    fn a_cursor_round_trips_and_one_with_a_time_out_of_range_is_refused() {
        let of = |at_ms| {
            let id = TaskId::from_bytes([7; 16]);
            cursor(&Cursor { at_ms, id }.to_string())
        };
        let last = u64::try_from(i64::MAX).unwrap();
        assert_eq!(of(last).unwrap().at_ms, last);
        for beyond in [last + 1, u64::MAX] {
            let refused = of(beyond).unwrap_err();
            assert!(refused.is(codes::request::CURSOR), "{refused}");
        }
    }
}
