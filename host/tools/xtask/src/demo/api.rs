//! The few HTTP requests of the demo, by the standard library: xtask is compiled before everything else,
//! so it takes no HTTP client.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;

use anyhow::{Context as _, ensure};
use serde_json::Value;

/// A node and the key that it lets in.
pub(super) struct Api {
    address: String,
    key: String,
}

// === impl Api ===

impl Api {
    /// The node at a URL, with the key that a file holds.
    pub(super) fn new(url: &str, key_file: &Path) -> anyhow::Result<Self> {
        let address = url.strip_prefix("http://");
        let key = std::fs::read_to_string(key_file)
            .with_context(|| format!("could not read {}", key_file.display()))?;
        Ok(Self {
            address: address
                .context("the node's address must begin with http://")?
                .to_owned(),
            key: key.trim().to_owned(),
        })
    }

    /// The body at a path.
    pub(super) fn get(&self, path: &str) -> anyhow::Result<Vec<u8>> {
        self.send("GET", path, "")
    }

    /// The document at a path.
    pub(super) fn get_json(&self, path: &str) -> anyhow::Result<Value> {
        Ok(serde_json::from_slice(&self.get(path)?)?)
    }

    /// Sends a document and returns the one that answers it.
    pub(super) fn post(&self, path: &str, document: &str) -> anyhow::Result<Value> {
        Ok(serde_json::from_slice(&self.send("POST", path, document)?)?)
    }

    /// Sends a request on a connection of its own. In HTTP/1.0 an answer ends with its connection and has no
    /// chunks to decode.
    fn send(&self, method: &str, path: &str, body: &str) -> anyhow::Result<Vec<u8>> {
        let Self { address, key } = self;
        let mut stream =
            TcpStream::connect(address).with_context(|| format!("cannot connect to {address}"))?;
        write!(
            stream,
            "{method} {path} HTTP/1.0\r\nhost: {address}\r\nauthorization: Bearer {key}\r\n\
             content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        )?;
        let mut answer = Vec::new();
        stream.read_to_end(&mut answer)?;
        let head = answer.windows(4).position(|four| four == b"\r\n\r\n");
        let body = answer.split_off(head.context("the answer is incomplete")? + 4);
        let head = String::from_utf8_lossy(&answer);
        let status = head.split(' ').nth(1).unwrap_or_default();
        ensure!(
            status.starts_with('2'),
            "{method} {path} was answered with {status}: {}",
            String::from_utf8_lossy(&body)
        );
        Ok(body)
    }
}
