//! Version 0.5.0 of the contract: the names of cells.

use aureole_build::Component;

use crate::first_party::load;
use crate::fixture::{self, Load as _, Parts};

#[test]
fn a_plugin_of_the_sdk_names_its_cells() {
    let (plugin, cells) = (load("fixtures/leaky"), [(1, 0), (0, 9), (0, 0)]);
    assert_eq!(
        plugin.cell_names("{}", &cells).unwrap().value,
        ["high", "", "low"]
    );
    assert_eq!(
        plugin.cell_names("7", &cells).unwrap_err().code(),
        "params.invalid"
    );
}

#[test]
fn a_plugin_without_the_interface_has_empty_names() {
    let plugin = Parts::default().load().unwrap();
    assert_eq!(
        plugin.cell_names("{}", &[(0, 0); 2]).unwrap().value,
        ["", ""]
    );
}

#[test]
fn each_cell_gets_one_short_and_clean_name_whatever_the_plugin_answers() {
    // It always answers with two names: one with control characters, and one of 4,096 bytes.
    let module = r#"(module
        (memory (export "memory") 1)
        (func (export "cabi_realloc") (param i32 i32 i32 i32) (result i32) i32.const 8192)
        (func (export "aureole:circuit/plugin@0.1.0#describe") (result i32) unreachable)
        (func (export "aureole:circuit/plugin@0.1.0#circuit")
            (export "aureole:circuit/plugin@0.1.0#annotate") (param i32 i32) (result i32) unreachable)
        (func (export "aureole:circuit/plugin@0.1.0#witness")
            (export "aureole:circuit/names@0.5.0#cell-names") (param i32 i32 i32 i32) (result i32)
            (memory.fill (i32.const 256) (i32.const 120) (i32.const 4096)) i32.const 0)
        (data (i32.const 4) "\20\00\00\00\02\00\00\00")
        (data (i32.const 32) "\30\00\00\00\04\00\00\00" "\00\01\00\00\00\10\00\00" "a\1b\nb"))"#;
    let component = Component::from_module("names", wat::parse_str(module).unwrap()).unwrap();
    let plugin = fixture::load(&component.bytes).unwrap();
    let names = |cells| plugin.cell_names("{}", &vec![(0, 0); cells]).unwrap().value;
    assert_eq!(names(1), ["a b"]);
    assert_eq!(names(3), ["a b", &("x".repeat(125) + "…"), ""]);
}
