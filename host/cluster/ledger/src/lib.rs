//! The replicated state: plugins, circuits and tasks. It uses no clock, no randomness and no I/O.
//!
//! [`State::apply`] and [`plan`] are pure functions. Time, ids and random values are fields of a
//! [`Command`], so that replaying a log always gives the same state. A command refers to
//! components, parameters, inputs and proofs by digest and is smaller than 4 KiB.

mod access;
mod archive;
mod audit;
mod backlog;
mod bill;
mod ceiling;
mod certificate;
mod circuit;
mod codec;
pub mod commands;
mod demand;
mod denylist;
mod estimate;
mod explain;
mod facts;
mod fair;
mod ids;
mod key;
mod label;
mod level;
pub mod limits;
mod outage;
mod outcome;
mod placement;
mod plan;
mod plugin;
mod positional;
mod problem;
mod published;
mod quota;
mod settings;
mod state;
mod steady;
mod task;
mod tenant;
mod trust;
mod webhook;
mod worker;

pub use access::Role;
pub use archive::ArchiveMark;
pub use audit::{AuditAction, AuditEntry};
pub use aureole_codes as codes;
pub use aureole_receipts::Salt;
pub use backlog::{Backlog, QueueDepth};
pub use bill::{BILL_LEVEL, BillKey, BillTotals, BilledDays, DAY_MS, GpuTotals};
pub use ceiling::Ceiling;
pub use certificate::{
    CertificateFacts, CertificateOrigin, REVOCATION_LEVEL, RevocationList, Revoked,
};
pub use circuit::{CircuitFacts, CircuitRecord, CircuitState};
pub use codec::{CommandError, StateError};
pub use commands::{Acceptance, AttemptRef, Command, Completion, Expiry, Idempotency, Submitter};
pub use demand::{PluginBackends, UnmetRequirement, has_second_worker, is_workers_refusal};
pub use denylist::{Denylist, Seat};
pub use estimate::{Basis, Estimate, Measured, MemoryNeed, ProvingSpeed, speedup};
pub use explain::{Explanation, Position, Wait, admit, explain};
pub use ids::{
    ArchiveId, CertificateId, CircuitId, Digest, IdError, KeyId, Millis, Signer, TaskId, TokenId,
    WebhookId, WorkerId,
};
pub use key::KeyRecord;
pub use label::Label;
pub use level::{AUDITED_LEVEL, GPU_LEVEL, LEVEL, RESTORE_LEVEL, ROOM_LEVEL, SERVING_LEVEL};
pub use outage::Outage;
pub use outcome::{LogLeaf, Outcome, Refusal};
pub use plan::{PlanOptions, plan, plan_with_parked};
pub use plugin::{PluginFacts, PluginRecord, PluginState, Visibility, compare_versions};
pub use problem::Problem;
pub use published::{VerifyingKeyName, VerifyingKeyRevocation, VerifyingKeyVersion};
pub use quota::{CORE_WINDOW_MS, Holdings, PendingUploads, QuotaItem, Quotas, Usage};
pub use settings::{Naming, PluginSettings, compare_defaults};
pub use state::{CeremonyParams, NAME_OWNERS_LEVEL, State, Submitted, TaskEntry};
pub use steady::{Reading, SteadyClock};
pub use task::{
    Accepted, Attempt, Lease, Priority, Reservation, Stage, TaskKind, TaskPhase, TaskRecord,
    TaskState, Timings,
};
pub use tenant::{FairShare, TenantId, TenantRecord};
pub use trust::TrustRecord;
pub use webhook::{
    Delivery, DeliveryState, EventKind, EventSet, Failure, PendingEvent, Settlement, WebhookChange,
    WebhookRecord, WebhookStatus,
};
pub use worker::{WorkerGpu, WorkerHealth, WorkerView};
