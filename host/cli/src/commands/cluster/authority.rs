//! `aureole cluster authority`: the three steps that replace a cluster's authority.

use std::path::Path;

use anyhow::ensure;
use aureole_node::tls::Succession;
use serde_json::json;

use crate::arguments::{AuthorityStep, CoordinatorAccess};
use crate::commands::Context;
use crate::print;

pub(super) async fn run(context: &Context, step: AuthorityStep) -> anyhow::Result<()> {
    let (AuthorityStep::New { dir }
    | AuthorityStep::Renew { dir }
    | AuthorityStep::Drop { dir, .. }) = &step;
    let mut succession = Succession::open(dir)?;
    let (folders, next) = match &step {
        AuthorityStep::New { .. } => (
            succession.trust_both()?,
            "give admin/ca.pem to the API's clients and admin/browser-ca.pem to browsers, and replace the workers \
             that joined by a token with ones that have a new token; then run `aureole cluster authority renew`",
        ),
        AuthorityStep::Renew { .. } => (
            succession.renew_all()?,
            "then run `aureole cluster authority drop`",
        ),
        AuthorityStep::Drop {
            coordinator, force, ..
        } => {
            succession.check_renewed()?;
            if let Some(coordinator) = coordinator.as_ref().filter(|_| !force) {
                check_unused(&succession, dir, coordinator).await?;
            }
            (
                succession.drop_old()?,
                "give ca.pem to the API's clients, and to the workers that joined by a token; remove the old \
                 authority from browsers",
            )
        }
    };
    let authority = succession.authority();
    let made = json!({"authority": authority, "folders": folders});
    print::result(context.output, &made, |_| {
        print::line(format_args!(
            "the authority is {authority}; copy each of these folders to its machine:"
        ));
        for folder in &folders {
            print::line(format_args!("  {}", folder.display()));
        }
        print::line(next);
    })
}

/// Refuses while a running process would be shut out.
async fn check_unused(
    succession: &Succession,
    dir: &Path,
    coordinator: &str,
) -> anyhow::Result<()> {
    let access = CoordinatorAccess::Address {
        coordinator: coordinator.to_owned(),
        admin: Some(dir.join("admin")),
    };
    let seen = super::operator(&access).await?.certificates().await?;
    let new = succession.authority().to_string();
    let old = seen
        .certificates
        .iter()
        .filter(|it| it.connected && !it.revoked && it.authority != new);
    let silent = seen
        .silent_members
        .iter()
        .map(|id| format!("member {id}, which does not answer"));
    let old = Vec::from_iter(old.map(|it| format!("{} {}", it.id, it.name)).chain(silent));
    ensure!(
        old.is_empty(),
        "these may still use the old authority:\n  {}\ngive them their new folders and wait a minute, or shut them \
         out with --force",
        old.join("\n  ")
    );
    Ok(())
}
