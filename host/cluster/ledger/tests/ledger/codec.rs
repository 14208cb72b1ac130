//! Commands as bytes: exact, bounded, versioned, checked.

use std::any::type_name;

use aureole_ledger::commands::{
    CancelTask, ChangeWebhook, CompleteTask, DeleteWebhook, EraseTask, FailAttempt, RaiseLevel,
    RecordAction, RenewLeases, SharedService, SubmitTask,
};
use aureole_ledger::limits::{COMMAND_BYTES_MAX, RENEWALS_MAX};
use aureole_ledger::{
    Acceptance, AttemptRef, AuditAction, CertificateOrigin, CircuitId, CircuitState, Command,
    CommandError, Completion, DeliveryState, Digest, EventKind, Expiry, Failure, Idempotency,
    LEVEL, Label, Naming, PluginState, Priority, Problem, Revoked, Role, SERVING_LEVEL, Settlement,
    Stage, TaskKind, TaskState, TenantId, Visibility, WebhookChange, WebhookId, WorkerId,
};

use crate::kit::{Ledger, digest, facts, proved, task_id, worker};

fn longest_worker() -> WorkerId {
    worker(&"w".repeat(64))
}

/// The last level of the positional encoding, and the first of the numbered one.
const POSITIONAL: u32 = 17;
const NUMBERED: u32 = 18;

/// A submission that uses every field.
fn full_submission() -> SubmitTask {
    SubmitTask {
        task: task_id(0xaa),
        circuit: CircuitId::from_bytes([0xbb; 16]),
        input: Digest::from_bytes([0xcc; 32]),
        priority: Priority::HIGHEST,
        idempotency: Some(Idempotency {
            key: Digest::from_bytes([0xdd; 32]),
            request: Digest::from_bytes([0xee; 32]),
        }),
        now: 300,
        tenant: TenantId::new("t").unwrap(),
        deadline: Some(301),
        input_bytes: 7,
        labels: vec![Label::new("a", "b")],
        submitter: Some([0xff; 16]),
    }
}

#[track_caller]
fn has_bytes(command: impl Into<Command>, level: u32, parts: &[&[u8]]) {
    let (command, bytes) = (command.into(), parts.concat());
    assert_eq!(command.encode(level).unwrap(), bytes);
    assert_eq!(Command::decode(&bytes), Ok(command));
}

#[test]
fn the_numbered_format_of_commands_does_not_change() {
    let submit: [&[u8]; _] = [
        &[5, 0x82, 2, 0xab],
        &[0, 0x50],
        &[0xaa; 16],
        &[1, 0x50],
        &[0xbb; 16],
        &[2, 0x58, 32],
        &[0xcc; 32],
        &[3, 9],
        &[4, 0xa2, 0, 0x58, 32],
        &[0xdd; 32],
        &[1, 0x58, 32],
        &[0xee; 32],
        &[5, 0x19, 1, 44],
        &[6, 0x61, b't'],
        &[7, 0x19, 1, 45],
        &[8, 7],
        &[9, 0x81, 0x63],
        b"a=b",
        &[10, 0x50],
        &[0xff; 16],
    ];
    has_bytes(full_submission(), NUMBERED, &submit);
}

#[test]
fn the_positional_format_of_commands_does_not_change() {
    let cancel = CancelTask {
        task: task_id(0xaa),
        now: 300,
    };
    has_bytes(cancel, POSITIONAL, &[&[4, 8], &[0xaa; 16], &[0xac, 0x02]]);
    let record = RecordAction {
        act: AuditAction::MemberAdded {
            member: 4,
            address: "d:1".to_owned(),
        },
        actor: "op".to_owned(),
        at: 300,
    };
    has_bytes(
        record,
        POSITIONAL,
        &[&[4, 33, 7, 4, 3], b"d:1", &[2], b"op", &[0xac, 0x02]],
    );
    let submit: [&[u8]; _] = [
        &[4, 57],
        &[0xaa; 16],
        &[0xbb; 16],
        &[0xcc; 32],
        &[9, 1],
        &[0xdd; 32],
        &[0xee; 32],
        &[0xac, 0x02, 1, b't', 1, 0xad, 0x02, 7, 1, 3],
        b"a=b",
        &[0xff; 16],
    ];
    has_bytes(full_submission(), POSITIONAL, &submit);
}

#[test]
fn a_field_with_its_default_takes_no_bytes_so_that_a_build_without_the_field_writes_the_same() {
    let plain = SubmitTask {
        labels: Vec::new(),
        submitter: None,
        ..full_submission()
    };
    let plain = Command::from(plain).encode(NUMBERED).unwrap();
    let mut full = Command::from(full_submission()).encode(NUMBERED).unwrap();
    // The map has two entries fewer, and ends before them.
    full[3] -= 2;
    assert_eq!(plain, full[..full.len() - 6 - 18]);
}

#[test]
fn a_command_with_an_unknown_field_is_refused_and_not_applied_without_it() {
    let mut bytes = Command::from(full_submission()).encode(NUMBERED).unwrap();
    bytes[3] += 1;
    bytes.extend([23, 1]);
    let error = Command::decode(&bytes).unwrap_err().to_string();
    assert!(error.contains("this build does not know"), "{error}");
}

#[test]
fn beside_a_member_of_the_last_release_a_command_loses_only_what_no_caller_asked_for() {
    let (webhook, tenant) = (WebhookId::from_bytes([1; 16]), TenantId::default());
    let (actor, now) = (Some("operator".to_owned()), 300);
    let (task, change) = (task_id(1), WebhookChange::Disable);
    let attempt = AttemptRef { task, attempt: 1 };
    let Command::CompleteTask(mut on_gpu) =
        Ledger::new().complete_command(attempt, "w", proved("proof"))
    else {
        unreachable!()
    };
    on_gpu.timings.insert(Stage::Gpu, 1);
    let commands: [Command; _] = [
        full_submission().into(),
        on_gpu.into(),
        EraseTask {
            task,
            tenant: tenant.clone(),
            now,
            actor: actor.clone(),
        }
        .into(),
        ChangeWebhook {
            webhook,
            tenant: tenant.clone(),
            change,
            now,
            actor: actor.clone(),
        }
        .into(),
        DeleteWebhook {
            webhook,
            tenant,
            now,
            actor,
        }
        .into(),
    ];
    for command in commands {
        assert!(command.level() > SERVING_LEVEL, "{command:?}");
        assert_eq!(command.clone().for_level(command.level()), command);
        for level in SERVING_LEVEL..=LEVEL {
            let sent = command.clone().for_level(level);
            assert!(sent.level() <= level, "{sent:?}");
            assert_eq!(Command::decode(&sent.encode(level).unwrap()), Ok(sent));
        }
    }
    let labelled = SubmitTask {
        submitter: None,
        ..full_submission()
    };
    assert_eq!(
        Command::from(full_submission()).for_level(SERVING_LEVEL),
        labelled.into()
    );
}

#[test]
fn a_field_that_the_positional_encoding_lacks_is_refused_and_not_dropped() {
    let delete = Command::from(DeleteWebhook {
        webhook: WebhookId::from_bytes([1; 16]),
        tenant: TenantId::default(),
        now: 300,
        actor: None,
    });
    let error = delete.encode(POSITIONAL).unwrap_err().to_string();
    assert!(error.contains("level cannot store"), "{error}");
}

#[test]
fn foreign_and_damaged_commands_are_refused() {
    for level in [POSITIONAL, NUMBERED] {
        let bytes = Command::from(full_submission()).encode(level).unwrap();
        // Version 3 had other fields, and must never be read as a later one.
        for found in [3, 9] {
            let foreign = [&[found], &bytes[1..]].concat();
            assert_eq!(
                Command::decode(&foreign),
                Err(CommandError::Version { found, known: 5 })
            );
        }
        let longer = [&bytes[..], &[0]].concat();
        for bad in [&[][..], &bytes[..bytes.len() - 1], &longer, &[bytes[0], 99]] {
            let error = Command::decode(bad).unwrap_err();
            assert!(matches!(error, CommandError::Malformed { .. }), "{error}");
        }
    }
}

#[test]
fn a_priority_above_the_highest_is_no_command() {
    // It follows the ids of the task, the circuit and the input.
    for (level, place) in [
        (POSITIONAL, 2 + 16 + 16 + 32),
        (NUMBERED, 4 + 18 + 18 + 35 + 1),
    ] {
        let mut bytes = Command::from(full_submission()).encode(level).unwrap();
        assert_eq!(bytes[place], Priority::HIGHEST.level());
        bytes[place] += 1;
        let error = Command::decode(&bytes).unwrap_err();
        assert!(matches!(error, CommandError::Malformed { .. }), "{error}");
    }
}

#[test]
fn the_largest_real_commands_fit() {
    let problem = Problem::named("c".repeat(99), "d".repeat(9999)).at("p".repeat(999));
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
        processor_ms: Some(u64::MAX),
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
        processor_ms: Some(u64::MAX),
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
        let bytes = command.encode(LEVEL).unwrap();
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
    let error = command.encode(LEVEL).unwrap_err();
    assert!(
        matches!(error, CommandError::TooLarge { max: 4096, .. }),
        "{error}"
    );
}

/// Checks how many variants an enum has. A known number gives a value, or one that is cut short.
#[track_caller]
fn has_variants<T: for<'b> minicbor::Decode<'b, ()>>(count: u8) {
    let is_known = |number: &u8| {
        // An enum without data is only its number, and the others are an array that begins with it.
        let forms = [&[0x18, *number][..], &[0x82, 0x18, *number]];
        !forms
            .into_iter()
            .any(|form| minicbor::decode::<T>(form).is_err_and(|error| error.is_unknown_variant()))
    };
    let found = (0..u8::MAX).take_while(is_known).count();
    assert_eq!(found, usize::from(count), "{}", type_name::<T>());
}

/// A member of an earlier build stops at a new variant. So raise `LEVEL` for one if that level is released, and name the
/// level in `Command::level` or in the `apply` that makes the variant.
#[test]
fn the_variants_of_this_level_are_pinned() {
    assert_eq!(LEVEL, 18);
    has_variants::<Command>(50);
    has_variants::<AuditAction>(22);
    has_variants::<CertificateOrigin>(3);
    has_variants::<CircuitState>(3);
    has_variants::<Completion>(3);
    has_variants::<DeliveryState>(2);
    has_variants::<EventKind>(3);
    has_variants::<Expiry>(3);
    has_variants::<Failure>(9);
    has_variants::<Naming>(3);
    has_variants::<PluginState>(4);
    has_variants::<Revoked>(2);
    has_variants::<Role>(4);
    has_variants::<Settlement>(2);
    has_variants::<SharedService>(2);
    has_variants::<Stage>(9);
    has_variants::<TaskKind>(3);
    has_variants::<TaskState>(5);
    has_variants::<Visibility>(3);
    has_variants::<WebhookChange>(3);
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
        actor: None,
    });
    assert_eq!(change.level(), 3);
}
