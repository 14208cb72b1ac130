//! Version 0.3.0 of the contract, and memory for large circuits.

use std::sync::LazyLock;

use aureole_ir::{self as ir, Accumulator};
use aureole_memory::Memory;
use aureole_runtime::{Limits, MEMORY_RESERVATION, Plugin, Sandbox};
use aureole_sdk::{Over, bn254::Fr, native};

use crate::first_party::{component, load};
use crate::fixture::{self, Parts};

const INPUT: &str = "[10, 20, 30, 40]";
const WITH_ACCUMULATOR: &str = r#"{"twist": "accumulator"}"#;

static MEMORY: LazyLock<Plugin> = LazyLock::new(|| load("fixtures/memory"));

fn answers_as_native_code(plugin: &Plugin) {
    let circuit = native::circuit::<Over<Memory, Fr>>("{}").unwrap();
    assert_eq!(plugin.circuit("{}").unwrap().value, circuit);
    let witness = native::witness::<Over<Memory, Fr>>("{}", INPUT).unwrap();
    assert_eq!(plugin.witness("{}", INPUT).unwrap().value, witness);
}

#[test]
fn columns_arrive_in_pieces_and_the_accumulator_with_its_circuit() {
    answers_as_native_code(&MEMORY);
    let taker = Box::new(|pieces: &[&[u8]]| pieces.len() == 2);
    let handed = MEMORY.witness_to("{}", INPUT, taker).unwrap().value;
    assert_eq!(handed.taken, Some(32 * (4 + 12)));

    let circuit = MEMORY.circuit(WITH_ACCUMULATOR).unwrap().value;
    assert_eq!(circuit.accumulator, Some(Accumulator::at(0, 0)));
    circuit.check(&ir::Limits::default()).unwrap();
}

#[test]
fn a_host_without_pieces_gets_the_same_answers_but_never_an_accumulator() {
    // Under a version that this host does not know, it ignores the interface as an older host does.
    let (mut bytes, name) = (component("fixtures/memory"), b"pieces@0.3.0");
    for at in 0..bytes.len() {
        if bytes[at..].starts_with(name) {
            bytes[at..][..name.len()].copy_from_slice(b"pieces@0.9.0");
        }
    }
    let plugin = fixture::load(&bytes).unwrap();
    answers_as_native_code(&plugin);
    let refusal = plugin.circuit(WITH_ACCUMULATOR).unwrap_err().to_string();
    assert!(refusal.contains("upgrade the node"), "{refusal}");
}

#[test]
fn what_cannot_be_proved_is_refused_by_name_and_is_no_trap() {
    let circuit = |twist: &str| MEMORY.circuit(&format!(r#"{{"twist": "{twist}"}}"#));
    for (twist, expected) in [
        (
            "third_phase",
            "advice column 3: it belongs to a third phase",
        ),
        ("overwrite", "two regions assign row 2 of advice column 0"),
    ] {
        let failure = circuit(twist).unwrap_err();
        assert_eq!(failure.code(), "circuit.backend");
        assert!(failure.to_string().contains(expected), "{failure}");
    }
    let recorded = circuit("simple_selector").unwrap().value;
    let refusal = recorded.check(&ir::Limits::default()).unwrap_err();
    assert_eq!(
        (refusal.code, &*refusal.item),
        ("ir.selector", "table column 1 of lookup 0")
    );
}

#[test]
fn a_plugin_may_be_given_four_gibibytes() {
    let parts = Parts {
        circuit: "(drop (memory.grow (i32.sub (i32.const 65536) (memory.size))))
            (i32.store (i32.const -4) (i32.const 1536)) (i32.load (i32.const -4))",
        ..Parts::default()
    };
    let limits = Limits {
        memory_bytes: MEMORY_RESERVATION,
        ..Limits::default()
    };
    let code = fixture::trusted(&parts.build()).unwrap();
    let plugin = Sandbox::new(limits).unwrap().load(&code).unwrap();
    assert_eq!(plugin.circuit("{}").unwrap().memory_bytes, 4 << 30);
}
