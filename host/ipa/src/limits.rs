//! The limits of this crate, each with its reason.

/// Largest k that parameters are made for.
///
/// Generation doubles with k: 9 s at k = 14 on two cores, so 2.5 minutes and a 16 MiB file at
/// 18, after which a node should rather be given the file. A node's own limit is lower
/// ([`aureole_ir::Limits`]); this one keeps a mistake there from filling a disk.
pub const K_MAX: u32 = 18;

/// Most proofs that share one multiexponentiation.
///
/// At k = 11 a proof costs a quarter less in a batch of 256 than in one of 64. In a batch of 512 it
/// costs more again, because halo2 scales all terms so far for each further proof. Larger batches
/// go in several runs.
pub const BATCH_MAX: usize = 256;
