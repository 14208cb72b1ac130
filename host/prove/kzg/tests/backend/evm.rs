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
    let mut each = gas.iter().zip(calls);
    let accepted = each.find_map(|(gas, calldata)| Some((*gas)? + saved_by_zeros(calldata)));
    eprintln!(
        "contract: {} B, {accepted:?} gas without zeros; estimated: {} B, {} gas",
        deployed.code_bytes, contract.code_bytes, contract.gas
    );
    assert_eq!(contract.code_bytes, deployed.code_bytes);
    assert!(accepted.is_none_or(|gas| contract.gas.abs_diff(gas) <= gas / 50));
    gas
}

/// A zero byte takes 12 gas less than another, and a proof has a random number of them.
fn saved_by_zeros(calldata: &[u8]) -> u64 {
    calldata.iter().map(|byte| 12 * u64::from(*byte == 0)).sum()
}
