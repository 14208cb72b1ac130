//! A cluster and a copy of it share a prefix and a database, and neither damages the other. And a
//! coordinator with other settings does not join.
#![cfg(target_os = "linux")]

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context as _, ensure};
use aureole_servers::{Minio, Postgres};
use aureole_store::Digest;
use aureole_tests::cluster::{Cluster, Layout, Store};
use aureole_tests::{PATIENCE, eventually};
use serde_json::json;

use crate::backup::while_stopped;

/// A link keeps a file's time of creation, as a snapshot of the disk does.
const SNAPSHOT: &str = "cp -a data other; ln -f data/log.birth other/log.birth";

/// The two copies take turns at one address.
const SWAP: &str = "mv data was; mv other data; mv was other";

async fn single(store: Store, services: String) -> anyhow::Result<Cluster> {
    let layout = Layout {
        coordinators: 1,
        workers: 1,
        store,
        services,
        ..Layout::default()
    };
    Cluster::with_plugins(layout, &["cubic-c"]).await
}

async fn restart(cluster: &mut Cluster, line: &str) -> anyhow::Result<()> {
    while_stopped(cluster, &["c1".to_owned()], line).await
}

async fn prove(cluster: &Cluster, x: u64) -> anyhow::Result<(String, Vec<u8>)> {
    let client = cluster.client("c1")?;
    let task = client.submit_to("cubic-c", &json!({"x": x})).await?;
    client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    let proof = Vec::from(&*client.proof(&task.id).await?);
    Ok((task.id, proof))
}

fn object(cluster: &Cluster, method: &str, name: &str) -> anyhow::Result<Vec<u8>> {
    let path = format!("{}/cluster/{name}", Minio::BUCKET);
    cluster.minio()?.request(method, &path, b"")
}

/// Stores a blob with a time of long ago, and returns its name.
fn put_old(cluster: &Cluster, bytes: &[u8]) -> anyhow::Result<String> {
    let (name, file) = (
        format!("blobs/{}", Digest::of(bytes)),
        cluster.folder().join("blob"),
    );
    fs::write(&file, bytes)?;
    let put = Command::new("curl")
        .args([
            "-sSf",
            "--noproxy",
            "*",
            "--aws-sigv4",
            "aws:amz:us-east-1:s3",
        ])
        .args(["--user", &format!("{}:{}", Minio::KEY_ID, Minio::SECRET)])
        .args(["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"])
        .args(["--header", "x-minio-source-mtime: 2020-01-01T00:00:00Z"])
        .arg("--upload-file")
        .arg(file)
        .arg(format!(
            "{}/{}/cluster/{name}",
            cluster.minio()?.endpoint(),
            Minio::BUCKET
        ))
        .output()?;
    ensure!(put.status.success(), "{put:?}");
    Ok(name)
}

/// Waits until the prefix has a claim, and returns its name.
async fn claim(cluster: &Cluster) -> anyhow::Result<String> {
    eventually("a claim", || async {
        Ok(claims(cluster)?.into_iter().next())
    })
    .await
}

fn claims(cluster: &Cluster) -> anyhow::Result<Vec<String>> {
    let path = format!("{}?list-type=2&prefix=cluster%2Fclaims%2F", Minio::BUCKET);
    let listing = String::from_utf8(cluster.minio()?.request("GET", &path, b"")?)?;
    let names = listing
        .split('<')
        .filter_map(|it| it.strip_prefix("Key>cluster/"));
    Ok(names.map(str::to_owned).collect())
}

/// Passes requests on to a store, but refuses deletions while the flag is set. Returns its address.
fn refusing_relay(store: &str, refuses: Arc<AtomicBool>) -> anyhow::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = format!("http://{}", listener.local_addr()?);
    let store = store.replace("http://", "");
    let pass = move |mut client: TcpStream| -> io::Result<()> {
        let (mut request, mut head) = (BufReader::new(client.try_clone()?), String::new());
        while request.read_line(&mut head)? > "\r\n".len() {}
        if head.starts_with("DELETE") && refuses.load(Ordering::SeqCst) {
            return client.write_all(b"HTTP/1.1 403 Forbidden\r\nconnection: close\r\n\r\n");
        }
        let mut store = TcpStream::connect(&store)?;
        write!(store, "{}\r\nconnection: close\r\n\r\n", head.trim_end())?;
        let mut body = store.try_clone()?;
        thread::spawn(move || io::copy(&mut request, &mut body));
        io::copy(&mut store, &mut client)?;
        client.shutdown(Shutdown::Both)
    };
    thread::spawn(move || {
        for client in listener.incoming().map_while(Result::ok) {
            let pass = pass.clone();
            thread::spawn(move || pass(client));
        }
    });
    Ok(address)
}

/// Repeats a command until it says these words, as its result or as its error.
async fn says(cluster: &Cluster, command: &[&str], words: &str) -> anyhow::Result<()> {
    eventually(words, || async {
        let said = format!("{:?}", cluster.operate(command).await);
        Ok(said.contains(words).then_some(()))
    })
    .await
}

#[tokio::test]
async fn expired_marks_are_written_again_while_running_and_at_a_start() -> anyhow::Result<()> {
    let cluster = &mut single(Store::Minio, String::new()).await?;
    let (task, proof) = prove(cluster, 2).await?;
    let owner = object(cluster, "GET", "owner")?;
    for restarts in [false, true] {
        let claim = claim(cluster).await?;
        if restarts {
            cluster.server_mut("c1")?.kill()?;
            fs::remove_dir_all(cluster.server("c1")?.data_dir().join("depot"))?;
        }
        for mark in ["owner", "home", &claim] {
            object(cluster, "DELETE", mark)?;
        }
        cluster.heal().await?;
        says(cluster, &["gc"], "removed 0 blobs").await?;
        assert_eq!(object(cluster, "GET", "owner")?, owner);
        assert_eq!(cluster.client("c1")?.proof(&task).await?, proof);
    }
    Ok(())
}

mod suite_storage {
    use super::*;

    #[tokio::test]
    async fn a_snapshot_and_its_original_keep_each_others_blobs_until_one_takes_over()
    -> anyhow::Result<()> {
        let cluster = &mut single(Store::Minio, String::new()).await?;
        restart(cluster, SNAPSHOT).await?;
        let originals = put_old(cluster, &prove(cluster, 2).await?.1)?;
        restart(cluster, SWAP).await?;
        says(cluster, &["gc"], "another copy").await?;
        object(cluster, "GET", &originals)?;

        let copys = put_old(cluster, &prove(cluster, 3).await?.1)?;
        restart(cluster, SWAP).await?;
        says(cluster, &["gc"], "another copy").await?;
        object(cluster, "GET", &copys)?;

        cluster.operate(&["move-blobs", "--take-over"]).await?;
        cluster.minio()?.set_full(true)?;
        says(cluster, &["gc"], "removed 1 blobs").await?;
        ensure!(object(cluster, "GET", &copys).is_err());
        object(cluster, "GET", &originals).map(drop)
    }

    #[tokio::test]
    async fn a_leader_answers_a_replaced_claim_and_a_collection_waits_for_such_an_answer()
    -> anyhow::Result<()> {
        let cluster = &mut single(Store::Minio, String::new()).await?;
        let first = claim(cluster).await?;
        object(cluster, "DELETE", &first)?;
        ensure!(claim(cluster).await? != first);

        let unused = put_old(cluster, b"the other copy still needs this")?;
        object(cluster, "DELETE", &claim(cluster).await?)?;
        let collection = Command::new(aureole_tests::binary()?)
            .args(["cluster", "gc", "--config"])
            .arg(cluster.server("c1")?.config())
            .stdout(std::process::Stdio::piped())
            .spawn()?;
        // Two renewals later, the collection has long seen that it is alone.
        object(cluster, "DELETE", &claim(cluster).await?)?;
        claim(cluster).await?;
        object(cluster, "PUT", "claims/7")?;
        let said = String::from_utf8(collection.wait_with_output()?.stdout)?;
        ensure!(said.contains("another copy"), "{said}");
        object(cluster, "GET", &unused).map(drop)
    }

    #[tokio::test]
    async fn a_copy_writes_to_the_originals_database_only_after_it_is_accepted()
    -> anyhow::Result<()> {
        let postgres = Postgres::start()?;
        let url = postgres.database()?;
        let services = format!("[archive]\nurl = \"{url}\"\nledger_tasks = 0\n");
        let cluster = &mut single(Store::Disks, services).await?;
        let archived = async |count: &str| {
            eventually("archived proofs", || async {
                let found =
                    postgres.query(&url, "SELECT count(*) FROM tasks WHERE kind = 'prove'")?;
                Ok((found == count).then_some(()))
            })
            .await
        };
        let all = "SELECT *, (SELECT count(*) FROM tasks), (SELECT count(*) FROM acts) FROM identity, claims";
        restart(cluster, SNAPSHOT).await?;
        prove(cluster, 2).await?;
        archived("1").await?;
        // First a plain copy that knows the newest claim, then the older snapshot.
        for line in ["mv data original; cp -a original data", SWAP] {
            let refusals = |cluster: &Cluster| {
                let log = cluster.server("c1")?.log()?;
                anyhow::Ok(log.matches("belongs to another copy").count())
            };
            let refused = refusals(cluster)?;
            restart(cluster, line).await?;
            let before = postgres.query(&url, all)?;
            prove(cluster, 3).await?;
            eventually("a refused round", || async {
                Ok((refusals(cluster)? > refused).then_some(()))
            })
            .await?;
            assert_eq!(postgres.query(&url, all)?, before);
        }
        postgres.query(&url, "UPDATE claims SET written = now()")?;
        let refused = cluster.operate(&["archive", "--accept"]).await;
        ensure!(format!("{refused:?}").contains("is in use"), "{refused:?}");
        postgres.query(
            &url,
            "UPDATE claims SET written = now() - interval '1 minute'",
        )?;
        cluster.operate(&["archive", "--accept"]).await?;
        archived("2").await?;
        restart(cluster, "rm -r data; mv original data").await?;
        says(cluster, &["archive"], "belongs to another copy").await
    }

    #[tokio::test]
    async fn a_coordinator_with_other_settings_is_refused_by_their_names() -> anyhow::Result<()> {
        let layout = Layout {
            workers: 1,
            store: Store::Minio,
            ..Layout::default()
        };
        let cluster = &mut Cluster::start(layout).await?;
        cluster.lose("c2")?;
        cluster.remove("c2").await?;
        let file = cluster.server("c2")?.config();
        let right = fs::read_to_string(&file)?.replace("\"founders\"", "\"join\"");
        let (no_store, _) = right.split_once("[depot.s3]").context("no store")?;
        let address = right
            .split("2 = \"")
            .nth(1)
            .and_then(|rest| rest.split('"').next());
        let add = ["add", "2", address.context("no address")?];
        fs::write(cluster.folder().join("cluster/secret"), [7; 32])?;
        let others =
            right.replace("coordinator-1/secret", "secret") + "[webhooks]\nenabled = true\n";
        for (wrong, names) in [
            (no_store, "in depot.s3.url:"),
            (
                &right.replace("/cluster\"", "/another\""),
                "in depot.s3.url:",
            ),
            (&others, "in the file secret, webhooks.enabled:"),
        ] {
            fs::write(&file, wrong)?;
            cluster.start_server("c2")?;
            says(cluster, &add, names).await?;
            cluster.lose("c2")?;
        }
        fs::write(&file, &right)?;
        cluster.heal().await?;

        // A member that got in without the store, as under an older leader.
        let server = cluster.server_mut("c2")?;
        server.kill()?;
        fs::write(&file, no_store)?;
        fs::remove_file(server.data_dir().join("blobs.moved"))?;
        cluster.start_server("c2")?;
        ensure!(!cluster.server_mut("c2")?.ended(PATIENCE)?.success());
        ensure!(cluster.server("c2")?.log()?.contains("depot.s3 is not set"));
        Ok(())
    }

    #[tokio::test]
    async fn claims_do_not_pile_up_while_the_store_refuses_deletions() -> anyhow::Result<()> {
        let cluster = &mut single(Store::Minio, String::new()).await?;
        let (store, refuses) = (cluster.minio()?.endpoint(), Arc::new(AtomicBool::new(true)));
        let relay = refusing_relay(&store, Arc::clone(&refuses))?;
        let config = cluster.server("c1")?.config();
        fs::write(
            &config,
            fs::read_to_string(&config)?.replace(&store, &relay),
        )?;
        restart(cluster, "true").await?;
        eventually("a claim beside the earlier one", || async {
            Ok((claims(cluster)?.len() >= 2).then_some(()))
        })
        .await?;
        let standing = claims(cluster)?;
        // One renewal, and many checks of the claim.
        tokio::time::sleep(Duration::from_secs(70)).await;
        assert_eq!(claims(cluster)?, standing);

        refuses.store(false, Ordering::SeqCst);
        put_old(cluster, b"unused")?;
        says(cluster, &["gc"], "removed 1 blobs").await?;
        eventually("the earlier claims to go", || async {
            Ok((claims(cluster)?.len() == 1).then_some(()))
        })
        .await
    }
}
