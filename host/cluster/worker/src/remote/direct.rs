//! Moves large blobs and shared files between this worker and the object store, by addresses from a coordinator.
//!
//! Nothing depends on it. After a failure a blob goes through the coordinators, and a shared file is made here.

use std::error::Error as StdError;
use std::path::Path;

use aureole_channels::Channel;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::direct_client::DirectClient;
use aureole_store::{Address, BLOB_BYTES_MAX, BlobFile, Digest, Incoming, SharedName};
use tokio::time::timeout;
use tonic::{Code, Status};

use super::RemoteBlobs;
use crate::limits::BLOB_SILENCE_MAX;
use crate::{FileGroup, SharedFiles};

/// Why a transfer failed. It is only logged.
type Failure = Box<dyn StdError + Send + Sync>;

/// A shared file that a coordinator has checked.
#[derive(Debug)]
struct OfferedFile {
    name: SharedName,
    bytes: u64,
    digest: Digest,
    address: Address,
}

/// Logs a failure, unless the cluster only has no direct transfers.
fn noted<T>(what: &str, result: Result<T, Failure>) -> Option<T> {
    let is_off = |status: &Status| status.code() == Code::Unimplemented;
    let result = result.inspect_err(|error| {
        if !error.downcast_ref().is_some_and(is_off) {
            let error: &(dyn StdError + 'static) = &**error;
            tracing::warn!(error, "could not {what}; going on without");
        }
    });
    result.ok()
}

// === impl RemoteBlobs ===

impl RemoteBlobs {
    pub(super) async fn get_directly(&self, digest: &Digest, max: u64) -> Option<Incoming> {
        let _permit = self.inner.transfers.acquire().await;
        let got = async {
            let address = self.locate(digest, None).await?;
            let depot = self.inner.cache.depot();
            Ok(address.download(depot, digest, max).await?)
        };
        noted("read a blob directly from the object store", got.await)
    }

    /// Returns whether the store has the blob now.
    pub(super) async fn put_directly(&self, digest: &Digest, file: &BlobFile) -> bool {
        let _permit = self.inner.transfers.acquire().await;
        let put = async {
            let address = self.locate(digest, Some(file.bytes())).await?;
            Ok(address.upload(file).await?)
        };
        noted("put a blob directly into the object store", put.await).is_some()
    }

    /// The shared files whose names begin with `prefix`.
    async fn offered(&self, prefix: &str) -> Result<Vec<OfferedFile>, Failure> {
        let request = v1::SharedRequest {
            prefix: prefix.to_owned(),
        };
        let reply = self.ask(
            request,
            |mut client, it| async move { client.shared(it).await },
        );
        let files = reply.await?.files.into_iter().filter_map(|file| {
            Some(OfferedFile {
                name: SharedName::new(&file.name).filter(|_| file.name.starts_with(prefix))?,
                bytes: file.bytes,
                digest: Digest::from_slice(&file.digest)?,
                address: from_wire(file.address?),
            })
        });
        Ok(files.collect())
    }

    /// Fetches a shared file, and checks its digest.
    async fn fetch_shared(&self, file: &OfferedFile) -> Result<BlobFile, Failure> {
        let depot = self.inner.cache.depot();
        let _permit = self.inner.transfers.acquire().await;
        let fetched = file.address.download(depot, &file.digest, file.bytes);
        Ok(fetched.await?.file())
    }

    /// Says that this worker has made a file, and stores it if the store lacks it.
    async fn share(&self, worker: &str, folder: &Path, name: &SharedName) -> Result<(), Failure> {
        let source = Box::pin(tokio::fs::File::open(folder.join(name.as_str())).await?);
        let depot = self.inner.cache.depot();
        let copy = depot.receive_stream(source, BLOB_BYTES_MAX).await?;
        let request = v1::ShareRequest {
            worker_id: worker.to_owned(),
            name: name.as_str().to_owned(),
            digest: copy.digest().as_bytes().to_vec(),
            bytes: copy.file().bytes(),
        };
        let reply = self.ask(
            request,
            |mut client, it| async move { client.share(it).await },
        );
        if let Some(address) = reply.await?.address {
            let _permit = self.inner.transfers.acquire().await;
            from_wire(address).upload(&copy.file()).await?;
        }
        Ok(())
    }

    async fn locate(&self, digest: &Digest, put_bytes: Option<u64>) -> Result<Address, Failure> {
        let digest = digest.as_bytes().to_vec();
        let request = v1::LocateRequest { digest, put_bytes };
        let reply = self.ask(
            request,
            |mut client, it| async move { client.locate(it).await },
        );
        Ok(from_wire(reply.await?))
    }

    /// Calls the preferred coordinator, which is the leader, once.
    async fn ask<R, T, F>(
        &self,
        request: R,
        call: impl FnOnce(DirectClient<Channel>, R) -> F,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<tonic::Response<T>, Status>>,
    {
        let store = self.inner.in_order().into_iter().next();
        let client = store.ok_or("no coordinator is known")?.direct();
        let reply = timeout(BLOB_SILENCE_MAX, call(client, request)).await??;
        Ok(reply.into_inner())
    }
}

#[async_trait::async_trait]
impl SharedFiles for RemoteBlobs {
    async fn fetch(&self, group: &FileGroup) {
        let fetched = async {
            let (here, files) = (group.here(), self.offered(&group.prefix).await?);
            for file in files {
                if here.contains(&file.name) {
                    continue;
                }
                group
                    .add(&file.name, file.bytes, self.fetch_shared(&file))
                    .await?;
                let name = file.name.as_str();
                tracing::info!(name, bytes = file.bytes, "fetched a shared file");
            }
            Ok(())
        };
        noted("fetch shared keys", fetched.await);
    }

    async fn offer(&self, worker: &str, group: &FileGroup) -> bool {
        let offered = async {
            let there = self.offered(&group.prefix).await?;
            for name in group.here() {
                if there.iter().all(|file| file.name != name) {
                    self.share(worker, &group.folder, &name).await?;
                    tracing::info!(name = name.as_str(), "shared a file");
                }
            }
            Ok(())
        };
        noted("share keys", offered.await).is_some()
    }
}

fn from_wire(v1::Address { url, headers }: v1::Address) -> Address {
    let headers = headers.into_iter().collect();
    Address { url, headers }
}
