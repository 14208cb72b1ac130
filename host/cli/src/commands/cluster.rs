//! `aureole cluster`: creating a cluster, certificates, tokens, status, members, and removing
//! unused data.

mod authority;
mod revoke;

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::{anyhow, ensure};
use aureole_authority::{Authority, Identity, Role, Transport};
use aureole_config::Config;
use aureole_desk::health::certificates::expiry;
use aureole_ledger::Denylist;
use aureole_operator::init::{Plan, init_cluster};
use aureole_operator::{ArchiveReport, Change, ClusterReport, Collection, MemberReport, Operator};
use serde_json::json;

use crate::arguments::{Cluster, CoordinatorAccess, JoinToken};
use crate::context::Context;
use crate::output::Output;
use crate::print;

/// Runs a verb.
pub(crate) async fn run(context: &Context, verb: Cluster) -> anyhow::Result<()> {
    let standing = match verb {
        Cluster::Init {
            dir,
            coordinators,
            http,
            https,
            allow_plain_http,
            workers,
            enrol,
            origin,
        } => {
            if !allow_plain_http {
                check_loopback(&http)?;
            }
            let plan = Plan {
                coordinators,
                https: !https.is_empty(),
                http: [http, https].concat(),
                workers,
                enrol,
                origin,
                params_dir: None,
            };
            return init(context, &dir, &plan);
        }
        Cluster::Certificate {
            dir,
            role,
            name,
            out,
            https,
        } => {
            return certificate(context, &dir, &role, &name, &out, &https);
        }
        Cluster::Token(JoinToken::New { dir, role, ttl }) => {
            return token(context, &dir, &role, ttl);
        }
        Cluster::Certificates { access } => {
            return revoke::list(context, &operator(&access).await?).await;
        }
        Cluster::Revoke {
            target,
            unseen,
            access,
        } => {
            let target = revoke::target(target, unseen)?;
            revoke::run(context, &operator(&access).await?, target).await?;
            denylist(&access).await;
            return Ok(());
        }
        Cluster::Authority(step) => return authority::run(context, step).await,
        Cluster::Gc { dry_run, access } => {
            let collection = operator(&access).await?.collect(dry_run).await?;
            print::result(context.output, &collection, collected)?;
            let failed = collection
                .members
                .iter()
                .filter(|member| member.failure.is_some());
            let failed = Vec::from_iter(failed.map(|member| member.member.to_string()));
            ensure!(
                failed.is_empty(),
                "the collection failed on member {}, which may keep erased data: repeat the command when that is mended",
                failed.join(", ")
            );
            return Ok(());
        }
        Cluster::MoveBlobs { take_over, access } => {
            return move_blobs(context, &operator(&access).await?, take_over).await;
        }
        Cluster::Archive { accept, access } => {
            let archive = operator(&access).await?.archive(accept).await?;
            return print::result(context.output, &archive, archive_told);
        }
        Cluster::Status { local, access } => operator(&access).await?.status(local).await?,
        Cluster::Add {
            id,
            address,
            accept_loss,
            access,
        } => change(context, &access, &Change::Add(id, address), accept_loss).await?,
        Cluster::Remove {
            id,
            accept_loss,
            access,
        } => change(context, &access, &Change::Remove(id), accept_loss).await?,
        Cluster::TransferLeader { id, access } => operator(&access).await?.transfer(id).await?,
    };
    print::result(context.output, &standing, show)
}

/// Changes the members, and says what it waits for.
async fn change(
    context: &Context,
    access: &CoordinatorAccess,
    change: &Change,
    accept_loss: bool,
) -> anyhow::Result<ClusterReport> {
    let progress = |reason: &str| {
        if context.output == Output::Text {
            print::remark(format_args!("waiting: {reason}"));
        }
    };
    let standing = operator(access)
        .await?
        .change(change, accept_loss, progress)
        .await?;
    denylist(access).await;
    Ok(standing)
}

/// Refuses an API without TLS that other machines could call.
fn check_loopback(addresses: &[SocketAddr]) -> anyhow::Result<()> {
    for address in addresses {
        ensure!(
            address.ip().to_canonical().is_loopback(),
            "--http {address} would let API keys and private inputs cross the network without TLS: write --https in \
             place of --http, or add --allow-plain-http if a proxy or the network itself encrypts them"
        );
    }
    Ok(())
}

fn init(context: &Context, dir: &Path, plan: &Plan) -> anyhow::Result<()> {
    let founded = init_cluster(dir, plan)?;
    if plan.http.is_empty() {
        print::remark(
            "none of these processes serves the API: add a gateway, or begin again in a new folder with --https",
        );
    }
    let made = json!({
        "cluster": founded.cluster,
        "coordinators": founded.coordinators,
        "workers": founded.workers,
        "admin": founded.admin,
        "log_key": founded.log_key,
    });
    print::result(context.output, &made, |_| {
        print::line(format_args!(
            "created cluster {} in {}",
            founded.cluster,
            dir.display()
        ));
        print::line("copy each folder to its machine, set data_dir to its path there, and run:");
        for config in founded.coordinators.iter().chain(&founded.workers) {
            print::line(format_args!(
                "  aureole serve --config {}",
                config.display()
            ));
        }
        print::line(format_args!(
            "verify receipts of this cluster with the log key {}",
            founded.log_key
        ));
        if plan.https {
            let file = founded.admin.join("ca.pem");
            print::line(format_args!(
                "clients trust the API with AUREOLE_CA_FILE={}",
                file.display()
            ));
            print::line(format_args!(
                "browsers import {}, which vouches only for the API's hosts",
                Authority::browser_file(founded.admin.parent().unwrap_or(dir)).display()
            ));
        }
        print::line("keep ca.key secret: it can create certificates for any member of the cluster");
    })
}

fn certificate(
    context: &Context,
    dir: &Path,
    role: &str,
    name: &str,
    out: &Path,
    hosts: &[String],
) -> anyhow::Result<()> {
    let role = read_role(role)?;
    let authority = Authority::load(dir)?;
    let identity = authority.furnish(role, name, hosts, out)?;
    aureole_operator::private::folder(out, aureole_operator::private::KEYS)?;
    if authority.update_browser_file(dir, Some(out))? && context.output == Output::Text {
        print::remark(format_args!(
            "{} has new hosts: import it into browsers, in place of an earlier one",
            Authority::browser_file(dir).display()
        ));
    }
    let made = json!({"name": identity.name().to_string(), "dir": out});
    print::result(context.output, &made, |_| {
        print::line(format_args!("{} in {}", identity.name(), out.display()));
    })
}

fn token(context: &Context, dir: &Path, role: &str, ttl: Duration) -> anyhow::Result<()> {
    let role = read_role(role)?;
    let token = Authority::load(dir)?.token(role, ttl)?;
    let made = json!({
        "token": token.text(),
        "id": token.id(),
        "cluster": token.cluster(),
        "role": role.name(),
        "ttl_s": ttl.as_secs(),
    });
    // The token alone, so that `> FILE` makes the file.
    print::result(context.output, &made, |_| {
        print::line(token.text());
        print::remark(format_args!(
            "to revoke it: aureole cluster revoke --token {}",
            token.id()
        ));
    })
}

fn read_role(role: &str) -> anyhow::Result<Role> {
    role.parse()
        .map_err(|()| anyhow!("`{role}` is not a role: use coordinator, worker, gateway or admin"))
}

async fn move_blobs(context: &Context, operator: &Operator, take_over: bool) -> anyhow::Result<()> {
    let mut moved = operator.move_blobs(take_over).await?;
    let (mut copied, mut bytes) = (moved.copied, moved.copied_bytes);
    while moved.missing > moved.lost {
        let (there, all) = (moved.referenced - moved.missing, moved.referenced);
        print::remark(format_args!("{there} of {all} blobs are in {}", moved.url));
        moved = operator.move_blobs(false).await?;
        (copied, bytes) = (copied + moved.copied, bytes + moved.copied_bytes);
        if moved.copied == 0 && moved.lost > 0 {
            break;
        }
    }
    ensure!(
        moved.lost == 0,
        "{} blobs are lost: neither {} nor a coordinator has them; copy them from a backup, and \
         run the command again",
        moved.lost,
        moved.url
    );
    (moved.copied, moved.copied_bytes) = (copied, bytes);
    print::result(context.output, &moved, |moved| {
        print::line(format_args!(
            "all {} blobs are in {}; copied {copied} blobs of {bytes} bytes",
            moved.referenced, moved.url
        ));
        if !moved.collects {
            print::line("unused blobs stay there until you add --take-over: see --help");
        }
    })
}

fn collected(collection: &Collection) {
    let verb = match collection.dry_run {
        true => "would remove",
        false => "removed",
    };
    for member in &collection.members {
        match &member.failure {
            Some(why) => print::line(format_args!("  {:<4} failed: {why}", member.member)),
            None => print::line(format_args!(
                "  {:<4} {verb} {} blobs of {} bytes; {} are in use, {} are too new",
                member.member, member.count, member.bytes, member.referenced, member.young
            )),
        }
    }
}

fn archive_told(archive: &ArchiveReport) {
    let name = archive.archive.as_deref().unwrap_or("no archive");
    let Some(trouble) = &archive.trouble else {
        return print::line(format_args!("history is in {name}"));
    };
    let (blobs, bytes) = (archive.lost_blobs, archive.lost_bytes);
    if archive.accepted {
        print::line(format_args!("history is now in {name}"));
        print::line(format_args!(
            "within an hour, each coordinator removes {blobs} blobs of {bytes} bytes that only \
             the previous archive used"
        ));
        return;
    }
    print::line(trouble);
    print::line("finished tasks wait in the ledger, and no blob is removed");
    print::line(format_args!(
        "connect the right database again, or use this one with `aureole cluster archive \
         --accept`: then everything that it lacks is lost, with {blobs} blobs of {bytes} bytes"
    ));
}

/// Connects to the first coordinator that knows a leader, of a list separated by commas.
async fn operator(access: &CoordinatorAccess) -> anyhow::Result<Operator> {
    let (coordinator, admin) = match access {
        CoordinatorAccess::Config(file) => return Ok(Operator::beside(&Config::load(file)?)?),
        CoordinatorAccess::Address { coordinator, admin } => (coordinator, admin),
    };
    let transport = match admin {
        Some(folder) => {
            let identity = Identity::load(folder, Role::Admin)?;
            // No process holds this certificate, so no health check can warn of its end.
            if let Some(warning) =
                expiry("the administrator's", identity.certificate().expires_at())
            {
                print::remark(format_args!(
                    "{warning}: renew it with `aureole cluster certificate --role admin`"
                ));
            }
            Transport::tls(identity)
        }
        None => Transport::Plain,
    };
    let addresses: Vec<&str> = coordinator.split(',').map(str::trim).collect();
    if let Some(folder) = admin {
        Operator::learn_denylist(&addresses, addresses.len() / 2 + 1, &transport, folder).await;
    }
    Ok(Operator::reach(&addresses, &transport).await?)
}

/// Asks every coordinator which certificates are refused. The administrator's folder keeps the answer, because the
/// next command may reach only a revoked coordinator.
async fn denylist(access: &CoordinatorAccess) -> Denylist {
    if let CoordinatorAccess::Address {
        coordinator,
        admin: Some(folder),
    } = access
        && let Ok(identity) = Identity::load(folder, Role::Admin)
    {
        let addresses: Vec<&str> = coordinator.split(',').map(str::trim).collect();
        return Operator::learn_denylist(
            &addresses,
            addresses.len(),
            &Transport::tls(identity),
            folder,
        )
        .await;
    }
    Denylist::default()
}

fn show(standing: &ClusterReport) {
    let number =
        |value: Option<u64>| value.map_or_else(|| "-".to_owned(), |value| value.to_string());
    print::line(format_args!(
        "cluster {}  level {}  term {}  leader {}  applied {}  snapshot {}",
        standing.cluster,
        standing.level,
        standing.term,
        standing
            .leader
            .map_or_else(|| "none".to_owned(), |id| id.to_string()),
        number(standing.applied),
        number(standing.snapshot),
    ));
    for member in &standing.members {
        let part = match (member.leader, member.voter) {
            (true, _) => "leader",
            (false, true) => "voter",
            (false, false) => "learner",
        };
        print::line(format_args!(
            "  {:<4} {part:<8} {:<28} level {:<3} lag {:<6} missing blobs {}",
            member.id,
            member.address,
            number(member.level.map(u64::from)),
            number(member.lag),
            number(member.missing_blobs)
        ));
    }
    let members = standing.members.iter();
    let notes = members.flat_map(|member| [half(member), blobs_note(member)]);
    notes.flatten().for_each(print::line);
    if let Some(lacks) = &standing.accepted_loss {
        print::line(format_args!(
            "accepted the loss of all that no remaining member has: {lacks}"
        ));
    }
}

/// Explains a number of missing blobs that will not fall.
fn blobs_note(member: &MemberReport) -> Option<String> {
    let (id, missing) = (member.id, member.missing_blobs?);
    let lost = member.lost_blobs.filter(|&lost| lost > 0)?;
    Some(format!(
        "{lost} of the {missing} blobs that member {id} lacks are lost: no coordinator has an \
         intact copy; copy depot/blobs from a backup into any coordinator's folder"
    ))
}

/// What to do about a member that is half a voter.
fn half(member: &MemberReport) -> Option<String> {
    let MemberReport { id, address, .. } = member;
    let (change, verb) = match member.will_vote? {
        true => ("added", format!("add {id} {address}")),
        false => ("removed", format!("remove {id}")),
    };
    Some(format!(
        "member {id} is only half {change}: until that is finished, both the old and the new \
         voters need a majority; if it does not finish, run `aureole cluster {verb}`"
    ))
}

#[cfg(test)]
mod tests {
    use super::{MemberReport, blobs_note, half};

    fn member(will_vote: Option<bool>) -> MemberReport {
        MemberReport {
            id: 4,
            address: "d:7400".to_owned(),
            voter: true,
            will_vote,
            leader: false,
            lag: None,
            missing_blobs: None,
            lost_blobs: None,
            level: None,
        }
    }

    #[test]
    fn a_change_that_was_interrupted_is_shown_with_the_command_that_finishes_it() {
        let shown = |will_vote| half(&member(will_vote)).unwrap_or_default();
        assert!(shown(Some(true)).contains("half added"));
        assert!(shown(Some(true)).ends_with("`aureole cluster add 4 d:7400`"));
        assert!(shown(Some(false)).ends_with("`aureole cluster remove 4`"));
        assert_eq!(half(&member(None)), None);
    }

    #[test]
    fn lost_blobs_are_explained() {
        let note = |missing_blobs, lost_blobs| {
            blobs_note(&MemberReport {
                missing_blobs,
                lost_blobs,
                ..member(None)
            })
        };
        assert_eq!((note(None, None), note(Some(3), Some(0))), (None, None));
        let lost = note(Some(3), Some(2)).unwrap_or_default();
        assert!(lost.starts_with("2 of the 3 blobs that member 4"), "{lost}");
    }
}
