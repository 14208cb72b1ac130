//! The arguments of `aureole webhook`.

use aureole_client::rest::EventKind;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(crate) enum Webhook {
    /// Create a webhook, which sends an event to a URL when a task ends. Prints the secret that
    /// signs the events, only once
    Create {
        /// The receiver's URL, such as https://hooks.example/aureole
        #[arg(value_name = "URL")]
        receiver: String,
        /// Only this event: task.done, task.failed or task.cancelled; may be given several times
        /// [default: all]
        #[arg(long = "event", value_name = "EVENT", value_parser = event)]
        events: Vec<EventKind>,
        /// Include the task's public inputs in events
        #[arg(long)]
        public_inputs: bool,
    },
    /// List the webhooks
    List,
    /// Show a webhook and its number of waiting events
    Show {
        /// Webhook id (whk_...)
        id: String,
    },
    /// Delete a webhook; its waiting events are dropped
    Delete {
        /// Webhook id (whk_...)
        id: String,
    },
    /// Send a test event now; exits 1 if it is not delivered. A delivered one enables a disabled
    /// webhook again
    Test {
        /// Webhook id (whk_...)
        id: String,
    },
    /// Create a new secret and print it, only once. For one day, events are signed with the
    /// previous secret too
    Rotate {
        /// Webhook id (whk_...)
        id: String,
    },
    /// List waiting events and past deliveries
    Deliveries {
        /// Webhook id (whk_...)
        id: String,
    },
    /// Send a task's event again
    Replay {
        /// Webhook id (whk_...)
        id: String,
        /// Task id (tsk_...)
        task: String,
    },
}

/// Reads the name of an event.
fn event(text: &str) -> Result<EventKind, String> {
    let known = EventKind::ALL.into_iter().find(|kind| kind.name() == text);
    known.ok_or_else(|| {
        let names = EventKind::ALL.map(EventKind::name).join(", ");
        format!("the events are {names}")
    })
}
