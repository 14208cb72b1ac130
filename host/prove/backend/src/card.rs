//! A GPU that a backend may prove on, and the settings that choose it.

use std::fmt;

use aureole_kernels::{Arithmetic, device::Fault};
use serde::{Deserialize, Serialize};

/// A GPU, as a backend sees it. A backend whose curve it does not serve never asks for it.
pub trait Card: fmt::Debug + Send + Sync {
    /// Its arithmetic, and the bytes that a new key's tables may take. `None` leaves a circuit of 2^k rows to the
    /// processor.
    fn offer(&self, k: u32) -> Option<(Arithmetic, u64)>;

    /// Hears of a fault, after the backend has dropped its keys on the card.
    fn after_fault(&self, fault: &Fault);

    /// What has gone wrong since the last call, for the operator's log.
    fn take_problems(&self) -> Vec<String>;
}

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
