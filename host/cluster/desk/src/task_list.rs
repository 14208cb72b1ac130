//! Lists tasks: one page from the ledger and the archive together.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{
    Digest, Label, Millis, Role, TaskEntry, TaskId, TaskKind, TaskPhase, TaskRecord,
};
use aureole_store::{Cursor, Order, Page};
use aureole_verbs::{Caller, ListLabelled, ListTasks, Sort};

use super::{Desk, Handle, erase::erase, storage, tasks::unarchived};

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
        let limit = filter.limit as usize;
        // Read the ledger first: a task that is archived meanwhile then appears in at least one of
        // the two.
        let live = self.live_tasks(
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
        let more = page.next.is_some() || tasks.len() >= limit;
        tasks.truncate(limit);
        let next = tasks.last().filter(|_| more).and_then(|task| {
            let id = task.id.parse().ok()?;
            Some(
                Cursor {
                    at_ms: at(task).millis(),
                    id,
                }
                .to_string(),
            )
        });
        // An erased task has no labels. It also leaves the ledger before the tasks that ended earlier,
        // so only some pages in the order of ends could have it.
        if label.is_some() || filter.sort == Sort::Ended {
            tasks.retain(|task| task.erased_at.is_none());
        }
        Ok(rest::TaskPage { tasks, next })
    }

    fn live_tasks(
        &self,
        caller: &Caller,
        filter: &ListTasks,
        label: Option<&Label>,
        plugin: Option<&Digest>,
        before: Option<&Cursor>,
    ) -> Vec<TaskEntry> {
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
                    && before.is_none_or(|before| is_past(task, before, sort))
            };
            let limit = filter.limit as usize;
            let page = |tasks: &mut dyn Iterator<Item = &TaskRecord>| {
                let wanted = tasks.filter(|task| is_wanted(task)).take(limit);
                Vec::from_iter(wanted.map(|task| ledger.entry_of(task)))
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
fn is_past(task: &TaskRecord, cursor: &Cursor, sort: Sort) -> bool {
    let (task, cursor) = (sort_key(task, sort), (cursor.at_ms, cursor.id));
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
