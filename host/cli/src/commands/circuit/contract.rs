//! `aureole circuit contract`: the Solidity contract that verifies a circuit's proofs.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, anyhow};
use aureole_client::rest;
use clap::Args;
use serde_json::json;

use super::{ready, together};
use crate::bundle::Chain;
use crate::commands::plugin::source::Source;
use crate::commands::recorded::Recorded;
use crate::commands::{Context, read_json};
use crate::host::{check_contract, failure, refused};
use crate::workbench::Purpose;
use crate::{print, progress};

/// Write the Solidity contract that verifies a circuit's proofs on Ethereum.
///
/// PATH is a crate or a component, and no node is needed then; import the parameters first, with `aureole params
/// import`. Otherwise it is a plugin or a circuit of the node. The command shows the size of the contract's code,
/// the gas of a call, and the settings to compile it with.
#[derive(Debug, Args)]
pub(crate) struct Contract {
    #[command(flatten)]
    source: Source,
    /// JSON file with the circuit's parameters, in place of the plugin's defaults
    #[arg(long, value_name = "FILE")]
    params: Option<PathBuf>,
    /// For proofs of this many inputs, as `aureole prove --together` makes them
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(rest::TOGETHER_INPUTS_MAX)))]
    together: Option<u32>,
    /// File for the contract
    #[arg(short = 'o', long = "out", value_name = "FILE.sol")]
    out: PathBuf,
}

/// Writes the contract, unless Ethereum would refuse it.
pub(super) async fn run(context: &Context, options: &Contract) -> anyhow::Result<()> {
    let (source, params) = (&options.source, options.params.as_deref());
    let contract = match source.path.exists() {
        true => local(context, source, params, options.together).await?,
        false => {
            let name = source.path.to_string_lossy();
            let circuit = ready(context, &name, params).await?;
            let circuit = together(context, circuit, options.together).await?;
            context.client()?.contract(&circuit.id).await?
        }
    };
    let cost = &contract.cost;
    let fewer = options
        .together
        .map_or("", |_| ", or prove fewer inputs together");
    check_contract(cost.code_bytes, cost.code_bytes_max)
        .map_err(|problem| anyhow!("{}{fewer}", problem.detail))?;
    let file = options.out.display();
    fs::write(&options.out, &contract.solidity)
        .with_context(|| format!("could not write {file}"))?;
    let document = json!({
        "file": options.out,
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
    print::result(context.output, &document, |_| {
        print::line(format_args!("contract  {file}"));
        print::line(format_args!(
            "code      about {} bytes, of at most {}",
            cost.code_bytes, cost.code_bytes_max
        ));
        print::line(format_args!("gas       about {} a call", cost.gas));
        print::line(format_args!(
            "compile   with solc {} and the settings {}",
            contract.solc_version, contract.solc_settings
        ));
        print::line("call      with the calldata that `aureole prove --for evm -o DIR` writes");
        if cost.forgeable {
            print::line("WARNING   for trials only: anybody can forge proofs for this contract");
        }
    })
}

/// The contract of a crate or a component, without a node.
async fn local(
    context: &Context,
    source: &Source,
    params: Option<&Path>,
    inputs: Option<u32>,
) -> anyhow::Result<rest::Contract> {
    let component = source.component_for(Some(Chain::Evm))?;
    let params = params.map(read_json).transpose()?;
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
    Ok(rest::Contract {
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
    })
}
