//! A cluster in which any part of any process can be made slow, with the cheapest tasks.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use aureole_client::Client;
use aureole_client::rest::{TaskRequest, TaskState};
use aureole_protocol::internal::v1::MembersRequest;
use aureole_protocol::internal::v1::members_client::MembersClient;
use aureole_servers::{Postgres, Redis};
use serde_json::json;
use tokio::time::{sleep, timeout};
use tonic::transport::{Channel, Endpoint};

use super::{Cluster, Layout, Store};
use crate::line::{Line, Way, proxy};
use crate::{PATIENCE, plugin};

/// The pause before a refused request is repeated.
const RETRY: Duration = Duration::from_millis(100);

/// What is slow. The amount is in milliseconds, except for a rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// Each sync.
    Disk,
    /// A round trip to the other processes.
    Delay,
    /// The line to the other processes, in Mbit/s.
    Rate,
    /// Each look-up of a name.
    Names,
    /// A round trip to the object store.
    Store,
    /// A round trip to PostgreSQL.
    Postgres,
    /// A round trip to Redis.
    Redis,
}

/// A cluster whose connections all pass through proxies.
#[derive(Debug)]
pub struct SlowCluster {
    /// The cluster.
    pub cluster: Cluster,
    /// Each process's lines: to the others, and to the service.
    lines: BTreeMap<String, [Arc<Line>; 2]>,
    ways: Ways,
    clients: BTreeMap<String, (Client, MembersClient<Channel>)>,
    submitted: AtomicUsize,
    _services: (Option<Arc<Postgres>>, Option<Redis>),
}

/// By the process that calls, and the coordinator that it calls.
type Ways = BTreeMap<(String, String), Arc<Way>>;

/// Returns the loopback addresses in the line of a configuration that begins with `key`.
fn addresses(config: &str, key: &str) -> Vec<String> {
    let words = config
        .lines()
        .filter(|line| line.starts_with(key))
        .flat_map(|line| line.split(['"', '/', '@']));
    words
        .filter(|word| word.starts_with("127.0.0.1:"))
        .map(str::to_owned)
        .collect()
}

/// Rewrites the configurations, so that each process reaches the coordinators and the service over its lines.
fn reroute(
    folder: &Path,
    lines: &BTreeMap<String, [Arc<Line>; 2]>,
    ways: &mut Ways,
) -> anyhow::Result<()> {
    let members = addresses(&fs::read_to_string(folder.join("c1/node.toml"))?, "members");
    for (name, [own, to_service]) in lines {
        let file = folder.join(name).join("node.toml");
        let mut config = fs::read_to_string(&file)?;
        for service in [addresses(&config, "url"), addresses(&config, "endpoint")].concat() {
            let instead = proxy(
                Arc::clone(to_service),
                Arc::default(),
                Arc::default(),
                vec![service.clone()],
            )?;
            config = config.replace(&service, &instead);
        }
        config += "\n[cluster.routes]\n";
        for (member, (other, [far, _])) in members.iter().zip(lines) {
            let [near, far] = match other == name {
                true => Default::default(),
                false => [own, far].map(Arc::clone),
            };
            let way = ways.entry((name.clone(), other.clone())).or_default();
            config += &format!(
                "{member:?} = {:?}\n",
                proxy(near, far, Arc::clone(way), vec![member.clone()])?
            );
        }
        fs::write(file, config)?;
    }
    Ok(())
}

/// The plugin `cubic-c`, with a schema that lets a padded input through to the worker.
fn lenient_plugin() -> anyhow::Result<Vec<u8>> {
    let (mut component, strict) = (plugin("cubic-c")?, br#"false,"required""#);
    let at = component
        .windows(strict.len())
        .position(|it| it == strict)
        .context("cubic-c has another schema")?;
    component[at..at + 5].copy_from_slice(b"true ");
    Ok(component)
}

impl SlowCluster {
    /// Starts a cluster, with the service that `part` needs.
    ///
    /// # Errors
    /// As [`Cluster::start`].
    pub async fn start(mut layout: Layout, part: Part) -> anyhow::Result<Self> {
        let postgres = (part == Part::Postgres)
            .then(Postgres::shared)
            .transpose()?;
        let redis = (part == Part::Redis).then(Redis::start).transpose()?;
        if let Some(postgres) = &postgres {
            layout.services = format!("[archive]\nurl = {:?}\n", postgres.database()?);
        }
        if let Some(redis) = &redis {
            layout.services = format!("[cache]\nurl = {:?}\n", redis.url());
        }
        if part == Part::Store {
            layout.store = Store::Minio;
        }
        (layout.faults, layout.tables) = (true, false);
        let names = (1..=layout.coordinators)
            .map(|id| format!("c{id}"))
            .chain((1..=layout.workers).map(|id| format!("w{id}")));
        let lines = names.map(|name| (name, Default::default())).collect();
        let mut ways = Ways::new();
        let cluster =
            Cluster::start_over(layout, |folder| reroute(folder, &lines, &mut ways)).await?;
        cluster.upload(lenient_plugin()?).await?;
        let mut clients = BTreeMap::new();
        for name in cluster.coordinators() {
            let address = cluster.server(&name)?.internal.clone().unwrap_or_default();
            let endpoint = Endpoint::from_shared(format!("https://{address}"))?
                .tls_config(cluster.tls_in("cluster/admin")?)?;
            let both = (
                cluster.client(&name)?,
                MembersClient::new(endpoint.connect_lazy()),
            );
            clients.insert(name, both);
        }
        Ok(Self {
            cluster,
            lines,
            ways,
            clients,
            submitted: AtomicUsize::new(0),
            _services: (postgres, redis),
        })
    }

    /// Makes a part of a process slow, or fast again with 0.
    ///
    /// # Errors
    /// When there is no such process.
    pub fn slow(&self, name: &str, part: Part, amount: u64) -> anyhow::Result<()> {
        let (faults, time) = (
            self.cluster.server(name)?.faults()?,
            Duration::from_millis(amount),
        );
        let [own, to_service] = &self.lines[name];
        match part {
            Part::Disk => faults.slow_disk(time)?,
            Part::Delay => own.state().round_trip = time,
            Part::Rate => own.state().megabits = amount,
            Part::Names => faults.slow_lookups(time)?,
            Part::Store | Part::Postgres | Part::Redis => to_service.state().round_trip = time,
        }
        Ok(())
    }

    /// Cuts a process's way to a coordinator, or mends it. Connections that were cut stay silent.
    pub fn cut(&self, caller: &str, coordinator: &str, is_cut: bool) {
        let way = &self.ways[&(caller.to_owned(), coordinator.to_owned())];
        way.is_cut.send_replace(is_cut);
    }

    /// Makes a coordinator's address lead to another one, and closes the connections to it. `None` makes the address
    /// right again, but leaves the connections where they are.
    ///
    /// # Errors
    /// When there is no such coordinator.
    pub fn misdirect(&self, coordinator: &str, to: Option<&str>) -> anyhow::Result<()> {
        let server = to.map(|name| self.cluster.server(name)).transpose()?;
        for (_, way) in self.ways.iter().filter(|(key, _)| key.1 == coordinator) {
            let mut detour = way.detour.lock().unwrap_or_else(PoisonError::into_inner);
            *detour = server.and_then(|it| it.internal.clone());
            if to.is_some() {
                way.reset.notify_waiters();
            }
        }
        Ok(())
    }

    /// Ends all faults of disks, lines and ways.
    ///
    /// # Errors
    /// When a disk cannot be healed.
    pub fn heal(&self) -> anyhow::Result<()> {
        for (caller, coordinator) in self.ways.keys() {
            self.cut(caller, coordinator, false);
        }
        for name in self.lines.keys() {
            self.misdirect(name, None)?;
            self.slow(name, Part::Delay, 0)?;
            self.slow(name, Part::Rate, 0)?;
            self.cluster.server(name)?.faults()?.heal()?;
        }
        Ok(())
    }

    /// Returns how often a slow part has held up a process so far.
    ///
    /// # Errors
    /// When there is no such process.
    pub fn held_up(&self, name: &str) -> anyhow::Result<u64> {
        let counts = self.cluster.server(name)?.faults()?.happened()?;
        let [own, to_service] = &self.lines[name];
        Ok(counts.syncs_delayed
            + counts.lookups_delayed
            + own.state().delayed
            + to_service.state().delayed)
    }

    /// Closes the connections that a process has opened, so that it needs look-ups.
    pub fn disconnect(&self, name: &str) {
        for line in &self.lines[name] {
            line.reset.notify_waiters();
        }
    }

    /// Restarts the first worker behind a TCP load balancer, as its only way to the coordinators.
    ///
    /// # Errors
    /// When it does not run.
    pub fn balance_worker(&mut self) -> anyhow::Result<()> {
        let worker = self.cluster.server_mut("w1")?;
        worker.stop(PATIENCE)?;
        let config = fs::read_to_string(worker.config())?;
        let members = addresses(&config, "coordinators");
        let front = proxy(
            Arc::default(),
            Arc::default(),
            Arc::default(),
            members.clone(),
        )?;
        let (config, _) = config.split_once("[cluster.routes]").context("no routes")?;
        let config = config.replace(&format!("{members:?}"), &format!("[{front:?}]"));
        fs::write(
            worker.config(),
            format!("{config}[cluster.routes]\n{front:?} = {front:?}\n"),
        )?;
        self.cluster.start_server("w1")
    }

    /// Returns the newest term in which a member knows a leader, and that leader.
    pub async fn reign(&self) -> Option<(u64, String)> {
        let mut newest = None;
        for (_, members) in self.clients.values() {
            let request = MembersRequest {
                recount: None,
                forwarded: true,
                brief: true,
            };
            if let Ok(status) = members.clone().status(request).await {
                let status = status.into_inner();
                newest = newest.max(status.leader.map(|id| (status.term, format!("c{id}"))));
            }
        }
        newest
    }

    /// Runs a story, and also returns the leaders of that time in their order.
    ///
    /// # Errors
    /// Those of the story.
    pub async fn with_leaders<T>(
        &self,
        story: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<(T, Vec<String>)> {
        let mut reigns = BTreeMap::new();
        let watch = async {
            loop {
                reigns.extend(self.reign().await);
                sleep(Duration::from_secs(1)).await;
            }
        };
        let seen = tokio::select! {
            seen = story => seen?,
            never = watch => never,
        };
        let mut leaders = Vec::from_iter(reigns.into_values());
        leaders.dedup();
        Ok((seen, leaders))
    }

    /// Returns a number that no earlier call has returned.
    pub(super) fn next_number(&self) -> usize {
        self.submitted.fetch_add(1, Ordering::Relaxed)
    }

    /// Submits a task until it is acknowledged. See [`Self::submit_once`].
    pub async fn submit(&self, gateway: &str, padding: usize) -> Option<String> {
        loop {
            match self.submit_once(gateway, padding).await {
                Ok(task) => return task,
                Err(_) => sleep(RETRY).await,
            }
        }
    }

    /// Submits a task, and returns its id. With `padding` its input has so many more bytes, and the plugin refuses it
    /// once it has all of them. That refusal may be the answer: then there is no id.
    ///
    /// # Errors
    /// When the submission is not acknowledged.
    pub async fn submit_once(
        &self,
        gateway: &str,
        padding: usize,
    ) -> Result<Option<String>, aureole_client::Error> {
        let input = match padding {
            0 => json!({"x": 3}),
            _ => json!({"x": 3, "z": "z".repeat(padding)}),
        };
        let request = TaskRequest {
            plugin: "cubic-c".parse().ok(),
            input,
            ..TaskRequest::default()
        };
        match self.clients[gateway].0.submit(&request).await {
            Ok(task) => Ok(Some(task.id)),
            Err(error)
                if padding > 0
                    && error
                        .problem()
                        .is_some_and(|it| it.code() == "input.invalid") =>
            {
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Waits until a task has its proof, or the plugin has refused its padded input.
    ///
    /// # Errors
    /// When the task is lost, or ends otherwise.
    pub async fn finish(&self, gateway: &str, id: &str) -> anyhow::Result<()> {
        loop {
            match self.clients[gateway]
                .0
                .task(id, Duration::from_secs(5))
                .await
            {
                Ok(task) if task.state.is_final() => {
                    let is_padded = task
                        .error
                        .as_ref()
                        .is_some_and(|it| it.code() == "input.invalid");
                    ensure!(task.state == TaskState::Done || is_padded, "{task:?}");
                    return Ok(());
                }
                Err(error) if error.problem().is_some_and(|it| it.status() < 500) => {
                    return Err(error.into());
                }
                _ => sleep(RETRY).await,
            }
        }
    }

    /// Makes one proof, and returns how long that took.
    ///
    /// # Errors
    /// As [`Self::finish`], and after [`PATIENCE`].
    pub async fn prove(&self, gateway: &str) -> anyhow::Result<Duration> {
        let began = Instant::now();
        let id = timeout(PATIENCE, self.submit(gateway, 0))
            .await
            .ok()
            .flatten()
            .context("no task is accepted")?;
        timeout(PATIENCE, self.finish(gateway, &id))
            .await
            .context("the task does not end")??;
        Ok(began.elapsed())
    }
}
