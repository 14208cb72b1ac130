//! `aureole prove`: gets a proof from a node and writes it as a bundle.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, anyhow, bail};
use aureole_client::Problem;
use aureole_client::rest::{Task, TaskRequest, TaskState, Timestamp, TogetherRequest};
use aureole_proof_file::ProofFile;
use aureole_verify::known_plugins;
use serde_json::Value;

use super::{local, task};
use crate::arguments::{Deadline, Prove, labels};
use crate::bundle::{Bundle, Chain, Destination, Kzg, Manifest};
use crate::context::Context;
use crate::files;
use crate::host::check_contract;
use crate::inputs::{self, Inputs, Lines};
use crate::order::InputOrder;
use crate::output::Output;
use crate::own_keys::{self, PluginKey};
use crate::statement;
use crate::{only_ceremony, print};

/// How long `--example` waits for a plugin that is still being inspected.
const EXAMPLE_WAIT: Duration = Duration::from_secs(30);

/// Why a submission gave no proof.
struct NoProof {
    error: anyhow::Error,
    /// The node's refusal, if that is the cause.
    problem: Option<Box<Problem>>,
}

impl From<anyhow::Error> for NoProof {
    fn from(error: anyhow::Error) -> Self {
        let problem = None;
        Self { error, problem }
    }
}

/// Submits, follows, downloads.
pub(crate) async fn run(context: &Context, options: Prove) -> anyhow::Result<()> {
    let input = match (&options.input, &options.inputs) {
        (Some(file), _) => Inputs::One(files::json(file)?),
        (None, Some(file)) if options.together => inputs::read(file)?,
        _ if options.example => Inputs::Example,
        _ => bail!("give --input FILE, --example, or --inputs FILE.jsonl --together"),
    };
    let params = options.params.as_deref().map(files::json).transpose()?;
    if let Some(file) = &options.local {
        let bundled = file.to_str().and_then(aureole_node::first_party_component);
        let component = match bundled {
            Some(component) if !file.is_file() => component.to_vec(),
            _ => {
                std::fs::read(file).with_context(|| format!("could not read {}", file.display()))?
            }
        };
        let to = &options.to;
        return local::run(context, component, options.chain, params, input, to).await;
    }
    let name = options
        .plugin
        .as_deref()
        .context("give a plugin, or --local FILE.wasm")?;
    let client = context.client()?;
    let params = match params {
        None => only_ceremony::before_request(&client, name).await,
        given => given,
    };
    let first = submit(context, &options, name, params.clone(), input.clone()).await;
    let problem = first
        .as_ref()
        .err()
        .and_then(|failed| failed.problem.as_deref());
    let task = match only_ceremony::after_refusal(&client, problem, name, params.as_ref()).await {
        Some(params) => submit(context, &options, name, Some(params), input).await,
        None => first,
    };
    let task = task.map_err(|failed| failed.error)?;
    let proof = task.proof.as_ref();
    let for_evm = proof.is_some_and(|proof| proof.calldata.is_some());
    if options.chain.is_some() && !for_evm {
        bail!(
            "the proof of task {} is not for Ethereum: build the plugin with `--for evm` and the Keccak transcript, and publish it",
            task.id
        );
    }
    let name = task.plugin.as_deref().and_then(|it| it.split('@').next());
    if options.to.path().is_some()
        && options.to.out.is_none()
        && known_plugins()
            .iter()
            .any(|it| Some(it.name.as_str()) == name && it.is_anonymous())
    {
        // A node before 0.2.0 includes the receipt, which would link one sender's proofs.
        let mut file = ProofFile::read(&client.proof_file(&task.id).await?)?;
        file.receipt = None;
        options.to.write_file(file.write()?.as_bytes())?;
    } else if options.to.path().is_some() {
        download(&client, &task.id, &options.to).await?;
    }
    let circuit = task.circuit.as_deref().context("the task has no circuit")?;
    let circuit = client.circuit(circuit, Duration::ZERO).await?;
    let key = PluginKey {
        plugin: circuit.plugin.as_deref().unwrap_or_default(),
        component_digest: &circuit.component,
        circuit_digest: circuit.circuit_digest.as_deref().unwrap_or_default(),
        key_digest: circuit.key_digest.as_deref().unwrap_or_default(),
    };
    key.note(&statement::presentation(&client, &circuit).await?);
    let contract = circuit
        .contract
        .filter(|_| for_evm && context.output == Output::Text);
    let fits = contract.map(|cost| check_contract(cost.code_bytes, cost.code_bytes_max));
    task::show_with_key(context, task, circuit.key_digest).await?;
    if context.output == Output::Text {
        let has_contract = matches!(fits, Some(Ok(())));
        options.to.advice(has_contract).iter().for_each(print::line);
    }
    if let Some(Err(problem)) = fits {
        print::remark(format_args!("warning: {}", problem.detail));
    }
    Ok(())
}

/// Submits a task, and follows it until it has its proof.
async fn submit(
    context: &Context,
    options: &Prove,
    name: &str,
    params: Option<Value>,
    input: Inputs,
) -> Result<Task, NoProof> {
    let plugin = name
        .parse()
        .with_context(|| format!("`{name}` is not a plugin: expected NAME or NAME@VERSION"));
    let plugin = Some(plugin?);
    let (priority, deadline) = (
        options.priority,
        options.deadline.map(deadline).transpose()?,
    );
    let client = context.client()?;
    let labels = labels(&options.label)?;
    let one = |input| TaskRequest {
        circuit: None,
        plugin: plugin.clone(),
        params: params.clone(),
        input,
        priority,
        deadline,
        labels: labels.clone(),
    };
    let (submitted, lines) = match input {
        Inputs::One(input) => (client.submit(&one(input)).await, Lines::default()),
        Inputs::Example => {
            let found = client.plugin(name, EXAMPLE_WAIT).await;
            let schema = found.map_err(anyhow::Error::from)?.input_schema;
            let input = inputs::example(name, &schema.unwrap_or_default())?;
            (client.submit(&one(input)).await, Lines::default())
        }
        Inputs::Together(inputs, lines) => {
            let request = TogetherRequest {
                circuit: None,
                plugin,
                params,
                inputs,
                priority,
                deadline,
                labels,
            };
            (client.submit_together(&request).await, lines)
        }
    };
    let refused = |problem: Option<Problem>, error| NoProof {
        error: lines.name(problem.as_ref().and_then(Problem::path), error),
        problem: problem.map(Box::new),
    };
    let submitted = submitted.map_err(|error| refused(error.problem().cloned(), error.into()))?;
    let task = task::follow(context, &submitted.id).await?;
    match (task.state, &task.error) {
        (TaskState::Done, _) => Ok(task),
        (_, Some(problem)) => {
            let error = anyhow!("task {}: {problem}", task.id);
            Err(refused(Some(problem.clone()), error))
        }
        (state, None) => Err(anyhow!("task {} is {state}", task.id).into()),
    }
}

/// The instant that a deadline means.
pub(super) fn deadline(given: Deadline) -> anyhow::Result<Timestamp> {
    let from_now = match given {
        Deadline::At(instant) => return Ok(instant),
        Deadline::In(from_now) => from_now,
    };
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .context("this machine's clock shows a time before 1970")?;
    let millis = since.saturating_add(from_now).as_millis();
    Ok(Timestamp::from_millis(u64::try_from(millis)?))
}

/// Writes a done task's bundle, as one file or as a folder. Returns the digest of its key.
pub(super) async fn download(
    client: &aureole_client::Client,
    task: &str,
    to: &Destination,
) -> anyhow::Result<Option<String>> {
    let Some(folder) = &to.out else {
        let bytes = client.proof_file(task).await?;
        to.write_file(&bytes)?;
        // A newer node's file may have members that this program does not know.
        let file: Value = serde_json::from_slice(&bytes).unwrap_or_default();
        return Ok(file["key_digest"].as_str().map(str::to_owned));
    };
    let downloaded = client.bundle(task).await?;
    let order = InputOrder::of_view(&downloaded.circuit);
    let kzg = downloaded.circuit.params_digest().map(|digest| Kzg {
        params_digest: digest.to_owned(),
        proof_for: downloaded.circuit.contract.as_ref().map(|_| Chain::Evm),
    });
    let public_inputs = downloaded.task.public_inputs.unwrap_or_default();
    let mut manifest = Manifest::new(
        downloaded.circuit.plugin.unwrap_or_default(),
        downloaded.circuit.circuit_digest.unwrap_or_default(),
        downloaded.circuit.key_digest.unwrap_or_default(),
        public_inputs
            .into_iter()
            .map(|(name, values)| (name, values.texts().to_vec()))
            .collect(),
    );
    manifest.order = order;
    if let Some(revoked) = &downloaded.revoked {
        own_keys::forget(&revoked.key_digest)?;
    }
    manifest.revoked = downloaded.revoked;
    manifest.kzg = kzg;
    let bundle = Bundle {
        manifest,
        circuit: downloaded.circuit_bytes.into(),
        proof: downloaded.proof.to_vec(),
        calldata: downloaded.task.proof.and_then(|proof| proof.calldata),
        public_signals: None,
        verifying_key: downloaded.circuit.verifying_key.map(String::into_bytes),
        params: Some(downloaded.circuit.params),
        file: None,
    };
    bundle.write(folder)?;
    Ok(Some(bundle.manifest.key_digest))
}
