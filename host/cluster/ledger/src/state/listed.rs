//! Indexes all tasks by tenant, phase and time of submission, so that a page of a list reads only
//! its own tasks.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Millis, TaskId, TaskPhase, TaskRecord, TenantId};

/// A task's position in the order of submission.
pub type Submitted = (Millis, TaskId);

/// The tasks. Empty sets are removed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TaskListIndex(BTreeMap<TenantId, BTreeMap<TaskPhase, BTreeSet<Submitted>>>);

/// Several sets as one list.
pub(super) struct MergedTasks<Tasks> {
    /// The rest of each set, keyed by the set's next task.
    heads: BTreeMap<Submitted, Tasks>,
    oldest_first: bool,
}

// === impl TaskListIndex ===

impl TaskListIndex {
    pub(super) fn insert(&mut self, task: &TaskRecord) {
        if !self.0.contains_key(&task.tenant) {
            self.0.insert(task.tenant.clone(), BTreeMap::new());
        }
        if let Some(phases) = self.0.get_mut(&task.tenant) {
            let tasks = phases.entry(task.phase()).or_default();
            tasks.insert((task.submitted_at, task.id));
        }
    }

    pub(super) fn remove(&mut self, task: &TaskRecord) {
        let Some(phases) = self.0.get_mut(&task.tenant) else {
            return;
        };
        if let Some(tasks) = phases.get_mut(&task.phase()) {
            tasks.remove(&(task.submitted_at, task.id));
            if tasks.is_empty() {
                phases.remove(&task.phase());
            }
        }
        if phases.is_empty() {
            self.0.remove(&task.tenant);
        }
    }

    /// Returns the tasks in a half-open range of the submission order, optionally filtered by
    /// tenant and phase.
    pub(super) fn between(
        &self,
        tenant: Option<&TenantId>,
        phase: Option<TaskPhase>,
        (from, to): (Submitted, Submitted),
        oldest_first: bool,
    ) -> impl Iterator<Item = TaskId> {
        let mut merged = MergedTasks::new(oldest_first);
        let tenants = match tenant {
            Some(tenant) => self.0.range::<TenantId, _>(tenant..=tenant),
            None => self.0.range::<TenantId, _>(..),
        };
        let sets = tenants.flat_map(|(_, phases)| phases);
        // A range that ends before its start is empty.
        let sets = sets.filter(|(of, _)| from < to && phase.is_none_or(|phase| phase == **of));
        sets.for_each(|(_, tasks)| merged.push(tasks.range(from..to).copied()));
        merged
    }
}

// === impl MergedTasks ===

impl<Tasks: DoubleEndedIterator<Item = Submitted>> MergedTasks<Tasks> {
    pub(super) const fn new(oldest_first: bool) -> Self {
        Self {
            heads: BTreeMap::new(),
            oldest_first,
        }
    }

    pub(super) fn push(&mut self, mut tasks: Tasks) {
        let first = match self.oldest_first {
            true => tasks.next(),
            false => tasks.next_back(),
        };
        if let Some(first) = first {
            self.heads.insert(first, tasks);
        }
    }
}

impl<Tasks: DoubleEndedIterator<Item = Submitted>> Iterator for MergedTasks<Tasks> {
    type Item = TaskId;

    fn next(&mut self) -> Option<TaskId> {
        let ((_, id), rest) = match self.oldest_first {
            true => self.heads.pop_first(),
            false => self.heads.pop_last(),
        }?;
        self.push(rest);
        Some(id)
    }
}
