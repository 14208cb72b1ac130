//! What the ledger keeps of an Idempotency-Key, and of the request that came with it.
//!
//! Both are digests under the cluster's secret, which stands on the same disks as the ledger. Many inputs can
//! be guessed: a vote, an age. Whoever has the disks must not be able to try guesses after the input's key
//! was destroyed, so the request's digest takes the Idempotency-Key's own text, which stands nowhere. Clients
//! of ours draw 128 random bits for it.

use std::sync::Arc;

use aureole_api::{Problem, codes};
use aureole_ledger::{CircuitId, Idempotency, Millis, Priority, TaskId, TenantId};
use aureole_store::Secret as Private;
use aureole_verbs::Caller;
use serde_json::Value;

use super::{Desk, blocking, refused, tasks::INPUT_BYTES_MAX};
use crate::secret::Secret;

/// What a submission asks for, beside its circuit and its input.
pub(super) struct Asked {
    pub(super) priority: Priority,
    pub(super) deadline: Option<Millis>,
    /// Its Idempotency-Key.
    pub(super) key: Option<String>,
}

// === impl Desk ===

impl Desk {
    /// Returns an input as it is sealed, and what the ledger keeps of the submission's key. On a thread for
    /// such work: to write and hash eight MiB takes tens of milliseconds.
    pub(super) async fn take_input(
        &self,
        tenant: &TenantId,
        circuit: Option<CircuitId>,
        asked: Asked,
        input: &Arc<Value>,
    ) -> Result<(Private, Option<Idempotency>), Problem> {
        let (desk, tenant, input) = (self.clone(), tenant.clone(), Arc::clone(input));
        let taken = blocking(move || {
            let plain = Private::new(input.to_string().into_bytes());
            let idempotency = circuit.and_then(|circuit| {
                idempotency(&desk.secret, &tenant, &circuit, &asked, plain.expose())
            });
            (plain, idempotency)
        });
        let (plain, idempotency) = taken.await?;
        if plain.len() > INPUT_BYTES_MAX {
            let detail = format!(
                "the input has {} bytes, the limit is {INPUT_BYTES_MAX}",
                plain.len()
            );
            return Err(Problem::new(codes::witness::INPUT_TOO_LARGE, detail));
        }
        Ok((plain, idempotency))
    }

    /// The task that the same request was given under the same key: it has its input already, so
    /// nothing is stored for it again.
    pub(super) fn repeated(
        &self,
        caller: &Caller,
        idempotency: Option<Idempotency>,
    ) -> Result<Option<TaskId>, Problem> {
        let Some(idempotency) = idempotency else {
            return Ok(None);
        };
        let now = self.coordinator.now();
        self.coordinator.read(|state| {
            let first = state.task_of_key(&caller.tenant, &idempotency, now);
            first.map_err(|refusal| refused(&refusal))
        })
    }
}

/// Digests of a submission's key and of what it asks for; nothing without a key.
fn idempotency(
    secret: &Secret,
    tenant: &TenantId,
    circuit: &CircuitId,
    asked: &Asked,
    input: &[u8],
) -> Option<Idempotency> {
    let key = asked.key.as_ref()?.as_bytes();
    let priority = [asked.priority.level()];
    let deadline = asked.deadline.map(Millis::to_be_bytes);
    let mut request: Vec<&[u8]> = vec![key, circuit.as_bytes(), &priority, input];
    request.extend(deadline.iter().map(<[u8; 8]>::as_slice));
    Some(Idempotency {
        key: secret.digest("idempotency key", &[tenant.as_str().as_bytes(), key]),
        request: secret.digest("idempotent request", &request),
    })
}

#[cfg(test)]
mod tests {
    //! What the digests tell, and to whom.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    const CIRCUIT: CircuitId = CircuitId::from_bytes([1; 16]);

    #[test]
    fn whoever_has_secret_and_ledger_but_not_the_key_can_try_no_guess_of_an_input() {
        let folder = tempfile::tempdir().unwrap();
        let secret = Secret::open(&folder.path().join("secret")).unwrap();
        let of = |key: &str, vote: u32| {
            let asked = Asked {
                priority: Priority::DEFAULT,
                deadline: None,
                key: Some(key.to_owned()),
            };
            let input = format!("{{\"vote\":{vote}}}");
            let tenant = TenantId::default();
            idempotency(&secret, &tenant, &CIRCUIT, &asked, input.as_bytes()).unwrap()
        };
        let kept = of("drawn at random", 1);
        // The same request again is the same, another one under the key is not.
        assert_eq!(of("drawn at random", 1), kept);
        assert_ne!(of("drawn at random", 2).request, kept.request);
        let mut guesses = (0..3).map(|guess| of("another", guess).request);
        assert!(guesses.all(|guess| guess != kept.request));
    }
}
