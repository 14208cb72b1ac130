//! Callers that disconnect in mid-request, a thousand times, with capacity for only one. Each
//! caller's resources must be released before the next can begin.
#![cfg(target_os = "linux")]

use std::fs;

use aureole_gateway::Config;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    task::yield_now,
    time::timeout,
};

use crate::{
    house::{AUTH, CIRCUIT, task},
    wire::{PATIENCE, Server, server_with},
};

/// How many callers disconnect.
const LEAVERS: u32 = 1_000;

/// A task that does not end.
const LIVE: &str = "tsk_00000000000000000000000000000001";

/// Bytes that an upload declares: all that may be in flight.
const UPLOAD: u64 = 64 * 1024;

/// Bytes of the download, more than the sockets' buffers hold for one who does not read.
const DOWNLOAD: usize = 8 << 20;

/// A way to begin something, and the first bytes of the answer once it has begun.
type Begin = (String, &'static [u8; 12]);

/// The connections that the gateway holds a descriptor of, as the system tells.
fn descriptors(server: &Server) -> usize {
    let port = format!(":{:04X}", server.address.port());
    let table = fs::read_to_string("/proc/self/net/tcp").unwrap();
    let sockets = table.lines().skip(1).map(|line| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        (columns[1].ends_with(&port), columns[3], columns[9])
    });
    // State 0A listens; what no process has open any more has the inode 0.
    sockets
        .filter(|(own, state, inode)| *own && *state != "0A" && *inode != "0")
        .count()
}

/// Begins something as soon as there is room again.
async fn begin(server: &Server, (request, begun): &Begin) -> TcpStream {
    let tried = async {
        loop {
            let mut stream = server.connect().await;
            let sent = stream.write_all(request.as_bytes()).await;
            let mut head = [0; 12];
            let answered = stream.read_exact(&mut head).await;
            if sent.is_ok() && answered.is_ok() && head == **begun {
                return stream;
            }
            yield_now().await;
        }
    };
    let tried = timeout(PATIENCE, tried).await;
    tried.expect("what one took who has left is not given back")
}

#[tokio::test]
async fn callers_that_leave_mid_way_leave_no_permit_and_no_descriptor_behind() {
    let server = server_with(Config {
        connections_max: 1,
        requests_max: 1,
        tenant_requests_max: 1,
        watchers_max: 1,
        json_in_flight_max: UPLOAD,
        ..Config::default()
    })
    .await;
    server.house.change(|facts| {
        facts.tasks.insert(LIVE.to_owned(), task(LIVE));
        facts.circuit_bytes = Some(vec![7; DOWNLOAD].into());
    });
    let get = |path: String| format!("GET {path} HTTP/1.1\r\nhost: a\r\n{AUTH}\r\n");
    let upload: Begin = (
        format!(
            "POST /api/v1/plugins HTTP/1.1\r\nhost: a\r\n{AUTH}content-type: application/wasm\r\n\
             expect: 100-continue\r\ncontent-length: {UPLOAD}\r\n\r\n"
        ),
        b"HTTP/1.1 100",
    );
    let events: Begin = (get(format!("/api/v1/tasks/{LIVE}/events")), b"HTTP/1.1 200");
    let download: Begin = (
        get(format!("/api/v1/circuits/{CIRCUIT}/ir")),
        b"HTTP/1.1 200",
    );
    assert_eq!(descriptors(&server), 0);
    for round in 0..LEAVERS {
        // A download is hashed first: fewer of them.
        let begun = match round % 20 {
            0 => &download,
            odd if odd % 2 == 1 => &upload,
            _ => &events,
        };
        let mut stream = begin(&server, begun).await;
        // Counting is slow. The first three rounds have one request of each kind.
        if round < 3 {
            assert!(descriptors(&server) > 0, "the count sees nothing");
        }
        if begun.1 == upload.1 {
            stream.write_all(&[0; 1000]).await.unwrap();
        }
        drop(stream);
    }
    let all_closed = async {
        while descriptors(&server) > 0 {
            yield_now().await;
        }
    };
    let all_closed = timeout(PATIENCE, all_closed).await;
    all_closed.expect("descriptors are left open");
    let facts = server.house.0.borrow().clone();
    assert!(facts.plugins.is_empty() && facts.clients.len() >= LEAVERS as usize / 2);
    let alive: Begin = (get("/health/live".to_owned()), b"HTTP/1.1 200");
    begin(&server, &alive).await;
}
