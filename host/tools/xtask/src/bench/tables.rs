//! The benches whose programs print the rows of a table. A run puts that table into its page, and its
//! verdicts into the page of targets.

mod targets;

use std::path::{Path, PathBuf};
use std::process::Command;

use clap::Subcommand;

use super::page::{self, Page, promises::Promise};
use super::{browser, provers, stamp::Stamp};
use crate::shell;

/// Warm requests for each of Midnight's circuits, unless the caller says it.
const MIDNIGHT_ROUNDS: u32 = 3;

/// Requests over which a gateway's memory is measured, unless the caller says it.
const VERIFY_REQUESTS: u32 = 100_000;

/// The pages with the tables of the search and of circom's circuits.
const SEARCH_PAGE: &str = "tests/bench/search.md";
const CIRCOM_PAGE: &str = "tests/bench/circom.md";

/// Where the program for large circuits is built.
const LARGE_TARGET: &str = "target/large";

#[derive(Clone, Debug, Subcommand)]
pub(super) enum Table {
    /// Time and memory of `orchard` with the patch, compared with its fastest peer; also on Arm
    Wallet,
    /// Time and memory of published crates with the patch, compared with the same crates without it
    Library,
    /// Time of `orchard` in WebAssembly with the patch, compared with the same crate without it
    Wasm,
    /// Time and memory of `mithril-stm` with the patch, compared with the same crate without it; needs 8 GiB
    Mithril,
    /// Time and memory of Midnight's circuits through a node, compared with Midnight's prover
    Midnight {
        /// Warm requests for each circuit on each side
        #[arg(long, default_value_t = MIDNIGHT_ROUNDS)]
        rounds: u32,
        /// Measure only these circuits, and write no page
        #[arg(value_parser = ["zswap-output", "zswap-sign", "dust-spend", "zswap-spend", "contract"])]
        circuits: Vec<String>,
    },
    /// Time, memory and download of a proof in Chromium and Node, compared with Semaphore and Midnight's package
    Browser,
    /// Time of a proof in a bundled page without special headers, compared with Semaphore on two cores
    OrdinaryPage,
    /// Cost and wait of callers' proofs at gateways, compared with upstream's verifiers
    Verify {
        /// Requests over which a gateway's memory is measured; the other counts are parts of it
        #[arg(long, default_value_t = VERIFY_REQUESTS)]
        requests: u32,
    },
    /// Time of each command and client call at two sizes, compared with the least that its work needs
    Calls {
        /// Measure only these rows, and write no page
        rows: Vec<String>,
    },
    /// Time of large witnesses in the sandbox, compared with native code
    Sandbox,
    /// A first and a warm task of a large circuit, compared with upstream halo2
    Task,
    /// How many imitations of published bugs `aureole plugin fuzz` finds, and the time of a verdict
    Bugs {
        /// A checkout of zksecurity/zkbugs, with which `zkbugs` runs too
        checkout: Option<PathBuf>,
    },
    /// How many real bugs in circuits from circom `aureole plugin fuzz` finds
    Zkbugs {
        /// A checkout of zksecurity/zkbugs
        checkout: PathBuf,
    },
    /// `bugs`, and then how many dropped constraints the rules report, their false alarms, and their time
    Mutants {
        /// Chooses the constraints
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Times of proofs and tasks, compared with the release build of the last release that `AUREOLE_RELEASED` names
    Release {
        /// Turns of each side
        #[arg(long, default_value_t = 5)]
        rounds: u32,
    },
    /// Time, memory and gas of circuits from circom, compared with rapidsnark and snarkjs; needs 16 GiB
    Circom {
        /// The program of rapidsnark, built as tests/bench/README.md says
        #[arg(long, value_name = "FILE")]
        rapidsnark: PathBuf,
        /// The curve, by circom's name for its prime
        #[arg(long, default_value = "bls12381", value_parser = ["bls12381", "bn128"])]
        prime: String,
        /// Turns of each side
        #[arg(long, default_value_t = 2)]
        rounds: u32,
        /// Measure only these circuits of tests/circom, and write no page
        #[arg(value_parser = ["semaphore", "eddsa", "sha256", "rsa", "email"])]
        circuits: Vec<String>,
    },
    /// Time and memory of large circuits through a node, compared with upstream halo2; needs 16 GiB
    Large {
        /// Measure only these rows of tests/bench/large/README.md, and write no page
        rows: Vec<String>,
    },
}

impl Table {
    /// `midnight` comes before `browser`, which uses its keys. `release`, `circom` and `zkbugs` are left out,
    /// because each needs another program or a data set.
    pub(super) fn all() -> [Self; 14] {
        let midnight = Self::Midnight {
            rounds: MIDNIGHT_ROUNDS,
            circuits: Vec::new(),
        };
        let large = Self::Large { rows: Vec::new() };
        [
            Self::Wallet,
            Self::Library,
            Self::Wasm,
            Self::Mithril,
            midnight,
            Self::Browser,
            Self::OrdinaryPage,
            Self::Verify {
                requests: VERIFY_REQUESTS,
            },
            Self::Calls { rows: Vec::new() },
            Self::Sandbox,
            Self::Task,
            Self::Bugs { checkout: None },
            Self::Mutants { seed: 1 },
            large,
        ]
    }

    /// Builds and measures. `setup` is the ceremony's file for `member-evm`.
    pub(super) fn run(&self, workspace: &Path, setup: Option<&Path>) -> anyhow::Result<()> {
        let stamp = Stamp::now(workspace);
        let earlier = match self {
            Self::Mutants { .. } => Some(Self::Bugs { checkout: None }),
            Self::Bugs { checkout } => checkout.clone().map(|checkout| Self::Zkbugs { checkout }),
            _ => None,
        };
        if let Some(earlier) = earlier {
            earlier.run(workspace, setup)?;
        }
        let (table, line) = super::with_table(&mut self.program(workspace, setup)?)?;
        if let Self::Midnight { circuits: only, .. }
        | Self::Circom { circuits: only, .. }
        | Self::Calls { rows: only }
        | Self::Large { rows: only } = self
            && !only.is_empty()
        {
            return Ok(());
        }
        let (line, (name, path, promises)) = (stamp.on(line)?, self.place());
        let table = format!("{}\n\n{table}", page::measured(&line));
        page::write_block(workspace, path, name, &table)?;
        Page::of(promises, &[line]).write_targets(workspace, name)
    }

    /// The bench's name, the page of its table, and its targets.
    fn place(&self) -> (&'static str, &'static str, &'static [Promise]) {
        match self {
            Self::Wallet => ("wallet", provers::PAGE, targets::WALLET),
            Self::Library => ("library", provers::PAGE, targets::LIBRARY),
            Self::Wasm => ("wasm", provers::PAGE, targets::WASM),
            Self::Mithril => ("mithril", provers::PAGE, targets::MITHRIL),
            Self::Midnight { .. } => ("midnight", provers::PAGE, targets::MIDNIGHT),
            Self::Browser => ("browser", provers::PAGE, targets::BROWSER),
            Self::OrdinaryPage => ("ordinary-page", provers::PAGE, &[]),
            Self::Verify { .. } => ("verify", page::PAGE, targets::VERIFY),
            Self::Calls { .. } => ("calls", page::PAGE, targets::CALLS),
            Self::Sandbox => ("sandbox", provers::PAGE, targets::SANDBOX),
            Self::Task => ("task", provers::PAGE, targets::TASK),
            Self::Bugs { .. } => ("bugs", SEARCH_PAGE, targets::BUGS),
            Self::Zkbugs { .. } => ("zkbugs", SEARCH_PAGE, targets::ZKBUGS),
            Self::Mutants { .. } => ("mutants", SEARCH_PAGE, targets::MUTANTS),
            Self::Release { .. } => ("release", page::TARGETS, targets::RELEASE),
            Self::Circom { prime, .. } if prime == "bls12381" => {
                ("circom-bls12-381", CIRCOM_PAGE, targets::CIRCOM_BLS12_381)
            }
            Self::Circom { .. } => ("circom", CIRCOM_PAGE, targets::CIRCOM),
            Self::Large { .. } => ("large", provers::PAGE, &[]),
        }
    }

    /// Builds what the bench needs, and returns the command that measures.
    fn program(&self, workspace: &Path, setup: Option<&Path>) -> anyhow::Result<Command> {
        let command = |program: &str, arguments: &[&str], more: &[String]| {
            let mut command = Command::new(workspace.join(program));
            command.args(arguments).args(more).current_dir(workspace);
            command
        };
        let judge = |step| command("tests/library/judge.sh", &["target/library", step], &[]);
        let large = |arguments: &[String]| {
            super::build(workspace)?;
            let mut cargo = shell::cargo(workspace);
            cargo.args(["build", "--release", "--target-dir", LARGE_TARGET]);
            shell::run(cargo.arg("--manifest-path=tests/bench/large/Cargo.toml"))?;
            let program = format!("{LARGE_TARGET}/release/aureole-large");
            anyhow::Ok(command(&program, &["target/release/aureole"], arguments))
        };
        Ok(match self {
            Self::Wallet => judge("wallet"),
            Self::Library => judge("bench"),
            Self::Wasm => judge("wasm"),
            Self::Mithril => judge("mithril"),
            Self::Midnight { rounds, circuits } => {
                super::build(workspace)?;
                let arguments = ["midnight", &rounds.to_string()];
                command("target/release/bench", &arguments, circuits)
            }
            Self::Verify { requests } => {
                super::build(workspace)?;
                command(
                    "target/release/bench",
                    &["verify", &requests.to_string()],
                    &[],
                )
            }
            Self::Calls { rows } => {
                super::build(workspace)?;
                command("target/release/bench", &["calls"], rows)
            }
            Self::Browser => browser::program(workspace, setup)?,
            Self::OrdinaryPage => browser::ordinary_page(workspace, setup)?,
            Self::Sandbox | Self::Task => large(&[self.place().0.to_owned()])?,
            Self::Zkbugs { checkout } => {
                let programs = ["--bin=aureole", "--bin=zkbugs", crate::test::PROGRAMS];
                shell::run(
                    shell::cargo(workspace)
                        .args(["build", "--workspace"])
                        .args(programs),
                )?;
                let mut bench = command("target/debug/zkbugs", &[], &[]);
                bench.arg(std::path::absolute(checkout)?);
                bench
            }
            Self::Bugs { .. } => {
                shell::run(shell::cargo(workspace).args([
                    "build",
                    "--workspace",
                    "--bin",
                    "aureole-bugs",
                ]))?;
                command("target/debug/aureole-bugs", &[], &[])
            }
            Self::Mutants { seed } => {
                super::build_peers(workspace)?;
                command(super::PEERS, &["mutants", &seed.to_string()], &[])
            }
            Self::Release { rounds } => {
                super::build_with_plugins(workspace)?;
                command(
                    "target/release/bench",
                    &["release", &rounds.to_string()],
                    &[],
                )
            }
            Self::Circom {
                rapidsnark,
                prime,
                rounds,
                circuits,
            } => {
                super::build(workspace)?;
                let mut bench = command(
                    "target/release/bench",
                    &["circom", &rounds.to_string(), prime],
                    &[],
                );
                bench.arg(std::path::absolute(rapidsnark)?).args(circuits);
                bench
            }
            Self::Large { rows } => large(rows)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_table_has_its_place_in_a_page_among_the_targets_and_among_the_methods()
    -> anyhow::Result<()> {
        let workspace = crate::workspace()?;
        let read = |path: &str| std::fs::read_to_string(workspace.join(path));
        let circom = |prime: &str| Table::Circom {
            prime: prime.to_owned(),
            rapidsnark: PathBuf::new(),
            rounds: 1,
            circuits: Vec::new(),
        };
        let zkbugs = Table::Zkbugs {
            checkout: PathBuf::new(),
        };
        let tables = Table::all().into_iter().chain([
            Table::Release { rounds: 1 },
            circom("bn128"),
            circom("bls12381"),
            zkbugs,
        ]);
        for (name, path, promises) in tables.map(|table| table.place()) {
            let written = page::with_block(&read(path)?, name, "");
            assert!(written.is_some(), "{name} in {path}");
            let rows = page::with_rows(&read(page::TARGETS)?, name, "");
            assert_eq!(rows.is_none(), promises.is_empty(), "{name}");
            assert!(promises.iter().all(|promise| promise.bench == name));
            assert!(read("tests/bench/README.md")?.contains(&format!("\n## {name}\n")));
        }
        Ok(())
    }
}
