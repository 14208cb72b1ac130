//! `aureole worker`: lists workers and lifts quarantines.

use aureole_client::rest::{WorkerInfo, WorkerList};

use crate::arguments::Worker;
use crate::context::Context;
use crate::print;

/// Runs the verb.
pub(crate) async fn run(context: &Context, verb: Worker) -> anyhow::Result<()> {
    let client = context.client()?;
    let listed = match verb {
        Worker::List => client.workers().await?,
        Worker::Trust { name } => client.trust_worker(&name).await?,
    };
    print::result(context.output, &listed, show)
}

fn show(listed: &WorkerList) {
    for worker in &listed.workers {
        let standing = match (&worker.quarantined_at, &worker.set_aside) {
            (Some(since), _) => format!("in quarantine since {since}"),
            (None, Some(code)) => format!("set aside after {code}"),
            (None, None) if let Some(at) = &worker.lost_at => format!("lost at {at}"),
            (None, None) if !worker.joined => "away".to_owned(),
            (None, None) if worker.draining => "draining".to_owned(),
            (None, None) => "joined".to_owned(),
        };
        let invalid = format!("{} invalid proofs", worker.invalid_proofs);
        let mut parts = vec![worker.name.clone(), standing, invalid];
        parts.extend(abilities(worker));
        print::line(format_args!("{}", parts.join("  ")));
    }
}

/// What a worker can do, as far as it has reported.
fn abilities(worker: &WorkerInfo) -> impl Iterator<Item = String> {
    let abilities = [
        Some(worker.backends.join(", ")).filter(|backends| !backends.is_empty()),
        worker.k_max.map(|k| format!("k up to {k}")),
        worker.ceremony_k.map(|k| format!("ceremony up to k = {k}")),
        worker.memory_bytes.map(|all| format!("{} MiB", all >> 20)),
        worker.version.as_ref().map(|it| format!("version {it}")),
    ];
    let gpus = worker.gpus.iter();
    let gpus = gpus.map(|gpu| {
        format!(
            "{} with {} MiB",
            print::foreign(&gpu.name),
            gpu.memory_bytes >> 20
        )
    });
    abilities.into_iter().flatten().chain(gpus)
}
