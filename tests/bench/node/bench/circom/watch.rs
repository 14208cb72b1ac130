//! The processor time and memory of a command or a node, with all their child processes. Linux only.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::ensure;
use aureole_tests::{Node, descendants, processor_time};

/// A process that ends between two looks loses at most this much of each core.
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// A node that has used no processor for this long has made the masks for its next proof.
const IDLE: Duration = Duration::from_millis(300);

/// What a command has used.
pub(super) struct Used {
    pub(super) seconds: f64,
    /// The most that its processes held at one time.
    pub(super) peak_mib: u64,
}

/// A node's processor seconds for one task.
#[derive(Clone, Copy)]
pub(super) struct NodeTime {
    /// Its sandboxes.
    pub(super) witness: f64,
    /// Everything else: the API, the ledger, the check, the proof and its verification.
    pub(super) proof: f64,
}

impl NodeTime {
    pub(super) fn least(self, other: Self) -> Self {
        Self {
            witness: self.witness.min(other.witness),
            proof: self.proof.min(other.proof),
        }
    }
}

pub(super) fn command(command: &mut Command) -> anyhow::Result<Used> {
    let mut child = command.stdout(Stdio::null()).spawn()?;
    let mut times = BTreeMap::new();
    let mut peak_mib = 0;
    let status = loop {
        let children = descendants(child.id())?
            .into_iter()
            .map(|process| process.id);
        let processes = Vec::from_iter(children.chain([child.id()]));
        times.extend(
            processes
                .iter()
                .filter_map(|&id| Some((id, processor_time(id).ok()?))),
        );
        peak_mib = peak_mib.max(processes.iter().map(|&id| memory_mib(id, "VmRSS:")).sum());
        match child.try_wait()? {
            Some(status) => break status,
            None => std::thread::sleep(LOOK_EVERY),
        }
    };
    ensure!(status.success(), "{command:?} ended with {status}");
    Ok(Used {
        seconds: times.values().sum::<Duration>().as_secs_f64(),
        peak_mib,
    })
}

/// The mean of so many tasks, with the work that the node does between them.
pub(super) fn node(
    node: &Node,
    tasks: u32,
    task: impl Fn() -> anyhow::Result<()>,
) -> anyhow::Result<NodeTime> {
    let before = once_idle(node)?;
    (0..tasks).try_for_each(|_| task())?;
    let mut time = NodeTime {
        witness: 0.0,
        proof: 0.0,
    };
    for (process, after) in once_idle(node)? {
        let used = after - before.get(&process).copied().unwrap_or_default();
        let part = if process.1.contains("child sandbox") {
            &mut time.witness
        } else {
            &mut time.proof
        };
        *part += used.as_secs_f64() / f64::from(tasks);
    }
    Ok(time)
}

/// The time of each process, by its id and command.
fn once_idle(node: &Node) -> anyhow::Result<BTreeMap<(u32, String), Duration>> {
    let mut last_total = Duration::ZERO;
    loop {
        let children = node
            .children()?
            .into_iter()
            .map(|process| (process.id, process.command));
        let processes = children.chain([(node.id(), String::new())]);
        let times = BTreeMap::from_iter(processes.filter_map(|process| {
            let time = processor_time(process.0).ok()?;
            Some((process, time))
        }));
        let total: Duration = times.values().sum();
        if total <= last_total + LOOK_EVERY {
            return Ok(times);
        }
        last_total = total;
        std::thread::sleep(IDLE);
    }
}

pub(super) fn prover_peak_mib(node: &Node) -> anyhow::Result<u64> {
    let provers = node
        .children()?
        .into_iter()
        .filter(|process| process.is_prover());
    Ok(provers
        .map(|process| memory_mib(process.id, "VmHWM:"))
        .max()
        .unwrap_or(0))
}

/// Zero for a process that has ended.
fn memory_mib(process: u32, field: &str) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    let kib = status
        .split(field)
        .nth(1)
        .and_then(|rest| rest.split_whitespace().next()?.parse::<u64>().ok());
    kib.unwrap_or(0) >> 10
}
