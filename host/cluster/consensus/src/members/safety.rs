//! The one rule for changes of the voters. Pure.
//!
//! Data is on a majority of the voters. A change makes other majorities, so it is safe only if a majority of the voters
//! after it answers, and has every blob, every input's key and a whole history.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// What a member has of the cluster's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Holdings {
    /// The blobs and inputs' keys that it lacks, without those that no member has. `None` until it has counted them
    /// under the present members.
    pub lacking: Option<u64>,
    /// `None` if its copy of the history is whole. Otherwise the tasks that it has fetched since its start.
    pub fetched_tasks: Option<u64>,
}

/// Why a change of the voters is not safe now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnsafeChange {
    /// The cluster would stop. No option accepts that.
    NoMajority {
        /// The voters after the change.
        voters: BTreeSet<u64>,
        /// Those of them that do not answer.
        silent: BTreeSet<u64>,
    },
    /// Data could be lost. These voters answer, and lack some.
    Incomplete(BTreeMap<u64, Holdings>),
}

/// Says whether these may become the voters. `answers` has the members that take the leader's entries now.
///
/// # Errors
/// [`UnsafeChange`].
pub fn judge_change(
    voters: &BTreeSet<u64>,
    answers: &BTreeMap<u64, Holdings>,
) -> Result<(), UnsafeChange> {
    let majority = voters.len() / 2 + 1;
    let mut answering = answers.clone();
    answering.retain(|id, _| voters.contains(id));
    if answering.len() < majority {
        let silent = voters.iter().filter(|id| !answering.contains_key(id));
        return Err(UnsafeChange::NoMajority {
            silent: silent.copied().collect(),
            voters: voters.clone(),
        });
    }
    let mut incomplete = answering.clone();
    incomplete.retain(|_, holdings| *holdings != Holdings::ALL);
    match answering.len() - incomplete.len() >= majority {
        true => Ok(()),
        false => Err(UnsafeChange::Incomplete(incomplete)),
    }
}

impl Holdings {
    /// Those of a member that lacks nothing.
    pub const ALL: Self = Self {
        lacking: Some(0),
        fetched_tasks: None,
    };
}

impl fmt::Display for Holdings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let history = self.fetched_tasks.map(|tasks| {
            format!("lacks some of the history of finished tasks ({tasks} fetched so far)")
        });
        let blobs = match self.lacking {
            None => {
                Some("has not counted its blobs yet, for which it needs the archive".to_owned())
            }
            Some(0) => None,
            Some(count) => Some(format!(
                "lacks {count} blobs (proofs, plugins or inputs) or inputs' keys"
            )),
        };
        f.write_str(&Vec::from_iter(history.into_iter().chain(blobs)).join(", and "))
    }
}

impl fmt::Display for UnsafeChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |ids: &BTreeSet<u64>| Vec::from_iter(ids.iter().map(u64::to_string)).join(", ");
        match self {
            Self::NoMajority { voters, silent } => write!(
                f,
                "the cluster would stop, because no majority of the voters {} answers (silent: {}); check the id, \
                 or first start or remove a silent member",
                list(voters),
                list(silent)
            ),
            Self::Incomplete(members) => {
                let members = members
                    .iter()
                    .map(|(id, lacks)| format!("member {id} {lacks}"));
                f.write_str(&Vec::from_iter(members).join("; "))
            }
        }
    }
}

impl std::error::Error for UnsafeChange {}
