//! Checks a tenant's quotas before its bytes are stored, counting its other requests in flight.
//!
//! The ledger's `apply` checks quotas too, but by then the bytes are already on a majority of
//! disks.

#![allow(
    clippy::result_large_err,
    reason = "a refusal is returned once and becomes a problem"
)]

use std::collections::BTreeMap;
use std::sync::Arc;

use aureole_api::Problem;
use aureole_ledger::{
    CircuitId, CircuitState, Digest, Idempotency, Millis, PendingUploads, PluginState, Refusal,
    State, TaskId, TenantId,
};
use parking_lot::Mutex;

use super::{Desk, refused};

/// Bytes about to be stored, identified by what they will become in the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Incoming {
    /// A component and its size.
    Component { component: Digest, bytes: u64 },
    /// The parameters of a circuit, and their size.
    Params { circuit: CircuitId, bytes: u64 },
    /// A task's input, with its circuit and size.
    Input {
        submission: SubmissionId,
        circuit: CircuitId,
        bytes: u64,
    },
}

/// Identifies a submission across retries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SubmissionId {
    /// The id of its task.
    Task(TaskId),
    /// The digests of its Idempotency-Key and request: a repeated submission gets the first one's task,
    /// whatever its own id is.
    Key { key: Digest, request: Digest },
}

/// Each tenant's bytes in flight, with the number of concurrent requests that carry them.
#[derive(Debug, Default)]
pub(super) struct Intake(Mutex<BTreeMap<TenantId, BTreeMap<Incoming, u32>>>);

/// Quota reserved for incoming bytes. Drop it after their command is applied or refused.
#[derive(Debug)]
pub(super) struct Reservation {
    intake: Arc<Intake>,
    tenant: TenantId,
    incoming: Incoming,
}

// === impl SubmissionId ===

impl SubmissionId {
    pub(super) fn new(task: TaskId, idempotency: Option<Idempotency>) -> Self {
        match idempotency {
            Some(Idempotency { key, request }) => Self::Key { key, request },
            None => Self::Task(task),
        }
    }

    /// Whether the ledger has its task.
    fn is_in_ledger(&self, state: &State, tenant: &TenantId, now: Millis) -> bool {
        match *self {
            Self::Task(task) => state.task(&task).is_some(),
            Self::Key { key, request } => {
                let idempotency = Idempotency { key, request };
                matches!(state.task_of_key(tenant, &idempotency, now), Ok(Some(_)))
            }
        }
    }
}

// === impl Incoming ===

impl Incoming {
    /// Whether the ledger counts it already.
    fn is_in_ledger(&self, state: &State, tenant: &TenantId, now: Millis) -> bool {
        match self {
            Self::Component { component, .. } => state.plugin(component).is_some_and(|plugin| {
                let counted = matches!(plugin.state, PluginState::Inspecting | PluginState::Ready);
                counted && plugin.owners.contains_key(tenant)
            }),
            Self::Params { circuit, .. } => state
                .circuit(circuit)
                .is_some_and(|circuit| !matches!(circuit.state, CircuitState::Rejected(_))),
            Self::Input { submission, .. } => submission.is_in_ledger(state, tenant, now),
        }
    }

    fn add_to(&self, sum: &mut PendingUploads) {
        sum.tasks += 1;
        match self {
            Self::Component { bytes, .. } => {
                sum.plugins += 1;
                sum.component_bytes += bytes;
            }
            Self::Params { bytes, .. } => {
                sum.circuits += 1;
                sum.params_bytes += bytes;
            }
            Self::Input { bytes, .. } => sum.input_bytes += bytes,
        }
    }

    /// Applies the ledger's own quota rule.
    fn check(
        &self,
        state: &State,
        tenant: &TenantId,
        under_way: &PendingUploads,
        now: Millis,
    ) -> Result<(), Refusal> {
        match self {
            Self::Component { component, bytes } => state
                .check_plugin_room(tenant, component, *bytes, under_way, now)
                .map(drop),
            Self::Params { circuit, bytes } => state
                .check_circuit_room(tenant, circuit, *bytes, under_way, now)
                .map(drop),
            Self::Input { circuit, bytes, .. } => {
                state.check_submission(tenant, circuit, *bytes, under_way, now)
            }
        }
    }
}

// === impl Intake ===

impl Intake {
    /// Reserves quota for bytes if they fit together with the tenant's other bytes in flight.
    /// Concurrent requests with the same bytes count once.
    fn admit(
        self: &Arc<Self>,
        state: &State,
        tenant: &TenantId,
        incoming: Incoming,
        now: Millis,
    ) -> Result<Reservation, Refusal> {
        let mut all = self.0.lock();
        let own = all.entry(tenant.clone()).or_default();
        let others = || own.keys().filter(|other| **other != incoming);
        let check = |under_way| incoming.check(state, tenant, &under_way, now);
        let checked = check(sum(others())).or_else(|_| {
            // Another request may have stored the same bytes meanwhile. This one then gets the
            // existing record.
            if incoming.is_in_ledger(state, tenant, now) {
                return Ok(());
            }
            // Some bytes in flight may already count in the ledger. Look them up only now that the
            // first check has failed.
            let waiting = others().filter(|other| !other.is_in_ledger(state, tenant, now));
            check(sum(waiting))
        });
        if checked.is_ok() {
            *own.entry(incoming).or_default() += 1;
        } else if own.is_empty() {
            all.remove(tenant);
        }
        checked.map(|()| Reservation {
            intake: Arc::clone(self),
            tenant: tenant.clone(),
            incoming,
        })
    }
}

fn sum<'a>(incoming: impl Iterator<Item = &'a Incoming>) -> PendingUploads {
    incoming.fold(PendingUploads::default(), |mut sum, incoming| {
        incoming.add_to(&mut sum);
        sum
    })
}

// === impl Reservation ===

impl Drop for Reservation {
    fn drop(&mut self) {
        let mut all = self.intake.0.lock();
        let Some(own) = all.get_mut(&self.tenant) else {
            return;
        };
        if let Some(count) = own.get_mut(&self.incoming) {
            *count -= 1;
            if *count == 0 {
                own.remove(&self.incoming);
            }
        }
        // Remove idle tenants from the map.
        if own.is_empty() {
            all.remove(&self.tenant);
        }
    }
}

// === impl Desk ===

impl Desk {
    /// Reserves quota for a tenant's bytes, or refuses them before they reach a disk. Hold the
    /// reservation until the command is applied.
    pub(super) fn reserve(
        &self,
        tenant: &TenantId,
        incoming: Incoming,
    ) -> Result<Reservation, Problem> {
        let now = self.coordinator.now();
        let admitted = self
            .coordinator
            .read(|state| self.intake.admit(state, tenant, incoming, now));
        admitted.map_err(|refusal| refused(&refusal))
    }
}

#[cfg(test)]
mod tests {
    //! Quota checks include the tenant's other requests in flight.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::{PutTenant, RegisterPlugin};
    use aureole_ledger::{Command, Outcome, Quotas};

    use super::*;

    fn acme() -> TenantId {
        "acme".parse().unwrap()
    }

    /// A ledger in which acme has these quotas.
    fn state(quotas: Quotas) -> State {
        let mut state = State::default();
        let made = state.apply(&Command::from(PutTenant {
            tenant: acme(),
            weight: None,
            quotas: Some(quotas),
            suspended: None,
            actor: "test".to_owned(),
            now: 1,
        }));
        assert_eq!(made, Outcome::TenantPut { created: true });
        state
    }

    fn component(number: u8) -> Incoming {
        let component = Digest::of(&[number]);
        Incoming::Component {
            component,
            bytes: 600,
        }
    }

    #[test]
    fn requests_at_the_same_time_do_not_pass_a_quota_together() {
        let intake = Arc::new(Intake::default());
        let state = state(Quotas {
            stored_bytes: Some(1000),
            ..Quotas::default()
        });
        let (acme, other) = (acme(), TenantId::default());
        let [first, second] = [1, 2].map(component);
        let held = intake.admit(&state, &acme, first, 1).unwrap();
        let refused = intake.admit(&state, &acme, second, 1).unwrap_err();
        let expected = matches!(refused, Refusal::Quota { used: 600, .. });
        assert!(expected, "{refused}");
        let beside = intake.admit(&state, &other, second, 1).unwrap();
        // The same bytes twice are stored once.
        drop(intake.admit(&state, &acme, first, 1).unwrap());
        assert!(intake.admit(&state, &acme, second, 1).is_err());
        drop(held);
        drop(intake.admit(&state, &acme, second, 1).unwrap());
        drop(beside);
        assert!(intake.0.lock().is_empty());
    }

    #[test]
    fn pending_uploads_are_summed_by_their_kind() {
        let circuit = CircuitId::from_bytes([1; 16]);
        let input = |number| Incoming::Input {
            submission: SubmissionId::Task(TaskId::from_bytes([number; 16])),
            circuit,
            bytes: 100,
        };
        let all = [
            component(1),
            Incoming::Params { circuit, bytes: 30 },
            input(1),
            input(2),
        ];
        let expected = PendingUploads {
            tasks: 4,
            input_bytes: 200,
            plugins: 1,
            component_bytes: 600,
            circuits: 1,
            params_bytes: 30,
        };
        assert_eq!(sum(all.iter()), expected);
    }

    #[test]
    fn tries_of_a_submission_are_one_under_its_idempotency_key_and_several_without() {
        let circuit = CircuitId::from_bytes([1; 16]);
        let input = |task: u8, request: Option<u8>| {
            let idempotency = request.map(|request| Idempotency {
                key: Digest::of(b"key"),
                request: Digest::of(&[request]),
            });
            let submission = SubmissionId::new(TaskId::from_bytes([task; 16]), idempotency);
            Incoming::Input {
                submission,
                circuit,
                bytes: 100,
            }
        };
        assert_eq!(input(1, Some(1)), input(2, Some(1)));
        assert_ne!(input(1, Some(1)), input(1, Some(2)), "another request");
        assert_ne!(input(1, None), input(2, None));
    }

    #[test]
    fn an_upload_already_in_the_ledger_counts_once_against_the_quota() {
        let intake = Arc::new(Intake::default());
        let mut state = state(Quotas {
            live_tasks: Some(2),
            ..Quotas::default()
        });
        let held = intake.admit(&state, &acme(), component(1), 1).unwrap();
        let registered = state.apply(&Command::from(RegisterPlugin {
            component: Digest::of(&[1]),
            bytes: 600,
            task: TaskId::from_bytes([9; 16]),
            now: 1,
            tenant: acme(),
        }));
        assert!(matches!(registered, Outcome::PluginRegistered { .. }));
        let second = intake.admit(&state, &acme(), component(2), 1).unwrap();
        let third = intake.admit(&state, &acme(), component(3), 1).unwrap_err();
        assert!(matches!(third, Refusal::Quota { used: 2, .. }), "{third}");
        drop((held, second));
        assert!(intake.0.lock().is_empty());
    }
}
