//! The name that a circom signal has as a public input, and the list of all signals as snarkjs writes it.

use num_bigint::BigUint;

/// Stands in place of a name for the values of all public inputs, in the order of the contract.
pub const ALL_SIGNALS: &str = "*";

/// A public input's name has at most 63 characters, and 0.2.0 kept some of them for a number.
const PUBLIC_NAME_MAX: usize = 58;

/// The decimal numbers of big-endian words, such as those that a contract's calldata begins with.
#[must_use]
pub fn signals_of(words: &[u8]) -> Vec<String> {
    words
        .chunks(32)
        .map(|word| BigUint::from_bytes_be(word).to_string())
        .collect()
}

/// A decimal signal in hex, and any other text as it is. Under a name, 64 digits would be refused as ambiguous, and an
/// amount would count in whole units.
#[must_use]
pub fn signal_in_hex(text: &str) -> String {
    // 2^256 has 78 digits.
    let is_decimal = text.len() <= 78 && text.bytes().all(|byte| byte.is_ascii_digit());
    let number = is_decimal.then(|| text.parse::<BigUint>().ok()).flatten();
    number.map_or_else(|| text.to_owned(), |number| format!("{number:#x}"))
}

/// Returns the public input that a user means: the one with this name, or the one for a signal with this spelling.
pub fn public_input_named(typed: &str, has_input: impl Fn(&str) -> bool) -> String {
    let name = public_name(typed);
    // 0.2.0 numbered signals whose names met, so the plain name may then be another signal's.
    match typed != ALL_SIGNALS
        && !has_input(typed)
        && has_input(&name)
        && !has_input(&format!("{name}_2"))
    {
        true => name,
        false => typed.to_owned(),
    }
}

/// The summary of a public input that is one signal. Stored plugins have the spelling only there.
#[must_use]
pub fn signal_summary(signal: &str) -> String {
    format!("The signal `{signal}`.")
}

/// The reverse of [`signal_summary`]. The console's `reading.js` has it too.
pub(crate) fn signal_of(summary: &str) -> Option<&str> {
    let signal = summary.strip_prefix("The signal `")?.strip_suffix("`.")?;
    let is_letter = |it: char| it.is_ascii_alphanumeric() || it == '_' || it == '$';
    signal.chars().all(is_letter).then_some(signal)
}

/// `merkleRoot` becomes `merkle_root`. The names are a part of the circuit's digest, so this must never change.
#[must_use]
pub fn public_name(signal: &str) -> String {
    let mut name = String::new();
    if !signal.starts_with(|first: char| first.is_ascii_alphabetic()) {
        name.push('s');
    }
    let mut follows_word = false;
    for character in signal.chars() {
        if character.is_ascii_uppercase() && follows_word {
            name.push('_');
        }
        follows_word = character.is_ascii_lowercase() || character.is_ascii_digit();
        name.push(if character.is_ascii_alphanumeric() {
            character.to_ascii_lowercase()
        } else {
            '_'
        });
    }
    name.truncate(PUBLIC_NAME_MAX);
    name
}
