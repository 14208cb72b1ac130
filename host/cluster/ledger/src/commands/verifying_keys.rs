//! Verifying keys: publish, rotate, revoke.

use minicbor::{Decode, Encode};

use super::tenants::check_actor;
use super::{Step, within};
use crate::limits::{
    NAME_BYTES_MAX, REASON_BYTES_MAX, VERIFYING_KEY_NAMES_MAX, VERIFYING_KEY_VERSIONS_MAX,
};
use crate::plugin::is_name;
use crate::{
    AuditAction, CircuitId, CircuitState, Digest, Millis, Outcome, Problem, Refusal, State, TaskId,
    TaskKind, TaskState, TenantId, VerifyingKeyRevocation, VerifyingKeyVersion, codes,
};

/// From this level on, a key can be revoked before its circuit is ready. The leader does that for a new circuit with
/// the halo2 key of a revoked one, so that no task or name ever gets it.
const EARLY_REVOCATION_LEVEL: u32 = 14;

/// Makes a ready circuit's key the current one under one of the tenant's names. This is how a key
/// is rotated: earlier keys stay, and proofs under them still verify.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct PublishVerifyingKey {
    /// The name to publish the key under.
    #[n(0)]
    pub name: String,
    /// The circuit.
    #[n(1)]
    pub circuit: CircuitId,
    /// The tenant that owns the name. Each tenant has its own names.
    #[n(2)]
    pub tenant: TenantId,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
}

/// Revokes a verifying key, which invalidates the proofs under it. This cannot be undone.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct RevokeVerifyingKey {
    /// Identity of the key.
    #[n(0)]
    pub key: Digest,
    /// The human-readable reason; at most `REASON_BYTES_MAX`.
    #[n(1)]
    pub reason: String,
    /// The caller to record in the audit log.
    #[n(2)]
    pub actor: String,
    /// When the command was proposed.
    #[n(3)]
    pub now: Millis,
}

// === impl PublishVerifyingKey ===

impl PublishVerifyingKey {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let (name, circuit, tenant) = (&self.name, self.circuit, &self.tenant);
        if state.verifying_key_named(tenant, name).is_none() {
            state.check_key_name_share(tenant)?;
        }
        if !is_name(name) {
            let max = NAME_BYTES_MAX as u64;
            return Err(Refusal::VerifyingKeyName { max });
        }
        let key = state.published_key(circuit)?;
        state.check_unrevoked(&key)?;
        let known = state.verifying_key_named(tenant, name);
        let newest = known.and_then(|known| known.versions.last()).copied();
        if let Some(newest) = newest.filter(|newest| newest.circuit == circuit) {
            return Ok(Outcome::VerifyingKeyPublished {
                version: newest.version,
                created: false,
            });
        }
        match known {
            Some(known) => {
                let count = known.versions.len() as u64 + 1;
                within("keys under one name", count, VERIFYING_KEY_VERSIONS_MAX)?;
            }
            None => {
                let count = state.verifying_keys().count() as u64 + 1;
                within("names of keys", count, VERIFYING_KEY_NAMES_MAX)?;
            }
        }
        let version = newest.map_or(1, |newest| newest.version.saturating_add(1));
        let entry = state.facts_mut().verifying_keys.names.entry(tenant, name);
        entry.versions.push(VerifyingKeyVersion {
            version,
            circuit,
            key,
            published_at: self.now,
        });
        state.set_evictable(&circuit, None);
        Ok(Outcome::VerifyingKeyPublished {
            version,
            created: true,
        })
    }
}

// === impl RevokeVerifyingKey ===

impl RevokeVerifyingKey {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let key = &self.key;
        check_actor(&self.actor)?;
        if state.revocation(key).is_some() {
            return Ok(Outcome::VerifyingKeyRevoked {
                stop: Vec::new(),
                failed: 0,
            });
        }
        let has_key = |state: &CircuitState| matches!(state, CircuitState::Ready(facts) if facts.key_digest == *key);
        let circuit = state.circuits_with_key(*key).next();
        let concerned = match circuit {
            Some(circuit) => circuit.tenant.clone(),
            None if state.level() >= EARLY_REVOCATION_LEVEL => TenantId::default(),
            None => return Err(Refusal::UnknownVerifyingKey(*key)),
        };
        let (bytes, max) = (self.reason.len() as u64, REASON_BYTES_MAX as u64);
        within("bytes of a reason", bytes, max)?;
        let revocation = VerifyingKeyRevocation {
            key: *key,
            reason: self.reason.clone(),
            at: self.now,
        };
        let facts = state.facts_mut();
        facts.verifying_keys.revocations.insert(*key, revocation);
        let act = AuditAction::VerifyingKeyRevoked { key: *key };
        facts.audit_log.add(self.now, &self.actor, concerned, act);
        // Lists show a revocation through its circuits.
        let revoked = state.circuits_with_key(*key);
        let revoked: Vec<CircuitId> = revoked.map(|circuit| circuit.id).collect();
        for circuit in &revoked {
            state.set_evictable(circuit, None);
        }
        // Reads every task, which is acceptable because keys are rarely revoked.
        let under = |kind: &TaskKind| match kind {
            TaskKind::Prove { circuit, .. } => state
                .circuit(circuit)
                .is_some_and(|record| has_key(&record.state)),
            TaskKind::InspectPlugin { .. } | TaskKind::PrepareCircuit { .. } => false,
        };
        let unfinished = state.tasks().filter(|task| !task.is_finished());
        let hit: Vec<TaskId> = unfinished
            .filter(|task| under(&task.kind))
            .map(|task| task.id)
            .collect();
        let running = hit.iter().filter_map(|id| state.task(id));
        let stop = running.flat_map(|task| task.running()).collect();
        state.fail_by_revocation(&hit, key, self.now);
        Ok(Outcome::VerifyingKeyRevoked {
            stop,
            failed: hit.len() as u64,
        })
    }
}

// === impl State ===

impl State {
    /// Returns the verifying key of a ready circuit.
    fn published_key(&self, circuit: CircuitId) -> Result<Digest, Refusal> {
        let record = self.circuit(&circuit);
        let record = record.ok_or(Refusal::UnknownCircuit(circuit))?;
        match &record.state {
            CircuitState::Ready(facts) => Ok(facts.key_digest),
            CircuitState::Preparing => Err(Refusal::CircuitPreparing(circuit)),
            CircuitState::Rejected(problem) => Err(Refusal::CircuitRejected {
                circuit,
                problem: problem.clone(),
            }),
        }
    }

    /// Refuses a key that is revoked.
    pub(super) fn check_unrevoked(&self, key: &Digest) -> Result<(), Refusal> {
        match self.revocation(key) {
            Some(revocation) => Err(Refusal::VerifyingKeyRevoked {
                key: *key,
                reason: revocation.reason.clone(),
                at: revocation.at,
            }),
            None => Ok(()),
        }
    }

    /// Fails the tasks that wait for a circuit whose key turns out to be revoked.
    pub(super) fn refuse_waiting(&mut self, circuit: &CircuitId, now: Millis) {
        let key = self
            .ready_circuit(circuit)
            .map(|(_, facts)| facts.key_digest);
        if let Some(key) = key.filter(|key| self.revocation(key).is_some()) {
            let waiting = self.waiting_for(circuit);
            self.fail_by_revocation(&waiting, &key, now);
        }
    }

    fn fail_by_revocation(&mut self, tasks: &[TaskId], key: &Digest, now: Millis) {
        let reason = self
            .revocation(key)
            .map_or_else(String::new, |revocation| revocation.reason.clone());
        let detail = format!("the key {key} is revoked: {reason}");
        let problem = Problem::new(codes::verifying_key::REVOKED, detail);
        for task in tasks {
            self.finish_task(task, TaskState::Failed(problem.clone()), now);
        }
    }
}
