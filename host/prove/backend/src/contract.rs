//! A contract that verifies proofs on a chain, and its cost.

use serde::{Deserialize, Serialize};

/// A contract that verifies a circuit's proofs on a chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contract {
    /// Its source, in Solidity.
    pub solidity: String,
    /// Its interface, as JSON.
    pub abi: String,
    /// The version of solc that it is for.
    pub solc_version: String,
    /// The `settings` of solc's JSON input.
    pub solc_settings: String,
    /// What it takes on the chain.
    pub cost: ContractCost,
    /// The verifying key that it contains, as the bytes of a stored key.
    pub verifying_key: Vec<u8>,
}

/// What a contract takes on the chain, and what its proofs depend on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContractCost {
    /// Bytes of its code, within 2%.
    pub code_bytes: u64,
    /// The most that the chain takes.
    pub code_bytes_max: u64,
    /// The one length of a call.
    pub calldata_bytes: u64,
    /// Gas of a verifying transaction, within 2%. Each zero byte of calldata saves 12.
    pub gas: u64,
    /// SHA-256 of the public parameters, in hex.
    pub params_digest: String,
    /// The parameters' secret is known: proofs can be forged.
    pub forgeable: bool,
}
