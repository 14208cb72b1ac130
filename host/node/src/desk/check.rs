//! Checks of inputs on demand, and the reports that failed tasks carry.
//!
//! A check uses the worker's own sandboxes and provers, so it meets the same limits and the same
//! code as a task. It leaves nothing behind: no task, no blob, no log line with a value.

use std::sync::Arc;
use std::time::Duration;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::Digest;
use aureole_prover::{Failure, Fault, Values};
use aureole_store::Secret;
use aureole_verbs::{Caller, CheckInput};
use aureole_worker::{Provers, Sandboxes, SecondPhase, Unsatisfied};

use super::{Desk, Handle, blocking, circuits::usable, places::Places, storage};

/// Checks at a time, those that wait for a free process included. A check takes a tenth of a
/// second; four keep consoles lively, and more would make proofs wait. One tenant has two of them at the
/// most.
const CHECKS_MAX: usize = 4;

/// How long a check may take, its wait for a process included. Behind a long proof it is better
/// to say so than to hold the connection.
const CHECK_WAIT: Duration = Duration::from_secs(55);

/// Parameters are stored as the desk took them, at most 64 KiB.
const PARAMS_BYTES_MAX: u64 = 1 << 20;

/// The worker's processes, as far as checks use them.
#[derive(Clone, Debug)]
pub(crate) struct Checker {
    sandboxes: Sandboxes,
    provers: Provers,
    places: Arc<Places>,
}

/// One check, ready to run.
struct Job {
    component: Digest,
    circuit: Digest,
    params: Vec<u8>,
    input: Secret,
    values: Values,
}

// === impl Checker ===

impl Checker {
    pub(crate) fn new(sandboxes: Sandboxes, provers: Provers) -> Self {
        Self {
            sandboxes,
            provers,
            places: Places::new("checks", CHECKS_MAX),
        }
    }

    async fn run(&self, job: Job) -> Result<Result<Duration, Unsatisfied>, aureole_worker::Error> {
        let Job {
            component,
            circuit,
            params,
            input,
            values,
        } = job;
        let witness = self
            .sandboxes
            .witness_for_prover(&component, &params, &input)
            .await?;
        let session = self.provers.open(&circuit).await?;
        let mut session = session.with_second_phase(SecondPhase {
            sandboxes: self.sandboxes.clone(),
            component,
            params: params.clone(),
            input: Arc::new(input),
        });
        // Names cost a second run of the plugin: only a failure needs them.
        match session.check(&witness.value).await? {
            Ok(took) => Ok(Ok(took)),
            Err(_) => {
                let names = self.sandboxes.annotate(&component, &params).await?;
                session.diagnose(&names.value, &witness.value, values).await
            }
        }
    }
}

// === impl Desk ===

impl Handle<CheckInput> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        check: CheckInput,
    ) -> Result<rest::CheckReport, Problem> {
        let CheckInput {
            circuit,
            input,
            reveal,
        } = check;
        let facts = self.ready_facts(caller, &circuit)?;
        let record = self.circuit_record(caller, &circuit)?;
        // The component of a retired plugin may be gone.
        let reference = rest::PluginRef::Digest(*record.plugin.as_bytes());
        usable(&self.plugin_record(caller, &reference)?, &reference)?;
        let input = Arc::new(input);
        self.check_input(caller, &circuit, &input).await?;
        let input = blocking(move || Secret::new(input.to_string().into_bytes())).await?;
        let params = self
            .depot
            .get(&record.params, PARAMS_BYTES_MAX)
            .await
            .map_err(|error| storage(&error, "the circuit's parameters cannot be read"))?;
        let job = Job {
            component: record.plugin,
            circuit: facts.circuit_digest,
            params: params.to_vec(),
            input,
            values: if reveal {
                Values::Shown
            } else {
                Values::Hidden
            },
        };
        let checker = self.checker.clone();
        let work = async move { checker.run(job).await };
        let running = self.checker.places.run(&caller.tenant, work);
        let Ok(result) = tokio::time::timeout(CHECK_WAIT, running).await else {
            let detail =
                "every prover is at work on a proof; try again, or submit a task, which queues";
            return Err(Problem::new(codes::node::BUSY, detail));
        };
        match result? {
            Ok(Ok(_)) => Ok(rest::CheckReport {
                satisfied: true,
                code: None,
                failures: Vec::new(),
                more: 0,
            }),
            Ok(Err(unsatisfied)) => Ok(report(&unsatisfied)),
            Err(error) => Err(super::domain(&error.to_problem().0)),
        }
    }
}

impl Desk {
    /// A problem with the failures of its report, which the worker left in the depot. The problem
    /// stands without them if they cannot be read: it names the first ones itself.
    pub(super) async fn domain_in_full(&self, problem: &aureole_ledger::Problem) -> Problem {
        let shown = super::domain(problem);
        let Some(digest) = &problem.report else {
            return shown;
        };
        let Ok(document) = self.documents.get(digest).await else {
            return shown;
        };
        match serde_json::from_value::<aureole_prover::Unsatisfied>((*document).clone()) {
            Ok(report) => shown.with_failures(report.failures.iter().map(failure).collect()),
            Err(error) => {
                tracing::error!(%digest, %error, "a task's report does not read");
                shown
            }
        }
    }
}

fn report(unsatisfied: &Unsatisfied) -> rest::CheckReport {
    rest::CheckReport {
        satisfied: false,
        code: Some(unsatisfied.code().to_owned()),
        failures: unsatisfied.0.failures.iter().map(failure).collect(),
        more: unsatisfied.0.more,
    }
}

/// A failure as the API shows it, with the values it has.
fn failure(failure: &Failure) -> rest::Failure {
    let message = failure.to_string();
    let mut shown = rest::Failure {
        fault: String::new(),
        message,
        gate: None,
        gate_name: None,
        constraint: None,
        constraint_name: None,
        lookup: None,
        row: failure.row,
        rows: failure.rows,
        region: failure.region.as_ref().map(|region| rest::Region {
            name: region.name.clone(),
            offset: region.offset,
        }),
        cells: failure.cells.iter().map(cell).collect(),
    };
    let (name, gate) = match &failure.fault {
        Fault::Constraint {
            gate,
            gate_name,
            constraint,
            constraint_name,
        } => (
            "constraint",
            Some((gate, gate_name, constraint, constraint_name)),
        ),
        Fault::UnusableRow {
            gate,
            gate_name,
            constraint,
            constraint_name,
        } => (
            "unusable_row",
            Some((gate, gate_name, constraint, constraint_name)),
        ),
        Fault::Lookup { lookup } => {
            shown.lookup = Some(*lookup);
            ("lookup", None)
        }
        Fault::Copy { .. } => ("copy", None),
        _ => ("malformed", None),
    };
    name.clone_into(&mut shown.fault);
    if let Some((gate, gate_name, constraint, constraint_name)) = gate {
        shown.gate = Some(*gate);
        shown.gate_name = Some(gate_name.clone());
        shown.constraint = Some(*constraint);
        shown.constraint_name = Some(constraint_name.clone()).filter(|name| !name.is_empty());
    }
    shown
}

fn cell(cell: &aureole_prover::Cell) -> rest::Cell {
    rest::Cell {
        name: cell.name.clone(),
        kind: cell.place.kind.clone(),
        column: cell.place.column,
        row: cell.place.row,
        public_input: cell.place.public_input.clone(),
        value: cell.value.as_ref().map(|value| value.expose().to_owned()),
    }
}
