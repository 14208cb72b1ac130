//! `aureole circuit contract`: the Solidity contract that verifies a circuit's proofs.

mod foundry;

use std::fs;

use anyhow::{Context as _, anyhow, bail};
use aureole_client::rest;
use aureole_ir::{Field, PublicInput};
use serde_json::json;

use super::{ready, together};
use crate::arguments::Contract;
use crate::bundle::Chain;
use crate::commands::recorded::Recorded;
use crate::commands::task;
use crate::context::Context;
use crate::files;
use crate::host::{check_contract, failure, refused};
use crate::workbench::Purpose;
use crate::{print, progress, statement};

/// A contract with the facts of its circuit.
struct CircuitContract {
    contract: rest::Contract,
    field: Field,
    inputs: Vec<PublicInput>,
    /// How many inputs one proof covers.
    statements: u32,
    /// Whose key it has, in words.
    origin: String,
    /// circom's spelling of the public inputs, by name.
    signals: Signals,
    /// The circuit, if its key was made on this machine.
    recorded: Option<Recorded>,
}

/// Writes the contract, unless Ethereum would refuse it.
pub(super) async fn run(context: &Context, options: &Contract) -> anyhow::Result<()> {
    if let Some(folder) = &options.foundry {
        foundry::check_folder(folder)?;
    }
    let verifier = verifier_name(options.name.as_deref())?;
    let mut made = match options.source.is_local() && !options.on_node {
        true => local(context, options).await?,
        false => of_node(context, options).await?,
    };
    made.inputs.sort_by_key(|input| input.column);
    let cost = &made.contract.cost;
    let fewer = options
        .together
        .map_or("", |_| ", or prove fewer inputs together");
    check_contract(cost.code_bytes, cost.code_bytes_max)
        .map_err(|problem| anyhow!("{}{fewer}", problem.detail))?;
    let mut checks = None;
    let file = match (&options.foundry, &options.out) {
        (Some(folder), _) => {
            checks = Some(project(options, &made).await?.write(folder)?);
            folder.join(foundry::VERIFIER)
        }
        (None, Some(file)) => {
            // Each name that the file declares ends in this word.
            fs::write(file, made.contract.solidity.replace("Verifier", &verifier))
                .with_context(|| format!("could not write {}", file.display()))?;
            file.clone()
        }
        (None, None) => bail!("give -o FILE.sol or --foundry DIR"),
    };
    report(
        context,
        options,
        &made,
        &file.to_string_lossy(),
        checks.as_ref(),
    )
}

async fn project<'a>(
    options: &'a Contract,
    made: &'a CircuitContract,
) -> anyhow::Result<foundry::Project<'a>> {
    let calldata = match (&options.proof, &made.recorded, options.source.folder()) {
        (Some(bundle), ..) => foundry::calldata_of(bundle, &made.contract)?,
        (None, Some(recorded), Some(folder)) if made.statements == 1 => {
            foundry::prove_example(folder, recorded).await?
        }
        _ => bail!(foundry::NEEDS_PROOF),
    };
    Ok(foundry::Project {
        contract: &made.contract,
        field: made.field,
        inputs: &made.inputs,
        signals: &made.signals,
        statements: made.statements,
        nullifier: options.nullifier.as_deref(),
        free: &options.free,
        calldata,
    })
}

/// The word in place of `Verifier`.
fn verifier_name(given: Option<&str>) -> anyhow::Result<String> {
    let Some(given) = given else {
        return Ok("Verifier".to_owned());
    };
    let is_name = given.starts_with(|it: char| it.is_ascii_alphabetic())
        && given
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '_');
    anyhow::ensure!(
        is_name,
        "--name must begin with a letter, and have only letters, digits and _, such as Withdraw"
    );
    Ok(format!(
        "{}Verifier",
        given.strip_suffix("Verifier").unwrap_or(given)
    ))
}

/// The name of the contract with functions.
fn name(contract: &rest::Contract) -> &'static str {
    match contract.cost.forgeable {
        true => "ForgeableVerifier",
        false => "Verifier",
    }
}

type Signals = std::collections::BTreeMap<String, String>;

fn spelled<'a>(name: &'a str, signals: &'a Signals) -> &'a str {
    signals.get(name).map_or(name, String::as_str)
}

fn listed(inputs: &[PublicInput], signals: &Signals) -> String {
    let each = inputs
        .iter()
        .map(|input| match (spelled(&input.name, signals), input.rows) {
            (name, 1) => name.to_owned(),
            (name, rows) => format!("{name}[{rows}]"),
        });
    Vec::from_iter(each).join(", ")
}

fn report(
    context: &Context,
    options: &Contract,
    made: &CircuitContract,
    file: &str,
    checks: Option<&foundry::Checks>,
) -> anyhow::Result<()> {
    let (contract, cost) = (&made.contract, &made.contract.cost);
    let called = name(contract).replace("Verifier", &verifier_name(options.name.as_deref())?);
    let inputs = made
        .inputs
        .iter()
        .map(|input| json!({"name": input.name, "rows": input.rows}));
    let mut document = json!({
        "file": file,
        "public_inputs": Vec::from_iter(inputs),
        "key_source": if made.recorded.is_some() { "local" } else { "node" },
        "code_bytes": cost.code_bytes,
        "code_bytes_max": cost.code_bytes_max,
        "gas": cost.gas,
        "calldata_bytes": cost.calldata_bytes,
        "abi": contract.abi,
        "solc_version": contract.solc_version,
        "solc_settings": contract.solc_settings,
        "key_digest": contract.key_digest,
        "params_digest": cost.params_digest,
        "forgeable": cost.forgeable,
    });
    if let Some(checks) = checks {
        document["application"] = json!(checks);
    }
    print::result(context.output, &document, |_| {
        print::line(format_args!("contract  {file}"));
        print::line(format_args!("key       {}", contract.key_digest));
        print::line(format_args!("          {}", made.origin));
        print::line(format_args!(
            "inputs    {}",
            listed(&made.inputs, &made.signals)
        ));
        print::line(format_args!(
            "code      about {} bytes, of at most {}",
            cost.code_bytes, cost.code_bytes_max
        ));
        print::line(format_args!(
            "gas       about {} a transaction, by the fork Osaka",
            cost.gas
        ));
        let solc = &contract.solc_version;
        print::line(format_args!(
            "compile   with solc {solc} or later, and your project's settings"
        ));
        print::line(format_args!(
            "call      {called}.verify(publicInputs, proof)"
        ));
        if let Some(checks) = checks {
            let list = |names: &[String]| {
                if names.is_empty() {
                    "nothing".to_owned()
                } else {
                    Vec::from_iter(names.iter().map(|it| spelled(it, &made.signals))).join(", ")
                }
            };
            print::line(format_args!(
                "once      {}",
                spelled(&checks.nullifier, &made.signals)
            ));
            print::line(format_args!("fixed     {}", list(&checks.fixed)));
            print::line(format_args!("unchecked {}", list(&checks.unchecked)));
        }
        if let Some(folder) = &options.foundry {
            print::line(format_args!(
                "test      with `forge test` in {}",
                folder.display()
            ));
        }
        if cost.forgeable {
            print::line("WARNING   for trials only: anybody can forge proofs for this contract");
        }
    })
}

/// The contract of a node's plugin or circuit.
async fn of_node(context: &Context, options: &Contract) -> anyhow::Result<CircuitContract> {
    let (client, name) = (context.client()?, options.source.path.to_string_lossy());
    let mut circuit = ready(context, &name, options.params.as_deref()).await?;
    if !circuit.is_settled() {
        let spinner = progress::spinner(context.output, "waiting for the circuit's keys");
        circuit = client.circuit(&circuit.id, task::FOLLOW).await?;
        spinner.finish_and_clear();
    }
    let circuit = together(context, circuit, options.together).await?;
    let signals = statement::presentation(&client, &circuit).await?.signals;
    let inputs = circuit.public_inputs.into_iter();
    Ok(CircuitContract {
        signals,
        // A node that names no field has contracts over BN254 alone.
        field: circuit
            .field
            .as_deref()
            .and_then(Field::named)
            .unwrap_or(Field::Bn254Scalar),
        contract: client.contract(&circuit.id).await?,
        inputs: inputs
            .map(|input| PublicInput::new(input.name, input.column, input.rows))
            .collect(),
        statements: circuit.inputs.unwrap_or(1),
        origin: format!("the node's key for circuit {}", circuit.id),
        recorded: None,
    })
}

/// The contract of a crate or a component, without a node.
async fn local(context: &Context, options: &Contract) -> anyhow::Result<CircuitContract> {
    let (source, params, inputs) = (&options.source, options.params.as_deref(), options.together);
    let component = source.component_for(Some(Chain::Evm))?;
    let params = params.map(files::json).transpose()?;
    let recorded = Recorded::record(context, component, params, Purpose::Real).await?;
    let recorded = recorded.together(inputs).await?;
    let (verifier, circuit) = (&recorded.host.bench.verifier, &recorded.recording.digest);
    let spinner = progress::spinner(context.output, "making the key");
    let key = verifier
        .verifying_key(circuit)
        .await
        .map_err(refused)
        .map_err(failure)?;
    let contract = verifier
        .contract(circuit)
        .await
        .map_err(refused)
        .map_err(failure)?;
    spinner.finish_and_clear();
    let cost = contract.cost;
    let contract = rest::Contract {
        solidity: contract.solidity,
        abi: serde_json::from_str(&contract.abi)?,
        solc_version: contract.solc_version,
        solc_settings: serde_json::from_str(&contract.solc_settings)?,
        key_digest: key.key_digest,
        cost: rest::ContractCost {
            code_bytes: cost.code_bytes,
            code_bytes_max: cost.code_bytes_max,
            calldata_bytes: cost.calldata_bytes,
            gas: cost.gas,
            params_digest: cost.params_digest,
            forgeable: cost.forgeable,
        },
    };
    Ok(CircuitContract {
        contract,
        field: recorded.recording.circuit.circuit().field,
        inputs: recorded.recording.circuit.circuit().public_inputs.clone(),
        signals: recorded.presentation().signals,
        statements: inputs.unwrap_or(1),
        origin: format!(
            "made on this machine from the {} {}. A node's key can differ: for that, name the plugin and add --on-node",
            source.folder().map_or("file", |_| "folder"),
            source.path.display()
        ),
        recorded: Some(recorded),
    })
}
