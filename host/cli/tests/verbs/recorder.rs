//! A server that records requests. It answers just enough for a command to reach its last request.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;

use aureole_receipts::{Checkpoint, Hash, Head, SignerKey};
use serde_json::{Value, json};

pub(crate) const TASK: &str = "tsk_0000000000000000000000000000000d";
/// A task that ended without a proof.
pub(crate) const FAILED: &str = "tsk_0000000000000000000000000000000f";
/// The key that opens the server.
pub(crate) const KEY: &str = "aur_test";
pub(crate) const CIRCUIT: &str = "cir_0000000000000000000000000000000c";
/// SHA-256 of nothing: of the circuit's bytes and of the proof's.
pub(crate) const EMPTY: &str = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
pub(crate) const KEY_DIGEST: &str =
    "0000000000000000000000000000000000000000000000000000000000000001";

/// The server, and the requests that it has received since they were last read.
#[derive(Debug)]
pub(crate) struct Recorder {
    url: String,
    asked: Arc<Mutex<Vec<String>>>,
}

/// A checkpoint of a log of one leaf.
pub(crate) fn checkpoint(key: &SignerKey) -> String {
    let head = Head {
        size: 1,
        root: Hash::of_leaf(b""),
    };
    let checkpoint = Checkpoint::new(key.verifier().name(), head).unwrap();
    checkpoint.sign(&[key]).unwrap().to_string()
}

// === impl Recorder ===

impl Recorder {
    /// Starts it; it ends with the test's process.
    pub(crate) fn start(checkpoint: String) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let asked = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&asked);
        thread::spawn(move || {
            for stream in listener.incoming() {
                answer(stream.unwrap(), &log, &checkpoint);
            }
        });
        Self { url, asked }
    }

    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    /// What was asked since the last time: methods and paths.
    pub(crate) fn take(&self) -> Vec<String> {
        let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::take(&mut asked)
    }
}

/// Answers the one request of a connection.
fn answer(stream: TcpStream, log: &Mutex<Vec<String>>, checkpoint: &str) {
    let mut reader = BufReader::new(stream);
    let mut line = String::new();
    reader.read_line(&mut line).unwrap();
    let mut words = line.split(' ');
    let (method, target) = (words.next().unwrap(), words.next().unwrap_or("/"));
    let path = target.split('?').next().unwrap();
    let (mut length, mut key) = (0, String::new());
    loop {
        let mut field = String::new();
        if reader.read_line(&mut field).unwrap() == 0 || field == "\r\n" {
            break;
        }
        let field = field.to_ascii_lowercase();
        if let Some(value) = field.strip_prefix("content-length:") {
            length = value.trim().parse().unwrap();
        }
        if let Some(value) = field.strip_prefix("authorization: bearer ") {
            value.trim().clone_into(&mut key);
        }
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body).unwrap();
    let asked = format!("{method} {path}");
    let (status, kind, body) = match key == KEY || !path.starts_with("/api/") {
        true => said(&asked, checkpoint),
        false => refused(401, "access.unauthenticated"),
    };
    log.lock()
        .unwrap_or_else(PoisonError::into_inner)
        .push(asked);
    let head = format!(
        "HTTP/1.1 {status} X\r\ncontent-type: {kind}\r\nconnection: close\r\n\
         content-length: {}\r\n\r\n",
        body.len()
    );
    let text = format!("{head}{body}");
    reader.get_mut().write_all(text.as_bytes()).unwrap();
}

fn said(asked: &str, checkpoint: &str) -> (u16, &'static str, String) {
    let document = |value: Value| (200, "application/json", value.to_string());
    let circuit = format!("/api/v1/circuits/{CIRCUIT}");
    let task = format!("/api/v1/tasks/{TASK}");
    let (_, path) = asked.split_once(' ').unwrap();
    match path {
        "/health/live" => document(json!({"live": true})),
        "/api/v1/log/checkpoint" => (200, "text/plain", checkpoint.to_owned()),
        "/api/v1/me" => document(me()),
        "/api/v1/plugins/own" => document(own_plugin()),
        "/api/v1/circuits" => document(ready()),
        path if asked.starts_with("GET") && path == circuit => document(ready()),
        path if asked.starts_with("GET") && path == task => document(done()),
        path if path == format!("{circuit}/ir") || path == format!("{task}/proof") => {
            (200, "application/octet-stream", String::new())
        }
        path if path == format!("{task}/events") => ended(TASK, "done"),
        path if path == format!("/api/v1/tasks/{FAILED}") => document(failed()),
        path if path == format!("/api/v1/tasks/{FAILED}/events") => ended(FAILED, "failed"),
        _ => refused(404, "request.route"),
    }
}

fn refused(status: u16, code: &str) -> (u16, &'static str, String) {
    let problem = json!({"code": code, "status": status, "detail": "no"});
    (status, "application/problem+json", problem.to_string())
}

/// The events of a task that has ended.
fn ended(task: &str, state: &str) -> (u16, &'static str, String) {
    let event = json!({"task": task, "state": state, "attempt": 1});
    let text = format!("id: 1\nevent: task\ndata: {event}\n\n");
    (200, "text/event-stream", text)
}

fn me() -> Value {
    let usage = json!({
        "tenant": "default", "tasks": 0, "proofs": 0, "failed": 0, "core_seconds": 0, "input_bytes": 0,
        "core_seconds_this_hour": 0, "live_tasks": 0, "queued_bytes": 0, "running": 0, "plugins": 0,
        "stored_bytes": 0, "quotas": {},
    });
    json!({"tenant": "default", "role": "admin", "credential": "key", "usage": usage})
}

fn own_plugin() -> Value {
    json!({
        "digest": EMPTY, "bytes": 0, "state": "ready", "registered_at": "2026-01-31T12:00:00.000Z",
        "sharing": {"visibility": "private"},
    })
}

fn ready() -> Value {
    json!({
        "id": CIRCUIT, "state": "ready", "component": EMPTY, "params": {},
        "registered_at": "2026-01-31T12:00:00.000Z", "circuit_digest": EMPTY,
        "key_digest": KEY_DIGEST,
    })
}

fn failed() -> Value {
    let error = json!({"code": "input.invalid", "status": 422, "detail": "no such leaf"});
    json!({
        "id": FAILED, "kind": "prove", "state": "failed", "priority": 5, "attempts": [],
        "submitted_at": "2026-01-31T12:00:00.000Z", "error": error,
    })
}

fn done() -> Value {
    json!({
        "id": TASK, "kind": "prove", "state": "done", "priority": 5, "circuit": CIRCUIT,
        "submitted_at": "2026-01-31T12:00:00.000Z", "attempts": [],
        "proof": {"digest": EMPTY, "bytes": 0, "url": ""},
    })
}
