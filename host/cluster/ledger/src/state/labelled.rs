//! The labels of tasks, and an index of them, so that a page of a list reads only its own tasks.

use std::collections::BTreeSet;

use super::listed::{MergedTasks, Submitted};
use super::{Facts, State};
use crate::{Digest, Label, Millis, Submitter, TaskId, TaskPhase, TaskRecord, TenantId};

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

/// A task's record with what the ledger keeps beside it, all read at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskEntry {
    /// The record. That of an erased task still names its proof, which must not be shown.
    pub record: TaskRecord,
    /// Its labels.
    pub labels: Vec<Label>,
    /// The credential that made it, unless it is erased or from before level 15.
    pub submitter: Option<Submitter>,
    /// When it was erased.
    pub erased_at: Option<Millis>,
    /// Its billed processor time.
    pub processor_ms: Option<u64>,
}

// === impl LabelIndex ===

impl LabelIndex {
    pub(super) fn of(facts: &Facts) -> Self {
        let mut index = Self::default();
        for (id, labels) in &facts.labels {
            if let Some(task) = facts.tasks.get(id) {
                index.insert(task, labels);
            }
        }
        index
    }

    pub(super) fn insert(&mut self, task: &TaskRecord, labels: &[Label]) {
        let submitted = (task.submitted_at, task.id);
        for key in keys_of(task, labels) {
            self.0.insert((key, task.phase(), submitted));
        }
    }

    /// Removes a task that was inserted in this phase.
    pub(super) fn remove(&mut self, task: &TaskRecord, phase: TaskPhase, labels: &[Label]) {
        let submitted = (task.submitted_at, task.id);
        for key in keys_of(task, labels) {
            self.0.remove(&(key, phase, submitted));
        }
    }
}

fn keys_of(task: &TaskRecord, labels: &[Label]) -> impl Iterator<Item = ListKey> {
    let of_label = |label| [list_key(Some(&task.tenant), label), list_key(None, label)];
    labels.iter().flat_map(of_label)
}

fn list_key(tenant: Option<&TenantId>, label: &Label) -> ListKey {
    // A tenant's name is never empty, and has no slash.
    let tenant = tenant.map_or("", TenantId::as_str);
    let digest = Digest::of(format!("{tenant}/{}", label.as_str()).as_bytes());
    digest.as_bytes().first_chunk().copied().unwrap_or_default()
}

// === impl State ===

impl State {
    /// Returns a task's labels.
    pub fn labels(&self, task: &TaskId) -> &[Label] {
        let labels = self.facts.labels.get(task);
        labels.map_or(&[], |labels| labels.as_slice())
    }

    /// Copies one of this state's tasks, with all that belongs to it.
    pub fn entry_of(&self, record: &TaskRecord) -> TaskEntry {
        TaskEntry {
            record: record.clone(),
            labels: self.labels(&record.id).to_vec(),
            submitter: self.facts.submitters.get(&record.id).copied(),
            erased_at: self.erasures().get(&record.id).copied(),
            processor_ms: self.processor_ms(&record.id),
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

    /// Gives a new task its labels.
    pub(crate) fn insert_labels(&mut self, id: TaskId, labels: &[Label]) {
        if let Some(task) = self.facts.tasks.get(&id) {
            self.labelled.insert(task, labels);
            self.facts.labels.insert(id, labels.to_vec().into());
        }
    }

    /// Drops a task's labels, if it has any.
    pub(crate) fn remove_labels(&mut self, id: &TaskId) {
        if let Some(labels) = self.facts.labels.remove(id)
            && let Some(task) = self.facts.tasks.get(id)
        {
            self.labelled.remove(task, task.phase(), &labels);
        }
    }
}
