//! `cargo xtask bench [NAME]`: benchmarks, mostly as ratios of two things measured in the same run.
//!
//! The benches are the programs in `tests/bench` and `tests/library`, built in release mode. Each ends with one
//! JSON object of its figures. Those with a table print [its rows](markdown) before that. Without a name, all benches run one
//! after the other, and their figures are written to the pages in `tests/bench`.
//! `prove` is a workspace of its own, because it builds the peers.

mod browser;
mod gpu;
mod markdown;
mod page;
mod provers;
mod stamp;
mod tables;

use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Subcommand;
use serde_json::Value;

use self::{page::promises::PROMISES, stamp::Stamp, tables::Table};
use crate::{shell, test};

/// Which benches to run.
#[derive(Debug, clap::Args)]
pub(crate) struct Options {
    /// The bench to run [default: all, written to the pages in `tests/bench/`]
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Run fewer rounds of the platform's benches, for at most five minutes after building, and write no page
    #[arg(long, conflicts_with = "verb")]
    quick: bool,
    /// The default ceremony's file for 2^11 rows, without which `browser` and `ordinary-page` leave out `member-evm`
    #[arg(long, value_name = "FILE", global = true)]
    setup: Option<PathBuf>,
}

#[derive(Clone, Debug, Subcommand)]
enum Verb {
    /// Renew the tables and targets of the benches that have results in `target/bench`, and keep the others
    Page,
    /// Time and memory of one proof, compared with Zakura and upstream halo2; writes `tests/bench/prover.md`
    Prove {
        /// Measure only these circuits, and write no page
        cases: Vec<String>,
    },
    /// Time of one proof, compared with an earlier commit of our prover
    Earlier {
        /// That commit's `target/peers/release/aureole-peers`
        program: String,
        /// Measure only these circuits
        cases: Vec<String>,
    },
    /// Builds a folder that times our prover on a GPU, compared with `halo2-axiom-gpu` and with the processor
    Gpu(gpu::Options),
    #[command(flatten)]
    Table(Table),
    #[command(flatten)]
    One(Bench),
}

#[derive(Clone, Debug, Subcommand)]
enum Bench {
    /// Time from submission to proof with three coordinators, compared with upstream `create_proof`
    Overhead {
        /// Proofs of each size on each side
        #[arg(long, default_value_t = 15)]
        proofs: u32,
    },
    /// Time to build witnesses of a deep Merkle path in the sandbox, compared with the same code
    /// run natively
    Witness {
        /// Witnesses to build on each side
        #[arg(long, default_value_t = 50)]
        witnesses: u32,
    },
    /// Proofs per second of a default node with a long queue, compared with Zakura at its best
    Throughput {
        /// Proofs of a round
        #[arg(long, default_value_t = 30)]
        proofs: u32,
    },
    /// Time until a new node has the keys of a large circuit over Pasta, compared with upstream halo2
    Keys {
        /// The circuit has 2^k rows
        #[arg(long, default_value_t = 20)]
        k: u32,
    },
    /// Time from a plugin's upload to its first proof, compared with making keys and proof by hand
    ColdStart {
        /// Number of nodes to start, each with one upload
        #[arg(long, default_value_t = 5)]
        rounds: u32,
    },
    /// Peak memory of a proving worker, compared with a process of upstream halo2
    Memory {
        /// Proofs on each side
        #[arg(long, default_value_t = 3)]
        proofs: u32,
    },
    /// Number of cores that can prove for a coordinator, measured with workers that return recorded
    /// proofs
    Replay {
        /// Proofs to record; also the number of tasks that run at the same time
        #[arg(long, default_value_t = 512)]
        proofs: u32,
    },
    /// Speed, log size and memory with 1,000 to 100,000 queued tasks
    Queue {
        /// Clients that submit, lease and complete at the same time
        #[arg(long, default_value_t = 64)]
        clients: u32,
    },
    /// Rate, time to a lease, memory and fairness with many workers that join and are lost
    Fleet {
        /// Workers that are joined at a time
        #[arg(long, default_value_t = 1_000)]
        workers: u32,
        /// Tasks to queue
        #[arg(long, default_value_t = 100_000)]
        tasks: u32,
        /// Seconds after which the run ends, even if tasks are left
        #[arg(long, default_value_t = 900)]
        seconds: u32,
        /// Milliseconds that a worker takes for a proof [default: measured, for a Merkle path of 32]
        #[arg(long)]
        proof_ms: Option<u32>,
    },
    /// A coordinator's memory and disk while it finishes many tasks
    Soak {
        /// Tasks to finish, a multiple of 2,000
        #[arg(long, default_value_t = 200_000)]
        tasks: u32,
    },
    /// Proofs per second with one and with two workers of one thread each
    Scale {
        /// Proofs of a round
        #[arg(long, default_value_t = 20)]
        proofs: u32,
    },
    /// Time until the next task is accepted after the leader of three coordinators is killed
    Failover {
        /// Leaders to kill
        #[arg(long, default_value_t = 10)]
        kills: u32,
    },
    /// Submissions and status reads per second through a gateway, compared with a plain echo server and with HTTPS
    Api {
        /// Seconds for each measurement
        #[arg(long, default_value_t = 15)]
        seconds: u32,
    },
    /// Time of a list of tasks with every combination of filters, and of another tenant's download beside 64 slow lists
    Lists {
        /// Archived tasks of the tenant that lists
        #[arg(long, default_value_t = 100_000)]
        tasks: u32,
    },
    /// Time of a plugin's calls during each attack of the hostile catalogue, compared with the
    /// calls alone
    Neighbour {
        /// Calls to time on each side for each attack
        #[arg(long, default_value_t = 200)]
        calls: u32,
    },
    /// Time of each operation, and of its hold on the ledger's lock, in a large cluster and in one of a tenth its size
    Operations {
        /// Tenants, and as many keys and plugins
        #[arg(long, default_value_t = 10_000)]
        size: u32,
    },
}

/// The longest time for `--quick`, without the time for building.
const QUICK_MAX: Duration = Duration::from_secs(300);

/// The argument for programs that have a shorter mode for `--quick`.
const QUICK: &str = "quick";

/// Where the peers are built.
const PEERS_TARGET: &str = "target/peers";

/// Their program.
const PEERS: &str = "target/peers/release/aureole-peers";

/// A bench's program with its arguments.
struct Program {
    binary: &'static str,
    arguments: Vec<String>,
}

/// Builds in release and measures.
pub(crate) fn run(workspace: &Path, options: &Options) -> anyhow::Result<()> {
    let setup = options.setup.as_ref().map(|file| {
        std::fs::canonicalize(file).with_context(|| format!("could not find {}", file.display()))
    });
    let setup = setup.transpose()?;
    let setup = setup.as_deref();
    let benches = match &options.verb {
        Some(Verb::Page) => return page::write(workspace),
        Some(Verb::Prove { cases }) => return prove(workspace, cases),
        Some(Verb::Earlier { program, cases }) => {
            build_peers(workspace)?;
            let mut peers = Command::new(workspace.join(PEERS));
            peers
                .arg("earlier")
                .arg(program)
                .args(cases)
                .current_dir(workspace);
            return with_table(&mut peers).map(drop);
        }
        Some(Verb::Gpu(options)) => return gpu::run(workspace, options),
        Some(Verb::Table(table)) => return table.run(workspace, setup),
        Some(Verb::One(bench)) => vec![bench.clone()],
        None => all(options.quick),
    };
    build_peers(workspace)?;
    build_with_plugins(workspace)?;
    let (stamp, begun) = (Stamp::now(workspace), Instant::now());
    let mut lines = Vec::new();
    for bench in &benches {
        let line = stamp.on(measure(workspace, bench, options.quick)?)?;
        if !options.quick {
            page::keep(workspace, &line)?;
        }
        lines.push(line);
    }
    if options.quick {
        println!("\n{}", page::Page::of(PROMISES, &lines).table());
    } else if options.verb.is_none() {
        prove(workspace, &[])?;
        page::write(workspace)?;
        for table in Table::all() {
            table.run(workspace, setup)?;
        }
    }
    let took = begun.elapsed();
    println!("measured in {:.0} s", took.as_secs_f64());
    ensure!(
        !options.quick || took <= QUICK_MAX,
        "`--quick` took longer than its limit of {} s",
        QUICK_MAX.as_secs()
    );
    Ok(())
}

/// The benches of the platform's page. `neighbour`, `fleet` and `soak` are tests of load, whose
/// figures are in `tests/bench/README.md` and `docs/operating/size.md`.
fn all(quick: bool) -> Vec<Bench> {
    let of = |full, few| if quick { few } else { full };
    let mut benches = vec![
        Bench::Overhead { proofs: of(30, 5) },
        Bench::Witness {
            witnesses: of(50, 10),
        },
        Bench::Throughput { proofs: of(30, 6) },
        Bench::ColdStart { rounds: of(5, 1) },
        Bench::Memory { proofs: of(3, 1) },
        Bench::Replay {
            proofs: of(512, 32),
        },
        Bench::Queue { clients: 64 },
        Bench::Scale { proofs: of(20, 4) },
        Bench::Failover { kills: of(10, 2) },
        Bench::Api { seconds: of(15, 3) },
    ];
    if !quick {
        benches.push(Bench::Keys { k: 20 });
    }
    benches
}

fn build_peers(workspace: &Path) -> anyhow::Result<()> {
    shell::step("building the provers in release");
    let mut cargo = shell::cargo(workspace);
    cargo.args([
        "build",
        "--release",
        "--manifest-path",
        "tests/bench/peers/Cargo.toml",
    ]);
    shell::run(cargo.args(["--target-dir", PEERS_TARGET]))
}

/// Compares our prover with its peers.
fn prove(workspace: &Path, cases: &[String]) -> anyhow::Result<()> {
    build_peers(workspace)?;
    let stamp = Stamp::now(workspace);
    let line = stamp.on(last_line(
        workspace,
        Command::new(workspace.join(PEERS)).args(cases),
    )?)?;
    if cases.is_empty() {
        let line = provers::with_summary(line);
        page::keep(workspace, &line)?;
        page::renew(workspace, "prove", &line)?;
    }
    Ok(())
}

/// Builds the programs that the benches with their own tables need.
fn build(workspace: &Path) -> anyhow::Result<()> {
    build_programs(workspace, &["--bin=aureole", "--bin=bench"])
}

/// Builds all programs of the benches, and their plugins.
fn build_with_plugins(workspace: &Path) -> anyhow::Result<()> {
    build_programs(workspace, &["--bins"])?;
    let mut plugins = Command::new(workspace.join("target/release/aureole-build"));
    shell::run(plugins.arg("benches").current_dir(workspace))
}

fn build_programs(workspace: &Path, which: &[&str]) -> anyhow::Result<()> {
    shell::step("building the node and the benches in release");
    // One set of packages for all: another set could have other features, and be built anew.
    let mut cargo = shell::cargo(workspace);
    cargo
        .args(["build", "--release", test::PROGRAMS])
        .args(which);
    for package in ["build", "cli", "tests", "conformance"] {
        cargo.args(["-p", &format!("aureole-{package}")]);
    }
    shell::run(&mut cargo)
}

/// Runs one bench, and returns its figures.
fn measure(workspace: &Path, bench: &Bench, quick: bool) -> anyhow::Result<Value> {
    let Program {
        binary,
        mut arguments,
    } = bench.program();
    if quick && bench.knows_quick() {
        arguments.push(QUICK.to_owned());
    }
    let program = workspace.join("target/release").join(binary);
    last_line(workspace, Command::new(program).args(arguments))
}

/// Runs a program in the workspace, and returns its last line.
fn last_line(workspace: &Path, program: &mut Command) -> anyhow::Result<Value> {
    program.env("AUREOLE_PEERS", workspace.join(PEERS));
    Ok(printed(program.current_dir(workspace))?.1)
}

/// Runs a program that prints only JSON. Shows and returns its tables in Markdown, and returns its last line.
fn with_table(program: &mut Command) -> anyhow::Result<(String, Value)> {
    let (lines, last) = printed(program)?;
    let read = |line: &String| {
        serde_json::from_str(line).with_context(|| format!("the line `{line}` is not JSON"))
    };
    let text = markdown::text(&lines.iter().map(read).collect::<Result<Vec<_>, _>>()?)?;
    println!("\n{text}");
    Ok((text, last))
}

/// Runs a program with its output shown. Returns its earlier lines, and its last one.
fn printed(program: &mut Command) -> anyhow::Result<(Vec<String>, Value)> {
    let shown = shell::shown(program);
    shell::step(&format!("measuring: {shown}"));
    let child = program.stdout(Stdio::piped()).spawn();
    let mut child = child.with_context(|| format!("could not start `{shown}`"))?;
    let output = child.stdout.take().context("its output cannot be read")?;
    let mut lines = Vec::new();
    for line in BufReader::new(output).lines() {
        let line = line?;
        println!("{line}");
        lines.push(line);
    }
    let status = child.wait()?;
    ensure!(status.success(), "`{shown}` ended with {status}");
    let last = serde_json::from_str(&lines.pop().unwrap_or_default())
        .with_context(|| format!("the last line of `{shown}` is not JSON"))?;
    Ok((lines, last))
}

// === impl Bench ===

impl Bench {
    /// Whether its program has less to do when it is told so.
    fn knows_quick(&self) -> bool {
        matches!(
            self,
            Self::Memory { .. } | Self::Replay { .. } | Self::Queue { .. } | Self::Scale { .. }
        )
    }

    fn program(&self) -> Program {
        let own = |binary, count: &u32| Program {
            binary,
            arguments: vec![count.to_string()],
        };
        let of_bench = |name: &str, count: &u32| Program {
            binary: "bench",
            arguments: vec![name.to_owned(), count.to_string()],
        };
        match self {
            Self::Overhead { proofs } => of_bench("overhead", proofs),
            Self::Throughput { proofs } => of_bench("throughput", proofs),
            Self::Lists { tasks } => of_bench("lists", tasks),
            Self::Keys { k } => of_bench("keys", k),
            Self::ColdStart { rounds } => of_bench("cold-start", rounds),
            Self::Memory { proofs } => of_bench("memory", proofs),
            Self::Replay { proofs } => Program {
                binary: "control_plane",
                arguments: vec!["replay".to_owned(), proofs.to_string()],
            },
            Self::Queue { clients } => Program {
                binary: "control_plane",
                arguments: vec!["queue".to_owned(), clients.to_string()],
            },
            Self::Fleet {
                workers,
                tasks,
                seconds,
                proof_ms,
            } => {
                let numbers = [workers, tasks, seconds].into_iter().chain(proof_ms);
                let mut arguments = vec!["fleet".to_owned()];
                arguments.extend(numbers.map(u32::to_string));
                Program {
                    binary: "control_plane",
                    arguments,
                }
            }
            Self::Operations { size } => Program {
                binary: "control_plane",
                arguments: vec!["operations".to_owned(), size.to_string()],
            },
            Self::Api { seconds } => own("api", seconds),
            Self::Neighbour { calls } => own("neighbour", calls),
            Self::Failover { kills } => own("failover", kills),
            Self::Scale { proofs } => own("scale", proofs),
            Self::Soak { tasks } => own("soak", tasks),
            Self::Witness { witnesses } => own("witness", witnesses),
        }
    }
}
