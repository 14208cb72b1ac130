//! Circuits that nothing needs make room for new ones, and their bytes are bounded.

use aureole_ledger::commands::{
    LeaseTask, PublishVerifyingKey, RaiseLevel, RecordCircuitSize, RegisterCircuit, RegisterPlugin,
    RetirePlugin, RevokeVerifyingKey, SharePlugin, UseCircuit,
};
use aureole_ledger::limits::{
    CIRCUITS_MAX, CIRCUITS_OF_TENANT_MAX, EVICTABLE_BYTES_MAX, EVICTABLE_PARAMS_BYTES_MAX,
    FORGET_AHEAD_MS, FORGET_BYTES_PER_SECOND, PLUGINS_OF_TENANT_MAX, USE_INTERVAL_MS,
};
use aureole_ledger::{
    AttemptRef, CircuitId, Command, Completion, Digest, LEVEL, Outcome, PendingUploads, QuotaItem,
    Refusal, State, TaskId, TenantId, Visibility,
};

use crate::kit::{LEASE_MS, Ledger, digest, facts, proved, task_id, worker};

const MIB: u64 = 1 << 20;

fn at_level(level: u32) -> Ledger {
    let mut ledger = Ledger::with_plugin("component");
    let _ = ledger.apply(&RaiseLevel { level }.into());
    ledger
}

fn params(number: u64) -> Digest {
    digest(&number.to_string())
}

fn circuit(number: u64) -> CircuitId {
    CircuitId::of(&digest("component"), &params(number))
}

/// The task that prepares a numbered circuit.
fn preparation(number: u64) -> TaskId {
    TaskId::from_bytes((u128::from(number) | 1 << 64).to_be_bytes())
}

fn register(ledger: &Ledger, number: u64) -> RegisterCircuit {
    RegisterCircuit {
        plugin: digest("component"),
        params: params(number),
        task: preparation(number),
        now: ledger.now,
        tenant: TenantId::default(),
        params_bytes: 0,
    }
}

fn weighed(ledger: &Ledger, number: u64, params_bytes: u64) -> Command {
    Command::from(RegisterCircuit {
        params_bytes,
        ..register(ledger, number)
    })
}

#[track_caller]
fn accept(ledger: &mut Ledger, command: impl Into<Command>) {
    let outcome = ledger.apply(&command.into());
    assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
}

fn lease(ledger: &mut Ledger, task: TaskId) -> AttemptRef {
    let lease = LeaseTask {
        task,
        attempt: 1,
        worker: worker("w"),
        expires_at: ledger.now + LEASE_MS,
        now: ledger.now,
        threads: 1,
        memory_bytes: 0,
        speculative: false,
    };
    accept(ledger, lease);
    AttemptRef { task, attempt: 1 }
}

fn reject(ledger: &mut Ledger, task: TaskId) {
    let attempt = lease(ledger, task);
    ledger.fail(attempt, "w", "params.invalid", false);
}

fn prepare(ledger: &mut Ledger, number: u64) {
    let attempt = lease(ledger, preparation(number));
    let facts = facts(&number.to_string());
    ledger.complete(attempt, "w", Completion::CircuitPrepared(facts));
}

fn add_ready(ledger: &mut Ledger, number: u64) {
    ledger.now += 1;
    let command = register(ledger, number);
    accept(ledger, command);
    prepare(ledger, number);
}

fn add_junk(ledger: &mut Ledger, numbers: std::ops::Range<u64>) {
    for number in numbers {
        ledger.now += 1;
        let command = register(ledger, number);
        accept(ledger, command);
        reject(ledger, preparation(number));
    }
}

fn prove(ledger: &mut Ledger, number: u64, task: TaskId) {
    ledger.submit_as("default", circuit(number), task);
    let attempt = lease(ledger, task);
    ledger.complete(attempt, "w", proved(&task.to_string()));
}

fn known(ledger: &Ledger, numbers: std::ops::Range<u64>) -> Vec<u64> {
    let is_known = |number: &u64| ledger.state.circuit(&circuit(*number)).is_some();
    numbers.filter(is_known).collect()
}

/// Circuits 0 to 3 are needed: by a stored proof, a published key, a revoked key and a queued task.
fn add_needed(ledger: &mut Ledger) {
    (0..4).for_each(|number| add_ready(ledger, number));
    prove(ledger, 0, task_id(1));
    let publish = PublishVerifyingKey {
        name: "key".to_owned(),
        circuit: circuit(1),
        tenant: TenantId::default(),
        now: ledger.now,
    };
    accept(ledger, publish);
    let revoke = RevokeVerifyingKey {
        key: facts("2").key_digest,
        reason: "it is unsound".to_owned(),
        actor: "operator".to_owned(),
        now: ledger.now,
    };
    accept(ledger, revoke);
    ledger.submit_as("default", circuit(3), task_id(2));
}

#[test]
fn rejected_circuits_go_first_then_the_longest_idle_and_needed_ones_never() {
    let mut ledger = at_level(LEVEL);
    add_needed(&mut ledger);
    (4..7).for_each(|number| add_ready(&mut ledger, number));
    // A sealed proof is not stored, so it only makes its circuit recent.
    ledger.now += 1;
    prove(&mut ledger, 4, TaskId::sealed([3; 16]));
    add_junk(&mut ledger, 7..9);
    let most = CIRCUITS_OF_TENANT_MAX;
    for number in 9..most {
        let command = register(&ledger, number);
        accept(&mut ledger, command);
    }
    let mut copy = ledger.clone();
    copy.state = State::decode(&ledger.state.encode().unwrap()).unwrap();
    for (number, gone) in (most..).zip([7, 8, 5, 6, 4]) {
        let mut expected = known(&ledger, 0..9);
        expected.retain(|known| *known != gone);
        let command = register(&ledger, number);
        accept(&mut ledger, command.clone());
        accept(&mut copy, command);
        assert_eq!(known(&ledger, 0..9), expected);
    }
    assert!(copy.state == ledger.state, "a snapshot forgets alike");
    assert_eq!(known(&ledger, 0..9), [0, 1, 2, 3]);
    let more = register(&ledger, most + 5).into();
    assert_eq!(ledger.refusal(&more).code().code, "quota.circuits");
}

#[test]
fn a_tenant_that_junk_locked_out_has_room_again_when_the_level_rises() {
    let mut ledger = at_level(8);
    add_needed(&mut ledger);
    add_ready(&mut ledger, 4);
    let most = CIRCUITS_OF_TENANT_MAX;
    add_junk(&mut ledger, 5..most);
    let more = register(&ledger, most).into();
    assert_eq!(ledger.refusal(&more).code().code, "quota.circuits");
    ledger.state = State::decode(&ledger.state.encode().unwrap()).unwrap();
    accept(&mut ledger, RaiseLevel { level: LEVEL });
    assert_eq!(known(&ledger, 0..most).len() as u64, most);
    for number in most..2 * most - 4 {
        let command = register(&ledger, number);
        accept(&mut ledger, command);
    }
    assert_eq!(known(&ledger, 0..most), [0, 1, 2, 3]);
    let more = register(&ledger, 2 * most).into();
    assert_eq!(ledger.refusal(&more).code().code, "quota.circuits");
}

#[test]
fn a_flood_of_large_parameters_stores_a_bounded_amount_and_a_new_circuit_waits_seconds() {
    let mut ledger = at_level(LEVEL);
    add_ready(&mut ledger, 0);
    let (start, mut stored, mut wait_ms) = (ledger.now, 0, 0);
    for number in 1..=6_000 {
        ledger.now += 10;
        match ledger.apply(&weighed(&ledger, number, MIB)) {
            Outcome::Refused(Refusal::Quota { item, retry_ms, .. }) => {
                assert_eq!(item, QuotaItem::EvictableParams);
                wait_ms = wait_ms.max(retry_ms);
            }
            _ => {
                stored += MIB;
                reject(&mut ledger, preparation(number));
            }
        }
    }
    let forgotten = (ledger.now - start + FORGET_AHEAD_MS) / 1000 * FORGET_BYTES_PER_SECOND;
    let most = EVICTABLE_PARAMS_BYTES_MAX + forgotten + MIB;
    assert!((most - 2 * MIB..=most).contains(&stored), "{stored}");
    assert!((1..=4_000).contains(&wait_ms), "{wait_ms}");
    ledger.now += wait_ms;

    // Requests that are storing their parameters have taken the room.
    let pending = PendingUploads {
        params_bytes: 8 * MIB,
        ..PendingUploads::default()
    };
    let (tenant, id) = (TenantId::default(), circuit(7_000));
    let room = ledger
        .state
        .check_circuit_room(&tenant, &id, MIB, &pending, ledger.now);
    assert_eq!(room.unwrap_err().code().code, "quota.circuits");

    let command = weighed(&ledger, 7_000, MIB);
    accept(&mut ledger, command);
    assert_eq!(
        known(&ledger, 0..1),
        [0],
        "junk displaces no usable circuit"
    );
}

#[test]
fn prepared_circuits_count_with_their_size_and_queued_preparations_stop_at_twice_the_limit() {
    let mut ledger = at_level(LEVEL);
    let tenant = TenantId::default();
    for number in 0..5 {
        ledger.now += 1;
        let command = register(&ledger, number);
        accept(&mut ledger, command);
    }
    for (number, left) in [(0, 0..5), (1, 0..5), (2, 1..5), (3, 2..5)] {
        assert_eq!(
            ledger.state.check_preparation_room(&tenant, ledger.now),
            Ok(())
        );
        let weigh = RecordCircuitSize {
            circuit: circuit(number),
            bytes: EVICTABLE_BYTES_MAX / 2,
            now: ledger.now,
        };
        // A leader that missed the answer repeats it.
        accept(&mut ledger, weigh.clone());
        accept(&mut ledger, weigh);
        prepare(&mut ledger, number);
        assert_eq!(known(&ledger, 0..5), Vec::from_iter(left));
    }
    let room = ledger.state.check_preparation_room(&tenant, ledger.now);
    assert_eq!(room.unwrap_err().code().code, "quota.circuits");
    // A circuit with a stored proof no longer counts.
    prove(&mut ledger, 3, task_id(1));
    assert_eq!(
        ledger.state.check_preparation_room(&tenant, ledger.now),
        Ok(())
    );
}

#[test]
fn the_junk_of_ten_tenants_does_not_lock_out_an_eleventh() {
    let mut ledger = at_level(LEVEL);
    let share = SharePlugin {
        component: digest("component"),
        tenant: TenantId::default(),
        visibility: Visibility::Public,
        actor: "operator".to_owned(),
        now: ledger.now,
    };
    accept(&mut ledger, share);
    for number in 0..=CIRCUITS_MAX {
        let tenant = format!("tenant-{}", number / CIRCUITS_OF_TENANT_MAX);
        let command = RegisterCircuit {
            tenant: TenantId::new(tenant).unwrap(),
            ..register(&ledger, number)
        };
        accept(&mut ledger, command);
        if number % 1_000 == 0 {
            reject(&mut ledger, preparation(number));
        }
    }
    assert_eq!(ledger.state.circuits().count() as u64, CIRCUITS_MAX);
}

#[test]
fn a_retired_plugin_makes_room_with_its_circuits_unless_one_has_a_stored_proof() {
    for (level, is_proved, has_room) in [
        (LEVEL, false, true),
        (LEVEL, true, false),
        (8, false, false),
    ] {
        let mut ledger = at_level(level);
        add_ready(&mut ledger, 0);
        add_junk(&mut ledger, 1..2);
        if is_proved {
            prove(&mut ledger, 0, task_id(1));
        }
        let retire = RetirePlugin {
            component: digest("component"),
            now: ledger.now,
            tenant: None,
            actor: "operator".to_owned(),
        };
        accept(&mut ledger, retire);
        let upload = |number| RegisterPlugin {
            component: params(number),
            bytes: 1,
            task: preparation(number + 10),
            now: 1,
            tenant: TenantId::default(),
        };
        (1..PLUGINS_OF_TENANT_MAX).for_each(|number| accept(&mut ledger, upload(number)));
        let outcome = ledger.apply(&upload(PLUGINS_OF_TENANT_MAX).into());
        assert_eq!(!matches!(outcome, Outcome::Refused(_)), has_room);
        assert_eq!(known(&ledger, 0..2).is_empty(), has_room);
    }
}

#[test]
fn a_kept_circuit_stays_and_one_that_verified_goes_after_the_unused_ones() {
    let mut ledger = at_level(LEVEL);
    (0..4).for_each(|number| add_ready(&mut ledger, number));
    let used = |number, keep, now| UseCircuit {
        circuit: circuit(number),
        keep,
        now,
    };
    assert!(!used(1, false, ledger.now).is_needed(&ledger.state));
    ledger.now += USE_INTERVAL_MS;
    assert!(
        !used(3, false, ledger.now).is_needed(&ledger.state),
        "it goes last anyway"
    );
    for command in [used(0, true, ledger.now), used(1, false, ledger.now)] {
        assert!(command.is_needed(&ledger.state));
        accept(&mut ledger, command.clone());
        assert!(!command.is_needed(&ledger.state));
    }
    let most = CIRCUITS_OF_TENANT_MAX;
    for number in 4..most + 2 {
        let command = register(&ledger, number);
        accept(&mut ledger, command);
    }
    assert_eq!(known(&ledger, 0..4), [0, 1]);
    let command = register(&ledger, most + 2);
    accept(&mut ledger, command);
    let more = register(&ledger, most + 3).into();
    assert_eq!(ledger.refusal(&more).code().code, "quota.circuits");
    assert_eq!(known(&ledger, 0..4), [0]);
    let unprepared = used(4, true, ledger.now).into();
    assert_eq!(ledger.refusal(&unprepared).code().code, "circuit.unknown");
}
