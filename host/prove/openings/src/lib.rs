//! The opening arguments of halo2 and its forks, and the prover compiled for each: columns in, transcript out.
//!
//! This crate depends on no halo2, so a patch that replaces halo2 can depend on it.

mod compiled;
#[cfg(feature = "ipa")]
mod ipa;
#[cfg(any(feature = "shplonk", feature = "midnight"))]
mod keygen;
#[cfg(any(feature = "shplonk", feature = "midnight"))]
mod kzg;
pub mod library;
mod limits;
#[cfg(feature = "midnight")]
mod midnight;
#[cfg(feature = "shplonk")]
mod shplonk;
#[cfg(feature = "ipa")]
mod verifying;

#[cfg(feature = "ipa")]
pub use ipa::Ipa;
#[cfg(feature = "midnight")]
pub use midnight::Midnight;
#[cfg(feature = "shplonk")]
pub use shplonk::Shplonk;
