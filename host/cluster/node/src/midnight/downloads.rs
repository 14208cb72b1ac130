//! Downloads missing files in the background: a gateway its built-in circuits, and the leader the parameters.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use aureole_verbs::Availability;
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{BuiltIn, Mirror, RELEASE};
use aureole_config::Config;

/// How long a failed download is not tried again, so that requests cannot flood the mirror.
const RETRY_PAUSE: Duration = Duration::from_secs(10);

/// The sizes of the built-in circuits. They are downloaded together, and serve all smaller circuits.
#[cfg(feature = "midnight")]
const K_BUILT_IN: std::ops::RangeInclusive<u32> = 13..=15;

/// Any caller can claim a size, so this bounds what callers can have downloaded: 768 MiB in all.
#[cfg(feature = "midnight")]
const K_MAX: u32 = 21;

/// One process's downloads. Requests for the same file share one, and it goes on if they hang up.
#[derive(Debug)]
pub(crate) struct Downloads {
    /// `None` unless the operator allows downloads.
    mirror: Option<Mirror>,
    pub(crate) folder: PathBuf,
    /// The latest download of each file, which gives the time of its end.
    latest: Mutex<BTreeMap<String, Shared<BoxFuture<'static, Instant>>>>,
}

impl Downloads {
    pub(crate) fn new(config: &Config, folder: PathBuf) -> Self {
        let mirror = || {
            config
                .midnight
                .mirror
                .clone()
                .map_or_else(Mirror::from_env, |given| Mirror(given.0))
        };
        Self {
            mirror: (config.midnight.fetch == Some(true)).then(mirror),
            folder,
            latest: Mutex::default(),
        }
    }

    /// Starts to download a circuit if it is missing. An installed one is never replaced.
    pub(crate) fn circuit(&self, circuit: BuiltIn) -> Availability {
        let is_present = || circuit.is_in(&self.folder);
        self.want(circuit.name, is_present, move |mirror, folder| async move {
            let fetched = circuit.fetch(&mirror, RELEASE, &folder).await;
            log(
                &mirror,
                circuit.name,
                fetched.and_then(|files| files.install(&folder)),
            );
        })
    }

    /// Starts to download the parameters for 2^k rows if they are missing.
    #[cfg(feature = "midnight")]
    pub(crate) fn params(&self, k: u32) -> Availability {
        let largest = |folder: &std::path::Path| {
            let dir = aureole_prover::midnight::ParamsDir::within(folder);
            dir.list().last().map(|file| file.k)
        };
        let is_present = || largest(&self.folder) >= Some(k);
        let sizes = match k {
            _ if k <= *K_BUILT_IN.end() => K_BUILT_IN,
            _ if k <= K_MAX || is_present() => k..=k,
            _ => return Availability::Missing,
        };
        self.want(
            &sizes.end().to_string(),
            is_present,
            move |mirror, folder| async move {
                for k in sizes {
                    if largest(&folder) < Some(k) {
                        let fetched = mirror.fetch_params(&folder, k, |_, _| {}).await;
                        log(&mirror, &format!("the parameters for 2^{k} rows"), fetched);
                    }
                }
            },
        )
    }

    fn want<F: Future<Output = ()> + Send + 'static>(
        &self,
        name: &str,
        is_present: impl FnOnce() -> bool,
        download: impl FnOnce(Mirror, PathBuf) -> F,
    ) -> Availability {
        let mut latest = self.latest.lock();
        // Read before the folder, or a download that ends in between would look like a failure.
        let ended = latest.get(name).map(|it| it.peek().copied());
        match (&self.mirror, ended) {
            _ if is_present() => Availability::Present,
            (None, _) => Availability::Missing,
            (_, Some(None)) => Availability::Coming,
            (_, Some(Some(at))) if at.elapsed() < RETRY_PAUSE => Availability::Missing,
            (Some(mirror), _) => {
                let download = download(mirror.clone(), self.folder.clone());
                let download = download.map(|()| Instant::now()).boxed().shared();
                tokio::spawn(download.clone());
                latest.insert(name.to_owned(), download);
                Availability::Coming
            }
        }
    }
}

fn log(mirror: &Mirror, what: &str, result: std::io::Result<()>) {
    match result {
        Ok(()) => tracing::info!(?mirror, "downloaded {what} for Midnight"),
        Err(error) => {
            tracing::warn!(?mirror, %error, "cannot download {what} for Midnight; check the mirror")
        }
    }
}
