//! Unauthenticated clients that connect and stay idle, in greater numbers than the node's limit of
//! open files.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_tests::{KEY, Node, Options, PATIENCE, preimage_input};

/// Files and connections that the node may have open.
const DESCRIPTORS: u32 = 512;

/// Those who connect.
const STRANGERS: usize = 600;

/// Less than the ten seconds after which a silent connection is closed and leaves room again.
const WHILE_THEY_HOLD: Duration = Duration::from_secs(8);

#[tokio::test]
async fn strangers_who_take_every_connection_leave_the_node_its_files() -> anyhow::Result<()> {
    let options = Options {
        through: vec![
            "sh".into(),
            "-c".into(),
            format!(r#"ulimit -n {DESCRIPTORS} && exec "$0" "$@""#),
        ],
        ..Options::default()
    };
    let node = Node::start_with(options)?.having(&["preimage"]).await?;
    let address: SocketAddr = node.url().trim_start_matches("http://").parse()?;
    let mut known = TcpStream::connect(address)?;
    let strangers = (0..STRANGERS).map(|_| TcpStream::connect(address));
    let mut strangers = strangers.collect::<Result<Vec<_>, _>>()?;
    let last = strangers.last_mut().context("nobody connects")?;
    last.set_read_timeout(Some(WHILE_THEY_HOLD))?;
    let mut told = Vec::new();
    let ended = last.read_to_end(&mut told);
    let waits = |error: &std::io::Error| {
        matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut)
    };
    ensure!(
        !ended.as_ref().is_err_and(waits),
        "the last one is neither served nor sent away: {ended:?}"
    );
    // Who was there before them has a proof: its input, its witness and the proof itself need files.
    let body = preimage_input(1).to_string();
    let length = body.len();
    known.set_read_timeout(Some(PATIENCE))?;
    known.write_all(
        format!(
            "POST /api/v1/tasks/preimage?wait=60s HTTP/1.1\r\nhost: node\r\nconnection: close\r\n\
             authorization: Bearer {KEY}\r\ncontent-type: application/json\r\n\
             content-length: {length}\r\n\r\n{body}"
        )
        .as_bytes(),
    )?;
    let mut answer = String::new();
    known.read_to_string(&mut answer)?;
    ensure!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
    ensure!(answer.contains("\"state\":\"done\""), "{answer}");
    Ok(())
}
