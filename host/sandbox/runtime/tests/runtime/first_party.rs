//! The platform's own plugins, as `cargo xtask plugins` built them, against the same code run
//! natively: what the sandbox returns is, byte for byte, what the SDK records outside of it.

use std::sync::{LazyLock, Mutex, PoisonError};
use std::{collections::BTreeMap, fs, panic::catch_unwind, path::PathBuf};

use aureole_both::Both;
use aureole_lean_imt::LeanImt;
use aureole_merkle::Merkle;
use aureole_preimage::Preimage;
use aureole_range::Range;
use aureole_runtime::{Limits, Plugin, Sandbox, ScanReport, scan};
use aureole_sdk::{AnyPlugin, Over, Plugin as _, bn254::Fr, native};
use aureole_workload::Workload;

use crate::fixture;

/// Built before the tests by `cargo xtask test`; by hand with `cargo xtask plugins`.
pub fn component(name: &str) -> Vec<u8> {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let path = root.join("target/plugins").join(format!("{name}.wasm"));
    fs::read(&path).unwrap_or_else(|error| {
        panic!(
            "{}: {error}; run `cargo xtask plugins` first",
            path.display()
        )
    })
}

/// Compiles a component once for all tests.
pub fn load(name: &str) -> Plugin {
    // Honest work is given honest time, however busy the machine.
    static SANDBOX: LazyLock<Sandbox> = LazyLock::new(|| Sandbox::new(Limits::default()).unwrap());
    static LOADED: Mutex<BTreeMap<String, Plugin>> = Mutex::new(BTreeMap::new());
    let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
    let plugin = loaded.entry(name.to_owned()).or_insert_with(|| {
        let component = fixture::trusted(&component(name)).unwrap();
        SANDBOX.load(&component).unwrap()
    });
    plugin.clone()
}

/// Parameters of the fixture `workload`: a small circuit.
const WORKLOAD: &str = r#"{"k":5}"#;

const STALE: &str = "the component computes other values than its source: see plugins/README.md";

/// `odd` is what a record of this circuit warns of.
fn is_faithful<P: AnyPlugin>(params: &str, input: &str, odd: &[&str]) {
    is_faithful_in::<P>("", params, input, odd);
}

/// The component stands in a folder.
fn is_faithful_in<P: AnyPlugin>(folder: &str, params: &str, input: &str, odd: &[&str]) {
    let plugin = load(&format!("{folder}{}", P::Plugin::NAME));

    let described = plugin.describe().unwrap().value;
    assert_eq!(described.name, P::Plugin::NAME);
    assert_eq!(described.version, P::Plugin::VERSION);
    assert_eq!(
        described.public_inputs.len(),
        P::Plugin::PUBLIC_INPUTS.len()
    );

    let circuit = plugin.circuit(params).unwrap();
    assert_eq!(
        circuit.value.digest(),
        native::circuit::<P>(params).unwrap().digest(),
        "{STALE}"
    );

    let annotations = plugin.annotate(params).unwrap().value;
    assert!(
        annotations == native::annotate::<P>(params).unwrap(),
        "{STALE}"
    );

    let expected = native::witness::<P>(params, input).unwrap();
    let witness = plugin.witness(params, input).unwrap();
    assert!(witness.value == expected, "{STALE}");
    let checked = circuit.value.check(&aureole_ir::Limits::default()).unwrap();
    checked.check_witness(&witness.value).unwrap();
    let lints = checked.lints();
    let items: Vec<&str> = lints.iter().map(|lint| lint.item.as_str()).collect();
    assert_eq!(items, odd, "{lints:?}");
}

#[test]
fn preimage_records_in_the_sandbox_what_it_records_natively() {
    let element = |digit: char| format!("0x{}", digit.to_string().repeat(64));
    let input = format!(r#"{{"message":["{}","{}"]}}"#, element('1'), element('2'));
    is_faithful::<Preimage>("{}", &input, &[]);
}

#[test]
fn range_records_in_the_sandbox_what_it_records_natively() {
    let blinding = format!("0x{}", "3".repeat(64));
    let input = format!(r#"{{"value":42,"lo":18,"hi":"120","blinding":"{blinding}"}}"#);
    // The gate is for bits that no lookup of whole words covers; 64 leave none.
    is_faithful::<Range>(r#"{"bits":64}"#, &input, &["gate 5 `top bit`"]);
}

#[test]
fn merkle_records_in_the_sandbox_what_it_records_natively() {
    let leaves: Vec<String> = (0..50)
        .map(|leaf: u8| format!("\"0x{}\"", format!("{leaf:02x}").repeat(32)))
        .collect();
    let input = format!(r#"{{"leaves":[{}],"leaf_index":17}}"#, leaves.join(","));
    is_faithful::<Merkle>(
        r#"{"depth":16,"public_leaf":true,"public_index":true}"#,
        &input,
        &[],
    );
}

#[test]
fn a_plugin_over_bn254_records_in_the_sandbox_what_it_records_natively() {
    let leaves: Vec<String> = (1..=50).map(|leaf| format!("\"0x{leaf:064x}\"")).collect();
    let input = format!(r#"{{"leaves":[{}],"leaf_index":17}}"#, leaves.join(","));
    is_faithful::<Over<LeanImt, Fr>>(r#"{"depth":16}"#, &input, &[]);
    let described = load("lean-imt").describe().unwrap().value;
    assert_eq!(
        (&*described.backend, &*described.field),
        ("halo2-kzg", "bn254-scalar")
    );
}

#[test]
fn one_crate_gives_a_component_for_each_field() {
    let input = r#"{"byte":200,"blinding":7}"#;
    is_faithful_in::<Both>("fixtures/", "{}", input, &[]);
    is_faithful_in::<Over<Both, Fr>>("fixtures/", "{}", input, &[]);
    let names = native::cell_names::<Both>("{}", &[(0, 0)]).unwrap();
    assert_ne!(names, [""]);
    let over_bn254 = load("fixtures/both-evm").cell_names("{}", &[(0, 0)]);
    assert_eq!(over_bn254.unwrap().value, names);
}

#[test]
fn a_witness_takes_less_than_three_times_its_bytes_of_the_sandbox() {
    let call = load("fixtures/workload")
        .witness(r#"{"k":14}"#, r#"{"start":1}"#)
        .unwrap();
    let bytes = call.value.advice_values.len() as u64;
    assert_eq!(bytes, 16 * 32 * ((1 << 14) - 16));
    assert!(
        call.memory_bytes < 3 * bytes,
        "{} for {bytes}; or {STALE}",
        call.memory_bytes
    );
}

#[test]
fn a_number_that_does_not_fit_stops_the_sandbox_where_it_stops_a_native_test() {
    let (max, min) = (u64::MAX, 1_u64 << 63);
    let plugin = load("fixtures/workload");
    for (operation, fits, does_not) in [
        ("add", (3, 4), (max, 3)),
        ("subtract", (4, 3), (3, 4)),
        ("multiply", (1 << 32, 1 << 31), (1 << 32, 1 << 32)),
        ("multiply_signed", (3, 4), (1 << 62, 4)),
        ("halves", (max, max), (1, 8)),
        ("shift", (1, 63), (1, 64)),
        ("power", (3, 40), (3, 41)),
        ("sum", (3, 4), (max, 3)),
        ("negate", (max, 0), (min, 0)),
        ("assert", (3, 4), (4, 3)),
    ] {
        let input = |(left, right): (u64, u64)| {
            format!(
                r#"{{"start":0,"integers":{{"operation":"{operation}","left":{left},"right":{right}}}}}"#
            )
        };
        let (fits, does_not) = (input(fits), input(does_not));
        let expected = native::witness::<Workload>(WORKLOAD, &fits).unwrap();
        let found = plugin.witness(WORKLOAD, &fits).unwrap().value;
        assert!(found == expected, "{operation}; or {STALE}");

        catch_unwind(|| native::witness::<Workload>(WORKLOAD, &does_not)).unwrap_err();
        let stopped = plugin.witness(WORKLOAD, &does_not).unwrap_err();
        assert_eq!(stopped.code(), "plugin.trap", "{operation}; or {STALE}");
    }
}

#[test]
fn a_refused_input_names_its_place() {
    let failure = load("preimage")
        .witness("{}", r#"{"message":["0xg","0x2"]}"#)
        .unwrap_err();
    assert_eq!(failure.code(), "input.invalid");
    assert_eq!(failure.path(), Some("/message/0"));
}

#[test]
fn refused_parameters_are_told_from_a_refused_input() {
    let failure = load("merkle").circuit(r#"{"depth":0}"#).unwrap_err();
    assert_eq!(failure.code(), "params.invalid");
    let unknown = load("merkle").circuit(r#"{"depht":3}"#).unwrap_err();
    assert_eq!(unknown.code(), "params.invalid");
}

#[test]
fn plugins_over_both_fields_get_wide_arithmetic() {
    for name in ["merkle", "lean-imt"] {
        assert!(
            aureole_build::has_wide_arithmetic(&component(name)),
            "{name}"
        );
    }
}

#[test]
fn our_own_plugins_stay_well_below_every_cap() {
    let limits = Limits::default();
    for name in ["merkle", "preimage", "range", "lean-imt"] {
        let report = scan(&component(name), &limits).unwrap();
        let ScanReport {
            bytes,
            modules,
            functions,
            largest_body,
            most_locals,
            most_blocks,
            deepest_block,
            local_blocks,
            component_items,
            component_type_bytes,
            module_items,
            types,
            ..
        } = report;
        let shares = [
            ("bytes", bytes, limits.component_bytes),
            ("modules", modules.into(), limits.modules.into()),
            ("functions", functions.into(), limits.functions.into()),
            ("largest body", largest_body, limits.body_bytes),
            ("locals", most_locals, limits.locals.into()),
            ("blocks", most_blocks, limits.blocks.into()),
            ("depth", deepest_block.into(), limits.block_depth.into()),
            ("locals times blocks", local_blocks, limits.local_blocks),
            (
                "component items",
                component_items,
                limits.component_items.into(),
            ),
            (
                "component types",
                component_type_bytes,
                limits.component_type_bytes,
            ),
            ("module items", module_items, limits.module_items.into()),
            ("types", types, limits.types.into()),
        ];
        for (item, value, limit) in shares {
            assert!(value * 2 <= limit, "{name}: {value} {item} of {limit}");
        }
    }
}

#[test]
fn the_other_bundled_components_have_the_constraints_of_their_sources() {
    fn check<P: AnyPlugin>() {
        let recorded = load(P::Plugin::NAME).circuit("{}").unwrap().value;
        let expected = native::circuit::<P>("{}").unwrap();
        assert_eq!(
            recorded.digest(),
            expected.digest(),
            "{}: {STALE}",
            P::Plugin::NAME
        );
    }
    check::<aureole_liabilities::Liabilities>();
    check::<aureole_member::Member>();
    check::<Over<aureole_member::Member, Fr>>();
    check::<Over<aureole_preimage_evm::Preimage, Fr>>();
}
