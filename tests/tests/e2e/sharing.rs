//! What ordinary members of other tenants can still do after each change. The table is that of `docs/sharing.md`.

use anyhow::{Context as _, bail, ensure};
use aureole_client::rest::Role;
use aureole_handmade::{Constant, multiply};
use aureole_tests::{KEY, Node, PATIENCE, cli, client_of, http, key_of};
use serde_json::{Value, json};

const MANUAL: &str = include_str!("../../../docs/sharing.md");

fn component(version: &str) -> Vec<u8> {
    let mut plugin = Constant::new("product", multiply().0, multiply().1);
    version.clone_into(&mut plugin.version);
    plugin.build()
}

/// Sends `METHOD PATH [BODY]`. Returns the answer's JSON, or `None` if the request is refused.
fn ask(node: &Node, key: &str, request: &str) -> anyhow::Result<Option<Value>> {
    let mut parts = request.splitn(3, ' ');
    let (method, path) = parts.next().zip(parts.next()).context("no path")?;
    let (bearer, body) = (format!("Bearer {key}"), parts.next().unwrap_or_default());
    // The same submission is a repetition.
    let once = aureole_ledger::Digest::of(body.as_bytes()).to_string();
    let headers = [
        ("authorization", &*bearer),
        ("content-type", "application/json"),
        ("idempotency-key", &once),
    ];
    let answer = http::send(
        node.url(),
        method,
        &format!("/api/v1/{path}"),
        &headers,
        body.as_bytes(),
    )?;
    match answer.status {
        200..=202 => Ok(Some(answer.json().unwrap_or_default())),
        403 | 404 | 409 | 410 => Ok(None),
        _ => bail!("{method} {path}: {}", answer.json()?),
    }
}

async fn change(node: &Node, step: &str, circuit: &str) -> anyhow::Result<()> {
    let owner = |request: &str| ask(node, KEY, request)?.with_context(|| step.to_owned());
    match step {
        "a new version" => drop(node.upload(component("0.2.0")).await?),
        "restoring" => drop(node.upload(component("0.1.0")).await?),
        "`use_only`" => drop(owner(r#"PUT plugins/product/settings {"use_only":true}"#)?),
        "unsharing" => drop(owner(
            r#"PUT plugins/product/visibility {"visibility":"private"}"#,
        )?),
        "retiring" => drop(owner("DELETE plugins/product/0.1.0")?),
        "retiring by one of two owners" => {
            let other = client_of(node.url(), "other", Role::Author).await?;
            other
                .upload_plugin(component("0.1.0").into(), PATIENCE, |_, _| {})
                .await?;
            owner("DELETE plugins/product/0.1.0")?;
        }
        "a key's rotation" => {
            let next = node.upload(aureole_tests::plugin("cubic-c")?).await?;
            for circuit in [Some(circuit), next.default_circuit.as_deref()] {
                owner(&format!(
                    "PUT verifying-keys/product {}",
                    json!({"circuit": circuit})
                ))?;
            }
        }
        "a key's revocation" => {
            owner(&format!(
                r#"POST circuits/{circuit}/revocation {{"reason":"unsound"}}"#
            ))?;
        }
        _ => bail!("the manual has a change that this test lacks: {step}"),
    }
    Ok(())
}

async fn check_row(steps: &str, [verifies, proves, downloads]: [bool; 3]) -> anyhow::Result<()> {
    let node = Node::start()?;
    let plugin = node.upload(component("0.1.0")).await?;
    let circuit = plugin.default_circuit.context("no circuit")?;
    let member =
        async |tenant| anyhow::Ok(key_of(node.url(), tenant, Role::Submitter).await?.secret);
    let (prover, verifier, stranger) = (
        member("prover").await?,
        member("verifier").await?,
        member("stranger").await?,
    );
    let granted = |key: &str, request: &str| {
        ask(&node, key, request)?.with_context(|| format!("refused: {request}"))
    };
    granted(
        KEY,
        r#"PUT plugins/product/visibility {"visibility":"shared","with":["prover","verifier"]}"#,
    )?;
    let submit = r#"POST tasks {"plugin":"product","input":0}"#;
    let task = granted(&prover, submit)?;
    let task = task["id"].as_str().context("no task")?;
    node.done(task).await?;

    for step in steps.split(", then ") {
        change(&node, step, &circuit).await?;
    }

    ensure!(granted(&prover, submit)?["id"] == task);
    let file = granted(&prover, &format!("GET tasks/{task}/bundle"))?;
    let folder = tempfile::tempdir()?;
    std::fs::write(folder.path().join("key"), &prover)?;
    let line = format!("task bundle {task} -o proof --key-file key");
    cli::aureole(Some(node.url()), folder.path(), line.split(' '))?.text()?;

    let own = ["", "/proof", "/receipt", "/bundle"].map(|part| format!("GET tasks/{task}{part}"));
    let reads = ["", "/key", "/ir", "/setup"].map(|part| format!("GET circuits/{circuit}{part}"));
    let verdicts = [
        json!({"file": file, "circuit": circuit}),
        json!({"file": file, "key": file["key_digest"]}),
    ];
    let verdicts = verdicts.map(|body| format!("POST proofs/verify:file {body}"));
    let proof = [format!(
        "POST tasks {}",
        json!({"circuit": circuit, "input": 0})
    )];
    let code = [format!("GET plugins/{}/component", plugin.digest)];
    for (requests, allowed) in [
        (&own[..], [true, false, false]),
        (&reads, [true, verifies, false]),
        (&verdicts, [true, verifies, false]),
        (&proof, [proves, proves, false]),
        (&code, [downloads, downloads, false]),
    ] {
        for request in requests {
            let may = |key: &str| anyhow::Ok(ask(&node, key, request)?.is_some());
            let found = [may(&prover)?, may(&verifier)?, may(&stranger)?];
            ensure!(found == allowed, "{request:.80}: {found:?}");
        }
    }
    let verdict = granted(&prover, &verdicts[0])?;
    match steps.contains("revocation") {
        true => ensure!(verdict["revoked"]["reason"] == "unsound", "{verdict}"),
        false => ensure!(verdict["valid"] == true, "{verdict}"),
    }
    Ok(())
}

/// Each row's change, and whether it leaves verifying, proving and downloading.
fn table() -> anyhow::Result<Vec<(&'static str, [bool; 3])>> {
    let (_, table) = MANUAL.split_once("| after | verify").context("no table")?;
    let rows = table.lines().skip(2).take_while(|row| !row.is_empty());
    let rows = rows.map(|row| Vec::from_iter(row.split('|').map(str::trim)));
    Ok(Vec::from_iter(rows.map(|cells| {
        (cells[1], [2, 3, 4].map(|column| cells[column] == "yes"))
    })))
}

#[tokio::test]
async fn after_each_change_another_tenant_can_do_what_the_manual_says() -> anyhow::Result<()> {
    for (steps, allowed) in table()? {
        check_row(steps, allowed).await.context(steps)?;
    }
    Ok(())
}

#[tokio::test]
async fn sequences_of_changes_leave_what_each_of_their_rows_leaves() -> anyhow::Result<()> {
    const AGAIN: &str = "retiring, then restoring";
    let table = table()?;
    for sequence in [
        &[AGAIN, "retiring"][..],
        &[AGAIN, AGAIN, AGAIN],
        &[AGAIN, "retiring by one of two owners"],
        &["`use_only`", AGAIN, "retiring"],
        &["a new version", AGAIN, "retiring"],
        &[AGAIN, "unsharing", "retiring"],
        &[AGAIN, "retiring, then unsharing"],
        &["unsharing", AGAIN, "retiring"],
    ] {
        let rows = table.iter().filter(|(steps, _)| sequence.contains(steps));
        let allowed = [0, 1, 2].map(|column| rows.clone().all(|(_, row)| row[column]));
        let steps = sequence.join(", then ");
        check_row(&steps, allowed).await.context(steps)?;
    }
    Ok(())
}
