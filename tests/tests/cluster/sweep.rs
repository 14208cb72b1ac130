//! One slow part never stops the cluster: a table of what is slow, for whom, in which rhythm and by how much.
//!
//! The test runs a seeded sample of the cells. `AUREOLE_SWEEP` chooses a slice instead, by words that its cells must
//! have: `all`, `disk leader`, or `delay,rate bursts 400,5`. The cells of a row share a cluster until its
//! leader changes, and `AUREOLE_SWEEP_CLUSTERS` rows run side by side. `pairs.rs` has two faults at once.
//!
//! ```sh
//! AUREOLE_SWEEP='disk leader' cargo test --workspace --test cluster sweep -- --nocapture
//! ```
#![cfg(target_os = "linux")]

use std::cell::RefCell;
use std::env;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_tests::cluster::{Arrivals, Layout, Part, SlowCluster};
use aureole_tests::{PATIENCE, Random, eventually};
use futures::{StreamExt as _, stream};
use tokio::time::{interval, sleep, timeout};

const MILLISECONDS: &[u64] = &[100, 200, 400, 800, 1600, 3200, 6400, 12_800, 25_600];
const MEGABITS: &[u64] = &[100, 50, 20, 10, 5, 2];

/// Each part's amounts, and the worst at which tasks must finish if it is slow for everyone.
/// `docs/limits.md` has the last ones that worked. Some here are lower, so that they also hold on a busy machine.
const PARTS: [(Part, &[u64], u64); 7] = [
    (Part::Disk, MILLISECONDS, 800),
    (Part::Delay, MILLISECONDS, 200),
    (Part::Rate, MEGABITS, 10),
    (Part::Names, MILLISECONDS, 25_600),
    (Part::Store, MILLISECONDS, 1600),
    (Part::Postgres, MILLISECONDS, 25_600),
    (Part::Redis, MILLISECONDS, 25_600),
];

/// Cells in the sample.
const SAMPLE: usize = 3;

/// The shortest time for which a cell's fault lasts.
const FAULT_MIN: Duration = Duration::from_secs(10);

/// How long tasks get where the limits promise nothing.
const TRIAL: Duration = Duration::from_secs(45);

/// The pause between two bursts, and the shortest burst.
const BURST: Duration = Duration::from_secs(3);

/// The size of every other input where a rate is limited: a second at the lowest one.
const PADDING: usize = 250_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Whom {
    Leader,
    Follower,
    Worker,
    Everyone,
}

#[derive(Clone, Copy, Debug)]
struct Cell {
    part: Part,
    whom: Whom,
    in_bursts: bool,
    amount: u64,
    must_work: bool,
}

fn rows() -> Vec<Vec<Cell>> {
    let mut rows = Vec::new();
    for (part, amounts, limit) in PARTS {
        for whom in [Whom::Everyone, Whom::Leader, Whom::Follower, Whom::Worker] {
            // Only coordinators use the services for such tasks.
            if whom == Whom::Worker && matches!(part, Part::Store | Part::Postgres | Part::Redis) {
                continue;
            }
            for in_bursts in [false, true] {
                let cell = |(at, &amount): (usize, &u64)| Cell {
                    part,
                    whom,
                    in_bursts,
                    amount,
                    must_work: whom != Whom::Everyone || !amounts[..at].contains(&limit),
                };
                rows.push(amounts.iter().enumerate().map(cell).collect());
            }
        }
    }
    rows
}

impl Cell {
    fn name(&self) -> String {
        let rhythm = if self.in_bursts { "bursts" } else { "steady" };
        format!("{:?} {:?} {rhythm} {}", self.part, self.whom, self.amount).to_lowercase()
    }

    fn is_in(&self, slice: &str) -> bool {
        let has = |word: &str| word == "all" || self.name().split(' ').any(|it| it == word);
        slice
            .split_whitespace()
            .all(|choices| choices.split(',').any(has))
    }

    fn set(&self, cluster: &SlowCluster, names: &[String], amount: u64) -> anyhow::Result<()> {
        names
            .iter()
            .try_for_each(|name| cluster.slow(name, self.part, amount))
    }

    /// Keeps up the fault until it is dropped.
    async fn disturb(&self, cluster: &SlowCluster, names: &[String]) -> anyhow::Result<()> {
        self.set(cluster, names, self.amount)?;
        if self.part == Part::Names {
            names.iter().for_each(|name| cluster.disconnect(name));
        }
        loop {
            sleep(BURST.max(Duration::from_millis(self.amount))).await;
            if self.in_bursts {
                self.set(cluster, names, 0)?;
                sleep(BURST).await;
                self.set(cluster, names, self.amount)?;
            }
        }
    }

    /// Makes tasks in pairs, so that both workers get some. Returns the time of the slowest pair and of the last.
    /// It goes on until the fault has had an effect, because a rare call may fall between two bursts.
    async fn work(
        &self,
        cluster: &SlowCluster,
        gateway: &str,
        acknowledged: &RefCell<Vec<String>>,
        had_effect: impl Fn() -> anyhow::Result<bool>,
    ) -> anyhow::Result<String> {
        let task = async |padding| {
            let Some(id) = cluster.submit(gateway, padding).await else {
                return Ok(());
            };
            acknowledged.borrow_mut().push(id.clone());
            cluster.finish(gateway, &id).await
        };
        let padding = if self.part == Part::Rate { PADDING } else { 0 };
        let lasts = FAULT_MIN + Duration::from_millis(self.amount);
        let (began, mut slowest, mut pace) = (Instant::now(), Duration::ZERO, interval(lasts / 4));
        loop {
            pace.tick().await;
            let submitted = Instant::now();
            tokio::try_join!(task(0), task(padding))?;
            let (last, is_first) = (submitted.elapsed(), slowest.is_zero());
            slowest = slowest.max(last);
            if !is_first && began.elapsed() >= lasts && had_effect()? {
                return Ok(format!("works, slowest {slowest:.1?}, last {last:.1?}"));
            }
        }
    }

    async fn disturb_and_heal(
        &self,
        cluster: &SlowCluster,
        leader: &str,
    ) -> anyhow::Result<String> {
        let mut followers = cluster.cluster.coordinators();
        followers.retain(|name| name != leader);
        let names = match self.whom {
            Whom::Leader => vec![leader.to_owned()],
            Whom::Follower => vec![followers[0].clone()],
            Whom::Worker => vec!["w1".to_owned()],
            Whom::Everyone => cluster.cluster.names(),
        };
        // Only a gateway that has requests uses Redis.
        let gateway = if self.part == Part::Redis {
            &names[0]
        } else {
            &followers[1]
        };
        let held_up = || {
            names
                .iter()
                .map(|name| cluster.held_up(name))
                .sum::<anyhow::Result<u64>>()
        };
        let (acknowledged, before) = (RefCell::default(), held_up()?);
        // A follower seldom calls a service, and a worker seldom syncs.
        let had_effect =
            || Ok(held_up()? > before || matches!(self.whom, Whom::Follower | Whom::Worker));
        let patience = if self.must_work { PATIENCE } else { TRIAL };
        let arrivals = Arrivals::default();
        let worked = tokio::select! {
            biased;
            // The limits for a part that is slow for everyone are those of single tasks.
            Err(error) = arrivals.run(cluster, gateway), if self.whom != Whom::Everyone => return Err(error),
            Err(error) = self.disturb(cluster, &names) => return Err(error),
            worked = timeout(patience, self.work(cluster, gateway, &acknowledged, had_effect)) => worked.ok(),
        };
        self.set(cluster, &names, 0)?;
        let held_up = held_up()? - before;
        ensure!(had_effect()?, "the fault had no effect");
        ensure!(
            worked.is_some() || !self.must_work,
            "new tasks do not finish"
        );
        let worked = worked.transpose()?.unwrap_or_else(|| "stops".to_owned());

        for id in acknowledged.take().into_iter().chain(arrivals.tasks()) {
            timeout(PATIENCE, cluster.finish(gateway, &id))
                .await
                .with_context(|| format!("{id} does not end"))??;
        }
        for name in cluster.cluster.coordinators() {
            let client = cluster.cluster.client(&name)?;
            eventually(
                &format!("{name} to be healthy, with both workers"),
                || async {
                    sleep(Duration::from_millis(250)).await;
                    // These two look back in time.
                    let mut checks = client.ready().await?.checks;
                    checks.retain(|it| it.name != "speed" && it.name != "blobs");
                    let has_both = checks
                        .iter()
                        .filter_map(|it| it.detail.as_ref())
                        .any(|it| it.starts_with("2 joined"));
                    Ok((has_both && checks.iter().all(|it| it.ok)).then_some(()))
                },
            )
            .await?;
        }
        cluster.prove(leader).await?;
        Ok(format!("{worked}, held up {held_up} times"))
    }

    /// Returns what happened, and whether the leader stayed.
    async fn run(&self, cluster: &SlowCluster) -> anyhow::Result<(String, bool)> {
        let (_, leader) = eventually("a leader", || async { Ok(cluster.reign().await) }).await?;
        let story = self.disturb_and_heal(cluster, &leader);
        let (seen, leaders) = cluster.with_leaders(story).await?;
        let changes = leaders.len().saturating_sub(1);
        ensure!(changes <= 3, "{seen}, but the leaders were {leaders:?}");
        Ok((format!("{seen}, {changes} changes of leader"), changes == 0))
    }
}

/// Prints a line for each cell, and returns the names of those that failed.
async fn run_row(row: Vec<Cell>, side_by_side: bool) -> anyhow::Result<Vec<String>> {
    let layout = Layout {
        side_by_side,
        ..Layout::default()
    };
    let (mut failed, mut kept) = (Vec::new(), None);
    for cell in row {
        let cluster = match kept.take() {
            Some(cluster) => cluster,
            None => SlowCluster::start(layout.clone(), cell.part).await?,
        };
        cluster.prove("c1").await?;
        match cell.run(&cluster).await {
            Ok((seen, has_stayed)) => {
                eprintln!("cell {}: {seen}", cell.name());
                // After a hand-over, the pause before the next one would hold up the next cell.
                kept = has_stayed.then_some(cluster);
            }
            Err(error) => {
                eprintln!(
                    "cell {}: FAILED: {error:#}\n{}",
                    cell.name(),
                    cluster.cluster.shown_logs()
                );
                failed.push(cell.name());
            }
        }
    }
    Ok(failed)
}

#[tokio::test(flavor = "multi_thread")]
async fn one_slow_part_never_stops_the_cluster() -> anyhow::Result<()> {
    let (mut rows, slice) = (rows(), env::var("AUREOLE_SWEEP").ok());
    if let Some(slice) = &slice {
        rows.iter_mut()
            .for_each(|row| row.retain(|cell| cell.is_in(slice)));
        rows.retain(|row| !row.is_empty());
        ensure!(!rows.is_empty(), "no cell has the words {slice:?}");
    } else {
        let (mut cells, mut random) = (rows.concat(), Random::seeded()?);
        cells.retain(|cell| cell.must_work);
        rows = (0..SAMPLE)
            .map(|_| Vec::from_iter(random.one_of(&cells).copied()))
            .collect();
    }
    let clusters = env::var("AUREOLE_SWEEP_CLUSTERS").map_or(Ok(4), |it| it.parse())?;
    let results = stream::iter(rows)
        .map(|row| run_row(row, slice.is_some()))
        .buffer_unordered(clusters)
        .collect::<Vec<_>>()
        .await;
    let failed = results
        .into_iter()
        .collect::<anyhow::Result<Vec<_>>>()?
        .concat();
    ensure!(failed.is_empty(), "these cells failed: {failed:?}");
    Ok(())
}
