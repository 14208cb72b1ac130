//! Leaders come and go: nothing acknowledged is lost, and nothing is acknowledged without a majority.

use std::time::Instant;

use aureole_coordinator::ProposeError;

use crate::group::{Group, PATIENCE, numbered, try_submit, until};

#[tokio::test]
async fn three_founders_agree_on_a_leader_and_on_the_facts() {
    let group = Group::of(3).await;
    for number in 0..50 {
        group.submit(numbered(number)).await;
    }
    assert_eq!(group.agree().await, 50);
    let leader = group.leader().await;
    for (_, member) in group.running() {
        let mut follows = member.leader();
        let seen = follows.until(|seen| seen.as_ref().is_some_and(|it| it.id == leader.id()));
        let seen = tokio::time::timeout(PATIENCE, seen).await.unwrap().unwrap();
        let address = group.seats[&leader.id()].address.to_string();
        assert_eq!(seen.as_ref().unwrap().address, address);
    }
    group.shutdown().await;
}

#[tokio::test]
async fn any_member_that_has_caught_up_shows_what_was_acknowledged_before() {
    let mut group = Group::of(3).await;
    for number in 0..30 {
        group.submit(numbered(number)).await;
        for (id, member) in group.running() {
            until("a member that has caught up", || async {
                member.caught_up().await.ok()
            })
            .await;
            let known = member.read(|state| state.task(&numbered(number)).is_some());
            assert!(known, "member {id} lacks task {number}");
        }
    }
    for id in 1..=3 {
        group.stop(id).await;
    }
    // Its log is complete but not applied: no leader has told it what is committed.
    let alone = group.start(1).await;
    assert!(alone.caught_up().await.is_err());
    group.start(2).await;
    until("a member that has caught up", || async {
        alone.caught_up().await.ok()
    })
    .await;
    assert_eq!(alone.read(|state| state.queued_count()), 30);
    drop(alone);
    group.shutdown().await;
}

#[tokio::test]
async fn a_member_with_a_wrong_clock_adopts_the_leaders_time() {
    let mut group = Group::of(3).await;
    let leader = group.leader().await;
    let late = leader.id() % 3 + 1;
    group.stop(late).await;
    group.ahead_ms.insert(late, 3_600_000);
    let member = group.start(late).await;
    assert!(member.now().abs_diff(leader.now()) > 3_000_000);
    until("a member that has caught up", || async {
        member.caught_up().await.ok()
    })
    .await;
    let apart = member.now().abs_diff(leader.now());
    assert!(apart < 1_000, "{apart} ms");
    drop((leader, member));
    group.shutdown().await;
}

#[tokio::test]
async fn five_members_go_on_when_two_are_gone() {
    let mut group = Group::of(5).await;
    group.submit(numbered(0)).await;
    for number in 1..=2 {
        let leader = group.leader().await.id();
        group.stop(leader).await;
        group.submit(numbered(number)).await;
    }
    assert_eq!(group.agree().await, 3);
    for id in 1..=5 {
        if !group.running().iter().any(|(running, _)| *running == id) {
            group.start(id).await;
        }
    }
    assert_eq!(group.agree().await, 3);
    group.shutdown().await;
}

#[tokio::test]
async fn a_follower_refuses_and_names_the_leader() {
    let group = Group::of(3).await;
    let leader = group.leader().await.id();
    let (_, follower) = group
        .running()
        .into_iter()
        .find(|(id, _)| *id != leader)
        .unwrap();
    until("a follower that knows the leader", || async {
        let error = try_submit(&follower, numbered(1)).await.unwrap_err();
        matches!(error, ProposeError::NotLeader { leader: Some(named) } if named == leader)
            .then_some(())
    })
    .await;
    let error = follower.linearizable().await.unwrap_err();
    assert!(matches!(error, ProposeError::NotLeader { .. }), "{error}");
    assert!(!follower.is_leading());
    assert_eq!(group.agree().await, 0);
    group.shutdown().await;
}

#[tokio::test]
async fn the_next_leader_accepts_within_seconds_and_has_everything() {
    let mut group = Group::of(3).await;
    for round in 0..3 {
        for number in 0..20 {
            group.submit(numbered(round * 100 + number)).await;
        }
        let leader = group.leader().await.id();
        group.stop(leader).await;
        let stopped = Instant::now();
        group.submit(numbered(round * 100 + 99)).await;
        let gap = stopped.elapsed();
        assert!(gap.as_secs() < 5, "{gap:?}");
        group.start(leader).await;
        assert_eq!(group.agree().await, (round + 1) * 21);
    }
    group.shutdown().await;
}

#[tokio::test]
async fn a_leader_that_is_back_at_once_shows_nothing_older_than_it_acknowledged() {
    // More than the others can be asked about in one append.
    const TASKS: u64 = 400;
    let mut group = Group::of(3).await;
    for number in 0..TASKS {
        group.submit(numbered(number)).await;
    }
    let leader = group.leader().await.id();
    group.stop(leader).await;
    let back = group.start(leader).await;
    // It need not lead; if it says that it does, everything is there.
    if back.linearizable().await.is_ok() {
        assert_eq!(back.read(|state| state.queued_count()), TASKS);
    }
    assert_eq!(group.agree().await, TASKS);
    drop(back);
    group.shutdown().await;
}

#[tokio::test]
async fn a_leader_without_a_majority_acknowledges_and_shows_nothing() {
    let group = Group::of(3).await;
    group.submit(numbered(1)).await;
    let old = group.leader().await;
    group.isolate(old.id());
    // No other member receives the proposal, so the old leader must not acknowledge it.
    let lost = try_submit(&old, numbered(2)).await.unwrap_err();
    assert!(
        matches!(
            lost,
            ProposeError::Undecided { .. } | ProposeError::NotLeader { .. }
        ),
        "{lost}"
    );
    let error = old.linearizable().await.unwrap_err();
    assert!(
        matches!(error, ProposeError::NotLeader { leader: None }),
        "{error}"
    );
    let mut seen = old.leader();
    let nobody = tokio::time::timeout(PATIENCE, seen.until(Option::is_none)).await;
    assert!(nobody.is_ok_and(|seen| seen.is_ok()) && !old.is_leading());
    // From now on it refuses at once.
    let error = try_submit(&old, numbered(3)).await.unwrap_err();
    assert!(
        matches!(error, ProposeError::NotLeader { leader: None }),
        "{error}"
    );

    let others: Vec<_> = group
        .running()
        .into_iter()
        .filter(|(id, _)| *id != old.id())
        .collect();
    until("an acknowledgement of the majority", || async {
        for (_, member) in &others {
            if try_submit(member, numbered(4)).await.is_ok() {
                return Some(());
            }
        }
        None
    })
    .await;
    group.heal();
    group.submit(numbered(5)).await;
    let _ = group.agree().await;
    let known = |number| {
        group
            .member(old.id())
            .read(|state| state.task(&numbered(number)).is_some())
    };
    assert!(known(1) && known(4) && known(5));
    assert!(
        !known(2) && !known(3),
        "what the minority took is acknowledged by nobody"
    );
    group.shutdown().await;
}

#[tokio::test]
async fn a_partitioned_follower_rejoins_without_raising_its_term() {
    let group = Group::of(3).await;
    let leader = group.leader().await.id();
    let (cut, _) = group
        .running()
        .into_iter()
        .find(|(id, _)| *id != leader)
        .unwrap();
    let term = group.member(cut).standing().term;
    group.isolate(cut);
    for number in 0..30 {
        group.submit(numbered(number)).await;
    }
    // It notices, and asks the others for no vote: a leader that hears of a higher term steps down.
    let mut seen = group.member(cut).leader();
    let nobody = tokio::time::timeout(PATIENCE, seen.until(Option::is_none)).await;
    assert!(nobody.is_ok_and(|seen| seen.is_ok()));
    assert_eq!(group.member(cut).standing().term, term);
    group.heal();
    assert_eq!(group.agree().await, 30);
    group.shutdown().await;
}

#[tokio::test]
async fn a_longer_heartbeat_makes_the_followers_wait_longer_for_their_leader() {
    let heartbeat = std::time::Duration::from_secs(1);
    let mut group = Group::seated(3, 2000).await;
    for id in 1..=3 {
        let mut config = group.config(id);
        config.consensus.heartbeat = heartbeat;
        group.start_with(id, config).await.unwrap();
    }
    let leader = group.leader().await;
    leader.caught_up().await.unwrap();
    let cut_off = Instant::now();
    group.isolate(leader.id());
    until("another leader", || async {
        let mut members = group.running().into_iter();
        members.find(|(id, member)| *id != leader.id() && member.is_leading())
    })
    .await;
    // With the default heartbeat an election begins within 1.5 s.
    let waited = cut_off.elapsed();
    assert!(waited > 3 * heartbeat, "{waited:?}");
    drop(leader);
    group.shutdown().await;
}
