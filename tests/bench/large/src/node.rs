//! A new node with the default configuration, used through the command line.

use std::{
    fs,
    process::{Child, Command},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail, ensure};
use serde_json::Value;

use crate::{
    Run,
    meter::{self, Figures},
};

/// How often the node's log and memory are read.
const SAMPLE_EVERY: Duration = Duration::from_millis(100);

/// How often the threads that are ready to run are counted.
const COUNT_EVERY: Duration = Duration::from_millis(4);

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

/// Builds the plugin in this folder of the workspace, and puts it and its parameters into the run's folder.
pub fn build(run: &Run, plugin: &str, params: &Value) -> anyhow::Result<()> {
    fs::create_dir_all(&run.folder)?;
    fs::write(run.folder.join("params.json"), params.to_string())?;
    let built = aureole(run)
        .args(["plugin", "build", "-o", "plugin.wasm"])
        .arg(format!("{}/{plugin}", env!("CARGO_MANIFEST_DIR")))
        .output()?;
    ensure!(
        built.status.success(),
        "{}",
        String::from_utf8_lossy(&built.stderr)
    );
    Ok(())
}

/// A finished task, and what the node did meanwhile.
pub struct Watched {
    task: Value,
    pub proof: Vec<u8>,
    /// The peak in MiB.
    pub memory: f64,
    /// The seconds of the witness, and those after it in which at most one thread was ready to run.
    pub serial: f64,
}

impl Watched {
    /// The time of a stage, or NaN.
    pub fn seconds(&self, stage: &str) -> f64 {
        self.task["timings_ms"][stage].as_f64().unwrap_or(f64::NAN) / 1000.0
    }
}

impl<'a> Node<'a> {
    /// Starts a node, and builds and uploads the plugin in this folder of the workspace.
    pub fn start(run: &'a Run, plugin: &'a str, params: &Value) -> anyhow::Result<Self> {
        if run.folder.exists() {
            fs::remove_dir_all(&run.folder)?;
        }
        build(run, plugin, params)?;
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

    /// Proves an input, and samples the node's memory and threads meanwhile.
    pub fn watch(&self, input: &Value) -> anyhow::Result<Watched> {
        let (mut memory, mut alone, begun) = (0_f64, Vec::new(), Instant::now());
        let task = thread::scope(|scope| {
            let (proving, mut sampled) = (scope.spawn(|| self.prove(input)), begun);
            while !proving.is_finished() {
                let from = begun.elapsed().as_secs_f64();
                if sampled.elapsed() > SAMPLE_EVERY {
                    (memory, sampled) =
                        (memory.max(meter::family(self.process.id())), Instant::now());
                }
                thread::sleep(COUNT_EVERY);
                if meter::other_ready_threads().is_some_and(|count| count <= 1) {
                    alone.push(from..begun.elapsed().as_secs_f64());
                }
            }
            proving.join().ok().context("the client panicked")?
        })?;
        fs::write(self.run.folder.join("task.json"), format!("{task:#}"))?;
        let proof = fs::read(self.run.folder.join("proof/proof.bin"))?;
        let mut watched = Watched {
            task,
            proof,
            memory,
            serial: 0.0,
        };
        // Other threads prepare memory during the witness, but more cores would not shorten it.
        let rest = watched.seconds("queue") + watched.seconds("witness")..watched.seconds("total");
        let alone = alone.iter().filter(|it| rest.contains(&it.start));
        watched.serial = rest.start + alone.map(|it| it.end - it.start).sum::<f64>();
        Ok(watched)
    }

    /// Proves an input, and returns the proof with its figures.
    pub fn measure(&self, input: &Value) -> anyhow::Result<(Vec<u8>, Figures)> {
        let first = self.watch(input)?;
        // The first task waits in the queue while its circuit is prepared.
        let (keys, memory) = (first.seconds("queue"), first.memory);
        let last = if self.run.twice {
            self.watch(input)?
        } else {
            first
        };
        let proof = last.seconds("total") - last.seconds("queue");
        let memory = memory.max(last.memory);
        Ok((
            last.proof,
            Figures {
                keys,
                proof,
                memory,
            },
        ))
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
