//! Roots equal those of `@zk-kit/lean-imt` 2.2.5 with `poseidon-lite` 0.3.0, which printed them.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test that cannot set up should stop at once"
)]

use aureole_audit::{audit, freedom};
use aureole_lean_imt::{LeanImt, LeanImtCircuit, Opening, root};
use aureole_sdk::{
    Over,
    bn254::{Fr, poseidon},
    native,
};
use ff::Field;
use halo2_proofs::dev::MockProver;
use serde_json::json;

/// Roots of the trees with the leaves 1, 2, ... up to so many.
const ROOTS: [(u64, &str); 6] = [
    (
        1,
        "0x0000000000000000000000000000000000000000000000000000000000000001",
    ),
    (
        2,
        "0x115cc0f5e7d690413df64c6b9662e9cf2a3617f2743245519e19607a4417189a",
    ),
    (
        3,
        "0x1e8c05563aa22ff357008db7a754ea0404695de07b950ce845b872a8bcff2ca9",
    ),
    (
        5,
        "0x1973be9a0ac928df30c68c1698876c310c8246a3f215d33764045ec9da859b08",
    ),
    (
        8,
        "0x2057f9fa34cbdc2664d96ba53ade5d0511262b98f56953039be24ee92f9a7677",
    ),
    (
        11,
        "0x153132281aeae384a3b919ed2fe2d39d39dfb17747a2333f4e452d6845818c4d",
    ),
];

const DEPTH_4: &str = r#"{"depth":4}"#;

fn leaves(count: u64) -> Vec<Fr> {
    (1..=count).map(Fr::from).collect()
}

fn input(count: u64, index: u64) -> String {
    let leaves: Vec<String> = leaves(count)
        .iter()
        .map(|leaf| format!("{leaf:?}"))
        .collect();
    json!({ "leaves": leaves, "leaf_index": index }).to_string()
}

#[test]
fn roots_are_those_of_the_javascript_package() {
    for (count, known) in ROOTS {
        assert_eq!(format!("{:?}", root(&leaves(count)).unwrap()), known);
    }
    assert_eq!(root(&[]), None);
}

#[test]
fn every_leaf_of_every_small_tree_satisfies_the_circuit() {
    for count in [1, 2, 3, 5, 11, 16] {
        for index in [0, count / 2, count - 1] {
            let result = native::mock::<Over<LeanImt, Fr>>(DEPTH_4, &input(count, index));
            assert_eq!(result, Ok(()), "leaf {index} of {count}");
        }
    }
}

#[test]
fn public_inputs_are_root_last_index_and_leaf() {
    let witness = native::witness::<Over<LeanImt, Fr>>(DEPTH_4, &input(5, 3)).unwrap();
    let expected = [root(&leaves(5)).unwrap(), Fr::from(4), Fr::from(4)];
    let bytes: Vec<u8> = expected.iter().flat_map(ff::PrimeField::to_repr).collect();
    assert_eq!(witness.public_inputs, bytes);
}

/// What the circuit says to an opening that no honest plugin makes.
fn accepts(opening: &Opening, root: Fr) -> bool {
    let circuit = LeanImtCircuit::new(2).with_opening(opening);
    let public = vec![root, Fr::from(u64::from(opening.last)), opening.leaf];
    let prover = MockProver::run(8, &circuit, vec![public]).unwrap();
    prover.verify().is_ok()
}

#[test]
fn only_the_trees_own_leaves_pass_at_their_own_places() {
    let leaves = leaves(3);
    let root = root(&leaves).unwrap();
    let [pair, none] = [poseidon([leaves[0], leaves[1]]), Fr::ZERO];
    let opening = |leaf, index, last, siblings: [Fr; 2]| Opening {
        leaf,
        index,
        last,
        siblings: siblings.to_vec(),
    };
    assert!(accepts(
        &opening(leaves[0], 0, 2, [leaves[1], leaves[2]]),
        root
    ));
    assert!(accepts(&opening(leaves[2], 2, 2, [none, pair]), root));

    // Another leaf, the same one elsewhere, and an inner node in a leaf's place.
    assert!(!accepts(
        &opening(leaves[1], 0, 2, [leaves[1], leaves[2]]),
        root
    ));
    assert!(!accepts(
        &opening(leaves[0], 1, 2, [leaves[1], leaves[2]]),
        root
    ));
    assert!(!accepts(&opening(pair, 0, 2, [leaves[2], none]), root));
    // Of a tree of two leaves it would be one: so the last index is public.
    assert!(accepts(&opening(pair, 0, 1, [leaves[2], none]), root));
}

#[test]
fn an_index_beyond_the_last_leaf_is_refused() {
    // The third leaf happens to be a hash, so a path through it leads to the root.
    let inner = [Fr::from(7), Fr::from(8)];
    let leaves = [Fr::from(1), Fr::from(2), poseidon(inner)];
    let opening = Opening {
        leaf: inner[1],
        index: 3,
        last: 2,
        siblings: vec![inner[0], poseidon([leaves[0], leaves[1]])],
    };
    assert!(!accepts(&opening, root(&leaves).unwrap()));
}

#[test]
fn a_bad_input_is_refused_with_its_place() {
    let problem = |input: &str| match native::witness::<Over<LeanImt, Fr>>(DEPTH_4, input) {
        Err(native::Error::Input(problem)) => problem.path,
        other => panic!("{other:?}"),
    };
    assert_eq!(problem(&input(3, 3)), "/leaf_index");
    assert_eq!(problem(&input(17, 0)), "/leaves");
    assert_eq!(problem(r#"{"leaves":[],"leaf_index":0}"#), "/leaves");
    let modulus = <Fr as ff::PrimeField>::MODULUS;
    let above = format!(r#"{{"leaves":["{modulus}"],"leaf_index":0}}"#);
    assert_eq!(problem(&above), "/leaves/0");
}

#[test]
fn every_depth_passes_the_platforms_rules() {
    for (depth, k) in [(1, 7), (2, 8), (14, 10), (16, 11), (32, 12)] {
        let params = json!({ "depth": depth }).to_string();
        let circuit = native::check::<Over<LeanImt, Fr>>(&params).unwrap();
        assert_eq!(circuit.circuit().k, k, "depth {depth}");
        assert_eq!(circuit.lints(), [], "depth {depth}");
    }
}

#[test]
fn the_search_finds_no_missing_constraint() {
    let example = include_str!("../src/example.json");
    audit::<Over<LeanImt, Fr>>(DEPTH_4, example).unwrap();
}

#[test]
fn a_prover_chooses_one_element_for_each_height_and_the_leaf() {
    let circuit = native::circuit::<Over<LeanImt, Fr>>(r#"{"depth":2}"#).unwrap();
    let witness = native::witness::<Over<LeanImt, Fr>>(r#"{"depth":2}"#, &input(4, 1)).unwrap();
    assert_eq!(freedom(&circuit, &witness).unwrap().directions, 3);
}

#[test]
fn the_example_satisfies_the_default_circuit() {
    assert_eq!(native::mock_examples::<Over<LeanImt, Fr>>(), Ok(()));
}
