//! The routes of Midnight's proof server.

use std::{path::Path, sync::Arc};

use async_trait::async_trait;
use aureole_client::rest::{Task, TaskState};
use aureole_gateway::{Config, Midnight, MidnightNode};
use aureole_verbs::{SubmitTask, Target};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::{io::AsyncWriteExt as _, net::TcpStream, sync::watch};
use tokio_util::task::TaskTracker;

use crate::{
    house::{done, failed},
    wire::{Reply, Server, last_reply, server, server_with},
};

const PROVE: &[u8] =
    b"midnight:(proof-preimage-versioned,option(proving-data),option(fr-bls)):\x01";
const CHECK: &[u8] = b"midnight:(proof-preimage-versioned,option(wrapped-ir)):\x01";

/// A node that has all files, and notes the sizes of the parameters that it is asked for.
#[derive(Debug, Default)]
struct CompleteNode(Mutex<Vec<u8>>);

#[async_trait]
impl MidnightNode for CompleteNode {
    async fn fetch_circuit(&self, _: &str) {}

    async fn fetch_params(&self, k: u8) -> bool {
        self.0.lock().push(k);
        true
    }

    async fn obstacle(&self) -> Option<&'static str> {
        None
    }

    async fn version(&self) -> &'static str {
        "9.0.2"
    }
}

fn settings() -> Midnight {
    Midnight {
        plugin: "zkir".parse().unwrap(),
        registered: watch::channel(true).1,
        node: Arc::new(CompleteNode::default()),
        fallback: None,
        requests: TaskTracker::new(),
        circuits_dir: Path::new(env!("CARGO_MANIFEST_DIR")).join("tests"),
        keep_proofs: false,
        origins: vec!["*".to_owned()],
        tenant: Some("wallets".parse().unwrap()),
    }
}

async fn start(settings: Midnight) -> Server {
    server_with(Config {
        midnight: Some(settings),
        json_in_flight_max: 2 << 20,
        ..Config::default()
    })
    .await
}

/// A length in the form of four bytes.
fn length(length: usize) -> Vec<u8> {
    u32::try_from(length << 2 | 2).unwrap().to_le_bytes().into()
}

fn string(bytes: &[u8]) -> Vec<u8> {
    [&length(bytes.len()), bytes].concat()
}

/// The four lists of a preimage, with two inputs and a number of each width.
const LISTS: &[u8] = b"\x08\x04\x01\x01\x08\x02\0\x01\0\x0bSECRET\0\0";
const COMMITMENT: &[u8] = b"\x01\x04\x08";

fn preimage(location: &str) -> Vec<u8> {
    [LISTS, b"\x1c", COMMITMENT, &string(location.as_bytes())].concat()
}

fn preimage_of(input: &aureole_verbs::Input) -> Vec<u8> {
    STANDARD
        .decode(crate::house::parsed(input)["preimage"].as_str().unwrap())
        .unwrap()
}

/// A contract's request, with the binding input 64.
fn request(proving_key: &[u8], zkir: &[u8]) -> Vec<u8> {
    let data = [proving_key, b"key", zkir].map(string).concat();
    [PROVE, &preimage("vote"), &[1], &data, &[1, 1, 1]].concat()
}

/// Sends a body to `/prove` in chunks of a size, without an API key.
async fn send(server: &Server, body: &[u8], size: usize) -> TcpStream {
    let mut bytes = b"POST /prove HTTP/1.1\r\nhost: a\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n".to_vec();
    for chunk in body.chunks(size).chain([&[][..]]) {
        bytes.extend([format!("{:x}\r\n", chunk.len()).as_bytes(), chunk, b"\r\n"].concat());
    }
    let mut stream = server.connect().await;
    stream.write_all(&bytes).await.unwrap();
    stream
}

/// Waits for a submission, and ends its task.
async fn end(server: &Server, how: fn(Task) -> Task) -> SubmitTask {
    let mut facts = server.house.until(|it| !it.submissions.is_empty()).await;
    let submission = facts.submissions.remove(0);
    let task = facts.tasks[&submission.task.to_string()].clone();
    assert_eq!(task.tenant, "wallets");
    server.house.change(|facts| {
        facts.submissions.clear();
        facts.tasks.insert(task.id.clone(), how(task));
    });
    submission
}

fn target(zkir: &str) -> Target {
    let params = json!({"zkir": STANDARD.encode(zkir), "verifying_key": STANDARD.encode("key")});
    Target::Plugin {
        plugin: settings().plugin,
        params: Some(params),
    }
}

#[track_caller]
fn assert_refused(reply: &Reply, status: u16, cause: &str) {
    assert!(
        reply.status == status && reply.body.contains(cause),
        "{cause}: {reply:?}"
    );
    assert!(!reply.body.contains("SECRET"), "{reply:?}");
    assert_eq!(
        reply.header("content-type"),
        Some("text/plain; charset=utf-8")
    );
    assert_eq!(reply.header("access-control-allow-origin"), Some("*"));
}

#[tokio::test]
async fn a_request_is_the_same_task_in_single_bytes_and_with_a_key_beyond_the_memory_for_bodies() {
    for (key_bytes, chunk, keep_proofs) in [(5, 1, false), (16 << 20, 50_000, true)] {
        let server = start(Midnight {
            keep_proofs,
            ..settings()
        })
        .await;
        let stream = send(&server, &request(&vec![7; key_bytes], b"program"), chunk).await;
        let submission = end(&server, done).await;
        // The request's binding input replaces the preimage's, and spaces replace the key location.
        let (sent, start) = (
            preimage_of(&submission.input),
            [LISTS, &[1, 1], COMMITMENT].concat(),
        );
        let padding = vec![b' '; sent.len() - start.len() - 4];
        let input = json!({"preimage": STANDARD.encode([start, string(&padding)].concat())});
        assert_eq!(submission.task.is_sealed(), !keep_proofs);
        assert_eq!(
            (submission.input, submission.target),
            (input.into(), target("program"))
        );
        assert_eq!(
            last_reply(stream).await.body,
            "midnight:proof-versioned:\x01\x1ca proof"
        );
    }
}

#[tokio::test]
async fn a_body_that_is_cut_anywhere_gets_400_and_the_place() {
    let server = start(settings()).await;
    let (body, mut causes) = (request(b"proving", b"program"), Vec::new());
    for cut in 0..body.len() {
        let reply = server.post_as("/prove", "", &body[..cut]).await;
        assert_refused(&reply, 400, "the body ends within the ");
        causes.push(reply.body);
    }
    causes.dedup();
    assert_eq!(causes.len(), 10, "{causes:#?}");
}

#[tokio::test]
async fn a_foreign_or_oversized_body_gets_400_and_its_cause_and_makes_no_task() {
    let server = start(settings()).await;
    let with = |location, rest: &[u8]| [PROVE, &preimage(location), rest].concat();
    for (body, cause) in [
        (b"SECRET".to_vec(), "must begin with the tag"),
        (CHECK.to_vec(), "must begin with the tag"),
        (
            [&PROVE[..PROVE.len() - 1], &[2]].concat(),
            "unknown version",
        ),
        ([PROVE, &[0xff]].concat(), "more than 32 bytes"),
        (
            [PROVE, &[0x73], &[0xff; 32]].concat(),
            "limit of 131072 field elements",
        ),
        (with("a", &[2]), "the proving data must begin"),
        (with("a", &[0, 0, 0]), "after the end"),
        (
            with("a", b"\x01\x03\xff\xff\xff\xff"),
            "the proving key is larger",
        ),
        (
            with("a", b"\x01\0\0\x06\0\x20\0"),
            "the ZKIR is larger than the limit of 524288",
        ),
        (with("SECRET", &[0, 0]), "names no built-in"),
        (with("midnight/../http", &[0, 0]), "names no built-in"),
        (
            with("midnight/dust/spend", &[0, 0]),
            "aureole midnight install",
        ),
        (request(b"", b"midnight:ir-source[v3-generic]:"), "ZKIR 3"),
    ] {
        assert_refused(&server.post_as("/prove", "", body).await, 400, cause);
    }
    let long = server.post_as("/k", "", vec![0; (512 << 10) + 1]).await;
    assert_refused(&long, 400, "the ZKIR is larger");
    assert!(server.house.0.borrow().submissions.is_empty());
}

#[tokio::test]
async fn a_built_in_circuit_is_replaced_without_a_restart_and_an_unsatisfied_one_gets_400() {
    let folder = tempfile::tempdir().unwrap();
    let circuits_dir = folder.path().to_owned();
    let server = start(Midnight {
        circuits_dir,
        ..settings()
    })
    .await;
    let body = [PROVE, &preimage("midnight/dust/spend"), &[0, 0]].concat();
    std::fs::write(folder.path().join("dust-spend.verifier"), "key").unwrap();
    for zkir in ["old", "new"] {
        std::fs::write(folder.path().join("dust-spend.bzkir"), zkir).unwrap();
        let stream = send(&server, &body, 100).await;
        assert_eq!(end(&server, failed).await.target, target(zkir));
        assert_refused(&last_reply(stream).await, 400, "witness.unsatisfied");
    }
}

#[tokio::test]
async fn the_parameters_that_a_verifying_key_names_are_fetched_before_its_task() {
    let node = Arc::new(CompleteNode::default());
    let server = start(Midnight {
        node: node.clone(),
        ..settings()
    })
    .await;
    let key = [
        &b"midnight:verifier-key[v6]:\x01\x01"[..],
        &[0; 22],
        &[18],
        &[0; 41],
    ]
    .concat();
    let data = [&b""[..], &key, b"program"].map(string).concat();
    let _stream = send(
        &server,
        &[PROVE, &preimage("vote"), &[1], &data, &[0]].concat(),
        100,
    )
    .await;
    end(&server, done).await;
    assert_eq!(*node.0.lock(), [18]);
}

#[tokio::test]
async fn a_queued_task_is_cancelled_when_its_caller_hangs_up_or_its_gateway_stops() {
    for hangs_up in [true, false] {
        let server = start(settings()).await;
        let stream = send(&server, &request(b"", b""), 100).await;
        server.house.until(|facts| facts.waits > 0).await;
        if hangs_up {
            drop(stream);
        } else {
            server.stop.cancel();
            assert_refused(&last_reply(stream).await, 503, "node.stopping");
        }
        let is_cancelled = |task: &Task| task.state == TaskState::Cancelled;
        server
            .house
            .until(|facts| facts.tasks.values().any(is_cancelled))
            .await;
    }
}

#[tokio::test]
async fn check_and_k_give_the_plugins_numbers_in_midnights_encoding() {
    let server = start(settings()).await;
    let body = [CHECK, &preimage("vote"), &[1], &string(b"abc")].concat();
    assert_eq!(
        server.post_as("/check", "", body).await.body,
        "midnight:vec(option(u64)):\x14\0\x01\x0c\x01\x01\x01\x01\x02\0\x01\0\x01\x07\0\0\0\0\x01"
    );
    assert_eq!(server.post_as("/k", "", "abc").await.body, "14");
    let runs = server.house.0.borrow().runs.clone();
    assert_eq!(
        preimage_of(&runs[0].input),
        [LISTS, b"\x1c", COMMITMENT, &[0]].concat()
    );
    assert!(runs.iter().all(|run| run.params == json!({"zkir": "YWJj"})));
}

#[tokio::test]
async fn the_listener_for_wallets_is_busy_until_it_has_its_plugin_and_serves_none_of_the_api() {
    let (register, registered) = watch::channel(false);
    let server = start(Midnight {
        registered,
        ..settings()
    })
    .await;
    assert_eq!(server.ask("GET", "/ready").await.status, 503);
    register.send_replace(true);
    for path in ["/health", "/ready"] {
        let document: Value = serde_json::from_str(&server.ask("GET", path).await.body).unwrap();
        assert_eq!(document["status"], "ok");
    }
    for (origin, has_counts) in [("", true), ("origin: https://any.example\r\n", false)] {
        let mut stream = server.connect().await;
        let request =
            format!("GET /ready HTTP/1.1\r\nhost: a\r\n{origin}connection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let reply = last_reply(stream).await;
        assert_eq!(
            (reply.status, reply.body.contains("jobsPending")),
            (200, has_counts)
        );
    }
    assert_eq!(server.ask("GET", "/proof-versions").await.body, r#"["V2"]"#);
    // `ask` would compare the answer with the API's document, where this path is a page.
    let mut stream = server.connect().await;
    let page = b"GET /prove HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
    stream.write_all(page).await.unwrap();
    assert_refused(&last_reply(stream).await, 405, "request.method");
    let mut stream = server.connect().await;
    let me = b"GET /api/v1/me HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n";
    stream.write_all(me).await.unwrap();
    assert_refused(&last_reply(stream).await, 404, "request.route");
}

#[tokio::test]
async fn the_apis_routes_for_midnight_are_off_by_default_need_a_key_and_alone_allow_other_origins()
{
    assert_eq!(
        server().await.ask("GET", "/midnight/version").await.status,
        404
    );
    let server = start(Midnight {
        tenant: None,
        ..settings()
    })
    .await;
    let keyless = |line| {
        server.raw(format!(
            "{line} HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n"
        ))
    };
    for line in [
        "POST /midnight/prove",
        "POST /midnight/check",
        "POST /midnight/k",
        "GET /midnight/ready",
    ] {
        assert_refused(&keyless(line).await, 401, "send a valid key");
    }
    assert_eq!(server.post_as("/midnight/k", "", "abc").await.body, "14");
    let preflight = keyless("OPTIONS /midnight/prove").await;
    let allowed = preflight.header("access-control-allow-headers").unwrap();
    assert!(preflight.status == 200 && allowed.contains("authorization"));
    for line in ["OPTIONS /api/v1/me", "GET /api/v1/me", "GET /nothing"] {
        let reply = keyless(line).await;
        assert!(
            reply.problem().is_object() && !reply.head.contains("access-control"),
            "{reply:?}"
        );
    }
}

#[tokio::test]
async fn all_requests_for_one_circuit_make_inputs_of_one_size() {
    let server = start(settings()).await;
    let zkir = [0; 2_000];
    let data = [&b""[..], b"key", &zkir].map(string).concat();
    let (narrow, wide) = (vec![0], [&[0x73][..], &[0x11; 32]].concat());
    let list = |count, number: &[u8]| [length(count), number.repeat(count)].concat();
    let mut sizes = Vec::new();
    // The transcripts are empty, or have an element for each instruction that the circuit can have.
    for (number, transcript, location, binding_input) in [
        (&narrow, 0, "a", vec![0]),
        (&wide, 0, "vote", [&[1][..], &narrow].concat()),
        (&narrow, 3, "vote", [&[1][..], &wide].concat()),
        (&wide, 1_000, &*"x".repeat(1_024), vec![0]),
    ] {
        let lists = [900, transcript, 0, 0]
            .map(|count| list(count, number))
            .concat();
        let commitment = [&[1][..], number, number].concat();
        let preimage = [
            lists,
            number.clone(),
            commitment,
            string(location.as_bytes()),
        ]
        .concat();
        let body = [PROVE, &preimage, &[1], &data, &binding_input].concat();
        let stream = send(&server, &body, 10_000).await;
        sizes.push(end(&server, done).await.input.text().len());
        assert_eq!(last_reply(stream).await.status, 200);
    }
    assert_eq!(sizes, [sizes[0]; 4]);
}

#[tokio::test]
async fn only_programs_and_the_pages_of_named_origins_may_call() {
    let origins = ["https://app.example", "moz-extension://*"].map(str::to_owned);
    let server = start(Midnight {
        origins: origins.into(),
        ..settings()
    })
    .await;
    let from = async |line: &str, origin: &str| {
        let head = format!("{line} HTTP/1.1\r\nhost: a\r\nconnection: close\r\norigin: {origin}");
        server
            .raw(format!("{head}\r\ncontent-length: 0\r\n\r\n"))
            .await
    };
    for origin in [
        "https://app.example.evil.example",
        "http://app.example",
        "null",
    ] {
        for line in [
            "OPTIONS /prove",
            "POST /prove",
            "POST /check",
            "POST /k",
            "GET /ready",
        ] {
            let reply = from(line, origin).await;
            assert!(
                reply.status == 403 && reply.body.contains("midnight.origins"),
                "{line}: {reply:?}"
            );
            assert!(!reply.head.contains("access-control"), "{reply:?}");
        }
    }
    assert!(server.house.0.borrow().runs.is_empty());
    for origin in ["https://app.example", "moz-extension://7f3a"] {
        for line in ["OPTIONS /prove", "POST /k"] {
            let reply = from(line, origin).await;
            assert_eq!(reply.status, 200, "{reply:?}");
            assert_eq!(reply.header("access-control-allow-origin"), Some(origin));
            assert_eq!(reply.header("vary"), Some("origin"));
        }
    }
    assert_eq!(server.post_as("/k", "", "abc").await.body, "14");
}
