//! Damaged and foreign files are refused by their cause, and no bytes make a reader panic.

use aureole_circom_check::{R1cs, R1csError};
use aureole_circom_tables::Input;
use aureole_ir::Field;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use std::collections::BTreeMap;

use super::{Builder, Lowered};
use crate::signals::Signals;
use crate::{Error, Sources, SymError, translate};

/// Where the header's numbers are in a file of [`Builder`].
const PRIME: usize = 28;
const WIRES: usize = 60;
const CONSTRAINTS: usize = 84;

/// A circuit with one output, four inputs and two more wires.
const SYM: &str = "1,1,0,main.outValue\n2,2,0,main.p[0].x\n3,3,0,main.p[1].x\n4,4,0,main.m[0][0]\n5,5,0,main.m[0][1]\n\
                   6,6,0,main.inner.a\n7,7,0,main.inner.b\n8,-1,0,main.gone\n";

fn small() -> Builder {
    Builder::with_long_sum(1)
}

/// A module with the interface and the tables of circom's for [`SYM`], and with these further parts.
fn module(imports: &str, code: &str) -> Vec<u8> {
    let inputs = Signals::read(SYM.as_bytes(), &small().r1cs(), &BTreeMap::new())
        .unwrap()
        .inputs;
    let entry = |input: &Input| {
        u128::from(input.hash()) | u128::from(2 + input.first) << 64 | u128::from(input.size) << 96
    };
    let mut hashes = Vec::from_iter(inputs.iter().flat_map(|input| entry(input).to_le_bytes()));
    hashes.resize(256, 0);
    let labels = Vec::from_iter((0..8_u32).flat_map(u32::to_le_bytes));
    let data = (1..)
        .zip([Field::Bn254Scalar.modulus().into(), hashes, labels])
        .map(|(place, bytes)| {
            let text = String::from_iter(bytes.iter().map(|byte| format!("\\{byte:02x}")));
            format!("(data (i32.const {}) \"{text}\")", 1000 * place)
        });
    let text = format!(
        r#"(module {imports} (import "runtime" "printErrorMessage" (func $print)) (memory 1) (table 1 funcref)
            (func (export "init") (param i32) {code} (call_indirect (i32.load (local.get 0))))
            (func (export "getSharedRWMemoryStart") (result i32) memory.size)
            (func (export "setInputSignal") (param i32 i32 i32) (if (local.get 0) (then (call $print))))
            (func (export "getWitness") (param i32))
            (func (export "getMessageChar") (result i32) i32.const 0)
            (elem (i32.const 0) $print) {})"#,
        String::from_iter(data)
    );
    wat::parse_str(text).unwrap()
}

/// The reason for a refusal.
fn refusal(mut sym: &[u8], witness_module: &[u8]) -> Option<String> {
    let sources = Sources {
        is_for_replays: false,
        r1cs: &small().r1cs(),
        sym: &mut sym,
        witness_module,
        name: "small",
        version: "0.1.0",
        public_names: &BTreeMap::new(),
        compared: &[],
        has_receipts: false,
    };
    match translate(sources, &|_| {}) {
        Ok(_) => None,
        Err(Error::Sym(error)) => Some(error.to_string()),
        Err(Error::Module(error)) => Some(error.to_string()),
    }
}

/// Copies of a file with a few changed, removed or inserted bytes.
fn damaged(file: &[u8], count: usize) -> impl Iterator<Item = Vec<u8>> {
    let mut random = ChaCha8Rng::seed_from_u64(7);
    (0..count).map(move |_| {
        let mut bytes = file.to_vec();
        for _ in 0..random.random_range(1..4) {
            let place = random.random_range(0..bytes.len());
            let other = file[random.random_range(0..file.len())];
            match random.random_range(0..8) {
                0 => _ = bytes.remove(place),
                1 => bytes.insert(place, other),
                2 => bytes[place] = 0xff,
                3 | 4 => bytes[place] = other,
                _ => bytes[place] ^= 1 << random.random_range(0..8),
            }
        }
        bytes
    })
}

#[test]
fn an_r1cs_that_is_cut_anywhere_is_refused() {
    let bytes = small().bytes();
    for length in 8..bytes.len() {
        assert_eq!(
            R1cs::read(bytes[..length].to_vec()).err(),
            Some(R1csError::Cut),
            "{length}"
        );
    }
}

#[test]
fn an_r1cs_with_another_prime_a_huge_header_or_a_further_section_is_refused_by_that_name() {
    let changed = |place: usize, new: &[u8]| {
        let mut bytes = small().bytes();
        bytes[place..place + new.len()].copy_from_slice(new);
        R1cs::read(bytes).err()
    };
    assert_eq!(changed(0, b"wtns"), Some(R1csError::OtherFormat));
    assert_eq!(
        changed(PRIME, &Field::PallasBase.modulus()),
        Some(R1csError::OtherPrime("`pallas`"))
    );
    for count in [8, 20, PRIME - 4, WIRES, CONSTRAINTS] {
        assert_eq!(changed(count, &[0xff; 4]), Some(R1csError::Cut), "{count}");
    }
    assert!(matches!(
        changed(CONSTRAINTS, &[1]),
        Some(R1csError::Damaged(_))
    ));

    let with_section = |kind: u8, entries: u8| {
        let mut bytes = small().bytes();
        bytes[8] += 1;
        bytes.extend([kind, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, entries, 0, 0, 0]);
        R1cs::read(bytes).err()
    };
    assert_eq!(with_section(4, 0), None);
    assert_eq!(with_section(4, 1), Some(R1csError::CustomTemplates));
    assert_eq!(with_section(5, 1), Some(R1csError::CustomTemplates));
    assert_eq!(with_section(6, 0), Some(R1csError::UnknownSection(6)));
    assert!(matches!(with_section(2, 0), Some(R1csError::Damaged(_))));
}

#[test]
fn a_damaged_r1cs_is_refused_or_translated_without_a_lost_constraint() {
    let mut translated = 0;
    for r1cs in damaged(&Builder::random(5).bytes(), 1500).flat_map(R1cs::read) {
        assert_eq!(
            Lowered::of(crate::passes::simplify::<aureole_bn254::Fr>(&r1cs), r1cs).check(),
            Ok(())
        );
        translated += 1;
    }
    assert!(translated > 100, "{translated}");
}

#[test]
fn the_signals_give_the_inputs_their_shapes_also_from_a_file_that_windows_has_saved() {
    for text in [
        SYM.to_owned(),
        format!("\u{feff}{}", SYM.replace('\n', "\r\n")),
    ] {
        let signals = Signals::read(text.as_bytes(), &small().r1cs(), &BTreeMap::new()).unwrap();
        let shapes = Vec::from_iter(
            signals
                .inputs
                .iter()
                .map(|input| (&*input.name, input.places(), &*input.dimensions)),
        );
        assert_eq!(
            shapes,
            [
                ("p", 0..2, &[2][..]),
                ("p[0].x", 0..1, &[]),
                ("p[1].x", 1..2, &[]),
                ("m", 2..4, &[1, 2])
            ]
        );
        assert_eq!(signals.public[0].name, "out_value");
    }
}

#[test]
fn signals_that_are_cut_or_of_another_compilation_are_refused() {
    let read = |text: &str| Signals::read(text.as_bytes(), &small().r1cs(), &BTreeMap::new()).err();
    assert!(matches!(
        read(SYM.split("7,7").next().unwrap()),
        Some(SymError::Cut)
    ));
    assert!(matches!(
        read(&SYM.replace("6,6,", "6,-1,")),
        Some(SymError::OtherCompilation(6))
    ));
    assert!(matches!(
        read(&SYM.replace("8,-1,", "8,8,")),
        Some(SymError::OtherCompilation(8))
    ));
    assert!(matches!(read("<html>"), Some(SymError::Malformed(1))));
    let renamed = refusal(SYM.replace("main.m", "main.n").as_bytes(), &module("", ""));
    assert!(renamed.unwrap().contains("no input signal `n`"));
}

#[test]
fn a_witness_module_with_an_unknown_import_or_instruction_is_refused_by_that_name() {
    assert_eq!(refusal(SYM.as_bytes(), &module("", "")), None);
    let fill = "(memory.fill (i32.const 0) (i32.const 0) (i32.const 0))";
    for (imports, code, words) in [
        (
            r#"(import "runtime" "readFile" (func))"#,
            "",
            "the import `runtime.readFile`",
        ),
        (
            r#"(import "runtime" "exceptionHandler" (func))"#,
            "",
            "the import `runtime.exceptionHandler`",
        ),
        (
            r#"(import "linker" "enter_division" (func (param i32)))"#,
            "",
            "the import `linker.enter_division`",
        ),
        (
            r#"(import "env" "counter" (global i32))"#,
            "",
            "the import `env.counter`",
        ),
        ("", fill, "bulk memory"),
    ] {
        let refusal = refusal(SYM.as_bytes(), &module(imports, code)).unwrap();
        assert!(refusal.contains(words), "{refusal}");
    }
}

#[test]
fn no_damage_to_the_signals_or_the_witness_module_makes_the_translation_panic() {
    let module = module("", "");
    let of_sym = damaged(SYM.as_bytes(), 1000).flat_map(|sym| refusal(&sym, &module));
    let of_module = damaged(&module, 1000).flat_map(|module| refusal(SYM.as_bytes(), &module));
    assert!(of_sym.count() > 500);
    assert!(of_module.count() > 200);
}
