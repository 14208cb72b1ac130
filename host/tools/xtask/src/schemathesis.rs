//! `cargo xtask schemathesis`: the OpenAPI document against a running node, all phases.

use std::path::Path;

use aureole_servers::Need;

use crate::{shell, test, tools};

/// Number of requests and random seed.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Random seed
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Requests for each operation in the fuzzing phase
    #[arg(long, default_value_t = 100)]
    examples: u32,
}

/// Builds the node, and runs the story that starts it and the tool.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    tools::install(&[Need::Schemathesis]);
    Need::Schemathesis.require()?;
    test::build_plugins(workspace, &["first-party"])?;
    shell::step("building the node");
    // The whole workspace, as the tests build it: a part of it has other features, and is built anew.
    shell::run(shell::cargo(workspace).args(["build", "--workspace", "--bins"]))?;
    shell::step("running schemathesis");
    shell::run(
        shell::cargo(workspace)
            .args(["test", "-p", "aureole-tests", "--test", "e2e"])
            .args(["--", "--nocapture", "openapi::"])
            .env("AUREOLE_SCHEMATHESIS_SEED", options.seed.to_string())
            .env(
                "AUREOLE_SCHEMATHESIS_EXAMPLES",
                options.examples.to_string(),
            ),
    )
}
