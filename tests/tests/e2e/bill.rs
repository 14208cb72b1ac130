//! Bills of a real node: they agree with the tasks and with the kernel, and survive a crash.

use anyhow::Context as _;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{
    Node, PATIENCE, cli, eventually, http, merkle_input, preimage_input, processor_time,
};
use serde_json::{Value, json};

/// The kernel's count for the worker's children, in milliseconds.
fn children_ms(cluster: &Cluster) -> anyhow::Result<u64> {
    let mut sum = 0;
    for child in cluster.server("w1")?.children()? {
        sum += u64::try_from(processor_time(child.id)?.as_millis())?;
    }
    Ok(sum)
}

fn bill(node: &Node) -> anyhow::Result<Value> {
    http::get(node.url(), "/api/v1/admin/bill?tenant=default")?.json()
}

#[tokio::test]
async fn tasks_are_billed_the_time_that_the_kernel_counted() -> anyhow::Result<()> {
    // Verification and idle work are not billed. A separate worker with stock halo2 does neither.
    let layout = Layout {
        coordinators: 1,
        workers: 1,
        slow_prover: true,
        ..Layout::default()
    };
    let cluster = Cluster::with_plugins(layout, &["merkle"]).await?;
    let client = cluster.client("c1")?;
    let prove = async || {
        let task = client.submit_to("merkle", &merkle_input()).await?;
        let task = client.wait_task(&task.id, PATIENCE, |_| {}).await?;
        anyhow::Ok(task.processor_ms)
    };
    // The first proof also starts the children.
    eventually("the cluster counts", || async { prove().await }).await?;
    let (before, mut tasks_ms) = (children_ms(&cluster)?, 0);
    while children_ms(&cluster)? < before + 2_000 {
        tasks_ms += prove().await?.context("the task has no time")?;
    }
    let kernel_ms = children_ms(&cluster)? - before;
    // The kernel shows two figures for each process, in steps of 10 ms.
    let steps = 20 * cluster.server("w1")?.children()?.len() as u64;
    println!("{tasks_ms} ms were billed of {kernel_ms}");
    // Passing requests and answers is not billed. Smaller proofs would come close to the bound.
    assert!((kernel_ms * 9 / 10 - steps..=kernel_ms + steps).contains(&tasks_ms));
    Ok(())
}

#[tokio::test]
async fn a_bill_is_the_sum_of_its_tasks_and_survives_a_crash() -> anyhow::Result<()> {
    let mut node = Node::start()?;
    eventually("the cluster counts", || async {
        Ok(bill(&node)?.get("lines").map(drop))
    })
    .await?;
    node = node.having(&["preimage"]).await?;
    let plugin = node
        .client()?
        .plugin("preimage", std::time::Duration::ZERO)
        .await?;
    let circuit = plugin.default_circuit.context("no circuit")?;
    let prepared = bill(&node)?["lines"][0]["processor_ms"].as_u64();
    let prepared = prepared.context("the inspection is not billed")?;

    let mut tasks_ms = 0;
    for seed in 1..=20 {
        let task = node.submit(&circuit, preimage_input(seed)).await?;
        let task = node.done(&task.id).await?;
        tasks_ms += task.processor_ms.context("the task has no time")?;
    }

    let start = bill(&node)?["start"].to_string();
    assert!(start.starts_with("\"2"), "the bill starts at {start}");
    let lines = bill(&node)?["lines"].clone();
    assert_eq!(lines[0]["processor_ms"], prepared + tasks_ms);
    let counts = ["proofs", "preparations", "unmeasured"].map(|name| &lines[0][name]);
    assert_eq!(json!(counts), json!([20, 1, 0]));
    node.kill()?;
    node.restart()?;
    assert_eq!(bill(&node)?["lines"], lines);

    let accept = [("accept", "text/csv")];
    let served = http::send(node.url(), "GET", "/api/v1/admin/bill", &accept, b"")?;
    assert_eq!(
        served.header("content-type"),
        Some("text/csv; charset=utf-8")
    );
    let printed = cli::aureole(
        Some(node.url()),
        &node.data_dir(),
        ["admin", "bill", "--csv"],
    )?;
    for csv in [String::from_utf8(served.body)?, printed.stdout] {
        let rows: Vec<Vec<&str>> = csv.lines().map(|row| row.split(',').collect()).collect();
        assert_eq!((rows.len(), rows[0].len()), (2, rows[1].len()), "{csv}");
        assert_eq!((rows[0][2], rows[1][2]), ("tenant", "\"default\""));
        assert_eq!(rows[0][10], "processor_ms");
        assert_eq!(rows[1][10], (prepared + tasks_ms).to_string());
    }

    let earlier = http::get(node.url(), "/api/v1/admin/bill?before=2020-01-01")?;
    assert_eq!(earlier.json()?["lines"], json!([]));
    for query in [
        "since=2026-02-30",
        "since=2026-11",
        "since=2026-11-01&before=2026-11-01",
    ] {
        let refused = http::get(node.url(), &format!("/api/v1/admin/bill?{query}"))?;
        assert_eq!(refused.json()?["code"], "request.query", "{query}");
    }
    Ok(())
}
