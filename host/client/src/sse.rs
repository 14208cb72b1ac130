//! Splits a stream of bytes into server-sent events of a bounded size.

use bytes::Bytes;
use futures::{Stream, StreamExt as _, TryStreamExt as _};
use sse_stream::{Sse, SseByteStream};

use crate::Error;

/// The limit for the bytes of one event. The largest that a node sends, the end of a failed task,
/// has a few kilobytes.
const EVENT_MAX: u64 = 256 * 1024;

/// Counts the bytes since the last empty line, because `sse-stream` buffers an event of any size.
#[derive(Default)]
struct EventSize {
    bytes: u64,
    is_line_empty: bool,
}

/// The events in `chunks`, which come from `url`. An error is the last item.
pub(crate) fn events(
    chunks: impl Stream<Item = Result<Bytes, Error>>,
    url: String,
) -> impl Stream<Item = Result<Sse, Error>> {
    let mut size = EventSize::default();
    let bounded = chunks.map(move |chunk| size.add(chunk?));
    SseByteStream::new(bounded).map_err(move |error| {
        let reason = error.to_string();
        if let sse_stream::Error::Body(cause) = error
            && let Ok(own) = cause.downcast::<Error>()
        {
            return *own;
        }
        Error::Foreign {
            url: url.clone(),
            status: 200,
            reason,
        }
    })
}

// === impl EventSize ===

impl EventSize {
    fn add(&mut self, chunk: Bytes) -> Result<Bytes, Error> {
        for byte in &chunk {
            self.bytes += 1;
            match byte {
                b'\n' if self.is_line_empty => self.bytes = 0,
                b'\n' => self.is_line_empty = true,
                b'\r' => {}
                _ => self.is_line_empty = false,
            }
            if self.bytes > EVENT_MAX {
                return Err(Error::TooLarge { max: EVENT_MAX });
            }
        }
        Ok(chunk)
    }
}

#[cfg(test)]
mod tests {
    use futures::stream;

    use super::*;

    /// The result of each event, if the text arrives in chunks of this size.
    async fn read(text: &[u8], chunk_bytes: usize) -> Vec<Result<Sse, Error>> {
        let chunks = text.chunks(chunk_bytes).map(Bytes::copy_from_slice);
        let chunks = stream::iter(chunks.map(Ok));
        events(chunks, String::new()).collect().await
    }

    #[tokio::test]
    async fn the_limit_holds_for_each_event_and_not_for_the_stream() {
        let data = "x".repeat(1024);
        for end in ["\n", "\r\n"] {
            let text = format!(": alive{end}{end}data: {data}{end}{end}").repeat(300);
            for chunk_bytes in [1, text.len()] {
                let events = read(text.as_bytes(), chunk_bytes).await;
                assert_eq!(events.len(), 300);
                for event in events {
                    assert_eq!(event.ok(), Some(Sse::default().data(&data)));
                }
            }
        }
    }

    #[tokio::test]
    async fn an_event_without_an_end_is_refused() {
        for line in ["x".repeat(1024), format!("data: {}\r\n", "x".repeat(1024))] {
            let events = read(line.repeat(300).as_bytes(), 1000).await;
            let is_refused = matches!(events[..], [Err(Error::TooLarge { max: EVENT_MAX })]);
            assert!(is_refused, "{events:?}");
        }
    }

    #[tokio::test]
    async fn an_event_that_is_not_utf8_does_not_come_from_a_node() {
        let events = read(b"data: \xff\n\n", 1000).await;
        let is_refused = matches!(events[..], [Err(Error::Foreign { .. })]);
        assert!(is_refused, "{events:?}");
    }
}
