//! halo2's two opening arguments, and the prover compiled for each: columns in, transcript out.
//!
//! This crate depends on no halo2, so a patch that replaces halo2 can depend on it.

mod compiled;
#[cfg(feature = "ipa")]
mod ipa;
pub mod library;
mod limits;
#[cfg(feature = "shplonk")]
mod shplonk;

#[cfg(feature = "ipa")]
pub use ipa::Ipa;
#[cfg(feature = "shplonk")]
pub use shplonk::Shplonk;
