//! An application's folder with the npm package `aureole-prove`, and the scripts in `host/prove/page/tests` that use it.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::ensure;
use aureole_servers::Need;
use tempfile::TempDir;

use crate::{KEY, Node, binary, modules, params_dir, version};

const CHECKOUT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// The folder. It is removed when dropped.
#[derive(Debug)]
pub struct Application(TempDir);

impl Application {
    /// Packs the package, and installs it with these others.
    pub fn new(packages: &[&str]) -> anyhow::Result<Self> {
        Need::Node.require()?;
        let (app, page) = (
            Self(tempfile::tempdir()?),
            Path::new(CHECKOUT).join("host/prove/page"),
        );
        fs::write(app.path().join("package.json"), "{}")?;
        app.finish(
            Command::new("npm")
                .arg("pack")
                .arg(modules("host/prove/page/web")),
        )?;
        let tarball = format!("./aureole-prove-{}.tgz", version()?);
        app.finish(
            Command::new("npm")
                .args(["install", "--ignore-scripts", "--no-audit", &tarball])
                .args(packages),
        )?;
        for script in fs::read_dir(page.join("tests"))? {
            let script = script?;
            fs::copy(script.path(), app.path().join(script.file_name()))?;
        }
        Ok(app)
    }

    /// Where it is.
    #[must_use]
    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// Runs a script with its arguments. Its `aureole` takes the parameters in the folder's `params`, if there are any.
    pub fn run(&self, node: Option<&Node>, line: &[&str]) -> anyhow::Result<()> {
        let own = self.path().join("params");
        let mut script = Command::new(Need::Node.require()?);
        script.env(
            "AUREOLE_PARAMS_DIR",
            if own.exists() { own } else { params_dir()? },
        );
        script
            .env("BROWSER", Need::Browser.require()?)
            .env("TOOLS", Need::Browser.folder());
        script
            .env("AUREOLE", binary()?)
            .env("CHECKOUT", CHECKOUT)
            .env("AUREOLE_KEY", KEY);
        self.finish(
            script
                .envs(node.map(|node| ("AUREOLE_URL", node.url())))
                .args(line),
        )
    }

    fn finish(&self, command: &mut Command) -> anyhow::Result<()> {
        let output = command.current_dir(self.path()).output()?;
        let said = [output.stdout, output.stderr].concat();
        let said = String::from_utf8_lossy(&said);
        // A repeated call would hide a fault of ours. WebKit needs it, and its console does not reach this output.
        ensure!(
            output.status.success() && !said.contains("repeats a failed call"),
            "{said}"
        );
        Ok(())
    }
}
