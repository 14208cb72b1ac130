//! The environment can choose the arithmetic.

#![cfg(not(target_family = "wasm"))]
#![allow(unsafe_code, reason = "the test changes its own environment")]

use aureole_kernels::Arithmetic;

/// The only test of this program, because a process chooses once.
#[test]
fn the_environment_names_the_arithmetic_and_is_read_once() {
    // SAFETY: no other thread reads the environment.
    let set = |name| unsafe { std::env::set_var("AUREOLE_ARITHMETIC", name) };
    let all = Arithmetic::all();
    set("scalar");
    assert_eq!(Arithmetic::fastest(), Arithmetic::SCALAR);
    set(all[all.len() - 1].name());
    assert_eq!(Arithmetic::fastest(), Arithmetic::SCALAR);
    assert_eq!(Arithmetic::all(), all);
}
