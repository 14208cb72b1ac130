//! No order of add, remove, kill and wipe loses data or stops a group of up to five members.
//!
//! Seeded schedules would miss a rare order, so this walks every state of a model. The leader's own rule judges the
//! changes in it.

use std::collections::{BTreeMap, BTreeSet};

use aureole_consensus::{Holdings, judge_change};

const MEMBERS_MAX: usize = 5;

/// The kinds of data: blobs with the inputs' keys, and the history.
const KINDS: [usize; 2] = [0, 1];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Process {
    Runs,
    Killed,
    /// Its disk is gone, so it never answers again.
    Wiped,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Member {
    votes: bool,
    process: Process,
    has: [bool; 2],
}

/// Sorted, because the members' ids do not matter.
type Group = Vec<Member>;

/// Says whether a group may take the place of the present one.
type Rule = fn(&Group) -> bool;

fn voters(group: &Group, such: impl Fn(&Member) -> bool) -> usize {
    group.iter().filter(|it| it.votes && such(it)).count()
}

fn is_majority(group: &Group, such: impl Fn(&Member) -> bool) -> bool {
    2 * voters(group, such) > voters(group, |_| true)
}

fn runs(member: &Member) -> bool {
    member.process == Process::Runs
}

fn leaders_rule(after: &Group) -> bool {
    let members = || (1..).zip(after);
    let voters = BTreeSet::from_iter(members().filter(|(_, it)| it.votes).map(|(id, _)| id));
    let answers = members().filter(|(_, it)| runs(it)).map(|(id, it)| {
        let holdings = Holdings {
            lacking: Some((!it.has[0]).into()),
            fetched_tasks: (!it.has[1]).then_some(0),
        };
        (id, holdings)
    });
    judge_change(&voters, &BTreeMap::from_iter(answers)).is_ok()
}

/// Every group that one command, fault or copy makes of this one.
fn steps(group: &Group, rule: Rule) -> Vec<(&'static str, Group)> {
    let (mut next, has_leader) = (Vec::new(), is_majority(group, runs));
    if has_leader && group.len() < MEMBERS_MAX {
        let learner = Member {
            votes: false,
            process: Process::Runs,
            has: [false; 2],
        };
        next.push(("add", [&group[..], &[learner]].concat()));
    }
    for (at, member) in group.iter().enumerate() {
        let with = |change: &dyn Fn(&mut Member)| {
            let mut after = group.clone();
            change(&mut after[at]);
            after
        };
        let mut without = group.clone();
        without.remove(at);
        if has_leader && (!member.votes || rule(&without)) {
            next.push(("remove", without));
        }
        let promoted = with(&|it| it.votes = true);
        if has_leader && !member.votes && runs(member) && rule(&promoted) {
            next.push(("promote", promoted));
        }
        match member.process {
            Process::Runs => next.push(("kill", with(&|it| it.process = Process::Killed))),
            Process::Killed => next.push(("start", with(&|it| it.process = Process::Runs))),
            Process::Wiped => {}
        }
        // A group promises to outlive the loss of a minority's disks, and no more.
        let wiped = with(&|it| (it.process, it.has) = (Process::Wiped, [false; 2]));
        if voters(&wiped, |it| it.process == Process::Wiped) <= (voters(&wiped, |_| true) - 1) / 2 {
            next.push(("wipe", wiped));
        }
        for kind in KINDS {
            if runs(member) && group.iter().any(|it| runs(it) && it.has[kind]) {
                next.push(("copy", with(&|it| it.has[kind] = true)));
            }
        }
    }
    next
}

/// Returns the number of states, and each kind of harm that some order does.
fn explore(rule: Rule) -> (usize, BTreeSet<&'static str>) {
    let founder = Member {
        votes: true,
        process: Process::Runs,
        has: [true; 2],
    };
    let mut open = vec![vec![founder]];
    let (mut seen, mut harms) = (BTreeSet::from_iter(open.clone()), BTreeSet::new());
    while let Some(group) = open.pop() {
        if !KINDS
            .iter()
            .all(|&kind| voters(&group, |it| it.has[kind]) > 0)
        {
            harms.insert("data is lost");
        }
        // The operator can always go on: once the others run and have copied, each lost member can be removed.
        let healed = Vec::from_iter(group.iter().map(|it| match it.process {
            Process::Wiped => *it,
            _ => Member {
                votes: it.votes,
                ..founder
            },
        }));
        for at in (0..healed.len()).filter(|&at| !runs(&healed[at])) {
            let mut without = healed.clone();
            without.remove(at);
            if !is_majority(&healed, runs) || !rule(&without) {
                harms.insert("a lost member cannot be removed");
            }
        }
        for (step, mut after) in steps(&group, rule) {
            if matches!(step, "remove" | "promote") && !is_majority(&after, runs) {
                harms.insert("a command stops the group");
            }
            after.sort_unstable();
            if seen.insert(after.clone()) {
                open.push(after);
            }
        }
    }
    (seen.len(), harms)
}

#[test]
fn no_order_of_add_remove_kill_and_wipe_loses_data_or_stops_the_group() {
    let (states, harms) = explore(leaders_rule);
    assert_eq!(harms, BTreeSet::new());
    assert!(
        states > 1_000,
        "the rule allows hardly a change: {states} states"
    );
}

#[test]
fn a_rule_that_only_keeps_the_last_voter_does_each_harm() {
    let (_, harms) = explore(|after| voters(after, |_| true) > 0);
    assert_eq!(harms.len(), 3, "{harms:?}");
}
