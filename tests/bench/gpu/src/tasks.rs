//! Whole tasks through a node with its default limits, first with the card and then without.

use std::{
    env,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Child, Command},
    sync::{
        Mutex,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail, ensure};
use gpu_circuits::{Case, SECRET, instance};
use halo2_base::halo2_proofs::{dev::MockProver, plonk::Circuit as _};
use serde_json::{Value, json};

use crate::median;

/// What the tasks prove.
pub struct Tasks {
    /// The value of the worker's setting `gpus` for the first node.
    pub gpus: &'static str,
    /// A circuit of the plugin `large-base`.
    pub base: &'static str,
    /// The files of a plugin from circom and of its input, without their endings.
    pub circom: &'static str,
}

/// A node, which stops when it is dropped.
struct Node<'a> {
    folder: &'a Path,
    process: Child,
    url: String,
}

const BASE: &str = "prove large-base --params params.json --input input.json";

/// The bench's folder has the program `aureole` and the plugins.
fn beside(name: &str) -> anyhow::Result<PathBuf> {
    Ok(env::current_exe()?.with_file_name(name))
}

impl<'a> Node<'a> {
    /// A later node in the same folder has the plugins, the parameters and the files of the keys.
    fn start(folder: &'a Path, gpus: &str) -> anyhow::Result<Self> {
        let k_min = if gpus == "emulated" {
            "gpu_k_min = 1"
        } else {
            ""
        };
        fs::write(
            folder.join("node.toml"),
            format!("[worker]\ngpus = \"{gpus}\"\n{k_min}"),
        )?;
        let log = File::create(folder.join("node.log"))?;
        let mut command = Command::new(beside("aureole")?);
        command.args(
            "dev --unsafe-setup --no-plugins --listen 127.0.0.1:0 --config node.toml".split(' '),
        );
        let process = command
            .current_dir(folder)
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        let url = String::new();
        let mut node = Self {
            folder,
            process,
            url,
        };
        while node.process.try_wait()?.is_none() {
            let log = node.log()?;
            let rest = log.split_once("ready at ").map(|(_, rest)| rest);
            if let Some((url, _)) = rest.and_then(|rest| rest.split_once(char::is_whitespace)) {
                node.url = url.to_owned();
                return Ok(node);
            }
            thread::sleep(Duration::from_millis(100));
        }
        bail!("the node has stopped: {}", node.log()?)
    }

    fn log(&self) -> anyhow::Result<String> {
        Ok(fs::read_to_string(self.folder.join("node.log"))?)
    }

    /// Runs a command, and returns the document that it prints.
    fn command(&self, line: &str) -> anyhow::Result<Value> {
        let mut command = Command::new(beside("aureole")?);
        command
            .args(line.split(' '))
            .args(["--url", &self.url, "--output", "json"]);
        let ran = command.current_dir(self.folder).output()?;
        ensure!(
            ran.status.success(),
            "{line}: {}",
            String::from_utf8_lossy(&ran.stderr)
        );
        Ok(serde_json::from_slice(&ran.stdout)?)
    }

    /// The seconds of a task alone, and of its stages. The two tasks before them make the key and its tables.
    fn warm_task(&self, line: &str, rounds: usize) -> anyhow::Result<Value> {
        let tasks: Vec<_> = (0..2 + rounds)
            .map(|_| self.command(line))
            .collect::<Result<_, _>>()?;
        let seconds = |task: &Value, stage| Some(task["timings_ms"][stage].as_f64()? / 1e3);
        let warm = |stage| {
            median(&Vec::from_iter(
                tasks[2..].iter().filter_map(|it| seconds(it, stage)),
            ))
        };
        Ok(json!({
            "first": seconds(&tasks[0], "total"),
            "total": warm("total"),
            "witness": warm("witness"),
            "check": warm("check"),
            "prove": warm("prove"),
        }))
    }

    /// Tasks a second with a full queue, after each of the worker's slots has had two tasks.
    fn rate(&self, tasks_of_slot: usize) -> anyhow::Result<f64> {
        let slots = thread::available_parallelism()?.get() + 1;
        let (skipped, counted) = (2 * slots, tasks_of_slot * slots);
        // The last tasks only keep the slots full.
        let (begun, ends) = (AtomicUsize::new(0), Mutex::new(Vec::new()));
        let client = || {
            while begun.fetch_add(1, Relaxed) < skipped + counted + slots {
                self.command(BASE)?;
                ends.lock().unwrap().push(Instant::now());
            }
            anyhow::Ok(())
        };
        thread::scope(|scope| {
            let clients = Vec::from_iter((0..2 * slots).map(|_| scope.spawn(client)));
            clients
                .into_iter()
                .try_for_each(|it| it.join().expect("it has printed its panic"))
        })?;
        let ends = ends.into_inner()?;
        Ok(counted as f64 / (ends[skipped + counted - 1] - ends[skipped - 1]).as_secs_f64())
    }
}

impl Drop for Node<'_> {
    fn drop(&mut self) {
        // Its children end with it.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Tasks {
    /// The plugin's parameters, with the break points that the peer's witness has too.
    fn base_params(&self) -> anyhow::Result<Value> {
        let case: Case = self.base.parse()?;
        let circuit = case.circuit(None)?;
        MockProver::run(case.k, &circuit, vec![instance(&circuit)])?;
        let pinning = (circuit.params(), circuit.break_points());
        Ok(json!({"work": case.work().context("no such plugin")?, "k": case.k, "pinning": pinning}))
    }

    pub fn measure(&self, folder: &Path, rounds: usize) -> anyhow::Result<Value> {
        fs::write(folder.join("params.json"), self.base_params()?.to_string())?;
        fs::write(
            folder.join("input.json"),
            json!({"secret": SECRET}).to_string(),
        )?;
        let files = [
            "base.wasm",
            &format!("{}.wasm", self.circom),
            &format!("{}.json", self.circom),
        ];
        for file in files {
            fs::copy(beside(file)?, folder.join(file))
                .with_context(|| format!("could not copy {file}"))?;
        }
        let circom = format!("prove {} --input {}", self.circom, files[2]);

        let mut figures = json!({"base": self.base, "circom": self.circom});
        for (side, gpus, tasks_of_slot) in
            [("card", self.gpus, 2 * rounds), ("processor", "none", 2)]
        {
            let node = Node::start(folder, gpus)?;
            for plugin in &files[..2] {
                node.command(&format!("plugin upload {plugin}"))?;
            }
            figures[side] = json!({
                "circom": node.warm_task(&circom, rounds)?,
                "base": node.warm_task(BASE, rounds)?,
                "tasks_a_second": node.rate(tasks_of_slot)?,
            });
            eprintln!("tasks with the {side}: {}", figures[side]);
            let log = node.log()?;
            let trouble = log.lines().find(|line| line.contains("trouble with a GPU"));
            ensure!(trouble.is_none(), "{}", trouble.unwrap_or_default());
        }
        Ok(figures)
    }
}
