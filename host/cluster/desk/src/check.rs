//! On-demand checks of inputs and drawings of circuits, and the failure reports of failed tasks.
//!
//! A check uses the worker's own sandboxes and provers, so it runs the same code under the same
//! limits as a task. It creates no task or blob and logs no value.

use std::sync::Arc;
use std::time::Duration;

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{Digest, TenantId};
use aureole_prover::{Failure, Fault, Values};
use aureole_store::Secret;
use aureole_verbs::{Blob, Caller, CheckInput, DrawCircuit, RunPlugin};
use aureole_worker_engine::{Provers, Sandboxes, SecondPhase, Subject, Unsatisfied};

use super::{
    Desk, Handle, blocking, circuits::usable, idempotency::plain_input, queue::Queues,
    schemas::Schemas, storage,
};

/// Most concurrent checks, including those that wait for a free process. A check takes a tenth of a
/// second: four keep consoles responsive, and more would delay proofs. One tenant gets at most two.
const CHECKS_MAX: usize = 4;

/// The estimated time of a check, until the queue has measured some.
const CHECK_TIME: Duration = Duration::from_millis(100);

/// Timeout of a check, including its wait for a process. Behind a long proof, answering "busy" is
/// better than holding the connection open.
const CHECK_WAIT: Duration = Duration::from_secs(55);

/// Read limit for stored parameters. The desk accepts less.
pub(crate) const PARAMS_BYTES_MAX: u64 = 1 << 20;

/// Runs checks in the worker's child processes.
#[derive(Clone, Debug)]
pub struct Checker {
    sandboxes: Sandboxes,
    provers: Provers,
    checks: Arc<Queues>,
    /// Separate, so that a page that draws its circuit can still check an input.
    drawings: Arc<Queues>,
    pub(crate) schemas: Arc<Schemas>,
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
    /// Takes the worker's pools of child processes.
    pub fn new(sandboxes: Sandboxes, provers: Provers) -> Self {
        Self {
            schemas: Arc::new(Schemas::new(sandboxes.schema_processes())),
            sandboxes,
            provers,
            checks: Queues::new("checks", CHECKS_MAX),
            drawings: Queues::new("drawings", CHECKS_MAX),
        }
    }

    /// Returns the public inputs of an input that satisfies the circuit.
    async fn run(
        &self,
        job: Job,
    ) -> Result<Result<Vec<u8>, Unsatisfied>, aureole_worker_engine::Error> {
        let Job {
            component,
            circuit,
            params,
            input,
            values,
        } = job;
        // The prover is given back, so that a slow plugin does not keep it from proofs.
        let size = self.provers.open(&circuit).await?.size().await?;
        let sandboxes = self.sandboxes.for_cells(size.advice_cells);
        let witness = sandboxes
            .witness_for_prover(&component, &params, &input)
            .await?;
        let session = self.provers.open(&circuit).await?;
        let mut session = session.with_second_phase(SecondPhase {
            sandboxes: sandboxes.clone(),
            component,
            params: params.clone(),
            input: Arc::new(input),
        });
        // Getting the names takes a second run of the plugin, so do it only after a failure.
        match session.check(&witness.value).await? {
            Ok(public_inputs) => Ok(Ok(public_inputs)),
            Err(_) => {
                let names = sandboxes.annotate(&component, &params).await?;
                session.diagnose(&names.value, &witness.value, values).await
            }
        }
    }

    /// Draws a circuit. `plugin` is the component and the parameters that name its regions.
    async fn draw(
        &self,
        circuit: Digest,
        title: String,
        plugin: Option<(Digest, Vec<u8>)>,
    ) -> Result<rest::Drawing, aureole_worker_engine::Error> {
        let mut names = None;
        if let Some((component, params)) = plugin {
            let size = self.provers.open(&circuit).await?.size().await?;
            let sandboxes = self.sandboxes.for_cells(size.advice_cells);
            match sandboxes.annotate(&component, &params).await {
                // A plugin that cannot name its regions still has a circuit.
                Err(aureole_worker_engine::Error::Refused(_)) => {}
                annotated => names = Some(annotated?.value),
            }
        }
        let mut session = self.provers.open(&circuit).await?;
        session.draw(title, names.as_deref()).await
    }
}

/// Queues work that holds so many bytes, and waits for it at most [`CHECK_WAIT`].
async fn in_time<T: Send + 'static>(
    queues: &Queues,
    tenant: &TenantId,
    bytes: usize,
    advice: &str,
    work: impl Future<Output = T> + Send + 'static,
) -> Result<T, Problem> {
    let result =
        tokio::time::timeout(CHECK_WAIT, queues.run(tenant, bytes, CHECK_TIME, work)).await;
    result
        .map_err(|_| Problem::new(codes::node::BUSY, format!("all provers are busy; {advice}")))?
}

// === impl Desk ===

impl Handle<DrawCircuit> for Desk {
    async fn handle(
        &self,
        caller: &Caller,
        DrawCircuit { circuit }: DrawCircuit,
    ) -> Result<rest::Drawing, Problem> {
        let digest = self.ready_facts(caller, &circuit)?.circuit_digest;
        let record = self.circuit_record(caller, &circuit)?;
        let title = self.circuit_view(&record).await?.plugin.unwrap_or_default();
        // A retired plugin's component may have been deleted.
        let reference = rest::PluginRef::Digest(*record.plugin.as_bytes());
        let found = self.plugin_record(caller, &reference);
        let plugin = match found.is_ok_and(|found| usable(&found, &reference).is_ok()) {
            true => Some((record.plugin, self.plugin_params(&record.params).await?)),
            false => None,
        };
        let checker = self.checker.clone();
        let bytes = plugin.as_ref().map_or(0, |(_, params)| params.len());
        let work = async move { checker.draw(digest, title, plugin).await };
        let queues = &self.checker.drawings;
        let drawn = in_time(queues, &caller.tenant, bytes, "try again", work).await?;
        drawn.map_err(|error| super::api_problem(&error.to_problem().0))
    }
}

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
        let record = self.circuit_to_use(caller, &circuit)?;
        let facts = self.facts_of(&record)?;
        // A retired plugin's component may have been deleted.
        let reference = rest::PluginRef::Digest(*record.plugin.as_bytes());
        usable(&self.plugin_record(caller, &reference)?, &reference)?;
        let input = blocking(move || plain_input(&input, Subject::Input)).await??;
        let input = self
            .check_input(caller, &circuit, input, Subject::Input)
            .await?;
        let job = Job {
            component: record.plugin,
            circuit: facts.circuit_digest,
            params: self.plugin_params(&record.params).await?,
            input,
            values: if reveal {
                Values::Shown
            } else {
                Values::Hidden
            },
        };
        let checker = self.checker.clone();
        let bytes = job.params.len() + job.input.expose().len();
        let work = async move { checker.run(job).await };
        let advice = "try again, or submit a task, which waits in the queue";
        match in_time(&self.checker.checks, &caller.tenant, bytes, advice, work).await? {
            Ok(Ok(flat)) => {
                let (named, _) = self.public_inputs(&facts.report, &flat).await?;
                Ok(rest::CheckReport::of_satisfied(named))
            }
            Ok(Err(unsatisfied)) => Ok(report(&unsatisfied)),
            Err(aureole_worker_engine::Error::Refused(problem))
                if problem.code == codes::witness::UNSATISFIED =>
            {
                Ok(rest::CheckReport::of_accumulator(problem.detail))
            }
            Err(error) => Err(super::api_problem(&error.to_problem().0)),
        }
    }
}

impl Handle<RunPlugin> for Desk {
    async fn handle(&self, caller: &Caller, run: RunPlugin) -> Result<Blob, Problem> {
        let record = self.plugin_record(caller, &run.plugin)?;
        usable(&record, &run.plugin)?;
        let sandboxes = self.checker.sandboxes.clone();
        let texts = move || (run.params.to_string(), Secret::new(run.input.text().into()));
        let (params, input) = blocking(texts).await?;
        let bytes = params.len() + input.expose().len();
        let work = async move {
            let made = sandboxes
                .witness(&record.component, params.as_bytes(), &input)
                .await;
            let made = made.map_err(|error| super::api_problem(&error.to_problem().0))?;
            let witness = aureole_ir::Witness::decode(made.value.expose()).map_err(|_| {
                Problem::new(
                    codes::plugin::OUTPUT_MALFORMED,
                    "the plugin's witness is malformed",
                )
            })?;
            Ok(Blob {
                digest: Digest::of(&witness.public_inputs),
                bytes: witness.public_inputs.into(),
            })
        };
        in_time(
            &self.checker.checks,
            &caller.tenant,
            bytes,
            "try again",
            work,
        )
        .await?
    }
}

impl Desk {
    /// Reads a circuit's parameters as its plugin takes them.
    async fn plugin_params(&self, digest: &Digest) -> Result<Vec<u8>, Problem> {
        let read = self.depot.get(digest, PARAMS_BYTES_MAX).await;
        let params =
            read.map_err(|error| storage(&error, "the circuit's parameters cannot be read"))?;
        Ok(aureole_worker_engine::together::split(&params).1.to_vec())
    }

    /// Converts a problem and adds the failures from the report that the worker stored in the
    /// depot. If the report cannot be read, the problem is returned alone: its text names the first
    /// failures.
    pub(super) async fn api_problem_with_failures(
        &self,
        problem: &aureole_ledger::Problem,
    ) -> Problem {
        let shown = super::api_problem(problem);
        let Some(digest) = &problem.report else {
            return shown;
        };
        let Ok(document) = self.documents.get(digest).await else {
            return shown;
        };
        match serde_json::from_value::<aureole_prover::Unsatisfied>((*document).clone()) {
            Ok(report) => shown.with_failures(report.failures.iter().map(failure).collect()),
            Err(error) => {
                tracing::error!(%digest, %error, "cannot parse a task's report");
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
        public_inputs: None,
    }
}

/// Converts a failure into the API's form, with any cell values that it has.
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
