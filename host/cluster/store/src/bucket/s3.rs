//! The client of S3, with timeouts, and with errors that may be logged.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::fmt;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::Digest;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::path::Path;
use object_store::signer::{HeaderName, Method, SignedUrlOptions, Signer as _};
use object_store::{
    BackoffConfig, ClientConfigKey, ClientOptions, GetOptions, MultipartUpload, ObjectMeta,
    ObjectStore as _, ObjectStoreExt as _, PutMode, RetryConfig, RetryError,
};

use super::address::Address;
use super::credentials::RotatingKey;
use super::health::Requests;
use super::objects::{Body, Object, Objects, S3Config};
use super::resolver::CachingResolver;
use super::resume::resuming;
use crate::depot::BlobFile;
use crate::limits::{
    ADDRESS_VALID_FOR, S3_ERROR_CHARS_MAX, S3_PART_BYTES, S3_PARTS_AT_ONCE, S3_PATIENCE,
    S3_RETRIES, S3_SLOW_PATIENCE, S3_THROTTLE_PAUSE, S3_TRANSFER_TIMEOUT, unseen_time,
};

/// The header with the digest that the store compares an upload with.
const CHECKSUM: &str = "x-amz-checksum-sha256";

/// A prefix of a bucket.
pub(super) struct S3 {
    store: AmazonS3,
    /// Sends a checksum with each write. A bucket with Object Lock demands one, and some stores refuse it.
    with_checksums: AmazonS3,
    needs_checksums: AtomicBool,
    prefix: Path,
    requests: Requests,
}

// === impl S3 ===

impl S3 {
    pub(super) fn new(config: &S3Config) -> Result<Self, String> {
        let (bucket, prefix) = split(&config.url).ok_or(
            "depot.s3.url must be s3://BUCKET/PREFIX, of letters, digits, `-`, `_`, `.` and `/`",
        )?;
        let mut builder = AmazonS3Builder::from_env()
            .with_client_options(client_options())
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
            builder = builder.with_credentials(Arc::new(RotatingKey::new(key.clone())));
        }
        let invalid = |error| format!("depot.s3: {}", describe(&error));
        let store = builder.clone().build().map_err(invalid)?;
        let with_checksums = builder
            .with_credentials(Arc::clone(store.credentials()))
            .with_checksum_algorithm(Checksum::SHA256);
        Ok(Self {
            store,
            with_checksums: with_checksums.build().map_err(invalid)?,
            needs_checksums: AtomicBool::new(false),
            prefix,
            requests: Requests::new(),
        })
    }

    /// Makes a write. If the store calls it malformed but takes it with a checksum, later writes have one.
    async fn write<'a, F>(&'a self, send: impl Fn(&'a AmazonS3) -> F) -> io::Result<()>
    where
        F: Future<Output = io::Result<()>>,
    {
        if self.needs_checksums.load(Ordering::Relaxed) {
            return send(&self.with_checksums).await;
        }
        match send(&self.store).await {
            Err(error) if error.kind() == io::ErrorKind::InvalidInput => {
                let sent = send(&self.with_checksums).await;
                self.needs_checksums
                    .fetch_or(sent.is_ok(), Ordering::Relaxed);
                sent
            }
            sent => sent,
        }
    }

    async fn put_whole(&self, key: &str, bytes: &Bytes, mode: &PutMode) -> io::Result<()> {
        let path = &self.path(key);
        let put = self.write(|store| async move {
            let send = || store.put_opts(path, bytes.clone().into(), mode.clone().into());
            match send().await {
                Err(error) if status(&error) == Some(429) => {
                    tokio::time::sleep(S3_THROTTLE_PAUSE).await;
                    send().await
                }
                sent => sent,
            }
            .map(drop)
            .map_err(|error| to_io(&error))
        });
        // The client shows no progress within a request.
        let patience = S3_PATIENCE + unseen_time(bytes.len() as u64);
        let put = tokio::time::timeout(patience, put).await;
        put.map_err(|_| late(patience))?
    }

    /// Returns an object's length, and its bytes or a range of them. Only silence ends the body early.
    async fn read(&self, key: &str, range: Option<Range<u64>>) -> io::Result<(u64, Body)> {
        let (store, path) = (self.store.clone(), self.path(key));
        let first = store.get_opts(&path, GetOptions::new().with_range(range));
        let found = self.ask("get", first).await?;
        let (bytes, range) = (found.meta.size, found.range.clone());
        // The rest must be of the same version of the object.
        let same = GetOptions::new().with_if_match(found.meta.e_tag.clone());
        let body = resuming(paced(S3_PATIENCE, found.into_stream()), move |offset| {
            let rest = range.start + offset..range.end;
            let (store, path, rest) = (
                store.clone(),
                path.clone(),
                same.clone().with_range(Some(rest)),
            );
            async move {
                let found = within(S3_PATIENCE, store.get_opts(&path, rest)).await?;
                Ok(paced(S3_PATIENCE, found.into_stream()))
            }
        });
        let requests = self.requests.clone();
        let body = body.inspect_err(move |_| requests.count_break("get"));
        Ok((bytes, body.boxed()))
    }

    /// Makes a small request, and counts it.
    async fn ask<T>(
        &self,
        operation: &'static str,
        request: impl Future<Output = object_store::Result<T>>,
    ) -> io::Result<T> {
        self.requests
            .count(operation, within(S3_PATIENCE, request))
            .await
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
        let put = self.put_whole(key, &bytes, &PutMode::Overwrite);
        self.requests.count("put", put).await
    }

    async fn create(&self, key: &str, bytes: Bytes) -> io::Result<()> {
        let create = async {
            let Err(error) = self.put_whole(key, &bytes, &PutMode::Create).await else {
                return Ok(());
            };
            match error.kind() {
                io::ErrorKind::AlreadyExists => Ok(()),
                // The store lacks conditional writes.
                io::ErrorKind::Unsupported | io::ErrorKind::InvalidInput => {
                    match self.head(key).await? {
                        Some(_) => Ok(()),
                        None => self.put_whole(key, &bytes, &PutMode::Overwrite).await,
                    }
                }
                _ => Err(error),
            }
        };
        self.requests.count("put", create).await
    }

    async fn put_in_parts(&self, key: &str, file: &BlobFile) -> io::Result<()> {
        let path = &self.path(key);
        let put = self.write(|store| async move {
        let mut upload = within(S3_PATIENCE, store.put_multipart(path)).await?;
        let sent = send_parts(&mut *upload, file).await;
        if sent.is_err()
            && let Err(error) = within(S3_PATIENCE, upload.abort()).await
        {
                tracing::warn!(%error, key, "the parts of a failed upload stay in the object store");
        }
        sent
        });
        self.requests.count("put", put).await
    }

    async fn get(&self, key: &str) -> io::Result<Option<(u64, Body)>> {
        optional(self.read(key, None).await)
    }

    async fn get_range(&self, key: &str, range: Range<u64>) -> io::Result<Bytes> {
        let (_, body) = self.read(key, Some(range)).await?;
        Ok(body.try_collect::<Vec<_>>().await?.concat().into())
    }

    async fn head(&self, key: &str) -> io::Result<Option<Object>> {
        let found = optional(self.ask("head", self.store.head(&self.path(key))).await)?;
        Ok(found.as_ref().map(object))
    }

    fn list(&self, folder: &str) -> BoxStream<'static, io::Result<Object>> {
        let mut listing = paced(S3_SLOW_PATIENCE, self.store.list(Some(&self.path(folder)))).fuse();
        let requests = self.requests.clone();
        let counted = stream::once(async move {
            let first = requests.count("list", listing.try_next()).await?;
            let rest = listing.inspect_err(move |_| requests.count_break("list"));
            io::Result::Ok(stream::iter(first.map(Ok)).chain(rest))
        });
        counted.try_flatten().map_ok(|meta| object(&meta)).boxed()
    }

    async fn delete(&self, key: &str) -> io::Result<()> {
        optional(self.ask("delete", self.store.delete(&self.path(key))).await).map(drop)
    }

    fn requests(&self) -> &Requests {
        &self.requests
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

/// The HTTP client's settings with our resolver. They replace those of `from_env`, so the `AWS_*`
/// variables are read again.
fn client_options() -> ClientOptions {
    let mut options = ClientOptions::new().with_dns_resolver(Arc::new(CachingResolver));
    for (name, value) in std::env::vars_os() {
        if let (Some(name), Some(value)) = (name.to_str(), value.to_str())
            && name.starts_with("AWS_")
            && let Ok(AmazonS3ConfigKey::Client(key)) = name.to_ascii_lowercase().parse()
        {
            options = options.with_config(key, value);
        }
    }
    options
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
        let patience = S3_SLOW_PATIENCE + unseen_time(S3_PART_BYTES);
        sending.push(within(patience, upload.put_part(part.into())));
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
    let answer = tokio::time::timeout(patience, request).await;
    answer
        .map_err(|_| late(patience))?
        .map_err(|error| to_io(&error))
}

fn late(patience: Duration) -> io::Error {
    let text = format!("no answer within {} s", patience.as_secs());
    io::Error::new(io::ErrorKind::TimedOut, text)
}

/// The HTTP status with which the store refused.
fn status(error: &object_store::Error) -> Option<u16> {
    let mut causes = std::iter::successors(error.source(), |cause| (*cause).source());
    let refusal = causes.find_map(|cause| cause.downcast_ref::<RetryError>())?;
    Some(refusal.status()?.as_u16())
}

fn to_io(error: &object_store::Error) -> io::Error {
    let text = describe(error);
    let kind = match error {
        // A missing bucket is a mistake of the operator, and says nothing about the object.
        object_store::Error::NotFound { .. } if !text.contains("NoSuchBucket") => {
            io::ErrorKind::NotFound
        }
        object_store::Error::AlreadyExists { .. } => io::ErrorKind::AlreadyExists,
        _ => match status(error) {
            Some(400) => io::ErrorKind::InvalidInput,
            Some(501) => io::ErrorKind::Unsupported,
            _ => io::ErrorKind::Other,
        },
    };
    io::Error::new(kind, text)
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
