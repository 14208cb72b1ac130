//! `release N [quick]`: this build's nodes beside those of the program that `AUREOLE_RELEASED` names, by turns.
//!
//! Both must be built in release mode. With `quick`, the circuits are small, which only shows that the bench runs.

use std::num::NonZero;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use aureole_kernels::Arithmetic;
use aureole_tests::midnight::{self, Midnight};
use aureole_tests::{
    Node, Options, binary, build_plugin, fixture, merkle_input, plugin, preimage_input,
};
use serde_json::{Value, json};

use crate::figures::{median, rounded, seconds};

/// The argument with which this program prints its choice of an arithmetic, and ends.
pub(crate) const CHOICE: &str = "arithmetic";

/// Processes whose choice is counted.
const STARTS: usize = 100;

/// The configuration of a node that proves on one thread.
const ONE_THREAD: &str = "[worker]\nslots = 1\nthreads = 1";

/// Small tasks around the large one, and in a long queue.
const AROUND: usize = 6;
const QUEUE: usize = 60;

/// A plugin's circuit, and an input of it.
struct Subject {
    component: Vec<u8>,
    params: Value,
    input: Value,
}

/// A subject whose keys and tables a node has.
struct Warm<'a> {
    node: &'a Node,
    circuit: String,
    input: &'a Value,
}

pub(crate) async fn run(rounds: u32, quick: bool) -> anyhow::Result<Value> {
    let released = std::env::var("AUREOLE_RELEASED")
        .context("set AUREOLE_RELEASED to the last release's program, built in release mode")?;
    let programs = [binary()?.display().to_string(), released];
    let subject = |component, params, input| Subject {
        component,
        params,
        input,
    };
    let merkle = subject(plugin("merkle")?, json!({"depth": 32}), merkle_input());
    let evm = subject(plugin("preimage-evm")?, json!({}), preimage_input(1));
    let k = if quick { 13 } else { 16 };
    let long = subject(fixture("workload")?, json!({"k": k}), json!({"start": 7}));

    println!(
        "{}",
        json!([
            "one thread / the last release",
            "Pasta",
            "BN254",
            "BLS12-381"
        ])
    );
    let mut line = json!({"bench": "release"});
    let (mut fastest, mut others) = ((f64::MAX, ""), 0_f64);
    for name in Arithmetic::all().into_iter().map(Arithmetic::name) {
        let nodes = start(&programs, ONE_THREAD, name, true)?;
        let proving = async |warm: &Warm<'_>| Ok(warm.prove().await?.0);
        let [ours, theirs] = by_turns(&nodes, &merkle, 4 * rounds, proving).await?;
        let pasta = ours / theirs;
        if ours < fastest.0 {
            fastest = (ours, name);
        }
        let [ours, theirs] = by_turns(&nodes, &evm, 4 * rounds, proving).await?;
        let bn254 = ours / theirs;
        drop(nodes);
        let bls = midnight_request(&programs, name, rounds).await?;
        println!(
            "{}",
            json!([
                format!("`{name}`"),
                format!("{pasta:.2}"),
                format!("{bn254:.2}"),
                format!("{bls:.2}")
            ])
        );
        others = others.max(bn254).max(bls);
        if name == "fma" {
            line["pasta_fma"] = rounded(pasta).into();
        } else {
            others = others.max(pasta);
        }
    }
    line["others"] = rounded(others).into();
    line["starts"] = starts_with(fastest.1)?.into();

    let nodes = start(&programs, "[worker]\nslots = 0", "", true)?;
    let queue = async |warm: &Warm<'_>| warm.queue(QUEUE).await;
    let [ours, theirs] = by_turns(&nodes, &merkle, rounds, queue).await?;
    line["queue_rate"] = rounded(theirs / ours).into();
    for (node, name) in nodes.iter().zip(["amid_small", "amid_small_in_release"]) {
        line[name] = rounded(amid_small(node, &long, &merkle, rounds).await?).into();
    }
    if !quick {
        let params = json!({"work": {"ecdsa": 8}, "k": 18});
        let component = build_plugin("bench/large/base")?;
        let ecdsa = subject(component, params, json!({"secret": 3}));
        let whole = async |warm: &Warm<'_>| Ok(warm.prove().await?.1);
        let [ours, theirs] = by_turns(&nodes, &ecdsa, rounds, whole).await?;
        line["warm_task_k18"] = rounded(ours / theirs).into();
    }
    let figure = |name: &str| line[name].as_f64().unwrap_or(f64::NAN);
    let sentence = format!(
        "Of {STARTS} starts, {} chose `{}`. A long task amid small ones took {:.2} of its time alone; in the last \
         release {:.2}. Beside that release, a warm task at k = 18 took {:.2} of the time, and a long queue had {:.2} \
         of the rate.",
        line["starts"],
        fastest.1,
        figure("amid_small"),
        figure("amid_small_in_release"),
        figure("warm_task_k18"),
        figure("queue_rate"),
    );
    println!("{}", json!(sentence));
    Ok(line)
}

/// A node of each program. An empty `arithmetic` leaves the choice to the node.
fn start(
    programs: &[String; 2],
    config: &str,
    arithmetic: &str,
    unsafe_setup: bool,
) -> anyhow::Result<[Node; 2]> {
    let [ours, theirs] = programs.each_ref().map(|program| {
        // The testkit appends its own program, which `shift` drops.
        let script = format!(r#"shift; AUREOLE_ARITHMETIC={arithmetic} exec "$0" "$@""#);
        Node::start_with(Options {
            config: config.to_owned(),
            through: vec!["sh".into(), "-c".into(), script, program.clone()],
            unsafe_setup,
            ..Options::default()
        })
    });
    Ok([ours?, theirs?])
}

/// Our processor time for a request to Midnight's route, over the release's.
async fn midnight_request(
    programs: &[String; 2],
    arithmetic: &str,
    rounds: u32,
) -> anyhow::Result<f64> {
    let files = Midnight::files(Path::new("target/midnight/bench"))?;
    files.import(14, &files.folder)?;
    let (ceremony, section) = (files.folder.join("bn254"), files.section());
    let config = format!("ceremony_dir = {ceremony:?}\n{ONE_THREAD}\n{section}");
    let nodes = start(programs, &config, arithmetic, false)?;
    let body = std::fs::read(midnight::request("zswap-output"))?;
    let time = |node: &Node| {
        let before = seconds(node.id())?;
        midnight::post(node.url(), "prove", &body)?;
        anyhow::Ok(seconds(node.id())? - before)
    };
    for node in &nodes {
        midnight::ready(node.url()).await?;
        // The second proof of a key makes its tables.
        time(node).and_then(|_| time(node))?;
    }
    let turns = (0..rounds).map(|_| Ok((time(&nodes[0])?, time(&nodes[1])?)));
    let (ours, theirs): (Vec<_>, Vec<_>) = turns.collect::<anyhow::Result<_>>()?;
    Ok(median(&ours)? / median(&theirs)?)
}

/// The median of a time on each node.
async fn by_turns(
    nodes: &[Node; 2],
    subject: &Subject,
    rounds: u32,
    time: impl AsyncFn(&Warm<'_>) -> anyhow::Result<f64>,
) -> anyhow::Result<[f64; 2]> {
    let sides = [
        Warm::up(&nodes[0], subject).await?,
        Warm::up(&nodes[1], subject).await?,
    ];
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..rounds {
        for (side, times) in sides.iter().zip(&mut times) {
            times.push(time(side).await?);
        }
    }
    Ok([median(&times[0])?, median(&times[1])?])
}

/// The time of a long task that arrives in the middle of some small ones, over its time alone.
async fn amid_small(
    node: &Node,
    long: &Subject,
    small: &Subject,
    rounds: u32,
) -> anyhow::Result<f64> {
    let (long, small) = (Warm::up(node, long).await?, Warm::up(node, small).await?);
    let mut ratios = Vec::new();
    for _ in 0..rounds {
        let alone = long.prove().await?.1;
        small.submit(AROUND / 2).await?;
        let task = long.submit(1).await?;
        small.submit(AROUND / 2).await?;
        ratios.push(long.times(&task[0]).await?.1 / alone);
    }
    median(&ratios)
}

/// How many new processes choose an arithmetic, while every core is busy.
fn starts_with(name: &str) -> anyhow::Result<usize> {
    let (program, is_over) = (std::env::current_exe()?, AtomicBool::new(false));
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, NonZero::get) {
            scope.spawn(|| {
                while !is_over.load(Ordering::Relaxed) {
                    std::hint::black_box(Instant::now());
                }
            });
        }
        let count = (0..STARTS).try_fold(0, |count, _| {
            let mut command = Command::new(&program);
            let printed = command.arg(CHOICE).env_remove("AUREOLE_ARITHMETIC");
            let printed = printed.output()?;
            ensure!(printed.status.success(), "a process made no choice");
            Ok(count + usize::from(printed.stdout.trim_ascii() == name.as_bytes()))
        });
        is_over.store(true, Ordering::Relaxed);
        count
    })
}

// === impl Warm ===

impl<'a> Warm<'a> {
    /// The second proof of a key makes its tables.
    async fn up(node: &'a Node, subject: &'a Subject) -> anyhow::Result<Self> {
        let name = node.upload(subject.component.clone()).await?.label();
        let warm = Self {
            node,
            circuit: node.circuit(&name, subject.params.clone()).await?.id,
            input: &subject.input,
        };
        for _ in 0..2 {
            warm.prove().await?;
        }
        Ok(warm)
    }

    async fn submit(&self, count: usize) -> anyhow::Result<Vec<String>> {
        let mut tasks = Vec::new();
        for _ in 0..count {
            let task = self.node.submit(&self.circuit, self.input.clone());
            tasks.push(task.await?.id);
        }
        Ok(tasks)
    }

    /// Waits for a task. Returns the milliseconds of its proving, and of the whole task.
    async fn times(&self, task: &str) -> anyhow::Result<(f64, f64)> {
        let times = self.node.done(task).await?.timings_ms;
        let times = times.and_then(|times| times.prove.zip(times.total));
        times.context("a task has no times")
    }

    async fn prove(&self) -> anyhow::Result<(f64, f64)> {
        self.times(&self.submit(1).await?[0]).await
    }

    /// The seconds of so many tasks that are submitted at once.
    async fn queue(&self, count: usize) -> anyhow::Result<f64> {
        let begun = Instant::now();
        for task in self.submit(count).await? {
            self.node.done(&task).await?;
        }
        Ok(begun.elapsed().as_secs_f64())
    }
}
