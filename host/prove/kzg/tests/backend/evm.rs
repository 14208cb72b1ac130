//! Deploys a contract and compares its size and gas with the estimates.

use aureole_kzg::{CONTRACT_ABI, Contract, SOLC_SETTINGS, SOLC_VERSION};
use aureole_servers::{Call, Solidity};
use serde_json::Value;

/// Calls a contract. Returns the gas of each call, or nothing where the contract reverted.
pub(crate) fn call(contract: &Contract, calls: &[Vec<u8>]) -> Vec<Option<u64>> {
    let solidity = Solidity {
        source: &contract.source,
        solc: SOLC_VERSION,
        settings: SOLC_SETTINGS,
    };
    let deployed = solidity.deploy(calls).unwrap();
    let abi: Value = serde_json::from_str(CONTRACT_ABI).unwrap();
    let entries = deployed.abi.as_array().unwrap().iter();
    let callable = entries.filter(|entry| entry["type"] != "constructor");
    assert_eq!(Value::from_iter(callable.cloned()), abi);
    for call in &deployed.calls {
        let accepted = matches!(call, Call::Accepted { returned, .. } if returned == "0x");
        assert!(accepted || call.is_reverted(), "{call:?}");
    }
    let gas: Vec<Option<u64>> = deployed.calls.iter().map(Call::gas).collect();
    let accepted = gas.iter().flatten().copied().next();
    eprintln!(
        "contract: {} B, {accepted:?} gas; estimated: {} B, {} gas",
        deployed.code_bytes, contract.code_bytes, contract.gas
    );
    assert_eq!(contract.code_bytes, deployed.code_bytes);
    assert!(accepted.is_none_or(|gas| is_near(contract.gas, gas)));
    gas
}

/// Whether an estimate is right within 3%. Zeros cost less gas than other bytes, and a proof has a random number.
fn is_near(estimate: u64, real: u64) -> bool {
    estimate.abs_diff(real) <= real * 3 / 100
}
