//! `aureole admin finish-restore`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::ensure;
use aureole_config::Config;
use aureole_operator::restore::{FinishRequest, RevokedId, finish_restore, surviving_withdrawals};
use clap::Args;

use crate::context::Context;
use crate::print;

/// The arguments.
#[derive(Debug, Args)]
pub(crate) struct FinishRestore {
    /// Repeat all that was revoked, erased, unshared, deleted or removed, as a coordinator from before
    /// the restore knew it: its folder, or its file revocations.txt
    #[arg(long, value_name = "PATH")]
    from: Vec<PathBuf>,
    /// Revoke this again: aur_..., crt_..., join-token:ID, tenant:NAME or verifying-key:DIGEST
    #[arg(long, value_name = "ID,...", value_delimiter = ',')]
    revoke: Vec<String>,
    /// Nothing was revoked, erased or otherwise withdrawn after the backup
    #[arg(long, conflicts_with_all = ["from", "revoke"])]
    nothing_revoked: bool,
    /// Configuration file of the coordinator
    #[arg(long, value_name = "FILE", env = "AUREOLE_CONFIG")]
    config: Option<PathBuf>,
    /// The coordinator's data folder [default: the configuration's, or .aureole]
    #[arg(long, value_name = "DIR", env = "AUREOLE_DATA_DIR")]
    data_dir: Option<PathBuf>,
}

pub(super) async fn run(context: &Context, given: FinishRestore) -> anyhow::Result<()> {
    let config = given.config.as_deref().map(Config::read).transpose()?;
    let folder = given.data_dir;
    let folder = folder.unwrap_or_else(|| config.unwrap_or_default().data_dir);
    // Not parsed by clap, whose error would repeat a whole API key.
    let typed = given.revoke.iter().map(|id| id.parse::<RevokedId>());
    let typed: Result<_, _> = typed.collect();
    let mut request = FinishRequest {
        typed: typed.map_err(|why| anyhow::anyhow!("--revoke: {why}"))?,
        listed: BTreeSet::new(),
        release: given.nothing_revoked || !given.from.is_empty() || !given.revoke.is_empty(),
    };
    for path in &given.from {
        request.listed.extend(surviving_withdrawals(path)?);
    }
    let report = finish_restore(&folder, &request).await?;
    print::result(context.output, &report, |report| {
        for id in &report.revoked {
            // Other withdrawals than revocations begin with their own word.
            let verb = if id.contains(' ') {
                "repeated"
            } else {
                "revoked"
            };
            print::line(format_args!("{verb:<9} {id}"));
        }
        if !report.was_held {
            return print::line("no restore is unfinished here, so nothing is held");
        }
        let state = if request.release { "released" } else { "held" };
        for it in &report.valid {
            print::line(format!("{state:<9} {}  {}", it.id, it.holder).trim_end());
        }
        print::line(format_args!(
            "{state:<9} all other certificates and join tokens"
        ));
    })?;
    ensure!(
        request.release || !report.was_held,
        "the restore is not finished: say what was revoked after the backup, with --from, --revoke or \
         --nothing-revoked"
    );
    Ok(())
}
