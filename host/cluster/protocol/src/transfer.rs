//! Sending blobs as message streams, and the error codes of failed transfers.
//!
//! A blob is sent in chunks of [`CHUNK_BYTES`], after its length. The receiver counts the bytes and
//! checks the digest; this module does not.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::{fmt, io};

use aureole_api::codes;
use bytes::{Bytes, BytesMut};
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt as _, future};
use tonic::metadata::MetadataValue;
use tonic::{Code, Status, Streaming};

use crate::internal::v1::{BlobChunk, BlobHead, PutBlobRequest, PutPartRequest};

/// Bytes in one message: a quarter of a second at 2 Mbit/s, so that a slow link does not look silent.
pub const CHUNK_BYTES: usize = 64 << 10;

/// The stable code of a refusal.
const CODE: &str = "aureole-code";

/// A received blob.
#[derive(Clone, Debug)]
pub struct Upload {
    /// The digest that the sender claims.
    pub digest: Vec<u8>,
    /// Its bytes, as many as were announced.
    pub bytes: Bytes,
}

/// The messages that send a blob.
pub struct PutMessages(BoxStream<'static, PutBlobRequest>);

impl Stream for PutMessages {
    type Item = PutBlobRequest;

    fn poll_next(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<PutBlobRequest>> {
        self.0.poll_next_unpin(context)
    }
}

impl fmt::Debug for PutMessages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PutMessages").finish_non_exhaustive()
    }
}

/// The messages that send a blob of `total` bytes while it is read. They end at a part that cannot
/// be read, so the receiver refuses the blob as too short.
pub fn put_parts(
    digest: &[u8; 32],
    total: u64,
    parts: BoxStream<'static, io::Result<Bytes>>,
) -> PutMessages {
    let head = PutBlobRequest {
        head: Some(BlobHead {
            digest: digest.to_vec(),
            total,
        }),
        bytes: Bytes::new(),
    };
    let rest = parts
        .take_while(|part| future::ready(part.is_ok()))
        .flat_map(|part| stream::iter(pieces(&part.unwrap_or_default())))
        .map(|bytes| PutBlobRequest { head: None, bytes });
    PutMessages(stream::iter([head]).chain(rest).boxed())
}

/// The request that sends one part of an upload.
#[must_use]
pub fn put_part(
    upload: &[u8],
    digest: &[u8; 32],
    total: u64,
    offset: u64,
    bytes: Bytes,
) -> PutPartRequest {
    let digest = digest.to_vec();
    PutPartRequest {
        upload: upload.to_vec(),
        head: Some(BlobHead { digest, total }),
        offset,
        bytes,
    }
}

/// The messages that send a part of a blob. There is at least one, which carries the total length.
pub fn chunks(
    total: u64,
    bytes: &Bytes,
) -> impl Stream<Item = Result<BlobChunk, Status>> + Send + Unpin + use<> {
    let empty = bytes.is_empty().then(Bytes::new);
    let all = empty.into_iter().chain(pieces(bytes));
    stream::iter(all.map(move |bytes| Ok(BlobChunk { total, bytes })))
}

/// Reads the head of an incoming blob: its claimed digest and its length.
///
/// # Errors
/// `INVALID_ARGUMENT` without a head, `OUT_OF_RANGE` above `max` bytes, and the stream's own.
pub async fn read_head(
    stream: &mut Streaming<PutBlobRequest>,
    max: u64,
) -> Result<BlobHead, Status> {
    let first = stream.message().await?;
    checked_head(first.and_then(|first| first.head), max)
}

/// Checks the head of an incoming blob.
///
/// # Errors
/// As [`read_head`].
pub fn checked_head(head: Option<BlobHead>, max: u64) -> Result<BlobHead, Status> {
    let head =
        head.ok_or_else(|| Status::invalid_argument("the blob's first message has no head"))?;
    if head.total > max {
        let total = head.total;
        let told = format!("the blob has {total} bytes; the limit is {max}");
        return Err(Status::out_of_range(told));
    }
    Ok(head)
}

/// Reads the bytes that follow a head.
///
/// # Errors
/// `INVALID_ARGUMENT` if there are fewer or more than announced, and the stream's own.
pub async fn read_body(
    stream: &mut (impl Stream<Item = Result<PutBlobRequest, Status>> + Unpin),
    head: BlobHead,
) -> Result<Upload, Status> {
    let BlobHead { digest, total } = head;
    let mut bytes = BytesMut::new();
    while let Some(message) = stream.next().await.transpose()? {
        if (bytes.len() + message.bytes.len()) as u64 > total {
            return Err(Status::invalid_argument(
                "the blob is longer than announced",
            ));
        }
        bytes.extend_from_slice(&message.bytes);
    }
    if bytes.len() as u64 != total {
        return Err(Status::invalid_argument(
            "the blob is shorter than announced",
        ));
    }
    Ok(Upload {
        digest,
        bytes: bytes.freeze(),
    })
}

/// Reads a part of at most `length` bytes, and the blob's total length.
///
/// # Errors
/// `INTERNAL` if there are more bytes, or none at all, and the stream's own.
pub async fn read_part(
    stream: &mut (impl Stream<Item = Result<BlobChunk, Status>> + Unpin),
    length: u64,
) -> Result<(u64, Bytes), Status> {
    let first = stream.next().await.transpose()?;
    let mut chunk =
        first.ok_or_else(|| Status::internal("the stream of a blob ended without bytes"))?;
    let total = chunk.total;
    let mut bytes = BytesMut::new();
    loop {
        if (bytes.len() + chunk.bytes.len()) as u64 > length {
            return Err(Status::internal(
                "a part of a blob is longer than asked for",
            ));
        }
        bytes.extend_from_slice(&chunk.bytes);
        match stream.next().await.transpose()? {
            Some(next) => chunk = next,
            None => return Ok((total, bytes.freeze())),
        }
    }
}

/// A refusal with a stable code.
#[must_use]
pub fn refusal(status: Code, code: codes::Code, message: impl Into<String>) -> Status {
    let mut refusal = Status::new(status, message);
    // A code is always a valid header value.
    if let Ok(code) = MetadataValue::try_from(code.code) {
        refusal.metadata_mut().insert(CODE, code);
    }
    refusal
}

/// The stable code of a refusal, if it is one of this platform's.
#[must_use]
pub fn code_of(status: &Status) -> Option<&'static codes::Code> {
    let code = status.metadata().get(CODE)?.to_str().ok()?;
    codes::find(code)
}

fn pieces(bytes: &Bytes) -> impl Iterator<Item = Bytes> + Send + use<> {
    let mut rest = bytes.clone();
    std::iter::from_fn(move || {
        let piece = rest.split_to(rest.len().min(CHUNK_BYTES));
        (!piece.is_empty()).then_some(piece)
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn a_blob_is_sent_whole_behind_its_head() {
        let bytes = Bytes::from(vec![7; CHUNK_BYTES + 1]);
        let parts = stream::iter([Ok(bytes.clone())]).boxed();
        let messages = put_parts(&[1; 32], bytes.len() as u64, parts);
        let sent: Vec<PutBlobRequest> = messages.collect().now_or_never().unwrap();
        let lengths: Vec<usize> = sent.iter().map(|message| message.bytes.len()).collect();
        assert_eq!(lengths, [0, CHUNK_BYTES, 1]);
        let head = sent.first().unwrap().head.clone().unwrap();
        assert_eq!((head.total, head.digest.len()), (bytes.len() as u64, 32));
    }

    #[test]
    fn an_empty_part_still_tells_the_length_of_the_whole() {
        let sent: Vec<_> = chunks(9, &Bytes::new()).collect().now_or_never().unwrap();
        assert_eq!(sent.len(), 1);
        assert_eq!(sent.first().unwrap().as_ref().unwrap().total, 9);
    }

    #[test]
    fn a_refusal_carries_its_code_and_only_a_known_one_is_read() {
        let full = refusal(Code::ResourceExhausted, codes::node::DISK_FULL, "no room");
        assert_eq!(code_of(&full), Some(&codes::node::DISK_FULL));
        let unknown = codes::Code {
            code: "no.such",
            ..codes::node::INTERNAL
        };
        assert_eq!(code_of(&refusal(Code::Internal, unknown, "")), None);
        assert_eq!(code_of(&Status::internal("")), None);
    }
}
