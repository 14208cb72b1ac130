//! Fetches the second phase of a witness from its plugin, when a prover has drawn the challenges for it.

use std::sync::Arc;

use aureole_store::{Digest, Secret};

use crate::error::Error;
use crate::sandboxes::Sandboxes;

/// A plugin with the parameters and the input of one witness. Clones share the input, and the last one wipes it.
#[derive(Clone, Debug)]
pub struct SecondPhase {
    /// Where the plugin runs.
    pub sandboxes: Sandboxes,
    /// The plugin's component.
    pub component: Digest,
    /// The circuit's parameters.
    pub params: Vec<u8>,
    /// The input.
    pub input: Arc<Secret>,
}

impl SecondPhase {
    /// The encoded second phase for these challenges, which take 32 bytes each. It is not checked yet.
    ///
    /// # Errors
    /// As [`Sandboxes::witness`].
    ///
    /// # Cancel safety
    /// As [`Sandboxes::witness`].
    pub async fn witness(&self, challenges: &[u8]) -> Result<Secret, Error> {
        let blobs = [&self.params, self.input.expose(), challenges];
        self.sandboxes.second_phase(&self.component, blobs).await
    }
}
