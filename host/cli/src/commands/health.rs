//! `aureole health`: shows whether the node accepts work.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::anyhow;
use aureole_client::Client;
use aureole_client::rest::Health;
use tokio::time::timeout;

use crate::context::Context;
use crate::print;

/// How long a node may take: it answers within two seconds even where provers have every core.
const PATIENCE: Duration = Duration::from_secs(10);

/// Asks and prints; a node that takes no work is an answer with exit code 1.
pub(crate) async fn run(context: &Context) -> anyhow::Result<ExitCode> {
    let client = context.client()?;
    let health = timeout(PATIENCE, ask(&client)).await.map_err(|_| {
        anyhow!(
            "{} did not answer within {} s: the process or its disk is stalled",
            context.url,
            PATIENCE.as_secs()
        )
    })??;
    print::result(context.output, &health, |health| {
        let ready = if health.ready { "ready" } else { "NOT ready" };
        match health.version.as_str() {
            "" => print::line(format_args!("{ready}  (the details need a valid API key)")),
            version => print::line(format_args!("{ready}  version {version}")),
        }
        for check in &health.checks {
            let held = if check.ok { "ok" } else { "NOT ok" };
            let detail = check.detail.as_deref().unwrap_or_default();
            print::line(format_args!("  {:<12} {held:<7} {detail}", check.name));
        }
    })?;
    Ok(match health.ready {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    })
}

/// One that does not even live is told apart from one that is not ready.
async fn ask(client: &Client) -> Result<Health, aureole_client::Error> {
    client.live().await?;
    client.ready().await
}
