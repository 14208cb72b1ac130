//! `cargo xtask bench gpu`: a folder whose one command measures a GPU, and the tables of its figures.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::Context as _;
use serde_json::{Value, json};

use super::page::promises::{Promise, Target, Way, promise};
use super::page::{self, Page};
use super::{markdown, provers, stamp::Stamp};
use crate::{modules::copy, ptx, shell};

const BUILD: &str = "target/gpu-bench";
const FOLDER: &str = "target/gpu-bench/folder";
const PROGRAM: &str = "aureole-gpu-bench";

const TARGETS: &[Promise] = &[
    promise(
        "gpu",
        "/worst",
        "a warm proof / `halo2-axiom-gpu`; highest of four",
        Way::Turns,
        Target::AtMost(0.25),
    ),
    promise(
        "gpu",
        "/rate",
        "tasks a second with the card / without",
        Way::After,
        Target::AtLeast(16.0),
    ),
    promise(
        "gpu",
        "/task",
        "a task / the peer's witness and proof",
        Way::After,
        Target::AtMost(1.0),
    ),
    promise(
        "gpu",
        "/email",
        "a task of circom's `email` with the card / without",
        Way::After,
        Target::AtMost(0.1),
    ),
    promise(
        "gpu",
        "/memory",
        "the card's memory at k = 22 without tables / the peer's",
        Way::After,
        Target::AtMost(1.0),
    ),
];

const TITLES: [(&str, &str); 4] = [
    ("hashes-18", "220 hashes, k = 18"),
    ("ecdsa-18", "eight ECDSA signatures, k = 18"),
    ("base-22", "multiplications and range checks, k = 22"),
    ("aggregation-20", "the aggregation of two proofs, k = 20"),
];

/// What to do.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Options {
    /// Run the folder's command on the emulated device, and build no peer
    #[arg(long)]
    emulated: bool,
    /// Build nothing, and write the pages from what the folder's command has printed
    #[arg(long, value_name = "FILE", conflicts_with = "emulated")]
    figures: Option<PathBuf>,
}

pub(super) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    if let Some(file) = &options.figures {
        let text = fs::read(file).with_context(|| format!("could not read {}", file.display()))?;
        return write(workspace, &serde_json::from_slice(&text)?);
    }
    let folder = build(workspace, options.emulated)?;
    if options.emulated {
        let mut bench = Command::new(folder.join(PROGRAM));
        return super::printed(bench.args(["--emulated", "--rounds=1", "--slow-rounds=1"]))
            .map(drop);
    }
    println!(
        "Copy {FOLDER} to a machine with a GPU, and run `./{PROGRAM} > figures.json` in it.\n\
         Then `cargo xtask bench gpu --figures figures.json` writes the pages."
    );
    Ok(())
}

fn build(workspace: &Path, is_emulated: bool) -> anyhow::Result<PathBuf> {
    let (folder, built) = (
        workspace.join(FOLDER),
        workspace.join(BUILD).join("release"),
    );
    shell::step("building the GPU's bench in release");
    let mut cargo = shell::cargo(workspace);
    cargo.args([
        "build",
        "--release",
        "--locked",
        "--manifest-path=tests/bench/gpu/Cargo.toml",
    ]);
    cargo.args(["--target-dir", BUILD]);
    let mut files = vec![
        built.join(PROGRAM),
        workspace.join("target/release/aureole"),
    ];
    if !is_emulated {
        let tools = ptx::nvidia_tools(workspace)?;
        let (path, libraries) = (
            env::var_os("PATH").unwrap_or_default(),
            tools.join("targets/x86_64-linux/lib"),
        );
        cargo.arg("--workspace").env("CUDA_LIB_DIR", &libraries);
        cargo.env(
            "PATH",
            env::join_paths(env::split_paths(&path).chain([tools.join("bin")]))?,
        );
        cargo.env(
            "LIBRARY_PATH",
            env::join_paths([&libraries, &libraries.join("stubs")])?,
        );
        cargo.env(
            "CUDA_ARCH",
            env::var_os("CUDA_ARCH").unwrap_or_else(|| "90".into()),
        );
        files.extend([built.join("gpu-peer"), libraries.join("libcudart.so.13")]);
    }
    shell::run(&mut cargo)?;
    shell::run(shell::cargo(workspace).args([
        "build",
        "--release",
        "--package=aureole-cli",
        "--bin=aureole",
    ]))?;
    let circom = if is_emulated { "shapes" } else { "email" };
    files.push(workspace.join(format!("tests/circom/{circom}.json")));
    for file in files {
        copy(&file, &folder.join(file.file_name().unwrap_or_default()))?;
    }

    let program = ["build", "--workspace", "--bin=bench", crate::test::PROGRAMS];
    shell::run(shell::cargo(workspace).args(program))?;
    let mut corpus = shell::command(workspace.join("target/debug/bench"), workspace);
    let r1cs = shell::output(corpus.args(["corpus", circom]))?;
    for (source, plugin) in [("tests/bench/large/base", "base"), (r1cs.trim(), circom)] {
        let mut aureole = shell::command(folder.join("aureole"), workspace);
        aureole.args(["plugin", "build", source, "-o"]);
        shell::run(aureole.arg(folder.join(format!("{plugin}.wasm"))))?;
    }
    Ok(folder)
}

/// The tables, and the figures that have targets.
fn tables(figures: &Value) -> anyhow::Result<(String, Value)> {
    let number = |value: &Value| {
        value
            .as_f64()
            .context("the figures are not those of a whole run")
    };
    let circuit = |name: &str| {
        let mut all = figures["circuits"].as_array().into_iter().flatten();
        all.find(|row| row["name"] == name).unwrap_or(&Value::Null)
    };
    let mut rows = Vec::new();
    let mut worst = 0_f64;
    for (name, title) in TITLES {
        let of = |field: &str, unit: f64| anyhow::Ok(number(&circuit(name)[field])? / unit);
        let (ms, gib) = (1e-3, f64::from(1 << 30));
        let (ours, peer) = (of("card", ms)?, of("peer", ms)?);
        worst = worst.max(ours / peer);
        let memory = [
            of("card_bytes", gib)?,
            of("card_bytes_without_tables", gib)?,
            of("peer_bytes", gib)?,
        ];
        rows.push(vec![
            title.to_owned(),
            format!("{ours:.0}"),
            format!("{peer:.0}"),
            format!("**{:.2}**", ours / peer),
            format!("{:.0}", of("card_without_tables", ms)?),
            format!("{:.0}", of("processor", ms)?),
            memory.map(|gib| format!("{gib:.1}")).join(" / "),
        ]);
    }
    let headings = [
        "circuit",
        "on the card, ms",
        "`halo2-axiom-gpu`, ms",
        "ratio",
        "without tables, ms",
        "on the processor, ms",
        "GiB: ours / without tables / the peer's",
    ];
    let proofs = markdown::table(&headings, &rows);

    let mut rows = Vec::new();
    let mut ratios = Vec::new();
    for (title, pointer) in [
        ("eight ECDSA signatures, tasks a second", "/tasks_a_second"),
        ("one such task, s", "/base/total"),
        ("its witness, s", "/base/witness"),
        ("circom's `email`, one task, s", "/circom/total"),
        ("its witness, s", "/circom/witness"),
        ("its proof, s", "/circom/prove"),
    ] {
        let of = |side: &str| {
            number(
                figures["tasks"][side]
                    .pointer(pointer)
                    .unwrap_or(&Value::Null),
            )
        };
        let (card, processor) = (of("card")?, of("processor")?);
        let cells = [card, processor, card / processor].map(|figure| format!("{figure:.2}"));
        rows.push([&[title.to_owned()][..], &cells].concat());
        ratios.push(card / processor);
    }
    let tasks = markdown::table(
        &["through a node", "with the card", "without", "ratio"],
        &rows,
    );

    let mut rows = Vec::new();
    for row in figures["small_circuits"].as_array().into_iter().flatten() {
        let (card, processor) = (number(&row["card"])?, number(&row["processor"])?);
        let name = row["name"].as_str().unwrap_or_default();
        let [card, processor] = [card, processor].map(|seconds| format!("{:.1}", 1e3 * seconds));
        rows.push(vec![format!("`{name}`"), card, processor]);
    }
    let small = markdown::table(
        &["small circuit", "on the card, ms", "on the processor, ms"],
        &rows,
    );
    let text = [proofs, tasks, small].join("\n");
    let (ecdsa, largest) = (circuit("ecdsa-18"), circuit("base-22"));
    let line = json!({
        "bench": "gpu",
        "worst": worst,
        "rate": ratios[0],
        "task": number(&figures["tasks"]["card"]["base"]["total"])? / number(&ecdsa["peer_task"])?,
        "email": ratios[3],
        "memory": number(&largest["card_bytes_without_tables"])? / number(&largest["peer_bytes"])?,
    });
    Ok((text, line))
}

fn write(workspace: &Path, figures: &Value) -> anyhow::Result<()> {
    let (tables, line) = tables(figures)?;
    let mut line = Stamp::now(workspace).on(line)?;
    let [card, processor, arithmetic] = ["card", "processor", "arithmetic"]
        .map(|field| figures[field].as_str().unwrap_or_default());
    line["machine"] = format!(
        "an {card} beside {} cores of an {processor} (`{arithmetic}`)",
        figures["cores"]
    )
    .into();
    let text = format!("{}\n\n{tables}", page::measured(&line));
    page::write_block(workspace, provers::PAGE, "gpu", &text)?;
    Page::of(TARGETS, &[line]).write_targets(workspace, "gpu")
}
