//! A cluster of `cluster init --https` that no operator touches, by clocks that jump.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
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
    fn new() -> anyhow::Result<Self> {
        let (folder, api) = (tempfile::tempdir()?, free_address()?);
        let site = Self {
            clock: Faults::new(folder.path())?,
            folder,
            internal: free_address()?.to_string(),
            url: format!("https://{api}"),
        };
        let internal = &site.internal;
        site.run(&format!(
            "cluster init --dir D --coordinators {internal} --https {api} --workers 1"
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
    let site = Site::new()?;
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

#[tokio::test]
async fn an_expired_certificate_of_the_api_stops_only_the_api_until_new_files_come()
-> anyhow::Result<()> {
    let site = Site::new()?;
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
