//! The files with which a caller proves on its own device.

use std::time::Duration;

use aureole_api::rest::PluginRef;
use aureole_ledger::{CircuitId, Digest};
use serde::{Deserialize, Serialize};

use crate::{Blob, LONG, Roles, Verb, caller::READERS};

/// Returns a ready plugin's component.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DownloadComponent {
    /// The plugin.
    pub plugin: PluginRef,
}

/// Describes the file of a ready circuit's public parameters.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DescribeSetup {
    /// The circuit.
    pub circuit: CircuitId,
}

/// Returns the next bytes of that file. The leader chooses how many.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct DownloadSetup {
    /// The circuit.
    pub circuit: CircuitId,
    /// The number of bytes to skip.
    pub offset: usize,
}

impl Verb for DownloadComponent {
    type Answer = Blob;
    const NAME: &'static str = "component";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;

    fn plugin(&self) -> Option<&PluginRef> {
        Some(&self.plugin)
    }
}

impl Verb for DescribeSetup {
    /// The file's digest and length.
    type Answer = (Digest, usize);
    const NAME: &'static str = "setup";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}

impl Verb for DownloadSetup {
    type Answer = Blob;
    const NAME: &'static str = "setup_part";
    const ROLES: Roles = READERS;
    const TAKES: Duration = LONG;
}
