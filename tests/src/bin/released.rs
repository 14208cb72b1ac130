//! Records a release, so that all later versions can be checked against it: every interface, and the archives of data
//! that the arguments name. `tests/released/README.md` has the command.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use aureole_servers::Postgres;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::released::{
    Caller, LocalPaths, ReleasedData, WEBHOOKS, import_ceremony, of_node, of_program, of_sources,
    record_ballot, record_circom, record_components, record_revocations, record_sealed,
    record_stored, releases,
};
use aureole_tests::{KEY, Node, Options, binary, params_dir};

/// How long a process may take to end well.
const END: Duration = Duration::from_secs(60);

/// The snapshot of a coordinator's ledger, in its folder. The log goes on after it.
const SNAPSHOT: &str = "raft/snapshot";

/// What the node is told beside. Its ceremony is below its data, so a restored node has it only in the depot.
const NODE: &str = "ceremony_dir = \"data/params/bn254\"\n[access]\nkey_rate = 0\ntenant_rate = 0\n[metrics]\nlisten = \"127.0.0.1:0\"\n[worker]\nthreads = 1\n";

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let out = arguments.next().map(PathBuf::from);
    let out = out.context("name a folder of tests/released/, and then the archives to record")?;
    fs::create_dir_all(&out)?;
    for name in arguments {
        let file = out.join(format!("{name}.tar.xz"));
        match name.as_str() {
            "components" => local(&file, record_components).await?,
            "ballot" => local(&file, record_ballot).await?,
            "circom" => local(&file, record_circom).await?,
            "store" => stored(&file).await?,
            "sealed" => sealed(&file).await?,
            "node" => {
                node(&file, async |admin, kept, data| {
                    import_ceremony(&data.join("params"))?;
                    admin.prove_for_ethereum(kept).await
                })
                .await?
            }
            "applied" => {
                node(&file, async |admin, kept, _| {
                    admin.record_applied(kept)?;
                    admin.record_retired(kept).await
                })
                .await?
            }
            "cluster" => {
                let postgres = Postgres::start()?;
                let archive = Some(postgres.database()?);
                cluster(&file, archive, true, async |cluster, admin, kept| {
                    import_ceremony(&cluster.server("c1")?.data_dir().join("params"))?;
                    admin.prove_for_ethereum(kept).await
                })
                .await?
            }
            "revoked" => {
                cluster(&file, None, false, async |cluster, _, kept| {
                    record_revocations(cluster, kept)
                })
                .await?
            }
            "copies" => {
                cluster(&file, None, true, async |_, admin, _| {
                    admin.record_labelled().await
                })
                .await?
            }
            _ => bail!(
                "unknown archive `{name}`: give components, ballot, circom, store, sealed, node, applied, cluster, revoked or copies"
            ),
        }
    }
    let mut interfaces = of_sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join(".."))?;
    interfaces.extend(of_program(&binary()?)?);
    interfaces.extend(of_node().await?);
    for (name, interface) in interfaces {
        // Half the indentation saves a sixth of the bytes.
        let mut text = String::new();
        for line in format!("{interface:#}").lines() {
            let indentation = line.len() - line.trim_start().len();
            text.extend(line.chars().skip(indentation / 2).chain(['\n']));
        }
        fs::write(releases().join(format!("interfaces/{name}.json")), text)?;
    }
    Ok(())
}

/// Writes what the program makes without a node.
async fn local(out: &Path, record: fn(&Path) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let kept = ReleasedData::new().await?;
    record(kept.path())?;
    kept.pack(out)
}

/// Writes the data of a node with an object store.
async fn stored(out: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::new().await?;
    record_stored(&kept).await?;
    kept.pack(out)
}

/// Writes the data of a node with sealed tasks and claims.
async fn sealed(out: &Path) -> anyhow::Result<()> {
    let kept = ReleasedData::new().await?;
    record_sealed(&kept).await?;
    kept.pack(out)
}

/// Writes the data of a node on its own. `more` adds to it, and gets the archive's folder and the node's.
async fn node(
    out: &Path,
    more: impl AsyncFn(&Caller, &Path, &Path) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let kept = ReleasedData::new().await?;
    let config = format!("{NODE}{WEBHOOKS}");
    let mut node = Node::start_with(Options {
        config: config.clone(),
        first_key: true,
        ..Options::default()
    })?;
    let key = fs::read_to_string(node.data_dir().join("admin.key"))?;
    let admin = Caller {
        url: node.url().to_owned(),
        key: key.trim().to_owned(),
    };
    let secrets = admin.remember().await?;
    more(&admin, kept.path(), &node.data_dir()).await?;
    let snapshot = node.data_dir().join(SNAPSHOT);
    admin.change_until(|| snapshot.is_file()).await?;
    admin.write_down(&secrets, kept.path()).await?;
    node.stop(END)?;
    something_waits(&node.data_dir())?;
    kept.back_up(&[("data".to_owned(), node.data_dir())], None)?;
    fs::write(kept.path().join("node.toml"), config)?;
    kept.pack(out)
}

/// Writes the data of three coordinators, with or without an archive in PostgreSQL. With `archives_early`, most
/// tasks leave the ledger at once. `more` adds to it.
async fn cluster(
    out: &Path,
    archive: Option<String>,
    archives_early: bool,
    more: impl AsyncFn(&Cluster, &Caller, &Path) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let kept = ReleasedData::new().await?;
    let mut section = "[archive]\n".to_owned();
    section.extend(archive.iter().map(|url| format!("url = \"{url}\"\n")));
    section.extend(archives_early.then_some("ledger_tasks = 5\n"));
    let layout = Layout {
        workers: 1,
        lasting: true,
        own_ceremony: true,
        services: section + WEBHOOKS,
        ..Layout::default()
    };
    let mut cluster = Cluster::start(layout).await?;
    let admin = Caller {
        url: cluster.url("c1")?.to_owned(),
        key: KEY.to_owned(),
    };
    let secrets = admin.remember().await?;
    more(&cluster, &admin, kept.path()).await?;
    let mut folders = Vec::new();
    for name in cluster.coordinators() {
        let folder = cluster.server(&name)?.data_dir();
        folders.push((name, folder));
    }
    let has_snapshot = |(_, folder): &(String, PathBuf)| folder.join(SNAPSHOT).is_file();
    admin
        .change_until(|| folders.iter().all(has_snapshot))
        .await?;
    // Without a worker what is submitted now has to wait.
    cluster.server_mut("w1")?.stop(END)?;
    admin.write_down(&secrets, kept.path()).await?;
    for (name, _) in &folders {
        cluster.server_mut(name)?.stop(END)?;
    }
    folders
        .iter()
        .try_for_each(|(_, folder)| something_waits(folder))?;
    kept.back_up(&folders, archive.as_deref())?;
    let places = LocalPaths {
        folder: cluster.folder().to_owned(),
        params: params_dir()?,
        archive,
    };
    let copied = Command::new("cp")
        .arg("-a")
        .arg(cluster.folder().join("cluster"))
        .arg(kept.path())
        .status()?;
    ensure!(
        copied.success(),
        "the cluster's certificates were not copied"
    );
    for name in cluster.names() {
        let config = fs::read_to_string(cluster.server(&name)?.config())?;
        fs::write(
            kept.path().join(format!("{name}.toml")),
            places.leave(&config),
        )?;
    }
    kept.pack(out)
}

/// Fails if no key of a sealed input is left: each goes when its task has ended.
fn something_waits(data: &Path) -> anyhow::Result<()> {
    let keys = data.join("vault/keys").read_dir()?.count();
    ensure!(keys > 0, "no task waits in {}", data.display());
    Ok(())
}
