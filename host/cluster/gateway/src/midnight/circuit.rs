//! The circuit of a Midnight request: sent with it, or built in.

use std::io::ErrorKind;

use aureole_api::{Problem, codes};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use super::Midnight;

const KEY_TAG: &[u8] = b"midnight:verifier-key[v6]:";

/// In a verifying key: its chips, the number of its public inputs, and a version.
const BYTES_BEFORE_K: usize = 22;

/// The contents of a circuit's `.bzkir` and `.verifier` files.
pub(super) struct Circuit {
    pub(super) zkir: Vec<u8>,
    pub(super) verifying_key: Option<Vec<u8>>,
}

impl Circuit {
    pub(super) const fn without_key(zkir: Vec<u8>) -> Self {
        Self {
            zkir,
            verifying_key: None,
        }
    }

    /// Returns the circuit that was sent, or else the built-in one that the preimage names. Its files are read for each
    /// request, so an operator can replace them without a restart.
    pub(super) async fn resolve(
        sent: Option<Self>,
        key_location: &[u8],
        settings: &Midnight,
    ) -> Result<Self, Problem> {
        if let Some(circuit) = sent {
            return Ok(circuit);
        }
        let name = file_name(key_location).ok_or_else(|| {
            let detail = "the request has no circuit, and its key location names no built-in one; \
                          check that the client finds the contract's keys and ZKIR";
            Problem::new(codes::circuit::PARAMS_REQUIRED, detail)
        })?;
        settings.node.fetch_circuit(&name).await;
        Ok(Self {
            zkir: read(settings, format!("{name}.bzkir")).await?,
            verifying_key: Some(read(settings, format!("{name}.verifier")).await?),
        })
    }

    /// The k that the verifying key claims. The plugin checks it.
    pub(super) fn k(&self) -> Option<u8> {
        let key = self.verifying_key.as_ref()?.strip_prefix(KEY_TAG)?;
        let length_bytes = 1_usize << (key.first()? & 3);
        key.get(length_bytes + BYTES_BEFORE_K).copied()
    }

    /// The plugin's parameters. A plugin for another version of ZKIR would be chosen here.
    pub(super) fn params(self) -> Result<Value, Problem> {
        if self.zkir.starts_with(b"midnight:ir-source[v3") {
            let detail = "the circuit is in ZKIR 3, and this server proves only ZKIR 2.0; its operator can name \
                          one of Midnight's own servers in midnight.fallback";
            return Err(Problem::new(codes::circuit::PARAMS_INVALID, detail));
        }
        let mut params = json!({"zkir": STANDARD.encode(self.zkir)});
        if let Some(key) = self.verifying_key {
            params["verifying_key"] = STANDARD.encode(key).into();
        }
        Ok(params)
    }
}

/// Turns `midnight/zswap/spend` into `zswap-spend`.
fn file_name(key_location: &[u8]) -> Option<String> {
    let name = str::from_utf8(key_location)
        .ok()?
        .strip_prefix("midnight/")?;
    let is_safe = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'/');
    (name.len() <= 64 && name.bytes().all(is_safe)).then(|| name.replace('/', "-"))
}

async fn read(settings: &Midnight, file: String) -> Result<Vec<u8>, Problem> {
    let path = settings.circuits_dir.join(&file);
    tokio::fs::read(&path).await.map_err(|error| {
        tracing::warn!(path = %path.display(), %error, "cannot read a built-in circuit");
        let code = match error.kind() {
            ErrorKind::NotFound => codes::circuit::PARAMS_REQUIRED,
            _ => codes::node::STORAGE,
        };
        let detail =
            format!("this server lacks {file}; its operator must run `aureole midnight install`");
        Problem::new(code, detail)
    })
}
