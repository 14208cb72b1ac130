//! Reads the values of Midnight's encoding from a body as it streams. Errors never quote the body, which holds secrets.

use std::{io, mem};

use aureole_api::{Problem, codes::request};
use axum::extract::Request;
use bytes::Bytes;
use futures::{
    StreamExt as _, TryStreamExt as _,
    stream::{self, BoxStream},
};
use tokio_util::task::task_tracker::TaskTrackerToken;

use super::{
    copy::BodyCopy,
    fallback::FallbackBody,
    work::{Work, stopping},
};
use crate::{
    body,
    budget::{Reservation, Weight},
    limits::MIDNIGHT_BODY_MAX,
};

/// Each method takes the name of the part that it reads, for errors.
pub(super) struct Reader {
    chunks: BoxStream<'static, Result<Bytes, Problem>>,
    /// The unread rest of the newest chunk.
    chunk: Bytes,
    /// The bytes read since the last [`Self::take`], without the skipped ones.
    kept: Vec<u8>,
    weight: Weight,
    /// Covers all bytes that were kept.
    pub(super) reservation: Reservation,
    /// Only if there is a fallback server. A failure to copy matters only if the request needs that server.
    copy: Option<Result<BodyCopy, Problem>>,
    /// A stopping node waits for the request until this is dropped.
    _running: TaskTrackerToken,
}

impl Reader {
    /// Admits a request, unless the node is stopping.
    pub(super) fn new(work: &Work, request: Request) -> Result<Self, Problem> {
        let Work {
            shared,
            settings,
            caller,
        } = work;
        let running = settings.requests.token();
        if settings.requests.is_closed() {
            return Err(stopping());
        }
        let reservation = body::reservation_of(shared, request.extensions());
        let over = || too_large("the body", MIDNIGHT_BODY_MAX, "bytes");
        let chunks = body::chunks(shared, request.into_body(), MIDNIGHT_BODY_MAX as u64, over);
        Ok(Self {
            chunks: chunks.fuse().boxed(),
            chunk: Bytes::new(),
            kept: Vec::new(),
            weight: Weight::default(),
            reservation,
            copy: settings
                .fallback
                .as_ref()
                .map(|it| Ok(BodyCopy::new(shared, it, caller))),
            _running: running,
        })
    }

    /// The whole body again, with its unread rest. `None` without a fallback server, or if the body broke off.
    pub(super) fn replay(&mut self) -> Option<Result<FallbackBody, Problem>> {
        let read = self.copy.take()?.map(BodyCopy::replay);
        let rest = mem::replace(&mut self.chunks, stream::empty().boxed());
        let unread = stream::iter([Ok(mem::take(&mut self.chunk))]).chain(rest);
        Some(read.map(|read| read.chain(unread.map_err(io::Error::other)).boxed()))
    }

    /// Returns the bytes that were read since the last call.
    pub(super) fn take(&mut self) -> Vec<u8> {
        mem::take(&mut self.kept)
    }

    /// Makes the reservation cover further bytes.
    pub(super) fn reserve(&mut self, bytes: &[u8]) -> Result<(), Problem> {
        self.weight = self.weight.of_bytes(bytes);
        self.reservation.grow_to(self.weight)
    }

    async fn has_more(&mut self) -> Result<bool, Problem> {
        while self.chunk.is_empty() {
            match self.chunks.next().await {
                Some(chunk) => self.chunk = chunk.inspect_err(|_| self.copy = None)?,
                None => return Ok(false),
            }
        }
        Ok(true)
    }

    /// Reads between one and `max` bytes.
    async fn some(&mut self, part: &str, max: usize) -> Result<Bytes, Problem> {
        if !self.has_more().await? {
            return Err(malformed(&format!(
                "the body ends within {part}; send all of it"
            )));
        }
        Ok(self.chunk.split_to(max.min(self.chunk.len())))
    }

    async fn exactly(&mut self, part: &str, count: usize) -> Result<&[u8], Problem> {
        let start = self.kept.len();
        while self.kept.len() < start + count {
            let bytes = self.some(part, start + count - self.kept.len()).await?;
            if let Some(Ok(copy)) = &mut self.copy
                && let Err(problem) = copy.add(&bytes)
            {
                self.copy = Some(Err(problem));
            }
            self.reserve(&bytes)?;
            self.kept.extend_from_slice(&bytes);
        }
        Ok(&self.kept[start..])
    }

    pub(super) async fn byte(&mut self, part: &str) -> Result<u8, Problem> {
        Ok(self.exactly(part, 1).await?[0])
    }

    /// Reads whether an optional value follows.
    pub(super) async fn is_present(&mut self, part: &str) -> Result<bool, Problem> {
        match self.byte(part).await? {
            flag @ (0 | 1) => Ok(flag == 1),
            _ => Err(malformed(&format!(
                "{part} must begin with the byte 0 or 1"
            ))),
        }
    }

    /// Reads a SCALE compact integer: a length or a field element. The result saturates.
    pub(super) async fn number(&mut self, part: &str) -> Result<usize, Problem> {
        let first = usize::from(self.byte(part).await?);
        // The two low bits give the width. In the widest form, the other six count the bytes.
        let (more, scale, low) = match first & 3 {
            3 => (first / 4 + 4, 1, 0),
            width => ((1 << width) - 1, 64, first / 4),
        };
        if more > 32 {
            return Err(malformed(&format!(
                "{part} has a number of more than 32 bytes"
            )));
        }
        let bytes = self.exactly(part, more).await?.iter();
        let high = bytes.rfold(0_usize, |sum, byte| {
            sum.saturating_mul(256) | usize::from(*byte)
        });
        Ok(high.saturating_mul(scale) | low)
    }

    async fn length(&mut self, part: &str, max: usize) -> Result<usize, Problem> {
        match self.number(part).await? {
            length if length > max => Err(too_large(part, max, "bytes")),
            length => Ok(length),
        }
    }

    /// Reads a length and so many bytes.
    pub(super) async fn string(&mut self, part: &str, max: usize) -> Result<Vec<u8>, Problem> {
        let length = self.length(part, max).await?;
        Ok(self.exactly(part, length).await?.to_vec())
    }

    /// As [`Self::string`], but for the proving key, which never stays in memory.
    pub(super) async fn skip_string(&mut self, part: &str) -> Result<(), Problem> {
        let mut left = self.length(part, MIDNIGHT_BODY_MAX).await?;
        while left > 0 {
            let bytes = self.some(part, left).await?;
            left -= bytes.len();
            if let Some(Ok(copy)) = &mut self.copy
                && let Err(problem) = copy.add_to_key(&bytes).await
            {
                self.copy = Some(Err(problem));
            }
        }
        Ok(())
    }

    /// Reads to the end of the body.
    pub(super) async fn rest(&mut self, part: &str, max: usize) -> Result<Vec<u8>, Problem> {
        while self.has_more().await? {
            if self.kept.len() + self.chunk.len() > max {
                return Err(too_large(part, max, "bytes"));
            }
            self.exactly(part, self.chunk.len()).await?;
        }
        Ok(self.take())
    }

    pub(super) async fn end(&mut self) -> Result<(), Problem> {
        match self.has_more().await? {
            true => Err(malformed("the body has bytes after the end of the request")),
            false => Ok(()),
        }
    }
}

pub(super) fn malformed(detail: &str) -> Problem {
    Problem::new(request::BODY, detail)
}

pub(super) fn too_large(part: &str, max: usize, unit: &str) -> Problem {
    let detail = format!("{part} is larger than the limit of {max} {unit}");
    Problem::new(request::TOO_LARGE, detail)
}
