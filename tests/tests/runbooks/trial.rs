//! The trial of a backup, beside a live cluster with PostgreSQL and an object store.

use std::fs;

use anyhow::ensure;
use aureole_client::Client;
use aureole_servers::{Minio, Postgres};
use aureole_tests::{PATIENCE, eventually, plugin};
use serde_json::json;

use crate::{D, PORTS, Site};

/// Stops the trial's processes when a test fails.
struct Trial<'a>(&'a Site);

impl Drop for Trial<'_> {
    fn drop(&mut self) {
        let _ = self.0.follow("kill $(cat TRIAL", &[]);
    }
}

/// The names below `live/` that begin so.
fn objects(minio: &Minio, beginning: &str) -> anyhow::Result<Vec<String>> {
    let path = format!("{}?list-type=2&prefix=live%2F{beginning}", Minio::BUCKET);
    let listing = String::from_utf8(minio.request("GET", &path, b"")?)?;
    let names = listing
        .split('<')
        .filter_map(|it| it.strip_prefix("Key>live/"));
    Ok(names.map(str::to_owned).collect())
}

/// Makes a proof, and waits until this database has its task.
async fn archived_proof(client: &Client, postgres: &Postgres, url: &str) -> anyhow::Result<String> {
    let id = client.submit_to("cubic-c", &json!({"x": 3})).await?.id;
    let query = format!("SELECT state FROM tasks WHERE id = '{id}'");
    eventually("an archived proof", || async {
        Ok((postgres.query(url, &query)? == "done").then_some(()))
    })
    .await?;
    Ok(id)
}

// While a command blocks the test, another thread must notice closed connections.
#[tokio::test(flavor = "multi_thread")]
async fn a_backup_is_tried_beside_the_live_cluster_and_changes_nothing_there() -> anyhow::Result<()>
{
    let (postgres, minio) = (Postgres::start()?, Minio::start()?);
    let (live_db, trial_db) = (postgres.database()?, postgres.database()?);
    let site = Site::start()?;
    site.shell("deployments/scripts/stop-services.sh")?;
    for member in 1..=3 {
        let file = site.path(&format!("{D}/coordinator-{member}/node.toml"));
        let archive = format!("ledger_tasks = 0\nurl = \"{live_db}\"");
        let config = fs::read_to_string(&file)?.replace("ledger_tasks = 2000", &archive);
        fs::write(file, config + &minio.section("live"))?;
    }
    site.shell("deployments/scripts/start-services.sh; aureole cluster move-blobs")?;
    let live = site.client()?;
    live.upload_plugin(plugin("cubic-c")?.into(), PATIENCE, |_, _| {})
        .await?;
    let older = archived_proof(&live, &postgres, &live_db).await?;
    let scripts = format!("AUREOLE_ARCHIVE_URL={live_db} deployments/scripts");
    site.shell(&format!(
        "{scripts}/backup.sh --running BACKUP {D}/coordinator-?"
    ))?;
    // In place of `blobs.sh`, which needs the `aws` command. `try-store.sh` tests it.
    let path = |prefix: &str, name: &str| format!("{}/{prefix}/{name}", Minio::BUCKET);
    for name in [
        objects(&minio, "blobs")?,
        vec!["owner".into(), "home".into()],
    ]
    .concat()
    {
        let bytes = minio.request("GET", &path("live", &name), b"")?;
        minio.request("PUT", &path("trial", &name), &bytes)?;
    }
    let newer = archived_proof(&live, &postgres, &live_db).await?;
    let blobs = objects(&minio, "blobs")?;

    let port = aureole_servers::free_ports(PORTS)?.to_string();
    let restore = |database: &str, prefix: &str| {
        let store = format!("{}/{prefix}", Minio::BUCKET);
        let values = [
            ("9080", &*port),
            ("postgres://aureole@db.example/trial", database),
            ("my-bucket/trial", &*store),
            ("aureole serve", "aureole serve --params-dir D/params"),
        ];
        site.follow(
            "AUREOLE_ARCHIVE_URL=postgres://aureole@db.example/trial",
            &values,
        )
    };
    let refused = |result: anyhow::Result<String>, words: &str| {
        ensure!(
            result
                .as_ref()
                .is_err_and(|why| why.to_string().contains(words)),
            "{result:?}"
        );
        Ok(())
    };
    let running = Trial(&site);
    let elsewhere = format!("{scripts}/restore.sh BACKUP ELSEWHERE");
    refused(site.shell(&elsewhere), "is in use")?;
    refused(restore(&live_db, "trial"), "of its own")?;
    refused(restore(&trial_db, "live"), "a prefix of its own")?;
    restore(&trial_db, "trial")?;

    let key = fs::read_to_string(site.path(D).join("admin/admin.key"))?;
    let trial = Client::new(&format!("http://127.0.0.1:{port}"))?.with_key(key.trim());
    let restored = eventually("the trial", || async { Ok(trial.proof(&older).await.ok()) });
    assert_eq!(restored.await?, live.proof(&older).await?);
    let said = site.follow(
        "aureole cluster move-blobs --config TRIAL",
        &[("9080", &port)],
    )?;
    ensure!(
        said.contains("/trial; copied") && said.contains(&older),
        "{said}"
    );
    let tried = archived_proof(&trial, &postgres, &trial_db).await?;
    ensure!(trial.proof(&newer).await.is_err() && live.proof(&tried).await.is_err());
    assert_eq!(objects(&minio, "blobs")?, blobs);
    live.proof(&newer).await?;
    archived_proof(&live, &postgres, &live_db).await?;
    let collected = site.shell("aureole cluster gc")?;
    ensure!(!collected.contains("failed"), "{collected}");
    drop(running);

    // A stopped cluster keeps its history too, until it is restored in its own place.
    site.shell("deployments/scripts/stop-services.sh")?;
    refused(site.shell(&elsewhere), "--replace-history")?;
    site.shell(&format!(
        "rm -r {D}/coordinator-?; {scripts}/restore.sh BACKUP {D}; deployments/scripts/start-services.sh
        aureole admin finish-restore --data-dir {D}/coordinator-1 --nothing-revoked; deployments/scripts/start-services.sh"
    ))?;
    archived_proof(&live, &postgres, &live_db).await.map(drop)
}
