//! This process's own certificates: it takes new files while it runs.

use std::sync::Arc;
use std::time::Duration;

use crate::tls::{ApiCertificate, Reloader};

/// How often the files are read. They have a few kilobytes.
const LOOK_EVERY: Duration = Duration::from_secs(2);

/// The certificates that this process shows.
#[derive(Debug, Default)]
pub(crate) struct OwnCertificates {
    reloaders: Vec<Reloader>,
}

// === impl OwnCertificates ===

impl OwnCertificates {
    pub(crate) fn new(api: Option<Arc<ApiCertificate>>) -> Self {
        let of_api = api.map(|api| Reloader::new(api.files().to_vec(), move || api.reload()));
        let reloaders = of_api.into_iter().collect();
        Self { reloaders }
    }

    /// Takes new files, for as long as it is polled.
    pub(crate) async fn reload(self: Arc<Self>) {
        while !self.reloaders.is_empty() {
            tokio::time::sleep(LOOK_EVERY).await;
            let this = Arc::clone(&self);
            let look = move || this.reloaders.iter().for_each(Reloader::look);
            // It fails only when the process stops.
            let _looked = tokio::task::spawn_blocking(look).await;
        }
    }
}
