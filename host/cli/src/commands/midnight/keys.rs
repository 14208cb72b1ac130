//! Makes the keys of Midnight's built-in circuits as a worker does. The prover refuses a key that differs from the
//! published one.

use anyhow::bail;
use aureole_ir::Circuit;
use aureole_node::midnight::{CircuitFiles, Mirror, ZKIR};
use aureole_prover::midnight::ParamsDir;
use aureole_worker_engine::Error;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::json;

use crate::cache::imported_dir;
use crate::context::Context;
use crate::progress;
use crate::workbench::{Purpose, Workbench};

/// Fails if a circuit is refused. For each circuit whose key could not be made on this machine, returns the reason.
pub(super) async fn compare(
    context: &Context,
    mirror: &Mirror,
    circuits: &[CircuitFiles],
) -> anyhow::Result<Vec<Option<String>>> {
    let bench = match Workbench::open(Purpose::Real) {
        Ok(bench) => bench,
        Err(error) => return Ok(vec![Some(format!("{error:#}")); circuits.len()]),
    };
    let mut skipped = Vec::new();
    for files in circuits {
        let name = files.circuit.name;
        let spinner = progress::spinner(context.output, &format!("making the key of {name}"));
        let failure = make(&bench, mirror, files).await.err();
        spinner.finish_and_clear();
        if let Some(refusal @ Error::Refused(_)) = failure.as_ref().and_then(|it| it.downcast_ref())
        {
            bail!(
                "Aureole cannot make the published key of {name}, so nothing was installed: {refusal}"
            );
        }
        skipped.push(failure.map(|error| format!("{error:#}")));
    }
    Ok(skipped)
}

async fn make(bench: &Workbench, mirror: &Mirror, files: &CircuitFiles) -> anyhow::Result<()> {
    let [zkir, key] = files
        .contents
        .each_ref()
        .map(|bytes| STANDARD.encode(bytes));
    let params = json!({"zkir": zkir, "verifying_key": key}).to_string();
    let plugin = bench.depot.put(ZKIR.to_vec()).await?;
    let circuit = bench
        .sandboxes
        .circuit(&plugin, params.as_bytes())
        .await?
        .value;
    let (folder, (_, k)) = (imported_dir()?, Circuit::decode_head(&circuit)?);
    if ParamsDir::within(&folder).list().all(|file| file.k < k) {
        mirror.fetch_params(&folder, k, |_, _| {}).await?;
    }
    bench.provers.prepare(&circuit).await?;
    Ok(())
}
