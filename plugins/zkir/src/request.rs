//! Reads the parameters and the input: Midnight's bytes as base64 in JSON.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use midnight_serialize::{Deserializable, tagged_deserialize};
use midnight_transient_crypto::proofs::ProofPreimage;
use midnight_zk_stdlib::Relation as _;
use midnight_zkir::IrSource;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use crate::Problem;

pub(crate) const ZKIR: &str = "zkir";
pub(crate) const KEY: &str = "verifying_key";
pub(crate) const PREIMAGE: &str = "preimage";

/// The largest k that Midnight's ceremony has parameters for.
const K_MAX: u8 = 25;

/// After the second tag come a byte for the minor version, and then the same bytes as after the first.
const PROGRAM_TAG: &[u8] = b"midnight:ir-source[v2]:";
const GENERIC_TAG: &[u8] = b"midnight:ir-source[v2-generic]:";

const KEY_TAG: &str = "midnight:verifier-key[v6]:";

/// The parameters or the input.
pub(crate) struct Document(Value);

/// What recording needs of a verifying key.
pub(crate) struct Key {
    pub(crate) header: [u8; 17],
    pub(crate) table_bits: u8,
    pub(crate) k: u8,
    pub(crate) digest: [u8; 32],
}

impl Document {
    /// Text that is not JSON has no members.
    pub(crate) fn parse(text: &str) -> Self {
        Self(serde_json::from_str(text).unwrap_or_default())
    }

    pub(crate) fn text(&self, member: &str) -> Option<&str> {
        self.0[member].as_str()
    }

    fn bytes(&self, member: &'static str) -> Result<Vec<u8>, Problem> {
        let bytes = self
            .text(member)
            .and_then(|text| STANDARD.decode(text).ok());
        bytes.ok_or_else(|| Problem::new(member, "must be a string in base64, with padding"))
    }

    /// Reads binary or JSON ZKIR. A further version needs an arm here and an interpreter.
    pub(crate) fn program(&self) -> Result<IrSource, Problem> {
        let bytes = self.bytes(ZKIR)?;
        let json: Option<Value> = serde_json::from_slice(&bytes).ok();
        let version = match (&json, bytes.strip_prefix(b"midnight:ir-source[v")) {
            (Some(json), _) => json["version"]["major"].as_u64(),
            (_, Some([digit @ b'0'..=b'9', ..])) => Some((digit - b'0').into()),
            _ => None,
        };
        let read = match (version, bytes.strip_prefix(GENERIC_TAG)) {
            (Some(major @ 3..), _) => return Err(unsupported(&major.to_string())),
            (_, Some([0, body @ ..])) => tagged_deserialize(&[PROGRAM_TAG, body].concat()[..]),
            (_, Some([minor, ..])) => return Err(unsupported(&format!("2.{minor}"))),
            _ if json.is_some() => IrSource::load(&bytes[..]),
            _ => tagged_deserialize(&bytes[..]),
        };
        read.map_err(|error| {
            Problem::new(
                ZKIR,
                format!("this is not a whole program in ZKIR 2: {error}"),
            )
        })
    }

    pub(crate) fn key(&self, program: &IrSource) -> Result<Key, Problem> {
        let tagged = self.bytes(KEY)?;
        let bytes: Vec<u8> = tagged
            .strip_prefix(KEY_TAG.as_bytes())
            .and_then(whole)
            .unwrap_or_default();
        // The number of public inputs and a version lie between the header and k.
        let Some((&header @ [.., table_bits @ 8..=24], &[_, _, _, _, _, k @ 1..=K_MAX, ..])) =
            bytes.split_first_chunk::<17>()
        else {
            return Err(Problem::new(
                KEY,
                format!("this is not a whole verifying key with the tag `{KEY_TAG}`"),
            ));
        };
        let mut chips = Vec::new();
        if program.used_chips().write(&mut chips).is_err() || !header.starts_with(&chips) {
            return Err(foreign_key("names other chips than the program uses"));
        }
        Ok(Key {
            header,
            table_bits,
            k,
            digest: Sha256::digest(&bytes).into(),
        })
    }

    pub(crate) fn preimage(&self) -> Result<ProofPreimage, Problem> {
        let mut preimage: ProofPreimage = self.value(PREIMAGE)?;
        if !self.0["binding_input"].is_null() {
            preimage.binding_input = self.value("binding_input")?;
        }
        Ok(preimage)
    }

    fn value<T: Deserializable>(&self, member: &'static str) -> Result<T, Problem> {
        let message = "its bytes are cut, too long or malformed; give it as Midnight serializes it, without a tag";
        whole(&self.bytes(member)?).ok_or_else(|| Problem::new(member, message))
    }
}

fn unsupported(version: &str) -> Problem {
    let message = format!(
        "this is ZKIR {version}, and only ZKIR 2.0 is supported; prove it with Midnight's own server"
    );
    Problem::new(ZKIR, message)
}

pub(crate) fn foreign_key(fault: &str) -> Problem {
    Problem::new(
        KEY,
        format!("the verifying key {fault}; send the key that was compiled with this ZKIR"),
    )
}

fn whole<T: Deserializable>(mut bytes: &[u8]) -> Option<T> {
    T::deserialize(&mut bytes, 0)
        .ok()
        .filter(|_| bytes.is_empty())
}
