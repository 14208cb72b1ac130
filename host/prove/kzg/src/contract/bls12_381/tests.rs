//! The contract beside stock's verifier, on anvil.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_backend::ProverKind;
use aureole_servers::{Anvil, Solidity, Trial};

use super::{Assembled, Program, assemble, verifier};
use crate::{
    CONTRACT_BYTES_MAX, Forgeable, ProofFormat, SOLC_SETTINGS, SOLC_VERSION, VerifyingKeys,
    bls12_381::{POINT_BYTES, products, tests::Random},
    stock::StockKey,
};

/// A circuit with its contract, and the calldata of a valid proof.
struct Case {
    random: Random,
    keys: VerifyingKeys<Forgeable>,
    witnesses: u32,
    contract: Assembled,
    inputs_bytes: usize,
    valid: Vec<u8>,
}

/// Turns each word between the calldata's order of bytes and that of public inputs.
fn reversed(words: &[u8]) -> Vec<u8> {
    words
        .chunks(32)
        .flat_map(|word| word.iter().rev().copied())
        .collect()
}

fn trial<'a>(code: &'a [u8], data: &'a [u8]) -> Trial<'a> {
    Trial { code, data, wei: 0 }
}

impl Case {
    fn new(seed: u64, inputs: u32, witnesses: u32) -> Self {
        let random = Random::new(seed, inputs);
        let proving = random.keys(ProverKind::Aureole);
        let ((inputs, proof), keys) = (random.proof(&proving, witnesses), proving.verifying());
        let StockKey::Bls12381(key) = &*keys.key else {
            unreachable!("the circuit is over this curve");
        };
        Self {
            contract: verifier(&random.circuit, key, witnesses).unwrap(),
            inputs_bytes: inputs.len(),
            valid: [reversed(&inputs), proof].concat(),
            random,
            keys,
            witnesses,
        }
    }

    fn stock_accepts(&self, calldata: &[u8]) -> bool {
        calldata
            .split_at_checked(self.inputs_bytes)
            .is_some_and(|(inputs, proof)| {
                let verdicts = self.keys.verify_batch_of(
                    self.witnesses,
                    &[(&reversed(inputs), proof)],
                    ProofFormat::Evm,
                );
                verdicts[0].is_ok()
            })
    }

    fn changed(&self, change: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
        let mut calldata = self.valid.clone();
        change(&mut calldata);
        calldata
    }

    /// Each word with its first or its last bit flipped, the point at infinity at each word, and other lengths.
    fn damaged(&self) -> Vec<Vec<u8>> {
        let end = self.valid.len();
        let mut all = Vec::from_iter(
            [0, end - 1, end + 1, end + 32].map(|bytes| self.changed(|it| it.resize(bytes, 0))),
        );
        for at in (0..end).step_by(32) {
            all.push(self.changed(|it| it[at] ^= 0x80));
            all.push(self.changed(|it| it[at + 31] ^= 1));
            all.push(self.changed(|it| it[at..end.min(at + POINT_BYTES)].fill(0)));
        }
        all.extend([vec![0; end], self.without_a_sum()]);
        all
    }

    /// A point off the curve, so that the chain writes no sum, and an opening at infinity, which fits a sum of zeros.
    fn without_a_sum(&self) -> Vec<u8> {
        let opening = self.valid.len() - POINT_BYTES;
        self.changed(|it| {
            it[self.inputs_bytes + POINT_BYTES - 1] ^= 1;
            it[opening..].fill(0);
        })
    }

    /// Both verifiers accept the valid proof and refuse each of the others, and the chain takes little gas for that.
    fn agree_on(&self, anvil: &Anvil, others: &[Vec<u8>]) {
        let calls = Vec::from_iter([&self.valid].into_iter().chain(others));
        let outcomes = anvil
            .run(
                calls
                    .iter()
                    .map(|data| trial(&self.contract.bytecode, data)),
            )
            .unwrap();
        assert_eq!(outcomes.len(), calls.len());
        for (index, (call, outcome)) in calls.iter().zip(&outcomes).enumerate() {
            assert_eq!(
                [self.stock_accepts(call), outcome.is_accepted],
                [index == 0; 2],
                "call {index}"
            );
            assert!(
                outcome.gas < 2 * outcomes[0].gas,
                "call {index} took {} gas",
                outcome.gas
            );
        }
    }
}

#[test]
fn the_contract_and_stock_agree_on_random_circuits() {
    let anvil = Anvil::start().unwrap();
    for seed in 0..24 {
        let case = Case::new(seed, seed as u32 % 5, 1 + seed as u32 % 3);
        let some = case.damaged().into_iter().skip(seed as usize).step_by(24);
        case.agree_on(&anvil, &Vec::from_iter(some));
    }
}

#[test]
fn both_refuse_a_proof_with_any_word_damaged() {
    let (anvil, case) = (Anvil::start().unwrap(), Case::new(2, 3, 2));
    case.agree_on(&anvil, &case.damaged());
}

#[test]
fn both_refuse_a_proof_that_was_made_with_an_unreduced_scalar_or_a_point_outside_the_subgroup() {
    let (anvil, case) = (Anvil::start().unwrap(), Case::new(3, 2, 1));
    case.agree_on(&anvil, &case.random.cheats(&case.keys));
}

#[test]
fn each_statement_that_is_dropped_changes_a_verdict() {
    // With several products, the permutation argument has each of its constraints.
    let seed = (0..).find(|seed| products(Random::new(*seed, 3).circuit.shape()) > 1);
    let (anvil, case) = (Anvil::start().unwrap(), Case::new(seed.unwrap(), 3, 1));
    let lines = Vec::from_iter(case.contract.program.code.lines());
    let mutants = (0..lines.len()).filter_map(|index| {
        let code = [&lines[..index], &lines[index + 1..]].concat().join("\n");
        Some((
            lines[index],
            assemble::bytecode(&Program {
                code,
                table: Vec::new(),
            })?,
        ))
    });
    let mut alive = Vec::from_iter(mutants);
    assert!(alive.len() > 250, "{}", alive.len());

    let mut refused = case.random.cheats(&case.keys);
    refused.extend([
        case.without_a_sum(),
        case.changed(|it| it.push(0)),
        case.changed(|it| it[31] ^= 1),
    ]);
    let right = [(&case.valid, 0, true), (&case.valid, 1, false)];
    for (data, wei, is_accepted) in right
        .into_iter()
        .chain(refused.iter().map(|data| (data, 0, false)))
    {
        let mut outcomes = anvil
            .run(alive.iter().map(|(_, code)| Trial { code, data, wei }))
            .unwrap()
            .into_iter();
        alive.retain(|_| outcomes.next().unwrap().is_accepted == is_accepted);
    }
    // Only a hash that is a root of unity has no inverse, and code that ends returns anyway.
    let alive = Vec::from_iter(alive.iter().map(|(line, _)| *line));
    assert!(
        matches!(alive[..], [inverse, "return(0, 0)"] if inverse.starts_with("if iszero(eq(mulmod(")),
        "{alive:#?}"
    );
}

#[test]
fn a_chain_without_the_precompiled_contracts_accepts_nothing() {
    let (anvil, case) = (Anvil::start_at("cancun").unwrap(), Case::new(4, 1, 1));
    let calls = [
        case.valid.clone(),
        case.without_a_sum(),
        vec![0; case.valid.len()],
    ];
    let outcomes = anvil
        .run(
            calls
                .iter()
                .map(|data| trial(&case.contract.bytecode, data)),
        )
        .unwrap();
    assert_eq!(
        Vec::from_iter(outcomes.iter().map(|it| it.is_accepted)),
        [false; 3]
    );
}

#[test]
fn solc_and_another_evm_confirm_the_code_and_the_gas_for_256_public_inputs() {
    let case = Case::new(5, 256, 1);
    let contract = case.keys.contract().unwrap();
    let solidity = Solidity {
        source: &contract.source,
        solc: SOLC_VERSION,
        settings: SOLC_SETTINGS,
    };
    let deployed = solidity
        .deploy(&[
            case.valid.clone(),
            case.changed(|it| it[255 * 32 + 31] ^= 1),
        ])
        .unwrap();
    assert_eq!(deployed.code_bytes, contract.code_bytes);
    assert!(contract.code_bytes <= CONTRACT_BYTES_MAX && deployed.calls[1].is_reverted());
    let zeros: u64 = case.valid.iter().map(|byte| u64::from(*byte == 0)).sum();
    let gas = deployed.calls[0].gas().unwrap() + 12 * zeros;
    assert!(
        contract.gas.abs_diff(gas) <= gas / 50,
        "{} for {gas}",
        contract.gas
    );
}
