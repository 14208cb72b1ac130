//! Runs a node's steps for a plugin on this machine: scan, compile, describe, record, prove,
//! verify.
//!
//! It uses a node's sandbox, prover and verifier in child processes, with the default limits except
//! for k, which operators choose. A plugin that a node would refuse is refused here with the same
//! code.

use std::time::{Duration, Instant};

use aureole_ir::{Annotations, CheckedCircuit, Circuit, Limits};
use aureole_node::Schema;
use aureole_prover::{K_MAX, check_unused_rows};
use aureole_runtime::{Description, ScanReport};
use aureole_store::{Digest, Secret};
use aureole_worker::{Prepared, Problem, Proved, clean_problem, clean_problem_at};
use serde_json::Value;

use crate::bundle::Chain;
#[cfg(feature = "evm")]
use crate::commands::evm::Trial;
use crate::workbench::Workbench;

/// A component in its place, not looked at yet.
#[derive(Debug)]
pub(super) struct Host {
    bench: Workbench,
    component: Digest,
    bytes: Vec<u8>,
    /// Largest k that is taken.
    k_max: u32,
}

/// The plugin's schemas, compiled.
#[derive(Debug)]
pub(super) struct Schemas {
    params: Schema,
    input: Schema,
}

/// A circuit with its keys.
#[derive(Debug)]
pub(super) struct KeyedCircuit {
    pub(super) params: Value,
    pub(super) circuit: CheckedCircuit,
    pub(super) bytes: Vec<u8>,
    pub(super) digest: Digest,
    pub(super) keys: Keys,
    pub(super) took: Duration,
}

/// The keys of a circuit.
#[derive(Debug)]
pub(super) enum Keys {
    /// Nodes prove and verify with them.
    Node(Box<Prepared>),
    /// Contracts on Ethereum verify the proofs.
    #[cfg(feature = "evm")]
    Evm(Box<Trial>),
}

/// A verified proof.
#[derive(Debug)]
pub(super) struct Verified {
    pub(super) proved: Proved,
    pub(super) witness: Duration,
    pub(super) verify: Duration,
}

/// A node's refusal, or the trouble of this machine.
pub(super) type Answer<T> = Result<T, Problem>;

// === impl Host ===

impl Host {
    /// A component in a host that takes circuits of this k at the most.
    pub(super) async fn open(bytes: Vec<u8>, k_max: u32) -> anyhow::Result<Self> {
        let bench = Workbench::open()?;
        let component = bench.depot.put(bytes.clone()).await?;
        Ok(Self {
            bench,
            component,
            bytes,
            k_max,
        })
    }

    /// SHA-256 of the component.
    pub(super) fn component(&self) -> &Digest {
        &self.component
    }

    /// A look at the bytes, before the compiler sees them.
    pub(super) fn scan(&self) -> Answer<ScanReport> {
        aureole_runtime::scan(&self.bytes, &aureole_runtime::Limits::default())
            .map_err(|error| clean_problem(error.code(), &error))
    }

    /// WebAssembly to machine code.
    pub(super) async fn compile(&self) -> Answer<Duration> {
        let compiled = self.bench.sandboxes.compile(&self.component).await;
        compiled.map_err(refused)
    }

    /// What the plugin says of itself.
    pub(super) async fn describe(&self) -> Answer<Description> {
        let described = self.bench.sandboxes.describe(&self.component).await;
        Ok(described.map_err(refused)?.value)
    }

    /// The circuit's bytes as the plugin records them.
    pub(super) async fn record(&self, params: &Value) -> Answer<Vec<u8>> {
        let params = params.to_string().into_bytes();
        let circuit = self.bench.sandboxes.circuit(&self.component, &params).await;
        Ok(circuit.map_err(refused)?.value)
    }

    /// Records a circuit, checks it and makes its keys.
    pub(super) async fn make(&self, params: Value) -> Answer<KeyedCircuit> {
        let bytes = self.record(&params).await?;
        let circuit = self.check_circuit(&bytes)?;
        let start = Instant::now();
        let keys = match Chain::of(circuit.circuit()) {
            #[cfg(feature = "evm")]
            Some(Chain::Evm) => Keys::Evm(Box::new(Trial::new(&circuit)?)),
            _ => {
                let prepared = self.bench.provers.prepare(&bytes).await;
                Keys::Node(Box::new(prepared.map_err(refused)?))
            }
        };
        let took = start.elapsed();
        let put = self.bench.depot.put(bytes.clone()).await;
        let digest = put.map_err(|error| refused(error.into()))?;
        Ok(KeyedCircuit {
            params,
            circuit,
            bytes,
            digest,
            keys,
            took,
        })
    }

    /// The rules that every circuit keeps.
    fn check_circuit(&self, bytes: &[u8]) -> Answer<CheckedCircuit> {
        let limits = Limits {
            k_max: self.k_max,
            ..Limits::default()
        };
        let circuit = Circuit::decode(bytes)
            .map_err(|error| clean_problem("plugin.output_malformed", error))?;
        let raised = (self.k_max.saturating_add(1)..=K_MAX).contains(&circuit.k);
        circuit.check(&limits).map_err(|refusal| {
            let hint = if raised {
                "; operators raise it with `k_max` in [limits]; to check for such a node, use \
                 --k-max"
            } else {
                ""
            };
            clean_problem(refusal.code, format!("{refusal}{hint}"))
        })
    }

    /// Looks for constraints that no input can satisfy: gates and lookups that are enabled on rows without a
    /// region.
    pub(super) async fn check_provable(&self, made: &KeyedCircuit) -> Answer<()> {
        let params = made.params.to_string().into_bytes();
        let names = self.bench.sandboxes.annotate(&self.component, &params);
        let names = names.await.map_err(refused)?.value;
        let names = Annotations::decode(&names)
            .map_err(|error| clean_problem("plugin.output_malformed", error))?;
        check_unused_rows(&made.circuit, &names).map_err(|unsatisfied| {
            let failures: Vec<String> = unsatisfied
                .failures
                .iter()
                .map(ToString::to_string)
                .collect();
            clean_problem("lint.never_satisfied", failures.join("; "))
        })
    }

    /// Proves an input and verifies the proof.
    pub(super) async fn prove(&self, made: &KeyedCircuit, input: &Value) -> Answer<Verified> {
        let params = made.params.to_string().into_bytes();
        let input = Secret::new(input.to_string().into_bytes());
        let sandboxes = &self.bench.sandboxes;
        let witness = sandboxes
            .witness(&self.component, &params, &input)
            .await
            .map_err(refused)?;
        let again = sandboxes
            .witness(&self.component, &params, &input)
            .await
            .map_err(refused)?;
        if witness.value.expose() != again.value.expose() {
            return Err(nondeterministic("witnesses"));
        }
        let (proved, verify) = match &made.keys {
            Keys::Node(_) => self.prove_as_node(made, &params, &witness.value).await?,
            #[cfg(feature = "evm")]
            Keys::Evm(trial) => {
                let plugin = aureole_worker::SecondPhase {
                    sandboxes: sandboxes.clone(),
                    component: self.component,
                    params,
                    input: input.into(),
                };
                trial.prove(witness.value.expose(), &plugin)?
            }
        };
        Ok(Verified {
            proved,
            witness: witness.took,
            verify,
        })
    }

    /// Proves and verifies, each in a process of its own. Returns the time to verify, too.
    async fn prove_as_node(
        &self,
        made: &KeyedCircuit,
        params: &[u8],
        witness: &Secret,
    ) -> Answer<(Proved, Duration)> {
        let provers = &self.bench.provers;
        let proved = provers.prove(&made.digest, witness, |_| {}).await;
        let proved = proved.map_err(refused)?;
        let proved = match proved {
            Ok(proved) => proved,
            Err(unsatisfied) => {
                let named = self
                    .bench
                    .explain(&self.component, params, &made.digest, witness)
                    .await;
                // Without names the failure still says which gate and row.
                let broken = named.ok().flatten().unwrap_or(unsatisfied);
                return Err(broken.to_problem());
            }
        };
        let (verdict, verify) = self
            .bench
            .verifier
            .verify(&made.digest, &proved.public_inputs, &proved.proof)
            .await
            .map_err(refused)?;
        if !verdict.is_valid() {
            let detail = "the proof that was made does not verify";
            return Err(Problem::new("proof.invalid", detail));
        }
        Ok((proved, verify))
    }
}

// === impl Schemas ===

impl Schemas {
    /// Compiles both schemas.
    pub(super) fn compile(description: &Description) -> Answer<Self> {
        let compile = |name: &str, schema: &Value| {
            Schema::compile(schema).map_err(|reason| {
                clean_problem(
                    "plugin.description",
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
    pub(super) fn check_params(&self, params: &Value) -> Answer<()> {
        check(&self.params, params, "params.schema")
    }

    /// Checks an input as a node does before it takes a task.
    pub(super) fn check_input(&self, input: &Value) -> Answer<()> {
        check(&self.input, input, "input.schema")
    }
}

fn check(schema: &Schema, document: &Value, code: &str) -> Answer<()> {
    schema
        .check(document)
        .map_err(|mismatch| clean_problem_at(code, &mismatch.message, Some(&mismatch.path)))
}

/// Two answers to the same question that differ: two nodes would disagree about this plugin.
pub(super) fn nondeterministic(what: &str) -> Problem {
    let detail = format!(
        "two calls with the same arguments gave different {what}; a plugin's results must depend \
         only on its arguments"
    );
    Problem::new("plugin.nondeterministic", detail)
}

#[expect(clippy::needless_pass_by_value, reason = "it is handed to map_err")]
fn refused(error: aureole_worker::Error) -> Problem {
    error.to_problem().0
}
