//! `cargo xtask bench task`: whole tasks of one large circuit through a node, beside upstream.

use anyhow::Context as _;
use large_base::{Params, Work};
use serde_json::json;

use crate::{Run, SECRET, kzg, node::Node};

pub fn table(run: &Run, work: Work) -> anyhow::Result<()> {
    let (stock, _) = kzg::stock_of(run, work)?;
    let upstream = stock
        .figures
        .as_ref()
        .context("upstream has made no proof")?;
    let (upstream, input) = (upstream.keys + upstream.proof, json!({"secret": SECRET}));
    let plain = |work| Params {
        work,
        k: run.k,
        pinning: None,
    };
    // A small circuit leaves the public parameters behind.
    run.stock("parameters", || {
        Node::start(run, "base", &json!(plain(Work::Chain(1))))?.prove(&input)
    })?;
    let node = Node::start(run, "base", &json!(plain(work)))?;
    // The second proof also makes the key's tables.
    let [first, second, warm] = [
        node.watch(&input)?,
        node.watch(&input)?,
        node.watch(&input)?,
    ];
    stock.verify(run, &first.proof)?;
    stock.verify(run, &warm.proof)?;

    println!("{}", json!(["figure", "measured"]));
    let row = |title: &str, figure: f64| println!("{}", json!([title, format!("{figure:.2}")]));
    let (cold, total) = (first.seconds("total"), warm.seconds("total"));
    row("from registration to the first proof, s", cold);
    row("the same / upstream's keys and proof", cold / upstream);
    row("a warm task, s", total);
    row("its witness, s", warm.seconds("witness"));
    row("its check, s", warm.seconds("check"));
    row("its part that runs on one thread, s", warm.serial);
    let here = std::thread::available_parallelism()?.get() as f64;
    for cores in [16.0, 64.0] {
        row(
            &format!("a warm task on {cores} cores (calculated), s"),
            warm.serial + (total - warm.serial) * here / cores,
        );
    }
    let mib = first.memory.max(second.memory).max(warm.memory);
    row("the node's peak memory, GiB", mib / 1024.0);
    println!("{}", json!({"bench": "task", "first": cold / upstream}));
    Ok(())
}
