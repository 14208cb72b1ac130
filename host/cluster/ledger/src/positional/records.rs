//! The layouts of the records in a snapshot.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::layouts;
use crate::audit::AuditLog;
use crate::bill::Bills;
use crate::certificate::{Certificates, WorkerCertificates};
use crate::commands::OfferKey;
use crate::denylist::{MemberCertificates, Removal};
use crate::state::TenantKeys;
use crate::state::{CopyOnWrite, Evictable, NameOwners, SpentKey, TruncatedDigest, Webhooks};
use crate::{
    Accepted, ArchiveMark, Attempt, AuditAction, AuditEntry, BillKey, BillTotals, CertificateFacts,
    CertificateId, CertificateOrigin, CircuitFacts, CircuitId, CircuitRecord, CircuitState,
    Completion, Delivery, DeliveryState, Digest, EventKind, EventSet, Failure, GpuTotals,
    Idempotency, KeyId, KeyRecord, Label, Lease, Measured, Millis, Naming, PluginFacts,
    PluginRecord, PluginSettings, PluginState, Priority, Problem, Quotas, Reservation,
    RevocationList, Revoked, Role, Salt, Seat, Settlement, Signer, Submitter, TaskId, TaskKind,
    TaskRecord, TaskState, TenantId, TenantRecord, Timings, TokenId, TrustRecord, Usage,
    VerifyingKeyName, VerifyingKeyRevocation, VerifyingKeyVersion, Visibility, WebhookChange,
    WebhookId, WebhookRecord, WebhookStatus, WorkerId,
};

layouts! {
    struct AuditEntry { number: u64, at: Millis, actor: String, tenant: TenantId, act: AuditAction }
    enum AuditAction {
        TenantPut { weight: u32, quotas: Quotas, suspended: bool },
        KeyCreated { key: KeyId, role: Role, expires_at: Option<Millis> },
        KeyRevoked { key: KeyId },
        PluginShared { component: Digest, visibility: Visibility },
        PluginRetired { component: Digest },
        VerifyingKeyRevoked { key: Digest },
        WorkerTrusted { worker: WorkerId },
        MemberAdded { member: u64, address: String },
        MemberRemoved { member: u64 },
        LeaderMoved { member: u64 },
        CertificateSigned { name: String },
        BlobsCollected { blobs: u64, bytes: u64, failed: u32 },
        ArchiveAccepted { mark: Option<ArchiveMark> },
        PluginConfigured { component: Digest, settings: PluginSettings },
        CertificateRevoked { what: Revoked, name: String },
        RestoreFinished { through: Millis },
        TenantSuspended { tenant: TenantId },
        TaskErased { task: TaskId },
        WebhookCreated { webhook: WebhookId },
        WebhookChanged { webhook: WebhookId, change: WebhookChange },
        WebhookDeleted { webhook: WebhookId },
        TenantChanged { before: TenantRecord, after: TenantRecord },
    }
    struct AuditLog { count: u64, kept: VecDeque<AuditEntry>, archived: u64 }
    struct BillTotals {
        proofs: u64, preparations: u64, failed: u64, cancelled: u64, input_bytes: u64, measured: u64,
        processor_ms: u64, failed_processor_ms: u64,
        #[serde(skip)] gpu: GpuTotals,
    }
    struct GpuTotals { proofs: u64, micros: u64 }
    struct Bills { since: Millis, days: BTreeMap<u64, CopyOnWrite<BTreeMap<BillKey, BillTotals>>> }
    struct CertificateFacts {
        id: CertificateId, name: String, origin: CertificateOrigin, signed_at: Millis, expires_at: Millis,
        authority: CertificateId,
    }
    enum CertificateOrigin { Unstated, Operator, Token(TokenId) }
    struct WorkerCertificates { used: Vec<CertificateFacts>, is_local: bool, noted_at: Millis }
    struct Certificates { revocations: RevocationList, workers: BTreeMap<WorkerId, WorkerCertificates> }
    struct CircuitRecord {
        id: CircuitId, plugin: Digest, params: Digest, task: Option<TaskId>, registered_at: Millis,
        state: CircuitState, measured: Measured, tenant: TenantId,
        #[serde(skip)] evictable: Option<Evictable>,
        #[serde(skip)] offer: Option<Box<OfferKey>>,
        #[serde(skip)] readers: BTreeSet<TenantId>,
    }
    enum CircuitState { Preparing, Ready(CircuitFacts), Rejected(Problem) }
    struct MemberCertificates {
        members: BTreeMap<Seat, BTreeSet<CertificateId>>, removals: BTreeMap<CertificateId, Removal>,
        replaced: BTreeMap<CertificateId, Vec<CertificateId>>,
    }
    struct Measured { proofs: u32, prove_us: u64, witness_us: u64, keygen_us: u64, peak_memory_bytes: u64 }
    struct KeyRecord {
        id: KeyId, secret: Digest, tenant: TenantId, role: Role, label: String, created_at: Millis,
        expires_at: Option<Millis>, revoked_at: Option<Millis>,
    }
    struct PluginRecord {
        component: Digest, bytes: u64, registered_at: Millis, task: TaskId, state: PluginState,
        facts: Option<PluginFacts>, signer: Option<Signer>, owners: BTreeMap<TenantId, Visibility>,
        #[serde(skip)] later_signers: Vec<Signer>,
        #[serde(skip)] is_anonymous: bool,
        #[serde(skip)] retirements: BTreeMap<TenantId, (Millis, Visibility)>,
    }
    enum Visibility { Private, Shared(BTreeSet<TenantId>), Public }
    enum PluginState { Inspecting, Ready, Rejected(Problem), Retired { at: Millis } }
    struct PluginFacts {
        name: String, version: String, description: Digest, default_params: Option<Digest>,
        default_circuit: Option<CircuitId>,
    }
    struct VerifyingKeyName { name: String, owner: TenantId, versions: Vec<VerifyingKeyVersion> }
    struct VerifyingKeyVersion { version: u32, circuit: CircuitId, key: Digest, published_at: Millis }
    struct VerifyingKeyRevocation { key: Digest, reason: String, at: Millis }
    struct Quotas {
        live_tasks: Option<u64>, queued_bytes: Option<u64>, core_seconds: Option<u64>, stored_bytes: Option<u64>,
    }
    struct Usage {
        tasks: u64, proofs: u64, failed: u64, core_ms: u64, input_bytes: u64, window: u64, window_core_ms: u64,
    }
    struct PluginSettings { naming: Naming, declared: bool, use_only: bool }
    enum Naming { Standby, Automatic, Pinned }
    struct Evictable { is_usable: bool, used_at: Millis, params_bytes: u64, prepared_bytes: u64 }
    struct NameOwners {
        published: BTreeMap<String, TenantId>, shared: BTreeMap<TenantId, BTreeMap<String, BTreeSet<TenantId>>>,
    }
    enum TaskKind {
        InspectPlugin { plugin: Digest }, PrepareCircuit { circuit: CircuitId },
        Prove { circuit: CircuitId, input: Digest },
    }
    struct TaskRecord {
        id: TaskId, kind: TaskKind, priority: Priority, submitted_at: Millis, idempotency: Option<Idempotency>,
        state: TaskState, attempt: u32, strikes: u32, returns: u32, attempts: Vec<Attempt>, timings: Timings,
        finished_at: Option<Millis>, tenant: TenantId, deadline: Option<Millis>, second: Option<Lease>,
        input_bytes: u64, accepted: Option<Accepted>,
        #[serde(skip)] needed_bytes: Option<u64>,
        #[serde(skip)] losses: u32,
        #[serde(skip)] processor_ms: Option<u64>,
        #[serde(skip)] labels: Vec<Label>,
        #[serde(skip)] submitter: Option<Submitter>,
    }
    struct Accepted { leaf: u64, salt: Salt }
    enum TaskState { Queued { not_before: Millis }, Leased(Lease), Done(Completion), Failed(Problem), Cancelled }
    struct Lease {
        attempt: u32, worker: WorkerId, leased_at: Millis, expires_at: Millis, threads: u32, memory_bytes: u64,
        charge: u64,
        #[serde(skip)] gap_ms: Millis,
    }
    struct Reservation { task: TaskId, worker: WorkerId }
    struct Attempt {
        attempt: u32, worker: WorkerId, leased_at: Millis, ended_at: Option<Millis>, problem: Option<Problem>,
    }
    struct TenantRecord { weight: u32, quotas: Quotas, suspended: bool, created_at: Millis }
    struct TrustRecord { invalid_proofs: u32, quarantined_at: Option<Millis> }
    struct WebhookRecord {
        id: WebhookId, tenant: TenantId, url: String, events: EventSet, public_inputs: bool, created_at: Millis,
        missed: u64,
        #[serde(skip)] status: Option<WebhookStatus>,
    }
    struct WebhookStatus { disabled_at: Option<Millis>, secret: u32, oldest_secret: u32, previous_until: Millis }
    enum WebhookChange { Disable, Enable, RotateSecret }
    struct Delivery { event: EventKind, since: Millis, state: DeliveryState }
    enum DeliveryState { Pending, Settled { at: Millis, settlement: Settlement, attempts: u32 } }
    enum Settlement { Delivered { status: u16 }, Dead { failure: Failure } }
    enum Failure { Unresolved, Denied, Connect, Tls, Timeout, Answer, Status(u16), Forgotten, Unattempted }
    struct Webhooks {
        records: BTreeMap<WebhookId, WebhookRecord>, deliveries: BTreeMap<WebhookId, BTreeMap<TaskId, Delivery>>,
    }
    struct SpentKey { request: TruncatedDigest, task: TaskId, until: Millis }
}

impl<T: Serialize> Serialize for CopyOnWrite<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        T::serialize(self, serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for CopyOnWrite<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        T::deserialize(deserializer).map(Self::from)
    }
}

impl Serialize for TenantKeys {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.keys.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for TenantKeys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        BTreeMap::deserialize(deserializer).map(Self::from)
    }
}
