//! A new node with the default configuration, used through the command line.

use std::{
    fs,
    process::{Child, Command},
    thread,
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use serde_json::Value;

use crate::{
    Run,
    meter::{self, Figures},
};

/// How often the node's log and memory are read.
const SAMPLE_EVERY: Duration = Duration::from_millis(100);

/// A node with one plugin. It stops when dropped.
pub struct Node<'a> {
    run: &'a Run,
    plugin: &'a str,
    process: Child,
    url: String,
}

fn aureole(run: &Run) -> Command {
    let mut command = Command::new(&run.program);
    // The user's own node and settings stay out of it.
    for (name, _) in
        std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("AUREOLE_"))
    {
        command.env_remove(name);
    }
    command.current_dir(&run.folder);
    command
}

impl<'a> Node<'a> {
    /// Starts a node, and builds and uploads the plugin in this folder of the workspace.
    pub fn start(run: &'a Run, plugin: &'a str, params: &Value) -> anyhow::Result<Self> {
        if run.folder.exists() {
            fs::remove_dir_all(&run.folder)?;
        }
        fs::create_dir_all(&run.folder)?;
        fs::write(run.folder.join("params.json"), params.to_string())?;
        let log = fs::File::create(run.folder.join("node.log"))?;
        let process = aureole(run)
            .args("dev --unsafe-setup --no-plugins --listen 127.0.0.1:0 --params-dir".split(' '))
            .arg(&run.params)
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        let mut node = Self {
            run,
            plugin,
            process,
            url: String::new(),
        };
        node.url = node.address()?;
        let source = format!("{}/{plugin}", env!("CARGO_MANIFEST_DIR"));
        node.command(["plugin", "build", &source, "-o", "plugin.wasm"])?;
        node.command(["plugin", "upload", "plugin.wasm"])?;
        Ok(node)
    }

    fn address(&mut self) -> anyhow::Result<String> {
        for _ in 0..3000 {
            let log = fs::read_to_string(self.run.folder.join("node.log"))?;
            if let Some((url, _)) = log
                .split_once("ready at ")
                .and_then(|(_, rest)| rest.split_once(char::is_whitespace))
            {
                return Ok(url.to_owned());
            }
            ensure!(
                self.process.try_wait()?.is_none(),
                "the node has stopped: {log}"
            );
            thread::sleep(SAMPLE_EVERY);
        }
        bail!("the node was not ready after five minutes")
    }

    /// Runs a command, and returns the document that it prints.
    pub fn command<'w>(&self, words: impl IntoIterator<Item = &'w str>) -> anyhow::Result<Value> {
        let ran = aureole(self.run)
            .args(words)
            .args(["--url", &self.url, "--output", "json"])
            .output()?;
        ensure!(
            ran.status.success(),
            "{}",
            String::from_utf8_lossy(&ran.stderr)
        );
        Ok(serde_json::from_slice(&ran.stdout)?)
    }

    /// Proves an input, and returns the task.
    pub fn prove(&self, input: &Value) -> anyhow::Result<Value> {
        fs::write(self.run.folder.join("input.json"), input.to_string())?;
        self.command(
            format!(
                "prove large-{} --params params.json --input input.json -o proof",
                self.plugin
            )
            .split(' '),
        )
    }

    /// Proves an input, and returns the proof with its figures.
    pub fn measure(&self, input: &Value) -> anyhow::Result<(Vec<u8>, Figures)> {
        let mut memory = 0_f64;
        let mut prove = || {
            thread::scope(|scope| {
                let proving = scope.spawn(|| self.prove(input));
                while !proving.is_finished() {
                    memory = memory.max(meter::family(self.process.id()));
                    thread::sleep(SAMPLE_EVERY);
                }
                proving.join().ok().context("the client panicked")?
            })
        };
        let first = prove()?;
        let task = if self.run.twice {
            prove()?
        } else {
            first.clone()
        };
        fs::write(self.run.folder.join("task.json"), format!("{task:#}"))?;
        let seconds = |task: &Value, stage: &str| {
            let millis = task["timings_ms"][stage].as_f64();
            millis
                .map(|millis| millis / 1000.0)
                .with_context(|| format!("the task has no time for {stage}"))
        };
        let figures = Figures {
            // The first task waits in the queue while its circuit is prepared.
            keys: seconds(&first, "queue")?,
            proof: seconds(&task, "total")? - seconds(&task, "queue")?,
            witness: seconds(&task, "witness")?,
            memory,
        };
        Ok((fs::read(self.run.folder.join("proof/proof.bin"))?, figures))
    }
}

impl Drop for Node<'_> {
    fn drop(&mut self) {
        // Its children end with it.
        if let Err(error) = self.process.kill().and_then(|()| self.process.wait()) {
            eprintln!("the node was not stopped: {error}");
        }
    }
}
