//! What every command gets from the global options.

use std::time::Duration;

use aureole_client::{Client, Retries};

use crate::api_key::ApiKey;
use crate::output::Output;

/// Retries of calls that are safe to repeat: long enough for an election, short enough that users
/// do not wait long for a node that is down.
const RETRIES: Retries = Retries {
    most: 3,
    first: Duration::from_millis(150),
    longest: Duration::from_secs(2),
    within: Duration::from_secs(8),
};

/// How long a command waits for a new node's plugins. They compile at a low priority, so a busy machine takes
/// minutes.
const START_WAIT: Duration = Duration::from_secs(600);

/// The output format, the node's address and the API key.
pub(crate) struct Context {
    pub(crate) output: Output,
    pub(crate) url: String,
    pub(crate) key: ApiKey,
}

// === impl Context ===

impl Context {
    /// The node's client.
    pub(crate) fn client(&self) -> anyhow::Result<Client> {
        let builder = Client::builder(&self.url)
            .retries(RETRIES)
            .wait_for_start(START_WAIT);
        let builder = match self.key.get(&self.url)? {
            Some(key) => builder.key(key.trim()),
            None => builder,
        };
        Ok(builder.build()?)
    }
}
