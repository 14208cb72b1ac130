//! A new plugin's workflow for GitHub Actions, and the pin that it compares the key with.

use super::from::{Origin, Original};
use crate::bundle::Chain;

const WORKFLOW: &str = include_str!("../../../../templates/plugin/workflow.yaml");

/// The workflow, and the pin if the circuit is ours.
pub(super) fn files(from: Option<&Origin>, chain: Option<Chain>) -> Vec<(&'static str, String)> {
    let workflow = WORKFLOW.replace("__version__", env!("CARGO_PKG_VERSION"));
    let mut files = vec![(".github/workflows/plugin.yaml", workflow)];
    files.extend(pin(from, chain).map(|pin| ("key.digest", format!("{pin}\n"))));
    files
}

/// Computing a pin would take a build. `tests/tests/kit/workflow.rs` compares these with the real keys.
fn pin(from: Option<&Origin>, chain: Option<Chain>) -> Option<&'static str> {
    Some(match (from, chain) {
        (None, None) => "a348170c4170da029944851d577c8fab4794b05cbf0faa12cac16919a3d509a4",
        (None, Some(Chain::Evm)) => {
            "circuit:73c76b336c0ecf642845077181f5423c7cddbe56c12dde981ff2f0a8235c17aa"
        }
        (Some(Origin::FirstParty(original)), _) => match original {
            Original::Merkle => "485206085efff8558a381745d29c26e35e7d938420b825a6c760eefbc7d890d0",
            Original::Range => "88f54e5e93ec75f028e52b2abe26ef2eb7df014dbf77f7fc69db815fe3b91725",
            Original::Member => "ee7ef35c6c16bf9dd4b45b74b05a799fdfab8045852025f9bf9c7c8bfb0bac10",
        },
        (Some(Origin::Crate(_)), _) => return None,
    })
}
