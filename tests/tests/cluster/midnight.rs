//! A cluster as Midnight's proof server, judged by Midnight's own client and verifier.

use std::fs;
use std::io::Write as _;
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;

use aureole_client::rest::{Task, TaskPage, TaskState};
use aureole_ledger::Digest;
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::damage::files;
use aureole_tests::midnight::{Midnight, post, ready, request, run};
use aureole_tests::{KEY, PATIENCE, eventually, http};
use base64::{Engine as _, engine::general_purpose::STANDARD};

use crate::workers::holder;

/// Bytes before the preimage in a request, and before the proof in an answer.
const REQUEST_HEAD: usize = 73;
const ANSWER_HEAD: usize = 28;

/// Waits until a proof is in a worker's hands.
async fn running(url: &str) -> anyhow::Result<Task> {
    eventually("a running proof", || async {
        let page = http::get(url, "/api/v1/tasks?state=running")?.json()?;
        Ok(serde_json::from_value::<TaskPage>(page)?.tasks.pop())
    })
    .await
}

/// Runs the npm client and kills a process under its request: the one named, or else the task's worker.
async fn proves_despite(
    cluster: &mut Cluster,
    url: &str,
    midnight: &Midnight,
    mut client: Command,
    victim: Option<String>,
) -> anyhow::Result<Task> {
    let proving = tokio::task::spawn_blocking(move || run(&mut client));
    let task = running(url).await?;
    cluster
        .server_mut(&victim.unwrap_or(holder(&task)?))?
        .kill()?;
    proving.await??;
    let answer = fs::read(midnight.folder.join("answer"))?;
    midnight.judge(&midnight.folder.join("request"), &answer)?;
    assert!(
        midnight.judge(&request("zswap-output"), &answer).is_err(),
        "the verifier accepts another coin's proof"
    );
    // The client repeats a request that fails, which would make a newer task.
    let newest = http::get(url, "/api/v1/tasks?limit=1")?.json()?["tasks"][0].take();
    let newest: Task = serde_json::from_value(newest)?;
    assert_eq!((&newest.id, newest.state), (&task.id, TaskState::Done));
    Ok(newest)
}

/// Proves and checks a built-in circuit. Returns bytes that would link the tenant to the transaction.
fn agrees(url: &str, midnight: &Midnight, circuit: &str, k: &str) -> anyhow::Result<Vec<Vec<u8>>> {
    let (file, body) = (request(circuit), fs::read(request(circuit))?);
    let answer = post(url, "prove", &body)?;
    midnight.judge(&file, &answer)?;
    let preimage = &body[REQUEST_HEAD..body.len() - 2];
    let tag = b"midnight:(proof-preimage-versioned,option(wrapped-ir)):\x01";
    let skips = post(url, "check", &[tag, preimage, &[0]].concat())?;
    assert_eq!(skips, run(&mut midnight.peer("check", &file))?);
    let zkir = fs::read(midnight.folder.join(format!("{circuit}.bzkir")))?;
    assert_eq!(post(url, "k", &zkir)?, k.as_bytes());

    let (proof, digest) = (&answer[ANSWER_HEAD..], Digest::of(&answer[ANSWER_HEAD..]));
    let mut traces = vec![
        digest.as_bytes().to_vec(),
        digest.to_string().into(),
        proof.to_vec(),
    ];
    traces.extend([proof, preimage].map(|bytes| STANDARD.encode(bytes).into_bytes()));
    // The preimage's hashes and keys, both private and public: the elements of 31 bytes.
    let elements = preimage.windows(32).filter(|bytes| bytes[0] == 0x6f);
    traces.extend(elements.map(|bytes| bytes[1..].to_vec()));
    Ok(traces)
}

#[tokio::test(flavor = "multi_thread")]
async fn their_client_gets_valid_proofs_while_a_worker_and_the_leader_are_killed_and_no_disk_keeps_one()
-> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let midnight = Midnight::open(folder.path())?;
    let mut cluster = Cluster::start(Layout {
        own_ceremony: true,
        lease_ms: 3_000,
        tables: false,
        log: "debug,openraft=warn,h2=warn,tower=warn",
        services: midnight.section() + "listen = \"127.0.0.1:0\"\nfetch = true\n",
        ..Layout::default()
    })
    .await?;
    let gateway = cluster.follower().await?;
    let url = &cluster.url(&gateway)?.to_owned();
    ready(url).await?;
    let mut traces = Vec::new();
    for (circuit, k) in [
        ("zswap-output", "14"),
        ("zswap-sign", "13"),
        ("dust-spend", "13"),
    ] {
        traces.extend(agrees(url, &midnight, circuit, k)?);
    }

    let log = cluster.server(&gateway)?.log()?;
    let address = log
        .split_whitespace()
        .find_map(|word| word.strip_prefix("midnight="));
    let address = address.expect("the log names the listener");
    let wallet = midnight.client(&format!("http://{address}"))?;
    let task = proves_despite(&mut cluster, url, &midnight, wallet, None).await?;
    assert!(
        task.attempts.len() > 1 && task.processor_ms.is_some(),
        "{task:?}"
    );
    assert!(task.proof.is_none() && task.public_inputs.is_none() && task.receipt.is_none());
    for part in ["proof", "receipt", "bundle"] {
        let refused = http::get(url, &format!("/api/v1/tasks/{}/{part}", task.id))?;
        assert_eq!(refused.json()?["code"], "task.no_proof");
    }

    let mut body = fs::read(request("zswap-output"))?;
    let mut leaver = TcpStream::connect(address)?;
    write!(
        leaver,
        "POST /prove HTTP/1.1\r\nhost: a\r\ncontent-length: {}\r\n\r\n",
        body.len()
    )?;
    leaver.write_all(&body)?;
    let task = running(url).await?;
    drop(leaver);
    let ended = cluster
        .client(&gateway)?
        .wait_task(&task.id, PATIENCE, |_| {})
        .await?;
    // Cancelling a running proof would cost the worker its keys.
    assert_eq!(ended.state, TaskState::Done);

    // A byte of the recipient's key.
    body[REQUEST_HEAD + 16] ^= 1;
    let refused = post(url, "prove", &body)
        .expect_err("the commitment differs")
        .to_string();
    assert!(refused.starts_with("400: input.invalid"), "{refused}");

    let url = &cluster.url(&cluster.follower().await?)?.to_owned();
    let mut application = midnight.client(&format!("{url}/midnight"))?;
    application.arg(KEY);
    let leader = cluster.leader().await?;
    proves_despite(&mut cluster, url, &midnight, application, Some(leader)).await?;

    let written = |traces: &[Vec<u8>]| anyhow::Ok(holders(&files(cluster.folder())?, traces));
    assert!(
        !written(&[task.id.into_bytes()])?.is_empty(),
        "the search finds nothing"
    );
    assert_eq!(written(&traces)?, Vec::<PathBuf>::new());
    Ok(())
}

/// The files that contain one of the byte strings.
fn holders(files: &[PathBuf], traces: &[Vec<u8>]) -> Vec<PathBuf> {
    let holds = |file: &&PathBuf| {
        let bytes = fs::read(file).unwrap_or_default();
        traces
            .iter()
            .any(|trace| memchr::memmem::find(&bytes, trace).is_some())
    };
    files.iter().filter(holds).cloned().collect()
}

#[test]
fn the_plugin_agrees_with_their_interpreter() -> anyhow::Result<()> {
    aureole_tests::midnight::test_plugin()
}
