//! API keys created with an Idempotency-Key: a repeated request returns the same key and secret.
//!
//! The secret is never stored. It is derived from the cluster's secret, the Idempotency-Key, and
//! the id and creation time of the key's record in the ledger. An attacker with the ledger and the
//! cluster's secret still lacks the Idempotency-Key, which is not stored either. A key created
//! after the ledger has dropped the record has a different secret, so a revoked key never comes
//! back.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::limits::SPENT_KEY_KEPT_MS;
use aureole_ledger::{KeyId, KeyRecord};
use aureole_verbs::{ApiKey, Caller, KeyHash};

use super::Desk;
use super::admin::key_view;

// === impl Desk ===

impl Desk {
    /// Creates a key, or returns the one that the same request created within the last day.
    pub(super) async fn create_named_key(
        &self,
        caller: &Caller,
        name: &str,
        asked: KeyRecord,
    ) -> Result<rest::NewKey, Problem> {
        let record = self.named_record(caller, name, asked);
        let known = || {
            self.coordinator
                .read(|state| state.key(&record.id).cloned())
        };
        let first = match known() {
            Some(first) => first,
            None => match self.create_key(caller, record.clone()).await {
                Ok(_) => record.clone(),
                // A concurrent identical request created it.
                Err(problem) if problem.is(codes::access::KEY_EXISTS) => known().ok_or(problem)?,
                Err(problem) => return Err(problem),
            },
        };
        let key = self.named_key(name, &first);
        let kept = KeyHash {
            id: first.id,
            secret: first.secret,
        };
        let same = first.tenant == record.tenant
            && first.role == record.role
            && first.label == record.label
            && first.expires_at == record.expires_at;
        let age = self.coordinator.now().saturating_sub(first.created_at);
        if !same || !key.hash().matches(&kept) || age >= SPENT_KEY_KEPT_MS {
            let detail = format!("the Idempotency-Key was used for the key {}", first.id);
            return Err(Problem::new(codes::request::IDEMPOTENCY_CONFLICT, detail));
        }
        Ok(rest::NewKey {
            key: key_view(&first),
            secret: key.text().to_string(),
        })
    }

    /// Builds a key's record from the caller and the Idempotency-Key. Two callers that use the same
    /// Idempotency-Key get different keys.
    fn named_record(&self, caller: &Caller, name: &str, asked: KeyRecord) -> KeyRecord {
        let parts = [caller.credential.to_string(), name.to_owned()];
        let parts = parts.each_ref().map(String::as_bytes);
        let digest = self.secret.digest("api key id", &parts);
        let id = digest.as_bytes().first_chunk().copied();
        let mut record = KeyRecord {
            id: id.map_or(asked.id, KeyId::from_bytes),
            ..asked
        };
        record.secret = self.named_key(name, &record).hash().secret;
        record
    }

    /// Derives the API key from its Idempotency-Key and its record.
    fn named_key(&self, name: &str, record: &KeyRecord) -> ApiKey {
        let made = record.created_at.to_be_bytes();
        let parts = [record.id.as_bytes().as_slice(), &made, name.as_bytes()];
        ApiKey::of(record.id, &self.secret.digest("api key", &parts))
    }
}
