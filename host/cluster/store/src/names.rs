//! The last known addresses of the host names that this process calls, so that no call waits for a slow name server.
//!
//! A look-up has a thread of its own, and outlives the call that started it. Each name has at most one at a time.
//! Only names from the configuration and of the cluster's members come here, never a tenant's.

use std::collections::BTreeMap;
use std::net::{IpAddr, ToSocketAddrs as _};
use std::time::{Duration, Instant};
use std::{io, thread};

use parking_lot::Mutex;
use tokio::sync::watch;

use crate::limits::{LOOKUP_QUICK, LOOKUP_SLOW, LOOKUP_SLOW_SHOWN, NAMES_MAX};

static NAMES: Mutex<BTreeMap<String, HostName>> = Mutex::new(BTreeMap::new());

/// A host name's addresses. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct HostName(watch::Sender<LookupState>);

#[derive(Debug, Default)]
struct LookupState {
    /// The result of the last look-up that succeeded.
    addresses: Vec<IpAddr>,
    /// The error of the last one that failed.
    error: String,
    is_running: bool,
    /// When the last look-up ended and how long it took, if it was slow.
    slow: Option<(Instant, Duration)>,
}

impl HostName {
    /// Starts a look-up in the background, unless one is running.
    pub fn look_up(host: &str) -> Self {
        let mut names = NAMES.lock();
        if names.len() >= NAMES_MAX && !names.contains_key(host) {
            names.pop_first();
        }
        let name = names.entry(host.to_owned()).or_default();
        name.refresh(host, |host| {
            Ok((host, 0).to_socket_addrs()?.map(|it| it.ip()).collect())
        });
        name.clone()
    }

    /// Returns the time of the slowest recent look-up, if any was slow.
    pub fn slow_lookup() -> Option<Duration> {
        let names = NAMES.lock();
        let slow = names.values().filter_map(|name| name.0.borrow().slow);
        let recent = slow.filter(|(ended, _)| ended.elapsed() < LOOKUP_SLOW_SHOWN);
        recent.map(|(_, took)| took).max()
    }

    /// Returns the look-up's result if it comes at once, or else the last known addresses. Waits only for a new name.
    ///
    /// # Errors
    /// No look-up of this name has succeeded.
    pub async fn addresses(&self) -> io::Result<Vec<IpAddr>> {
        let known = self.0.borrow().addresses.clone();
        if known.is_empty() {
            return self.fresh_addresses().await;
        }
        let fresh = tokio::time::timeout(LOOKUP_QUICK, self.fresh_addresses()).await;
        fresh.unwrap_or(Ok(known))
    }

    /// Waits for the running look-up. If it fails, the last known addresses stay.
    ///
    /// # Errors
    /// As [`Self::addresses`].
    pub async fn fresh_addresses(&self) -> io::Result<Vec<IpAddr>> {
        let mut state = self.0.subscribe();
        let state = state.wait_for(|state| !state.is_running).await;
        let state = state.map_err(io::Error::other)?;
        match state.addresses.is_empty() {
            true => Err(io::Error::other(state.error.clone())),
            false => Ok(state.addresses.clone()),
        }
    }

    fn refresh(
        &self,
        host: &str,
        ask: impl FnOnce(&str) -> io::Result<Vec<IpAddr>> + Send + 'static,
    ) {
        if !self
            .0
            .send_if_modified(|state| !std::mem::replace(&mut state.is_running, true))
        {
            return;
        }
        let (name, asked, began) = (self.clone(), host.to_owned(), Instant::now());
        let thread = thread::Builder::new().name("look-up".to_owned());
        if let Err(error) = thread.spawn(move || name.finish(&asked, began, ask(&asked))) {
            self.finish(host, began, Err(error));
        }
    }

    fn finish(&self, host: &str, began: Instant, found: io::Result<Vec<IpAddr>>) {
        let took = began.elapsed();
        let slow = (took >= LOOKUP_SLOW).then(|| (Instant::now(), took));
        if slow.is_some() && self.0.borrow().slow.is_none() {
            tracing::warn!(
                host,
                ?took,
                "looking up a name is slow: check this machine's name servers"
            );
        }
        self.0.send_modify(|state| {
            (state.is_running, state.slow) = (false, slow);
            match found {
                Ok(addresses) => state.addresses = addresses,
                Err(error) => state.error = format!("{host}: {error}"),
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_last_known_address_serves_until_a_look_up_brings_another() -> anyhow::Result<()> {
        let [old, new] = [1, 2].map(|host| IpAddr::from([127, 0, 0, host]));
        let (name, fail) = (HostName::default(), |_: &str| Err(io::Error::other("down")));
        name.refresh("a", fail);
        assert!(
            name.addresses()
                .await
                .is_err_and(|it| it.to_string() == "a: down")
        );
        name.refresh("a", move |_| Ok(vec![old]));
        assert_eq!(name.addresses().await?, [old]);
        name.refresh("a", fail);
        assert_eq!(name.fresh_addresses().await?, [old]);

        let (answer, answered) = std::sync::mpsc::channel();
        name.refresh("a", move |_| answered.recv().map_err(io::Error::other));
        // A second look-up does not start while the first hangs.
        name.refresh("a", move |_| Ok(vec![new]));
        assert_eq!(name.addresses().await?, [old]);
        answer.send(vec![new])?;
        assert_eq!(name.fresh_addresses().await?, [new]);
        Ok(())
    }
}
