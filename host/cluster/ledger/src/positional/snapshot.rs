//! The layout of a snapshot. A record could not gain a field, so each level appended maps beside the records.

use std::collections::{BTreeMap, BTreeSet};

use aureole_receipts::Tree;

use super::ends_here;
use crate::audit::AuditLog;
use crate::bill::Bills;
use crate::certificate::Certificates;
use crate::codec::{is_default, state_version};
use crate::commands::{LogBranch, OfferKey, SharedService};
use crate::denylist::MemberCertificates;
use crate::facts::{
    Ceremonies, Circuits, Facts, Plugins, Processes, ProofLog, Schedule, Storage, Tasks, Tenants,
    VerifyingKeys,
};
use crate::level::NUMBERED_LEVEL;
use crate::state::{
    CopyOnWrite, Evictable, KeyNames, NameOwners, Names, SpentKeys, TenantKeys, Webhooks,
};
use crate::{
    ArchiveMark, AttemptRef, BillKey, CeremonyParams, CircuitId, CircuitRecord, Digest, GpuTotals,
    KeyId, KeyRecord, Label, Millis, PluginRecord, PluginSettings, ProvingSpeed, Reservation,
    Signer, Submitter, TaskId, TaskRecord, TenantId, TenantRecord, TrustRecord, Usage,
    VerifyingKeyName, VerifyingKeyRevocation, Visibility, WebhookId, WebhookStatus, WorkerId,
};

/// The version of a state whose cluster has level 0. It ends before the archive's mark and the level.
const LEVEL_0_VERSION: u16 = 6;

/// Generates [`Stored`] from its fields in their order, grouped by the level that appended them.
macro_rules! stored {
    ($(level $level:literal: [$($field:ident: $type:ty,)*])*) => {
        /// The facts as a snapshot has them.
        #[derive(Default)]
        struct Stored {
            $($($field: $type,)*)*
        }

        impl Stored {
            /// Reads the fields of this level. The later ones stay empty.
            fn read(level: u32, mut bytes: &[u8]) -> Result<Self, String> {
                let mut stored = Self::default();
                $(if (0..=level).contains(&$level) {
                    $((stored.$field, bytes) = postcard::take_from_bytes(bytes).map_err(|error| error.to_string())?;)*
                })*
                ends_here(bytes)?;
                Ok(stored)
            }

            /// Writes the fields of this level. The later ones must be empty, or the snapshot would lose them.
            fn write(&self, level: u32) -> Result<Vec<u8>, String> {
                let mut bytes = Vec::new();
                $($(if (0..=level).contains(&$level) {
                    postcard::to_extend(&self.$field, &mut bytes).map_err(|error| error.to_string())?;
                } else if !is_default(&self.$field) {
                    return Err(format!("it has {} that level {level} cannot store", stringify!($field)));
                })*)*
                Ok(bytes)
            }
        }
    };
}

stored! {
    level 0: [
        plugins: BTreeMap<Digest, PluginRecord>,
        names: BTreeMap<TenantId, Names>,
        circuits: BTreeMap<CircuitId, CircuitRecord>,
        tasks: BTreeMap<TaskId, CopyOnWrite<TaskRecord>>,
        idempotency: BTreeMap<Digest, TaskId>,
        shares: BTreeMap<TenantId, u64>,
        virtual_time: u64,
        proving_speed: ProvingSpeed,
        reservation: Option<Reservation>,
        time: Millis,
        public_names: Names,
        tenants: BTreeMap<TenantId, TenantRecord>,
        api_keys: BTreeMap<KeyId, KeyRecord>,
        usage: BTreeMap<TenantId, Usage>,
        audit_log: AuditLog,
        tree: Tree,
        builds: BTreeMap<Digest, String>,
        key_names: Vec<(String, VerifyingKeyName)>,
        revocations: BTreeMap<Digest, VerifyingKeyRevocation>,
        trust: BTreeMap<WorkerId, TrustRecord>,
        webhooks: Webhooks,
        spent_keys: BTreeMap<TenantId, CopyOnWrite<TenantKeys>>,
        needs: BTreeMap<TaskId, u64>,
    ]
    level 1: [
        archive: Option<ArchiveMark>,
        level: u32,
    ]
    level 3: [
        webhook_status: BTreeMap<WebhookId, WebhookStatus>,
    ]
    level 4: [
        ceremony: Option<CeremonyParams>,
    ]
    level 5: [
        losses: BTreeMap<TaskId, u32>,
        log_branch: Option<LogBranch>,
    ]
    level 6: [
        ceremonies: BTreeMap<String, BTreeMap<u32, Digest>>,
    ]
    level 7: [
        bills: Bills,
        processor_ms: BTreeMap<TaskId, u64>,
    ]
    level 8: [
        ownership_markers: BTreeMap<SharedService, Vec<u64>>,
    ]
    level 9: [
        evictables: BTreeMap<CircuitId, Evictable>,
        evictions_paid_at: BTreeMap<TenantId, Millis>,
        lease_gaps: BTreeMap<AttemptRef, Millis>,
    ]
    level 10: [
        plugin_settings: BTreeMap<TenantId, BTreeMap<Digest, PluginSettings>>,
        later_signers: BTreeMap<Digest, Vec<Signer>>,
        offers: BTreeMap<CircuitId, Box<OfferKey>>,
    ]
    level 11: [
        readers: BTreeMap<CircuitId, BTreeSet<TenantId>>,
        retirements: BTreeMap<Digest, BTreeMap<TenantId, (Millis, Visibility)>>,
    ]
    level 12: [
        certificates: Certificates,
    ]
    level 13: [
        restores_finished: Millis,
        member_certificates: MemberCertificates,
        name_owners: NameOwners,
    ]
    level 14: [
        labels: BTreeMap<TaskId, Vec<Label>>,
        erasures: BTreeMap<TaskId, Millis>,
    ]
    level 15: [
        submitters: BTreeMap<TaskId, Submitter>,
        halo2_keys: BTreeMap<Digest, Digest>,
        anonymous: BTreeSet<Digest>,
    ]
    level 16: [
        gpu_bills: BTreeMap<u64, BTreeMap<BillKey, GpuTotals>>,
    ]
}

// === impl Stored ===

impl Stored {
    /// Moves the values of the maps beside the records into their records.
    fn fold(&mut self) {
        for (id, task) in &mut self.tasks {
            let task = task.to_mut();
            task.needed_bytes = self.needs.remove(id);
            task.losses = self.losses.remove(id).unwrap_or_default();
            task.processor_ms = self.processor_ms.remove(id);
            task.labels = self.labels.remove(id).unwrap_or_default();
            task.submitter = self.submitters.remove(id);
            for attempt in task.running() {
                if let Some(lease) = task.lease_mut(attempt.attempt) {
                    lease.gap_ms = self.lease_gaps.remove(&attempt).unwrap_or_default();
                }
            }
        }
        for (id, plugin) in &mut self.plugins {
            plugin.later_signers = self.later_signers.remove(id).unwrap_or_default();
            plugin.is_anonymous = self.anonymous.remove(id);
            plugin.retirements = self.retirements.remove(id).unwrap_or_default();
        }
        for (id, circuit) in &mut self.circuits {
            circuit.evictable = self.evictables.remove(id);
            circuit.offer = self.offers.remove(id);
            circuit.readers = self.readers.remove(id).unwrap_or_default();
        }
        for (id, webhook) in &mut self.webhooks.records {
            webhook.status = self.webhook_status.remove(id);
        }
        for (day, rows) in &mut self.bills.days {
            let mut of_gpus = self.gpu_bills.remove(day).unwrap_or_default();
            for (key, totals) in rows.to_mut() {
                totals.gpu = of_gpus.remove(key).unwrap_or_default();
            }
        }
    }

    /// Copies the records' later fields into the maps beside them.
    fn unfold(&mut self) {
        for (&id, task) in &self.tasks {
            self.idempotency
                .extend(task.idempotency.map(|idempotency| (idempotency.key, id)));
            self.needs
                .extend(task.needed_bytes.map(|bytes| (id, bytes)));
            self.losses.extend(entry(id, &task.losses));
            self.processor_ms
                .extend(task.processor_ms.map(|time| (id, time)));
            self.labels.extend(entry(id, &task.labels));
            self.submitters
                .extend(task.submitter.map(|submitter| (id, submitter)));
            for (attempt, lease) in task.running().into_iter().zip(task.leases()) {
                self.lease_gaps.extend(entry(attempt, &lease.gap_ms));
            }
        }
        for (&id, plugin) in &self.plugins {
            self.later_signers.extend(entry(id, &plugin.later_signers));
            self.anonymous.extend(plugin.is_anonymous.then_some(id));
            self.retirements.extend(entry(id, &plugin.retirements));
        }
        for (&id, circuit) in &self.circuits {
            self.evictables
                .extend(circuit.evictable.map(|evictable| (id, evictable)));
            self.offers
                .extend(circuit.offer.clone().map(|offer| (id, offer)));
            self.readers.extend(entry(id, &circuit.readers));
        }
        for (&id, webhook) in &self.webhooks.records {
            self.webhook_status
                .extend(webhook.status.map(|status| (id, status)));
        }
        for (&day, rows) in &self.bills.days {
            let of_gpus = rows
                .iter()
                .filter_map(|(key, totals)| entry(key.clone(), &totals.gpu));
            self.gpu_bills.extend(entry(day, &of_gpus.collect()));
        }
    }
}

/// Returns a map's entry for a value, unless that is the default.
fn entry<K, V: Clone + Default + PartialEq>(key: K, value: &V) -> Option<(K, V)> {
    (!is_default(value)).then(|| (key, value.clone()))
}

impl From<Stored> for Facts {
    fn from(mut stored: Stored) -> Self {
        stored.fold();
        let mut key_names = KeyNames::default();
        for (name, record) in stored.key_names {
            let owner = record.owner.clone();
            *key_names.entry(&owner, &name) = record;
        }
        Self {
            level: stored.level,
            time: stored.time,
            audit_log: stored.audit_log,
            webhooks: stored.webhooks,
            tasks: Tasks {
                records: stored.tasks,
                erasures: stored.erasures,
                spent_keys: SpentKeys(stored.spent_keys),
            },
            schedule: Schedule {
                shares: stored.shares,
                virtual_time: stored.virtual_time,
                proving_speed: stored.proving_speed,
                reservation: stored.reservation,
            },
            plugins: Plugins {
                records: stored.plugins,
                names: stored.names,
                public_names: stored.public_names,
                name_owners: stored.name_owners,
                settings: stored.plugin_settings,
            },
            circuits: Circuits {
                records: stored.circuits,
                evictions_paid_at: stored.evictions_paid_at,
                halo2_keys: stored.halo2_keys,
            },
            verifying_keys: VerifyingKeys {
                names: key_names,
                revocations: stored.revocations,
            },
            ceremonies: Ceremonies {
                default: stored.ceremony,
                all: stored.ceremonies,
            },
            tenants: Tenants {
                records: stored.tenants,
                api_keys: stored.api_keys,
                usage: stored.usage,
                bills: stored.bills,
            },
            proof_log: ProofLog {
                tree: stored.tree,
                builds: stored.builds,
                branch: stored.log_branch,
            },
            processes: Processes {
                trust: stored.trust,
                certificates: stored.certificates,
                member_certificates: stored.member_certificates,
            },
            storage: Storage {
                archive: stored.archive,
                ownership_markers: stored.ownership_markers,
                restores_finished: stored.restores_finished,
            },
        }
    }
}

impl From<Facts> for Stored {
    fn from(facts: Facts) -> Self {
        let key_names = facts.verifying_keys.names.all();
        let key_names = key_names.map(|record| (record.name.clone(), record.clone()));
        let mut stored = Self {
            level: facts.level,
            time: facts.time,
            audit_log: facts.audit_log,
            webhooks: facts.webhooks,
            tasks: facts.tasks.records,
            erasures: facts.tasks.erasures,
            spent_keys: facts.tasks.spent_keys.0,
            shares: facts.schedule.shares,
            virtual_time: facts.schedule.virtual_time,
            proving_speed: facts.schedule.proving_speed,
            reservation: facts.schedule.reservation,
            plugins: facts.plugins.records,
            names: facts.plugins.names,
            public_names: facts.plugins.public_names,
            name_owners: facts.plugins.name_owners,
            plugin_settings: facts.plugins.settings,
            circuits: facts.circuits.records,
            evictions_paid_at: facts.circuits.evictions_paid_at,
            halo2_keys: facts.circuits.halo2_keys,
            key_names: key_names.collect(),
            revocations: facts.verifying_keys.revocations,
            ceremony: facts.ceremonies.default,
            ceremonies: facts.ceremonies.all,
            tenants: facts.tenants.records,
            api_keys: facts.tenants.api_keys,
            usage: facts.tenants.usage,
            bills: facts.tenants.bills,
            tree: facts.proof_log.tree,
            builds: facts.proof_log.builds,
            log_branch: facts.proof_log.branch,
            trust: facts.processes.trust,
            certificates: facts.processes.certificates,
            member_certificates: facts.processes.member_certificates,
            archive: facts.storage.archive,
            ownership_markers: facts.storage.ownership_markers,
            restores_finished: facts.storage.restores_finished,
            ..Self::default()
        };
        stored.unfold();
        stored
    }
}

/// Returns the version of a level's layout.
fn version_of(level: u32) -> u16 {
    match level {
        0 => LEVEL_0_VERSION,
        _ => state_version(level),
    }
}

/// Returns the level whose layout has this version; `None` if no release has written it in this encoding.
pub(crate) fn level_of(version: u16) -> Option<u32> {
    (0..NUMBERED_LEVEL).find(|level| version_of(*level) == version)
}

/// Encodes the facts in the layout of their level, and returns that layout's version too.
pub(crate) fn encode_facts(facts: &Facts) -> Result<(u16, Vec<u8>), String> {
    debug_assert!(facts.level < NUMBERED_LEVEL);
    // Level 1 introduced the archive's mark, and a cluster could mark one before it had raised its level.
    let level = facts.level.max(facts.storage.archive.is_some().into());
    Ok((version_of(level), Stored::from(facts.clone()).write(level)?))
}

/// Decodes facts in the layout of this level.
pub(crate) fn decode_facts(level: u32, body: &[u8]) -> Result<Facts, String> {
    Stored::read(level, body).map(Facts::from)
}
