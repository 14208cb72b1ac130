//! Reads a task's events from one connection.

use std::time::Duration;

use aureole_api::{Problem, rest::TaskEvent};
use bytes::Bytes;
use futures::{
    Stream, StreamExt as _,
    stream::{self, BoxStream},
};
use reqwest::{Method, Response, header};
use sse_stream::Sse;
use tokio::time::timeout;

use crate::{Client, Error, client::path, sse};

/// The header with the last event's id, for reconnecting.
const LAST_EVENT_ID: &str = "last-event-id";

/// An open stream.
pub(crate) struct Events {
    events: BoxStream<'static, Result<Sse, Error>>,
    url: String,
}

/// A message of the node about a task.
#[derive(Debug)]
pub(crate) enum StreamMessage {
    /// The task's progress, and the id of the event.
    Progress(Option<String>, Box<TaskEvent>),
    /// The client was too slow and has missed events; it should read the task again.
    Lagged,
    /// The stream has ended, but perhaps not the task: the node is stopping, or the connection
    /// broke.
    Closed,
}

// === impl Events ===

impl Events {
    /// Opens the event stream of a task after the given event. `None` means that there are no later
    /// events.
    pub(crate) async fn open(
        client: &Client,
        task: &str,
        last: Option<&str>,
    ) -> Result<Option<Self>, Error> {
        let http = &client.http;
        let request = http.request(Method::GET, &path(&["tasks", task, "events"]));
        let mut request = request.header(header::ACCEPT, "text/event-stream");
        if let Some(last) = last {
            request = request.header(LAST_EVENT_ID, last);
        }
        let opened = http.open(request, "text/event-stream").await?;
        Ok(opened.map(|response| {
            let url = http.base().to_string();
            let chunks = chunks(response, http.patience(), url.clone());
            let events = sse::events(chunks, url.clone()).boxed();
            Self { events, url }
        }))
    }

    /// Waits for the next message.
    ///
    /// # Errors
    /// [`Error::Timeout`] when the stream is silent, [`Error::Problem`] when the task cannot be
    /// watched any longer, [`Error::Foreign`] and [`Error::TooLarge`] when the answer does not come
    /// from a node.
    ///
    /// # Cancel safety
    /// Cancel safe.
    pub(crate) async fn next(&mut self) -> Result<StreamMessage, Error> {
        while let Some(event) = self.events.next().await {
            if let Some(message) = self.read(event?)? {
                return Ok(message);
            }
        }
        Ok(StreamMessage::Closed)
    }

    /// Interprets an event; `None` if this version does not know its type.
    fn read(&self, event: Sse) -> Result<Option<StreamMessage>, Error> {
        let foreign = |error: serde_json::Error| Error::Foreign {
            url: self.url.clone(),
            status: 200,
            reason: error.to_string(),
        };
        let (Some(kind), Some(data)) = (event.event, event.data) else {
            return Ok(None);
        };
        Ok(match kind.as_str() {
            "task" => {
                let progress = serde_json::from_str(&data).map_err(foreign)?;
                Some(StreamMessage::Progress(event.id, Box::new(progress)))
            }
            "problem" => {
                let problem: Problem = serde_json::from_str(&data).map_err(foreign)?;
                return Err(Error::Problem {
                    problem,
                    retry_after: None,
                });
            }
            "lagged" => Some(StreamMessage::Lagged),
            "stopping" => Some(StreamMessage::Closed),
            _ => None,
        })
    }
}

/// A response's body, which may be silent for `silence`. The node sends a sign of life every ten seconds.
fn chunks(
    response: Response,
    silence: Duration,
    url: String,
) -> impl Stream<Item = Result<Bytes, Error>> {
    stream::try_unfold((response, url), move |(mut response, url)| async move {
        let Ok(chunk) = timeout(silence, response.chunk()).await else {
            let seconds = silence.as_secs();
            return Err(Error::Timeout { url, seconds });
        };
        // An interrupted and an ended stream are treated the same: the caller reconnects.
        Ok(chunk.ok().flatten().map(|bytes| (bytes, (response, url))))
    })
}
