//! States as bytes: exact, versioned, checked, and small.

use aureole_ledger::commands::{EraseTask, ForgetTasks, LeaseTask, RaiseLevel, SubmitTask};
use aureole_ledger::{
    AttemptRef, Command, CommandError, Digest, LEVEL, Outcome, Stage, State, StateError, TenantId,
    Timings,
};

use crate::kit::{Ledger, idempotency, proved, task_id, wide_id};

#[test]
fn a_state_decodes_to_itself_and_plans_alike() {
    let mut ledger = Ledger::with_proof();
    let before = State::decode(&ledger.state.encode().unwrap()).unwrap();
    assert_eq!(before, ledger.state);
    assert_eq!(before.digest(), ledger.state.digest());
    let copy = Ledger {
        state: before,
        now: ledger.now,
    };
    assert_eq!(copy.plan(&[("w", 1)]), ledger.plan(&[("w", 1)]));
    ledger.lease(1, "w");
    assert_ne!(copy.state.digest(), ledger.state.digest());
}

/// Release 646502ce wrote both files: the commands of a node's log, each behind its length in two bytes, and the
/// node's snapshot after them.
#[test]
fn the_log_of_a_release_still_gives_its_snapshot() {
    let mut log = &include_bytes!("../golden/646502ce/log.bin")[..];
    let snapshot = &include_bytes!("../golden/646502ce/snapshot.bin")[..];
    let mut state = State::new();
    while let Some((length, rest)) = log.split_first_chunk::<2>() {
        let (bytes, rest) = rest.split_at(u16::from_be_bytes(*length).into());
        let command = Command::decode(bytes).unwrap();
        assert_eq!(command.encode(state.level()).unwrap(), bytes);
        let _ = state.apply(&command);
        log = rest;
    }
    assert_eq!(State::decode(snapshot).unwrap(), state);
    assert!(
        state.encode().unwrap() == snapshot,
        "it is written as it was"
    );
}

#[test]
fn the_state_is_encoded_in_the_format_of_the_clusters_level() {
    let mut ledger = Ledger::with_proof();
    for (level, version) in (0..=LEVEL).zip([
        6_u16, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25,
    ]) {
        let _ = ledger.apply(&RaiseLevel { level }.into());
        let bytes = ledger.state.encode().unwrap();
        assert_eq!(bytes[8..10], version.to_be_bytes());
        let named = Digest::of(&bytes[42..]);
        assert_eq!(ledger.state.digest().unwrap(), named);
        assert_eq!(State::decode(&bytes).unwrap(), ledger.state);
    }
}

#[test]
fn a_state_with_facts_above_its_level_is_not_written() {
    let mut state = State::new();
    let _ = state.apply(&RaiseLevel { level: 13 }.into());
    let erase = EraseTask {
        task: task_id(1),
        tenant: TenantId::default(),
        now: 300,
        actor: None,
    };
    let _ = state.apply(&erase.into());
    let error = state.encode().unwrap_err();
    assert!(error.to_string().contains("level 13 cannot"), "{error}");
}

#[test]
fn a_cluster_above_this_builds_level_is_refused() {
    let (found, known) = (LEVEL + 1, LEVEL);
    let raise = Command::from(RaiseLevel { level: found });
    assert_eq!(
        Command::decode(&raise.encode(LEVEL).unwrap()),
        Err(CommandError::Level { found, known })
    );
    let mut ledger = Ledger::new();
    let _ = ledger.apply(&raise);
    let lower = ledger.apply(&RaiseLevel { level: known }.into());
    assert_eq!(lower, Outcome::LevelRaised);
    assert_eq!(ledger.state.level(), found, "it never falls");
    // By its version: what came with the level may stand anywhere before it, and not be readable.
    let mut bytes = ledger.state.encode().unwrap();
    let error = State::decode(&bytes).unwrap_err();
    assert!(matches!(error, StateError::Version { .. }), "{error}");
    assert!(error.is_newer());
    bytes[9] -= 1;
    let error = State::decode(&bytes).unwrap_err();
    assert_eq!(error, StateError::Level { found, known });
    assert!(error.is_newer());
}

#[test]
fn a_foreign_or_damaged_state_is_refused() {
    let bytes = Ledger::with_proof().state.encode().unwrap();
    let decode = |bytes: &[u8]| State::decode(bytes).unwrap_err();
    assert_eq!(decode(&bytes[..20]), StateError::Header { bytes: 20 });
    let mut foreign = bytes.clone();
    foreign[0] ^= 1;
    assert!(matches!(decode(&foreign), StateError::Header { .. }));
    let mut newer = bytes.clone();
    newer[9] = 26;
    assert_eq!(
        decode(&newer),
        StateError::Version {
            found: 26,
            known: 25
        }
    );
    assert!(decode(&newer).is_newer());
    newer[9] = 1;
    assert_eq!(
        decode(&newer),
        StateError::Version {
            found: 1,
            known: 25
        }
    );
    assert!(!decode(&newer).is_newer());
    let last = bytes.len() - 1;
    for place in [12, 60, last] {
        let mut damaged = bytes.clone();
        damaged[place] ^= 0x10;
        assert!(
            matches!(decode(&damaged), StateError::Damaged { .. }),
            "at {place}"
        );
    }
    assert!(matches!(decode(&bytes[..last]), StateError::Damaged { .. }));
}

#[test]
fn a_state_with_the_right_digest_but_other_contents_is_refused() {
    let bytes = Ledger::with_proof().state.encode().unwrap();
    let with_body = |body: &[u8]| {
        let digest = Digest::of(body);
        [&bytes[..10], digest.as_bytes(), body].concat()
    };
    for body in [&[0xff; 3][..], &[&bytes[42..], &[0]].concat()] {
        let error = State::decode(&with_body(body)).unwrap_err();
        assert!(matches!(error, StateError::Malformed { .. }), "{error}");
    }
}

#[test]
fn a_snapshot_holds_several_ceremonies_and_only_the_default_one_serves_earlier_builds() {
    use aureole_ledger::{CeremonyParams, commands::KeepCeremony};
    let mut state = State::new();
    let _ = state.apply(&RaiseLevel { level: LEVEL }.into());
    let files = [("axiom-85", 20), ("hermez", 14), ("hermez", 16)];
    for (name, k) in files {
        let params = CeremonyParams {
            k,
            digest: Digest::of(&k.to_le_bytes()),
        };
        let _ = state.apply(
            &KeepCeremony {
                name: name.into(),
                params,
                now: 1,
            }
            .into(),
        );
    }
    let state = State::decode(&state.encode().unwrap()).unwrap();
    assert!(
        state
            .ceremonies()
            .map(|(name, it)| (name, it.k))
            .take(3)
            .eq(files)
    );
    assert_eq!(state.ceremony().unwrap().k, 16);
}

/// Returns the bytes of a snapshot with a thousand tasks, which are all queued, all done, or all forgotten.
fn sizes_with_many_tasks(level: u32) -> [usize; 3] {
    let (mut ledger, circuit) = Ledger::with_circuit();
    let _ = ledger.apply(&RaiseLevel { level }.into());
    // CBOR takes nine bytes for a real time, and postcard six.
    ledger.now = 1_800_000_000_000;
    let size = |ledger: &Ledger| ledger.state.encode().unwrap().len();
    let tasks = Vec::from_iter((0..1_000).map(wide_id));
    for &task in &tasks {
        let Command::SubmitTask(submit) = ledger.submit_command(circuit, 0) else {
            unreachable!()
        };
        let _ = ledger.apply(&Command::from(SubmitTask {
            task,
            // Every other caller sends a key.
            idempotency: (task.as_bytes().iter().fold(0, |sum, byte| sum ^ byte) % 2 == 0)
                .then(|| idempotency(&task.to_string(), "request")),
            submitter: Some([7; 16]),
            input_bytes: 500,
            ..submit
        }));
    }
    let queued = size(&ledger);
    for &task in &tasks {
        ledger.now += 1_000;
        let Command::LeaseTask(lease) = ledger.lease_command(0, 1, "worker-1") else {
            unreachable!()
        };
        let _ = ledger.apply(&LeaseTask { task, ..lease }.into());
        let attempt = AttemptRef { task, attempt: 1 };
        let Command::CompleteTask(mut done) =
            ledger.complete_command(attempt, "worker-1", proved(&task.to_string()))
        else {
            unreachable!()
        };
        done.timings = Timings::from(
            [Stage::Witness, Stage::Prove, Stage::Verify].map(|stage| (stage, 200_000)),
        );
        done.processor_ms = Some(600);
        assert!(matches!(
            ledger.apply(&done.into()),
            Outcome::Completed { .. }
        ));
    }
    let done = size(&ledger);
    let now = ledger.now;
    let _ = ledger.apply(&ForgetTasks { tasks, now }.into());
    [queued, done, size(&ledger)]
}

#[test]
fn field_numbers_make_a_snapshot_at_most_a_tenth_larger() {
    let (positional, numbered) = (sizes_with_many_tasks(17), sizes_with_many_tasks(LEVEL));
    eprintln!("positional: {positional:?}, numbered: {numbered:?}");
    for (before, now) in positional.into_iter().zip(numbered) {
        assert!(now * 10 <= before * 11, "{now} bytes for {before}");
    }
}
