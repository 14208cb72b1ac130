//! Bills of a real node: they agree with the tasks and with the kernel, and survive a crash.

use anyhow::Context as _;
use aureole_tests::{Node, cli, eventually, http, preimage_input, processor_time};
use serde_json::{Value, json};

/// The kernel's count for all of the node's children, in milliseconds. It includes verification.
fn children_ms(node: &Node) -> anyhow::Result<u64> {
    let mut sum = 0;
    for child in node.children()? {
        sum += u64::try_from(processor_time(child.id)?.as_millis())?;
    }
    Ok(sum)
}

fn bill(node: &Node) -> anyhow::Result<Value> {
    http::get(node.url(), "/api/v1/admin/bill?tenant=default")?.json()
}

#[tokio::test]
async fn a_bill_is_the_sum_of_its_tasks_agrees_with_the_kernel_and_survives_a_crash()
-> anyhow::Result<()> {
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

    let (before, mut tasks_ms) = (children_ms(&node)?, 0);
    for seed in 1..=20 {
        let task = node.submit(&circuit, preimage_input(seed)).await?;
        let task = node.done(&task.id).await?;
        tasks_ms += task.processor_ms.context("the task has no time")?;
    }
    let kernel_ms = children_ms(&node)? - before;
    // The kernel shows two figures for each process, in steps of 10 ms.
    let slack = 20 * node.children()?.len() as u64;
    assert!(
        (kernel_ms / 3..=kernel_ms + slack).contains(&tasks_ms),
        "{tasks_ms} of {kernel_ms}"
    );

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
