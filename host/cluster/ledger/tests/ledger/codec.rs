//! Commands and states as bytes: exact, bounded, versioned, checked.

use std::any::type_name;

use aureole_ledger::commands::{
    CancelTask, ChangeWebhook, CompleteTask, FailAttempt, RaiseLevel, RecordAction, RenewLeases,
    SharedService,
};
use aureole_ledger::limits::{COMMAND_BYTES_MAX, RENEWALS_MAX};
use aureole_ledger::{
    Acceptance, AttemptRef, AuditAction, CircuitState, Command, CommandError, Completion,
    DeliveryState, EventKind, Expiry, Failure, LEVEL, Outcome, PluginState, Priority, Problem,
    Role, Settlement, Stage, State, StateError, TaskKind, TaskState, TenantId, Visibility,
    WebhookChange, WebhookId, WorkerId,
};
use serde::de::DeserializeOwned;

use crate::kit::{Ledger, digest, facts, task_id, worker};

fn longest_worker() -> WorkerId {
    worker(&"w".repeat(64))
}

#[test]
fn a_command_decodes_to_itself() {
    let command = Ledger::new().circuit_command("component", "params", 1);
    let bytes = command.encode().unwrap();
    assert_eq!(Command::decode(&bytes), Ok(command));
}

#[test]
fn the_format_of_commands_does_not_change() {
    let command = Command::from(CancelTask {
        task: task_id(0xaa),
        now: 300,
    });
    let expected = [&[4, 8][..], &[0xaa; 16], &[0xac, 0x02]].concat();
    assert_eq!(command.encode().unwrap(), expected);
}

#[test]
fn the_format_of_acts_does_not_change() {
    let command = Command::from(RecordAction {
        act: AuditAction::MemberAdded {
            member: 4,
            address: "d:1".to_owned(),
        },
        actor: "op".to_owned(),
        at: 300,
    });
    let expected = [&[4, 33, 7, 4, 3][..], b"d:1", &[2], b"op", &[0xac, 0x02]].concat();
    assert_eq!(command.encode().unwrap(), expected);
}

#[test]
fn foreign_and_damaged_commands_are_refused() {
    let bytes = Ledger::new()
        .circuit_command("component", "params", 1)
        .encode()
        .unwrap();
    let mut newer = bytes.clone();
    newer[0] = 9;
    assert_eq!(
        Command::decode(&newer),
        Err(CommandError::Version { found: 9, known: 4 })
    );
    let mut older = bytes.clone();
    older[0] = 3;
    assert_eq!(
        Command::decode(&older),
        Err(CommandError::Version { found: 3, known: 4 }),
        "the fields of version 3 are others: it must never be read as this one"
    );
    older[0] = 3;
    assert!(matches!(
        Command::decode(&older),
        Err(CommandError::Version { found: 3, .. })
    ));
    let mut longer = bytes.clone();
    longer.push(0);
    for bad in [&[][..], &bytes[..bytes.len() - 1], &longer, &[4, 99]] {
        let error = Command::decode(bad).unwrap_err();
        assert!(matches!(error, CommandError::Malformed { .. }), "{error}");
    }
}

#[test]
fn a_priority_above_the_highest_is_no_command() {
    let (ledger, circuit) = Ledger::with_circuit();
    let mut bytes = ledger.submit_command(circuit, 1).encode().unwrap();
    // Behind the version, the command's number, and the ids of the task, the circuit and the input.
    let priority = &mut bytes[2 + 16 + 16 + 32];
    assert_eq!(*priority, Priority::DEFAULT.level());
    *priority = Priority::HIGHEST.level() + 1;
    let error = Command::decode(&bytes).unwrap_err();
    assert!(matches!(error, CommandError::Malformed { .. }), "{error}");
}

#[test]
fn the_largest_real_commands_fit() {
    let problem = Problem::new("c".repeat(99), "d".repeat(9999)).at("p".repeat(999));
    let timings = [
        Stage::Queue,
        Stage::Compile,
        Stage::Inspect,
        Stage::Keygen,
        Stage::Witness,
    ];
    let timings = timings.into_iter().map(|stage| (stage, u64::MAX)).collect();
    let fail = Command::from(FailAttempt {
        task: task_id(1),
        attempt: u32::MAX,
        worker: longest_worker(),
        problem,
        retryable: true,
        now: u64::MAX,
    });
    let complete = Command::from(CompleteTask {
        task: task_id(1),
        attempt: u32::MAX,
        worker: longest_worker(),
        completion: Completion::PluginInspected {
            name: "n".repeat(63),
            version: "v".repeat(64),
            description: digest("description"),
            default_params: Some(digest("params")),
            default_circuit: Some(facts("a")),
        },
        timings,
        now: u64::MAX,
        peak_memory_bytes: Some(u64::MAX),
        acceptance: Acceptance::none(),
    });
    let leases = vec![
        AttemptRef {
            task: task_id(1),
            attempt: u32::MAX
        };
        RENEWALS_MAX
    ];
    let renew = Command::from(RenewLeases {
        worker: longest_worker(),
        leases,
        expires_at: u64::MAX,
        now: u64::MAX,
    });
    for command in [fail, complete, renew] {
        let bytes = command.encode().unwrap();
        assert!(
            bytes.len() <= 2048,
            "{}: {} bytes",
            command.name(),
            bytes.len()
        );
    }
}

#[test]
fn a_command_over_four_kib_is_refused() {
    let completion = Completion::PluginInspected {
        name: "n".repeat(COMMAND_BYTES_MAX),
        version: String::new(),
        description: digest("description"),
        default_params: None,
        default_circuit: None,
    };
    let attempt = AttemptRef {
        task: task_id(1),
        attempt: 1,
    };
    let command = Ledger::new().complete_command(attempt, "w", completion);
    let error = command.encode().unwrap_err();
    assert!(
        matches!(error, CommandError::TooLarge { max: 4096, .. }),
        "{error}"
    );
}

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
        assert_eq!(command.encode().unwrap(), bytes);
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
        6_u16, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24,
    ]) {
        let _ = ledger.apply(&RaiseLevel { level }.into());
        let bytes = ledger.state.encode().unwrap();
        assert_eq!(bytes[8..10], version.to_be_bytes());
        let named = aureole_ledger::Digest::of(&bytes[42..]);
        assert_eq!(ledger.state.digest().unwrap(), named);
        assert_eq!(State::decode(&bytes).unwrap(), ledger.state);
    }
}

#[test]
fn a_state_with_facts_above_its_level_is_not_written() {
    let mut state = State::new();
    let _ = state.apply(&RaiseLevel { level: 13 }.into());
    let erase = aureole_ledger::commands::EraseTask {
        task: task_id(1),
        tenant: TenantId::default(),
        now: 300,
    };
    let _ = state.apply(&erase.into());
    let error = state.encode().unwrap_err();
    assert!(error.to_string().contains("level 13 cannot"), "{error}");
}

const LEVELS: usize = LEVEL as usize + 1;

/// Checks how many variants an enum has, told for each level from 0 on. The number of one that is there is
/// a value or one that is cut short; another number is refused.
fn has_variants<T: DeserializeOwned>(by_level: [usize; LEVELS]) {
    let is_known = |number: &u8| {
        let read = postcard::from_bytes::<T>(&[*number]);
        !matches!(read, Err(postcard::DeserializerError::Custom(_)))
    };
    let found = (0..127).take_while(is_known).count();
    let name = type_name::<T>();
    assert_eq!(
        Some(&found),
        by_level.last(),
        "{name}: see the new one's level"
    );
}

/// When you add a variant, increase the last number, or raise `LEVEL` if that level is already
/// released. A command whose meaning depends on a variant inside it has that variant's level: see
/// `Command::level`.
#[test]
fn the_number_of_enum_variants_is_pinned_for_each_level() {
    has_variants::<Command>([
        34, 36, 36, 37, 38, 40, 41, 43, 44, 46, 49, 49, 50, 53, 57, 61, 61, 61,
    ]);
    has_variants::<AuditAction>([
        12, 13, 13, 13, 13, 13, 13, 13, 13, 13, 14, 14, 15, 17, 17, 21, 21, 22,
    ]);
    has_variants::<Completion>([3; LEVELS]);
    has_variants::<Expiry>([3; LEVELS]);
    has_variants::<Failure>([9; LEVELS]);
    has_variants::<Role>([4; LEVELS]);
    has_variants::<Settlement>([2; LEVELS]);
    has_variants::<Stage>(std::array::from_fn(|level| if level < 16 { 8 } else { 9 }));
    has_variants::<Visibility>([3; LEVELS]);
    has_variants::<WebhookChange>([0, 0, 0, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3]);
    has_variants::<SharedService>([0, 0, 0, 0, 0, 0, 0, 0, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2]);
    has_variants::<aureole_ledger::Naming>([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 3, 3, 3, 3, 3, 3, 3]);
    has_variants::<aureole_ledger::Revoked>([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 2, 2, 2, 2, 2]);
    has_variants::<aureole_ledger::CertificateOrigin>([
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 3, 3, 3, 3, 3,
    ]);
    has_variants::<aureole_ledger::commands::AuditedChange>([
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 4, 4,
    ]);
    // Bits of a webhook's set.
    has_variants::<EventKind>([3; LEVELS]);
}

/// Members of an earlier build make none of a new one, and their facts would be others.
#[test]
fn each_level_has_its_facts() {
    has_variants::<CircuitState>([3; LEVELS]);
    has_variants::<DeliveryState>([2; LEVELS]);
    has_variants::<PluginState>([4; LEVELS]);
    has_variants::<TaskKind>([3; LEVELS]);
    has_variants::<TaskState>([5; LEVELS]);
}

#[test]
fn a_command_reports_the_level_that_it_needs() {
    let ledger = Ledger::new();
    let command = ledger.circuit_command("component", "params", 1);
    assert_eq!(command.level(), 0);
    assert_eq!(Command::from(RaiseLevel { level: 1 }).level(), 1);
    let record = |act| {
        Command::from(RecordAction {
            act,
            actor: "operator".to_owned(),
            at: 1,
        })
    };
    assert_eq!(record(AuditAction::MemberRemoved { member: 1 }).level(), 0);
    assert_eq!(
        record(AuditAction::ArchiveAccepted { mark: None }).level(),
        1
    );
    let change = Command::from(ChangeWebhook {
        webhook: WebhookId::from_bytes([1; 16]),
        tenant: TenantId::default(),
        change: WebhookChange::Disable,
        now: 1,
    });
    assert_eq!(change.level(), 3);
}

#[test]
fn a_cluster_above_this_builds_level_is_refused() {
    let (found, known) = (LEVEL + 1, LEVEL);
    let raise = Command::from(RaiseLevel { level: found });
    assert_eq!(
        Command::decode(&raise.encode().unwrap()),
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
    newer[9] = 25;
    assert_eq!(
        decode(&newer),
        StateError::Version {
            found: 25,
            known: 24
        }
    );
    assert!(decode(&newer).is_newer());
    newer[9] = 1;
    assert_eq!(
        decode(&newer),
        StateError::Version {
            found: 1,
            known: 24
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
        let digest = aureole_ledger::Digest::of(body);
        [&bytes[..10], digest.as_bytes(), body].concat()
    };
    for body in [&[0xff; 3][..], &[&bytes[42..], &[0]].concat()] {
        let error = State::decode(&with_body(body)).unwrap_err();
        assert!(matches!(error, StateError::Malformed { .. }), "{error}");
    }
}

#[test]
fn a_snapshot_holds_several_ceremonies_and_only_the_default_one_serves_earlier_builds() {
    use aureole_ledger::{CeremonyParams, Digest, commands::KeepCeremony};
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
