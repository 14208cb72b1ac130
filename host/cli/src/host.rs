//! Runs a node's steps for a plugin on this machine: scan, compile, describe, record, prove,
//! verify.
//!
//! Every command that runs a plugin without a node takes these steps. They use a node's schemas,
//! sandbox, prover and verifier, and a worker's own [`Pipeline`]. A plugin or an input that a node
//! would refuse is refused here with the same code and place.

use std::time::{Duration, Instant};

use aureole_client::codes;
use aureole_desk::Schema;
use aureole_ir::{Annotations, CheckedCircuit, Circuit};
use aureole_prover::{K_MAX, LARGE_KEY_CELLS, check_unused_rows, circuit_limits, key_cells};
use aureole_runtime::{Description, ScanReport};
use aureole_store::{Digest, Secret};
use aureole_worker_engine::together::{self, BadInput};
use aureole_worker_engine::{
    Pipeline, Prepared, Problem, Proved, ProvedInput, Sandboxes, Stage, Unsatisfied, clean_problem,
    clean_problem_at, library_problem,
};
use serde_json::Value;

use crate::print;
use crate::workbench::{Purpose, Workbench};

/// The code of a plugin whose `shape` and `assign` lay out different circuits. Only this program checks that.
const LAYOUTS_DIFFER: &str = "lint.layouts_differ";

/// A component in its place, not looked at yet.
#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) bench: Workbench,
    component: Digest,
    bytes: Vec<u8>,
    /// Largest k that is taken.
    k_max: u32,
}

/// The plugin's schemas, compiled.
#[derive(Debug)]
pub(crate) struct Schemas {
    params: Schema,
    input: Schema,
}

/// A circuit that keeps the rules. Its bytes are in the depot.
#[derive(Debug)]
pub(crate) struct Recording {
    pub(crate) params: Value,
    pub(crate) circuit: CheckedCircuit,
    pub(crate) bytes: Vec<u8>,
    pub(crate) digest: Digest,
}

/// A circuit with its keys.
#[derive(Debug)]
pub(crate) struct KeyedCircuit {
    pub(crate) recording: Recording,
    pub(crate) prepared: Prepared,
    pub(crate) took: Duration,
}

/// A verified proof.
#[derive(Debug)]
pub(crate) struct Verified {
    pub(crate) proved: Proved,
    pub(crate) witness: Duration,
    pub(crate) verify: Duration,
}

/// A node's refusal, or the trouble of this machine.
pub(crate) type Answer<T> = Result<T, Problem>;

// === impl Host ===

impl Host {
    /// A component in a host that takes circuits of this k at the most.
    pub(crate) async fn open(bytes: Vec<u8>, k_max: u32, purpose: Purpose) -> anyhow::Result<Self> {
        let bench = Workbench::open(purpose)?;
        let component = bench.depot.put(bytes.clone()).await?;
        Ok(Self {
            bench,
            component,
            bytes,
            k_max,
        })
    }

    /// SHA-256 of the component.
    pub(crate) fn component(&self) -> &Digest {
        &self.component
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// A look at the bytes, before the compiler sees them.
    pub(crate) fn scan(&self) -> Answer<ScanReport> {
        aureole_runtime::scan(&self.bytes, &aureole_runtime::Limits::default())
            .map_err(|error| library_problem(error.code(), &error, None))
    }

    /// WebAssembly to machine code.
    pub(crate) async fn compile(&self) -> Answer<Duration> {
        let compiled = self.bench.sandboxes.compile(&self.component).await;
        compiled.map_err(refused)
    }

    /// What the plugin says of itself.
    pub(crate) async fn describe(&self) -> Answer<Description> {
        let described = self.bench.sandboxes.describe(&self.component).await;
        Ok(described.map_err(refused)?.value)
    }

    /// The circuit's bytes, on which two runs of the plugin agree.
    async fn record(&self, params: &Value) -> Answer<Vec<u8>> {
        let params = params.to_string().into_bytes();
        let runs = self.bench.sandboxes.record(&self.component, &params).await;
        let (first, second) = runs.map_err(refused)?;
        second.confirm(&first.value).await.map_err(refused)?;
        Ok(first.value)
    }

    /// Records a circuit and checks it.
    pub(crate) async fn recording(&self, params: Value) -> Answer<Recording> {
        let bytes = self.record(&params).await?;
        let circuit = self.check_circuit(&bytes)?;
        let put = self.bench.depot.put(bytes.clone()).await;
        Ok(Recording {
            params,
            circuit,
            bytes,
            digest: put.map_err(|error| refused(error.into()))?,
        })
    }

    /// Makes a circuit's keys.
    pub(crate) async fn keys(&self, recording: &Recording) -> Answer<Prepared> {
        let prepared = self.bench.provers.prepare(&recording.bytes).await;
        prepared.map_err(refused)
    }

    /// Records a circuit, checks it and makes its keys.
    pub(crate) async fn make(&self, params: Value) -> Answer<KeyedCircuit> {
        let recording = self.recording(params).await?;
        let start = Instant::now();
        let prepared = self.keys(&recording).await?;
        Ok(KeyedCircuit {
            recording,
            prepared,
            took: start.elapsed(),
        })
    }

    /// The sandboxes with the limits for a circuit's size.
    pub(crate) fn sandboxes(&self, recording: &Recording) -> Sandboxes {
        let shape = recording.circuit.shape();
        self.bench
            .sandboxes
            .for_cells(u64::from(shape.rows) * u64::from(shape.advice_columns))
    }

    /// The names of a circuit's regions.
    pub(crate) async fn annotations(&self, recording: &Recording) -> Answer<Annotations> {
        let params = recording.params.to_string().into_bytes();
        let sandboxes = self.sandboxes(recording);
        let names = sandboxes.annotate(&self.component, &params);
        let names = names.await.map_err(refused)?.value;
        Annotations::decode(&names)
            .map_err(|error| clean_problem(codes::plugin::OUTPUT_MALFORMED, error))
    }

    /// The author's name for each pair of advice column and row, or an empty one.
    pub(crate) async fn cell_names(
        &self,
        recording: &Recording,
        cells: &[(u32, u32)],
    ) -> Answer<Vec<String>> {
        let params = recording.params.to_string().into_bytes();
        let sandboxes = self.sandboxes(recording);
        let names = sandboxes.cell_names(&self.component, &params, cells);
        let names = names.await.map_err(refused)?.value;
        serde_json::from_slice(&names)
            .map_err(|error| clean_problem(codes::plugin::OUTPUT_MALFORMED, error))
    }

    /// The rules that every circuit keeps.
    fn check_circuit(&self, bytes: &[u8]) -> Answer<CheckedCircuit> {
        let limits = circuit_limits(self.k_max);
        let circuit = Circuit::decode(bytes)
            .map_err(|error| clean_problem(codes::plugin::OUTPUT_MALFORMED, error))?;
        let raised = (self.k_max.saturating_add(1)..=K_MAX).contains(&circuit.k);
        circuit.check(&limits).map_err(|refusal| {
            let hint = if raised {
                "; operators raise it with `k_max` in [limits]; to check for such a node, use \
                 --k-max"
            } else {
                ""
            };
            library_problem(refusal.code, format!("{refusal}{hint}"), None)
        })
    }

    /// Looks for constraints that no input can satisfy: gates and lookups that are enabled on rows without a
    /// region.
    pub(crate) async fn check_provable(&self, made: &Recording) -> Answer<()> {
        let names = self.annotations(made).await?;
        check_unused_rows(&made.circuit, &names).map_err(|unsatisfied| {
            let failures: Vec<String> = unsatisfied
                .failures
                .iter()
                .map(ToString::to_string)
                .collect();
            library_problem("lint.never_satisfied", failures.join("; "), None)
        })
    }

    /// The encoded first phase of an input's witness.
    pub(crate) async fn witness(&self, made: &Recording, input: &Secret) -> Answer<Secret> {
        let params = made.params.to_string().into_bytes();
        let sandboxes = self.sandboxes(made);
        let witness = sandboxes.witness(&self.component, &params, input);
        Ok(witness.await.map_err(refused)?.value)
    }

    /// Refuses a plugin whose key is made from another circuit than this input's witness.
    pub(crate) async fn check_layouts(&self, made: &Recording, input: &Value) -> Answer<()> {
        let (params, sandboxes) = (made.params.to_string().into_bytes(), self.sandboxes(made));
        // The witness's own call explains an input that the plugin refuses.
        match sandboxes
            .layout_difference(&self.component, &params, &secret(input))
            .await
        {
            Ok(it) if !it.value.is_empty() => Err(Problem::named(
                LAYOUTS_DIFFER,
                String::from_utf8_lossy(&it.value),
            )),
            _ => Ok(()),
        }
    }

    /// Refuses a plugin that computes two different witnesses of one input.
    pub(crate) async fn check_repeatable(&self, made: &Recording, input: &Value) -> Answer<()> {
        let input = secret(input);
        let (first, again) = (
            self.witness(made, &input).await?,
            self.witness(made, &input).await?,
        );
        match first.expose() == again.expose() {
            true => Ok(()),
            false => Err(nondeterministic("witnesses")),
        }
    }

    /// Proves an input as a worker does and verifies the proof in another process, or names the constraints that the
    /// input breaks. As on a node, stock halo2 proves again if the verifier refuses the first proof.
    pub(crate) async fn prove(
        &self,
        made: &Recording,
        input: &Value,
        on_stage: impl FnMut(Stage) + Send,
    ) -> Answer<Result<Verified, Unsatisfied>> {
        let proved = self
            .prove_all(made, std::slice::from_ref(input), on_stage)
            .await?;
        Ok(proved.map_err(|bad| bad.unsatisfied))
    }

    /// As [`Host::prove`], with as many inputs as each proof of the circuit covers.
    pub(crate) async fn prove_all(
        &self,
        made: &Recording,
        inputs: &[Value],
        mut on_stage: impl FnMut(Stage) + Send,
    ) -> Answer<Result<Verified, BadInput>> {
        let params = made.params.to_string().into_bytes();
        let verifier = self.bench.verifier.clone();
        let circuit = made.digest;
        let verifying_key = async move { verifier.verifying_key(&circuit).await };
        if key_cells(made.circuit.shape()) >= LARGE_KEY_CELLS {
            // Making it takes as much memory as a proof, so it must not come on top of the proving key.
            verifying_key.await.map_err(refused)?;
        } else {
            // It takes longer than the proof, so it is made meanwhile. The verification reports a failure.
            tokio::spawn(verifying_key);
        }
        for stock in [false, true] {
            let pipeline = Pipeline {
                sandboxes: &self.bench.sandboxes,
                provers: &self.bench.provers,
                component: self.component,
                params: &params,
                circuit: made.digest,
                threads: 0,
                stock,
            };
            let proving = match (together::split(&made.bytes).0, inputs) {
                (None, [input]) => {
                    let proved = pipeline.prove(secret(input), &mut on_stage).await;
                    proved.map(|proved| {
                        proved.map_err(|unsatisfied| BadInput {
                            index: 0,
                            unsatisfied,
                        })
                    })
                }
                _ => {
                    pipeline
                        .prove_together(together::lines(inputs), &mut on_stage)
                        .await
                }
            };
            let ProvedInput {
                proved, witness, ..
            } = match proving.map_err(refused)? {
                Ok(proved) => proved,
                Err(bad) => return Ok(Err(bad)),
            };
            let verifying =
                self.bench
                    .verifier
                    .verify(&made.digest, &proved.public_inputs, &proved.proof);
            let (verdict, verify) = verifying.await.map_err(refused)?;
            if verdict.is_valid() {
                if stock {
                    print::remark(
                        "warning: the proof of Aureole's prover was invalid, and stock halo2 made it again: \
                         please report this circuit",
                    );
                }
                return Ok(Ok(Verified {
                    proved,
                    witness,
                    verify,
                }));
            }
        }
        Err(Problem::new(
            codes::proof::INVALID,
            "the proof that was made does not verify",
        ))
    }
}

// === impl Schemas ===

impl Schemas {
    /// Compiles both schemas.
    pub(crate) fn compile(description: &Description) -> Answer<Self> {
        let compile = |name: &str, schema: &Value| {
            Schema::compile(schema).map_err(|reason| {
                clean_problem(
                    codes::plugin::DESCRIPTION,
                    format!("the plugin's {name}: {reason}"),
                )
            })
        };
        Ok(Self {
            params: compile("params_schema", &description.params_schema)?,
            input: compile("input_schema", &description.input_schema)?,
        })
    }

    /// Checks parameters as a node does before it records a circuit.
    pub(crate) fn check_params(&self, params: &Value) -> Answer<()> {
        check(
            &self.params,
            &aureole_client::ceremony::for_plugin(params),
            codes::circuit::PARAMS_SCHEMA,
        )
    }

    /// Checks an input as a node does before it takes a task, and returns it as the plugin gets it.
    pub(crate) fn check_input(&self, input: &Value) -> Answer<Value> {
        let mut input = input.clone();
        let admitted = self.input.admit(&mut input);
        admitted.map_err(|it| {
            clean_problem_at(codes::witness::INPUT_SCHEMA, &it.message, Some(&it.path))
        })?;
        Ok(input)
    }
}

fn check(schema: &Schema, document: &Value, code: codes::Code) -> Answer<()> {
    schema
        .check(document)
        .map_err(|mismatch| clean_problem_at(code, &mismatch.message, Some(&mismatch.path)))
}

/// Two answers to the same question that differ: two nodes would disagree about this plugin.
pub(crate) fn nondeterministic(what: &str) -> Problem {
    let detail = format!(
        "two calls with the same arguments gave different {what}; a plugin's results must depend \
         only on its arguments"
    );
    Problem::new(codes::plugin::NONDETERMINISTIC, detail)
}

#[expect(clippy::needless_pass_by_value, reason = "it is handed to map_err")]
pub(crate) fn refused(error: aureole_worker_engine::Error) -> Problem {
    match error.needed_memory() {
        // There is no larger worker to wait for.
        Some(_) => clean_problem(codes::circuit::COST, &error),
        None => error.to_problem().0,
    }
}

/// An input as a sandbox takes it.
pub(crate) fn secret(input: &Value) -> Secret {
    Secret::new(input.to_string().into_bytes())
}

/// A refusal as a command's error, printed as a node's: with its code, its place and what to do.
pub(crate) fn failure(problem: Problem) -> anyhow::Error {
    let Problem {
        code, detail, path, ..
    } = problem;
    if codes::find(&code).is_none() {
        return anyhow::anyhow!("{code}: {detail}");
    }
    let problem = aureole_client::Problem::named(&code, detail);
    match path {
        Some(path) => problem.at(path).into(),
        None => problem.into(),
    }
}

/// The problem of a contract that Ethereum does not take, if it is one.
pub(crate) fn check_contract(code_bytes: u64, code_bytes_max: u64) -> Answer<()> {
    if code_bytes <= code_bytes_max {
        return Ok(());
    }
    let detail = format!(
        "the contract for this circuit would have about {code_bytes} bytes of code, and Ethereum \
         takes at most {code_bytes_max}: give the circuit fewer columns, lookups or constraints"
    );
    Err(Problem::named("contract.size", detail))
}
