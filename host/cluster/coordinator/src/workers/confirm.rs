//! Confirms a worker's circuit and key, so that no single worker can choose them.
//!
//! The leader repeats the work itself, unless the circuit is too large for that to be cheap. Then a second worker
//! repeats it, which must have another certificate: a worker chooses its own name, and a join token gives any number
//! of certificates.
//!
//! The first worker's attempt ends with a problem that names its key, so the scheduler gives the task to another
//! worker. The attempts are in the ledger, so a new leader goes on where the old one stopped.

use aureole_api::codes::task::KEY_UNCONFIRMED;
use aureole_consensus::ProposeError;
use aureole_ledger::codes;
use aureole_ledger::commands::OutgrowWorker;
use aureole_ledger::limits::CIRCUIT_REPORT_BYTES_MAX;
use aureole_ledger::{
    CertificateFacts, CircuitFacts, Completion, Digest, Outcome, Problem, State, TaskKind,
    has_second_worker,
};
use aureole_protocol::internal::v1;
use serde_json::{Value, json};

use super::complete::{Reported, missing};
use crate::inner::Inner;
use crate::wire;

/// Begins the detail of an attempt that made a key. Later builds read stored details, so the words must stay.
pub(super) const MADE_KEY: &str = "the worker made key";

/// Stands between a claim's result and its sender.
const SENT_BY: &str = ", sent by ";

/// After so many results, the leader no longer waits for the scheduler to reach a worker with another certificate.
const CLAIMS_MAX: usize = 8;

/// Where a result comes from.
#[derive(Clone, Debug)]
pub(super) enum Sender {
    /// The worker in the leader's own process.
    Local,
    /// Another process, with the certificate of its call. A cluster without TLS has none.
    Remote(Option<CertificateFacts>),
}

/// Whether a key needs the word of another worker.
pub(super) enum Confirmation {
    /// The leader has repeated the work, or two workers agree.
    Enough,
    Needed(Claim),
}

/// What one worker says of a circuit.
#[derive(PartialEq, Eq)]
pub(super) struct Claim {
    result: String,
    /// See [`holder`].
    holder: String,
}

/// Identifies all certificates that one stolen file gives: those of a join token, or those of one name.
fn holder(state: &State, certificate: &CertificateFacts) -> String {
    let token = state.revocation_list().token_of(certificate);
    let source = token.map_or_else(|| certificate.name.clone(), |token| token.to_string());
    // Tenants read the attempts of their tasks, and need not learn the operator's names.
    format!("{:.16}", Digest::of(source.as_bytes()).to_string())
}

// === impl Claim ===

impl Claim {
    fn new(facts: &CircuitFacts, report: &Value, holder: String) -> Self {
        // The API names a proof's public inputs by the report.
        let circuit = facts.circuit_digest.to_string();
        let rest = json!([circuit, facts.k, report["public_inputs"], report["inputs"]]);
        let rest = Digest::of(rest.to_string().as_bytes());
        let result = format!("{MADE_KEY} {} with report {rest}", facts.key_digest);
        Self { result, holder }
    }

    /// The detail of an attempt that ended for this reason.
    fn detail(&self, reason: &str) -> String {
        format!("{}{SENT_BY}{}: {reason}", self.result, self.holder)
    }

    fn read(problem: &Problem) -> Option<Self> {
        let (result, rest) = problem.detail.split_once(SENT_BY)?;
        let is_ours = codes::is_among(
            &problem.code,
            &[KEY_UNCONFIRMED, codes::circuit::KEY_MISMATCH],
        );
        (is_ours && result.starts_with(MADE_KEY)).then_some(Self {
            result: result.to_owned(),
            holder: rest.split_once(':')?.0.to_owned(),
        })
    }
}

// === impl Inner ===

impl Inner {
    /// Reads the report that a worker wrote about a circuit. A malformed one reads as null.
    pub(super) async fn circuit_report(&self, facts: &CircuitFacts) -> Result<Value, Problem> {
        let report = self.depot.get(&facts.report, CIRCUIT_REPORT_BYTES_MAX);
        let report = report.await.map_err(|error| missing("report", &error))?;
        Ok(serde_json::from_slice(&report).unwrap_or_default())
    }

    /// Confirms an inspection or a preparation.
    pub(super) async fn confirm(&self, reported: &Reported) -> Result<Confirmation, Problem> {
        let Sender::Remote(certificate) = &reported.sender else {
            return Ok(Confirmation::Enough);
        };
        let work = self
            .consensus
            .read(|state| match state.task(&reported.attempt.task)?.kind {
                TaskKind::InspectPlugin { plugin } => Some((plugin, None)),
                kind => state
                    .circuit(&kind.circuit()?)
                    .map(|it| (it.plugin, Some(it.params))),
            });
        let gone = || {
            Problem::new(
                codes::node::VERIFIER_FAILED,
                "the task's circuit is no longer known",
            )
        };
        let (plugin, params) = work.ok_or_else(gone)?;
        let circuit = match &reported.completion {
            Completion::CircuitPrepared(facts) => params.zip(Some(*facts)),
            inspection @ Completion::PluginInspected {
                default_params,
                default_circuit,
                ..
            } => {
                let describes = || self.verifier.describes(plugin, inspection);
                same(
                    self.ask_verifier(&[plugin], describes).await?,
                    "description",
                )?;
                default_params.zip(*default_circuit)
            }
            Completion::Proved { .. } => None,
        };
        let Some((params, facts)) = circuit else {
            return Ok(Confirmation::Enough);
        };
        let repeat = async || {
            let makes = || self.verifier.makes(plugin, params, &facts);
            let blobs = [plugin, params, facts.circuit_digest, facts.report];
            let is_same = self.ask_verifier(&blobs, makes).await?;
            same(is_same, "circuit or key").map(|()| Confirmation::Enough)
        };
        let Some(certificate) = certificate else {
            return repeat().await;
        };
        let report = self.circuit_report(&facts).await?;
        let holder = self.consensus.read(|state| holder(state, certificate));
        let (claim, earlier) = (Claim::new(&facts, &report, holder), self.claims(reported));
        let mut others = earlier.iter().filter(|it| it.holder != claim.holder);
        if others.clone().any(|it| it.result == claim.result) {
            return Ok(Confirmation::Enough);
        }
        if others.next().is_some() {
            let detail = claim.detail("another worker made another");
            return Err(Problem::new(codes::circuit::KEY_MISMATCH, detail));
        }
        let may_ask =
            async || earlier.len() < CLAIMS_MAX && self.has_second_worker(reported, &claim).await;
        // Only a large circuit's report has its key.
        if !report["verifying_key"].is_null() && may_ask().await {
            return Ok(Confirmation::Needed(claim));
        }
        match repeat().await {
            Err(problem) if problem.code == codes::node::VERIFIER_FAILED => match may_ask().await {
                true => Ok(Confirmation::Needed(claim)),
                false => {
                    let detail = format!(
                        "the leader cannot repeat the worker's circuit, and no worker with another certificate can: \
                         add such a worker, or give the coordinators the workers' memory and limits; {}",
                        problem.detail
                    );
                    Err(Problem::new(codes::node::VERIFIER_FAILED, detail))
                }
            },
            repeated => repeated,
        }
    }

    /// Records the worker's key and queues the task again. The attempt is no strike.
    pub(super) async fn ask_second_worker(
        &self,
        reported: Reported,
        claim: &Claim,
    ) -> Result<v1::CompleteReply, ProposeError> {
        let detail = claim.detail("a second worker has to confirm it");
        let command = OutgrowWorker {
            task: reported.attempt.task,
            attempt: reported.attempt.attempt,
            worker: reported.worker,
            problem: Problem::new(KEY_UNCONFIRMED, detail),
            // Not the need in its result: a false one would rule out the second worker.
            needed_bytes: 0,
            now: self.consensus.now(),
        };
        Ok(match self.propose(command.into()).await? {
            Outcome::Refused(refusal) => wire::refused(&refusal),
            _ => v1::CompleteReply::default(),
        })
    }

    /// Returns what the task's earlier attempts have claimed.
    fn claims(&self, reported: &Reported) -> Vec<Claim> {
        self.consensus.read(|state| {
            let task = state.task(&reported.attempt.task);
            let attempts = task.into_iter().flat_map(|task| &task.attempts);
            let problems = attempts.filter_map(|attempt| attempt.problem.as_ref());
            problems.filter_map(Claim::read).collect()
        })
    }

    /// Whether a worker with another certificate can repeat the task. A new leader first waits for its workers.
    async fn has_second_worker(&self, reported: &Reported, claim: &Claim) -> bool {
        let look = || {
            let (mut workers, backends) = (
                self.hub.views(self.consensus.now()),
                self.placement.backends(),
            );
            self.consensus.read(|state| {
                workers.retain(|view| {
                    let certificate = state.certificate_of(&view.id);
                    certificate.is_some_and(|it| holder(state, it) != claim.holder)
                });
                state.task(&reported.attempt.task).is_some_and(|task| {
                    has_second_worker(state, task, &reported.worker, &workers, &backends)
                })
            })
        };
        look() || {
            self.hub.workers_returned().await;
            look()
        }
    }
}

fn same(is_same: bool, what: &str) -> Result<(), Problem> {
    let detail = format!("the worker reported another {what} than the plugin gives on the leader");
    is_same
        .then_some(())
        .ok_or_else(|| Problem::new(codes::circuit::KEY_MISMATCH, detail))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_claim_is_read_back_from_the_words_that_the_ledger_stores() {
        let facts = CircuitFacts {
            circuit_digest: Digest::from_bytes([1; 32]),
            key_digest: Digest::from_bytes([0xab; 32]),
            report: Digest::from_bytes([2; 32]),
            k: 4,
            proof_bytes: 0,
            memory_bytes: 0,
            work: 0,
        };
        let rest = Digest::of(format!(r#"["{}",4,null,null]"#, "01".repeat(32)).as_bytes());
        let stored = format!(
            "the worker made key {} with report {rest}, sent by 0f: why",
            "ab".repeat(32)
        );
        let claim = Claim::new(&facts, &Value::Null, "0f".to_owned());
        assert_eq!(claim.detail("why"), stored);
        assert!(Claim::read(&Problem::new(codes::circuit::KEY_MISMATCH, stored)) == Some(claim));
    }
}
