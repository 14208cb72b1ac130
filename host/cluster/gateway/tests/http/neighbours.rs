//! Busy tenants behind one proxy leave connections and requests to other tenants and to health checks.

use aureole_gateway::Config;
use aureole_ledger::Role;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
};

use crate::{
    house::{admit, task},
    wire::{Server, server_with},
};

const TASK: &str = "tsk_00000000000000000000000000000001";

/// Tenants and their keys.
const BUSY: [(&str, &str); 2] = [
    (
        "a",
        "aur_a000000000000000_a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0",
    ),
    (
        "b",
        "aur_b000000000000000_b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0b0",
    ),
];

async fn behind_a_proxy(config: Config) -> Server {
    let trusted_proxies = vec!["127.0.0.1/32".parse().unwrap()];
    let server = server_with(Config {
        trusted_proxies,
        ..config
    })
    .await;
    server.house.change(|facts| {
        facts.tasks.insert(TASK.to_owned(), task(TASK));
        let keys = BUSY.map(|(tenant, key)| admit(key, tenant, Role::Submitter));
        facts.keys.extend(keys);
    });
    server
}

/// Opens watchers until one is refused. Returns them, and the refused one with its status.
async fn watchers(server: &Server, key: &str) -> (Vec<TcpStream>, TcpStream, String) {
    let head = format!(
        "GET /api/v1/tasks/{TASK}/events HTTP/1.1\r\nhost: a\r\nauthorization: Bearer {key}\r\n\r\n"
    );
    let mut held = Vec::new();
    loop {
        let mut stream = server.connect().await;
        stream.write_all(head.as_bytes()).await.unwrap();
        let mut start = [0; 12];
        stream.read_exact(&mut start).await.unwrap();
        match &start[9..] {
            b"200" => held.push(stream),
            status => return (held, stream, String::from_utf8_lossy(status).into()),
        }
    }
}

#[tokio::test]
async fn the_watchers_of_two_tenants_leave_connections_to_a_third_and_to_health_checks() {
    let server = behind_a_proxy(Config {
        connections_max: 32,
        ..Config::default()
    })
    .await;
    let mut held = Vec::new();
    for ((_, key), share) in BUSY.into_iter().zip([16, 8]) {
        let (streams, mut refused, status) = watchers(&server, key).await;
        assert_eq!((streams.len(), status.as_str()), (share, "429"));
        // A refused connection that stayed open would hold a slot too.
        let mut rest = String::new();
        refused.read_to_string(&mut rest).await.unwrap();
        assert!(rest.contains("access.concurrency"), "{rest}");
        assert!(rest.contains("connection: close"), "{rest}");
        held.push(streams);
    }
    assert_eq!(server.ask("GET", "/health/ready").await.status, 200);
    assert_eq!(server.ask("GET", "/api/v1/me").await.status, 200);
}

#[tokio::test]
async fn two_tenants_leave_watchers_to_a_third() {
    let server = behind_a_proxy(Config {
        watchers_max: 8,
        ..Config::default()
    })
    .await;
    let mut held = Vec::new();
    for key in [BUSY[0].1, BUSY[1].1, crate::house::KEY] {
        held.push(watchers(&server, key).await.0);
    }
    assert_eq!(held.iter().map(Vec::len).collect::<Vec<_>>(), [4, 2, 1]);
}

#[tokio::test]
async fn the_waiting_requests_of_two_tenants_leave_requests_to_a_third() {
    let server = behind_a_proxy(Config {
        requests_max: 8,
        tenant_requests_max: 4,
        ..Config::default()
    })
    .await;
    let mut held = Vec::new();
    for ((_, key), share) in BUSY.into_iter().zip([4, 2]) {
        let wait = format!(
            "POST /api/v1/tasks/merkle?wait=60s HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\
             authorization: Bearer {key}\r\ncontent-type: application/json\r\n\
             content-length: 2\r\n\r\n{{}}"
        );
        for _ in 0..share {
            let mut stream = server.connect().await;
            stream.write_all(wait.as_bytes()).await.unwrap();
            held.push(stream);
            let count = held.len();
            server
                .house
                .until(|facts| facts.waits as usize == count)
                .await;
        }
        assert_eq!(server.raw(&wait).await.code(), "access.concurrency");
    }
    assert_eq!(server.ask("GET", "/api/v1/me").await.status, 200);
}
