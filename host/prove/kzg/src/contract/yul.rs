//! Reads and prints the part of the language Yul that verifiers are written in.

use std::iter::Peekable;

/// A verifier's source.
#[derive(Debug)]
pub(super) struct Program {
    /// One block, without comments.
    pub(super) code: String,
    /// The data that the code calls `table`. Empty for straight-line code.
    pub(super) table: Vec<u8>,
}

/// Names, numbers, `:=` and single marks.
#[derive(Clone, Debug)]
pub(super) struct Tokens<'a>(pub(super) &'a str);

/// An expression of the generated code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Expression<'a> {
    Number([u8; 32]),
    Name(&'a str),
    Call(&'a str, Vec<Self>),
}

// === impl Program ===

impl Program {
    /// The program as an object that solc compiles.
    pub(super) fn object(&self) -> String {
        let data = match self.table.is_empty() {
            true => String::new(),
            false => format!("data \"table\" hex\"{}\"", hex::encode(&self.table)),
        };
        let object = format!(
            "object \"Halo2Verifier\" {{\ncode {}\n{data}\n}}",
            self.code
        );
        let (mut text, mut depth) = (String::new(), 0_usize);
        for line in object
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
        {
            let next =
                (depth + line.matches('{').count()).saturating_sub(line.matches('}').count());
            text.extend([&"  ".repeat(depth.min(next)), line, "\n"]);
            depth = next;
        }
        text
    }
}

// === impl Expression ===

impl<'a> Expression<'a> {
    /// Reads one expression. A name may stand in quotes.
    pub(super) fn read(words: &mut Peekable<Tokens<'a>>) -> Option<Self> {
        words.next_if_eq(&"\"");
        let word = words.next()?;
        words.next_if_eq(&"\"");
        let is_call = words.peek() == Some(&"(");
        Some(
            match word.starts_with(|first: char| first.is_ascii_digit()) {
                true => Self::Number(number(word)?),
                false if is_call => Self::Call(word, Self::arguments(words)?),
                false => Self::Name(word),
            },
        )
    }

    /// Reads a list in parentheses.
    pub(super) fn arguments(words: &mut Peekable<Tokens<'a>>) -> Option<Vec<Self>> {
        words.next_if_eq(&"(")?;
        let mut arguments = Vec::new();
        while words.next_if_eq(&")").is_none() {
            arguments.push(Self::read(words)?);
            words.next_if_eq(&",");
        }
        Some(arguments)
    }
}

// === impl Tokens ===

impl<'a> Iterator for Tokens<'a> {
    type Item = &'a str;

    fn next(&mut self) -> Option<&'a str> {
        let rest = self.0.trim_start();
        let is_word = |character: char| character.is_ascii_alphanumeric() || character == '_';
        let end = match rest.find(|character: char| !is_word(character)) {
            _ if rest.is_empty() => return None,
            Some(0) if rest.starts_with(":=") => 2,
            Some(0) => rest.chars().next().map_or(1, char::len_utf8),
            Some(end) => end,
            None => rest.len(),
        };
        let (word, rest) = rest.split_at(end);
        self.0 = rest;
        Some(word)
    }
}

/// Reads a decimal or hexadecimal number.
fn number(text: &str) -> Option<[u8; 32]> {
    let (digits, base) = match text.strip_prefix("0x") {
        Some(digits) => (digits, 16),
        None => (text, 10),
    };
    let mut number = [0_u8; 32];
    for digit in digits.chars() {
        let mut carry = digit.to_digit(base)?;
        for byte in number.iter_mut().rev() {
            carry += u32::from(*byte) * base;
            *byte = (carry & 0xff) as u8;
            carry >>= 8;
        }
        (carry == 0).then_some(())?;
    }
    Some(number)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_their_value_in_both_notations() {
        let number = |text: &str| number(text).unwrap();
        assert_eq!(number("0x1234"), number("4660"));
        assert_eq!(number("256")[30..], [1, 0]);
        let largest = [0xff; 32];
        assert_eq!(number(&format!("0x{}", "f".repeat(64))), largest);
        assert!(super::number(&format!("0x1{}", "0".repeat(64))).is_none());
    }
}
