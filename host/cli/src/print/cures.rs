//! What a plugin's author can do about an error. The table of codes advises callers, who cannot change the plugin.
//!
//! A plugin reports most mistakes as text under one code, so the words of halo2 and of the SDK tell them apart.

use aureole_client::codes::{self, Code};

use super::without_retries;

/// A code, words of the error's detail, and the cure. The first match counts.
const CURES: &[(Code, &str, &str)] = &[
    (
        codes::plugin::INTERNAL,
        "usable rows",
        "Return that k from `Plugin::k`, or return `K::Auto`.",
    ),
    (
        codes::plugin::INTERNAL,
        "more than k =",
        "Use fewer rows, for example with more columns.",
    ),
    (
        codes::plugin::INTERNAL,
        "the fixed cell at",
        "Compute this constant from the parameters, not from a `Value` of the witness.",
    ),
    (
        codes::plugin::INTERNAL,
        "the advice cell at",
        "Make `assign` give the circuit a `Value::known` for this cell. The cell that `assign_fixed` returns has no \
         value in a prover, so use the constant itself.",
    ),
    (
        codes::plugin::INTERNAL,
        "included in the permutation",
        "Call `meta.enable_equality` for that column in `configure`.",
    ),
    (
        codes::plugin::INTERNAL,
        "global constants",
        "Call `meta.enable_constant` for a fixed column in `configure`.",
    ),
    (
        codes::plugin::INTERNAL,
        "General synthesis error",
        "Find where the circuit or a gadget returns `Error::Synthesis`. The circuit of `shape` must be laid out \
         without a witness.",
    ),
    (
        codes::plugin::INTERNAL,
        "",
        "Correct what the detail names. `native::mock` repeats the call under `cargo test`.",
    ),
    (
        codes::plugin::TRAP,
        "simple selector in an addition",
        PARENTHESES,
    ),
    (
        codes::plugin::TRAP,
        "simple selector in a subtraction",
        PARENTHESES,
    ),
    (
        codes::plugin::TRAP,
        "simple selector",
        "Make the selector with `meta.complex_selector()`. A simple one cannot be in a lookup or a product of \
         selectors.",
    ),
    (
        codes::plugin::TRAP,
        "with overflow",
        "A plugin checks integer arithmetic, and its `usize` has 32 bits. Use a wider type, or `wrapping_add` and \
         its like where you mean them.",
    ),
    (
        codes::plugin::TRAP,
        "",
        "Correct the code that stopped. In Rust, the circuit for the key has no witness to unwrap, `assign` refuses a \
         bad input with a `Problem`, and `native::mock` repeats the call under `cargo test`. In circom, guard each \
         index that depends on a signal with an `assert`.",
    ),
    (
        codes::circuit::BACKEND,
        "cannot be proved here",
        "Change the circuit as the detail says.",
    ),
    (
        codes::circuit::PARAMS_REQUIRED,
        "",
        "Give parameters, or return some from `Plugin::default_params`.",
    ),
    (
        codes::witness::INPUT_SCHEMA,
        "",
        "Correct the input as the detail says, or the plugin's type `Input`.",
    ),
    (codes::witness::UNSATISFIED, "is assigned twice", TWICE),
    (codes::witness::LOOKUP, "is assigned twice", TWICE),
    (codes::witness::UNSATISFIED, "", BROKEN),
    (codes::witness::LOOKUP, "", BROKEN),
];

const PARENTHESES: &str = "The selector must multiply the whole constraint: write `on * (a * b - c)` with parentheses, \
                           or use `Constraints::with_selector`. Only a sum of selectors needs `complex_selector`.";

const TWICE: &str = "A cell keeps only its last value. If the two values differ, give each its own offset or column.";

const BROKEN: &str = "If the input is right, compare the constraint with the cells that the circuit assigns. \
                      `aureole circuit check FILE.wasm --input FILE --reveal` shows their values.";

/// The advice for the author of a plugin that fails on this machine.
pub(crate) fn cure(code: &str, detail: &str) -> Option<&'static str> {
    let of_code = || Some(without_retries(codes::find(code)?.what_to_do));
    own_cure(code, detail).or_else(of_code)
}

/// The advice for an author, where it differs from a caller's.
pub(super) fn own_cure(code: &str, detail: &str) -> Option<&'static str> {
    let fits = |(known, words, _): &&(Code, &str, &str)| code == *known && detail.contains(words);
    CURES.iter().find(fits).map(|(.., cure)| *cure)
}
