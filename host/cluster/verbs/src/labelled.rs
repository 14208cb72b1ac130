//! Submissions and lists with labels. These are verbs of their own, so that a leader of an earlier
//! build refuses them and does not ignore the labels.

use std::fmt;

use aureole_api::rest::{Labels, PluginRef, Task, TaskPage};
use aureole_ledger::Label;
use serde::{Deserialize, Serialize};

use crate::caller::{READERS, USERS};
use crate::{Input, ListTasks, Roles, SubmitTask, SubmitTogether, Verb};

/// A submission whose task gets labels. Its `Debug` form leaves them out.
#[derive(Clone, Serialize, Deserialize)]
pub struct Labelled<V> {
    /// The submission.
    pub submission: V,
    /// The labels.
    pub labels: Labels,
}

/// As [`ListTasks`], for the tasks that have a label.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ListLabelled {
    /// The other conditions.
    pub list: ListTasks,
    /// The label.
    pub label: Label,
}

impl<V: fmt::Debug> fmt::Debug for Labelled<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Labelled")
            .field("submission", &self.submission)
            .finish_non_exhaustive()
    }
}

impl Verb for Labelled<SubmitTask> {
    type Answer = Task;
    const NAME: &'static str = "submit_labelled";
    const ROLES: Roles = USERS;

    fn input(&self) -> Option<&Input> {
        self.submission.input()
    }

    fn plugin(&self) -> Option<&PluginRef> {
        self.submission.plugin()
    }
}

impl Verb for Labelled<SubmitTogether> {
    type Answer = Task;
    const NAME: &'static str = "submit_together_labelled";
    const ROLES: Roles = USERS;

    fn input(&self) -> Option<&Input> {
        self.submission.input()
    }
}

impl Verb for ListLabelled {
    type Answer = TaskPage;
    const NAME: &'static str = "tasks_labelled";
    const ROLES: Roles = READERS;
}
