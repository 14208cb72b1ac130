//! The verifier for browsers has its 128-bit arithmetic lowered. This crate has an engine to run that.

use wasmtime::{Engine, Instance, Module, Store};

/// Values at which carries and signs change, and two with all parts in use.
const HALVES: [u64; 10] = [
    0,
    1,
    0xffff_ffff,
    1 << 32,
    0xffff_ffff_0000_0001,
    i64::MAX as u64,
    1 << 63,
    u64::MAX,
    0x9e37_79b9_7f4a_7c15,
    0x2246_98fc_094c_f91b,
];

#[test]
fn lowered_arithmetic_computes_what_rust_computes() {
    let function = |name: &str, operands: usize| {
        let gets = Vec::from_iter((0..operands).map(|at| format!("local.get {at}"))).join(" ");
        format!(
            "(func (export \"{name}\") (param i64 i64 i64 i64) (result i64 i64) {gets} i64.{name})"
        )
    };
    let functions = [
        function("add128", 4),
        function("sub128", 4),
        function("mul_wide_u", 2),
        function("mul_wide_s", 2),
    ];
    let wide = wat::parse_str(format!("(module {})", functions.concat())).unwrap();
    let lowered = aureole_build::lower_wide_arithmetic(&wide).unwrap();
    let mut store = Store::new(&Engine::default(), ());
    let module = Module::new(store.engine(), lowered).unwrap();
    let instance = Instance::new(&mut store, &module, &[]).unwrap();

    let whole = |(low, high): (u64, u64)| u128::from(high) << 64 | u128::from(low);
    let pairs = HALVES.map(|low| HALVES.map(|high| (low, high))).concat();
    for a in &pairs {
        for b in &pairs {
            let signed = i128::from(a.0.cast_signed()) * i128::from(a.1.cast_signed());
            for (name, expected) in [
                ("add128", whole(*a).wrapping_add(whole(*b))),
                ("sub128", whole(*a).wrapping_sub(whole(*b))),
                ("mul_wide_u", u128::from(a.0) * u128::from(a.1)),
                ("mul_wide_s", signed.cast_unsigned()),
            ] {
                let function = instance.get_typed_func(&mut store, name).unwrap();
                let result = function.call(&mut store, (a.0, a.1, b.0, b.1)).unwrap();
                assert_eq!(whole(result), expected, "{name} of {a:x?} and {b:x?}");
            }
        }
    }
}
