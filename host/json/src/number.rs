//! Judges a number with a point or an exponent by its digits.
//!
//! serde_json rounds such a number to a float before a visitor sees it, which turns
//! 99.999999999999999999 into 100.

use serde_json::Number;

/// From this magnitude on, neighbouring whole numbers share one f64.
const EXACT_MAX: f64 = 9_007_199_254_740_992.0;

const TOO_LARGE: &str =
    "the number would lose digits: write it as an integer of up to 64 bits, or as a decimal string";

const TOO_PRECISE: &str = "the number is not whole, and would be rounded because it has more digits \
     than a 64-bit float holds: send a whole number, fewer digits, or a decimal string";

/// Finds the text of each number in a document, in the order in which the parser visits them.
pub(super) struct Numbers<'t> {
    /// The text after the last number that was found. It starts outside a string.
    rest: &'t str,
    /// Numbers in `rest` that the parser has passed. A document of integers is never searched.
    skipped: usize,
}

/// A number without its sign, as `digits` times ten to the power of `exponent`.
#[derive(PartialEq, Eq)]
struct Digits {
    /// Without leading and trailing zeros; empty for zero.
    digits: String,
    exponent: i64,
}

/// Converts a JSON number: to an integer if it is whole, else to the float that has these digits.
///
/// # Errors
/// The reason, if the result would be another number than the one written.
pub(super) fn exact(text: &str) -> Result<Number, &'static str> {
    let value: f64 = text.parse().map_err(|_| TOO_LARGE)?;
    if value.abs() >= EXACT_MAX {
        return Err(TOO_LARGE);
    }
    let written = Digits::of(text);
    if written.exponent >= 0 {
        #[allow(
            clippy::cast_possible_truncation,
            reason = "a whole number below 2^53 is exact in both"
        )]
        return Ok(Number::from(value as i64));
    }
    // Programs print a float in its shortest form, or with the 17 digits that identify any float.
    let is_printed = written == Digits::of(&format!("{value:e}"))
        || written == Digits::of(&format!("{value:.16e}"));
    let fraction = Number::from_f64(value).filter(|_| is_printed && value.fract() != 0.0);
    fraction.ok_or(TOO_PRECISE)
}

// === impl Numbers ===

impl<'t> Numbers<'t> {
    pub(super) fn of(document: &'t str) -> Self {
        Self {
            rest: document,
            skipped: 0,
        }
    }

    /// Notes that the parser has visited a number whose text is not needed.
    pub(super) fn skip(&mut self) {
        self.skipped += 1;
    }

    /// Returns the text of the number that the parser is visiting.
    pub(super) fn take(&mut self) -> &'t str {
        for _ in 0..std::mem::take(&mut self.skipped) {
            self.advance();
        }
        self.advance()
    }

    /// Finds the next number. The parser has checked the syntax up to its end.
    fn advance(&mut self) -> &'t str {
        let (mut in_string, mut escaped) = (false, false);
        let start = self.rest.bytes().position(|byte| {
            match byte {
                _ if escaped => escaped = false,
                b'\\' => escaped = true,
                b'"' => in_string = !in_string,
                b'-' | b'0'..=b'9' => return !in_string,
                _ => {}
            }
            false
        });
        let (_, rest) = self.rest.split_at(start.unwrap_or(self.rest.len()));
        let end = rest.find(|next| !matches!(next, '0'..='9' | '.' | 'e' | 'E' | '+' | '-'));
        let (number, rest) = rest.split_at(end.unwrap_or(rest.len()));
        self.rest = rest;
        number
    }
}

// === impl Digits ===

impl Digits {
    fn of(text: &str) -> Self {
        let text = text.trim_start_matches('-');
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let all = [whole, fraction].concat();
        let digits = all.trim_end_matches('0');
        let zeros = all.len() - digits.len();
        let digits = digits.trim_start_matches('0').to_owned();
        // An exponent beyond 32 bits makes any float zero or infinite. Zero must not count as whole then.
        let exponent = i64::from(exponent.parse().unwrap_or(i32::MIN));
        let exponent = match digits.is_empty() {
            true => 0,
            false => exponent + zeros as i64 - fraction.len() as i64,
        };
        Self { digits, exponent }
    }
}
