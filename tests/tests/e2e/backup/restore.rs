//! A restore of a single node revives nothing that was revoked, and every complete backup can be restored.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{PluginSettingsRequest, TaskRequest, WebhookRequest};
use aureole_tests::cli::{self, CommandOutput};
use aureole_tests::{KEY, Node, Options, PATIENCE, Receiver, eventually, preimage_input};
use serde_json::json;

/// Runs one of the operator's scripts in a folder.
fn script(folder: &Path, name: &str, arguments: &[&str]) -> anyhow::Result<CommandOutput> {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/scripts");
    let mut command = Command::new(scripts.join(name));
    cli::run(command.args(arguments).current_dir(folder))
}

/// Makes the least that the scripts take for a coordinator's folder.
fn coordinator_folder(folder: &Path) -> anyhow::Result<()> {
    for file in ["raft/log", "depot/lock", "tls/node.key"] {
        let path = folder.join(file);
        fs::create_dir_all(path.parent().context("no folder")?)?;
        fs::write(path, file)?;
    }
    Ok(())
}

/// Returns why the node refuses a key; nothing if it accepts the key.
async fn refusal(node: &Node, key: &str) -> anyhow::Result<String> {
    let me = Client::new(node.url())?.with_key(key).me().await;
    Ok(me.err().map(|it| it.to_string()).unwrap_or_default())
}

#[tokio::test]
async fn erasures_shares_and_webhooks_that_were_withdrawn_after_the_backup_stay_so()
-> anyhow::Result<()> {
    // It refuses the events, so they still wait in the backup.
    let receiver = Receiver::answering(503)?;
    let config = format!(
        "[archive]\nledger_tasks = 0\n{}",
        Receiver::config(&[&receiver], 600_000)
    );
    let node = Node::start_with(Options {
        config,
        ..Options::default()
    })?;
    let mut node = node.having(&["preimage", "range", "merkle"]).await?;
    let (data, url, client) = (node.data_dir(), node.url().to_owned(), node.client()?);
    let folder = data.parent().context("the data stands in no folder")?;
    let run = |line: &str| cli::aureole(Some(&url), folder, line.split(' '))?.text();
    let mut strangers = Vec::new();
    for tenant in ["dropped", "kept"] {
        run(&format!("admin tenant set {tenant}"))?;
        let key = run(&format!("admin key new --tenant {tenant} --role author"))?;
        strangers.push(Client::new(&url)?.with_key(key.trim()));
    }
    for line in [
        "preimage --with dropped,kept",
        "range --public",
        "merkle --with kept",
    ] {
        run(&format!("plugin share {line}"))?;
    }
    run("admin tenant set vendor")?;
    let vendor =
        Client::new(&url)?.with_key(run("admin key new --tenant vendor --role author")?.trim());
    let upload = vendor.upload_plugin(
        aureole_tests::plugin("preimage")?.into(),
        PATIENCE,
        |_, _| {},
    );
    let vendors = upload.await?.0.digest;
    let webhook = WebhookRequest {
        url: receiver.url(),
        events: None,
        public_inputs: true,
    };
    let (deleted, rotated) = (
        client.create_webhook(&webhook).await?,
        client.create_webhook(&webhook).await?,
    );
    let request = TaskRequest {
        plugin: Some("preimage".parse()?),
        input: preimage_input(1),
        labels: [("holder".to_owned(), "planted".to_owned())].into(),
        ..TaskRequest::default()
    };
    let task = node.done(&client.submit(&request).await?.id).await?.id;
    script(folder, "backup.sh", &["--running", "backup", "data"])?.text()?;

    vendor
        .configure_plugin(&vendors, &PluginSettingsRequest::use_only(true))
        .await?;
    run("admin tenant suspend vendor")?;
    client.erase(&task).await?;
    client.delete_webhook(&deleted.id).await?;
    let secret = client.rotate_webhook_secret(&rotated.id).await?.secret;
    for line in [
        "share preimage --with kept --use-only",
        "share range --private",
    ] {
        run(&format!("plugin {line}"))?;
    }
    let merkle = client.plugin("merkle", Duration::ZERO).await?.digest;
    client.retire_plugin(&merkle).await?;
    node.stop(PATIENCE)?;
    fs::rename(&data, folder.join("old"))?;
    script(folder, "restore.sh", &["backup", "."])?.text()?;
    let sent = receiver.received().len();
    node.restart()?;
    let client = node.client()?;
    let said = run("admin finish-restore --data-dir data --from old")?;
    assert_eq!(said.matches("repeated").count(), 8, "{said}");

    let shown = client.task(&task, Duration::ZERO).await?;
    ensure!(
        shown.erased_at.is_some() && shown.labels.is_empty(),
        "{shown:?}"
    );
    let webhooks = client.webhooks().await?.webhooks;
    assert_eq!(
        Vec::from_iter(webhooks.iter().map(|it| &it.id)),
        [&rotated.id]
    );
    assert_eq!(
        receiver.received().len(),
        sent,
        "the erased task's event was sent"
    );
    // Secrets follow from their numbers, so a forgotten rotation would give the same one again.
    ensure!(client.rotate_webhook_secret(&rotated.id).await?.secret != secret);
    let mut seen = Vec::new();
    for stranger in &strangers {
        for plugin in ["preimage", "range", "merkle"] {
            seen.push(stranger.plugin(plugin, Duration::ZERO).await.is_ok());
        }
    }
    assert_eq!(seen, [false, false, false, true, false, false]);
    ensure!(
        strangers[1].component("preimage").await.is_err(),
        "the code is shared again"
    );
    let again = run("admin finish-restore --data-dir data --from old")?;
    ensure!(!again.contains("repeated"), "{again}");
    Ok(())
}

#[tokio::test]
async fn what_was_revoked_after_the_backup_stays_revoked() -> anyhow::Result<()> {
    let mut node = Node::with_plugins(&["preimage"]).await?;
    let (data, url) = (node.data_dir(), node.url().to_owned());
    let folder = data.parent().context("the data stands in no folder")?;
    let run = |line: &str| cli::aureole(Some(&url), folder, line.split(' '));
    let new_key = |tenant: &str| {
        run(&format!("admin tenant set {tenant}"))?.text()?;
        let key = run(&format!("admin key new --tenant {tenant} --role author"))?;
        anyhow::Ok(key.text()?.trim().to_owned())
    };
    let [kept, leaked, typed] = [new_key("acme")?, new_key("acme")?, new_key("acme")?];
    let (suspended, circuit) = (new_key("bad")?, node.circuit("preimage", json!({})).await?);
    script(folder, "backup.sh", &["--running", "backup", "data"])?.text()?;
    let (client, later) = (node.client()?, new_key("acme")?);
    for key in [&leaked, &later] {
        client.revoke_key(&key[..20]).await?;
    }
    run("admin tenant suspend bad")?.text()?;
    client.revoke_verifying_key(&circuit.id, "unsound").await?;
    node.stop(PATIENCE)?;
    fs::rename(&data, folder.join("old"))?;
    let said = script(folder, "restore.sh", &["backup", "."])?.text()?;
    ensure!(said.contains("finish-restore"), "{said}");

    let finish = |flags: &str| run(format!("admin finish-restore --data-dir data {flags}").trim());
    node.restart()?;
    let listed = finish("")?;
    let lists_keys = listed.stdout.contains(&leaked[..20]);
    ensure!(listed.code == Some(1) && lists_keys, "{listed:?}");
    let typo = finish("--revoke aur_0000000000000000")?;
    ensure!(typo.stderr.contains("nothing was changed"), "{typo:?}");
    let newer = new_key("acme")?;
    node.kill()?;
    node.restart()?;
    for key in [&kept, &leaked, &typed, &suspended] {
        let why = refusal(&node, key).await?;
        ensure!(why.contains("finish-restore"), "{why}");
    }
    for key in [KEY, &newer] {
        assert_eq!(refusal(&node, key).await?, "");
    }
    let checks = node.client()?.ready().await?.checks;
    ensure!(checks.iter().any(|it| it.name == "restore" && !it.ok));

    finish(&format!("--from old --revoke {}", &typed[..20]))?.text()?;
    for restarted in [false, true] {
        if restarted {
            node.kill()?;
            node.restart()?;
        }
        assert_eq!(refusal(&node, &kept).await?, "");
        for key in [&leaked, &typed, &suspended] {
            let why = refusal(&node, key).await?;
            ensure!(why.contains("unauthenticated"), "{why}");
            ensure!(!why.contains("finish-restore"), "{why}");
        }
        let task = node.submit(&circuit.id, preimage_input(1));
        let why = format!("{:#}", task.await.err().context("the key is valid")?);
        ensure!(why.contains("revoked"), "{why}");
    }

    // A backup of a finished restore needs its own end.
    script(folder, "backup.sh", &["--running", "second", "data"])?.text()?;
    node.kill()?;
    fs::remove_dir_all(&data)?;
    script(folder, "restore.sh", &["second", "."])?.text()?;
    node.restart()?;
    eventually("the key to be held", || async {
        let why = refusal(&node, &kept).await?;
        Ok(why.contains("finish-restore").then_some(()))
    })
    .await
}

#[test]
fn a_folder_of_any_name_comes_back() -> anyhow::Result<()> {
    for name in [".aureole", "a b", "-a", "a=b", "a:b", r"a\tb", "*", "é.tar"] {
        let folder = tempfile::tempdir()?;
        coordinator_folder(&folder.path().join(name))?;
        let given = format!("./{name}/");
        script(folder.path(), "backup.sh", &["at 1:00/b", &given])?.text()?;
        script(folder.path(), "restore.sh", &["at 1:00/b", "a:back"])?.text()?;
        let log = folder.path().join("a:back").join(name).join("raft/log");
        assert_eq!(fs::read_to_string(log)?, "raft/log", "{name}");
    }
    Ok(())
}

#[test]
fn a_backup_follows_links_and_a_restore_fills_them() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let path = |name: &str| folder.path().join(name);
    coordinator_folder(&path("disk"))?;
    fs::rename(path("disk/raft"), path("fast"))?;
    symlink(path("fast"), path("disk/raft"))?;
    symlink(path("disk"), path("node"))?;
    script(folder.path(), "backup.sh", &["backup", "node"])?.text()?;
    for file in ["fast/log", "disk/depot/lock", "disk/tls/node.key"] {
        fs::remove_file(path(file))?;
    }
    script(folder.path(), "restore.sh", &["backup", "."])?.text()?;
    assert_eq!(fs::read_to_string(path("fast/log"))?, "raft/log");
    Ok(())
}

#[test]
fn what_could_not_be_restored_is_refused() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let path = |name: &str| folder.path().join(name);
    coordinator_folder(&path("a/.data"))?;
    coordinator_folder(&path("b/.data"))?;
    for wrong in [
        &["out", "a/.data", "b/.data"][..],
        &["out", "one=a/.data", "two=a/.data"],
        &["out", "../up=a/.data"],
        &["a/.data/out", "a/.data"],
    ] {
        let ran = script(folder.path(), "backup.sh", wrong)?;
        ensure!(ran.code == Some(2) && !path(wrong[0]).exists(), "{ran:?}");
    }
    let check = || script(folder.path(), "restore.sh", &["--check", "out"]);
    script(folder.path(), "backup.sh", &["out", "a/.data", "b=b/.data"])?.text()?;
    check()?.text()?;
    fs::copy(path("out/b.tar"), path("b.tar"))?;
    fs::remove_file(path("out/b.tar"))?;
    ensure!(check()?.stderr.contains("it lacks b.tar"));
    fs::rename(path("b.tar"), path("out/b.tar"))?;
    fs::write(path("out/.data.tar"), "")?;
    ensure!(check()?.stderr.contains(".data.tar does not match"));
    Ok(())
}

#[test]
fn a_backup_has_no_master_key_and_a_restore_takes_the_current_ones() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let path = |name: &str| folder.path().join(name);
    let run = |line: &str| cli::aureole(None, folder.path(), line.split(' '));
    run("cluster init --dir c --coordinators 127.0.0.1:1 --http 127.0.0.1:2 --enrol")?.text()?;
    let data = path("c/coordinator-1");
    coordinator_folder(&data)?;
    for (key, copy) in [
        ("admin/admin.key", "admin.key"),
        ("admin/admin.key", "tls/notes"),
        ("ca.key", "kept"),
    ] {
        fs::copy(path("c").join(key), data.join(copy))?;
    }
    script(folder.path(), "backup.sh", &["out", "c/coordinator-1"])?.text()?;
    assert_eq!(fs::metadata(path("out"))?.permissions().mode() & 0o77, 0);
    let backup = fs::read(path("out/coordinator-1.tar"))?;
    for file in ["c/ca.key", "c/admin/admin.key"] {
        let key = fs::read_to_string(path(file))?;
        ensure!(!String::from_utf8_lossy(&backup).contains(&key), "{file}");
    }

    let new = run("--output json admin bootstrap-key")?.json()?;
    let hash = new["hash"].as_str().context("no hash")?;
    fs::write(path("c/admin/admin.hash"), hash)?;
    fs::remove_dir_all(&data)?;
    script(folder.path(), "restore.sh", &["out", "c"])?.text()?;
    ensure!(fs::read_to_string(data.join("node.toml"))?.contains(hash));
    ensure!(fs::read(data.join("tls/ca.key"))? == fs::read(path("c/ca.key"))?);
    Ok(())
}
