//! The digests that the ledger stores of an Idempotency-Key and of its request.
//!
//! Both are keyed with the cluster's secret, which is on the same disks as the ledger. Many inputs
//! are easy to guess, such as a vote or an age. An attacker with the disks must not be able to test
//! guesses after the input's key is destroyed. So the request's digest also covers the text of the
//! Idempotency-Key, which is never stored. Our clients use 128 random bits for it.

use aureole_api::{Problem, codes, rest::PluginRef};
use aureole_ledger::{
    CircuitId, Digest, Idempotency, Label, Millis, Priority, Refusal, TaskId, TenantId,
};
use aureole_store::Secret as Private;
use aureole_verbs::{Caller, Input, SubmitTask, Target};
use aureole_worker_engine::Subject;

use super::{Desk, blocking, erase::refuse_erased, plugins::sees, refused, tasks::INPUT_BYTES_MAX};
use crate::secret::Secret;

/// An input up to this size is copied and hashed in less time than a blocking thread takes to wake up.
const INLINE_BYTES_MAX: usize = 4 << 10;

/// The fields of a submission other than its circuit and input.
pub(super) struct SubmissionOptions {
    pub(super) priority: Priority,
    pub(super) deadline: Option<Millis>,
    pub(super) labels: Vec<Label>,
    /// Its Idempotency-Key.
    pub(super) key: Option<String>,
}

// === impl Desk ===

impl Desk {
    /// Copies an input for sealing, and computes the submission's idempotency digests. A large input goes to
    /// a blocking thread: hashing 8 MiB takes tens of milliseconds.
    pub(super) async fn take_input(
        &self,
        tenant: &TenantId,
        circuit: Option<CircuitId>,
        options: SubmissionOptions,
        input: Input,
        subject: Subject,
    ) -> Result<(Private, Option<Idempotency>), Problem> {
        let desk = self.clone();
        let tenant = tenant.clone();
        let bytes = input.text().len();
        let take = move || {
            let plain = plain_input(&input, subject)?;
            let idempotency = circuit.and_then(|circuit| {
                idempotency(&desk.secret, &tenant, &circuit, &options, plain.expose())
            });
            Ok((plain, idempotency))
        };
        match bytes <= INLINE_BYTES_MAX {
            true => take(),
            false => blocking(take).await?,
        }
    }

    /// Makes a plugin's name mean what it meant when the submission's key was first used. The request's
    /// digest covers the circuit, so a repetition would otherwise conflict once a new version is published.
    pub(super) async fn with_first_version(
        &self,
        caller: &Caller,
        mut submission: SubmitTask,
    ) -> Result<SubmitTask, Problem> {
        let (Some(key), Target::Plugin { plugin, params }) =
            (&submission.idempotency_key, &mut submission.target)
        else {
            return Ok(submission);
        };
        let PluginRef::Name { name, version } = &*plugin else {
            return Ok(submission);
        };
        let circuit = self.circuit_of_key(caller, key).await?;
        let first = self.coordinator.read(|state| {
            let record = state.plugin(&state.circuit(&circuit?)?.plugin)?;
            let facts = record.facts.as_ref()?;
            let fits = facts.name == *name
                && version
                    .as_ref()
                    .is_none_or(|version| facts.version == *version);
            fits.then(|| {
                (
                    record.component,
                    facts.default_circuit,
                    sees(caller, record),
                )
            })
        });
        match first {
            Some((component, _, true)) => *plugin = PluginRef::Digest(*component.as_bytes()),
            // The caller has lost that version, so only the circuit's id can name it.
            Some((component, default, false)) => {
                let params = params
                    .as_ref()
                    .map(|it| Digest::of(it.to_string().as_bytes()));
                let asked = params.map(|it| CircuitId::of(&component, &it)).or(default);
                if let Some(same) = asked.filter(|_| asked == circuit) {
                    submission.target = Target::Circuit(same);
                }
            }
            None => {}
        }
        Ok(submission)
    }

    /// Returns the circuit of the task that was submitted with a key, if that task is still known.
    async fn circuit_of_key(
        &self,
        caller: &Caller,
        key: &str,
    ) -> Result<Option<CircuitId>, Problem> {
        let key = key_digest(&self.secret, &caller.tenant, key.as_bytes());
        let now = self.coordinator.now();
        let found = self.coordinator.read(|state| {
            let task = state.task_with_key(&caller.tenant, key, now)?;
            Some((task, state.task(&task).map(|record| record.kind)))
        });
        match found {
            None => Ok(None),
            Some((_, Some(kind))) => Ok(kind.circuit()),
            Some((task, None)) => match self.task_anywhere(caller, task).await {
                Ok(archived) => Ok(archived.circuit.and_then(|id| id.parse().ok())),
                Err(problem) if problem.is(codes::task::UNKNOWN) => Ok(None),
                Err(problem) => Err(problem),
            },
        }
    }

    /// Returns the task of an earlier identical request with the same key. That task already has
    /// its input, so nothing is stored again. An expired task may have been erased, so it counts as identical.
    pub(super) async fn repeated(
        &self,
        caller: &Caller,
        idempotency: Option<Idempotency>,
    ) -> Result<Option<TaskId>, Problem> {
        let Some(idempotency) = idempotency else {
            return Ok(None);
        };
        let now = self.coordinator.now();
        let first = self.coordinator.read(|state| {
            let first = state.task_of_key(&caller.tenant, &idempotency, now);
            first.map_err(Box::new)
        });
        // Every request under an erased task's key gets one answer. A conflict for all but the right guess would
        // reveal the erased labels and input.
        if let Err(refusal) = &first
            && let Refusal::IdempotencyConflict { task } = **refusal
        {
            match self.ended_task(task).await {
                Ok(task) => drop(refuse_erased(task)?),
                Err(problem) if problem.is(codes::task::UNKNOWN) => return Ok(Some(task)),
                Err(problem) => return Err(problem),
            }
        }
        first.map_err(|refusal| refused(&refusal))
    }
}

/// An input, or a list of them, as the bytes that are sealed.
pub(super) fn plain_input(input: &Input, subject: Subject) -> Result<Private, Problem> {
    let plain = match subject {
        Subject::Inputs => input
            .items()
            .into_iter()
            .flat_map(|line| [line, "\n"])
            .collect(),
        Subject::Input | Subject::Params => input.text().to_owned(),
    };
    within_limit(Private::new(plain.into_bytes()))
}

/// Refuses an input that is too large to be sealed.
pub(super) fn within_limit(plain: Private) -> Result<Private, Problem> {
    if plain.len() > INPUT_BYTES_MAX {
        let detail = format!(
            "the input has {} bytes, the limit is {INPUT_BYTES_MAX}",
            plain.len()
        );
        return Err(Problem::new(codes::witness::INPUT_TOO_LARGE, detail));
    }
    Ok(plain)
}

/// Computes the digests of a submission's key and request. `None` if it has no key.
fn idempotency(
    secret: &Secret,
    tenant: &TenantId,
    circuit: &CircuitId,
    options: &SubmissionOptions,
    input: &[u8],
) -> Option<Idempotency> {
    let key = options.key.as_ref()?.as_bytes();
    let priority = [options.priority.level()];
    let deadline = options.deadline.map(Millis::to_be_bytes);
    let mut request: Vec<&[u8]> = vec![key, circuit.as_bytes(), &priority, input];
    request.extend(deadline.iter().map(<[u8; 8]>::as_slice));
    // An empty part keeps a label of eight bytes apart from a deadline.
    for label in &options.labels {
        request.extend([&[][..], label.as_str().as_bytes()]);
    }
    Some(Idempotency {
        key: key_digest(secret, tenant, key),
        request: secret.digest("idempotent request", &request),
    })
}

fn key_digest(secret: &Secret, tenant: &TenantId, key: &[u8]) -> Digest {
    secret.digest("idempotency key", &[tenant.as_str().as_bytes(), key])
}

#[cfg(test)]
mod tests {
    //! The digests identify a request without revealing its input.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    const CIRCUIT: CircuitId = CircuitId::from_bytes([1; 16]);

    #[test]
    fn an_input_cannot_be_guessed_from_its_digest_without_the_idempotency_key() {
        let folder = tempfile::tempdir().unwrap();
        let secret = Secret::open(&folder.path().join("secret")).unwrap();
        let of = |key: &str, vote: u32| {
            let options = SubmissionOptions {
                priority: Priority::DEFAULT,
                deadline: None,
                labels: Vec::new(),
                key: Some(key.to_owned()),
            };
            let input = format!("{{\"vote\":{vote}}}");
            let tenant = TenantId::default();
            idempotency(&secret, &tenant, &CIRCUIT, &options, input.as_bytes()).unwrap()
        };
        let kept = of("drawn at random", 1);
        // The same request gives the same digests. Another request with the same key does not.
        assert_eq!(of("drawn at random", 1), kept);
        assert_ne!(of("drawn at random", 2).request, kept.request);
        let mut guesses = (0..3).map(|guess| of("another", guess).request);
        assert!(guesses.all(|guess| guess != kept.request));
    }
}
