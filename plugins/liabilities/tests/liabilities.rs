//! The circuit under halo2's mock prover. The dishonest witnesses are made by hand, past the checks of the plugin.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

use aureole_audit::{audit, freedom};
use aureole_liabilities::{Account, Liabilities, LiabilitiesCircuit, Node, Opening, SumTree, hash};
use aureole_sdk::{Fp, native};
use ff::PrimeField as _;
use halo2_proofs::dev::MockProver;
use serde_json::{Value, json};

const K: u32 = 9;
const SALT: u64 = 7;

fn leaf(name: &str, balance: Fp) -> Node {
    Node::leaf(Account::new(name).unwrap(), Fp::from(SALT), balance)
}

/// A circuit with its witness, and the public inputs that say that its path ends in `top`.
fn attempt(
    name: &str,
    balance: Fp,
    index: u32,
    siblings: &[Node],
    top: Node,
) -> (LiabilitiesCircuit, Vec<Fp>) {
    let [first, second] = Account::new(name).unwrap().0;
    let opening = Opening {
        salt: Fp::from(SALT),
        index,
        siblings: siblings.to_vec(),
    };
    let public = vec![first, second, balance, top.sum, Fp::from(2), top.root(2)];
    (LiabilitiesCircuit::with_opening(opening), public)
}

fn passes((circuit, public): (LiabilitiesCircuit, Vec<Fp>)) -> bool {
    let prover = MockProver::run(K, &circuit, vec![public]).unwrap();
    prover.verify().is_ok()
}

#[test]
fn every_account_of_every_small_list_is_counted_in_the_total() {
    for count in [1_u64, 2, 3, 5] {
        let leaves = (1..=count).map(|at| leaf(&at.to_string(), Fp::from(10 * at)));
        let tree = SumTree::new(leaves.collect()).unwrap();
        assert_eq!(
            tree.top().amount(),
            Some(u128::from(5 * count * (count + 1)))
        );
        for (at, index) in (1..=count).zip(0..) {
            let (name, siblings) = (at.to_string(), tree.siblings(index));
            let says =
                |balance: u64| attempt(&name, Fp::from(balance), index, &siblings, tree.top());
            assert!(passes(says(10 * at)));
            assert!(!passes(says(10 * at + 1)));
        }
    }
}

#[test]
fn a_negative_or_oversized_balance_cannot_lower_the_total() {
    let (honest, limit) = (Fp::from(100), Fp::from_u128(1 << 96));
    for (other, is_allowed) in [
        (limit - Fp::from(1), true),
        (limit, false),
        (-Fp::from(60), false),
    ] {
        let (ada, shell) = (leaf("ada", honest), leaf("shell", other));
        let top = Node::parent(ada, shell);
        assert_eq!(passes(attempt("ada", honest, 0, &[shell], top)), is_allowed);
        assert_eq!(passes(attempt("shell", other, 1, &[ada], top)), is_allowed);
        assert!(SumTree::new(vec![ada, shell]).is_none());
    }
}

#[test]
fn two_customers_cannot_be_shown_different_sums_of_each_other() {
    // Each has 100, and the custodian tells both that the other has nothing.
    let balance = Fp::from(100);
    let [ada, bob] = ["ada", "bob"].map(|name| leaf(name, balance));
    let emptied = |node: Node| Node {
        sum: Fp::from(0),
        ..node
    };
    let top = Node::parent(ada, emptied(bob));
    assert!(passes(attempt("ada", balance, 0, &[emptied(bob)], top)));
    assert!(!passes(attempt("bob", balance, 1, &[emptied(ada)], top)));
}

#[test]
fn two_customers_cannot_share_a_leaf_and_a_parent_is_no_leaf() {
    let balance = Fp::from(100);
    let (ada, empty) = (leaf("ada", balance), Node::default());
    let top = Node::parent(ada, empty);
    assert!(!passes(attempt("bob", balance, 0, &[empty], top)));
    // This parent hashes what the leaf does, but for the tag.
    let left = Node {
        hash: hash(Account::new("ada").unwrap().0),
        sum: balance,
    };
    let right = Node {
        hash: Fp::from(SALT),
        ..empty
    };
    assert_ne!(Node::parent(left, right), ada);
}

#[test]
fn the_search_finds_no_missing_constraint() {
    audit::<Liabilities>(r#"{"depth": 2}"#, &example().to_string()).unwrap();
}

fn example() -> Value {
    serde_json::from_str(include_str!("../src/example.json")).unwrap()
}

#[test]
fn the_example_proves_and_a_prover_chooses_only_the_leaf_and_the_siblings_hashes() {
    assert_eq!(native::mock_examples::<Liabilities>(), Ok(()));
    let params = r#"{"depth": 2}"#;
    let circuit = native::circuit::<Liabilities>(params).unwrap();
    let witness = native::witness::<Liabilities>(params, &example().to_string()).unwrap();
    // The account's two elements, the salt and the decimal places. Sums and sides have only whole values.
    assert_eq!(freedom(&circuit, &witness).unwrap().directions, 4 + 2);
}

#[test]
fn a_bad_input_is_refused_with_its_place() {
    let (too_large, empty) = (
        json!((1_u128 << 96).to_string()),
        json!({"hash": "0", "sum": 0}),
    );
    for (place, value) in [
        ("/account", json!("")),
        ("/account", json!("a".repeat(63))),
        ("/account", json!("ada\0")),
        ("/balance", too_large.clone()),
        ("/decimals", json!(29)),
        ("/index", json!(2)),
        ("/siblings", json!([empty, empty])),
        ("/siblings/0/sum", too_large),
    ] {
        let mut input = example();
        *input.pointer_mut(place).unwrap() = value;
        let refusal = native::witness::<Liabilities>(r#"{"depth": 1}"#, &input.to_string());
        let refusal = refusal.unwrap_err().to_string();
        assert!(
            refusal.starts_with(&format!("input: {place}: ")),
            "{refusal}"
        );
    }
}

#[test]
fn half_a_million_accounts_fit_a_thousand_rows() {
    let rows = [1, 19, 24].map(|depth| {
        let circuit = native::check::<Liabilities>(&json!({"depth": depth}).to_string()).unwrap();
        assert_eq!(circuit.lints(), [], "depth {depth}");
        circuit.circuit().k
    });
    assert_eq!(rows, [8, 10, 11]);
}
