//! `aureole cluster certificates` and `revoke`.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, bail};
use aureole_authority::{Identity, Name, Role, Token, read_certificates};
use aureole_operator::{CertificatesReport, Operator, RevokeTarget};

use crate::arguments::Revocable;
use crate::context::Context;
use crate::{files, print};

/// What stands before a token's id in the list and in the audit trail.
const TOKEN: &str = "join-token:";

/// Reads what the arguments name.
pub(super) fn target(given: Revocable, unseen: bool) -> anyhow::Result<RevokeTarget> {
    match given {
        Revocable {
            certificate: Some(path),
            ..
        } => certificate(&path),
        Revocable {
            worker: Some(name), ..
        } => Ok(RevokeTarget::Worker(name)),
        Revocable {
            token: Some(text), ..
        } => token(&text),
        Revocable { id: Some(id), .. } if id.starts_with(TOKEN) => token(&id),
        Revocable { id, .. } => Ok(RevokeTarget::Id {
            id: id.unwrap_or_default(),
            unseen,
        }),
    }
}

fn certificate(path: &Path) -> anyhow::Result<RevokeTarget> {
    let [_, in_folder, _] = Identity::files(path);
    let path = if path.is_dir() { &in_folder } else { path };
    let mut all = read_certificates(path)?.into_iter();
    let own = all.find(|it| it.name().is_some()).with_context(|| {
        format!(
            "{} is no certificate of a cluster's process, as node.pem is. Clients learn of no revocation, so for a \
             stolen ca.key or api.key see `aureole cluster authority --help`",
            path.display()
        )
    })?;
    Ok(RevokeTarget::File(own))
}

/// Takes an id, a token's file, or the leaked token itself. No error repeats the text, which may be a secret.
fn token(text: &str) -> anyhow::Result<RevokeTarget> {
    let id = text.trim().trim_start_matches(TOKEN);
    let token: Token = if id.len() == 16 && id.bytes().all(|it| it.is_ascii_hexdigit()) {
        return Ok(RevokeTarget::Token(id.to_ascii_lowercase()));
    } else if Path::new(text).is_file() {
        files::text(Path::new(text))?.parse()?
    } else if id.starts_with("aureole-join-") {
        id.parse()?
    } else {
        bail!("--token takes a token's id of 16 hexadecimal digits, or the file with the token");
    };
    Ok(RevokeTarget::Token(token.id().to_string()))
}

pub(super) async fn list(context: &Context, operator: &Operator) -> anyhow::Result<()> {
    print::result(context.output, &operator.certificates().await?, |report| {
        show(report);
        if !report.revoked.is_empty() {
            print::line(format_args!("revoked: {}", report.revoked.join(" ")));
        }
    })
}

pub(super) async fn run(
    context: &Context,
    operator: &Operator,
    target: RevokeTarget,
) -> anyhow::Result<()> {
    print::result(context.output, &operator.revoke(target).await?, |report| {
        print::line(format_args!("revoked {}", report.revoked.join(" and ")));
        if report.certificates.is_empty() {
            print::line(
                "the coordinators know of no process that has used it; if you expected one, check the id",
            );
        } else {
            print::line(
                "every process with one of these certificates is shut out, and needs a new one:",
            );
        }
        show(report);
        advise(report);
    })
}

fn show(report: &CertificatesReport) {
    for it in &report.certificates {
        let state = match (it.revoked, it.connected) {
            (true, _) => "revoked",
            (false, _) if it.removed => "removed",
            (false, true) => "connected",
            (false, false) => "away",
        };
        let name = it.name.splitn(4, '/').last().unwrap_or_default();
        print::line(format_args!(
            "{}  {name:<28} {state:<9} until {:.10}  authority {}",
            it.id,
            it.expires_at.to_string(),
            it.authority
        ));
        let members = Vec::from_iter(it.members.iter().map(u64::to_string));
        let holders = [
            ("members", &members[..]),
            ("workers", &it.workers),
            ("from", &it.addresses),
            ("replaces", &it.replaces),
            ("join token", it.token.as_slice()),
        ];
        let holders = holders.iter().filter(|(_, all)| !all.is_empty());
        let holders =
            Vec::from_iter(holders.map(|(what, all)| format!("{what} {}", all.join(", "))));
        if !holders.is_empty() {
            print::line(format_args!("    {}", holders.join("; ")));
        }
    }
    for member in &report.silent_members {
        print::remark(format_args!(
            "member {member} did not answer, so its connections are not listed"
        ));
    }
}

/// Says what the holders could see, and how they could return.
fn advise(report: &CertificatesReport) {
    let revoked = &report.certificates;
    for token in BTreeSet::from_iter(revoked.iter().filter_map(|it| it.token.as_ref())) {
        if !report.revoked.contains(&format!("{TOKEN}{token}")) {
            print::line(format_args!(
                "until it expires, the holder's join token gives new certificates: aureole cluster revoke --token {token}"
            ));
        }
    }
    let workers = BTreeSet::from_iter(revoked.iter().flat_map(|it| it.workers.clone()));
    if !workers.is_empty() {
        print::line(
            "to list the tasks whose inputs they had, run this with an administrator's API key:",
        );
        let workers = Vec::from_iter(workers).join(",");
        print::line(format_args!("  aureole task list --all --worker={workers}"));
    }
    let has = |role| {
        revoked
            .iter()
            .any(|it| it.name.parse().is_ok_and(|name: Name| name.role == role))
    };
    if has(Role::Gateway) || has(Role::Coordinator) {
        print::line(
            "the holder could act as any caller, and saw the keys and inputs that passed through it: check \
             `aureole admin audit` and `aureole task list --all`",
        );
    }
    if has(Role::Coordinator) {
        print::line(
            "give that coordinator a new certificate, or remove it. If it was stolen and had ca.key, replace the \
             authority too, see `aureole cluster authority --help`",
        );
    }
}
