//! Revoked stays revoked: each kind of credential against each event that could bring it back.
#![cfg(target_os = "linux")]

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_authority::{
    Identity, KeyRequest, Role, Token, Transport, enrolment_endpoint, lazy_channel,
};
use aureole_protocol::internal::v1::denylists_client::DenylistsClient;
use aureole_protocol::internal::v1::enrol_client::EnrolClient;
use aureole_protocol::internal::v1::{DenylistRequest, SignRequest};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, cli, eventually};

use crate::kit::{aureole, coordinators, enrolling, join_by_token, joined};

/// Something that opens the cluster.
#[derive(Clone, Debug)]
enum Credential {
    /// A folder of certificates.
    Certificate(Role, String),
    JoinToken(String),
    ApiKey(String),
}

/// The table's rows. Each valid credential shows that a refusal of its kind is not just an outage.
#[derive(Default)]
struct Table {
    valid: Vec<Credential>,
    revoked: Vec<Credential>,
}

impl Credential {
    fn certificate(role: Role, folder: &str) -> Self {
        Self::Certificate(role, folder.to_owned())
    }

    /// Whether coordinator number `at`, from 0, accepts it.
    async fn works(&self, cluster: &Cluster, at: usize) -> anyhow::Result<bool> {
        let address = &coordinators(cluster)?[at];
        Ok(match self {
            Self::Certificate(role, folder) => {
                let identity = Identity::load(&cluster.folder().join(folder), *role)?;
                let channel = lazy_channel(&Transport::tls(identity).endpoint(address)?);
                // Every role may make this call.
                let mut client = DenylistsClient::new(channel);
                client.watch(DenylistRequest::default()).await.is_ok()
            }
            Self::JoinToken(token) => {
                let channel = lazy_channel(&enrolment_endpoint(address, &token.parse::<Token>()?)?);
                let request = SignRequest {
                    token: token.clone(),
                    name: "probe".to_owned(),
                    request: KeyRequest::new()?.der().to_vec(),
                };
                EnrolClient::new(channel).sign(request).await.is_ok()
            }
            Self::ApiKey(key) => {
                let client = cluster.client(&cluster.coordinators()[at])?;
                client.with_key(key).me().await.is_ok()
            }
        })
    }
}

impl Table {
    /// One column: after an event, a coordinator accepts the valid credentials and none of the revoked.
    async fn holds(&self, cluster: &Cluster, at: usize, event: &str) -> anyhow::Result<()> {
        for valid in &self.valid {
            let works = || async { Ok(valid.works(cluster, at).await?.then_some(())) };
            eventually(&format!("{valid:?} to work after {event}"), works).await?;
        }
        for revoked in &self.revoked {
            ensure!(
                !revoked.works(cluster, at).await?,
                "{revoked:?} works after {event}"
            );
        }
        Ok(())
    }

    /// Adds a row, once every running coordinator has heard of the revocation.
    async fn refuses(&mut self, cluster: &Cluster, it: Credential) -> anyhow::Result<()> {
        for at in 0..cluster.coordinators().len() {
            let refused = || async { Ok((!it.works(cluster, at).await?).then_some(())) };
            eventually(&format!("{it:?} to be refused"), refused).await?;
        }
        self.revoked.push(it);
        Ok(())
    }

    /// The rows that a coordinator judges without a leader.
    fn without_api_keys(&self) -> Self {
        let [valid, revoked] = [&self.valid, &self.revoked].map(|all| {
            let kept = all.iter().filter(|it| !matches!(it, Credential::ApiKey(_)));
            kept.cloned().collect()
        });
        Self { valid, revoked }
    }
}

fn run(cluster: &Cluster, line: &str) -> anyhow::Result<String> {
    Ok(aureole(cluster, line)?.text()?.trim().to_owned())
}

/// Makes or renews the certificate in `cluster/NAME`.
fn certify(cluster: &Cluster, role: Role, name: &str) -> anyhow::Result<Credential> {
    let folder = format!("cluster/{name}");
    let line = format!("cluster certificate --dir cluster --role {role} --name {name} -o {folder}");
    run(cluster, &line)?;
    Ok(Credential::Certificate(role, folder))
}

fn copy(cluster: &Cluster, from: &str, to: &str) -> anyhow::Result<()> {
    let mut copy = Command::new("cp");
    let copy = copy.args(["-r", from, to]).current_dir(cluster.folder());
    ensure!(copy.status()?.success());
    Ok(())
}

fn script(cluster: &Cluster, name: &str, line: &str) -> anyhow::Result<String> {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/scripts");
    let mut command = Command::new(scripts.join(name));
    command.env("AUREOLE_ADMIN", "cluster/admin");
    cli::run(command.args(line.split(' ')).current_dir(cluster.folder()))?.text()
}

fn new_token(cluster: &Cluster) -> anyhow::Result<Credential> {
    run(cluster, "cluster token new --dir cluster --role worker").map(Credential::JoinToken)
}

/// Makes an API key, and returns it with its id.
fn new_key(cluster: &Cluster) -> anyhow::Result<(Credential, String)> {
    let line = "--output json admin key new --tenant default --role submitter";
    let made = aureole(cluster, line)?.json()?;
    let [secret, id] = [&made["secret"], &made["key"]["id"]].map(|it| it.as_str());
    let (secret, id) = secret.zip(id).context("no key")?;
    Ok((Credential::ApiKey(secret.to_owned()), id.to_owned()))
}

/// Revokes one credential of each kind.
async fn revoke_each_kind(cluster: &mut Cluster) -> anyhow::Result<Table> {
    let mut table = Table::default();
    let (key, id) = new_key(cluster)?;
    table
        .valid
        .extend([new_token(cluster)?, new_key(cluster)?.0]);
    join_by_token(cluster, "w2").await?;
    let token = std::fs::read_to_string(cluster.folder().join("token"))?;
    let mut doomed = vec![
        key,
        Credential::JoinToken(token.trim().to_owned()),
        Credential::certificate(Role::Worker, "cluster/worker-2/tls"),
    ];
    let mut commands = vec![
        format!("admin key revoke {id}"),
        "cluster revoke --token token".to_owned(),
    ];
    for role in [Role::Admin, Role::Worker, Role::Gateway, Role::Coordinator] {
        table
            .valid
            .push(certify(cluster, role, &format!("valid-{role}"))?);
        doomed.push(certify(cluster, role, &format!("stolen-{role}"))?);
        commands.push(format!(
            "cluster revoke --certificate cluster/stolen-{role}"
        ));
    }
    for it in &doomed {
        ensure!(it.works(cluster, 0).await?, "{it:?} never worked");
    }
    script(
        cluster,
        "backup.sh",
        "--running backup c1=c1/data c2=c2/data c3=c3/data",
    )?;
    cluster.ready().await?;
    for line in commands {
        run(cluster, &line)?;
    }
    for it in doomed {
        table.refuses(cluster, it).await?;
    }
    Ok(table)
}

/// Kills every coordinator, and starts the first alone before the others.
async fn restart(cluster: &mut Cluster, table: &Table) -> anyhow::Result<()> {
    for name in cluster.coordinators() {
        cluster.server_mut(&name)?.kill()?;
    }
    cluster.start_server("c1")?;
    let mut alone = table.without_api_keys();
    // Its answer would wait for a leader to record it.
    alone
        .valid
        .retain(|it| !matches!(it, Credential::JoinToken(_)));
    alone
        .holds(cluster, 0, "a restart without a leader")
        .await?;
    cluster.start_server("c2")?;
    cluster.start_server("c3")?;
    cluster.ready().await?;
    table.holds(cluster, 1, "a restart").await
}

/// Removes the leader, and adds it again with an empty disk and a renewed certificate.
async fn removal(cluster: &mut Cluster, table: &mut Table) -> anyhow::Result<()> {
    let tls = "cluster/coordinator-3/tls";
    copy(cluster, tls, "given-away")?;
    cluster.hand_over("c3").await?;
    cluster.remove("c3").await?;
    cluster.server_mut("c3")?.ended(PATIENCE)?;
    let removed = Credential::certificate(Role::Coordinator, "given-away");
    table.refuses(cluster, removed).await?;
    table.holds(cluster, 0, "a removal").await?;
    let line = format!(
        "cluster certificate --dir cluster --role coordinator --name coordinator-3 -o {tls}"
    );
    run(cluster, &line)?;
    cluster.lose("c3")?;
    cluster.replace("c3").await?;
    table.holds(cluster, 2, "a member's return").await
}

/// Renews a revoked holder's folder, and revokes a worker after its renewal.
async fn renewal_by_hand(cluster: &mut Cluster, table: &mut Table) -> anyhow::Result<()> {
    let stolen = certify(cluster, Role::Gateway, "cured")?;
    copy(cluster, "cluster/cured", "before-the-cure")?;
    certify(cluster, Role::Gateway, "cured")?;
    run(cluster, "cluster revoke --certificate before-the-cure")?;
    table.valid.push(stolen);
    let earlier = Credential::certificate(Role::Gateway, "before-the-cure");
    table.refuses(cluster, earlier).await?;

    // No coordinator ever sees the second of these three certificates.
    let tls = "cluster/worker-1/tls";
    cluster.server_mut("w1")?.stop(PATIENCE)?;
    for earlier in ["first", "second"] {
        copy(cluster, tls, earlier)?;
        let line =
            format!("cluster certificate --dir cluster --role worker --name worker-1 -o {tls}");
        run(cluster, &line)?;
    }
    cluster.start_server("w1")?;
    eventually("the renewed worker to be seen", || async {
        let listed = aureole(cluster, "cluster certificates")?.stdout;
        Ok(listed
            .contains("workers w1; from 127.0.0.1; replaces")
            .then_some(()))
    })
    .await?;
    run(cluster, "cluster revoke --worker w1")?;
    for folder in [tls, "first", "second"] {
        let it = Credential::certificate(Role::Worker, folder);
        table.refuses(cluster, it).await?;
    }
    joined(cluster, &[]).await?;
    table.holds(cluster, 0, "a renewal by hand").await
}

/// Starts the coordinators from the backup. Their folders stay as `old-NAME`.
fn restore_folders(cluster: &mut Cluster) -> anyhow::Result<()> {
    for name in cluster.coordinators() {
        if cluster.server(&name)?.runs() {
            cluster.server_mut(&name)?.stop(PATIENCE)?;
        }
    }
    script(cluster, "restore.sh", "backup back")?;
    let folder = cluster.folder().to_owned();
    for name in cluster.coordinators() {
        let data = cluster.server(&name)?.data_dir();
        std::fs::rename(&data, folder.join(format!("old-{name}")))?;
        std::fs::rename(folder.join("back").join(&name), data)?;
        cluster.start_server(&name)?;
    }
    Ok(())
}

/// Restores a backup that is older than all revocations, and repeats them from a surviving folder.
async fn restore(cluster: &mut Cluster, table: &Table) -> anyhow::Result<()> {
    let survivor = cluster.leader().await?;
    restore_folders(cluster)?;
    let leader = cluster.leader().await?;
    let mut held = Table {
        valid: vec![Credential::certificate(Role::Admin, "cluster/admin")],
        revoked: table.revoked.clone(),
    };
    // These backups lack the members' certificates, so the hold cannot tell a coordinator's from theirs.
    held.revoked
        .retain(|it| !matches!(it, Credential::Certificate(Role::Coordinator, _)));
    held.holds(cluster, 0, "a restore's start").await?;
    run(
        cluster,
        &format!("admin finish-restore --data-dir {leader}/data --from old-{survivor}"),
    )?;
    table.holds(cluster, 0, "a restore").await
}

/// Replaces the authority. The holders have the folders below `cluster`, as if each was copied to its machine.
async fn new_authority(cluster: &Cluster, table: &mut Table) -> anyhow::Result<()> {
    let key = |folder: &str| std::fs::read(cluster.folder().join(folder).join("ca.key"));
    copy(cluster, "cluster/ca.key", "cluster/stolen-coordinator")?;
    table
        .valid
        .retain(|it| !matches!(it, Credential::JoinToken(_)));
    for step in ["new", "renew", "drop --force"] {
        let said = run(cluster, &format!("cluster authority {step} --dir cluster"))?;
        ensure!(said.contains("removed: cluster/stolen-worker"), "{said}");
        table.valid.push(new_token(cluster)?);
        for at in 0..3 {
            table.holds(cluster, at, step).await?;
        }
    }
    ensure!(key("cluster/stolen-coordinator")? != key("cluster")?);
    Ok(())
}

#[tokio::test]
async fn no_event_brings_a_revoked_certificate_token_or_api_key_back() -> anyhow::Result<()> {
    let mut cluster = enrolling(Layout::default()).await?;
    let mut table = revoke_each_kind(&mut cluster).await?;
    restore(&mut cluster, &table).await?;
    renewal_by_hand(&mut cluster, &mut table).await?;
    removal(&mut cluster, &mut table).await?;
    restart(&mut cluster, &table).await?;
    new_authority(&cluster, &mut table).await
}

#[tokio::test]
async fn a_member_that_was_removed_after_the_backup_is_removed_again() -> anyhow::Result<()> {
    let mut cluster = Cluster::start(Layout {
        workers: 1,
        ..Layout::default()
    })
    .await?;
    let address = coordinators(&cluster)?.pop().context("no member")?;
    cluster.hand_over("c1").await?;
    cluster.operate(&["add", "3", &address]).await?;
    script(
        &cluster,
        "backup.sh",
        "--running backup c1=c1/data c2=c2/data c3=c3/data",
    )?;
    cluster.remove("c3").await?;
    cluster.server_mut("c3")?.ended(PATIENCE)?;
    restore_folders(&mut cluster)?;
    cluster.leader().await?;
    let finish = |at: &str| {
        aureole(
            &cluster,
            &format!("admin finish-restore --data-dir {at}/data --from old-c1"),
        )
    };
    let on_removed = finish("c3")?;
    ensure!(
        on_removed
            .stderr
            .contains("run the command on coordinator 1"),
        "{on_removed:?}"
    );
    finish("c1")?.text()?;
    ensure!(cluster.members().await? == ["c1", "c2"]);
    let removed = Credential::certificate(Role::Coordinator, "cluster/coordinator-3/tls");
    let refused = || async { Ok((!removed.works(&cluster, 0).await?).then_some(())) };
    eventually("the removed member's certificate to be refused", refused).await
}

#[tokio::test]
async fn a_member_that_died_before_its_removal_is_refused_until_it_is_added_again()
-> anyhow::Result<()> {
    let layout = Layout {
        workers: 1,
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    // Every addition records the member's certificate at once.
    let address = coordinators(&cluster)?.pop().context("no member")?;
    eventually("the cluster to have this build's level", || async {
        let status = aureole(&cluster, "--output json cluster status")?.json()?;
        Ok((status["level"] == aureole_ledger::LEVEL).then_some(()))
    })
    .await?;
    cluster.operate(&["add", "3", &address]).await?;
    cluster.lose("c3")?;
    cluster.remove("c3").await?;
    let its = Credential::certificate(Role::Coordinator, "cluster/coordinator-3/tls");
    Table::default().refuses(&cluster, its).await?;
    cluster.replace("c3").await?;
    // The worker must have learnt of the return too.
    cluster.hand_over("c3").await?;
    joined(&cluster, &["w1"]).await
}
