//! The scope of a ballot. `host/cluster/gateway/prove/ballot.js` computes it too.

use aureole_ir::parse_element;
use aureole_receipts::Digest;
use serde::Deserialize;

use crate::reading;

/// Voters compare the scope, so it is short. Two ballots with one scope still take 2^80 hashes to find.
const SCOPE_HEX_DIGITS: usize = 40;

/// The members of `ballot.json` that decide its scope.
#[derive(Clone, Debug, Deserialize)]
pub struct BallotTerms {
    /// Random, so that old votes do not count when a group is asked the same question again.
    pub nonce: String,
    /// The group's root.
    pub root: String,
    /// The index of the group's last member.
    pub last_index: u32,
    /// The question.
    pub question: String,
    /// The first option is the message 1.
    pub options: Vec<String>,
}

impl BallotTerms {
    /// The member `format` of a ballot.
    pub const FORMAT: &str = "aureole-ballot-1";

    /// The scope, in decimal. No text of a valid ballot has a line feed, so the lines have only one reading.
    #[must_use]
    pub fn scope(&self) -> String {
        let (last_index, options) = (self.last_index.to_string(), self.options.join("\n"));
        let lines = [
            Self::FORMAT,
            &self.nonce,
            &self.root,
            &last_index,
            &self.question,
            &options,
        ];
        let digest = Digest::of(lines.join("\n").as_bytes()).to_string();
        let scope = parse_element(&format!("0x{digest:.SCOPE_HEX_DIGITS$}"));
        scope.map(|it| reading::decimal(&it)).unwrap_or_default()
    }
}
