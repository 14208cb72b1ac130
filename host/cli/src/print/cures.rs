//! What a plugin's author can do about an error. The table of codes advises callers, who cannot change the plugin.
//!
//! A plugin reports most mistakes as text under one code, so the words of halo2 and of the SDK tell them apart.

use super::without_retries;

/// A code, words of the error's detail, and the cure. The first match counts.
const CURES: &[(&str, &str, &str)] = &[
    (
        "plugin.internal",
        "usable rows",
        "Return that k from `Plugin::k`, or return `K::Auto`.",
    ),
    (
        "plugin.internal",
        "more than k =",
        "Use fewer rows, for example with more columns.",
    ),
    (
        "plugin.internal",
        "the fixed cell at",
        "Compute this constant from the parameters, not from a `Value` of the witness.",
    ),
    (
        "plugin.internal",
        "the advice cell at",
        "Make `assign` give the circuit a `Value::known` for this cell. The cell that `assign_fixed` returns has no \
         value in a prover, so use the constant itself.",
    ),
    (
        "plugin.internal",
        "included in the permutation",
        "Call `meta.enable_equality` for that column in `configure`.",
    ),
    (
        "plugin.internal",
        "global constants",
        "Call `meta.enable_constant` for a fixed column in `configure`.",
    ),
    (
        "plugin.internal",
        "General synthesis error",
        "Find where the circuit or a gadget returns `Error::Synthesis`. The circuit of `shape` must be laid out \
         without a witness.",
    ),
    (
        "plugin.internal",
        "",
        "Correct what the detail names. `native::mock` repeats the call under `cargo test`.",
    ),
    ("plugin.trap", "simple selector in an addition", PARENTHESES),
    (
        "plugin.trap",
        "simple selector in a subtraction",
        PARENTHESES,
    ),
    (
        "plugin.trap",
        "simple selector",
        "Make the selector with `meta.complex_selector()`. A simple one cannot be in a lookup or a product of \
         selectors.",
    ),
    (
        "plugin.trap",
        "with overflow",
        "A plugin checks integer arithmetic, and its `usize` has 32 bits. Use a wider type, or `wrapping_add` and \
         its like where you mean them.",
    ),
    (
        "plugin.trap",
        "",
        "Correct the code that stopped. In Rust, the circuit for the key has no witness to unwrap, `assign` refuses a \
         bad input with a `Problem`, and `native::mock` repeats the call under `cargo test`. In circom, guard each \
         index that depends on a signal with an `assert`.",
    ),
    (
        "circuit.backend",
        "cannot be proved here",
        "Change the circuit as the detail says.",
    ),
    (
        "params.required",
        "",
        "Give parameters, or return some from `Plugin::default_params`.",
    ),
    (
        "input.schema",
        "",
        "Correct the input as the detail says, or the plugin's type `Input`.",
    ),
    ("witness.unsatisfied", "is assigned twice", TWICE),
    ("witness.lookup", "is assigned twice", TWICE),
    ("witness.unsatisfied", "", BROKEN),
    ("witness.lookup", "", BROKEN),
];

const PARENTHESES: &str = "The selector must multiply the whole constraint: write `on * (a * b - c)` with parentheses, \
                           or use `Constraints::with_selector`. Only a sum of selectors needs `complex_selector`.";

const TWICE: &str = "A cell keeps only its last value. If the two values differ, give each its own offset or column.";

const BROKEN: &str = "If the input is right, compare the constraint with the cells that the circuit assigns. \
                      `aureole circuit check FILE.wasm --input FILE --reveal` shows their values.";

/// The advice for the author of a plugin that fails on this machine.
pub(crate) fn cure(code: &str, detail: &str) -> Option<&'static str> {
    let of_code = || {
        Some(without_retries(
            aureole_client::codes::find(code)?.what_to_do,
        ))
    };
    own_cure(code, detail).or_else(of_code)
}

/// The advice for an author, where it differs from a caller's.
pub(super) fn own_cure(code: &str, detail: &str) -> Option<&'static str> {
    let fits = |(known, words, _): &&(&str, &str, &str)| *known == code && detail.contains(words);
    CURES.iter().find(fits).map(|(.., cure)| *cure)
}
