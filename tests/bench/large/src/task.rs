//! `cargo xtask bench task`: whole tasks of one large circuit through a node, beside upstream and an earlier release.

use anyhow::Context as _;
use large_base::{Params, Work};
use serde_json::json;

use crate::{
    Run, SECRET, kzg,
    node::{Node, Watched},
};

/// The tasks of one node.
struct Tasks {
    first: Watched,
    warm: Watched,
    /// The peak in MiB.
    memory: f64,
}

pub fn table(run: &Run, work: Work) -> anyhow::Result<()> {
    let (stock, pinned) = kzg::stock_of(run, work)?;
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
    let measure = |run: &Run, params: &Params| {
        let node = Node::start(run, "base", &json!(params))?;
        // The second proof also makes the key's tables.
        let [first, second, warm] = [
            node.watch(&input)?,
            node.watch(&input)?,
            node.watch(&input)?,
        ];
        stock.verify(run, &first.proof)?;
        stock.verify(run, &warm.proof)?;
        let memory = first.memory.max(second.memory).max(warm.memory);
        anyhow::Ok(Tasks {
            first,
            warm,
            memory,
        })
    };
    let ours = measure(run, &plain(work))?;
    let earlier = run
        .earlier()
        .map(|run| measure(&run, &pinned))
        .transpose()?;

    println!("| figure | this release | this release / 0.1.1 |\n|---|---:|---:|");
    let row = |title: &str, figure: &dyn Fn(&Tasks) -> f64| {
        let ratio = earlier
            .as_ref()
            .map(|earlier| figure(&ours) / figure(earlier));
        let shown = ratio.map_or("–".to_owned(), |ratio| format!("{ratio:.2}"));
        println!("| {title} | {:.2} | {shown} |", figure(&ours));
        ratio
    };
    let first = |it: &Tasks| it.first.seconds("total") / upstream;
    row("from registration to the first proof, s", &|it| {
        it.first.seconds("total")
    });
    row("the same / upstream's keys and proof", &first);
    row("a warm task, s", &|it| it.warm.seconds("total"));
    row("its witness, s", &|it| it.warm.seconds("witness"));
    row("its check, s", &|it| it.warm.seconds("check"));
    let serial = row("its part that runs on one thread, s", &|it| it.warm.serial);
    let here = std::thread::available_parallelism()?.get() as f64;
    for cores in [16.0, 64.0] {
        row(
            &format!("a warm task on {cores} cores (calculated), s"),
            &|it| it.warm.serial + (it.warm.seconds("total") - it.warm.serial) * here / cores,
        );
    }
    let memory = row("the node's peak memory, GiB", &|it| it.memory / 1024.0);
    println!(
        "{}",
        json!({"bench": "task", "first": first(&ours), "serial": serial, "memory": memory})
    );
    Ok(())
}
