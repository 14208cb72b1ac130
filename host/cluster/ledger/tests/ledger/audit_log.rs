//! The audit log: which entries are kept, for how long, and which go to the
//! archive.

use aureole_ledger::commands::{
    ArchiveEntries, MarkArchive, PutTenant, RecordAction, RevokeVerifyingKey, TrustWorker,
};
use aureole_ledger::limits::{AUDIT_KEPT, AUDIT_WAITING_MAX, SUBJECT_BYTES_MAX};
use aureole_ledger::{
    ArchiveId, ArchiveMark, AuditAction, Command, Outcome, Quotas, Refusal, State, TenantId, codes,
};

use crate::kit::{Ledger, facts, worker};

/// Changes a tenant so often, each time to something else.
fn act(ledger: &mut Ledger, times: usize) {
    for _ in 0..times {
        ledger.now += 1;
        let quotas = Quotas {
            live_tasks: Some(ledger.now),
            ..Quotas::default()
        };
        let command = Command::from(PutTenant {
            tenant: TenantId::new("acme").unwrap(),
            weight: None,
            quotas: Some(quotas),
            suspended: None,
            actor: "operator".to_owned(),
            now: ledger.now,
        });
        assert!(matches!(ledger.apply(&command), Outcome::TenantPut { .. }));
    }
}

fn numbers(ledger: &Ledger) -> Vec<u64> {
    ledger.state.audit().map(|entry| entry.number).collect()
}

fn waiting(ledger: &Ledger) -> usize {
    ledger.state.unarchived_entries().count()
}

fn archive(ledger: &mut Ledger, through: u64) {
    let outcome = ledger.apply(&ArchiveEntries { through }.into());
    assert_eq!(outcome, Outcome::EntriesArchived);
}

#[test]
fn an_act_is_kept_until_the_archive_has_it() {
    let mut ledger = Ledger::new();
    act(&mut ledger, AUDIT_KEPT + 3);
    let all = numbers(&ledger);
    assert_eq!((all.len(), all[0]), (AUDIT_KEPT + 3, 503));
    let newest = ledger.state.audit().next().unwrap();
    assert!(matches!(newest.act, AuditAction::TenantPut { .. }));
    assert_eq!(newest.actor, "operator");
    let first = ledger.state.unarchived_entries().next().unwrap();
    assert_eq!(first.number, 1);
    archive(&mut ledger, 2);
    let all = numbers(&ledger);
    assert_eq!((all.len(), all.last()), (AUDIT_KEPT + 1, Some(&3)));
    // What the archive has may be said twice, and too much.
    archive(&mut ledger, 1);
    archive(&mut ledger, 9_999);
    assert_eq!((waiting(&ledger), numbers(&ledger).len()), (0, AUDIT_KEPT));
    act(&mut ledger, 1);
    assert_eq!((waiting(&ledger), numbers(&ledger)[0]), (1, 504));
    assert_eq!(numbers(&ledger).len(), AUDIT_KEPT, "an archived one went");
}

#[test]
fn without_an_archive_the_oldest_acts_are_forgotten_at_a_bound() {
    let mut ledger = Ledger::new();
    act(&mut ledger, AUDIT_WAITING_MAX + 2);
    let all = numbers(&ledger);
    assert_eq!((all.len(), all.last()), (AUDIT_WAITING_MAX, Some(&3)));
    let copy = State::decode(&ledger.state.encode().unwrap()).unwrap();
    assert_eq!(copy.unarchived_entries().count(), AUDIT_WAITING_MAX);
}

#[test]
fn revoking_a_key_and_trusting_a_worker_are_audited_once() {
    let mut ledger = Ledger::with_proof();
    let attempt = ledger.lease(1, "liar");
    let _ = ledger.fail(attempt, "liar", codes::proof::INVALID.code, true);
    let trust = Command::from(TrustWorker {
        worker: worker("liar"),
        actor: "operator".to_owned(),
        now: ledger.now,
    });
    let key = facts("a").key_digest;
    let revoke = Command::from(RevokeVerifyingKey {
        key,
        reason: "a fault".to_owned(),
        actor: "another".to_owned(),
        now: ledger.now + 1,
    });
    for command in [&trust, &trust, &revoke, &revoke] {
        let outcome = ledger.apply(command);
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
    }
    let acts = ledger.state.audit();
    let acts: Vec<_> = acts.map(|act| (&*act.actor, act.at, &act.act)).collect();
    let worker = worker("liar");
    assert_eq!(
        acts,
        [
            (
                "another",
                ledger.now + 1,
                &AuditAction::VerifyingKeyRevoked { key }
            ),
            (
                "operator",
                ledger.now,
                &AuditAction::WorkerTrusted { worker }
            ),
        ]
    );
}

#[test]
fn a_repeated_audit_entry_is_recorded_once() {
    let mut ledger = Ledger::new();
    let tell = |at, member| {
        Command::from(RecordAction {
            act: AuditAction::MemberRemoved { member },
            actor: "aureole://c1/admin/alice".to_owned(),
            at,
        })
    };
    let time = ledger.state.time();
    // The last two are others: what is done again is told again.
    for command in [
        tell(9_000, 2),
        tell(9_000, 2),
        tell(9_001, 2),
        tell(9_001, 3),
    ] {
        assert_eq!(ledger.apply(&command), Outcome::ActionRecorded);
    }
    let copy = State::decode(&ledger.state.encode().unwrap()).unwrap();
    let acts = copy.audit().map(|entry| (entry.at, &entry.act));
    let removed = |member| AuditAction::MemberRemoved { member };
    assert_eq!(
        acts.collect::<Vec<_>>(),
        [
            (9_001, &removed(3)),
            (9_001, &removed(2)),
            (9_000, &removed(2))
        ]
    );
    assert!(
        copy.audit()
            .all(|entry| entry.tenant == TenantId::default())
    );
    assert_eq!(
        copy.time(),
        time,
        "another member's clock is not the ledger's"
    );
}

#[test]
fn an_audit_entry_with_an_overlong_address_or_name_is_refused() {
    let mut ledger = Ledger::new();
    let long = "a".repeat(SUBJECT_BYTES_MAX + 1);
    let added = AuditAction::MemberAdded {
        member: 4,
        address: long.clone(),
    };
    for act in [added, AuditAction::CertificateSigned { name: long }] {
        let command = Command::from(RecordAction {
            act,
            actor: "operator".to_owned(),
            at: 1,
        });
        let refusal = ledger.refusal(&command);
        assert!(matches!(refusal, Refusal::Limit { .. }), "{refusal}");
    }
    assert_eq!(ledger.state.audit().count(), 0);
}

#[test]
fn history_is_in_the_first_archive_until_an_operator_accepts_another() {
    let mark = |archive, through| ArchiveMark {
        archive: ArchiveId::from_bytes([archive; 16]),
        through,
    };
    let mut ledger = Ledger::new();
    assert_eq!(ledger.state.archive(), None);
    for (told, noted, known) in [
        (mark(1, 3), true, mark(1, 3)),
        (mark(1, 5), true, mark(1, 5)),
        // Said late, and by a member that has another database.
        (mark(1, 4), true, mark(1, 5)),
        (mark(2, 9), false, mark(1, 5)),
    ] {
        let outcome = ledger.apply(&MarkArchive { mark: told }.into());
        assert_eq!(outcome, Outcome::ArchiveMarked { noted });
        assert_eq!(ledger.state.archive(), Some(known));
    }
    let accept = |mark, at| {
        Command::from(RecordAction {
            act: AuditAction::ArchiveAccepted { mark },
            actor: "operator".to_owned(),
            at,
        })
    };
    let accepted = accept(Some(mark(2, 0)), 1);
    assert_eq!(ledger.apply(&accepted), Outcome::ActionRecorded);
    let _ = ledger.apply(&MarkArchive { mark: mark(2, 1) }.into());
    // Told again, it does not take the mark back.
    assert_eq!(ledger.apply(&accepted), Outcome::ActionRecorded);
    let copy = State::decode(&ledger.state.encode().unwrap()).unwrap();
    assert_eq!(copy.archive(), Some(mark(2, 1)));
    assert_eq!(copy.audit().count(), 1);
    assert_eq!(ledger.apply(&accept(None, 2)), Outcome::ActionRecorded);
    assert_eq!(ledger.state.archive(), None);
}
