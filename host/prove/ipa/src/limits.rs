//! The limits of this crate, each with its reason.

/// Largest k that parameters are made for.
///
/// The file has 1 GiB at k = 24. A worker's memory usually sets a lower limit.
pub const K_MAX: u32 = 24;

/// Most proofs that share one MSM.
///
/// At k = 11 a proof costs a quarter less in a batch of 256 than in one of 64. In a batch of 512 it
/// costs more again, because halo2 scales all terms so far for each further proof. Larger batches
/// go in several runs.
pub const BATCH_MAX: usize = 256;
