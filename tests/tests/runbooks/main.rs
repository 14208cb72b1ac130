//! The runbooks for processes work as they are written, for each coordinator. Their code blocks are
//! read from the manual and run once, without retries, on a cluster of `start-services.sh`.
#![cfg(target_os = "linux")]

mod trial;

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_servers::free_ports;
use aureole_tests::{PATIENCE, binary, eventually, params_dir, plugin};
use serde_json::{Value, json};
use tempfile::TempDir;

/// The manual's `D`, below the folder in which its commands run.
const D: &str = "target/services";

/// The scripts use thirteen ports in a row, and a fourth coordinator two more.
const PORTS: u16 = 15;

/// A cluster in a folder that looks like a checkout. Dropped, it is stopped and removed.
struct Site {
    folder: TempDir,
    port: u16,
}

impl Site {
    fn start() -> anyhow::Result<Self> {
        let site = Self {
            folder: tempfile::tempdir()?,
            port: free_ports(PORTS)?,
        };
        let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        symlink(checkout.join("deployments"), site.path("deployments"))?;
        fs::create_dir(site.path("bin"))?;
        symlink(binary()?, site.path("bin/aureole"))?;
        fs::create_dir_all(site.path(D))?;
        symlink(params_dir()?, site.path(D).join("params"))?;
        site.shell("deployments/scripts/start-services.sh")?;
        Ok(site)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn internal(&self, member: u16) -> String {
        format!("127.0.0.1:{}", self.port + 3 + member)
    }

    /// Runs commands with the two variables that the runbooks begin with.
    fn shell(&self, commands: &str) -> anyhow::Result<String> {
        let path = format!("{}:{}", self.path("bin").display(), std::env::var("PATH")?);
        let ran = Command::new("bash")
            .args(["-euo", "pipefail", "-c", commands])
            .current_dir(self.folder.path())
            .env("PATH", path)
            .env("no_proxy", "*")
            .env("AUREOLE_BIN", binary()?)
            .env("AUREOLE_NO_PLUGINS", "true")
            .env("AUREOLE_SERVICES", self.path(D))
            .env("AUREOLE_PORT", self.port.to_string())
            .env(
                "AUREOLE_COORDINATOR",
                [1, 2, 3].map(|n| self.internal(n)).join(","),
            )
            .env("AUREOLE_ADMIN", self.path(D).join("admin"))
            .output()?;
        let [said, why] = [&ran.stdout, &ran.stderr].map(|text| String::from_utf8_lossy(text));
        ensure!(ran.status.success(), "{commands}\n{said}{why}");
        Ok(said.into_owned())
    }

    /// Runs the block of the manual that begins so, with other values in place of its examples.
    fn follow(&self, beginning: &str, values: &[(&str, &str)]) -> anyhow::Result<String> {
        let script =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../deployments/scripts/handbook.sh");
        let block = Command::new(script).arg(beginning).output()?;
        ensure!(block.status.success(), "{block:?}");
        let mut block = String::from_utf8(block.stdout)?;
        for (example, value) in values {
            ensure!(block.contains(example), "no {example} in {block}");
            block = block.replace(example, value);
        }
        let block = block.replace(" D/", &format!(" {D}/"));
        self.shell(&block.replace("--dir D ", &format!("--dir {D} ")))
    }

    fn client(&self) -> anyhow::Result<Client> {
        let key = fs::read_to_string(self.path(D).join("admin/admin.key"))?;
        let url = format!("http://127.0.0.1:{}", self.port);
        Ok(Client::new(&url)?.with_key(key.trim()))
    }

    /// Waits for what the runbooks ask before the next step: three voters, no lag, no missing blobs.
    async fn whole(&self) -> anyhow::Result<()> {
        eventually("three coordinators that lack nothing", || async {
            let status = self.shell("aureole --output json cluster status")?;
            let status: Value = serde_json::from_str(&status)?;
            let members = status["members"].as_array().context("no members")?;
            let is_whole =
                |it: &Value| it["voter"] == true && it["lag"] == 0 && it["missing_blobs"] == 0;
            Ok((members.len() == 3 && members.iter().all(is_whole)).then_some(()))
        })
        .await
    }

    async fn upgrade(&self, member: u16) -> anyhow::Result<()> {
        let values = [
            (
                "stop-services.sh coordinator-1",
                &*format!("stop-services.sh coordinator-{member}"),
            ),
            ("NEW", &*binary()?.display().to_string()),
            (
                "127.0.0.1:8081",
                &*format!("127.0.0.1:{}", self.port + member),
            ),
            ("127.0.0.1:8084", &*self.internal(member)),
        ];
        self.follow(
            "deployments/scripts/stop-services.sh coordinator-1",
            &values,
        )?;
        self.whole().await
    }

    async fn replace(&self, member: u16) -> anyhow::Result<()> {
        let name = format!("coordinator-{member}");
        self.shell(&format!(
            "deployments/scripts/stop-services.sh {name}; find {D}/{name} -mindepth 1 -maxdepth 1 \
             ! -name node.toml ! -name tls ! -name secret ! -name log.key -exec rm -r {{}} +"
        ))?;
        let remove = format!("remove {member}");
        self.follow(
            "aureole cluster remove 2",
            &[("remove 2", &remove), ("coordinator-2", &name)],
        )?;
        self.shell("deployments/scripts/start-services.sh")?;
        // For the first member, the first of the three addresses is now the empty newcomer.
        let status = self.shell("aureole cluster status")?;
        ensure!(status.contains(" leader "), "{status}");
        ensure!(!status.contains("leader none"), "{status}");
        let add = format!("add {member} {}", self.internal(member));
        self.follow("aureole cluster add 2", &[("add 2 b:7400", &add)])?;
        self.whole().await
    }

    async fn add_and_remove(&self) -> anyhow::Result<()> {
        let folder = self.path(D).join("coordinator-4").display().to_string();
        let address = format!("127.0.0.1:{}", self.port + 14);
        let values = [("/var/lib/aureole", &*folder), ("d:7400", &*address)];
        self.follow("mkdir D/coordinator-4", &values)?;
        // The coordinator starts only after the first try to add it has failed.
        self.shell(&format!(
            "aureole cluster add 4 {address} > {folder}/added 2>&1 &"
        ))?;
        let added = |text: &'static str| {
            let said = fs::read_to_string(format!("{folder}/added")).unwrap_or_default();
            std::future::ready(Ok(said.contains(text).then_some(())))
        };
        eventually("the addition to wait", || added("waiting: ")).await?;
        self.shell(&format!(
            "aureole serve --config {folder}/node.toml --params-dir {D}/params \
             --listen 127.0.0.1:{} > {folder}/log 2>&1 & echo $! > {folder}/pid",
            self.port + 13
        ))?;
        eventually("the addition to end", || added(" voter")).await?;
        let said = self.follow("aureole cluster add 4", &[("d:7400", &address)])?;
        let votes = |line: &str| line.starts_with("  4 ") && line.contains("voter");
        ensure!(said.lines().any(votes), "{said}");
        self.whole().await
    }

    async fn renew(&self, member: u16) -> anyhow::Result<()> {
        let name = format!("coordinator-{member}");
        let certificate = self.path(D).join(&name).join("tls/node.pem");
        let before = fs::read(&certificate)?;
        let values = [
            ("--role gateway", "--role coordinator"),
            ("gateway-1", &*name),
        ];
        self.follow(
            "aureole cluster certificate --dir D --role gateway --name gateway-1",
            &values,
        )?;
        ensure!(
            fs::read(&certificate)? != before,
            "{name} has its old certificate"
        );
        self.whole().await
    }

    async fn replace_first_key(&self) -> anyhow::Result<()> {
        let old = self.client()?;
        self.follow("(umask 077; aureole --output json admin bootstrap-key", &[])?;
        self.follow("sed -i \"s|^bootstrap_key = ", &[])?;
        ensure!(old.audit().await.is_err(), "the old key is accepted");
        self.whole().await
    }

    async fn back_up_and_restore(&self) -> anyhow::Result<()> {
        self.follow("deployments/scripts/backup.sh --running BACKUP", &[])?;
        self.shell(&format!(
            "deployments/scripts/stop-services.sh; mv {D}/coordinator-1 OLD; rm -r {D}/coordinator-[23]"
        ))?;
        self.follow("deployments/scripts/restore.sh BACKUP", &[])?;
        self.follow(
            "aureole admin finish-restore",
            &[("OLD/coordinator-1", "OLD")],
        )?;
        self.whole().await
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        // The script stops a fourth coordinator only by name, and there may be none.
        let _ = self.shell("deployments/scripts/stop-services.sh coordinator-4");
        let _ = self.shell("deployments/scripts/stop-services.sh");
    }
}

#[tokio::test]
async fn a_proof_outlives_every_runbook_for_every_coordinator() -> anyhow::Result<()> {
    let site = Site::start()?;
    let client = site.client()?;
    let component = plugin("cubic-c")?.into();
    client.upload_plugin(component, PATIENCE, |_, _| {}).await?;
    let task = client.submit_to("cubic-c", &json!({"x": 3})).await?;
    client.wait_task(&task.id, PATIENCE, |_| {}).await?;
    let proof = client.proof(&task.id).await?;
    for member in 1..=3 {
        site.upgrade(member).await?;
        site.renew(member).await?;
        site.replace(member).await?;
    }
    site.follow("aureole cluster certificate --dir D --role admin", &[])?;
    site.add_and_remove().await?;
    site.replace_first_key().await?;
    site.back_up_and_restore().await?;
    assert_eq!(site.client()?.proof(&task.id).await?, proof);
    Ok(())
}
