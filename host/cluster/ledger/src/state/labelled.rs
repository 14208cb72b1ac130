//! An index of the labels of tasks, so that a page of a list reads only its own tasks.

use std::collections::BTreeSet;

use super::listed::{MergedTasks, Submitted};
use super::{Facts, State};
use crate::{Digest, Label, Millis, TaskId, TaskPhase, TaskRecord, TenantId};

/// Half a digest of a label and of the tenant whose list it is. Every entry has this size, however
/// long its label is.
type ListKey = [u8; 16];

/// Each label of a task stands here twice: for its tenant's list, and for an administrator's.
#[derive(Clone, Debug, Default)]
pub(super) struct LabelIndex(BTreeSet<(ListKey, TaskPhase, Submitted)>);

const PHASES: [TaskPhase; 5] = [
    TaskPhase::Queued,
    TaskPhase::Running,
    TaskPhase::Done,
    TaskPhase::Failed,
    TaskPhase::Cancelled,
];

/// A task's record and its erasure, both read at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskEntry {
    /// The record. That of an erased task still names its proof, which must not be shown.
    pub record: TaskRecord,
    /// When it was erased.
    pub erased_at: Option<Millis>,
}

// === impl LabelIndex ===

impl LabelIndex {
    pub(super) fn of(facts: &Facts) -> Self {
        let mut index = Self::default();
        for task in facts.tasks.records.values() {
            index.insert(task);
        }
        index
    }

    pub(super) fn insert(&mut self, task: &TaskRecord) {
        let submitted = (task.submitted_at, task.id);
        for key in keys_of(task) {
            self.0.insert((key, task.phase(), submitted));
        }
    }

    /// Removes a task that was inserted in this phase.
    pub(super) fn remove(&mut self, task: &TaskRecord, phase: TaskPhase) {
        let submitted = (task.submitted_at, task.id);
        for key in keys_of(task) {
            self.0.remove(&(key, phase, submitted));
        }
    }
}

fn keys_of(task: &TaskRecord) -> impl Iterator<Item = ListKey> {
    let of_label = |label| [list_key(Some(&task.tenant), label), list_key(None, label)];
    task.labels.iter().flat_map(of_label)
}

fn list_key(tenant: Option<&TenantId>, label: &Label) -> ListKey {
    // A tenant's name is never empty, and has no slash.
    let tenant = tenant.map_or("", TenantId::as_str);
    let digest = Digest::of(format!("{tenant}/{}", label.as_str()).as_bytes());
    digest.as_bytes().first_chunk().copied().unwrap_or_default()
}

// === impl State ===

impl State {
    /// Copies one of this state's tasks, with its erasure.
    pub fn entry_of(&self, record: &TaskRecord) -> TaskEntry {
        TaskEntry {
            record: record.clone(),
            erased_at: self.erasures().get(&record.id).copied(),
        }
    }

    /// As [`Self::entry_of`], by the task's id.
    pub fn entry(&self, task: &TaskId) -> Option<TaskEntry> {
        self.task(task).map(|record| self.entry_of(record))
    }

    /// As [`Self::tasks_by_time`], for the tasks that have a label.
    pub fn tasks_with_label(
        &self,
        label: &Label,
        tenant: Option<&TenantId>,
        phase: Option<TaskPhase>,
        (from, to): (Submitted, Submitted),
        oldest_first: bool,
    ) -> impl Iterator<Item = &TaskRecord> {
        let key = list_key(tenant, label);
        let mut merged = MergedTasks::new(oldest_first);
        for listed in PHASES {
            // A range that ends before its start is empty.
            if from < to && phase.is_none_or(|phase| phase == listed) {
                let entries = (self.labelled.0).range((key, listed, from)..(key, listed, to));
                merged.push(entries.map(|(.., submitted)| *submitted));
            }
        }
        merged.filter_map(|id| self.task(&id))
    }

    /// Drops a task's labels and its submitter, which may both lead to a person.
    pub(crate) fn remove_personal_data(&mut self, id: &TaskId) {
        if let Some(task) = self.facts.tasks.records.get_mut(id) {
            self.labelled.remove(task, task.phase());
            let task = task.to_mut();
            task.labels = Vec::new();
            task.submitter = None;
        }
    }
}
