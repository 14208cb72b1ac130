//! `aureole`: the program for nodes, for their child processes, and for the commands that call a
//! node.

use std::process::ExitCode;

use clap::Parser as _;

mod api_key;
mod arguments;
mod artifact;
mod bundle;
mod cache;
mod commands;
mod context;
mod duration;
mod files;
mod host;
mod inputs;
mod only_ceremony;
mod order;
mod output;
mod own_keys;
mod print;
mod progress;
mod statement;
mod workbench;

use arguments::{Arguments, Child, Command};

#[global_allocator]
static ALLOCATOR: aureole_allocator::Allocator = aureole_allocator::Allocator;

fn main() -> ExitCode {
    let arguments = Arguments::try_parse().unwrap_or_else(|error| {
        // Only a run that ends in a help text pays for its groups.
        arguments::help::command()
            .try_get_matches()
            .err()
            .map_or(error, arguments::help::with_tip)
            .exit()
    });
    print::set_output(arguments.output);
    // Before any work: the first multiplication in a field would be the end.
    if let Err(error) = aureole_prover::processor() {
        print::failure(arguments.output, &error.into(), false);
        return ExitCode::FAILURE;
    }
    // A child process of a node has no runtime, no log and no business with the rest.
    if let Command::Child(child) = &arguments.command {
        return aureole_worker_engine::child::run(match child {
            Child::Compile => aureole_worker_engine::child::Kind::Compile,
            Child::Sandbox => aureole_worker_engine::child::Kind::Sandbox,
            Child::Prover => aureole_worker_engine::child::Kind::Prover,
            Child::Schema => aureole_worker_engine::child::Kind::Schema,
        });
    }
    #[cfg(feature = "evm")]
    allow_high_degrees();
    if matches!(arguments.command, Command::Dev(_) | Command::Serve(_)) {
        // Any of a coordinator's threads may write its next snapshot, so it would fill every heap in time.
        aureole_allocator::share_heaps(2);
    }
    let output = arguments.output;
    let is_plugin = matches!(arguments.command, Command::Plugin(_));
    let is_circuit = matches!(arguments.command, Command::Circuit(_));
    match run(arguments) {
        Ok(code) => code,
        Err(error) => {
            // Callers use `circuit` too, but with a node's plugins.
            let is_local = !error.is::<aureole_client::Error>();
            print::failure(output, &error, is_plugin || is_circuit && is_local);
            ExitCode::FAILURE
        }
    }
}

/// Lets halo2-axiom make keys for every circuit that Aureole accepts. It reads the highest degree from the
/// environment, and stops at 5 without it.
#[cfg(feature = "evm")]
#[expect(unsafe_code, reason = "halo2-axiom has no other setting for it")]
fn allow_high_degrees() {
    let limits = aureole_ir::Limits::default();
    let degree = limits.degree_max.max(limits.degree_small_max);
    // SAFETY: no other thread runs yet, so none reads the environment meanwhile.
    unsafe { std::env::set_var("MAX_DEGREE", degree.to_string()) };
}

fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()?;
    let code = runtime.block_on(commands::run(arguments));
    // What still blocks a thread then (a name look-up, a read of a terminal) must not hold the exit.
    runtime.shutdown_background();
    cache::remove_temporary();
    code
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    #[test]
    fn the_allocator_asks_for_no_huge_pages_which_the_memory_estimate_does_not_count() {
        let _large = std::hint::black_box(vec![1_u8; 64 << 20]);
        let mappings = std::fs::read_to_string("/proc/self/smaps").unwrap();
        let flags = mappings.lines().filter(|line| line.starts_with("VmFlags:"));
        let mut flags = flags.flat_map(str::split_whitespace);
        assert!(!flags.any(|flag| flag == "hg"));
    }
}
