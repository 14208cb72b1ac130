//! The result of a command: what happened, or a refusal that changed nothing.

use aureole_receipts::Leaf;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::codes::Code;
use crate::{
    AttemptRef, CircuitId, Digest, KeyId, Millis, Problem, QuotaItem, TaskId, TaskPhase, TenantId,
    WebhookId, WorkerId, codes,
};

/// What a command did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[must_use]
pub enum Outcome {
    /// The plugin is registered.
    PluginRegistered {
        /// The inspection: the command's task if `created`, otherwise an earlier one.
        task: TaskId,
        /// Whether this command started an inspection.
        created: bool,
    },
    /// The circuit is registered.
    CircuitRegistered {
        /// The circuit's id.
        circuit: CircuitId,
        /// The preparation; absent if the plugin's inspection made the circuit.
        task: Option<TaskId>,
        /// Whether this command started a preparation.
        created: bool,
    },
    /// The task is submitted.
    TaskSubmitted {
        /// The command's task if `created`, otherwise the task with the same id or idempotency key.
        task: TaskId,
        /// Whether this command queued the task.
        created: bool,
    },
    /// The worker has the lease.
    Leased,
    /// The leases that the worker still holds were extended.
    Renewed {
        /// Attempts the worker must stop.
        lost: Vec<AttemptRef>,
    },
    /// The task has ended with this result, by this command or by the same one before.
    Completed {
        /// The task's other attempt, which must stop.
        stop: Vec<AttemptRef>,
        /// The leaf that this command appended to the log of proofs, if any.
        leaf: Option<Box<LogLeaf>>,
    },
    /// The attempt ended without a result.
    AttemptEnded {
        /// Whether the task waits for another attempt or still has one; otherwise it failed.
        requeued: bool,
        /// The other attempt of a task that failed.
        stop: Vec<AttemptRef>,
    },
    /// The task is cancelled, by this command or an earlier one.
    Cancelled {
        /// The attempts to stop.
        stop: Vec<AttemptRef>,
    },
    /// The plugin is retired, by this command or an earlier one.
    PluginRetired {
        /// The attempts to stop: those at the plugin's inspection.
        stop: Vec<AttemptRef>,
    },
    /// Finished tasks were dropped.
    Forgotten {
        /// The number of tasks that were dropped.
        count: u64,
    },
    /// The plugin has a signer, by this command or an earlier one.
    PluginSigned,
    /// The task failed because its deadline passed.
    TaskExpired {
        /// The attempts to stop.
        stop: Vec<AttemptRef>,
    },
    /// The tenant's weight is set.
    WeightSet,
    /// The worker is reserved for the task.
    Reserved,
    /// The key is the current one under the name.
    VerifyingKeyPublished {
        /// The key's version under the name.
        version: u32,
        /// Whether this command published the key.
        created: bool,
    },
    /// The key is revoked, by this command or an earlier one.
    VerifyingKeyRevoked {
        /// The attempts to stop: those that make proofs under the key.
        stop: Vec<AttemptRef>,
        /// The number of tasks that failed because of the revocation.
        failed: u64,
    },
    /// The worker's quarantine is lifted and its count of invalid proofs is reset.
    WorkerTrusted,
    /// The subscription was created, by this command or an identical earlier one.
    WebhookCreated,
    /// The subscription was deleted.
    WebhookDeleted,
    /// The delivery has ended, by this command or an earlier one.
    DeliverySettled,
    /// The event is queued for delivery.
    DeliveryReplayed,
    /// Nothing changed.
    Refused(Refusal),
    /// The tenant has the requested settings.
    TenantPut {
        /// Whether this command created the tenant.
        created: bool,
    },
    /// The API key was created, by this command or an identical earlier one.
    KeyCreated,
    /// The API key is revoked, by this command or an earlier one.
    KeyRevoked,
    /// The plugin's sharing was changed.
    PluginShared,
    /// The ledger recorded how much of the audit log is archived.
    EntriesArchived,
    /// The task failed: no worker has the memory for it.
    TaskRefused,
    /// The act is in the audit log, by this command or by the same one before.
    ActionRecorded,
    /// An archive's counter was reported to the ledger.
    ArchiveMarked {
        /// Whether this is the cluster's archive. The mark of any other archive is ignored.
        noted: bool,
    },
    /// The cluster has this level, or a higher one.
    LevelRaised,
    /// The subscription was changed.
    WebhookChanged,
    /// The cluster has these parameters, or a set for at least as many rows.
    ParamsKept,
    /// The log of proofs has a new key and origin.
    LogBranched,
    /// The ownership marker may be written to its service.
    MarkerRecorded,
    /// The circuit's size is recorded.
    CircuitSizeRecorded,
    /// The plugin has the requested settings.
    PluginConfigured,
    /// The circuit's use is recorded.
    CircuitUsed,
    /// The circuit's proofs may begin.
    KeyOffered,
    /// The worker's certificate is recorded.
    WorkerNoted,
    /// The certificates of a member or of a renewal are recorded.
    CertificatesNoted,
    /// The circuits that were unchanged are released.
    CircuitsReleased,
    /// The task is erased, by this command or an earlier one.
    TaskErased,
    /// The digest of a halo2 key was recorded.
    Halo2KeyNoted,
}

/// A leaf that a command appended to the log of proofs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogLeaf {
    /// The leaf's position in the log, from 0.
    pub index: u64,
    /// The leaf's content.
    pub leaf: Leaf,
}

// === impl Outcome ===

impl Outcome {
    /// Returns the running attempts that the command ended. Their workers must stop them.
    pub fn to_stop(&self) -> &[AttemptRef] {
        match self {
            Self::Completed { stop, .. }
            | Self::AttemptEnded { stop, .. }
            | Self::Cancelled { stop }
            | Self::PluginRetired { stop }
            | Self::TaskExpired { stop }
            | Self::VerifyingKeyRevoked { stop, .. } => stop,
            _ => &[],
        }
    }
}

/// Why a command changed nothing.
#[derive(Clone, Debug, Error, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Refusal {
    /// No plugin has this digest.
    #[error("plugin {0} is unknown")]
    UnknownPlugin(Digest),
    /// No circuit has this id.
    #[error("circuit {0} is unknown")]
    UnknownCircuit(CircuitId),
    /// No task has this id; it may have been moved to the archive.
    #[error("task {0} is unknown")]
    UnknownTask(TaskId),
    /// The plugin's inspection has not ended.
    #[error("plugin {0} is still being inspected")]
    PluginInspecting(Digest),
    /// The plugin was refused by its inspection.
    #[error("plugin {plugin} was rejected: {}", problem.detail)]
    PluginRejected {
        /// The plugin.
        plugin: Digest,
        /// The reason for the rejection.
        problem: Problem,
    },
    /// The plugin was taken out of use.
    #[error("plugin {0} is retired")]
    PluginRetired(Digest),
    /// The circuit cannot be built.
    #[error("circuit {circuit} was rejected: {}", problem.detail)]
    CircuitRejected {
        /// The circuit.
        circuit: CircuitId,
        /// The reason for the rejection.
        problem: Problem,
    },
    /// Another task already has the new task's id.
    #[error("task {0} already exists with other content")]
    TaskExists(TaskId),
    /// The task has already ended, which is final.
    #[error("task {task} has ended: {}", phase.name())]
    TaskFinished {
        /// The task.
        task: TaskId,
        /// How the task ended.
        phase: TaskPhase,
    },
    /// No worker has the task.
    #[error("task {0} is not leased")]
    NotLeased(TaskId),
    /// The task cannot be leased now.
    #[error("task {0} does not wait for a worker")]
    NotWaiting(TaskId),
    /// The attempt is not the task's newest.
    #[error("attempt {attempt} of task {task} is not the current one, which is {current}")]
    StaleAttempt {
        /// The task.
        task: TaskId,
        /// The attempt that the command named.
        attempt: u32,
        /// The task's newest attempt.
        current: u32,
    },
    /// Another worker has the lease.
    #[error("attempt {attempt} of task {task} belongs to another worker")]
    ForeignLease {
        /// The task.
        task: TaskId,
        /// The attempt.
        attempt: u32,
    },
    /// The lease was renewed in the meantime.
    #[error("the lease of task {task} lasts until {expires_at}")]
    LeaseAlive {
        /// The task.
        task: TaskId,
        /// The lease's deadline.
        expires_at: Millis,
    },
    /// The result is not of the task's kind.
    #[error("the result does not match the kind of task {0}")]
    CompletionMismatch(TaskId),
    /// Only proofs can be cancelled: inspections and preparations serve others too.
    #[error("task {0} is an inspection or a preparation, which cannot be cancelled")]
    NotCancellable(TaskId),
    /// The idempotency key was already used for another request.
    #[error("the idempotency key belongs to task {task} with another request")]
    IdempotencyConflict {
        /// The task that was first submitted with the key.
        task: TaskId,
    },
    /// The task has no deadline, or it has not passed.
    #[error("the deadline of task {0} has not passed")]
    DeadlineAhead(TaskId),
    /// The task cannot have a second attempt: it has two already, this worker runs the first, it is
    /// not a proving task, or losing one attempt would use up its budget.
    #[error("task {0} cannot have another attempt at the same time")]
    NotSpeculative(TaskId),
    /// The circuit's verifying key is revoked.
    #[error("the key {key} is revoked: {reason}")]
    VerifyingKeyRevoked {
        /// The key.
        key: Digest,
        /// The reason for the revocation.
        reason: String,
        /// When the key was revoked.
        at: Millis,
    },
    /// No circuit has this key.
    #[error("no circuit has the key {0}")]
    UnknownVerifyingKey(Digest),
    /// The circuit has no key yet.
    #[error("circuit {0} is still being prepared")]
    CircuitPreparing(CircuitId),
    /// A name for keys is malformed.
    #[error("the name of a key has 1 to {max} of the characters a-z 0-9 -")]
    VerifyingKeyName {
        /// The longest name allowed.
        max: u64,
    },
    /// The worker is in quarantine because it sent too many invalid proofs.
    #[error(
        "worker {worker} has been in quarantine since {since}: {invalid_proofs} of its proofs \
         were invalid"
    )]
    WorkerQuarantined {
        /// The worker.
        worker: WorkerId,
        /// When the quarantine began.
        since: Millis,
        /// The number of invalid proofs that the worker sent.
        invalid_proofs: u32,
    },
    /// The tenant has no such subscription.
    #[error("webhook {0} is unknown")]
    UnknownWebhook(WebhookId),
    /// Another subscription already has the new subscription's id.
    #[error("webhook {0} already exists with other content")]
    WebhookExists(WebhookId),
    /// The subscription lists no events.
    #[error("webhook {0} has no events")]
    NoEvents(WebhookId),
    /// The ledger has neither this delivery nor a task to make the event from.
    #[error("webhook {webhook} has no event of task {task}")]
    UnknownDelivery {
        /// The subscription.
        webhook: WebhookId,
        /// The task.
        task: TaskId,
    },
    /// A limit of this crate is reached.
    #[error("{item} would be {value}, the limit is {max}")]
    Limit {
        /// The name of the limited quantity.
        item: String,
        /// The value that the quantity would reach.
        value: u64,
        /// The most allowed.
        max: u64,
    },
    /// A tenant's quota is used up.
    #[error(
        "tenant {tenant} may have {limit} {}, has {used}, and asked for {asked} more{}",
        item.unit(),
        item.advice()
    )]
    Quota {
        /// The tenant whose quota is used up.
        tenant: TenantId,
        /// The quota that would be exceeded.
        item: QuotaItem,
        /// The amount already in use.
        used: u64,
        /// The additional amount requested.
        asked: u64,
        /// The most allowed.
        limit: u64,
        /// The time until the quota's window resets. 0 for a quota without a window, which is freed
        /// only when its tasks or data go away.
        retry_ms: Millis,
    },
    /// No tenant has this name.
    #[error("tenant {0} is unknown")]
    UnknownTenant(TenantId),
    /// The tenant is suspended.
    #[error("tenant {0} is suspended")]
    TenantSuspended(TenantId),
    /// The default tenant cannot be suspended, because it owns the administrator's keys.
    #[error("the tenant `default` cannot be suspended")]
    DefaultTenant,
    /// No key has this public part.
    #[error("key {0} is unknown")]
    UnknownKey(KeyId),
    /// Another API key already has the new key's public part.
    #[error("key {0} already exists with other content")]
    KeyExists(KeyId),
    /// Another plugin of the tenant has the name and version.
    #[error("this tenant already has another plugin {name} {version}")]
    VersionTaken {
        /// The name.
        name: String,
        /// The version.
        version: String,
    },
    /// Another plugin is public under the name and version.
    #[error("another public plugin already has the name and version {name} {version}")]
    PublicNameTaken {
        /// The name.
        name: String,
        /// The version.
        version: String,
    },
    /// The cluster has as many of something as it can hold, and waiting does not help.
    #[error("the cluster has reached its limit of {max} {items}: {advice}")]
    Full {
        /// What is limited, in the plural.
        items: String,
        /// The most allowed.
        max: u64,
        /// How to make room.
        advice: String,
    },
    /// The task has not finished, or is an inspection or a preparation.
    #[error("task {0} cannot be erased: it is not a finished proving task")]
    NotErasable(TaskId),
    /// Too many erasures wait for the archive.
    #[error("{max} erased tasks wait for the archive; try again later")]
    ErasuresWait {
        /// The most that may wait.
        max: u64,
    },
}

// === impl Refusal ===

impl Refusal {
    /// Returns the stable code.
    pub const fn code(&self) -> Code {
        match self {
            Self::UnknownPlugin(_) => codes::plugin::UNKNOWN,
            Self::UnknownCircuit(_) => codes::circuit::UNKNOWN,
            Self::UnknownTask(_) => codes::task::UNKNOWN,
            Self::PluginInspecting(_) => codes::plugin::NOT_READY,
            Self::PluginRejected { .. } => codes::plugin::REJECTED,
            Self::PluginRetired(_) => codes::plugin::RETIRED,
            Self::CircuitRejected { .. } => codes::circuit::REJECTED,
            Self::TaskExists(_) => codes::task::EXISTS,
            Self::TaskFinished { .. } => codes::task::FINISHED,
            Self::NotLeased(_) => codes::task::NOT_LEASED,
            Self::NotWaiting(_) => codes::task::NOT_WAITING,
            Self::StaleAttempt { .. } => codes::task::STALE_ATTEMPT,
            Self::ForeignLease { .. } => codes::task::FOREIGN_LEASE,
            Self::LeaseAlive { .. } => codes::task::LEASE_ALIVE,
            Self::CompletionMismatch(_) => codes::task::COMPLETION_MISMATCH,
            Self::NotCancellable(_) => codes::task::NOT_CANCELLABLE,
            Self::IdempotencyConflict { .. } => codes::request::IDEMPOTENCY_CONFLICT,
            Self::DeadlineAhead(_) => codes::task::DEADLINE_AHEAD,
            Self::NotSpeculative(_) => codes::task::NOT_SPECULATIVE,
            Self::VerifyingKeyRevoked { .. } => codes::verifying_key::REVOKED,
            Self::UnknownVerifyingKey(_) => codes::verifying_key::UNKNOWN,
            Self::CircuitPreparing(_) => codes::circuit::NOT_READY,
            Self::VerifyingKeyName { .. } => codes::verifying_key::NAME,
            Self::WorkerQuarantined { .. } => codes::worker::QUARANTINED,
            Self::UnknownWebhook(_) => codes::webhook::UNKNOWN,
            Self::WebhookExists(_) => codes::webhook::EXISTS,
            Self::NoEvents(_) => codes::webhook::EVENTS,
            Self::UnknownDelivery { .. } => codes::webhook::DELIVERY_UNKNOWN,
            Self::Limit { .. } | Self::Full { .. } => codes::circuit::LEDGER,
            Self::Quota { item, .. } => item.code(),
            Self::UnknownTenant(_) => codes::access::TENANT_UNKNOWN,
            Self::TenantSuspended(_) => codes::access::TENANT_SUSPENDED,
            Self::DefaultTenant => codes::access::TENANT_DEFAULT,
            Self::UnknownKey(_) => codes::access::KEY_UNKNOWN,
            Self::KeyExists(_) => codes::access::KEY_EXISTS,
            Self::VersionTaken { .. } => codes::plugin::VERSION_IMMUTABLE,
            Self::PublicNameTaken { .. } => codes::plugin::PUBLIC_NAME_TAKEN,
            Self::NotErasable(_) => codes::task::NOT_ERASABLE,
            Self::ErasuresWait { .. } => codes::node::ARCHIVE_BEHIND,
        }
    }
}
