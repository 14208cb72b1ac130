//! Checks the clients' test vectors against the code of the SDK and of the first-party plugins.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    reason = "a test that cannot go on fails"
)]

use aureole_liabilities::{Account, Liabilities, Node, SumTree};
use aureole_member::{Group, Poseidon, to_hex};
use aureole_sdk::lean_imt::Tree;
use aureole_sdk::{CircuitField, Fp, Plugin as _, bn254::Fr, field_element, ir::FieldElement};
use serde_json::{Value, json};

/// The cases at a JSON pointer.
fn cases(pointer: &str) -> Vec<Value> {
    let file = include_str!("../../../host/client/vectors.json");
    let vectors: Value = serde_json::from_str(file).unwrap();
    list(vectors.pointer(pointer).unwrap()).to_vec()
}

fn cases_over(field: &str, pointer: &str) -> Vec<Value> {
    let mut cases = cases(pointer);
    cases.retain(|case| case["field"] == field);
    assert!(!cases.is_empty());
    cases
}

fn list(value: &Value) -> &[Value] {
    let items = value.as_array().unwrap();
    assert!(!items.is_empty());
    items
}

fn number(value: &Value) -> u32 {
    value.as_u64().unwrap().try_into().unwrap()
}

fn element<F: CircuitField>(value: &Value) -> F {
    field_element("", value.as_str().unwrap()).unwrap()
}

fn elements<F: CircuitField>(value: &Value) -> Vec<F> {
    list(value).iter().map(element).collect()
}

#[test]
fn the_sdk_reads_the_same_texts_as_elements() {
    for case in cases("/notation/accepted") {
        assert_eq!(to_hex::<Fp>(element(&case["text"])), case["element"]);
    }
    for text in cases("/notation/refused") {
        let read = field_element::<Fp>("", text.as_str().unwrap());
        assert!(read.is_err(), "{text}");
    }
}

#[test]
fn the_hashes_are_those_of_the_plugins() {
    for case in cases_over("pasta", "/poseidon") {
        let hash = match elements(&case["inputs"])[..] {
            [a] => Fp::poseidon([a]),
            [a, b] => aureole_preimage::digest([a, b]),
            [a, b, c] => Fp::poseidon([a, b, c]),
            [a, b, c, d] => Fp::poseidon([a, b, c, d]),
            [a, b, c, d, e] => Fp::poseidon([a, b, c, d, e]),
            _ => panic!("add this length: {case}"),
        };
        assert_eq!(to_hex(hash), case["hash"]);
    }
    for case in cases_over("bn254", "/poseidon") {
        let pair = elements(&case["inputs"]).try_into().unwrap();
        assert_eq!(to_hex(aureole_sdk::bn254::poseidon(pair)), case["hash"]);
    }
}

#[test]
fn commitments_and_nullifiers_are_the_hashes_that_the_manual_names() {
    let [one, two] = [1, 2].map(Fp::from);
    assert_eq!(aureole_range::commitment(1, two), Fp::poseidon([one, two]));
    assert_eq!(
        aureole_member::nullifier(one, two),
        Fp::poseidon([one, two])
    );
    assert_eq!(
        aureole_member::commitment(two),
        Fp::poseidon([two, Fp::from(0)])
    );
}

/// Compares with the whole tree, filled with zeros.
fn fixed_trees<F: Poseidon>(field: &str) {
    for case in cases_over(field, "/merkle_trees") {
        let mut leaves = elements::<F>(&case["leaves"]);
        leaves.resize(1 << number(&case["depth"]), F::ZERO);
        let root = to_hex(Tree::new(leaves.clone(), F::poseidon).root().unwrap());
        let paths: Vec<_> = Group::new(leaves).unwrap().paths().collect();
        for expected in list(&case["paths"]) {
            let path = &paths[number(&expected["index"]) as usize];
            let path = json!({"root": root, "index": path.index, "siblings": path.siblings});
            assert_eq!(&path, expected);
        }
    }
}

#[test]
fn the_trees_of_a_fixed_depth_are_whole_trees_with_zeros() {
    fixed_trees::<Fp>("pasta");
    fixed_trees::<Fr>("bn254");
}

fn lean_trees<F: Poseidon>(field: &str) {
    for case in cases_over(field, "/lean_trees") {
        let leaves = elements::<F>(&case["leaves"]);
        let tree_root = to_hex(Tree::new(leaves.clone(), F::poseidon).root().unwrap());
        let group = Group::new(leaves).unwrap();
        assert_eq!(to_hex(group.root()), case["group_root"]);
        for expected in list(&case["paths"]) {
            let mut path = json!(group.paths().nth(number(&expected["index"]) as usize));
            path["root"] = json!(tree_root);
            assert_eq!(&path, expected);
        }
    }
}

#[test]
fn the_lean_trees_are_those_of_member() {
    lean_trees::<Fp>("pasta");
    lean_trees::<Fr>("bn254");
}

#[test]
fn the_roots_over_bytes_are_those_of_merkle() {
    let bytes = |leaf: &Value| {
        let mut bytes = FieldElement::from_hex(leaf.as_str().unwrap()).unwrap().0;
        bytes.reverse();
        bytes
    };
    for case in cases("/merkle_plugin") {
        let leaves: Vec<_> = list(&case["leaves"]).iter().map(bytes).collect();
        let root = aureole_merkle::root(&leaves, number(&case["depth"])).unwrap();
        assert_eq!(to_hex(root), case["root"]);
    }
}

#[test]
fn the_sum_trees_are_those_of_liabilities() {
    let leaf = |entry: &Value| {
        let account = Account::new(entry["account"].as_str().unwrap()).unwrap();
        Node::leaf(account, element(&entry["salt"]), element(&entry["balance"]))
    };
    for case in cases("/sum_trees") {
        let accounts = list(&case["accounts"]);
        let tree = SumTree::new(accounts.iter().map(leaf).collect()).unwrap();
        let depth = number(&case["depth"]);
        let empty = vec![Node::default(); (depth - tree.depth()) as usize];
        let top = tree.top().top(0, &empty);
        let root = top.root(number(&case["decimals"]));
        assert_eq!(
            [root, top.sum],
            [element(&case["root"]), element(&case["total"])]
        );
        for path in list(&case["paths"]) {
            let mut input = path.as_object().unwrap().clone();
            let account = &accounts[number(&path["index"]) as usize];
            input.extend(account.as_object().unwrap().clone());
            let input = serde_json::from_value(input.into()).unwrap();
            let params = aureole_liabilities::Params { depth };
            let (_, public) = Liabilities::assign(&params, input).unwrap();
            assert_eq!(public.last(), Some(&root));
        }
    }
}
