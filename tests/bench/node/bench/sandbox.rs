//! `sandbox-call PROGRAM FOLDER CELLS`: one witness in a sandbox process of that `aureole`, called as a worker calls it.
//!
//! The folder has `plugin.wasm`, `params.json` and `input.json`. This prints the seconds that a task would show as
//! `timings_ms.witness`. It is a step of `cargo xtask bench sandbox`, whose own workspace lacks the worker's crates.

use std::{fs, path::Path};

use anyhow::bail;
use aureole_store::{Depot, Secret};
use aureole_worker::{ChildCommand, Sandboxes, SandboxesConfig};

pub(crate) async fn call(arguments: &[String]) -> anyhow::Result<()> {
    let [program, folder, cells] = arguments else {
        bail!("give the program, the folder and the number of advice cells");
    };
    let path = |name| Path::new(folder).join(name);
    let command = ChildCommand {
        program: program.into(),
        args: vec!["child".to_owned()],
    };
    let depot = Depot::open(&path("depot"))?;
    let component = depot.put(fs::read(path("plugin.wasm"))?).await?;
    let sandboxes = Sandboxes::new(SandboxesConfig::new(command, path("code")), depot.into())?;
    let (params, input) = (
        fs::read(path("params.json"))?,
        fs::read(path("input.json"))?,
    );
    let (sandboxes, input) = (sandboxes.for_cells(cells.parse()?), Secret::new(input));
    let witness = sandboxes
        .witness_for_prover(&component, &params, &input)
        .await?;
    println!("{}", witness.took.as_secs_f64());
    Ok(())
}
