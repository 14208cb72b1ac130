//! The replicated data, grouped by subject. A snapshot is its encoding.
//!
//! What belongs to one task, plugin, circuit or webhook is a field of that record, and comes and goes with it.

use std::collections::BTreeMap;

use aureole_receipts::Tree;
use minicbor::{Decode, Encode};

use crate::audit::AuditLog;
use crate::bill::Bills;
use crate::certificate::Certificates;
use crate::commands::{LogBranch, SharedService};
use crate::denylist::MemberCertificates;
use crate::state::{CopyOnWrite, KeyNames, NameOwners, Names, SpentKeys, Webhooks};
use crate::{
    ArchiveMark, CeremonyParams, CircuitId, CircuitRecord, Digest, KeyId, KeyRecord, Millis,
    PluginRecord, PluginSettings, ProvingSpeed, Reservation, TaskId, TaskRecord, TenantId,
    TenantRecord, TrustRecord, Usage, VerifyingKeyRevocation, WorkerId,
};

/// Everything that the members agree on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Facts {
    /// The level that every member's build has.
    #[n(0)]
    pub(crate) level: u32,
    /// The newest time of any accepted command; never goes back.
    #[n(1)]
    pub(crate) time: Millis,
    #[n(2)]
    pub(crate) tasks: Tasks,
    #[n(3)]
    pub(crate) schedule: Schedule,
    #[n(4)]
    pub(crate) plugins: Plugins,
    #[n(5)]
    pub(crate) circuits: Circuits,
    #[n(6)]
    pub(crate) verifying_keys: VerifyingKeys,
    #[n(7)]
    pub(crate) ceremonies: Ceremonies,
    #[n(8)]
    pub(crate) tenants: Tenants,
    #[n(9)]
    pub(crate) audit_log: AuditLog,
    #[n(10)]
    pub(crate) proof_log: ProofLog,
    #[n(11)]
    pub(crate) webhooks: Webhooks,
    #[n(12)]
    pub(crate) processes: Processes,
    #[n(13)]
    pub(crate) storage: Storage,
}

/// The tasks, and what outlives their records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Tasks {
    /// Tasks by id, finished ones until they are forgotten.
    #[cbor(n(0), with = "task_list")]
    pub(crate) records: BTreeMap<TaskId, CopyOnWrite<TaskRecord>>,
    /// When each task was erased, until the archive has it in its erased form. It may be in the archive only.
    #[n(1)]
    pub(crate) erasures: BTreeMap<TaskId, Millis>,
    /// The idempotency keys of forgotten tasks.
    #[n(2)]
    pub(crate) spent_keys: SpentKeys,
}

/// What decides the next lease.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Schedule {
    /// The virtual time at which the leases of each recently active tenant end.
    #[n(0)]
    pub(crate) shares: BTreeMap<TenantId, u64>,
    /// Where the newest lease started in the tenants' virtual time; never goes back.
    #[n(1)]
    pub(crate) virtual_time: u64,
    #[n(2)]
    pub(crate) proving_speed: ProvingSpeed,
    /// The task that a worker is reserved for, while the task is queued.
    #[n(3)]
    pub(crate) reservation: Option<Reservation>,
}

/// The plugins and their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Plugins {
    /// Plugins by component.
    #[n(0)]
    pub(crate) records: BTreeMap<Digest, PluginRecord>,
    /// Component by name and version, separately for each tenant. An entry is never removed or replaced.
    #[n(1)]
    pub(crate) names: BTreeMap<TenantId, Names>,
    /// Public components by name and version.
    #[n(2)]
    pub(crate) public_names: Names,
    /// The owners that shared names stand for.
    #[n(3)]
    pub(crate) name_owners: NameOwners,
    /// Each tenant's settings that differ from the defaults. They may come before their plugin's upload.
    #[n(4)]
    pub(crate) settings: BTreeMap<TenantId, BTreeMap<Digest, PluginSettings>>,
}

/// The circuits.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Circuits {
    #[n(0)]
    pub(crate) records: BTreeMap<CircuitId, CircuitRecord>,
    /// When each tenant has paid off the bytes of its evicted circuits, at `FORGET_BYTES_PER_SECOND`.
    #[n(1)]
    pub(crate) evictions_paid_at: BTreeMap<TenantId, Millis>,
    /// The digests of halo2's own keys, by key digest. One is noted before its circuit is ready.
    #[n(2)]
    pub(crate) halo2_keys: BTreeMap<Digest, Digest>,
}

/// Published and revoked verifying keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct VerifyingKeys {
    #[n(0)]
    pub(crate) names: KeyNames,
    /// An entry is never removed or replaced.
    #[n(1)]
    pub(crate) revocations: BTreeMap<Digest, VerifyingKeyRevocation>,
}

/// The public parameters that the cluster holds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Ceremonies {
    /// The default ceremony's largest parameters.
    #[n(0)]
    pub(crate) default: Option<CeremonyParams>,
    /// The blobs with each ceremony's parameters, by k.
    #[n(1)]
    pub(crate) all: BTreeMap<String, BTreeMap<u32, Digest>>,
}

/// The tenants. The default tenant has keys, usage and bills also without a record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Tenants {
    #[n(0)]
    pub(crate) records: BTreeMap<TenantId, TenantRecord>,
    /// API keys by their public parts.
    #[n(1)]
    pub(crate) api_keys: BTreeMap<KeyId, KeyRecord>,
    #[n(2)]
    pub(crate) usage: BTreeMap<TenantId, Usage>,
    #[n(3)]
    pub(crate) bills: Bills,
}

/// The log of accepted proofs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct ProofLog {
    #[n(0)]
    pub(crate) tree: Tree,
    /// Names of builds that verified proofs, by their digests.
    #[n(1)]
    pub(crate) builds: BTreeMap<Digest, String>,
    /// Where the log was last restored.
    #[n(2)]
    pub(crate) branch: Option<LogBranch>,
}

/// Which of the cluster's processes are trusted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Processes {
    /// The invalid proofs and quarantines of workers.
    #[n(0)]
    pub(crate) trust: BTreeMap<WorkerId, TrustRecord>,
    /// Revoked certificates, and the certificates of workers.
    #[n(1)]
    pub(crate) certificates: Certificates,
    #[n(2)]
    pub(crate) member_certificates: MemberCertificates,
}

/// What ties the cluster to its archive, its object store and its backups.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Storage {
    /// The archive that holds the history.
    #[n(0)]
    pub(crate) archive: Option<ArchiveMark>,
    /// The newest ownership markers on each service, oldest first.
    #[n(1)]
    pub(crate) ownership_markers: BTreeMap<SharedService, Vec<u64>>,
    /// Restores up to this time hold no credentials any more.
    #[n(2)]
    pub(crate) restores_finished: Millis,
}

/// Stores the tasks as a list. They are most of a snapshot, and a map would have each id twice.
mod task_list {
    use minicbor::encode::{ArrayIter, Write};
    use minicbor::{Decoder, Encoder};

    use super::{BTreeMap, CopyOnWrite, TaskId, TaskRecord};

    type Records = BTreeMap<TaskId, CopyOnWrite<TaskRecord>>;

    pub(super) fn encode<C, W: Write>(
        records: &Records,
        encoder: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        encoder.encode(ArrayIter::new(records.values()))?.ok()
    }

    pub(super) fn decode<C>(
        decoder: &mut Decoder<'_>,
        _: &mut C,
    ) -> Result<Records, minicbor::decode::Error> {
        let records = decoder.array_iter::<CopyOnWrite<TaskRecord>>()?;
        records
            .map(|record| record.map(|record| (record.id, record)))
            .collect()
    }
}
