//! A neighbour: another user of the node, whose proofs must succeed during every attack.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
};

use anyhow::{Context as _, bail, ensure};
use aureole_tests::{Node, Options, http, plugin};
use serde_json::Value;

/// Proves in a loop until told to stop.
pub(crate) struct Neighbour {
    stop: Arc<AtomicBool>,
    proofs: Option<JoinHandle<anyhow::Result<u32>>>,
}

/// A node with two slots and the neighbour's plugin.
pub(crate) async fn node() -> anyhow::Result<Node> {
    let node = Node::start_with(Options {
        config: "[worker]\nslots = 2\n[limits]\nplugin_cpu_ms = 15000\n".to_owned(),
        ..Options::default()
    })?;
    node.upload(plugin("preimage")?).await?;
    Ok(node)
}

/// The node is the one that was started, is ready, and nothing in it has panicked.
pub(crate) fn is_unharmed(node: &Node) -> anyhow::Result<()> {
    let ready = http::get(node.url(), "/health/ready")?;
    ensure!(ready.status == 200, "the node is not ready: {ready:?}");
    let log = node.log()?;
    ensure!(!log.contains("panicked"), "something panicked: {log}");
    ensure!(!log.contains('\u{1b}'), "the log has escape sequences");
    Ok(())
}

/// Submits an input, and returns the status with the finished task or with its problem.
///
/// A request waits 45 s at the most. On a busy machine, a plugin takes longer to use up its processor time.
pub(crate) fn ended(url: &str, plugin: &str, input: &str) -> anyhow::Result<(u16, Value)> {
    let answer = http::post_json(url, &format!("/api/v1/tasks/{plugin}?wait=50s"), input)?;
    let task = answer.json()?;
    if answer.status != 202 {
        return Ok((answer.status, task));
    }
    let id = task["id"].as_str().context("the task has no id")?;
    for _ in 0..8 {
        let task = http::get(url, &format!("/api/v1/tasks/{id}?wait=50s"))?.json()?;
        if let Some(status) = task["error"]["status"].as_u64() {
            return Ok((status.try_into()?, task["error"].clone()));
        }
        if task["state"] == "done" {
            return Ok((200, task));
        }
    }
    bail!("task {id} did not end")
}

// === impl Neighbour ===

impl Neighbour {
    pub(crate) fn of(node: &Node) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let (told, url) = (Arc::clone(&stop), node.url().to_owned());
        let proofs = thread::spawn(move || {
            let mut proofs = 0;
            while proofs == 0 || !told.load(Ordering::Relaxed) {
                let input = aureole_tests::preimage_input(proofs.into()).to_string();
                let (status, task) = ended(&url, "preimage", &input)?;
                if status != 200 || task["state"] != "done" {
                    bail!("the neighbour's proof {proofs}: {status} {task}");
                }
                proofs += 1;
            }
            Ok(proofs)
        });
        Self {
            stop,
            proofs: Some(proofs),
        }
    }

    /// How many proofs were made; all of them were good.
    pub(crate) fn done(mut self) -> anyhow::Result<u32> {
        self.stop.store(true, Ordering::Relaxed);
        let proofs = self.proofs.take().context("it is done once")?;
        match proofs.join() {
            Ok(proofs) => proofs,
            Err(_) => bail!("the neighbour's thread panicked"),
        }
    }
}

impl Drop for Neighbour {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}
