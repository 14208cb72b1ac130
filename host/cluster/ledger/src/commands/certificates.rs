//! Revokes certificates and join tokens, and records which certificate each worker uses.

use std::collections::BTreeMap;

use minicbor::{Decode, Encode};

use super::{FailAttempt, Step, within};
use crate::limits::{
    CERTIFICATES_OF_WORKER_MAX, NOTED_WORKERS_MAX, REVOKED_MAX, SUBJECT_BYTES_MAX,
};
use crate::{
    AuditAction, CertificateFacts, CertificateId, Millis, Outcome, Problem, Refusal, Revoked,
    State, TokenId, WorkerId, codes,
};

/// Records the certificate with which a worker has joined. The worker chooses its name, so only this
/// record leads from a name to a certificate, and from a revoked certificate to its leases.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct NoteWorker {
    /// The worker.
    #[n(0)]
    pub worker: WorkerId,
    /// Its certificate; `None` inside a coordinator's process.
    #[n(1)]
    pub certificate: Option<CertificateFacts>,
    /// When the command was proposed.
    #[n(2)]
    pub now: Millis,
}

// === impl NoteWorker ===

impl NoteWorker {
    pub(super) fn apply(&self, state: &mut State) -> Step {
        let name = self.certificate.as_ref().map_or(0, |it| it.name.len());
        let max = SUBJECT_BYTES_MAX as u64;
        within("bytes of a certificate's name", name as u64, max)?;
        let workers = &state.facts().processes.certificates.workers;
        if workers.len() >= NOTED_WORKERS_MAX && !workers.contains_key(&self.worker) {
            state.forget_a_worker();
        }
        let workers = &mut state.facts_mut().processes.certificates.workers;
        let record = workers.entry(self.worker.clone()).or_default();
        record.is_local = self.certificate.is_none();
        record.noted_at = self.now;
        if let Some(certificate) = &self.certificate {
            record.used.retain(|it| it.id != certificate.id);
            if record.used.len() >= CERTIFICATES_OF_WORKER_MAX {
                record.used.remove(0);
            }
            record.used.push(certificate.clone());
        }
        // The revocation may have come between the worker's call and this command.
        state.take_back_from_revoked([self.worker.clone()], self.now);
        Ok(Outcome::WorkerNoted)
    }
}

// === impl State ===

impl State {
    /// Adds a revocation, and queues the tasks of the workers that it covers again.
    pub(super) fn revoke(&mut self, what: Revoked, at: Millis) -> Result<(), Refusal> {
        let revoked = &mut self.facts_mut().processes.certificates.revocations.revoked;
        let count = revoked.len() as u64 + u64::from(!revoked.contains(&what));
        within("revoked certificates and tokens", count, REVOKED_MAX)?;
        revoked.insert(what);
        let workers = Vec::from_iter(self.facts().processes.certificates.workers.keys().cloned());
        self.take_back_from_revoked(workers, at.max(self.time()));
        Ok(())
    }

    fn take_back_from_revoked(&mut self, workers: impl IntoIterator<Item = WorkerId>, now: Millis) {
        for worker in workers {
            if !self.is_shut_out(&worker) {
                continue;
            }
            let detail = format!("the certificate of worker {worker} was revoked");
            for attempt in Vec::from_iter(self.leases_of(&worker)) {
                let handed_back = FailAttempt {
                    task: attempt.task,
                    attempt: attempt.attempt,
                    worker: worker.clone(),
                    problem: Problem::new(codes::task::HANDED_BACK, detail.clone()),
                    retryable: true,
                    now,
                    processor_ms: None,
                };
                // Ending a circuit's preparation may already have ended this attempt.
                let _ended = handed_back.apply(self);
            }
        }
    }

    /// Forgets the oldest name of the certificate with the most names. So a holder that joins under ever new
    /// names pushes out only its own.
    fn forget_a_worker(&mut self) {
        let workers = &mut self.facts_mut().processes.certificates.workers;
        let mut names = BTreeMap::<Option<CertificateId>, Vec<_>>::new();
        for (worker, record) in workers.iter() {
            let of_certificate = names.entry(record.current().map(|it| it.id)).or_default();
            of_certificate.push((record.noted_at, worker));
        }
        let oldest = names.into_values().filter_map(|names| {
            let count = std::cmp::Reverse(names.len());
            Some((count, names.into_iter().min()?))
        });
        if let Some(worker) = oldest.min().map(|(_, (_, worker))| worker.clone()) {
            workers.remove(&worker);
        }
    }

    /// Copies from the audit log which tokens got certificates so far, because the audit log forgets old acts.
    pub(super) fn find_early_tokens(&mut self) {
        let facts = self.facts_mut();
        for entry in facts.audit_log.newest() {
            let token = entry.actor.strip_prefix(TokenId::ACTOR);
            if let (AuditAction::CertificateSigned { name }, Some(Ok(token))) =
                (&entry.act, token.map(str::parse))
            {
                let signed = facts
                    .processes
                    .certificates
                    .revocations
                    .early_tokens
                    .entry(name.clone());
                signed.or_default().push((entry.at, token));
            }
        }
    }
}
