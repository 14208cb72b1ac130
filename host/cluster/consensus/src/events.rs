//! Notifies waiting tasks of changes. Notifications may be missed; then the task reads the state.

use aureole_ledger::commands::{
    CancelTask, ExpireLease, ExpireTask, FailAttempt, LeaseTask, OutgrowWorker, RecordAction,
    RefuseTask, SubmitTask,
};
use aureole_ledger::{
    AuditAction, CircuitId, Command, Completion, Digest, Outcome, Stage, State, TaskId, TaskKind,
};

/// Something changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// A task's record.
    TaskChanged(TaskId),
    /// A plugin's record.
    PluginChanged(Digest),
    /// A circuit's record.
    CircuitChanged(CircuitId),
    /// A worker reported the stage of an attempt.
    Progress {
        /// The task.
        task: TaskId,
        /// The attempt.
        attempt: u32,
        /// What it is doing now.
        stage: Stage,
    },
    /// A snapshot replaced the state: anything may have changed.
    Replaced,
}

/// Returns the events for a command that was just applied.
pub(crate) fn events_of(state: &State, command: &Command, outcome: &Outcome) -> Vec<Event> {
    if matches!(outcome, Outcome::Refused(_)) {
        return Vec::new();
    }
    match command {
        Command::RegisterPlugin(register) => vec![
            Event::PluginChanged(register.component),
            Event::TaskChanged(register.task),
        ],
        Command::RegisterCircuit(register) => {
            let mut events = vec![Event::TaskChanged(register.task)];
            if let Outcome::CircuitRegistered { circuit, .. } = outcome {
                events.push(Event::CircuitChanged(*circuit));
            }
            events
        }
        Command::SubmitTask(SubmitTask { task, .. })
        | Command::LeaseTask(LeaseTask { task, .. })
        | Command::ExpireTask(ExpireTask { task, .. })
        | Command::CancelTask(CancelTask { task, .. }) => vec![Event::TaskChanged(*task)],
        Command::CompleteTask(done) => ended(state, done.task, Some(&done.completion)),
        Command::FailAttempt(FailAttempt { task, .. })
        | Command::ExpireLease(ExpireLease { task, .. })
        | Command::OutgrowWorker(OutgrowWorker { task, .. })
        | Command::RefuseTask(RefuseTask { task, .. }) => ended(state, *task, None),
        Command::RetirePlugin(retire) => {
            let mut events = vec![Event::PluginChanged(retire.component)];
            if let Some(plugin) = state.plugin(&retire.component) {
                events.push(Event::TaskChanged(plugin.task));
            }
            events
        }
        Command::SignPlugin(sign) => vec![Event::PluginChanged(sign.component)],
        Command::SharePlugin(share) => vec![Event::PluginChanged(share.component)],
        // These may have taken leases from revoked workers, or failed the tasks of a revoked key.
        Command::RecordAction(RecordAction {
            act: AuditAction::CertificateRevoked { .. } | AuditAction::VerifyingKeyRevoked { .. },
            ..
        }) => vec![Event::Replaced],
        Command::NoteWorker(note) => {
            let certificate = note.certificate.as_ref();
            let revocation = certificate.and_then(|it| state.revocation_list().covering(it));
            Vec::from_iter(revocation.map(|_| Event::Replaced))
        }
        // No task waits for these changes; a forgotten task has no record to read.
        Command::RenewLeases { .. }
        | Command::ForgetTasks { .. }
        | Command::EraseTask { .. }
        | Command::NoteHalo2Key { .. }
        | Command::NoteAnonymous { .. }
        | Command::ForgetErased { .. }
        | Command::ReserveWorker { .. }
        | Command::CreateWebhook { .. }
        | Command::DeleteWebhook { .. }
        | Command::SettleDelivery { .. }
        | Command::ReplayDelivery { .. }
        | Command::ChangeWebhook { .. }
        | Command::SetWeight { .. }
        | Command::PutTenant { .. }
        | Command::CreateKey { .. }
        | Command::RevokeKey { .. }
        | Command::PublishVerifyingKey { .. }
        | Command::ArchiveEntries { .. }
        | Command::RecordAction { .. }
        | Command::MarkArchive { .. }
        | Command::RaiseLevel { .. }
        | Command::TrustWorker { .. }
        | Command::KeepParams { .. }
        | Command::KeepCeremony { .. }
        | Command::BranchLog { .. }
        | Command::RecordMarker { .. }
        | Command::RecordCircuitSize { .. }
        | Command::UseCircuit { .. }
        | Command::OfferKey { .. }
        | Command::ConfigurePlugin { .. }
        | Command::NoteMember { .. }
        | Command::DismissMember { .. }
        | Command::NoteReplaced { .. }
        | Command::ReleaseCircuits { .. } => Vec::new(),
        // The revocation may have failed any number of tasks.
        Command::RevokeVerifyingKey { .. } => vec![Event::Replaced],
    }
}

/// The end of an attempt may be the end of its plugin's inspection or its circuit's preparation.
fn ended(state: &State, task: TaskId, completion: Option<&Completion>) -> Vec<Event> {
    let mut events = vec![Event::TaskChanged(task)];
    match state.task(&task).map(|task| task.kind) {
        Some(TaskKind::InspectPlugin { plugin }) => {
            events.push(Event::PluginChanged(plugin));
            let facts = state
                .plugin(&plugin)
                .and_then(|plugin| plugin.facts.as_ref());
            if let (Some(facts), Some(_)) = (facts, completion)
                && let Some(circuit) = facts.default_circuit
            {
                events.push(Event::CircuitChanged(circuit));
            }
        }
        Some(TaskKind::PrepareCircuit { circuit }) => events.push(Event::CircuitChanged(circuit)),
        Some(TaskKind::Prove { .. }) | None => {}
    }
    events
}
