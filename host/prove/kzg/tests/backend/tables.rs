//! A circuit whose table is private: its key, its proofs, and what each check says of it.

use std::sync::Arc;

use aureole_axiom::Axiom;
use aureole_check::{Fault, check, check_unused_rows};
use aureole_ir::{Accumulator, Backend, Circuit, Limits};
use aureole_kzg::{Params, ProofFormat, ProvingKeys};
use aureole_memory::Memory;
use aureole_sdk::{Over, bn254::Fr, halo2_proofs::dev::MockProver, native};
use halo2_axiom::plonk::keygen_vk;

use crate::{evm::call, stock::Stock};

type Plugin = Over<Memory, Fr>;

const INPUT: &str = "[10, 20, 30, 40]";
const AUTHOR: Memory = Memory {
    twist: None,
    array: Some([10, 20, 30, 40]),
};

#[test]
fn it_has_the_key_of_plain_keygen_and_stock_halo2_and_contracts_take_its_proofs() {
    let circuit = Arc::new(native::check::<Plugin>("{}").unwrap());
    let witness = native::witness::<Plugin>("{}", INPUT).unwrap();
    let params = Arc::new(Params::make_forgeable(circuit.shape().k).unwrap());
    crate::gpu::compare(&circuit, &params, &witness);
    let proving = ProvingKeys::new(circuit, Arc::clone(&params)).unwrap();
    let (keys, plain) = (
        proving.verifying(),
        keygen_vk(params.halo2(), &AUTHOR).unwrap(),
    );
    assert_eq!(keys.halo2().transcript_repr(), plain.transcript_repr());

    let proof = proving.prove(&witness, ProofFormat::Halo2).unwrap();
    for combined in [false, true] {
        let stock = Stock::new(params.halo2(), &AUTHOR, combined);
        assert_eq!(stock.verifies(&AUTHOR.instance(), &proof), !combined);
    }

    let proof = proving.prove(&witness, ProofFormat::Evm).unwrap();
    let right = keys.calldata(&witness.public_inputs, &proof).unwrap();
    let mut wrong = right.clone();
    wrong[31] ^= 1;
    for contract in [keys.contract(), keys.small_contract()] {
        let gas = call(&contract.unwrap(), &[right.clone(), wrong.clone()]);
        assert!(gas[0].is_some() && gas[1].is_none(), "{gas:?}");
    }
}

#[test]
fn a_read_that_is_not_in_the_array_fails_the_check_and_the_mock_prover() {
    let wrong = r#"{"twist": "wrong_read"}"#;
    let circuit = native::check::<Plugin>(wrong).unwrap();
    let witness = native::witness::<Plugin>(wrong, INPUT).unwrap();
    let failure = check(&circuit, &witness).unwrap_err().failures.remove(0);
    assert_eq!(
        (failure.fault, failure.row),
        (Fault::Lookup { lookup: 0 }, 11)
    );

    assert_eq!(native::mock::<Plugin>("{}", INPUT), Ok(()));
    let failures = native::mock::<Plugin>(wrong, INPUT).unwrap_err();
    assert!(failures[0].contains("Lookup read"), "{failures:?}");
}

#[test]
fn the_mock_prover_of_zcash_says_that_it_cannot_check_it() {
    let prover = MockProver::run(5, &Axiom::new(AUTHOR), vec![Vec::new(); 2]).unwrap();
    let failure = prover.verify().unwrap_err()[0].to_string();
    assert!(failure.contains("use `native::mock`"), "{failure}");
}

#[test]
fn an_entry_moves_with_its_reads_and_only_the_unread_one_is_free() {
    let circuit = native::check::<Plugin>("{}").unwrap();
    let regions = native::annotate::<Plugin>("{}").unwrap();
    let witness = native::witness::<Plugin>("{}", INPUT).unwrap();
    assert_eq!(circuit.lints(), []);
    check_unused_rows(&circuit, &regions).unwrap();

    let freedom = aureole_audit::freedom(circuit.circuit(), &witness).unwrap();
    assert_eq!(freedom.directions, 3);
    let Err(aureole_audit::Failure::Findings(report)) = aureole_audit::audit::<Plugin>("{}", INPUT)
    else {
        unreachable!("the unread entry is a finding");
    };
    let found = report
        .findings
        .iter()
        // The entries are `u64`s, which the circuit does not check.
        .filter(|it| it.rule != "refused_input")
        .map(|it| (it.count, it.places[0][0].row));
    assert_eq!(Vec::from_iter(found), [(1, 3)], "{report:?}");
}

#[test]
fn misplaced_accumulators_and_malformed_tables_are_refused_by_name() {
    type Change = fn(&mut Circuit);
    let changes: [(Change, &str); 5] = [
        (
            |it| it.accumulator = Some(Accumulator::at(0, 1)),
            "limb 11 is in row 12",
        ),
        (
            |it| {
                it.accumulator = Some(Accumulator {
                    cells: [(0, 0); 12],
                })
            },
            "an earlier limb",
        ),
        (
            |it| it.constraint_system.lookups[0].table = vec![0, 0],
            "it has both",
        ),
        (
            |it| it.constraint_system.lookups[0].computed_table[1] = 99,
            "no expression 99",
        ),
        (
            |it| {
                it.backend = Backend::Halo2Ipa;
                it.constraint_system.fixed_queries[0].rotation = 0;
            },
            "only fixed columns as tables",
        ),
    ];
    for (change, expected) in changes {
        let mut circuit = native::circuit::<Plugin>("{}").unwrap();
        change(&mut circuit);
        let refusal = circuit.check(&Limits::default()).unwrap_err().to_string();
        assert!(refusal.contains(expected), "{refusal}");
    }
}
