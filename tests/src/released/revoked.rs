//! A revoked certificate and a revoked join token in a cluster's ledger.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde_json::Value;

use crate::cli::{self, CommandOutput};
use crate::cluster::Cluster;
use crate::params_dir;

/// Revokes a new certificate and a new token, and writes their ids into `revoked.json`.
///
/// # Errors
/// When a command fails.
pub fn record_revocations(cluster: &Cluster, folder: &Path) -> anyhow::Result<()> {
    let token = as_admin(cluster, "cluster token new --dir cluster --role worker")?.text()?;
    fs::write(cluster.folder().join("cluster/token"), token)?;
    for line in [
        "cluster certificate --dir cluster --role worker --name stolen -o cluster/stolen",
        "cluster revoke --certificate cluster/stolen",
        "cluster revoke --token cluster/token",
    ] {
        as_admin(cluster, line)?.text()?;
    }
    let ids = revocations(cluster)?.to_string();
    Ok(fs::write(folder.join("revoked.json"), ids)?)
}

/// Lists the ids that the cluster has revoked.
///
/// # Errors
/// When the cluster does not answer.
pub fn revocations(cluster: &Cluster) -> anyhow::Result<Value> {
    let mut list = as_admin(cluster, "cluster certificates --output json")?.json()?;
    Ok(list["revoked"].take())
}

fn as_admin(cluster: &Cluster, line: &str) -> anyhow::Result<CommandOutput> {
    let coordinator = cluster.server("c1")?.internal.as_ref();
    let mut command = cli::command(&params_dir()?, None, cluster.folder())?;
    command.env("AUREOLE_COORDINATOR", coordinator.context("no address")?);
    command.env("AUREOLE_ADMIN", "cluster/admin");
    cli::run(command.args(line.split(' ')))
}
