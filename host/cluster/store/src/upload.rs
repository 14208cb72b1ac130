//! Sends a blob in parts that fit the link, and goes on where the receiver has stopped.
//!
//! Bytes that were sent at once would queue up before a slow link, and heartbeats would wait behind them. So only one
//! part is under way, and it is sized to take [`UPLOAD_PART_TIME`] longer than an empty one.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use aureole_ledger::Digest;
use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _};
use tokio::time::Instant;

use crate::BlobFile;
use crate::limits::{
    PART_BYTES, UPLOAD_PART_BYTES_MIN, UPLOAD_PART_GROWTH, UPLOAD_PART_TIME, unseen_time,
};

/// A blob on its way to other nodes.
#[derive(Debug)]
pub struct Upload {
    /// A receiver knows the upload by this. Other senders cannot guess it.
    pub id: [u8; 16],
    /// The blob's digest.
    pub digest: Digest,
    /// The blob's length.
    pub total: u64,
    source: Source,
    furthest: AtomicU64,
}

#[derive(Debug)]
enum Source {
    Memory(Bytes),
    File(BlobFile),
}

impl Upload {
    /// The upload of a blob in memory.
    #[must_use]
    pub fn of_bytes(digest: Digest, bytes: Bytes) -> Self {
        Self::new(digest, bytes.len() as u64, Source::Memory(bytes))
    }

    /// The upload of a blob on disk.
    #[must_use]
    pub fn of_file(digest: Digest, file: BlobFile) -> Self {
        Self::new(digest, file.bytes(), Source::File(file))
    }

    fn new(digest: Digest, total: u64, source: Source) -> Self {
        let mut id = [0; 16];
        // Without randomness another sender could spoil the upload, which the receiver notices by its digest.
        let _ = getrandom::fill(&mut id);
        Self {
            id,
            digest,
            total,
            source,
            furthest: AtomicU64::new(0),
        }
    }

    /// All bytes in order, for a receiver that takes the blob in one call.
    pub fn whole(&self) -> BoxStream<'static, io::Result<Bytes>> {
        match &self.source {
            Source::Memory(bytes) => stream::iter([Ok(bytes.clone())]).boxed(),
            Source::File(file) => file.parts(),
        }
    }

    /// How much longer the answer to this part may take. After the last one, the receiver stores the blob.
    #[must_use]
    pub fn storing_time(&self, offset: u64, part: &[u8]) -> Duration {
        match offset + part.len() as u64 == self.total {
            true => unseen_time(self.total),
            false => Duration::ZERO,
        }
    }

    /// The most bytes that a receiver has had so far.
    pub fn progress(&self) -> u64 {
        self.furthest.load(Ordering::Relaxed)
    }

    /// Sends the bytes that a receiver lacks. `put` sends a part at an offset, and returns how many bytes the receiver
    /// has. After a failure it goes on at once, unless nothing has arrived since the failure before.
    ///
    /// # Errors
    /// Those of `put`, and of the disk.
    pub async fn send<E, F>(&self, put: impl Fn(u64, Bytes) -> F) -> Result<(), E>
    where
        E: From<io::Error>,
        F: Future<Output = Result<u64, E>>,
    {
        let mut failure: Option<(u64, E)> = None;
        'resume: loop {
            let began = Instant::now();
            let mut offset = put(0, Bytes::new()).await?;
            // A receiver that refuses a blob forgets its upload.
            if let Some((_, refusal)) = failure.take_if(|(at, _)| offset < *at) {
                return Err(refusal);
            }
            let (round_trip, mut length) = (began.elapsed(), UPLOAD_PART_BYTES_MIN);
            while offset < self.total {
                let (part, began) = (self.read(offset, length).await?, Instant::now());
                match put(offset, part).await {
                    Ok(received) if received > offset => offset = received,
                    Ok(_) => {
                        return Err(io::Error::other("the receiver has lost the upload").into());
                    }
                    Err(error) if offset > failure.as_ref().map_or(0, |(at, _)| *at) => {
                        failure = Some((offset, error));
                        continue 'resume;
                    }
                    Err(error) => return Err(error),
                }
                self.furthest.fetch_max(offset, Ordering::Relaxed);
                length = next_length(length, began.elapsed().saturating_sub(round_trip));
            }
            return Ok(());
        }
    }

    async fn read(&self, offset: u64, length: u64) -> io::Result<Bytes> {
        match &self.source {
            Source::Memory(bytes) => {
                Ok(bytes.slice(offset as usize..self.total.min(offset + length) as usize))
            }
            Source::File(file) => file.read(offset, length).await,
        }
    }
}

/// The length of the part that follows one of this length and time.
fn next_length(length: u64, took: Duration) -> u64 {
    let scale = UPLOAD_PART_TIME
        .div_duration_f64(took)
        .min(UPLOAD_PART_GROWTH);
    ((length as f64 * scale) as u64).clamp(UPLOAD_PART_BYTES_MIN, PART_BYTES)
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    fn upload() -> (Upload, Vec<u8>) {
        let blob = Vec::from_iter((0..4_500_000_u32).map(|it| (it % 251) as u8));
        (
            Upload::of_bytes(Digest::of(&blob), blob.clone().into()),
            blob,
        )
    }

    /// Takes a part as a coordinator does.
    fn receive(received: &RefCell<Vec<u8>>, offset: u64, part: &[u8]) -> u64 {
        let mut received = received.borrow_mut();
        if offset == received.len() as u64 {
            received.extend(part);
        }
        received.len() as u64
    }

    #[tokio::test(start_paused = true)]
    async fn parts_fill_a_link_and_leave_time_for_a_heartbeat_at_each_rate_and_distance()
    -> io::Result<()> {
        for megabits in [2, 5, 20, 100] {
            for round_trip in [1, 50, 800].map(Duration::from_millis) {
                let on_line = |bytes: usize| Duration::from_micros(8 * bytes as u64 / megabits);
                let ((upload, blob), received, began) =
                    (upload(), &RefCell::default(), Instant::now());
                let put = |offset, part: Bytes| async move {
                    assert!(on_line(part.len()) <= UPLOAD_PART_TIME * 11 / 10);
                    tokio::time::sleep(round_trip + on_line(part.len())).await;
                    io::Result::Ok(receive(received, offset, &part))
                };
                upload.send(put).await?;
                assert!(*received.borrow() == blob);
                let parts = on_line(blob.len()).div_duration_f64(UPLOAD_PART_TIME) + 9.0;
                assert!(
                    began.elapsed() < on_line(blob.len()) * 11 / 10 + round_trip.mul_f64(parts)
                );
            }
        }
        Ok(())
    }

    #[tokio::test]
    async fn an_upload_that_keeps_breaking_off_sends_no_received_byte_again() -> io::Result<()> {
        let ((upload, blob), received, sent) =
            (upload(), &RefCell::default(), &RefCell::new(Vec::new()));
        let put = |offset, part: Bytes| async move {
            sent.borrow_mut().push(part.len());
            let received = receive(received, offset, &part);
            match sent.borrow().len() % 5 {
                0 => Err(io::Error::other("the answer is lost")),
                _ => Ok(received),
            }
        };
        upload.send(put).await?;
        assert!(*received.borrow() == blob);
        assert_eq!(sent.borrow().iter().sum::<usize>(), blob.len());
        Ok(())
    }
}
