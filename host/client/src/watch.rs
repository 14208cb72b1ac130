//! Follows a task as a stream: through the node's events, or by polling a node that sends no events.
//!
//! ```text
//!           ┌── ended, stopping, lagged: come back with Last-Event-ID ──┐
//!   open ──▶ listen ──▶ told ──▶ … ──▶ the end of the task               │
//!    │ busy, away: ask meanwhile, come back ◀──────────────────────────┘
//!    └ no such route, no such stream, silence: ask from now on
//! ```

use std::time::Duration;

use aureole_api::{
    codes::request,
    rest::{Task, TaskEvent, TaskState},
};
use futures::{Stream, stream};
use tokio::time::{Instant, sleep, timeout};

use crate::{
    Client, Error,
    events::{Events, StreamMessage},
    wait::{PAUSE_FIRST, PAUSE_MAX, POLL},
};

/// How long the client polls a busy or unreachable node before it tries the event stream again.
const AGAIN: Duration = Duration::from_secs(5);

/// The state of following one task.
struct Watch {
    client: Client,
    task: String,
    within: Duration,
    begun: Instant,
    source: Source,
    /// The id of the last event, for reconnecting.
    heard: Option<String>,
    /// The last progress that was returned.
    given: Option<TaskEvent>,
    /// The last connection error, if the last call failed.
    failure: Option<Error>,
    pause: Duration,
    ended: bool,
}

/// The source of updates.
enum Source {
    /// Polling, until the event stream is tried again.
    Shut { until: Instant },
    /// An open event stream.
    Open(Events),
    /// Only polling: a proxy does not support event streams.
    Asked,
}

/// The result of one step.
#[derive(Debug)]
enum Step {
    Event(Box<TaskEvent>),
    Nothing,
    /// Nothing; pause before the next step.
    Rest,
}

// === impl Client ===

impl Client {
    /// Follows a task: returns a stream of its progress, with an estimate of the remaining time,
    /// until it has ended.
    ///
    /// The node sends the progress over one connection. If it breaks, the client reconnects and
    /// continues after the last event. If the node has too many watchers, or a proxy does not
    /// support event streams, the client polls instead; such updates have no estimate. The stream
    /// continues when the node restarts. Dropping it does not affect the task.
    ///
    /// # Errors
    /// An error is the stream's last item: [`Error::Unfinished`] after `within`, or the last
    /// connection error if the node is not reachable then. Other errors end the stream at once.
    ///
    /// # Examples
    /// From an input to its proof. The tests run this example against a node.
    ///
    /// ```no_run
    #[doc = include_str!("../examples/prove.rs")]
    /// ```
    pub fn watch(
        &self,
        task: &str,
        within: Duration,
    ) -> impl Stream<Item = Result<TaskEvent, Error>> + Send + 'static {
        let begun = Instant::now();
        let watch = Watch {
            client: self.clone(),
            task: task.to_owned(),
            within,
            begun,
            source: Source::Shut { until: begun },
            heard: None,
            given: None,
            failure: None,
            pause: PAUSE_FIRST,
            ended: false,
        };
        stream::unfold(watch, |mut watch| async move {
            let item = watch.next().await?;
            Some((item, watch))
        })
    }
}

// === impl Watch ===

impl Watch {
    async fn next(&mut self) -> Option<Result<TaskEvent, Error>> {
        while !self.ended {
            let left = self.within.saturating_sub(self.begun.elapsed());
            if left.is_zero() {
                break;
            }
            let rest = match timeout(left, self.step()).await {
                Ok(Ok(Step::Event(event))) => {
                    self.pause = PAUSE_FIRST;
                    self.ended = event.state.is_final();
                    self.given = Some((*event).clone());
                    return Some(Ok(*event));
                }
                Ok(Ok(Step::Nothing)) => false,
                Ok(Ok(Step::Rest)) => true,
                Ok(Err(error)) if error.is_transient() => {
                    self.failure = Some(error);
                    true
                }
                Ok(Err(error)) => {
                    self.ended = true;
                    return Some(Err(error));
                }
                Err(_) => break,
            };
            if rest {
                let left = self.within.saturating_sub(self.begun.elapsed());
                sleep(self.pause.min(left)).await;
                self.pause = (self.pause * 2).min(PAUSE_MAX);
            }
        }
        if self.ended {
            return None;
        }
        self.ended = true;
        let unfinished = || Error::Unfinished {
            task: self.task.clone(),
            seconds: self.within.as_secs(),
        };
        Some(Err(self.failure.take().unwrap_or_else(unfinished)))
    }

    async fn step(&mut self) -> Result<Step, Error> {
        match &mut self.source {
            Source::Open(events) => {
                let message = events.next().await;
                self.hear(message)
            }
            Source::Shut { until } if *until <= Instant::now() => self.open().await,
            Source::Shut { .. } | Source::Asked => self.ask().await,
        }
    }

    async fn open(&mut self) -> Result<Step, Error> {
        match Events::open(&self.client, &self.task, self.heard.as_deref()).await {
            Ok(Some(events)) => {
                self.failure = None;
                self.source = Source::Open(events);
            }
            // The node thinks that all was heard, which it was not: a fresh look shows it.
            Ok(None) => {
                self.heard = None;
                self.source = Source::Asked;
            }
            Err(error) if error.is_transient() => {
                self.failure = Some(error);
                self.shut(AGAIN);
            }
            Err(error) if has_no_events(&error) => self.source = Source::Asked,
            Err(error) => return Err(error),
        }
        Ok(Step::Nothing)
    }

    /// Handles a message of the event stream.
    fn hear(&mut self, message: Result<StreamMessage, Error>) -> Result<Step, Error> {
        match message {
            Ok(StreamMessage::Progress(id, event)) => {
                self.heard = id;
                if self.given.as_ref() == Some(&*event) {
                    return Ok(Step::Nothing);
                }
                Ok(Step::Event(event))
            }
            Ok(StreamMessage::Lagged) => {
                self.shut(Duration::ZERO);
                Ok(Step::Nothing)
            }
            Ok(StreamMessage::Closed) => {
                self.shut(Duration::ZERO);
                Ok(Step::Rest)
            }
            Err(Error::Timeout { .. }) => {
                self.source = Source::Asked;
                Ok(Step::Nothing)
            }
            Err(error) => {
                self.shut(Duration::ZERO);
                Err(error)
            }
        }
    }

    fn shut(&mut self, during: Duration) {
        let until = Instant::now() + during;
        self.source = Source::Shut { until };
    }

    async fn ask(&mut self) -> Result<Step, Error> {
        // The first look is for the state as it is.
        let wait = match self.given {
            Some(_) => POLL,
            None => Duration::ZERO,
        };
        let task = self.client.task_once(&self.task, wait).await?;
        self.failure = None;
        let event = stands(task);
        let same = |given: &TaskEvent| {
            (given.state, given.stage, given.attempt) == (event.state, event.stage, event.attempt)
        };
        if !self.given.as_ref().is_some_and(same) {
            return Ok(Step::Event(Box::new(event)));
        }
        Ok(Step::Nothing)
    }
}

/// Returns whether the other side does not support event streams: an older node or a proxy.
fn has_no_events(error: &Error) -> bool {
    match error {
        Error::Foreign { .. } => true,
        Error::Problem { problem, .. } => problem.is(request::ROUTE) || problem.is(request::METHOD),
        _ => false,
    }
}

/// Reads the progress from an event.
fn stands(task: Task) -> TaskEvent {
    TaskEvent {
        task: task.id,
        state: task.state,
        stage: task.stage.filter(|_| task.state == TaskState::Running),
        attempt: task.attempts.last().map_or(0, |attempt| attempt.attempt),
        summary: None,
        starts_in_ms: None,
        ends_in_ms: None,
        error: task.error,
    }
}
