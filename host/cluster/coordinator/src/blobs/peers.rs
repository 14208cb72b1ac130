//! The other members and their channels.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};

use aureole_channels::{Channel, Channels};

use crate::{Dial, DialError};

/// The members as this one knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// This member.
    pub me: u64,
    /// The sets of voters; two while the membership changes, and then a majority of each counts.
    pub voters: Vec<BTreeSet<u64>>,
    /// Every member's address, learners' and this one's included.
    pub addresses: BTreeMap<u64, String>,
}

/// Lists the members and connects to them. Called often; must not block.
pub trait Peers: Send + Sync + fmt::Debug + 'static {
    /// The members as of now.
    fn group(&self) -> Membership;

    /// A channel to a member.
    ///
    /// # Errors
    /// The address cannot be dialled.
    fn channel(&self, member: u64, address: &str) -> Result<Channel, DialError>;
}

/// Returns the current members.
type MembershipSource = Box<dyn Fn() -> Membership + Send + Sync>;

/// The members of a coordinator that starts later than its users. Until it is attached the list is
/// empty, and everything that needs a majority is refused.
pub struct Links {
    ask: OnceLock<MembershipSource>,
    channels: Channels,
}

// === impl Membership ===

impl Membership {
    /// Every member but this one.
    pub fn others(&self) -> impl Iterator<Item = (u64, &str)> {
        let others = self.addresses.iter().filter(|(id, _)| **id != self.me);
        others.map(|(id, address)| (*id, address.as_str()))
    }

    /// Returns whether these members are a majority of every set of voters. Without voters there is
    /// no majority.
    #[must_use]
    pub fn is_majority(&self, members: &BTreeSet<u64>) -> bool {
        let majority =
            |voters: &BTreeSet<u64>| voters.intersection(members).count() > voters.len() / 2;
        !self.voters.is_empty() && self.voters.iter().all(majority)
    }

    /// Returns how many voters are among `members`, how many are needed, and how many exist. With
    /// two sets of voters, it counts the set that is furthest from a majority.
    #[must_use]
    pub fn tally(&self, members: &BTreeSet<u64>) -> (u32, u32, u32) {
        let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        let of = |voters: &BTreeSet<u64>| {
            let have = voters.intersection(members).count();
            (
                count(have),
                count(voters.len() / 2 + 1),
                count(voters.len()),
            )
        };
        let tallies = self.voters.iter().map(of);
        tallies
            .min_by_key(|(have, needed, _)| i64::from(*have) - i64::from(*needed))
            .unwrap_or((0, 1, 0))
    }
}

// === impl Links ===

impl Links {
    /// Creates links without members. Call [`Self::attach`] later.
    pub fn new(dial: Arc<dyn Dial>) -> Self {
        Self {
            ask: OnceLock::new(),
            channels: Channels::new(dial),
        }
    }

    /// Sets the source of the members. Only the first call counts.
    pub fn attach(&self, ask: impl Fn() -> Membership + Send + Sync + 'static) {
        let _ = self.ask.set(Box::new(ask));
    }
}

impl Peers for Links {
    fn group(&self) -> Membership {
        self.ask.get().map(|ask| ask()).unwrap_or_default()
    }

    fn channel(&self, member: u64, address: &str) -> Result<Channel, DialError> {
        self.channels.to_member(member, address)
    }
}

impl fmt::Debug for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Links").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(voters: &[&[u64]]) -> Membership {
        Membership {
            me: 1,
            voters: voters
                .iter()
                .map(|set| set.iter().copied().collect())
                .collect(),
            addresses: BTreeMap::new(),
        }
    }

    #[test]
    fn a_majority_is_more_than_half_of_every_set() {
        let (one, two, three) = ([1].into(), [1, 2].into(), [1, 2, 4].into());
        assert!(group(&[&[1]]).is_majority(&one));
        assert!(!group(&[&[1, 2]]).is_majority(&one));
        assert!(!group(&[&[1, 2, 3]]).is_majority(&one));
        assert!(group(&[&[1, 2, 3]]).is_majority(&two));
        assert!(!group(&[&[1, 2, 3], &[3, 4, 5]]).is_majority(&two));
        assert!(!group(&[&[1, 2, 3], &[3, 4, 5]]).is_majority(&three));
        assert!(group(&[&[1, 2, 3], &[2, 3, 4]]).is_majority(&three));
        assert!(!group(&[]).is_majority(&three));
    }

    #[test]
    fn a_learner_counts_for_nothing() {
        let members = [1, 9].into();
        assert!(!group(&[&[1, 2, 3]]).is_majority(&members));
        assert_eq!(group(&[&[1, 2, 3]]).tally(&members), (1, 2, 3));
    }

    #[test]
    fn the_quorum_count_reports_the_voter_set_that_lacks_the_most() {
        let members = [1, 2].into();
        assert_eq!(group(&[&[1, 2, 3], &[3, 4, 5]]).tally(&members), (0, 2, 3));
        assert_eq!(group(&[]).tally(&members), (0, 1, 0));
    }
}
