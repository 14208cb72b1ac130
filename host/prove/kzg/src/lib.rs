//! Proofs that a chain can check: KZG over BN254, which stock halo2-axiom verifies, and over BLS12-381, which stock
//! `midnight-proofs` verifies. A circuit names its [`Curve`], and parameters and keys have that of their circuit.

mod accumulator;
mod backend;
#[cfg(feature = "bls12-381")]
mod bls12_381;
mod card;
mod confirm;
mod contract;
mod cost;
mod curve;
mod error;
mod halo2;
mod inputs_first;
mod keys;
mod limits;
mod outline;
mod own;
mod params;
mod phases;
mod proof;
mod proving;
mod rebuild;
mod stock;
mod stored;
mod transcript;
mod values;
mod warm;

pub use aureole_backend::SecondPhase;
pub use backend::Halo2Kzg;
pub use contract::{CONTRACT_ABI, Contract, SOLC_SETTINGS, SOLC_VERSION};
pub use cost::verifying_key_bytes;
pub use curve::Curve;
pub use error::{Error, ParamsFault};
pub use keys::{VerifyingKeys, supports};
pub use limits::{CONTRACT_BYTES_MAX, K_BUILT_IN, K_MAX, K_SLOW};
pub use outline::outline;
pub use params::{
    CEREMONIES, CEREMONY, Ceremony, CeremonyName, Forgeable, KnownCeremony, Origin, Params,
    ParamsDigest, ParamsDir, ParamsSource, PublishedFile, StoredParams, UnsafeSetup,
    published_files,
};
pub use proof::ProofFormat;
pub use proving::ProvingKeys;

#[cfg(feature = "bls12-381")]
pub use params::MidnightFile;
