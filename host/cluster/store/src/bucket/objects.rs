//! The requests that a bucket makes of an object store, and the store's address.

use std::fmt;
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::time::SystemTime;

use async_trait::async_trait;
use aureole_ledger::Digest;
use bytes::Bytes;
use futures::stream::BoxStream;

use super::address::Address;
use super::health::Requests;
use crate::depot::{BlobFile, DepotError};

/// The address of a prefix in S3, or in a store that is compatible with it.
#[derive(Clone, Debug)]
pub struct S3Config {
    /// `s3://BUCKET/PREFIX`.
    pub url: String,
    /// The server, if it is not AWS.
    pub endpoint: Option<String>,
    /// The region. Default: that of the environment.
    pub region: Option<String>,
    /// Default: the environment's `AWS_*` variables, or the role of the pod or machine.
    pub key: Option<AccessKey>,
}

/// Credentials of an object store. The `Debug` form omits the secret.
#[derive(Clone)]
pub struct AccessKey {
    /// The key's id.
    pub id: String,
    /// Its secret.
    pub secret: String,
    /// A file whose content replaces the id when it changes.
    pub id_file: Option<PathBuf>,
    /// A file whose content replaces the secret when it changes.
    pub secret_file: Option<PathBuf>,
}

/// An object, as a listing describes it.
#[derive(Debug)]
pub(super) struct Object {
    /// The last part of its key.
    pub(super) name: String,
    pub(super) bytes: u64,
    /// When it was written last, by the store's clock.
    pub(super) put_at: SystemTime,
}

/// The bytes of an object.
pub(super) type Body = BoxStream<'static, io::Result<Bytes>>;

/// Objects below a prefix. Every request, and every item of a stream, has a timeout.
#[async_trait]
pub(super) trait Objects: Send + Sync + fmt::Debug {
    async fn put(&self, key: &str, bytes: Bytes) -> io::Result<()>;

    /// Writes an object unless it exists. Some stores ignore or lack the condition: there, the last of two
    /// concurrent writers wins.
    async fn create(&self, key: &str, bytes: Bytes) -> io::Result<()>;

    async fn put_in_parts(&self, key: &str, file: &BlobFile) -> io::Result<()>;

    /// Returns the length and the bytes.
    async fn get(&self, key: &str) -> io::Result<Option<(u64, Body)>>;

    async fn get_range(&self, key: &str, range: Range<u64>) -> io::Result<Bytes>;

    async fn head(&self, key: &str) -> io::Result<Option<Object>>;

    fn list(&self, folder: &str) -> BoxStream<'static, io::Result<Object>>;

    async fn delete(&self, key: &str) -> io::Result<()>;

    /// Returns an address for reading, or for storing bytes with this digest.
    async fn sign(&self, key: &str, put: Option<&Digest>) -> io::Result<Address>;

    fn requests(&self) -> &Requests;
}

impl fmt::Debug for AccessKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AccessKey").finish_non_exhaustive()
    }
}

#[cfg(feature = "services")]
pub(super) fn connect(config: &S3Config) -> Result<Box<dyn Objects>, DepotError> {
    match super::s3::S3::new(config) {
        Ok(s3) => Ok(Box::new(s3)),
        Err(detail) => Err(DepotError::Misconfigured { detail }),
    }
}

#[cfg(not(feature = "services"))]
pub(super) fn connect(_: &S3Config) -> Result<Box<dyn Objects>, DepotError> {
    let detail = "depot.s3 is set, but this program was built without the feature `services`";
    Err(DepotError::Misconfigured {
        detail: detail.to_owned(),
    })
}
