//! `cargo xtask demo`: starts a node, makes two proofs and verifies them. It needs only Rust: it
//! builds the one program that it starts, and the program contains the plugins.
//!
//! With `--chain` it makes a proof for Ethereum instead, and calls the contract that verifies it.

mod api;
mod chain;

use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use serde_json::{Value, json};

use self::api::Api;
use crate::shell;

/// The request that the README shows.
const REQUEST: &str = r#"{"leaves":["0x1234567890abcdef1234567890abcdef1234567890abcdef1234567890abcdef","0xfedcba0987654321fedcba0987654321fedcba0987654321fedcba0987654321"],"leaf_index":0}"#;

/// The demo's packages: the program without what it need not show, and with the dependencies' features that tests
/// will need.
pub(crate) const PACKAGES: [&str; 3] = [
    "--package=aureole-cli",
    "--package=aureole-features",
    "--no-default-features",
];

/// How long a proof may take on a slow machine.
const PROOF: Duration = Duration::from_secs(600);

/// Options of the demo.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// Make a proof for Ethereum, and verify it with a contract in an EVM; needs Node.js with npm
    #[arg(long, conflicts_with_all = ["stay", "listen", "data_dir"])]
    chain: bool,
    /// Keep the node running after the demo, until Ctrl-C
    #[arg(long)]
    stay: bool,
    /// Address that the node listens on
    #[arg(long, default_value = "127.0.0.1:8080")]
    listen: String,
    /// Folder for the node's data [default: target/demo, emptied first]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
}

/// The demo's node, killed when the demo ends. It loses nothing that it acknowledged.
struct Node {
    process: Child,
    url: String,
}

/// A finished proof.
struct Proof {
    /// The task as the node shows it.
    task: Value,
    /// From the submission to the downloaded proof.
    took: Duration,
    bytes: usize,
}

/// Builds the node, starts it, and shows two proofs.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    if options.chain {
        return chain::run(workspace);
    }
    let program = build_node(workspace)?;
    let data_dir = match &options.data_dir {
        Some(dir) => std::path::absolute(dir)?,
        None => emptied(workspace.join("target/demo"))?,
    };
    shell::step("starting a node");
    let params_dir = workspace.join("target/params");
    let mut node = Node::start(&program, &options.listen, &data_dir, &params_dir)?;
    let key_file = data_dir.join("admin.key");
    let api = Api::new(&node.url, &key_file)?;
    await_plugin(&api)?;
    shell::step("submitting a Merkle membership proof");
    eprintln!("    POST {}/api/v1/tasks/merkle\n    {REQUEST}", node.url);
    let mut last = None;
    // The second proof is what every later request sees.
    for run in ["first", "warm"] {
        let proof = prove(&api)?;
        verify(&api, &proof.task)?;
        show(run, &proof);
        last = Some(proof.task);
    }
    let task = last.unwrap_or_default();
    next_steps(&program, &node.url, &key_file, text(&task, "/id"));
    if options.stay {
        eprintln!("\nThe node runs at {} until you press Ctrl-C.", node.url);
        node.process.wait()?;
    }
    Ok(())
}

/// Builds the node, and has it make and verify one proof, on a free port and in a temporary folder.
pub(crate) fn prove_once(workspace: &Path) -> anyhow::Result<()> {
    let program = build_node(workspace)?;
    shell::step("starting a node and making a proof");
    let (folder, params_dir) = (tempfile::tempdir()?, workspace.join("target/params"));
    let data_dir = folder.path().join("node");
    let node = Node::start(&program, "127.0.0.1:0", &data_dir, &params_dir)?;
    let api = Api::new(&node.url, &data_dir.join("admin.key"))?;
    await_plugin(&api)?;
    verify(&api, &prove(&api)?.task)
}

fn await_plugin(api: &Api) -> anyhow::Result<()> {
    shell::step("waiting for the new node to prepare the plugin");
    let asked = Instant::now();
    while let Err(error) = api.get("/api/v1/plugins/merkle") {
        if !error.to_string().contains("node.starting") || asked.elapsed() > PROOF {
            return Err(error);
        }
    }
    Ok(())
}

/// Builds the program and says where it is.
fn build_node(workspace: &Path) -> anyhow::Result<PathBuf> {
    shell::step("building the node (several minutes the first time)");
    shell::run(shell::cargo(workspace).arg("build").args(PACKAGES))?;
    Ok(workspace.join("target/debug/aureole"))
}

fn emptied(folder: PathBuf) -> anyhow::Result<PathBuf> {
    if folder.exists() {
        std::fs::remove_dir_all(&folder)
            .with_context(|| format!("could not empty {}", folder.display()))?;
    }
    Ok(folder)
}

/// Submits the request, tells each stage that it meets, and downloads the proof.
fn prove(api: &Api) -> anyhow::Result<Proof> {
    let started = Instant::now();
    let mut task = api.post("/api/v1/tasks/merkle?wait=0s", REQUEST)?;
    let path = format!("/api/v1/tasks/{}", text(&task, "/id"));
    eprintln!();
    let mut told = String::new();
    loop {
        let (state, stage) = (text(&task, "/state"), text(&task, "/stage"));
        let stands = if stage.is_empty() { state } else { stage };
        if stands != told {
            eprintln!("    {}: {stands}", text(&task, "/id"));
            stands.clone_into(&mut told);
        }
        match state {
            "queued" | "running" => ensure!(
                started.elapsed() < PROOF,
                "there was no proof within {PROOF:?}"
            ),
            "done" => break,
            _ => bail!("the task ended without a proof: {task}"),
        }
        // Answered at once when the task ends.
        task = api.get_json(&format!("{path}?wait=500ms"))?;
    }
    let bytes = api.get(&format!("{path}/proof"))?.len();
    Ok(Proof {
        task,
        took: started.elapsed(),
        bytes,
    })
}

/// Asks the node for a verdict on the proof, and on the same with one flipped bit.
fn verify(api: &Api, task: &Value) -> anyhow::Result<()> {
    let verdict = |proof: &str| -> anyhow::Result<bool> {
        let request = json!({
            "circuit": task["circuit"],
            "public_inputs": task["public_inputs"],
            "proof": proof,
        });
        let verdict = api.post("/api/v1/proofs/verify", &request.to_string())?;
        verdict["valid"]
            .as_bool()
            .context("the node returned no verdict")
    };
    let proof = text(task, "/proof/base64");
    ensure!(verdict(proof)?, "the proof is invalid");
    // A and B stand for six bits that differ in the last one.
    let (before, after) = proof
        .split_at_checked(64)
        .context("the proof is too short")?;
    let flipped = match after.strip_prefix('A') {
        Some(rest) => format!("{before}B{rest}"),
        None => format!("{before}A{}", after.get(1..).unwrap_or_default()),
    };
    ensure!(
        !verdict(&flipped)?,
        "a proof with a flipped bit was accepted"
    );
    Ok(())
}

fn show(run: &str, proof: &Proof) {
    let task = &proof.task;
    let total = proof.took.as_secs_f64() * 1000.0;
    let mut others = total;
    eprintln!("\n    {run} proof, verified; the same with one flipped bit was refused");
    for (stage, what) in [
        ("witness", "in the sandbox"),
        ("check", "every constraint, before proving"),
        ("prove", "Aureole's prover"),
        ("verify", "in another process"),
        ("queue", "until a worker took it"),
    ] {
        let millis = task["timings_ms"][stage].as_f64().unwrap_or_default();
        others -= millis;
        eprintln!("      {stage:<8} {millis:8.1} ms   {what}");
    }
    eprintln!("      overhead {others:8.1} ms   all else: HTTP, commits to disk, download");
    eprintln!("      total    {total:8.1} ms   from submission to the downloaded proof");
    let digest = text(task, "/proof/digest");
    eprintln!("      proof    {:8} B    sha256 {digest}", proof.bytes);
    for (name, value) in task["public_inputs"].as_object().into_iter().flatten() {
        let value = value.to_string().replace(['"', '[', ']'], "");
        eprintln!("      {name:<8} {value}");
    }
}

fn next_steps(program: &Path, url: &str, key_file: &Path, task: &str) {
    let (folder, key_file) = (
        program.parent().unwrap_or(program).display(),
        key_file.display(),
    );
    shell::step("what to try next (keep a node running with `cargo xtask demo --stay`)");
    println!(
        "export PATH='{folder}':\"$PATH\"\n\
         KEY=\"authorization: Bearer $(cat '{key_file}')\"\n\
         curl -H \"$KEY\" -X POST {url}/api/v1/tasks/merkle -H 'content-type: application/json' -d '{REQUEST}'\n\
         curl -H \"$KEY\" '{url}/api/v1/tasks/{task}?wait=30s'\n\
         aureole --url {url} --key-file '{key_file}' task bundle {task} -o target/proof\n\
         aureole verify target/proof\n\
         curl -H \"$KEY\" -X POST {url}/api/v1/tasks/range -H 'content-type: application/json' -d '{{\"value\":\"42\",\"lo\":\"18\",\"hi\":\"99\",\"blinding\":\"0x{:064x}\"}}'\n\
         curl -H \"$KEY\" {url}/api/v1/plugins/merkle\n\
         aureole --url {url} --key-file '{key_file}' task list",
        7
    );
}

/// A text in a document, by its JSON pointer; empty where the document lacks it.
fn text<'a>(document: &'a Value, pointer: &str) -> &'a str {
    let found = document.pointer(pointer).and_then(Value::as_str);
    found.unwrap_or_default()
}

// === impl Node ===

impl Node {
    /// Starts a node and waits until it is ready.
    fn start(
        program: &Path,
        listen: &str,
        data_dir: &Path,
        params_dir: &Path,
    ) -> anyhow::Result<Self> {
        let started = Instant::now();
        let mut process = Command::new(program)
            .args(["--output", "json", "dev", "--log", "warn"])
            .args(["--listen", listen, "--data-dir"])
            .arg(data_dir)
            .arg("--params-dir")
            .arg(params_dir)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .with_context(|| format!("could not start {}", program.display()))?;
        let output = process.stdout.take();
        let mut node = Self {
            process,
            url: String::new(),
        };
        let mut line = String::new();
        BufReader::new(output.context("the node has no standard output")?).read_line(&mut line)?;
        ensure!(
            !line.is_empty(),
            "the node ended before it was ready, see above; if the port is in use, choose another \
             with --listen"
        );
        let ready: Value = serde_json::from_str(&line)
            .with_context(|| format!("the node's first line is not JSON: {line}"))?;
        text(&ready, "/url").clone_into(&mut node.url);
        let seconds = started.elapsed().as_secs_f64();
        eprintln!("    ready at {} after {seconds:.1} s", node.url);
        Ok(node)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // It may be gone already, which is as good.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
