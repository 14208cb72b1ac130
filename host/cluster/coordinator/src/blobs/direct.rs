//! The gRPC service that lets workers reach the object store themselves.
//!
//! A shared file is offered only after a check. A proving key needs two workers that made the same bytes. Public
//! parameters must equal this member's own file: a verifier may read the folder that the worker writes them to.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use aureole_ledger::Digest;
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::direct_server::{self, DirectServer};
use aureole_store::{Address, BLOB_BYTES_MAX, Bucket, SharedFile, SharedName};
use tokio::sync::Mutex;
use tonic::{Request, Response, Status};

use super::limits::KEY_MAKERS_MIN;
use super::replicated::Replicated;
use super::service::{digest, status};
use crate::wire;

/// Addresses in the object store, for workers.
#[derive(Clone, Debug)]
pub struct DirectService {
    replicated: Replicated,
    params_dir: PathBuf,
    /// The digests of the files in that folder that were asked for. The files do not change.
    own_params: Arc<Mutex<BTreeMap<SharedName, Digest>>>,
}

// === impl DirectService ===

impl DirectService {
    /// Makes the service. `params_dir` has the public parameters that this member verifies with.
    pub fn server(replicated: Replicated, params_dir: PathBuf) -> DirectServer<Self> {
        DirectServer::new(Self {
            replicated,
            params_dir,
            own_params: Arc::default(),
        })
    }

    fn bucket(&self) -> Result<&Bucket, Status> {
        let bucket = self.replicated.home_bucket();
        bucket.ok_or_else(|| Status::unimplemented("blobs do not go to the object store yet"))
    }

    async fn is_confirmed(&self, file: &SharedFile) -> bool {
        match file.name.is_key() {
            true => file.makers >= KEY_MAKERS_MIN,
            false => self.own_digest(&file.name).await == Some(file.digest),
        }
    }

    async fn own_digest(&self, name: &SharedName) -> Option<Digest> {
        let mut known = self.own_params.lock().await;
        if !known.contains_key(name) {
            let path = self.params_dir.join(name.as_str());
            let source = Box::pin(tokio::fs::File::open(path).await.ok()?);
            let read = self
                .replicated
                .local()
                .receive_stream(source, BLOB_BYTES_MAX);
            known.insert(name.clone(), read.await.ok()?.digest());
        }
        known.get(name).copied()
    }
}

#[tonic::async_trait]
impl direct_server::Direct for DirectService {
    async fn locate(
        &self,
        request: Request<v1::LocateRequest>,
    ) -> Result<Response<v1::Address>, Status> {
        let (request, bucket) = (request.into_inner(), self.bucket()?);
        let digest = digest(&request.digest)?;
        let address = match request.put_bytes {
            Some(bytes) => bucket.address_to_put(&digest, bytes).await,
            None => bucket.address_to_get(&digest).await,
        };
        let address = address.map_err(|error| status(&error))?;
        Ok(Response::new(to_wire(address)))
    }

    async fn shared(
        &self,
        request: Request<v1::SharedRequest>,
    ) -> Result<Response<v1::SharedReply>, Status> {
        let bucket = self.bucket()?;
        let found = bucket.shared(&request.into_inner().prefix).await;
        let mut found = found.map_err(|error| status(&error))?;
        // If there are several files with one name, the one with the most makers is offered.
        found.sort_by_key(|file| file.makers);
        let mut files = BTreeMap::new();
        for file in found {
            if self.is_confirmed(&file).await {
                let address = bucket.address_of_shared(&file).await;
                let offered = v1::SharedFile {
                    name: file.name.as_str().to_owned(),
                    digest: file.digest.as_bytes().to_vec(),
                    bytes: file.bytes,
                    address: Some(to_wire(address.map_err(|error| status(&error))?)),
                };
                files.insert(file.name, offered);
            }
        }
        let files = files.into_values().collect();
        Ok(Response::new(v1::SharedReply { files }))
    }

    async fn share(
        &self,
        request: Request<v1::ShareRequest>,
    ) -> Result<Response<v1::ShareReply>, Status> {
        let (request, bucket) = (request.into_inner(), self.bucket()?);
        let (worker, digest) = (
            wire::worker_id(&request.worker_id)?,
            digest(&request.digest)?,
        );
        let name = SharedName::new(&request.name);
        let name = name.ok_or_else(|| Status::invalid_argument("the name is not a plain one"))?;
        let shared = bucket.share(worker.as_str(), &name, &digest, request.bytes);
        let address = shared.await.map_err(|error| status(&error))?.map(to_wire);
        Ok(Response::new(v1::ShareReply { address }))
    }
}

fn to_wire(Address { url, headers }: Address) -> v1::Address {
    let headers = headers.into_iter().collect();
    v1::Address { url, headers }
}
