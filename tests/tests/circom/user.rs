//! A user's folder and node.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use aureole_tests::circom::{self, Compiler};
use aureole_tests::cli::{self, CommandOutput};
use aureole_tests::{Node, Options};
use serde_json::Value;

/// The words of Rust and halo2, which mean nothing to a user of circom.
const FOREIGN_WORDS: [&str; 2] = ["`shape`", "Cargo.toml"];

pub(crate) struct User {
    folder: tempfile::TempDir,
    node: Option<Node>,
}

impl User {
    pub(crate) fn alone() -> anyhow::Result<Self> {
        Ok(Self {
            folder: tempfile::tempdir()?,
            node: None,
        })
    }

    /// With a node that needs no ceremony's file.
    pub(crate) fn with_node() -> anyhow::Result<Self> {
        Self::with_configured_node("")
    }

    pub(crate) fn with_configured_node(config: &str) -> anyhow::Result<Self> {
        let node = Node::start_with(Options {
            config: config.to_owned(),
            unsafe_setup: true,
            ..Options::default()
        })?;
        Ok(Self {
            node: Some(node),
            ..Self::alone()?
        })
    }

    /// With a node that has only the built-in parameters of the real ceremonies.
    pub(crate) fn with_real_node() -> anyhow::Result<Self> {
        Ok(Self {
            node: Some(Node::start()?),
            ..Self::alone()?
        })
    }

    pub(crate) fn node(&self) -> anyhow::Result<&Node> {
        self.node.as_ref().context("no node")
    }

    /// The page of its node's metrics.
    pub(crate) fn metrics(&self) -> anyhow::Result<String> {
        let url = self.node()?.metrics_url()?;
        let page = aureole_tests::http::get(url.trim_end_matches("/metrics"), "/metrics")?;
        Ok(String::from_utf8(page.body)?)
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn write(&self, file: &str, content: impl AsRef<[u8]>) -> anyhow::Result<PathBuf> {
        let path = self.path().join(file);
        fs::write(&path, content)?;
        Ok(path)
    }

    pub(crate) fn read(&self, file: &str) -> anyhow::Result<String> {
        fs::read_to_string(self.path().join(file)).with_context(|| format!("could not read {file}"))
    }

    /// Runs `aureole` with the words of a line.
    pub(crate) fn run(&self, line: &str) -> anyhow::Result<CommandOutput> {
        cli::aureole(
            self.node.as_ref().map(Node::url),
            self.path(),
            line.split(' '),
        )
    }

    pub(crate) fn json(&self, line: &str) -> anyhow::Result<Value> {
        self.run(&format!("{line} --output json"))?.json()
    }

    /// What a command says that must fail.
    pub(crate) fn refusal(&self, line: &str) -> anyhow::Result<String> {
        let output = self.run(line)?;
        let said = output.stdout + &output.stderr;
        ensure!(
            output.code == Some(1),
            "`{line}` ended with {:?}: {said}",
            output.code
        );
        ensure!(
            !FOREIGN_WORDS.iter().any(|words| said.contains(words)),
            "{said}"
        );
        Ok(said)
    }

    /// Compiles `NAME.circom` with these templates and the main component `Main()`.
    pub(crate) fn compile(
        &self,
        name: &str,
        templates: &str,
        options: &[&str],
    ) -> anyhow::Result<PathBuf> {
        let text = format!("pragma circom 2.1.5; {templates}\ncomponent main = Main();");
        Compiler::USUAL.compile(&self.write(&format!("{name}.circom"), text)?, options)
    }

    /// Puts the program `circom` into the folder.
    pub(crate) fn install_circom(&self) -> anyhow::Result<()> {
        let script = format!(
            "#!/bin/sh\nexec node '{}' \"$@\"\n",
            Compiler::USUAL.script()?.display()
        );
        Ok(fs::set_permissions(
            self.write("circom", script)?,
            fs::Permissions::from_mode(0o755),
        )?)
    }

    /// Runs a script that has `aureole`, and the folder's own programs, on its PATH.
    pub(crate) fn shell(&self, script: &str) -> anyhow::Result<CommandOutput> {
        let aureole = cli::command(
            &aureole_tests::params_dir()?,
            self.node.as_ref().map(Node::url),
            self.path(),
        )?;
        let programs = Path::new(aureole.get_program()).with_file_name("");
        let mut shell = std::process::Command::new("/bin/sh");
        shell.envs(
            aureole
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        );
        shell.env(
            "PATH",
            format!(
                "{}:{}:{}",
                self.path().display(),
                programs.display(),
                std::env::var("PATH")?
            ),
        );
        cli::run(shell.current_dir(self.path()).args(["-euc", script]))
    }

    /// Builds a circuit of the corpus into `NAME.wasm`, beside its input `NAME.json`. Returns its `.r1cs` file.
    pub(crate) fn build(&self, name: &str, compiler: Compiler) -> anyhow::Result<PathBuf> {
        let r1cs = compiler.corpus(name)?;
        fs::copy(
            compiler.input(name),
            self.path().join(format!("{name}.json")),
        )?;
        cli::aureole(
            None,
            self.path(),
            ["plugin".as_ref(), "build".as_ref(), r1cs.as_os_str()],
        )?
        .text()?;
        Ok(r1cs)
    }

    /// Tests and publishes a sound circuit. It has an empty input, and prints a line for each witness.
    pub(crate) fn test_and_publish(&self, options: &[&str]) -> anyhow::Result<()> {
        let square = r#"template Main() { signal input a, none[0]; signal b <== a + 1; signal output c <== b * b; log("square", c); }"#;
        self.compile("square", square, options)?;
        self.write("square.json", r#"{"a": 2, "none": []}"#)?;
        self.run("plugin build square.r1cs")?.text()?;
        let tested = self
            .run("plugin test square.wasm --input square.json")?
            .text()?;
        ensure!(tested.contains("1 of 1 examples as expected"), "{tested}");
        let published = self.run("plugin publish square.wasm --input square.json")?;
        // The search's own inputs print nothing.
        ensure!(
            published
                .stderr
                .lines()
                .all(|line| !line.starts_with("plugin: ") || line.ends_with(" 9")),
            "{published:?}"
        );
        published.text().map(drop)
    }

    /// Proves `NAME.json` on the node into the folder `NAME`, and compares the public signals with those of circom's
    /// own script.
    pub(crate) fn prove_as_circom_does(&self, name: &str, r1cs: &Path) -> anyhow::Result<()> {
        self.run(&format!("prove {name} --input {name}.json -o {name}"))?
            .text()?;
        self.run(&format!("verify {name} --on-node"))?.text()?;
        let witness = self.path().join("witness.wtns");
        circom::write_witness(r1cs, &self.path().join(format!("{name}.json")), &witness)?;
        // snarkjs writes `public.json` with this call.
        let script = "const [r1cs, wtns] = process.argv.slice(1), snarkjs = require('snarkjs');
            Promise.all([snarkjs.wtns.exportJson(wtns), import('r1csfile').then((file) => file.readR1cs(r1cs, false))])
                .then(([wires, { nOutputs, nPubInputs }]) => {
                    const signals = wires.slice(1, 1 + nOutputs + nPubInputs).map(String);
                    process.stdout.write(JSON.stringify(signals, null, 1), () => process.exit());
                });";
        let expected =
            circom::succeed(circom::node()?.args(["-e", script]).arg(r1cs).arg(witness))?;
        ensure!(
            self.read(&format!("{name}/public.json"))? == expected,
            "{name} has other public signals"
        );
        Ok(())
    }
}
