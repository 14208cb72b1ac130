//! The file that pins a plugin's key, so that `plugin check` notices a change before the verifiers do.
//!
//! It has one line: the key's digest. A key that needs a ceremony is pinned by `circuit:` and its circuit's digest,
//! which gives the same key for as long as the ceremony is the same.

use std::fs::{self, File};
use std::io::{ErrorKind, Read as _};
use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use clap::Args;

/// Begins the pin of a key that needs a ceremony.
pub(super) const CIRCUIT: &str = "circuit:";

/// A pin has under 80 bytes, so a longer file is another kind of file.
const READ_MAX: u64 = 256;

/// Which file pins the key.
#[derive(Debug, Args)]
pub(super) struct PinOptions {
    /// File with the digest that the key must have, such as the `key.digest` of a new plugin
    #[arg(long, value_name = "FILE")]
    pinned: Option<PathBuf>,
    /// Write the key's digest into that file, if all other checks pass
    #[arg(long, requires = "pinned")]
    update_pin: bool,
}

/// A file of a pin, and what to do with it.
#[derive(Debug)]
pub(super) enum Pin {
    Compare { file: PathBuf, pinned: String },
    Update { file: PathBuf },
}

/// What became of a pin, in words for the author.
#[derive(Debug)]
pub(super) enum Outcome {
    Holds(String),
    Differs(String),
}

// === impl PinOptions ===

impl PinOptions {
    pub(super) fn comparing(pinned: Option<PathBuf>) -> Self {
        let update_pin = false;
        Self { pinned, update_pin }
    }

    /// Reads the file, if one is named.
    pub(super) fn read(&self) -> anyhow::Result<Option<Pin>> {
        let Some(file) = self.pinned.clone() else {
            return Ok(None);
        };
        let shown = file.display();
        let mut bytes = Vec::new();
        match File::open(&file).and_then(|opened| opened.take(READ_MAX).read_to_end(&mut bytes)) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(error).with_context(|| format!("could not read {shown}")),
            Ok(_) => {}
        }
        let text = aureole_text::decode(&bytes).with_context(|| format!("{shown} is not a pin"))?;
        let pinned = text.trim().to_ascii_lowercase();
        let digits = pinned.strip_prefix(CIRCUIT).unwrap_or(&pinned);
        // A wrong file may hold a secret, so it is neither shown nor replaced.
        ensure!(
            pinned.is_empty() || hex::decode_to_slice(digits, &mut [0; 32]).is_ok(),
            "{shown} is not a pin, which is one line with a digest of 64 hex digits: name another file, or remove it"
        );
        if self.update_pin {
            return Ok(Some(Pin::Update { file }));
        }
        ensure!(
            !pinned.is_empty(),
            "no key is pinned in {shown}: run this command with --update-pin, and commit the file"
        );
        Ok(Some(Pin::Compare { file, pinned }))
    }
}

// === impl Pin ===

impl Pin {
    /// Compares the file with the pin of the checked circuit, or writes that pin.
    pub(super) fn apply(&self, actual: Option<&str>) -> anyhow::Result<Outcome> {
        let actual = actual.context(
            "the plugin has no default parameters, and so no key to pin: give them with --params",
        )?;
        match self {
            Self::Compare { file, pinned } if pinned == actual => {
                Ok(Outcome::Holds(format!("{} has {actual}", file.display())))
            }
            Self::Compare { file, pinned } => Ok(Outcome::Differs(format!(
                "{} has {pinned}, but the plugin has {actual}. A verifier with the old key refuses the new proofs. \
                 If you mean to change the key, run this command with --update-pin, and commit the file",
                file.display()
            ))),
            Self::Update { file } => {
                let shown = file.display();
                fs::write(file, format!("{actual}\n"))
                    .with_context(|| format!("could not write {shown}"))?;
                Ok(Outcome::Holds(format!("wrote {actual} into {shown}")))
            }
        }
    }
}
