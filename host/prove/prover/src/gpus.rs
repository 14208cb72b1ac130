//! Finds a machine's GPUs, and has each prove a known circuit.

#[cfg(feature = "evm")]
mod known;

use aureole_backend::Gpus;
use serde::{Deserialize, Serialize};

/// A GPU whose proofs stock halo2 has accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestedGpu {
    /// The driver's number for it.
    pub number: usize,
    /// The card's model.
    pub name: String,
    /// Its free memory.
    pub memory_bytes: u64,
    /// The smallest k that it gets.
    pub k_min: u32,
}

/// Returns the GPUs that pass, and why the others do not. Each card stays open until the process ends.
#[cfg(feature = "evm")]
#[must_use]
pub fn test_gpus(gpus: &Gpus, k_min: u32) -> (Vec<TestedGpu>, Vec<String>) {
    use aureole_backend::Card as _;
    use aureole_gpu::ChosenCard;

    let all = ChosenCard::new(gpus.clone(), 0);
    let (numbers, mut passed) = (all.numbers(), Vec::new());
    let mut problems = all.take_problems();
    for number in numbers {
        let only = match gpus {
            Gpus::Emulated => Gpus::Emulated,
            _ => Gpus::Numbered(vec![number]),
        };
        let card = std::sync::Arc::new(ChosenCard::new(only, 0));
        if let Some((name, memory_bytes)) = card.name_and_free_bytes() {
            match known::prove(card.clone()) {
                Ok(()) => passed.push(TestedGpu {
                    number,
                    name,
                    memory_bytes,
                    k_min,
                }),
                Err(why) => problems.push(format!("GPU {number} is not used: {why}")),
            }
        }
        problems.extend(card.take_problems());
    }
    (passed, problems)
}

/// A GPU serves only BN254, which this build lacks.
#[cfg(not(feature = "evm"))]
#[must_use]
pub fn test_gpus(_: &Gpus, _: u32) -> (Vec<TestedGpu>, Vec<String>) {
    (Vec::new(), Vec::new())
}
