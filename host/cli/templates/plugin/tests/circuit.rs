//! The circuit under halo2's mock prover, natively: `cargo test`.

use __ident__::ProductPlugin;
use aureole_sdk::native;

#[test]
fn factors_pass_under_their_product() {
    native::mock::<ProductPlugin>(r#"{"factors":3}"#, r#"{"factors":[2,3,5]}"#).unwrap();
}

#[test]
fn the_examples_satisfy_the_default_circuit() {
    native::mock_examples::<ProductPlugin>().unwrap();
}

#[test]
fn the_circuit_keeps_the_rules_of_the_platform() {
    native::check::<ProductPlugin>(r#"{"factors":3}"#).unwrap();
}

#[test]
fn the_circuit_grows_with_the_number_of_factors() {
    let k = |params| native::check::<ProductPlugin>(params).unwrap().shape().k;
    assert_eq!(k(r#"{"factors":3}"#), 4);
    assert_eq!(k(r#"{"factors":1000}"#), 10);
}

// The same search as `aureole plugin fuzz`. It does not find every missing constraint.
#[test]
fn the_audit_finds_no_missing_constraint() {
    aureole_audit::audit_examples::<ProductPlugin>().unwrap();
}

// No witness satisfies the circuit, however a prover computes it.
#[test]
fn a_wrong_product_is_impossible() {
    let (input, public) = (r#"{"factors":[2,3,5]}"#, r#"{"product":31}"#);
    aureole_audit::impossible::<ProductPlugin>(r#"{"factors":3}"#, input, public).unwrap();
}

#[test]
fn too_few_factors_are_refused_at_their_place() {
    let refused = native::witness::<ProductPlugin>(r#"{"factors":3}"#, r#"{"factors":[7,2]}"#);
    assert!(refused.unwrap_err().to_string().contains("/factors"));
}
