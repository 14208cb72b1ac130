//! `bench NAME N [quick]`: the platform beside stock halo2 or Zakura, in one run.
//!
//! Each measurement makes the same proofs with the author's own circuit, turn by turn with the
//! platform's, so that a noisy machine is noisy to both. The last line is one JSON object whose
//! `ratio` is the main figure; what comes before is for people.
#![allow(clippy::print_stdout, reason = "the figures are this program's output")]

mod calls;
mod circom;
mod cold_start;
mod figures;
mod keys;
mod lists;
mod memory;
mod midnight;
mod overhead;
mod peer;
mod release;
mod sandbox;
mod throughput;
mod verify;

use anyhow::{Context as _, bail, ensure};

/// What `aureole` runs with: stock halo2 has the same allocator beside it.
#[global_allocator]
static ALLOCATOR: aureole_allocator::Allocator = aureole_allocator::Allocator;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut arguments = std::env::args().skip(1);
    let name = arguments.next().context("name a measurement")?;
    if name == memory::ALONE {
        return memory::alone(arguments);
    }
    if name == release::CHOICE {
        println!("{}", aureole_prover::arithmetic());
        return Ok(());
    }
    if name == "sandbox-call" {
        return sandbox::call(&Vec::from_iter(arguments)).await;
    }
    if name == verify::upstream::NAME {
        return verify::upstream::run(arguments);
    }
    if name == "corpus" {
        let circuit = arguments.next().context("name a circuit of tests/circom")?;
        let r1cs = aureole_tests::circom::Compiler::USUAL.corpus(&circuit)?;
        println!("{}", r1cs.display());
        return Ok(());
    }
    if name == "calls" {
        println!("{}", calls::run(&Vec::from_iter(arguments))?);
        return Ok(());
    }
    let count: u32 = arguments
        .next()
        .context("give how many times to measure")?
        .parse()
        .context("give how many times to measure, such as 10")?;
    ensure!(count > 0, "measure at least once");
    let rest: Vec<String> = arguments.collect();
    let quick = rest.first().is_some_and(|argument| argument == "quick");
    let line = match name.as_str() {
        "circom" => circom::run(count, &rest)?,
        "cold-start" => cold_start::run(count).await?,
        "keys" => keys::run(count).await?,
        "lists" => lists::run(count).await?,
        "memory" => memory::run(count, quick).await?,
        "midnight" => midnight::run(count, &rest).await?,
        "overhead" => overhead::run(count).await?,
        "release" => release::run(count, quick).await?,
        "throughput" => throughput::run(count).await?,
        "verify" => verify::run(count as usize).await?,
        other => bail!("there is no measurement `{other}`"),
    };
    println!("{line}");
    Ok(())
}
