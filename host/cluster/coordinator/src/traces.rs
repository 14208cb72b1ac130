//! Remembers the trace of each recent task on the leader.
//!
//! This is kept in memory only, because no decision depends on it. After a change of the leader, a
//! task's next lease begins a new trace.

use std::collections::{BTreeMap, VecDeque};

use aureole_ledger::TaskId;
use parking_lot::Mutex;

use crate::limits::TRACES_MAX;

/// The traceparents of the newest `TRACES_MAX` tasks.
#[derive(Debug, Default)]
pub(crate) struct TraceContexts(Mutex<KnownTraces>);

#[derive(Debug, Default)]
struct KnownTraces {
    of: BTreeMap<TaskId, String>,
    order: VecDeque<TaskId>,
}

// === impl TraceContexts ===

impl TraceContexts {
    /// Stores a task's traceparent, and drops the oldest when there are too many.
    pub(crate) fn follow(&self, task: TaskId, traceparent: String) {
        let mut known = self.0.lock();
        if known.of.insert(task, traceparent).is_none() {
            known.order.push_back(task);
        }
        while known.order.len() > TRACES_MAX {
            if let Some(oldest) = known.order.pop_front() {
                known.of.remove(&oldest);
            }
        }
    }

    /// A task's traceparent, if it is known.
    pub(crate) fn of(&self, task: &TaskId) -> Option<String> {
        self.0.lock().of.get(task).cloned()
    }
}

#[cfg(test)]
mod tests {
    //! Only the newest traces are kept, up to the limit.

    use super::*;

    fn task(number: usize) -> TaskId {
        let mut bytes = [0; 16];
        bytes[..8].copy_from_slice(&number.to_be_bytes());
        TaskId::from_bytes(bytes)
    }

    #[test]
    fn the_oldest_trace_context_is_evicted_at_the_limit() {
        let traces = TraceContexts::default();
        for number in 0..=TRACES_MAX {
            traces.follow(task(number), number.to_string());
        }
        assert_eq!(traces.of(&task(0)), None);
        assert_eq!(traces.of(&task(1)), Some("1".to_owned()));
        assert_eq!(traces.of(&task(TRACES_MAX)), Some(TRACES_MAX.to_string()));
    }

    #[test]
    fn a_task_has_one_trace_context_however_often_it_is_added() {
        let traces = TraceContexts::default();
        for _ in 0..TRACES_MAX + 2 {
            traces.follow(task(1), "again".to_owned());
        }
        traces.follow(task(2), "two".to_owned());
        assert_eq!(traces.of(&task(1)), Some("again".to_owned()));
    }
}
