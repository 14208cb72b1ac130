//! A proxy offers a node below a path. The tests of the console and of the clients use this proxy too.

use aureole_tests::{Node, cli};
use tokio::io::{self, AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

const PREFIX: &str = "/tools/prover";

/// Starts a proxy that strips a prefix and refuses all other paths. Returns the node's address behind it.
pub(crate) async fn proxied(node: &Node) -> anyhow::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}{PREFIX}", listener.local_addr()?);
    let node = node.url().replace("http://", "");
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(forward(BufReader::new(client), node.clone()));
        }
    });
    Ok(url)
}

/// Forwards one request. The node then closes the connection, so no second request keeps its prefix.
async fn forward(mut client: BufReader<TcpStream>, node: String) -> io::Result<()> {
    let mut line = String::new();
    client.read_line(&mut line).await?;
    let Some((method, rest)) = line.split_once(&format!(" {PREFIX}/")) else {
        return client.write_all(b"HTTP/1.0 404 Not Found\r\n\r\n").await;
    };
    let mut head = format!("{method} /{rest}connection: close\r\n");
    while !line.trim().is_empty() {
        line.clear();
        client.read_line(&mut line).await?;
        if !line.to_lowercase().starts_with("connection:") {
            head.push_str(&line);
        }
    }
    let mut node = TcpStream::connect(node).await?;
    node.write_all(head.as_bytes()).await?;
    io::copy_bidirectional(&mut client, &mut node)
        .await
        .map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_command_line_proves_below_a_path_with_or_without_a_last_slash() -> anyhow::Result<()> {
    let (node, folder) = (Node::shared().await?, tempfile::tempdir()?);
    let url = proxied(&node).await?;
    for url in [format!("{url}/"), url] {
        for line in [
            "health",
            "prove preimage --example --file proof.json",
            "verify proof.json --on-node",
        ] {
            cli::aureole(Some(&url), folder.path(), line.split(' '))?.text()?;
        }
    }
    Ok(())
}
