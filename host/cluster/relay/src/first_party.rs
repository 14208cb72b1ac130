//! The first-party plugins that a new node has not prepared yet. A request for one moves it to the
//! front, and waits for it.

use std::time::{Duration, UNIX_EPOCH};

use aureole_api::rest::{self, PluginRef};
use aureole_api::{Problem, codes};
use aureole_ledger::Digest;
use tokio::sync::watch;

/// How long a request waits. Clients give up on a silent node after half a minute.
const REQUEST_WAIT: Duration = Duration::from_secs(25);

/// A first-party plugin's name and bytes.
pub type Component = (&'static str, &'static [u8]);

/// The unprepared plugins, in the order of preparation; clones share them.
#[derive(Clone, Debug, Default)]
pub struct Pending(watch::Sender<Vec<Entry>>);

#[derive(Debug)]
struct Entry {
    name: &'static str,
    bytes: &'static [u8],
    is_wanted: bool,
    /// Whether the list of all plugins was requested.
    is_listed: bool,
    /// Whether it is prepared only if it is wanted or listed.
    on_demand: bool,
}

impl Entry {
    fn component(&self) -> Component {
        (self.name, self.bytes)
    }

    fn is_due(&self) -> bool {
        self.is_wanted || self.is_listed || !self.on_demand
    }
}

// === impl Pending ===

impl Pending {
    /// Sets the plugins that are prepared without a request.
    pub fn fill(&self, plugins: impl Iterator<Item = Component>) {
        let entry = |(name, bytes)| Entry {
            name,
            bytes,
            is_wanted: false,
            is_listed: false,
            on_demand: false,
        };
        self.0.send_replace(plugins.map(entry).collect());
    }

    /// Adds plugins that are prepared only when a request names or lists them.
    pub fn add_on_demand(&self, plugins: impl Iterator<Item = Component>) {
        let entry = |(name, bytes)| Entry {
            name,
            bytes,
            is_wanted: false,
            is_listed: false,
            on_demand: true,
        };
        self.0.send_modify(|all| all.extend(plugins.map(entry)));
    }

    /// Returns the plugin to prepare next.
    fn next(&self) -> Option<Component> {
        self.0
            .borrow()
            .iter()
            .find(|entry| entry.is_due())
            .map(Entry::component)
    }

    /// Waits for a plugin to prepare. Returns `None` when all are prepared.
    pub async fn next_due(&self) -> Option<Component> {
        self.until(|all| all.is_empty() || all.iter().any(Entry::is_due))
            .await;
        self.next()
    }

    /// Waits until only plugins on demand are left.
    pub async fn settled(self) {
        self.until(|all| all.iter().all(|entry| entry.on_demand))
            .await;
    }

    async fn until(&self, holds: impl Fn(&[Entry]) -> bool) {
        // It fails only without a sender, and `self` is one.
        let _ = self.0.subscribe().wait_for(|all| holds(all)).await;
    }

    /// Has the plugins on demand prepared too, after the others. Returns all that are pending.
    pub(crate) fn want_all(&self) -> Vec<Component> {
        self.0
            .send_modify(|all| all.iter_mut().for_each(|entry| entry.is_listed = true));
        self.0.borrow().iter().map(Entry::component).collect()
    }

    /// Counts the plugins that are prepared without a request.
    pub fn count_at_start(&self) -> usize {
        self.0
            .borrow()
            .iter()
            .filter(|entry| !entry.on_demand)
            .count()
    }

    /// Notes that a plugin is ready or was refused, and lets its requests go on.
    pub fn finish(&self, name: &str) {
        self.0
            .send_modify(|all| all.retain(|entry| entry.name != name));
    }

    pub(crate) fn count(&self) -> usize {
        self.0.borrow().len()
    }

    /// Waits until a plugin is not pending. Without a plugin's name, waits for all that are due.
    ///
    /// # Errors
    /// `node.starting`, if that takes too long.
    pub(crate) async fn wait(&self, plugin: Option<&PluginRef>) -> Result<(), Problem> {
        self.wait_up_to(plugin, REQUEST_WAIT).await
    }

    async fn wait_up_to(&self, plugin: Option<&PluginRef>, limit: Duration) -> Result<(), Problem> {
        let name = match plugin {
            Some(PluginRef::Name { name, .. }) => Some(name.as_str()),
            Some(PluginRef::Digest(_)) | None => None,
        };
        self.0.send_modify(|all| {
            for entry in all.iter_mut() {
                entry.is_wanted |= Some(entry.name) == name;
            }
            // The sort is stable, so wanted plugins stay in the order of their first requests.
            all.sort_by_key(|entry| !entry.is_wanted);
        });
        let is_awaited = |entry: &Entry| name.map_or(entry.is_due(), |name| name == entry.name);
        let done = self.until(|all| !all.iter().any(is_awaited));
        if tokio::time::timeout(limit, done).await.is_ok() {
            return Ok(());
        }
        let detail = format!(
            "this new node is still preparing {}; send the request again",
            name.map_or("its plugins".into(), |name| format!("the plugin `{name}`"))
        );
        Err(Problem::new(codes::node::STARTING, detail).retry_after(1))
    }
}

/// Adds first-party plugins to a list, as being inspected.
pub(crate) fn list_unprepared(list: &mut rest::PluginList, unprepared: &[Component]) {
    let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() * 1000;
    for &(name, component) in unprepared {
        let digest = Digest::of(component).to_string();
        if let Some(uploaded) = list.plugins.iter_mut().find(|it| it.digest == digest) {
            uploaded.name = Some(name.to_owned());
            continue;
        }
        list.plugins.push(rest::Plugin {
            digest,
            bytes: component.len() as u64,
            state: rest::PluginState::Inspecting,
            registered_at: rest::Timestamp::from_millis(now),
            name: Some(name.to_owned()),
            task: None,
            signer: None,
            version: None,
            summary: None,
            backend: None,
            field: None,
            params_schema: None,
            input_schema: None,
            default_params: None,
            default_circuit: None,
            public_inputs: Vec::new(),
            lints: Vec::new(),
            problem: None,
            sharing: None,
        });
    }
    list.plugins.sort_by(|a, b| a.name.cmp(&b.name));
}

#[cfg(test)]
mod tests {
    //! The order of preparation, and what requests wait for.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use futures::FutureExt as _;

    use super::*;

    fn empty(name: &'static str) -> Component {
        (name, &[])
    }

    fn three() -> Pending {
        let pending = Pending::default();
        pending.fill(["merkle", "preimage", "range"].map(empty).into_iter());
        pending
    }

    #[tokio::test]
    async fn a_wanted_plugin_is_prepared_first_and_its_request_waits_for_no_other() {
        let (pending, range) = (three(), "range".parse().unwrap());
        let mut request = Box::pin(pending.wait(Some(&range)));
        let mut list = Box::pin(pending.wait(None));
        assert!(request.as_mut().now_or_never().is_none());
        assert_eq!(pending.next(), Some(empty("range")));
        pending.finish("range");
        request.await.unwrap();
        assert_eq!(pending.next(), Some(empty("merkle")));
        assert!(list.as_mut().now_or_never().is_none());
        let other = "other".parse().unwrap();
        pending.wait(Some(&other)).now_or_never().unwrap().unwrap();
    }

    #[tokio::test]
    async fn a_request_that_waited_too_long_is_told_to_come_again() {
        let merkle = "merkle".parse().unwrap();
        let problem = three()
            .wait_up_to(Some(&merkle), Duration::ZERO)
            .await
            .unwrap_err();
        assert!(problem.is(codes::node::STARTING), "{problem}");
        assert_eq!(problem.retry_seconds(), Some(1));
    }
}
