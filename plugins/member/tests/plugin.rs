//! The plugin over both fields: paths of whole groups, refusals, and the size of its circuits.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_audit::freedom;
use aureole_member::{Group, Member, Poseidon, commitment, to_hex};
use aureole_sdk::{Fp, Over, bn254::Fr, native};
use serde_json::{Value, json};

const DEPTH_3: &str = r#"{"depth": 3}"#;

/// An input for each member of the group whose secrets are 1 to `members`.
fn inputs<F: Poseidon>(members: u64) -> Vec<Value> {
    let commitments = (1..=members).map(|secret| commitment(F::from(secret)));
    let group = Group::new(commitments.collect()).unwrap();
    let input = |(path, secret): (_, u64)| json!({"secret": secret.to_string(), "scope": "2027", "message": "1", "path": path});
    group.paths().zip(1..).map(input).collect()
}

#[test]
fn every_member_of_every_small_group_proves() {
    fn over<F: Poseidon>() {
        for input in [1, 2, 3, 5, 8].into_iter().flat_map(inputs::<F>) {
            let result = native::mock::<Over<Member, F>>(DEPTH_3, &input.to_string());
            assert_eq!(result, Ok(()), "{input}");
        }
    }
    over::<Fp>();
    over::<Fr>();
}

#[test]
fn the_example_satisfies_the_default_circuit() {
    assert_eq!(native::mock_examples::<Member>(), Ok(()));
    assert_eq!(native::mock_examples::<Over<Member, Fr>>(), Ok(()));
}

#[test]
fn a_root_for_ethereum_is_that_of_the_javascript_package_plus_the_size() {
    // Printed by `@zk-kit/lean-imt` 2.2.5 with `poseidon-lite` 0.3.0.
    let known = "0x153132281aeae384a3b919ed2fe2d39d39dfb17747a2333f4e452d6845818c4d";
    let group = Group::new((1..=11_u64).map(Fr::from).collect()).unwrap();
    assert_eq!(to_hex(group.root() - Fr::from(11)), known);
}

#[test]
fn a_prover_chooses_secret_scope_message_and_one_sibling_for_each_height() {
    fn over<F: Poseidon>() {
        let circuit = native::circuit::<Over<Member, F>>(DEPTH_3).unwrap();
        let input = inputs::<F>(8)[5].to_string();
        let witness = native::witness::<Over<Member, F>>(DEPTH_3, &input).unwrap();
        assert_eq!(freedom(&circuit, &witness).unwrap().directions, 3 + 3);
    }
    over::<Fp>();
    over::<Fr>();
}

#[test]
fn a_bad_input_is_refused_with_its_place() {
    let [a, b, c] = [1, 2, 3].map(|secret| commitment(Fp::from(secret)));
    let tree_root = Fp::poseidon([Fp::poseidon([a, b]), c]);
    for (pointer, value, place) in [
        ("/secret", json!("9"), "/path"),
        ("/path/index", json!(1), "/path"),
        ("/path/root", json!(to_hex(tree_root)), "/path/root"),
        ("/path/index", json!(3), "/path/index"),
        ("/path/last_index", json!(8), "/path/last_index"),
        ("/path/siblings", json!(["1"]), "/path/siblings"),
        ("/path/siblings", json!(["1", "2", "3"]), "/path/siblings"),
        ("/path/siblings/1", json!("x"), "/path/siblings/1"),
        ("/message", json!("yes"), "/message"),
    ] {
        let mut input = inputs::<Fp>(3).remove(0);
        *input.pointer_mut(pointer).unwrap() = value;
        let refusal = native::witness::<Member>(DEPTH_3, &input.to_string()).unwrap_err();
        let refusal = refusal.to_string();
        assert!(
            refusal.starts_with(&format!("input: {place}: ")),
            "{refusal}"
        );
    }
}

#[test]
fn every_depth_passes_the_platforms_rules() {
    fn rows<F: Poseidon>() -> [u32; 3] {
        [1, 20, 32].map(|depth| {
            let params = json!({"depth": depth}).to_string();
            let circuit = native::check::<Over<Member, F>>(&params).unwrap();
            assert_eq!(circuit.lints(), [], "depth {depth}");
            circuit.circuit().k
        })
    }
    assert_eq!([rows::<Fp>(), rows::<Fr>()], [[8, 10, 11], [8, 11, 12]]);
}
