//! The layouts of the commands. A command could not gain a field, so a new one wrapped it with that field.

use serde::{Deserialize, Serialize};

use super::{ends_here, layouts};
use crate::Command;
use crate::commands::{
    ArchiveEntries, BranchLog, CancelTask, ChangeWebhook, CompleteTask, ConfigurePlugin, CreateKey,
    CreateWebhook, DeleteWebhook, DismissMember, EraseTask, ExpireLease, ExpireTask, FailAttempt,
    ForgetErased, ForgetTasks, KeepCeremony, KeepParams, LeaseTask, LogBranch, MarkArchive,
    NoteAnonymous, NoteHalo2Key, NoteMember, NoteReplaced, NoteWorker, OfferKey, OutgrowWorker,
    PublishVerifyingKey, PutTenant, RaiseLevel, RecordAction, RecordCircuitSize, RecordMarker,
    RefuseTask, RegisterCircuit, RegisterPlugin, ReleaseCandidate, ReleaseCircuits, RenewLeases,
    ReplayDelivery, ReserveWorker, RetirePlugin, RevokeKey, RevokeVerifyingKey, SetWeight,
    SettleDelivery, SharePlugin, SharedService, SignPlugin, SubmitTask, TrustWorker, UseCircuit,
};
use crate::{
    Acceptance, ArchiveMark, AttemptRef, AuditAction, CeremonyParams, CertificateFacts,
    CertificateId, CircuitFacts, CircuitId, Completion, Digest, Expiry, Idempotency, KeyId,
    KeyRecord, Label, Millis, Naming, Priority, Problem, Quotas, Salt, Seat, Settlement, Signer,
    Submitter, TaskId, TenantId, Timings, Visibility, WebhookChange, WebhookId, WebhookRecord,
    WorkerId,
};

/// First byte of an encoded command.
pub(crate) const COMMAND_VERSION: u8 = 4;

layouts! {
    struct AttemptRef { task: TaskId, attempt: u32 }
    struct LeaseTask {
        task: TaskId, attempt: u32, worker: WorkerId, expires_at: Millis, now: Millis, threads: u32,
        memory_bytes: u64, speculative: bool,
    }
    struct RenewLeases { worker: WorkerId, leases: Vec<AttemptRef>, expires_at: Millis, now: Millis }
    struct CompleteTask {
        task: TaskId, attempt: u32, worker: WorkerId, completion: Completion, timings: Timings, now: Millis,
        peak_memory_bytes: Option<u64>, acceptance: Acceptance,
        #[serde(skip)] processor_ms: Option<u64>,
    }
    enum Completion {
        PluginInspected { name: String, version: String, description: Digest, default_params: Option<Digest>, default_circuit: Option<CircuitFacts> },
        CircuitPrepared(CircuitFacts), Proved { proof: Digest, public_inputs: Digest },
    }
    struct Acceptance { verifier: String, salt: Salt }
    struct KeepParams { params: CeremonyParams, now: Millis }
    struct KeepCeremony { name: String, params: CeremonyParams, now: Millis }
    struct NoteWorker { worker: WorkerId, certificate: Option<CertificateFacts>, now: Millis }
    struct RegisterCircuit {
        plugin: Digest, params: Digest, task: TaskId, now: Millis, tenant: TenantId,
        #[serde(skip)] params_bytes: u64,
    }
    struct RecordAction { act: AuditAction, actor: String, at: Millis }
    struct ArchiveEntries { through: u64 }
    struct MarkArchive { mark: ArchiveMark }
    struct RaiseLevel { level: u32 }
    struct FailAttempt {
        task: TaskId, attempt: u32, worker: WorkerId, problem: Problem, retryable: bool, now: Millis,
        #[serde(skip)] processor_ms: Option<u64>,
    }
    struct OutgrowWorker {
        task: TaskId, attempt: u32, worker: WorkerId, problem: Problem, needed_bytes: u64, now: Millis,
    }
    struct ExpireLease {
        task: TaskId, attempt: u32, reason: Expiry, now: Millis,
        #[serde(skip)] losses_max: Option<u32>,
    }
    enum Expiry { Deadline, WorkerRestarted, NodeRestarted }
    struct ExpireTask { task: TaskId, now: Millis }
    struct RefuseTask { task: TaskId, largest_bytes: u64, now: Millis }
    struct EraseTask {
        task: TaskId, tenant: TenantId, now: Millis,
        #[serde(skip)] actor: Option<String>,
    }
    struct ForgetErased { tasks: Vec<TaskId>, now: Millis }
    struct RecordCircuitSize { circuit: CircuitId, bytes: u64, now: Millis }
    struct UseCircuit { circuit: CircuitId, keep: bool, now: Millis }
    struct SetWeight { tenant: TenantId, weight: u32 }
    struct NoteHalo2Key { key: Digest, halo2: Digest }
    struct NoteAnonymous { component: Digest }
    enum SharedService { Store, Archive }
    struct RecordMarker { service: SharedService, marker: u64, standing: Vec<u64> }
    struct NoteMember { seat: Seat, certificate: CertificateId, is_added: bool, now: Millis }
    struct DismissMember { seat: Seat, now: Millis }
    struct NoteReplaced { certificate: CertificateId, replaced: Vec<CertificateId> }
    struct OfferKey { attempt: AttemptRef, worker: WorkerId, facts: CircuitFacts, now: Millis }
    struct RegisterPlugin { component: Digest, bytes: u64, task: TaskId, now: Millis, tenant: TenantId }
    struct SignPlugin { component: Digest, signer: Signer }
    struct LogBranch { id: u64, predecessor: u32, size: u64 }
    struct BranchLog { branch: LogBranch, now: Millis }
    struct ReleaseCircuits { circuits: Vec<ReleaseCandidate> }
    struct ReleaseCandidate { circuit: CircuitId, proofs: u32 }
    struct ConfigurePlugin {
        component: Digest, tenant: TenantId, naming: Option<Naming>, declared: bool, use_only: Option<bool>,
        actor: String, now: Millis,
    }
    struct SharePlugin { component: Digest, tenant: TenantId, visibility: Visibility, actor: String, now: Millis }
    struct RetirePlugin { component: Digest, now: Millis, tenant: Option<TenantId>, actor: String }
    struct SubmitTask {
        task: TaskId, circuit: CircuitId, input: Digest, priority: Priority, idempotency: Option<Idempotency>,
        now: Millis, tenant: TenantId, deadline: Option<Millis>, input_bytes: u64,
        #[serde(skip)] labels: Vec<Label>,
        #[serde(skip)] submitter: Option<Submitter>,
    }
    struct Idempotency { key: Digest, request: Digest }
    struct CancelTask { task: TaskId, now: Millis }
    struct ForgetTasks { tasks: Vec<TaskId>, now: Millis }
    struct ReserveWorker { task: TaskId, worker: WorkerId }
    struct PutTenant {
        tenant: TenantId, weight: Option<u32>, quotas: Option<Quotas>, suspended: Option<bool>, actor: String,
        now: Millis,
    }
    struct CreateKey { key: KeyRecord, actor: String }
    struct RevokeKey { key: KeyId, actor: String, now: Millis }
    struct TrustWorker { worker: WorkerId, actor: String, now: Millis }
    struct PublishVerifyingKey { name: String, circuit: CircuitId, tenant: TenantId, now: Millis }
    struct RevokeVerifyingKey { key: Digest, reason: String, actor: String, now: Millis }
    struct CreateWebhook {
        webhook: WebhookRecord,
        #[serde(skip)] actor: Option<String>,
    }
    struct DeleteWebhook {
        webhook: WebhookId, tenant: TenantId,
        #[serde(skip)] now: Millis,
        #[serde(skip)] actor: Option<String>,
    }
    struct ChangeWebhook {
        webhook: WebhookId, tenant: TenantId, change: WebhookChange, now: Millis,
        #[serde(skip)] actor: Option<String>,
    }
    struct SettleDelivery { webhook: WebhookId, task: TaskId, settlement: Settlement, attempts: u32, now: Millis }
    struct ReplayDelivery { webhook: WebhookId, tenant: TenantId, task: TaskId, now: Millis }
}

/// A command as the log has it. Its position here is its number.
#[derive(Serialize, Deserialize)]
enum Stored {
    RegisterPlugin(RegisterPlugin),
    RegisterCircuit(RegisterCircuit),
    SubmitTask(SubmitTask),
    LeaseTask(LeaseTask),
    RenewLeases(RenewLeases),
    CompleteTask(CompleteTask),
    FailAttempt(FailAttempt),
    ExpireLease(ExpireLease),
    CancelTask(CancelTask),
    RetirePlugin(RetirePlugin),
    Unused10(Never),
    SignPlugin(SignPlugin),
    ExpireTask(ExpireTask),
    SetWeight(SetWeight),
    ReserveWorker(ReserveWorker),
    PutTenant(PutTenant),
    CreateKey(CreateKey),
    RevokeKey(RevokeKey),
    SharePlugin(SharePlugin),
    Unused19(Never),
    Unused20(Never),
    Unused21(Never),
    CreateWebhook(CreateWebhook),
    DeleteWebhook(DeleteWebhook),
    SettleDelivery(SettleDelivery),
    ReplayDelivery(ReplayDelivery),
    ArchiveEntries(ArchiveEntries),
    OutgrowWorker(OutgrowWorker),
    RefuseTask(RefuseTask),
    ForgetTasks(ForgetTasks),
    PublishVerifyingKey(PublishVerifyingKey),
    RevokeVerifyingKey(RevokeVerifyingKey),
    TrustWorker(TrustWorker),
    RecordAction(RecordAction),
    MarkArchive(MarkArchive),
    RaiseLevel(RaiseLevel),
    ChangeWebhook(ChangeWebhook),
    KeepParams(KeepParams),
    LoseLease(ExpireLease, u32),
    BranchLog(BranchLog),
    KeepCeremony(KeepCeremony),
    CompleteMeasured(CompleteTask, u64),
    FailMeasured(FailAttempt, u64),
    RecordMarker(RecordMarker),
    RegisterWeighed(RegisterCircuit, u64),
    RecordCircuitSize(RecordCircuitSize),
    ConfigurePlugin(ConfigurePlugin),
    UseCircuit(UseCircuit),
    OfferKey(OfferKey),
    NoteWorker(NoteWorker),
    NoteMember(NoteMember),
    DismissMember(DismissMember),
    NoteReplaced(NoteReplaced),
    ReleaseCircuits(ReleaseCircuits),
    SubmitLabelled(SubmitTask, Vec<Label>),
    EraseTask(EraseTask),
    ForgetErased(ForgetErased),
    SubmitAs(SubmitTask, Vec<Label>, Submitter),
    Audited(AuditedChange, String, Millis),
    NoteHalo2Key(NoteHalo2Key),
    NoteAnonymous(NoteAnonymous),
}

/// No release used this number, so decoding it always fails.
#[derive(Serialize, Deserialize)]
enum Never {}

#[derive(Serialize, Deserialize)]
enum AuditedChange {
    EraseTask(EraseTask),
    CreateWebhook(CreateWebhook),
    ChangeWebhook(ChangeWebhook),
    DeleteWebhook(DeleteWebhook),
}

/// Generates both conversions. The commands named here are stored as they are, unless they use a later field.
macro_rules! conversions {
    ($($name:ident)*) => {
        impl From<Stored> for Command {
            fn from(stored: Stored) -> Self {
                match stored {
                    $(Stored::$name(command) => command.into(),)*
                    Stored::LoseLease(expire, losses_max) => {
                        ExpireLease { losses_max: Some(losses_max), ..expire }.into()
                    }
                    Stored::CompleteMeasured(done, processor_ms) => {
                        CompleteTask { processor_ms: Some(processor_ms), ..done }.into()
                    }
                    Stored::FailMeasured(fail, processor_ms) => {
                        FailAttempt { processor_ms: Some(processor_ms), ..fail }.into()
                    }
                    Stored::RegisterWeighed(register, params_bytes) => {
                        RegisterCircuit { params_bytes, ..register }.into()
                    }
                    Stored::SubmitLabelled(submit, labels) => SubmitTask { labels, ..submit }.into(),
                    Stored::SubmitAs(submit, labels, submitter) => {
                        SubmitTask { labels, submitter: Some(submitter), ..submit }.into()
                    }
                    Stored::Audited(change, actor, now) => change.by(Some(actor), now),
                }
            }
        }

        impl Stored {
            fn of(command: &Command) -> Self {
                Self::wrapper_of(command).unwrap_or_else(|| match command.clone() {
                    $(Command::$name(command) => Self::$name(command),)*
                })
            }
        }
    };
}

conversions! {
    RegisterPlugin RegisterCircuit SubmitTask LeaseTask RenewLeases CompleteTask FailAttempt ExpireLease CancelTask
    RetirePlugin SignPlugin ExpireTask SetWeight ReserveWorker PutTenant CreateKey RevokeKey SharePlugin
    CreateWebhook DeleteWebhook SettleDelivery ReplayDelivery ArchiveEntries OutgrowWorker RefuseTask ForgetTasks
    PublishVerifyingKey RevokeVerifyingKey TrustWorker RecordAction MarkArchive RaiseLevel ChangeWebhook KeepParams
    BranchLog KeepCeremony RecordMarker RecordCircuitSize ConfigurePlugin UseCircuit OfferKey NoteWorker NoteMember
    DismissMember NoteReplaced ReleaseCircuits EraseTask ForgetErased NoteHalo2Key NoteAnonymous
}

// === impl Stored ===

impl Stored {
    /// Returns the wrapper that has a place for the later fields that a command uses.
    fn wrapper_of(command: &Command) -> Option<Self> {
        Some(match command.clone() {
            Command::ExpireLease(expire) => {
                let losses_max = expire.losses_max?;
                Self::LoseLease(expire, losses_max)
            }
            Command::CompleteTask(done) => {
                let processor_ms = done.processor_ms?;
                Self::CompleteMeasured(done, processor_ms)
            }
            Command::FailAttempt(fail) => {
                let processor_ms = fail.processor_ms?;
                Self::FailMeasured(fail, processor_ms)
            }
            Command::RegisterCircuit(
                register @ RegisterCircuit {
                    params_bytes: 1.., ..
                },
            ) => {
                let params_bytes = register.params_bytes;
                Self::RegisterWeighed(register, params_bytes)
            }
            Command::SubmitTask(submit) => match (submit.labels.clone(), submit.submitter) {
                (labels, Some(submitter)) => Self::SubmitAs(submit, labels, submitter),
                (labels, None) if !labels.is_empty() => Self::SubmitLabelled(submit, labels),
                _ => return None,
            },
            Command::EraseTask(erase) => {
                let (actor, now) = (erase.actor.clone()?, erase.now);
                Self::Audited(AuditedChange::EraseTask(erase), actor, now)
            }
            Command::CreateWebhook(create) => {
                let (actor, now) = (create.actor.clone()?, create.webhook.created_at);
                Self::Audited(AuditedChange::CreateWebhook(create), actor, now)
            }
            Command::ChangeWebhook(change) => {
                let (actor, now) = (change.actor.clone()?, change.now);
                Self::Audited(AuditedChange::ChangeWebhook(change), actor, now)
            }
            Command::DeleteWebhook(delete) => {
                let (actor, now) = (delete.actor.clone()?, delete.now);
                Self::Audited(AuditedChange::DeleteWebhook(delete), actor, now)
            }
            _ => return None,
        })
    }
}

// === impl AuditedChange ===

impl AuditedChange {
    /// Returns the change with its actor. Only a deletion had no time of its own.
    fn by(self, actor: Option<String>, now: Millis) -> Command {
        match self {
            Self::EraseTask(erase) => EraseTask { actor, ..erase }.into(),
            Self::CreateWebhook(create) => CreateWebhook { actor, ..create }.into(),
            Self::ChangeWebhook(change) => ChangeWebhook { actor, ..change }.into(),
            Self::DeleteWebhook(delete) => DeleteWebhook {
                now,
                actor,
                ..delete
            }
            .into(),
        }
    }
}

/// Encodes a command, after its version byte.
pub(crate) fn encode_command(command: &Command) -> Result<Vec<u8>, String> {
    let body = postcard::to_vec(&Stored::of(command)).map_err(|error| error.to_string())?;
    // The leader applies the command itself, and the others apply what they decode.
    if decode_command(&body)? != *command {
        let name = command.name();
        return Err(format!(
            "{name} has a field that the cluster's level cannot store"
        ));
    }
    Ok([&[COMMAND_VERSION][..], &body].concat())
}

/// Decodes what follows a command's version byte.
pub(crate) fn decode_command(body: &[u8]) -> Result<Command, String> {
    let (stored, rest) =
        postcard::take_from_bytes::<Stored>(body).map_err(|error| error.to_string())?;
    ends_here(rest)?;
    Ok(stored.into())
}
