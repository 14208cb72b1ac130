//! A cluster of `cluster init --https` that no operator has touched for long, by clocks that jump.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_authority::{Authority, Role};
use aureole_servers::free_address;
use aureole_tests::{Faults, cli, eventually, params_dir, plugin, share_code};

use crate::kit::Running;

/// The folder `D` of one coordinator and one worker, and the clock of all commands.
struct Site {
    folder: tempfile::TempDir,
    clock: Faults,
    internal: String,
    url: String,
}

// === impl Site ===

impl Site {
    /// `flags` are further ones for `cluster init`.
    fn new(flags: &str) -> anyhow::Result<Self> {
        let (folder, api) = (tempfile::tempdir()?, free_address()?);
        let site = Self {
            clock: Faults::new(folder.path())?,
            folder,
            internal: free_address()?.to_string(),
            url: format!("https://{api}"),
        };
        let internal = &site.internal;
        site.run(&format!(
            "cluster init --dir D --coordinators {internal} --https {api} --workers 1{flags}"
        ))?;
        for name in ["D/coordinator-1", "D/worker-1"] {
            share_code(&site.folder.path().join(name))?;
        }
        Ok(site)
    }

    fn command(&self, line: &str) -> anyhow::Result<Command> {
        let mut command = cli::command(&params_dir()?, Some(&self.url), self.folder.path())?;
        self.clock.apply_to(&mut command)?;
        command.env_remove("AUREOLE_KEY").envs([
            ("AUREOLE_KEY_FILE", "D/admin/admin.key"),
            ("AUREOLE_CA_FILE", "D/admin/ca.pem"),
            ("AUREOLE_ADMIN", "D/admin"),
            ("AUREOLE_COORDINATOR", &self.internal),
        ]);
        command.args(line.split(' '));
        Ok(command)
    }

    fn run(&self, line: &str) -> anyhow::Result<String> {
        cli::run(&mut self.command(line)?)?.text()
    }

    async fn succeeds(&self, line: &str) -> anyhow::Result<String> {
        eventually(line, || async { Ok(self.run(line).ok()) }).await
    }

    fn serve(&self, name: &str) -> anyhow::Result<Running> {
        let mut serve = self.command(&format!("serve --config D/{name}/node.toml"))?;
        let log = File::create(self.folder.path().join(name).with_extension("log"))?;
        Ok(Running(serve.stdout(Stdio::null()).stderr(log).spawn()?))
    }

    fn day(&self, number: i64) -> anyhow::Result<()> {
        self.clock.shift_clock(number * 86_400_000)
    }
}

/// Leaves one certificate of one year in `api.pem`, as releases up to 0.1.4 made it.
pub(crate) fn keep_first_certificate(file: &Path) -> anyhow::Result<()> {
    let series = fs::read_to_string(file)?;
    let first = series.split_inclusive("-----END CERTIFICATE-----\n").next();
    Ok(fs::write(file, first.context("no certificate")?)?)
}

#[tokio::test]
async fn an_untouched_cluster_proves_on_day_400_and_after_restarts_until_its_tenth_year()
-> anyhow::Result<()> {
    let site = Site::new("")?;
    fs::remove_file(site.folder.path().join("D/ca.key"))?;
    let start = || anyhow::Ok([site.serve("coordinator-1")?, site.serve("worker-1")?]);
    let works = async || {
        site.succeeds("cluster status").await?;
        site.succeeds("plugin list").await?;
        site.run("prove preimage --example")
    };
    let mut processes = start()?;
    fs::write(
        site.folder.path().join("preimage.wasm"),
        plugin("preimage")?,
    )?;
    site.succeeds("plugin upload preimage.wasm").await?;
    site.day(400)?;
    works().await?;
    for day in [400, 3_600] {
        drop(processes);
        site.day(day)?;
        processes = start()?;
        works().await.with_context(|| format!("day {day}"))?;
    }
    Ok(())
}

#[test]
fn an_api_without_tls_listens_beyond_loopback_only_when_that_is_allowed() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let init = |flags: &str| {
        let line = format!("cluster init --dir D --coordinators 127.0.0.1:1 --http {flags}");
        cli::aureole(None, folder.path(), line.split(' '))
    };
    for address in ["0.0.0.0:8080", "[::]:8080", "192.0.2.1:8080"] {
        let refused = init(address)?;
        ensure!(
            refused.code == Some(1) && refused.stderr.contains("write --https"),
            "{refused:?}"
        );
        ensure!(!folder.path().join("D").exists(), "something was written");
    }
    init("0.0.0.0:8080 --allow-plain-http")?.text().map(drop)
}

mod suite_identity {
    use super::*;

    #[tokio::test]
    async fn an_expired_certificate_of_the_api_stops_only_the_api_until_new_files_come()
    -> anyhow::Result<()> {
        let site = Site::new("")?;
        keep_first_certificate(&site.folder.path().join("D/coordinator-1/tls/api.pem"))?;
        site.day(400)?;
        let _coordinator = site.serve("coordinator-1")?;
        site.succeeds("cluster status").await?;
        let refused = site
            .run("plugin list")
            .err()
            .context("the API was trusted")?;
        ensure!(format!("{refused:#}").contains("expired"), "{refused:#}");
        site.run("cluster certificate --dir D --role coordinator --name coordinator-1 -o D/coordinator-1/tls")?;
        site.succeeds("plugin list").await.map(drop)
    }

    #[tokio::test]
    async fn the_authority_is_replaced_on_day_400_although_the_operators_copies_have_expired()
    -> anyhow::Result<()> {
        let site = Site::new(" --enrol")?;
        // The processes run in `D`, which stands for their machines. The operator's folder is `safe`.
        let [machines, safe] = ["D", "safe"].map(|name| site.folder.path().join(name));
        let authority = Authority::load(&machines)?;
        let processes = [
            (Role::Coordinator, "coordinator-1"),
            (Role::Worker, "worker-1"),
        ];
        for (role, name) in processes {
            // As releases up to 0.1.4 made them.
            let identity = authority.issue_for(role, name, Duration::from_secs(365 * 86_400))?;
            identity.store(&machines.join(name).join("tls"))?;
        }
        let copied = Command::new("cp")
            .arg("-a")
            .args([&machines, &safe])
            .status()?;
        ensure!(copied.success());
        let start = || anyhow::Ok([site.serve("coordinator-1")?, site.serve("worker-1")?]);
        let mut running = start()?;
        fs::write(
            site.folder.path().join("preimage.wasm"),
            plugin("preimage")?,
        )?;
        site.succeeds("plugin upload preimage.wasm").await?;
        site.day(250)?;
        for (_, name) in processes {
            let read = |folder: &Path| fs::read(folder.join(name).join("tls/node.pem"));
            let is_renewed = || async { Ok((read(&machines)? != read(&safe)?).then_some(())) };
            eventually("a process to renew its certificate", is_renewed).await?;
        }
        site.day(400)?;
        for step in ["new", "renew", "drop"] {
            let line = format!("--output json cluster authority {step} --dir safe");
            let said: serde_json::Value = serde_json::from_str(&site.succeeds(&line).await?)?;
            drop(running);
            for file in said["files"].as_array().context("no files")? {
                let file = Path::new(file.as_str().context("no path")?).strip_prefix("safe")?;
                fs::copy(safe.join(file), machines.join(file))?;
            }
            running = start()?;
            site.succeeds("plugin list").await.context(step)?;
            site.run("prove preimage --example").context(step)?;
        }
        Ok(())
    }
}
