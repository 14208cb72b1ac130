//! Verifying keys: publish, rotate, revoke.

use std::collections::BTreeMap;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::commands;
use aureole_ledger::{Digest, Outcome, Role, State, VerifyingKeyName};
use aureole_verbs::{
    Caller, GetCircuitKey, GetVerifyingKey, ListVerifyingKeys, Perform, PublishVerifyingKey,
    RevokeVerifyingKey,
};

use super::circuits::reads;
use super::{Desk, Handle};

/// A copy of a name's record, with the revocations of its versions.
struct KeyName {
    record: VerifyingKeyName,
    revoked: BTreeMap<Digest, rest::Revocation>,
}

// === impl Desk ===

impl Handle<ListVerifyingKeys> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        _: ListVerifyingKeys,
    ) -> Result<rest::VerifyingKeyList, Problem> {
        // Writing the digests as text takes far longer than copying them, so it waits until the ledger is free.
        let (names, revocations) = self.coordinator.read(|state| {
            let names = seen_names(state, caller).map(|name| KeyName::of(state, name));
            (Vec::from_iter(names), revocations(state, caller))
        });
        let keys = names.iter().map(KeyName::view).collect();
        Ok(rest::VerifyingKeyList { keys, revocations })
    }
}

impl Handle<GetVerifyingKey> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetVerifyingKey { name }: GetVerifyingKey,
    ) -> Result<rest::VerifyingKey, Problem> {
        let found = self.coordinator.read(|state| {
            let name = named(state, caller, &name)?;
            Some(KeyName::of(state, name))
        });
        found.map(|name| name.view()).ok_or_else(|| {
            let detail = format!("no key is published under `{}`", name.escape_debug());
            Problem::new(codes::verifying_key::UNKNOWN, detail)
        })
    }
}

impl Handle<GetCircuitKey> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        GetCircuitKey { circuit }: GetCircuitKey,
    ) -> Result<rest::CircuitKey, Problem> {
        let facts = self.ready_facts(caller, &circuit)?;
        let (names, revoked) = self.coordinator.read(|state| {
            let names = seen_names(state, caller).flat_map(|name| {
                let of = name.versions.iter().filter(|one| one.circuit == circuit);
                of.map(|one| format!("{}@{}", name.name, one.version))
            });
            (names.collect(), revoked(state, &facts.key_digest))
        });
        Ok(rest::CircuitKey {
            circuit: circuit.to_string(),
            key_digest: facts.key_digest.to_string(),
            circuit_digest: facts.circuit_digest.to_string(),
            url: format!("/api/v1/circuits/{circuit}/ir"),
            proof_bytes: facts.proof_bytes.into(),
            names,
            revoked,
            also_revoked: Vec::new(),
        })
    }
}

impl Handle<PublishVerifyingKey> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        publish: PublishVerifyingKey,
    ) -> Result<rest::VerifyingKey, Problem> {
        let PublishVerifyingKey {
            name,
            circuit,
            only_if,
        } = publish;
        let current = self.perform(caller, GetVerifyingKey { name: name.clone() });
        let _guard = self.lock_for_change(&only_if, current).await?;
        self.facts_of(&self.circuit_to_use(caller, &circuit)?)?;
        // Each tenant has its own names, so another tenant may use the same one.
        let command = commands::PublishVerifyingKey {
            name: name.clone(),
            circuit,
            tenant: caller.tenant.clone(),
            now: self.coordinator.now(),
        };
        match self.propose(command).await? {
            Outcome::VerifyingKeyPublished { .. } => {
                self.perform(caller, GetVerifyingKey { name }).await
            }
            _ => Err(unexpected_outcome()),
        }
    }
}

impl Handle<RevokeVerifyingKey> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        RevokeVerifyingKey { circuit, reason }: RevokeVerifyingKey,
    ) -> Result<rest::CircuitKey, Problem> {
        let key = self.ready_facts(caller, &circuit)?.key_digest;
        let (bytes, max) = (reason.len(), aureole_ledger::limits::REASON_BYTES_MAX);
        let refused = |detail: String| {
            let problem = Problem::new(codes::verifying_key::REASON, detail);
            Err(problem.at("/reason"))
        };
        if reason.trim().is_empty() || bytes > max {
            return refused(format!(
                "the reason has {bytes} bytes; it must have 1 to {max}"
            ));
        }
        // The reason is shown in terminals, and databases cannot store a NUL character.
        if reason.chars().any(char::is_control) {
            return refused("the reason has control characters; it must be plain text".to_owned());
        }
        let command = commands::RevokeVerifyingKey {
            key,
            reason,
            actor: caller.actor(),
            now: self.coordinator.now(),
        };
        match self.propose(command).await? {
            Outcome::VerifyingKeyRevoked { failed, .. } => {
                tracing::warn!(
                    target: "audit", actor = %caller.credential, %key, %circuit, failed,
                    "verifying key revoked"
                );
                let twins = self.coordinator.revoke_twins(key, caller.actor()).await;
                let twins = twins.map_err(|cause| {
                    tracing::error!(%key, cause, "could not extend a revocation to the same halo2 key");
                    let detail = "the key is revoked, but another circuit with the same halo2 key may not be: repeat \
                                  the revocation, and see the leader's log if it fails again";
                    Problem::new(codes::node::VERIFIER_FAILED, detail)
                })?;
                let mut view = self.perform(caller, GetCircuitKey { circuit }).await?;
                view.also_revoked = twins.iter().map(Digest::to_string).collect();
                Ok(view)
            }
            _ => Err(unexpected_outcome()),
        }
    }
}

impl Desk {
    /// Returns the revocation of a verifying key, if it is revoked.
    pub(super) fn revocation_of(&self, key: &Digest) -> Option<rest::Revocation> {
        self.coordinator.read(|state| revoked(state, key))
    }
}

/// Returns the names of the caller's tenant, or all names for an administrator.
fn seen_names<'a>(state: &'a State, caller: &Caller) -> impl Iterator<Item = &'a VerifyingKeyName> {
    let (all, own) = match caller.role {
        Role::Admin => (Some(state.verifying_keys()), None),
        _ => (None, Some(state.verifying_keys_of(&caller.tenant))),
    };
    all.into_iter().flatten().chain(own.into_iter().flatten())
}

/// Resolves a key name in the caller's own tenant. An administrator sees all tenants, and falls
/// back to another tenant's name if exactly one has it.
fn named<'a>(state: &'a State, caller: &Caller, name: &str) -> Option<&'a VerifyingKeyName> {
    let own = state.verifying_key_named(&caller.tenant, name);
    own.or_else(|| {
        let mut others = seen_names(state, caller).filter(|known| known.name == name);
        let only = others.next();
        only.filter(|_| others.next().is_none())
    })
}

/// Returns the revocations of the keys whose circuits the caller may see.
fn revocations(state: &State, caller: &Caller) -> Vec<rest::Revocation> {
    let is_seen = |key| {
        state
            .circuits_with_key(key)
            .any(|circuit| reads(state, caller, circuit))
    };
    state
        .revocations()
        .filter(|revocation| is_seen(revocation.key))
        .map(revocation_view)
        .collect()
}

fn revoked(state: &State, key: &Digest) -> Option<rest::Revocation> {
    state.revocation(key).map(revocation_view)
}

fn revocation_view(revocation: &aureole_ledger::VerifyingKeyRevocation) -> rest::Revocation {
    rest::Revocation {
        key_digest: revocation.key.to_string(),
        reason: revocation.reason.clone(),
        at: rest::Timestamp::from_millis(revocation.at),
    }
}

impl KeyName {
    fn of(state: &State, record: &VerifyingKeyName) -> Self {
        let keys = record.versions.iter().map(|version| version.key);
        Self {
            record: record.clone(),
            revoked: keys
                .filter_map(|key| Some((key, revoked(state, &key)?)))
                .collect(),
        }
    }

    fn view(&self) -> rest::VerifyingKey {
        let name = &self.record;
        let newest = name.versions.last().map(|version| version.version);
        let versions = name.versions.iter().rev().map(|version| {
            let revoked = self.revoked.get(&version.key).cloned();
            let standing = match &revoked {
                Some(_) => rest::VerifyingKeyState::Revoked,
                None if newest == Some(version.version) => rest::VerifyingKeyState::Current,
                None => rest::VerifyingKeyState::Superseded,
            };
            rest::VerifyingKeyVersion {
                version: version.version,
                state: standing,
                circuit: version.circuit.to_string(),
                key_digest: version.key.to_string(),
                published_at: rest::Timestamp::from_millis(version.published_at),
                revoked,
            }
        });
        rest::VerifyingKey {
            name: name.name.clone(),
            tenant: name.owner.to_string(),
            versions: versions.collect(),
        }
    }
}

fn unexpected_outcome() -> Problem {
    Problem::new(
        codes::node::INTERNAL,
        "the ledger returned an unexpected outcome",
    )
}
