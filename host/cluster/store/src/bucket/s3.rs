//! The client of S3, with timeouts, and with errors that may be logged.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::fmt;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::Digest;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _};
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, AwsCredential};
use object_store::path::Path;
use object_store::signer::{HeaderName, Method, SignedUrlOptions, Signer as _};
use object_store::{
    BackoffConfig, ClientConfigKey, MultipartUpload, ObjectMeta, ObjectStore as _,
    ObjectStoreExt as _, PutMode, RetryConfig, StaticCredentialProvider,
};
use tokio_rustls::rustls::crypto::ring;

use super::address::Address;
use super::objects::{Body, Object, Objects, S3Config};
use crate::depot::BlobFile;
use crate::limits::{
    ADDRESS_VALID_FOR, S3_ERROR_CHARS_MAX, S3_PART_BYTES, S3_PARTS_AT_ONCE, S3_PATIENCE,
    S3_RETRIES, S3_SLOW_PATIENCE, S3_TRANSFER_TIMEOUT,
};

/// The header with the digest that the store compares an upload with.
const CHECKSUM: &str = "x-amz-checksum-sha256";

/// A prefix of a bucket.
pub(super) struct S3 {
    store: AmazonS3,
    prefix: Path,
}

// === impl S3 ===

impl S3 {
    pub(super) fn new(config: &S3Config) -> Result<Self, String> {
        let (bucket, prefix) = split(&config.url).ok_or(
            "depot.s3.url must be s3://BUCKET/PREFIX, of letters, digits, `-`, `_`, `.` and `/`",
        )?;
        // reqwest takes the process's provider. An error means that one is installed already.
        let _ = ring::default_provider().install_default();
        let mut builder = AmazonS3Builder::from_env()
            .with_bucket_name(bucket)
            .with_config(
                AmazonS3ConfigKey::Client(ClientConfigKey::Timeout),
                S3_TRANSFER_TIMEOUT,
            )
            // Not every store has bulk deletion, and blobs are removed one by one.
            .with_disable_bulk_delete(true)
            .with_retry(RetryConfig {
                backoff: BackoffConfig::default(),
                max_retries: S3_RETRIES,
                retry_timeout: S3_PATIENCE,
            });
        if let Some(endpoint) = &config.endpoint {
            builder = builder
                .with_config(AmazonS3ConfigKey::S3Endpoint, endpoint)
                .with_allow_http(endpoint.starts_with("http://"));
        }
        if let Some(region) = &config.region {
            builder = builder.with_region(region);
        }
        if let Some(key) = &config.key {
            let key = StaticCredentialProvider::new(AwsCredential {
                key_id: key.id.clone(),
                secret_key: key.secret.clone(),
                token: None,
            });
            builder = builder.with_credentials(Arc::new(key));
        }
        let store = builder.build();
        let store = store.map_err(|error| format!("depot.s3: {}", describe(&error)))?;
        Ok(Self { store, prefix })
    }

    fn path(&self, key: &str) -> Path {
        Path::from(format!("{}/{key}", self.prefix))
    }
}

impl fmt::Debug for S3 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("S3").finish_non_exhaustive()
    }
}

#[async_trait]
impl Objects for S3 {
    async fn put(&self, key: &str, bytes: Bytes) -> io::Result<()> {
        let path = self.path(key);
        let put = self.store.put(&path, bytes.into());
        within(S3_PATIENCE, put).await.map(drop)
    }

    async fn create(&self, key: &str, bytes: Bytes) -> io::Result<()> {
        let (path, mode) = (self.path(key), PutMode::Create.into());
        match within(S3_PATIENCE, self.store.put_opts(&path, bytes.into(), mode)).await {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            created => created.map(drop),
        }
    }

    async fn put_in_parts(&self, key: &str, file: &BlobFile) -> io::Result<()> {
        let path = self.path(key);
        let mut upload = within(S3_PATIENCE, self.store.put_multipart(&path)).await?;
        let sent = send_parts(&mut *upload, file).await;
        if sent.is_err()
            && let Err(error) = within(S3_PATIENCE, upload.abort()).await
        {
            tracing::warn!(%error, key, "the parts of a failed upload stay in the object store");
        }
        sent
    }

    async fn get(&self, key: &str) -> io::Result<Option<(u64, Body)>> {
        let found = optional(within(S3_PATIENCE, self.store.get(&self.path(key))).await)?;
        Ok(found.map(|found| (found.meta.size, paced(S3_PATIENCE, found.into_stream()))))
    }

    async fn get_range(&self, key: &str, range: Range<u64>) -> io::Result<Bytes> {
        within(S3_PATIENCE, self.store.get_range(&self.path(key), range)).await
    }

    async fn head(&self, key: &str) -> io::Result<Option<Object>> {
        let found = optional(within(S3_PATIENCE, self.store.head(&self.path(key))).await)?;
        Ok(found.as_ref().map(object))
    }

    fn list(&self, folder: &str) -> BoxStream<'static, io::Result<Object>> {
        let listing = paced(S3_SLOW_PATIENCE, self.store.list(Some(&self.path(folder))));
        listing.map(|meta| Ok(object(&meta?))).boxed()
    }

    async fn delete(&self, key: &str) -> io::Result<()> {
        optional(within(S3_PATIENCE, self.store.delete(&self.path(key))).await).map(drop)
    }

    async fn sign(&self, key: &str, put: Option<&Digest>) -> io::Result<Address> {
        let (mut options, mut headers) = (SignedUrlOptions::new(), BTreeMap::new());
        let mut method = Method::GET;
        if let Some(digest) = put {
            method = Method::PUT;
            let checksum = BASE64_STANDARD.encode(digest.as_bytes());
            let signed = checksum.parse().map_err(io::Error::other)?;
            options = options.with_signed_header(HeaderName::from_static(CHECKSUM), signed);
            headers.insert(CHECKSUM.to_owned(), checksum);
        }
        let path = self.path(key);
        let url = self
            .store
            .signed_url_opts(method, &path, ADDRESS_VALID_FOR, &options);
        let url = within(S3_PATIENCE, url).await?.into();
        Ok(Address { url, headers })
    }
}

/// Splits `s3://BUCKET/PREFIX`.
fn split(url: &str) -> Option<(&str, Path)> {
    let (bucket, prefix) = url.strip_prefix("s3://")?.split_once('/')?;
    let is_plain = |text: &str| {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_./".contains(c);
        !text.trim_matches('/').is_empty() && text.chars().all(is_allowed)
    };
    let path = Path::parse(prefix).ok()?;
    (is_plain(bucket) && is_plain(prefix)).then_some((bucket, path))
}

async fn send_parts(upload: &mut dyn MultipartUpload, file: &BlobFile) -> io::Result<()> {
    let mut sending = stream::FuturesUnordered::new();
    for index in 0..file.bytes().div_ceil(S3_PART_BYTES) {
        if sending.len() == S3_PARTS_AT_ONCE {
            sending.next().await.transpose()?;
        }
        let part = file.read(index * S3_PART_BYTES, S3_PART_BYTES).await?;
        sending.push(within(S3_SLOW_PATIENCE, upload.put_part(part.into())));
    }
    while sending.next().await.transpose()?.is_some() {}
    within(S3_SLOW_PATIENCE, upload.complete()).await.map(drop)
}

fn object(meta: &ObjectMeta) -> Object {
    Object {
        name: meta.location.filename().unwrap_or_default().to_owned(),
        bytes: meta.size,
        put_at: meta.last_modified.into(),
    }
}

async fn within<T>(
    patience: Duration,
    request: impl Future<Output = object_store::Result<T>>,
) -> io::Result<T> {
    let Ok(answer) = tokio::time::timeout(patience, request).await else {
        let late = format!("no answer within {} s", patience.as_secs());
        return Err(io::Error::new(io::ErrorKind::TimedOut, late));
    };
    answer.map_err(|error| {
        let text = describe(&error);
        let kind = match error {
            // A missing bucket is a mistake of the operator, and says nothing about the object.
            object_store::Error::NotFound { .. } if !text.contains("NoSuchBucket") => {
                io::ErrorKind::NotFound
            }
            object_store::Error::AlreadyExists { .. } => io::ErrorKind::AlreadyExists,
            _ => io::ErrorKind::Other,
        };
        io::Error::new(kind, text)
    })
}

/// Gives each item of a stream a timeout.
fn paced<T: Send + 'static>(
    patience: Duration,
    items: BoxStream<'static, object_store::Result<T>>,
) -> BoxStream<'static, io::Result<T>> {
    let paced = stream::try_unfold(items, move |mut items| async move {
        let item = within(patience, async { items.next().await.transpose() }).await?;
        io::Result::Ok(item.map(|item| (item, items)))
    });
    paced.boxed()
}

fn optional<T>(answer: io::Result<T>) -> io::Result<Option<T>> {
    match answer {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        answer => answer.map(Some),
    }
}

/// An error with its root cause. After its message, S3 may repeat the request with the session token.
fn describe(error: &object_store::Error) -> String {
    let mut text = error.to_string();
    let causes = std::iter::successors(error.source(), |cause| (*cause).source());
    if let Some(root) = causes.last().map(ToString::to_string)
        && !text.contains(&root)
    {
        text = format!("{text}: {root}");
    }
    let text = text.split("</Message>").next().unwrap_or_default();
    let printable = text.chars().filter(|c| !c.is_control());
    printable.take(S3_ERROR_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::{describe, split};

    #[test]
    fn an_address_needs_a_bucket_and_a_plain_prefix() {
        let parts = |url| split(url).map(|(bucket, prefix)| format!("{bucket} {prefix}"));
        assert_eq!(parts("s3://b/one/two/").as_deref(), Some("b one/two"));
        for url in [
            "b/p",
            "s3://b",
            "s3://b/",
            "s3:///p",
            "s3://key:secret@b/p",
            "s3://b/../p",
            "s3://b/p//q",
        ] {
            assert_eq!(parts(url), None, "{url}");
        }
    }

    #[test]
    fn an_error_omits_the_request_that_the_store_repeats() {
        let answer = "<Message>wrong signature</Message><CanonicalRequest>token";
        let text = describe(&object_store::Error::Generic {
            store: "S3",
            source: answer.into(),
        });
        assert!(text.ends_with("wrong signature"), "{text}");
    }
}
