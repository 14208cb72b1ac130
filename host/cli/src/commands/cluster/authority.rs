//! `aureole cluster authority`: the three steps that replace a cluster's authority.

use anyhow::ensure;
use aureole_authority::Succession;
use aureole_ledger::Denylist;
use aureole_operator::Operator;
use serde_json::json;

use crate::arguments::{AuthorityStep, CoordinatorAccess};
use crate::context::Context;
use crate::print;

pub(super) async fn run(context: &Context, step: AuthorityStep) -> anyhow::Result<()> {
    let (AuthorityStep::New(given) | AuthorityStep::Renew(given) | AuthorityStep::Drop(given)) =
        &step;
    let admin = given.admin.clone().unwrap_or(given.dir.join("admin"));
    let (operator, denylist) = match given.coordinator.clone().filter(|_| !given.force) {
        Some(coordinator) => {
            let admin = Some(admin);
            let access = CoordinatorAccess::Address { coordinator, admin };
            (
                Some(informed(&access).await?),
                super::denylist(&access).await,
            )
        }
        None => (None, Operator::kept_denylist(&admin)),
    };
    let mut succession = Succession::open(&given.dir, denylist)?;
    let (files, next) = match &step {
        AuthorityStep::New(_) => (
            succession.trust_both()?,
            "give admin/ca.pem to the API's clients and admin/browser-ca.pem to browsers, and replace the workers \
             that joined by a token with ones that have a new token; then run `aureole cluster authority renew`",
        ),
        AuthorityStep::Renew(_) => (
            succession.renew_all()?,
            "then run `aureole cluster authority drop`",
        ),
        AuthorityStep::Drop(_) => {
            succession.check_renewed()?;
            if let Some(operator) = &operator {
                check_unused(&succession, operator).await?;
            }
            (
                succession.drop_old()?,
                "give ca.pem to the API's clients, and to the workers that joined by a token; remove the old \
                 authority from browsers",
            )
        }
    };
    let (authority, left_out) = (succession.authority(), succession.left_out()?);
    let mut folders = Vec::from_iter(files.iter().filter_map(|file| file.parent()));
    folders.dedup();
    let made =
        json!({"authority": authority, "files": files, "folders": folders, "left_out": left_out});
    print::result(context.output, &made, |_| {
        print::line(format_args!(
            "the authority is {authority}; copy only these files to their machines, whose other files may be newer:"
        ));
        for file in &files {
            print::line(format_args!("  {}", file.display()));
        }
        for folder in &left_out {
            print::line(format_args!(
                "left out, because its certificate is revoked or its coordinator was removed: {}",
                folder.display()
            ));
        }
        print::line(next);
    })
}

/// Reaches a coordinator that knows which certificates are revoked.
async fn informed(access: &CoordinatorAccess) -> anyhow::Result<Operator> {
    let operator = super::operator(access).await?;
    let status = operator.status(false).await?;
    ensure!(
        status.leader.is_some() && status.level >= Denylist::LEVEL,
        "the coordinators cannot say which certificates are revoked: they have no leader, or one runs an earlier \
         release. Mend that, or move the folders of revoked processes away and add --force"
    );
    Ok(operator)
}

/// Refuses while a running process would be shut out.
async fn check_unused(succession: &Succession, operator: &Operator) -> anyhow::Result<()> {
    let seen = operator.certificates().await?;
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
        "these may still use the old authority:\n  {}\ngive them their new files and wait a minute, or shut them \
         out with --force",
        old.join("\n  ")
    );
    Ok(())
}
