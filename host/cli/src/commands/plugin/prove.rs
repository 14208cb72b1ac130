//! `aureole plugin prove`: makes one proof with a crate's component, without a node.

use std::path::PathBuf;

use anyhow::{Context as _, bail};
use clap::Args;

use super::examples;
use super::source::Source;
use crate::commands::local;
use crate::commands::recorded::Recorded;
use crate::context::Context;
use crate::files;
use crate::host::failure;
use crate::inputs::Inputs;
use crate::workbench::Purpose;

/// Prove one input on this machine, without a node.
///
/// With `--for evm` a contract on Ethereum can verify the proof. `aureole params import` must have imported
/// parameters, and `aureole circuit contract` writes the contract. `-o` then also writes the calldata.
#[derive(Debug, Args)]
pub(crate) struct Prove {
    #[command(flatten)]
    source: Source,
    /// JSON file with the input; `-` reads standard input
    #[arg(long, value_name = "FILE", required_unless_present = "example")]
    input: Option<PathBuf>,
    /// Take input and parameters from the crate's example of this name
    #[arg(long, value_name = "NAME", conflicts_with_all = ["input", "params"])]
    example: Option<String>,
    /// JSON file with the circuit's parameters, where the plugin's defaults will not do
    #[arg(long, value_name = "FILE")]
    params: Option<PathBuf>,
    #[command(flatten)]
    to: crate::bundle::Destination,
}

/// Builds where there is a crate, then proves.
pub(super) async fn run(context: &Context, options: &Prove) -> anyhow::Result<()> {
    let Prove {
        source,
        input,
        example,
        params,
        to,
    } = options;
    let (params, input) = match (example, input) {
        (Some(name), _) => {
            let folder = source
                .folder()
                .context("--example needs a crate's folder, not a component file")?;
            let mut examples = examples::read(folder)?;
            let Some(at) = examples.iter().position(|example| example.name == *name) else {
                let names: Vec<String> = examples.into_iter().map(|example| example.name).collect();
                bail!(
                    "there is no example `{name}`; there are: {}",
                    names.join(", ")
                );
            };
            let example = examples.swap_remove(at);
            (example.params, example.input)
        }
        (None, Some(input)) => (
            params.as_deref().map(files::json).transpose()?,
            files::json(input)?,
        ),
        (None, None) => bail!("give --input FILE or --example NAME"),
    };
    let recorded = Recorded::record(context, source.component()?, params, Purpose::Real).await?;
    if let Ok(input) = recorded.check_input(&input) {
        let compared = recorded.host.check_layouts(&recorded.recording, &input);
        compared.await.map_err(failure)?;
    }
    local::prove(context, recorded, source.chain, Inputs::One(input), to).await
}
