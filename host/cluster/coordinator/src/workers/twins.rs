//! Extends a revocation to its twins: the circuits that have the same halo2 key under another digest.
//!
//! A key's digest covers the names of gates, and halo2's key does not. So a proof under a revoked key would verify
//! again once its file named a twin's digest. Each twin gets a revocation of its own in the ledger.
//!
//! The leader's verifier decides, because a revocation cannot be undone. The ledger keeps its digest of each halo2 key.
//! For an older circuit without one, reports narrow the search before a key is made.

use std::collections::BTreeMap;

use aureole_ledger::commands::{NoteHalo2Key, RevokeVerifyingKey};
use aureole_ledger::limits::REASON_BYTES_MAX;
use aureole_ledger::{
    CircuitFacts, CircuitRecord, CircuitState, Digest, Outcome, Problem, State, codes,
};
use serde_json::Value;

use super::complete::stored;
use crate::inner::Inner;

/// The audit trail's actor for a twin that arrives after the revocation.
const ACTOR: &str = "the cluster";

/// The members of a report's `shape` that twins share.
const SHARED: [&str; 6] = [
    "advice_columns",
    "instance_columns",
    "permutation_columns",
    "constraints",
    "lookups",
    "degree",
];

// === impl Inner ===

impl Inner {
    /// Revokes the ready twins of a revoked key, and returns their digests. A circuit that cannot be compared stops
    /// no other.
    pub(crate) async fn revoke_twins(
        &self,
        key: Digest,
        actor: &str,
    ) -> Result<Vec<Digest>, Problem> {
        let found = self.consensus.read(|state| {
            let revoked = with_key(state, key)?;
            let others = state.circuits().filter_map(ready);
            let others = others.filter(|other| may_be_twins(other, &revoked));
            Some((
                revoked,
                BTreeMap::from_iter(others.map(|other| (other.key_digest, other))),
            ))
        });
        let Some((revoked, others)) = found else {
            return Ok(Vec::new());
        };
        let mut twins = Vec::new();
        let mut failure = None;
        for (digest, other) in others {
            match self.pass_on(&revoked, &other, actor).await {
                Ok(true) => twins.push(digest),
                Ok(false) => {}
                Err(problem) => failure = Some(problem),
            }
        }
        failure.map_or(Ok(twins), Err)
    }

    /// Revokes a new circuit's key if it is the twin of a revoked one.
    pub(super) async fn revoke_if_twin(&self, new: &CircuitFacts) -> Result<(), Problem> {
        let candidates = self.consensus.read(|state| {
            if state.revocation(&new.key_digest).is_some() {
                return Vec::new();
            }
            let revoked = state
                .revocations()
                .filter_map(|revocation| with_key(state, revocation.key));
            Vec::from_iter(revoked.filter(|revoked| may_be_twins(revoked, new)))
        });
        for revoked in candidates {
            if self.pass_on(&revoked, new, ACTOR).await? {
                break;
            }
        }
        Ok(())
    }

    /// Revokes the other circuit's key if the two are twins, and says whether they are.
    async fn pass_on(
        &self,
        revoked: &CircuitFacts,
        other: &CircuitFacts,
        actor: &str,
    ) -> Result<bool, Problem> {
        let is_noted = |facts: &CircuitFacts| self.noted_halo2_key(facts).is_some();
        let needs_key = !is_noted(revoked) || !is_noted(other);
        if (needs_key && self.outline(revoked).await? != self.outline(other).await?)
            || self.halo2_key(revoked).await? != self.halo2_key(other).await?
        {
            return Ok(false);
        }
        let first = revoked.key_digest;
        let why = self
            .consensus
            .read(|state| Some(state.revocation(&first)?.reason.clone()));
        let mut reason = format!(
            "it has the same halo2 key as the revoked {first}: {}",
            why.unwrap_or_default()
        );
        reason.truncate(reason.floor_char_boundary(REASON_BYTES_MAX));
        let revoke = RevokeVerifyingKey {
            key: other.key_digest,
            reason,
            actor: actor.to_owned(),
            now: self.consensus.now(),
        };
        let proposed = self.propose(revoke.into()).await;
        let outcome =
            proposed.map_err(|error| Problem::new(codes::task::HANDED_BACK, error.to_string()))?;
        // During an upgrade the ledger refuses a key whose circuit is not ready. The check after its completion revokes it.
        if let Outcome::VerifyingKeyRevoked { failed, .. } = outcome {
            let key = other.key_digest;
            tracing::warn!(target: "audit", actor, %key, twin_of = %first, failed, "verifying key revoked");
        }
        Ok(true)
    }

    /// What a circuit's report says of its halo2 key. Reading that is far cheaper than making the key.
    async fn outline(&self, facts: &CircuitFacts) -> Result<Vec<Value>, Problem> {
        let report = self.circuit_report(facts).await?;
        let setup = report.get("contract").unwrap_or(&report["setup"]);
        let shape = SHARED.iter().map(|name| &report["shape"][name]);
        Ok(shape.chain([&setup["params_digest"]]).cloned().collect())
    }

    fn noted_halo2_key(&self, facts: &CircuitFacts) -> Option<Digest> {
        let key = &facts.key_digest;
        self.consensus.read(|state| state.halo2_key(key))
    }

    /// Returns the digest of a circuit's halo2 key. The first call makes the key, unless the verifier still has it.
    async fn halo2_key(&self, facts: &CircuitFacts) -> Result<Digest, Problem> {
        if let Some(noted) = self.noted_halo2_key(facts) {
            return Ok(noted);
        }
        self.verifier.expect_key(facts);
        let key = || self.verifier.key(facts.circuit_digest);
        let halo2 = self.ask_verifier(&stored(facts), key).await?.halo2;
        self.note_halo2_key(facts, halo2).await;
        Ok(halo2)
    }

    /// A digest that is not recorded, as during an upgrade, only costs the making of its key later.
    pub(super) async fn note_halo2_key(&self, facts: &CircuitFacts, halo2: Digest) {
        if self.noted_halo2_key(facts).is_some() {
            return;
        }
        let key = facts.key_digest;
        if let Err(error) = self.propose(NoteHalo2Key { key, halo2 }.into()).await {
            tracing::debug!(%key, %error, "the digest of a halo2 key is not recorded");
        }
    }
}

fn may_be_twins(one: &CircuitFacts, other: &CircuitFacts) -> bool {
    one.k == other.k && one.key_digest != other.key_digest
}

fn with_key(state: &State, key: Digest) -> Option<CircuitFacts> {
    state.circuits_with_key(key).find_map(ready)
}

const fn ready(circuit: &CircuitRecord) -> Option<CircuitFacts> {
    match circuit.state {
        CircuitState::Ready(facts) => Some(facts),
        CircuitState::Preparing | CircuitState::Rejected(_) => None,
    }
}
