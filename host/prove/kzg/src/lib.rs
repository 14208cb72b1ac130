//! Proofs that a chain can check: KZG over BN254, which stock halo2-axiom verifies.

mod accumulator;
mod backend;
mod card;
mod confirm;
mod contract;
mod cost;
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
mod stored;
mod transcript;
mod values;
mod warm;

pub use aureole_backend::SecondPhase;
pub use backend::Halo2Kzg;
pub use contract::{CONTRACT_ABI, Contract, SOLC_SETTINGS, SOLC_VERSION};
pub use cost::verifying_key_bytes;
pub use error::{Error, ParamsFault};
pub use keys::{CRATES, VerifyingKeys, supports};
pub use limits::{CONTRACT_BYTES_MAX, K_BUILT_IN, K_MAX, K_SLOW};
pub use outline::outline;
pub use params::{
    CEREMONIES, CEREMONY, Ceremony, CeremonyName, Forgeable, KnownCeremony, Origin, Params,
    ParamsDigest, ParamsDir, ParamsSource, PublishedFile, StoredParams, UnsafeSetup,
    published_files,
};
pub use proof::ProofFormat;
pub use proving::ProvingKeys;
