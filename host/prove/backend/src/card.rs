//! The setting that chooses the GPUs on which a backend may prove.

use serde::{Deserialize, Serialize};

/// The GPUs that may prove.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    rename_all = "snake_case",
    expecting = r#"expected "all", "none", "emulated", or a list of the cards' numbers such as [0, 2]"#
)]
pub enum Gpus {
    /// Each of NVIDIA's cards that passes its test.
    #[default]
    All,
    /// Only the processor proves.
    None,
    /// The processor runs the GPU's kernels. It is slow, and for tests.
    Emulated,
    /// The cards with these numbers.
    #[serde(untagged)]
    Numbered(Vec<usize>),
}

impl Gpus {
    /// The smallest k that goes to a card by default. Below it, waiting for the card takes much of a proof.
    pub const K_MIN: u32 = 15;
}
