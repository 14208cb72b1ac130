//! The object store of a cluster under test.

use std::collections::BTreeMap;
use std::fs;
use std::net::Ipv4Addr;
use std::sync::Arc;

use anyhow::Context as _;
use aureole_servers::Minio;
use aureole_worker::{RemoteBlobs, RemoteConfig};
use tonic::transport::Endpoint;

use super::{Cluster, Layout, Server};
use crate::net::{Net, US};
use crate::wait::eventually;

/// Where a cluster keeps its blobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Store {
    /// On the coordinators' disks.
    Disks,
    /// In a MinIO of its own, which no cut of the network reaches.
    Minio,
}

impl Store {
    /// MinIO if `AUREOLE_TEST_STORE` is `minio`.
    pub(super) fn from_environment() -> Self {
        match std::env::var("AUREOLE_TEST_STORE").as_deref() {
            Ok("minio") => Self::Minio,
            _ => Self::Disks,
        }
    }
}

/// Starts the layout's store, and adds it to the coordinators' configurations.
pub(super) fn start(
    layout: &Layout,
    net: Option<&Net>,
    servers: &BTreeMap<String, Server>,
) -> anyhow::Result<Option<Minio>> {
    // A released program does not know the section.
    if layout.store == Store::Disks || layout.program.is_some() {
        return Ok(None);
    }
    let minio = Minio::start_on(net.map_or(Ipv4Addr::LOCALHOST, |net| net.address(US)))?;
    for server in servers.values().filter(|server| server.internal.is_some()) {
        let config = fs::read_to_string(server.config())?;
        fs::write(
            server.config(),
            config + &minio.section("cluster") + "direct = true\n",
        )?;
    }
    Ok(Some(minio))
}

impl Cluster {
    /// Its object store.
    ///
    /// # Errors
    /// When it was started without.
    pub fn minio(&self) -> anyhow::Result<&Minio> {
        let minio = self.minio.as_ref();
        minio.context("this cluster was started without an object store")
    }

    /// A worker's client for the blobs of one coordinator, with an empty cache.
    ///
    /// # Errors
    /// When there is no such coordinator.
    pub async fn blobs_at(&self, name: &str) -> anyhow::Result<RemoteBlobs> {
        let address = self.server(name)?.internal.clone();
        let address = address.context("not a coordinator")?;
        let endpoint = Endpoint::from_shared(format!("https://{address}"))?;
        let channel = endpoint.tls_config(self.tls_of("w1")?)?.connect_lazy();
        let cache = tempfile::tempdir_in(self.folder())?.keep();
        let connect = Arc::new(move |_: &str| Ok(channel.clone()));
        Ok(RemoteBlobs::open(RemoteConfig::new(cache, vec![address]), connect).await?)
    }

    /// Waits until every coordinator puts new blobs into the object store, if there is one.
    pub(super) async fn uses_its_store(&self) -> anyhow::Result<()> {
        for name in self.coordinators().iter().filter(|_| self.minio.is_some()) {
            let record = self.server(name)?.data_dir().join("blobs.moved");
            let has_moved = || async { Ok(record.exists().then_some(())) };
            eventually("blobs to go to the object store", has_moved).await?;
        }
        Ok(())
    }
}
