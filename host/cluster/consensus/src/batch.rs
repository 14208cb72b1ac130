//! Commands that share a log entry, in decoded and encoded form.
//!
//! The proposer encodes a command once, and each other member decodes it once. The log, the network
//! and the ledger pass both forms on without copying them.

use std::fmt;
use std::sync::Arc;

use aureole_ledger::Command;

/// Commands that share a log entry, in decoded and encoded form.
#[derive(Clone)]
pub(crate) struct Batch(Arc<Contents>);

struct Contents {
    commands: Vec<Command>,
    /// postcard of the list of encoded commands.
    bytes: Vec<u8>,
}

// === impl Batch ===

impl Batch {
    /// Builds a batch from commands and the result of `Command::encode` for each.
    pub(crate) fn of(commands: Vec<Command>, encoded: &[Vec<u8>]) -> Self {
        // Serializing a list of byte vectors into memory cannot fail.
        let bytes = postcard::to_vec(encoded).unwrap_or_default();
        Self(Arc::new(Contents { commands, bytes }))
    }

    /// Decodes the output of [`Self::bytes`]. The error describes what this build cannot decode.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, String> {
        let (encoded, rest): (Vec<&[u8]>, &[u8]) =
            postcard::take_from_bytes(bytes).map_err(|error| error.to_string())?;
        if !rest.is_empty() {
            return Err(format!("{} bytes follow the commands", rest.len()));
        }
        let commands = encoded.into_iter().map(Command::decode);
        let commands: Result<_, _> = commands.collect();
        Ok(Self(Arc::new(Contents {
            commands: commands.map_err(|error| error.to_string())?,
            bytes: bytes.to_vec(),
        })))
    }

    pub(crate) fn commands(&self) -> &[Command] {
        &self.0.commands
    }

    /// The commands as they are encoded.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.0.bytes
    }
}

impl Default for Batch {
    fn default() -> Self {
        Self::of(Vec::new(), &[])
    }
}

impl fmt::Debug for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Batch").field(&self.0.commands).finish()
    }
}

impl PartialEq for Batch {
    fn eq(&self, other: &Self) -> bool {
        self.0.commands == other.0.commands
    }
}

impl Eq for Batch {}

impl fmt::Display for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} commands", self.0.commands.len())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;
    use aureole_ledger::commands::RaiseLevel;

    #[test]
    fn a_batch_with_a_byte_too_many_is_refused() {
        let command = Command::from(RaiseLevel { level: 1 });
        let encoded = command.encode(aureole_ledger::LEVEL).unwrap();
        let batch = Batch::of(vec![command], &[encoded]);
        let mut bytes = batch.bytes().to_vec();
        assert_eq!(Batch::decode(&bytes).unwrap(), batch);
        bytes.push(0);
        let error = Batch::decode(&bytes).unwrap_err();
        assert_eq!(error, "1 bytes follow the commands");
    }
}
