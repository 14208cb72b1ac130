//! Revoked certificates and tokens: whom they cover, and what becomes of their workers' tasks.

use aureole_ledger::commands::{
    DismissMember, NoteMember, NoteReplaced, NoteWorker, RaiseLevel, RecordAction,
};
use aureole_ledger::limits::{NOTED_WORKERS_MAX, SIGNING_SKEW_MS};
use aureole_ledger::{
    AuditAction, CertificateFacts, CertificateId, CertificateOrigin, Command, Denylist, LEVEL,
    Refusal, Revoked, Seat, State, TokenId, codes,
};

use crate::kit::{Ledger, task_id, worker};

const TOKEN: TokenId = TokenId::from_bytes([7; 8]);

fn certificate(number: u8, origin: CertificateOrigin) -> CertificateFacts {
    CertificateFacts {
        id: CertificateId::from_bytes([number; 8]),
        name: "aureole://c/worker/w".to_owned(),
        origin,
        signed_at: 1_000,
        expires_at: 9_000,
        authority: CertificateId::from_bytes([0; 8]),
    }
}

impl Ledger {
    fn upgrade(&mut self) {
        let _ = self.apply(&RaiseLevel { level: LEVEL }.into());
    }

    fn joins(&mut self, name: &str, certificate: Option<&CertificateFacts>) {
        self.now += 1;
        let note = NoteWorker {
            worker: worker(name),
            certificate: certificate.cloned(),
            now: self.now,
        };
        let _ = self.apply(&note.into());
    }

    fn records(&mut self, act: AuditAction, actor: String) {
        let at = 1_000;
        let _ = self.apply(&RecordAction { act, actor, at }.into());
    }

    fn revokes(&mut self, what: Revoked) {
        let name = String::new();
        self.records(
            AuditAction::CertificateRevoked { what, name },
            "admin".to_owned(),
        );
    }
}

#[test]
fn a_revoked_workers_task_goes_to_another_without_a_strike_also_after_a_restart() {
    let mut ledger = Ledger::with_proof();
    ledger.upgrade();
    let stolen = certificate(1, CertificateOrigin::Operator);
    ledger.joins("copy", Some(&stolen));
    ledger.joins("other-name", Some(&stolen));
    ledger.joins("honest", Some(&certificate(2, CertificateOrigin::Operator)));
    ledger.lease(1, "copy");
    ledger.revokes(Revoked::Certificate(stolen.id));
    ledger.state = State::decode(&ledger.state.encode().unwrap()).unwrap();

    let task = ledger.task(task_id(1));
    let problem = task.attempts[0].problem.as_ref().unwrap();
    assert_eq!(
        (task.strikes, &*problem.code),
        (0, codes::task::HANDED_BACK.code)
    );
    assert_eq!(ledger.planned(&[("copy", 1), ("other-name", 1)]), []);
    assert_eq!(ledger.planned(&[("honest", 1)]), [task_id(1)]);
    let planned_before = ledger.lease_command(1, 2, "copy");
    let refusal = ledger.refusal(&planned_before);
    assert_eq!(refusal, Refusal::NotWaiting(task_id(1)));
}

#[test]
fn a_name_gets_tasks_again_with_a_new_certificate_or_inside_a_coordinator() {
    for next in [Some(certificate(2, CertificateOrigin::Operator)), None] {
        let mut ledger = Ledger::with_proof();
        ledger.upgrade();
        ledger.joins("w", Some(&certificate(1, CertificateOrigin::Token(TOKEN))));
        ledger.revokes(Revoked::Token(TOKEN));
        assert_eq!(ledger.planned(&[("w", 1)]), []);
        ledger.joins("w", next.as_ref());
        assert_eq!(ledger.planned(&[("w", 1)]), [task_id(1)]);
    }
}

#[test]
fn a_token_takes_along_the_certificates_that_it_gave_under_an_earlier_release() {
    let mut ledger = Ledger::new();
    let early = certificate(1, CertificateOrigin::Unstated);
    let name = early.name.clone();
    ledger.records(
        AuditAction::CertificateSigned { name },
        format!("join-token:{TOKEN}"),
    );
    ledger.upgrade();
    ledger.revokes(Revoked::Token(TOKEN));
    let revocation = |certificate| ledger.state.revocation_list().covering(&certificate);
    assert_eq!(revocation(early.clone()), Some(Revoked::Token(TOKEN)));
    // Both have the same name, but are not the token's.
    assert_eq!(
        revocation(certificate(2, CertificateOrigin::Operator)),
        None
    );
    let signed_at = 2 * SIGNING_SKEW_MS;
    assert_eq!(revocation(CertificateFacts { signed_at, ..early }), None);
}

#[test]
fn a_holder_of_ever_new_names_pushes_out_only_its_own() {
    let mut ledger = Ledger::new();
    ledger.upgrade();
    ledger.joins("honest", Some(&certificate(2, CertificateOrigin::Operator)));
    let stolen = certificate(1, CertificateOrigin::Operator);
    for number in 0..NOTED_WORKERS_MAX {
        ledger.joins(&format!("w{number}"), Some(&stolen));
    }
    let state = &ledger.state;
    assert_eq!(state.worker_certificates().count(), NOTED_WORKERS_MAX);
    assert!(state.certificate_of(&worker("honest")).is_some());
    assert!(state.certificate_of(&worker("w0")).is_none());
}

fn id(number: u8) -> CertificateId {
    CertificateId::from_bytes([number; 8])
}

fn shows(seat: Seat, number: u8, is_added: bool) -> Command {
    Command::from(NoteMember {
        seat,
        certificate: id(number),
        is_added,
        now: 1,
    })
}

fn leaves(seat: Seat) -> Command {
    DismissMember { seat, now: 1 }.into()
}

#[test]
fn a_removal_covers_replaced_certificates_spares_shared_ones_and_ends_only_for_the_added_one() {
    let mut ledger = Ledger::new();
    ledger.upgrade();
    let renewal = NoteReplaced {
        certificate: id(2),
        replaced: vec![id(1)],
    };
    let mut removed_after = |commands: &[Command]| {
        for command in commands {
            let _ = ledger.apply(command);
        }
        let state = State::decode(&ledger.state.encode().unwrap()).unwrap();
        Vec::from_iter((1..=3).filter(|it| state.denylist().is_removed(id(*it))))
    };
    let (first, second) = ((1, 10), (2, 20));
    let noted = [(first, 2), (first, 3), (second, 3)].map(|(seat, it)| shows(seat, it, false));
    assert!(removed_after(&noted).is_empty());
    assert_eq!(removed_after(&[renewal.into(), leaves(first)]), [1, 2]);
    assert_eq!(removed_after(&[shows(second, 2, false)]), [1, 2]);
    assert_eq!(
        removed_after(&[shows((1, 11), 2, true), leaves(first)]),
        [1]
    );
}

#[test]
fn a_stale_denylist_takes_nothing_back_and_a_damaged_one_is_refused() {
    let mut ledger = Ledger::new();
    ledger.upgrade();
    ledger.revokes(Revoked::Token(TOKEN));
    let story = [
        shows((1, 10), 1, false),
        leaves((1, 10)),
        shows((1, 11), 1, true),
    ];
    let [removed, added] =
        [2, 3].map(|steps| ledger.state.denylist_after(story.iter().take(steps)));
    let mut list = removed.clone();
    assert!(!list.merge(&Denylist::default()) && list.is_removed(id(1)));
    assert!(list.merge(&added) && !list.merge(&removed) && !list.is_removed(id(1)));
    assert!(list.denies(&certificate(2, CertificateOrigin::Token(TOKEN))));

    let bytes = list.encode();
    assert_eq!(Denylist::decode(&bytes), Some(list));
    for at in 0..bytes.len() {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1;
        assert_eq!(Denylist::decode(&damaged), None);
        assert_eq!(Denylist::decode(&bytes[..at]), None);
    }
}
