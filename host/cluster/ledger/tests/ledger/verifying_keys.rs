//! Keys: published under names, rotated with overlap, revoked for good.

use aureole_ledger::commands::{PublishVerifyingKey, RaiseLevel, RevokeVerifyingKey};
use aureole_ledger::limits::{REASON_BYTES_MAX, VERIFYING_KEY_NAMES_OF_TENANT_MAX};
use aureole_ledger::{
    CircuitId, Command, Completion, Outcome, Refusal, State, TaskPhase, TenantId, codes,
};

use crate::kit::{Ledger, digest, facts, proved, task_id};

fn publish(name: &str, circuit: CircuitId, tenant: &str) -> Command {
    Command::from(PublishVerifyingKey {
        name: name.to_owned(),
        circuit,
        tenant: TenantId::new(tenant).unwrap(),
        now: 1,
    })
}

fn revoke(key: &str) -> Command {
    Command::from(RevokeVerifyingKey {
        key: facts(key).key_digest,
        reason: "the circuit is under-constrained".to_owned(),
        actor: "operator".to_owned(),
        now: 77,
    })
}

fn published(version: u32, created: bool) -> Outcome {
    Outcome::VerifyingKeyPublished { version, created }
}

/// Two ready circuits of one plugin with different keys.
fn with_two() -> (Ledger, CircuitId, CircuitId) {
    let (mut ledger, first) = Ledger::with_circuit();
    let command = ledger.circuit_command("component", "other", 202);
    let _ = ledger.apply(&command);
    let attempt = ledger.lease(202, "preparer");
    ledger.complete(attempt, "preparer", Completion::CircuitPrepared(facts("b")));
    let second = CircuitId::of(&digest("component"), &digest("other"));
    (ledger, first, second)
}

#[test]
fn a_rotation_keeps_the_keys_before_it() {
    let (mut ledger, first, second) = with_two();
    assert_eq!(
        ledger.apply(&publish("votes", first, "a")),
        published(1, true)
    );
    assert_eq!(
        ledger.apply(&publish("votes", first, "a")),
        published(1, false)
    );
    assert_eq!(
        ledger.apply(&publish("votes", second, "a")),
        published(2, true)
    );
    let tenant = TenantId::new("a").unwrap();
    let name = ledger.state.verifying_key_named(&tenant, "votes");
    let name = name.unwrap();
    let versions: Vec<_> = name
        .versions
        .iter()
        .map(|v| (v.version, v.circuit))
        .collect();
    assert_eq!(versions, [(1, first), (2, second)]);
    assert_eq!(name.versions[1].key, facts("b").key_digest);
    assert_eq!(ledger.state.verifying_keys().count(), 1);
    // Back again is a rotation too.
    assert_eq!(
        ledger.apply(&publish("votes", first, "a")),
        published(3, true)
    );
}

#[test]
fn key_names_and_their_quota_are_per_tenant() {
    let (mut ledger, first, second) = with_two();
    let _ = ledger.apply(&publish("votes", first, "a"));
    let _ = ledger.apply(&publish("votes", second, "a"));
    // Nothing tells b that the name is a's.
    let own = ledger.apply(&publish("votes", first, "b"));
    assert_eq!(own, published(1, true));
    for number in 1..VERIFYING_KEY_NAMES_OF_TENANT_MAX {
        let outcome = ledger.apply(&publish(&format!("n{number}"), first, "a"));
        assert_eq!(outcome, published(1, true));
    }
    let more = ledger.refusal(&publish("more", first, "a"));
    assert_eq!(more.code().code, "quota.verifying_keys", "{more}");
    // What is there goes on being rotated, and others have their own room.
    let rotated = ledger.apply(&publish("votes", first, "a"));
    assert_eq!(rotated, published(3, true));
    let others = ledger.apply(&publish("more", first, "b"));
    assert_eq!(others, published(1, true));
    let copy = State::decode(&ledger.state.encode().unwrap()).unwrap();
    assert_eq!(copy, ledger.state);
}

#[test]
fn publishing_needs_a_valid_name_and_a_ready_circuit_with_an_unrevoked_key() {
    let (mut ledger, first, _) = with_two();
    for bad in ["", "Votes", "../x"] {
        let refusal = ledger.refusal(&publish(bad, first, "a"));
        assert_eq!(refusal.code().code, "verifying_key.name", "{bad:?}");
    }
    let unknown = CircuitId::from_bytes([9; 16]);
    let refusal = ledger.refusal(&publish("votes", unknown, "a"));
    assert_eq!(refusal, Refusal::UnknownCircuit(unknown));
    let command = ledger.circuit_command("component", "third", 203);
    let _ = ledger.apply(&command);
    let preparing = CircuitId::of(&digest("component"), &digest("third"));
    let refusal = ledger.refusal(&publish("votes", preparing, "a"));
    assert_eq!(refusal, Refusal::CircuitPreparing(preparing));
    let attempt = ledger.lease(203, "preparer");
    let _ = ledger.fail(attempt, "preparer", "limits.cost", false);
    let refusal = ledger.refusal(&publish("votes", preparing, "a"));
    assert_eq!(refusal.code().code, "circuit.rejected");
    let _ = ledger.apply(&revoke("a"));
    assert_eq!(
        ledger.refusal(&publish("votes", first, "a")).code(),
        codes::verifying_key::REVOKED
    );
}

#[test]
fn a_revoked_key_refuses_submissions_and_fails_what_waits_for_it() {
    let (mut ledger, first, second) = with_two();
    for (task, circuit) in [(1, first), (2, first), (3, second), (4, first)] {
        let command = ledger.submit_command(circuit, task);
        let _ = ledger.apply(&command);
    }
    let running = ledger.lease(1, "w");
    let done = ledger.lease(4, "w");
    ledger.complete(done, "w", proved("proof"));
    let outcome = ledger.apply(&revoke("a"));
    let stop = vec![running];
    assert_eq!(outcome, Outcome::VerifyingKeyRevoked { stop, failed: 2 });
    for (task, phase) in [
        (1, TaskPhase::Failed),
        (2, TaskPhase::Failed),
        (3, TaskPhase::Queued),
        (4, TaskPhase::Done),
    ] {
        assert_eq!(ledger.task(task_id(task)).phase(), phase, "task {task}");
    }
    let problem = ledger.task(task_id(2)).problem().unwrap().clone();
    assert_eq!(problem.code, codes::verifying_key::REVOKED);
    assert!(
        problem.detail.contains("under-constrained"),
        "{}",
        problem.detail
    );
    let submit = ledger.submit_command(first, 5);
    let refusal = ledger.refusal(&submit);
    assert!(
        matches!(refusal, Refusal::VerifyingKeyRevoked { at: 77, .. }),
        "{refusal}"
    );
    let late = ledger.complete_command(running, "w", proved("late"));
    assert!(matches!(
        ledger.refusal(&late),
        Refusal::TaskFinished { .. }
    ));
}

#[test]
fn a_revocation_stays_as_it_was_made() {
    let (mut ledger, ..) = with_two();
    let _ = ledger.apply(&revoke("a"));
    let again = Command::from(RevokeVerifyingKey {
        key: facts("a").key_digest,
        reason: "another reason".to_owned(),
        actor: "operator".to_owned(),
        now: 99,
    });
    let nothing = Outcome::VerifyingKeyRevoked {
        stop: vec![],
        failed: 0,
    };
    assert_eq!(ledger.apply(&again), nothing);
    let revocation = ledger.state.revocation(&facts("a").key_digest).unwrap();
    assert_eq!(
        (revocation.at, revocation.reason.contains("under")),
        (77, true)
    );
    assert_eq!(ledger.state.revocations().count(), 1);
    assert_eq!(
        ledger.refusal(&revoke("z")).code().code,
        "verifying_key.unknown"
    );
    let long = Command::from(RevokeVerifyingKey {
        key: facts("b").key_digest,
        reason: "x".repeat(REASON_BYTES_MAX + 1),
        actor: "operator".to_owned(),
        now: 1,
    });
    assert_eq!(ledger.refusal(&long).code().code, "limits.ledger");
}

#[test]
fn a_circuit_prepared_with_a_revoked_key_fails_its_waiting_tasks() {
    let (mut ledger, ..) = with_two();
    let _ = ledger.apply(&revoke("a"));
    let command = ledger.circuit_command("component", "third", 203);
    let _ = ledger.apply(&command);
    let third = CircuitId::of(&digest("component"), &digest("third"));
    let command = ledger.submit_command(third, 1);
    let _ = ledger.apply(&command);
    let attempt = ledger.lease(203, "preparer");
    ledger.complete(attempt, "preparer", Completion::CircuitPrepared(facts("a")));
    let problem = ledger.task(task_id(1)).problem().unwrap().clone();
    assert_eq!(problem.code, codes::verifying_key::REVOKED);
}

#[test]
fn from_level_14_a_key_can_be_revoked_before_its_circuit_is_ready() {
    let (mut ledger, _) = Ledger::with_circuit();
    let command = ledger.circuit_command("component", "other", 202);
    let _ = ledger.apply(&command);
    let twin = CircuitId::of(&digest("component"), &digest("other"));
    let command = ledger.submit_command(twin, 1);
    let _ = ledger.apply(&command);
    let attempt = ledger.lease(202, "preparer");
    let _ = ledger.apply(&RaiseLevel { level: 13 }.into());
    assert_eq!(
        ledger.refusal(&revoke("b")).code().code,
        "verifying_key.unknown"
    );
    let _ = ledger.apply(&RaiseLevel { level: 14 }.into());
    let _ = ledger.apply(&revoke("b"));
    ledger.complete(attempt, "preparer", Completion::CircuitPrepared(facts("b")));
    let problem = ledger.task(task_id(1)).problem().unwrap();
    assert_eq!(problem.code, codes::verifying_key::REVOKED);
}
