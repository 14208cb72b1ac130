//! Two faults at once, under submissions that arrive at a fixed rate.
//!
//! Whatever the faults, a majority has each input before it is acknowledged, every acknowledged task ends, and the
//! leader changes at most three times. If at most one coordinator is hampered, work also flows while the faults last.
//! `AUREOLE_PAIR` repeats the pairs whose printed line has these words.
//!
//! The tests of a hand-over each show that one sensor reaches the policy. The policy's rules, and all combinations of
//! faults, are simulated in `leadership/src/simulation.rs`.
//!
//! ```sh
//! AUREOLE_PAIRS=60 cargo test --workspace --test cluster pairs::seeded -- --nocapture
//! ```
#![cfg(target_os = "linux")]

use std::collections::BTreeSet;
use std::env;
use std::future::pending;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_tests::cluster::{Arrivals, Layout, Part, SlowCluster};
use aureole_tests::{PATIENCE, Random, eventually};
use futures::future::try_join_all;
use futures::{StreamExt as _, stream};
use tokio::time::{sleep, timeout};

/// Work must flow again within this time.
const RECOVERY: Duration = Duration::from_secs(90);

/// Work flows if eight submissions in a row are accepted this fast.
const QUICK: Duration = Duration::from_secs(4);

/// How long a fault lasts that ends by itself. Work that flows earlier shows nothing yet.
const BRIEF: Duration = Duration::from_secs(8);

/// How long faults last under which nothing is promised: long enough for a hand-over.
const TRIAL: Duration = Duration::from_secs(45);

/// The coordinators by their parts at the start.
const LEADER: &str = "c1";
const FOLLOWER: &str = "c2";
const OTHER: &str = "c3";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// A part of a process is slow.
    Slow(&'static str, Part, u64),
    /// The disks of these coordinators stall for two seconds in every twenty, by turns.
    Stalls(&'static [&'static str]),
    /// These processes get no answer from a coordinator. Its own calls to them pass.
    Cut(&'static [&'static str], &'static str),
    /// The connections to a coordinator fall silent for good, and so do new ones for a while.
    Silent(&'static str),
    /// Two coordinators' addresses lead to each other for a while. Connections of that time stay wrong.
    Exchanged(&'static str, &'static str),
    /// The first coordinator's address leads to the second.
    TakenOver(&'static str, &'static str),
}

use Fault::{Cut, Exchanged, Silent, Slow, Stalls, TakenOver};

const FAULTS: [Fault; 20] = [
    Slow(LEADER, Part::Disk, 2000),
    Slow(FOLLOWER, Part::Disk, 2000),
    Slow(LEADER, Part::Delay, 1000),
    Slow(FOLLOWER, Part::Delay, 1000),
    Slow(LEADER, Part::Rate, 1),
    Slow(FOLLOWER, Part::Rate, 1),
    Slow("w1", Part::Rate, 2),
    Stalls(&[FOLLOWER, OTHER]),
    Stalls(&[LEADER]),
    Cut(&["w1", "w2"], LEADER),
    Cut(&["w1"], FOLLOWER),
    Cut(&[OTHER], LEADER),
    Cut(&[LEADER], FOLLOWER),
    Silent(LEADER),
    Silent(FOLLOWER),
    Silent(OTHER),
    Exchanged(FOLLOWER, OTHER),
    Exchanged(LEADER, FOLLOWER),
    TakenOver(FOLLOWER, OTHER),
    TakenOver(FOLLOWER, LEADER),
];

impl Fault {
    /// The coordinator that the others must do without.
    fn hampers(self) -> Option<&'static str> {
        match self {
            Slow(name, ..) | Cut(_, name) | TakenOver(name, _) => Some(name),
            Stalls(_) | Silent(_) | Exchanged(..) => None,
        }
        .filter(|name| name.starts_with('c'))
    }

    /// Causes the fault, and keeps it up until the future is dropped.
    async fn cause(self, slowed: &SlowCluster) -> anyhow::Result<()> {
        let everyone = slowed.cluster.names();
        match self {
            Slow(name, part, amount) => slowed.slow(name, part, amount)?,
            Stalls(names) => {
                for name in names.iter().cycle() {
                    let disk = slowed.cluster.server(name)?.faults()?;
                    disk.stall(Duration::from_secs(2)).await?;
                    sleep(Duration::from_secs(20 / names.len() as u64 - 2)).await;
                }
            }
            Cut(callers, name) => callers.iter().for_each(|it| slowed.cut(it, name, true)),
            Silent(name) => {
                everyone.iter().for_each(|it| slowed.cut(it, name, true));
                sleep(BRIEF).await;
                everyone.iter().for_each(|it| slowed.cut(it, name, false));
            }
            Exchanged(one, other) => {
                slowed.misdirect(one, Some(other))?;
                slowed.misdirect(other, Some(one))?;
                sleep(BRIEF).await;
                slowed.misdirect(one, None)?;
                slowed.misdirect(other, None)?;
            }
            TakenOver(name, by) => slowed.misdirect(name, Some(by))?,
        }
        pending().await
    }
}

async fn cluster(layout: Layout) -> anyhow::Result<SlowCluster> {
    let slowed = SlowCluster::start(layout, Part::Disk).await?;
    slowed.prove(OTHER).await?;
    slowed.cluster.hand_over(LEADER).await?;
    Ok(slowed)
}

/// Waits until submissions are accepted quickly, and their tasks end.
async fn flows(slowed: &SlowCluster, arrivals: &Arrivals, since: Instant) -> anyhow::Result<()> {
    loop {
        sleep(Duration::from_millis(500)).await;
        if let Some(task) = arrivals.flow_since(since, QUICK) {
            return slowed.finish(OTHER, &task).await;
        }
    }
}

/// Returns a line about what happened.
async fn survives(slowed: &SlowCluster, faults: &[Fault]) -> anyhow::Result<String> {
    let hampered = BTreeSet::from_iter(faults.iter().filter_map(|it| it.hampers()));
    let (must_flow, arrivals) = (hampered.len() < 2, Arrivals::default());
    let story = async {
        let began = Instant::now();
        let flowing = flows(slowed, &arrivals, began + BRIEF);
        let flowed = tokio::select! {
            Err(error) = try_join_all(faults.iter().map(|it| it.cause(slowed))) => return Err(error),
            flowed = timeout(if must_flow { RECOVERY } else { TRIAL }, flowing) => flowed.ok(),
        };
        ensure!(flowed.is_some() || !must_flow, "work does not flow");
        let flowed = flowed.transpose()?.map(|()| began.elapsed());
        slowed.heal()?;
        timeout(PATIENCE, flows(slowed, &arrivals, Instant::now()))
            .await
            .context("work does not flow after the faults")??;
        Ok(flowed.map_or("stops".to_owned(), |it| format!("flows after {it:.0?}")))
    };
    let traffic = async {
        tokio::select! {
            Err(error) = arrivals.run(slowed, OTHER) => Err(error),
            seen = story => seen,
        }
    };
    let (seen, leaders) = slowed.with_leaders(traffic).await?;
    for task in arrivals.tasks() {
        timeout(PATIENCE, slowed.finish(OTHER, &task))
            .await
            .with_context(|| format!("{task} does not end"))??;
    }
    let (accepted, answered) = arrivals.tally();
    let seen = format!("{seen}, {accepted} of {answered} accepted, leaders {leaders:?}");
    ensure!(leaders.len() <= 4, "{seen}");
    Ok(seen)
}

#[tokio::test(flavor = "multi_thread")]
async fn seeded_pairs_of_faults_lose_nothing() -> anyhow::Result<()> {
    let asked = env::var("AUREOLE_PAIRS").ok();
    let count = asked.as_ref().map_or(Ok(3), |it| it.parse())?;
    let (mut random, mut pairs) = (Random::seeded()?, Vec::new());
    for (at, one) in FAULTS.into_iter().enumerate() {
        pairs.extend(FAULTS[..at].iter().map(|other| [*other, one]));
    }
    pairs.sort_by_cached_key(|_| random.number());
    if let Ok(words) = env::var("AUREOLE_PAIR") {
        pairs.retain(|pair| format!("{pair:?}").contains(&words));
    }
    let run = |pair: [Fault; 2]| {
        let layout = Layout {
            side_by_side: asked.is_some(),
            ..Layout::default()
        };
        async move {
            let slowed = cluster(layout).await?;
            let seen = survives(&slowed, &pair).await;
            match &seen {
                Ok(seen) => eprintln!("pair {pair:?}: {seen}"),
                Err(error) => eprintln!(
                    "pair {pair:?}: FAILED: {error:#}\n{}",
                    slowed.cluster.shown_logs()
                ),
            }
            seen.with_context(|| format!("{pair:?}"))
        }
    };
    let clusters = env::var("AUREOLE_SWEEP_CLUSTERS").map_or(Ok(3), |it| it.parse())?;
    let runs = stream::iter(pairs).take(count).map(run);
    let results: Vec<_> = runs.buffer_unordered(clusters).collect().await;
    let failed = Vec::from_iter(results.into_iter().filter_map(Result::err));
    ensure!(failed.is_empty(), "{failed:#?}");
    Ok(())
}

/// The faults stay until the leader has handed over. Its log and the health of another member name the reason.
async fn hands_over(faults: &[Fault], reason: &str) -> anyhow::Result<()> {
    let slowed = cluster(Layout::default()).await?;
    let (seen, gone) = tokio::join!(survives(&slowed, faults), until_replaced(&slowed));
    eprintln!("{faults:?}: replaced after {:.1?}", gone?);
    eprintln!("{}", seen.with_context(|| slowed.cluster.shown_logs())?);
    let log = slowed.cluster.server(LEADER)?.log()?;
    let is_reason = |it: &str| it.contains("handing leadership") && it.contains(reason);
    ensure!(log.lines().any(is_reason), "{log}");
    names(&slowed, reason).await
}

/// Returns how long the first leader stays.
async fn until_replaced(slowed: &SlowCluster) -> anyhow::Result<Duration> {
    let began = Instant::now();
    eventually("another leader", || async {
        let reign = slowed.reign().await;
        Ok(reign.filter(|(_, leader)| leader != LEADER))
    })
    .await?;
    Ok(began.elapsed())
}

/// Waits until the check `leader` has these words.
async fn names(slowed: &SlowCluster, words: &str) -> anyhow::Result<()> {
    let client = slowed.cluster.client(OTHER)?;
    eventually(words, || async {
        let mut checks = client.ready().await?.checks.into_iter();
        let detail = checks
            .find(|it| it.name == "leader")
            .and_then(|it| it.detail);
        Ok(detail.filter(|it| it.contains(words)).map(drop))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_behind_a_throttled_line_hands_over() -> anyhow::Result<()> {
    // Heartbeats queue behind the inputs. At the default rate, an ordinary election sometimes comes before the rule.
    let layout = Layout {
        heartbeat_ms: Some(1000),
        ..Layout::default()
    };
    let slowed = cluster(layout).await?;
    slowed.slow(LEADER, Part::Rate, 8)?;
    let arrivals = Arrivals::with_large(2_000_000);
    let named = tokio::select! {
        Err(error) = arrivals.run(&slowed, OTHER) => Err(error),
        named = names(&slowed, "member 1 handed over") => named,
    };
    named.with_context(|| slowed.cluster.shown_logs())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_the_workers_cannot_reach_hands_over() -> anyhow::Result<()> {
    hands_over(&[Cut(&["w1", "w2"], LEADER)], "cannot reach it").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_that_a_members_gateway_cannot_reach_hands_over() -> anyhow::Result<()> {
    hands_over(&[Cut(&[OTHER], LEADER)], "cannot reach it").await
}

mod suite_core {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn the_leaders_disk_does_not_count_for_a_member_whose_address_it_has()
    -> anyhow::Result<()> {
        let slowed = cluster(Layout::default()).await?;
        slowed.misdirect(FOLLOWER, Some(LEADER))?;
        slowed.prove(LEADER).await?;
        // The third member still votes and appends, but stores no input.
        for store in ["vault", "depot"] {
            std::fs::remove_dir_all(
                slowed
                    .cluster
                    .server(OTHER)?
                    .data_dir()
                    .join(store)
                    .join("tmp"),
            )?;
        }
        let refused = slowed
            .submit_once(LEADER, 0)
            .await
            .expect_err("one disk of three");
        let code = refused.problem().map(|it| it.code());
        ensure!(code == Some("node.no_majority"), "{refused}");
        slowed.misdirect(FOLLOWER, None)?;
        slowed.prove(LEADER).await.map(drop)
    }
}
