//! Copies a blob from other nodes: in parallel parts, checked as a whole.
//!
//! ```text
//! first part ── asked of one holder after the other until one has it; tells the length
//! the rest   ── PARTS_AT_ONCE at a time, from all holders in turn; a part that fails at one is
//!               asked of the others
//! the whole  ── must have the digest; else each holder is asked for all of it by itself, and one
//!               that gave wrong bytes is named in the log
//! ```
//!
//! The holders implement the transport; this module has no network code.

use std::fmt;
use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use aureole_ledger::Digest;
use bytes::{Bytes, BytesMut};
use futures::stream::{self, BoxStream, StreamExt as _};

use crate::depot::{Depot, DepotError, Incoming};
use crate::limits::{BLOB_BYTES_MAX, PART_BYTES, PARTS_AT_ONCE};

/// A node that may have a blob.
#[async_trait]
pub trait Holder: Send + Sync + fmt::Debug {
    /// Its name in messages: an address as a rule.
    fn name(&self) -> String;

    /// A part of a blob; `None` if it does not have the blob. Bounded in time.
    ///
    /// # Errors
    /// Whatever kept it from answering.
    async fn part(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Option<Part>, HolderError>;
}

/// A part of a blob.
#[derive(Clone, Debug)]
pub struct Part {
    /// Bytes of the whole.
    pub total: u64,
    /// Bytes of the part.
    pub bytes: Bytes,
}

/// A holder that gave no answer.
#[derive(Debug, thiserror::Error)]
#[error("{reason}")]
pub struct HolderError {
    /// What was seen.
    pub reason: String,
}

/// A shared holder.
type Shared = Arc<dyn Holder>;

/// The parts of a blob in order.
type Parts<'a> = BoxStream<'a, io::Result<Bytes>>;

/// Where the parts of a blob are put together.
#[async_trait]
trait Assembler: Sync {
    type Blob: Send;

    /// Returns the blob and its digest, or [`DepotError::Source`] if a part is missing.
    async fn assemble(&self, parts: Parts<'_>) -> Result<(Digest, Self::Blob), DepotError>;
}

struct InMemory;

#[async_trait]
impl Assembler for InMemory {
    type Blob = Bytes;

    async fn assemble(&self, mut parts: Parts<'_>) -> Result<(Digest, Bytes), DepotError> {
        let mut whole = BytesMut::new();
        while let Some(part) = parts.next().await {
            let bytes = whole.len() as u64;
            whole.extend_from_slice(&part.map_err(|source| DepotError::Source { bytes, source })?);
        }
        Ok((Digest::of(&whole), whole.freeze()))
    }
}

#[async_trait]
impl Assembler for Depot {
    type Blob = Incoming;

    async fn assemble(&self, parts: Parts<'_>) -> Result<(Digest, Incoming), DepotError> {
        let incoming = self.receive(parts, BLOB_BYTES_MAX).await?;
        Ok((incoming.digest(), incoming))
    }
}

/// Copies a blob from the first holders that have it; the bytes have the digest.
///
/// # Errors
/// [`DepotError::NotFound`] if every holder says that it has no such blob,
/// [`DepotError::Unreachable`] if one could not say or gave something else,
/// [`DepotError::TooLarge`] if the blob has more than `max` bytes.
pub async fn pull(digest: &Digest, max: u64, holders: &[Shared]) -> Result<Bytes, DepotError> {
    pull_with(&InMemory, digest, max, holders).await
}

/// As [`pull`], into a temporary file of a depot. Only a few parts are in memory at a time.
///
/// # Errors
/// As [`pull`], and as [`Depot::put`] if the disk refuses the blob.
pub async fn pull_to_disk(
    depot: &Depot,
    digest: &Digest,
    max: u64,
    holders: &[Shared],
) -> Result<Incoming, DepotError> {
    pull_with(depot, digest, max, holders).await
}

async fn pull_with<A: Assembler>(
    assembler: &A,
    digest: &Digest,
    max: u64,
    holders: &[Shared],
) -> Result<A::Blob, DepotError> {
    let max = max.min(BLOB_BYTES_MAX);
    let mut failures = HolderFailures::default();
    for (place, holder) in holders.iter().enumerate() {
        let Some(first) = failures.ask(holder, digest, 0).await else {
            continue;
        };
        if first.total > max {
            return Err(DepotError::TooLarge { max });
        }
        // Those before this one lack the blob or do not answer.
        let candidates = holders.get(place..).unwrap_or_default();
        match assembler
            .assemble(parts(digest, first.clone(), candidates))
            .await
        {
            Ok((found, blob)) if found == *digest => return Ok(blob),
            Ok(_) => {
                tracing::warn!(%digest, "parts of a blob from several nodes do not match; trying \
                    each node alone")
            }
            Err(DepotError::Source { source, .. }) => {
                tracing::debug!(%digest, reason = %source, "parts are missing")
            }
            Err(error) => return Err(error),
        }
        let alone = std::slice::from_ref(holder);
        match assembler.assemble(parts(digest, first, alone)).await {
            Ok((found, blob)) if found == *digest => return Ok(blob),
            Ok(_) => {
                tracing::error!(%digest, holder = holder.name(),
                    "a node returned wrong bytes for a blob");
                failures.add(holder, "it returned bytes with another digest");
            }
            Err(DepotError::Source { source, .. }) => failures.add(holder, &source.to_string()),
            Err(error) => return Err(error),
        }
    }
    Err(failures.into_error(digest))
}

/// The first part, and the others as they are fetched.
fn parts<'a>(digest: &'a Digest, first: Part, holders: &'a [Shared]) -> Parts<'a> {
    let Part { total, bytes } = first;
    let rest = stream::iter((1..total.div_ceil(PART_BYTES)).enumerate())
        .map(move |(turn, index)| part(digest, total, index * PART_BYTES, turn, holders))
        .buffered(PARTS_AT_ONCE);
    stream::iter([Ok(bytes)]).chain(rest).boxed()
}

/// Gets one part, from the holder whose turn it is or from any other.
async fn part(
    digest: &Digest,
    total: u64,
    offset: u64,
    turn: usize,
    holders: &[Shared],
) -> io::Result<Bytes> {
    let expected = PART_BYTES.min(total - offset);
    let mut reason = "no node has the rest of the blob".to_owned();
    for holder in holders.iter().cycle().skip(turn).take(holders.len()) {
        match holder.part(digest, offset, PART_BYTES).await {
            Ok(Some(part)) if part.total == total && part.bytes.len() as u64 == expected => {
                return Ok(part.bytes);
            }
            Ok(Some(_)) => {
                reason = format!("{} returned a part of the wrong length", holder.name())
            }
            Ok(None) => {}
            Err(error) => reason = format!("{}: {error}", holder.name()),
        }
    }
    Err(io::Error::other(reason))
}

/// The reasons why holders failed to return a part.
#[derive(Debug, Default)]
struct HolderFailures(Vec<String>);

// === impl HolderFailures ===

impl HolderFailures {
    /// Asks for the part at an offset and records a failure.
    async fn ask(&mut self, holder: &Shared, digest: &Digest, offset: u64) -> Option<Part> {
        match holder.part(digest, offset, PART_BYTES).await {
            Ok(Some(part)) if part.bytes.len() as u64 == PART_BYTES.min(part.total) => Some(part),
            Ok(Some(_)) => {
                self.add(holder, "it returned a part of the wrong length");
                None
            }
            Ok(None) => None,
            Err(error) => {
                self.add(holder, &error.reason);
                None
            }
        }
    }

    fn add(&mut self, holder: &Shared, reason: &str) {
        self.0.push(format!("{}: {reason}", holder.name()));
    }

    fn into_error(self, digest: &Digest) -> DepotError {
        let digest = *digest;
        if self.0.is_empty() {
            return DepotError::NotFound { digest };
        }
        DepotError::Unreachable {
            digest,
            detail: self.0.join("; "),
        }
    }
}
