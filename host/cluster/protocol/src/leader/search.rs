//! How a gateway or worker finds the leader: it tries the coordinators in turn, and follows
//! redirects.

use std::collections::VecDeque;

use parking_lot::Mutex;

use super::{COORDINATORS_MAX, Redirect, is_address};

/// The coordinators that a process knows, and which of them it asks next.
#[derive(Debug)]
pub struct LeaderSearch {
    /// The configured addresses. They are never forgotten: the whole group may have moved.
    seeds: Vec<String>,
    known: Mutex<SearchState>,
}

#[derive(Debug, Default)]
struct SearchState {
    /// The coordinator that answered as the leader, or that another one named.
    leader: Option<String>,
    /// The members, as last reported by one of them.
    members: Vec<String>,
    /// The coordinators that are still to be asked in this round.
    round: VecDeque<String>,
    /// The last coordinator that did not answer. It is asked after the others, because waiting for it
    /// takes longer than a refusal.
    silent: Option<String>,
}

// === impl LeaderSearch ===

impl LeaderSearch {
    /// Starts with the configured addresses.
    #[must_use]
    pub fn new(seeds: Vec<String>) -> Self {
        let known = Mutex::default();
        Self { seeds, known }
    }

    /// Returns the address to ask now: the leader's, or without one each coordinator in turn.
    #[must_use]
    pub fn next(&self) -> String {
        let mut known = self.known.lock();
        if let Some(leader) = known.leader.clone() {
            known.round.retain(|address| *address != leader);
            return leader;
        }
        if known.round.is_empty() {
            known.round = known.addresses(&self.seeds).into();
        }
        // It is empty only without seeds, which the configuration refuses.
        known.round.pop_front().unwrap_or_default()
    }

    /// Returns all known addresses, each once, the leader's first.
    #[must_use]
    pub fn addresses(&self) -> Vec<String> {
        self.known.lock().addresses(&self.seeds)
    }

    /// Records that an address answered as the leader.
    pub fn follow(&self, address: &str) {
        let mut known = self.known.lock();
        if known.leader.as_deref() != Some(address) {
            known.leader = Some(address.to_owned());
            known.round.clear();
        }
        if known.silent.as_deref() == Some(address) {
            known.silent = None;
        }
    }

    /// Records that an address is not the leader or, without a redirect, that it did not answer.
    pub fn doubt(&self, address: &str, redirect: Option<Redirect>) {
        let mut known = self.known.lock();
        if known.leader.as_deref() == Some(address) {
            known.leader = None;
        }
        let Some(redirect) = redirect else {
            known.silent = Some(address.to_owned());
            return;
        };
        known.learn(&redirect.coordinators);
        // A coordinator that names itself or a silent one has not heard of the next leader yet.
        let named = redirect.leader.filter(|named| named != address);
        if named.is_some() && named != known.silent {
            known.leader = named;
        }
    }

    /// Records the addresses of the members. Invalid ones are left out, and an empty list is
    /// ignored.
    pub fn learn(&self, members: &[String]) {
        self.known.lock().learn(members);
    }
}

// === impl SearchState ===

impl SearchState {
    fn learn(&mut self, members: &[String]) {
        let members = members.iter().filter(|address| is_address(address));
        let members: Vec<String> = members.take(COORDINATORS_MAX).cloned().collect();
        if !members.is_empty() {
            self.members = members;
        }
    }

    fn addresses(&self, seeds: &[String]) -> Vec<String> {
        let mut found: Vec<String> = Vec::new();
        for address in self.leader.iter().chain(&self.members).chain(seeds) {
            if !found.contains(address) {
                found.push(address.clone());
            }
        }
        // The sort is stable: it only moves the silent one to the end.
        found.sort_by_key(|address| self.silent.as_ref() == Some(address));
        found
    }
}

#[cfg(test)]
mod tests {
    //! One address is enough, a lost leader is dropped, and every coordinator is tried.

    use super::{LeaderSearch, Redirect};

    fn search() -> LeaderSearch {
        LeaderSearch::new(vec!["a:1".to_owned(), "b:1".to_owned()])
    }

    fn redirect(leader: Option<&str>, members: &[&str]) -> Option<Redirect> {
        Some(Redirect {
            leader: leader.map(str::to_owned),
            coordinators: members.iter().map(|&member| member.to_owned()).collect(),
        })
    }

    #[test]
    fn coordinators_are_asked_in_turn_until_one_leads() {
        let search = search();
        assert_eq!(
            [search.next(), search.next(), search.next()],
            ["a:1", "b:1", "a:1"]
        );
        search.follow("b:1");
        assert_eq!([search.next(), search.next()], ["b:1", "b:1"]);
        search.doubt("b:1", None);
        assert_eq!([search.next(), search.next()], ["a:1", "b:1"]);
    }

    #[test]
    fn a_silent_coordinator_is_asked_after_the_others_also_when_they_name_it() {
        let search = search();
        search.learn(&["a:1", "b:1", "c:1"].map(str::to_owned));
        search.follow("a:1");
        search.doubt("a:1", None);
        assert_eq!(search.next(), "b:1");
        search.doubt("b:1", redirect(Some("a:1"), &[]));
        assert_eq!([search.next(), search.next()], ["c:1", "a:1"]);
        search.follow("a:1");
        assert_eq!(search.addresses(), ["a:1", "b:1", "c:1"]);
    }

    #[test]
    fn the_coordinator_that_a_refusal_names_is_asked_next_and_once_in_a_round() {
        let search = search();
        assert_eq!(search.next(), "a:1");
        search.doubt("a:1", redirect(Some("c:1"), &["a:1", "c:1", "d:1"]));
        assert_eq!(search.next(), "c:1");
        search.doubt("c:1", None);
        // The rest of this round, then the members as they are now.
        let asked = [search.next(), search.next(), search.next(), search.next()];
        assert_eq!(asked, ["b:1", "a:1", "d:1", "b:1"]);
        assert_eq!(search.next(), "c:1");
    }

    #[test]
    fn a_refusal_that_names_the_refuser_names_no_leader() {
        let search = search();
        search.follow("a:1");
        search.doubt("a:1", redirect(Some("a:1"), &[]));
        assert_eq!([search.next(), search.next()], ["a:1", "b:1"]);
    }

    #[test]
    fn one_address_is_enough_to_learn_the_others() {
        let search = LeaderSearch::new(vec!["seed:1".to_owned()]);
        search.learn(&["a:1", "no address", "b:1"].map(str::to_owned));
        assert_eq!(search.addresses(), ["a:1", "b:1", "seed:1"]);
        search.learn(&["c:1".to_owned()]);
        assert_eq!(
            search.addresses(),
            ["c:1", "seed:1"],
            "a member that left is forgotten, a configured address never"
        );
        search.learn(&[]);
        assert_eq!(search.addresses(), ["c:1", "seed:1"]);
    }
}
