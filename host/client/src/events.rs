//! Reads a task's events from one connection.

use std::time::Duration;

use aureole_api::{Problem, rest::TaskEvent};
use reqwest::{Method, Response, header};
use tokio::time::timeout;

use crate::{
    Client, Error,
    client::path,
    sse::{Parser, ServerEvent},
};

/// The header with the last event's id, for reconnecting.
const LAST_EVENT_ID: &str = "last-event-id";

/// An open stream.
#[derive(Debug)]
pub(crate) struct Events {
    response: Response,
    parser: Parser,
    /// How long the stream may be silent. The node sends a sign of life every ten seconds.
    silence: Duration,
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
        Ok(opened.map(|response| Self {
            response,
            parser: Parser::default(),
            silence: http.patience(),
            url: http.base().to_string(),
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
        loop {
            while let Some(told) = self.parser.next()? {
                if let Some(message) = self.read(told)? {
                    return Ok(message);
                }
            }
            let silent = |_| Error::Timeout {
                url: self.url.clone(),
                seconds: self.silence.as_secs(),
            };
            match timeout(self.silence, self.response.chunk()).await {
                Ok(Ok(Some(bytes))) => self.parser.push(&bytes),
                // An interrupted and an ended stream are treated the same: the caller reconnects.
                Ok(Ok(None) | Err(_)) => return Ok(StreamMessage::Closed),
                Err(elapsed) => return Err(silent(elapsed)),
            }
        }
    }

    /// Interprets an event; `None` if this version does not know its type.
    fn read(&self, told: ServerEvent) -> Result<Option<StreamMessage>, Error> {
        let foreign = |error: serde_json::Error| Error::Foreign {
            url: self.url.clone(),
            status: 200,
            reason: error.to_string(),
        };
        Ok(match told.kind.as_str() {
            "task" => {
                let event = serde_json::from_str(&told.data).map_err(foreign)?;
                Some(StreamMessage::Progress(told.id, Box::new(event)))
            }
            "problem" => {
                let problem: Problem = serde_json::from_str(&told.data).map_err(foreign)?;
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
