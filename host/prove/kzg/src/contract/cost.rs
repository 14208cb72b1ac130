//! Estimates the size and the gas of a contract from its source, without a compiler.
//!
//! The code is nearly straight-line and compiled without an optimiser, so each word of it has a known size
//! and price.

use super::yul::Tokens;

/// Gas of a transaction before anything is done.
const TRANSACTION_GAS: u64 = 21_000;
/// Gas of a byte of calldata. A zero takes 4, and few of a proof's bytes are.
const CALLDATA_GAS: u64 = 16;
/// Gas that an accumulator saves in the calldata: each of its 12 limbs begins with 21 zeros.
pub(super) const ACCUMULATOR_ZEROS_GAS: u64 = 12 * 21 * (CALLDATA_GAS - 4);
/// Gas of each turn of the loops that check the calldata's numbers.
const CHECK_GAS: u64 = 77;
/// Gas inside the function that checks a point.
const POINT_GAS: u64 = 240;
/// Gas of the chain's own functions: an inverse, a sum of points, a multiple of one, two pairings, and the same over
/// BLS12-381.
/// The inverse has the price of EIP-7883, which holds since the fork Osaka.
const PRECOMPILED: [(&str, u64); 5] = [
    ("staticcall(gas(), 0x5,", 4_048),
    ("staticcall(gas(), 0x6,", 150),
    ("staticcall(gas(), 0x7,", 6_000),
    ("staticcall(gas(), 0x8,", 113_000),
    ("staticcall(gas(), 0xf,", 102_900),
];

/// The least that a transaction costs since the fork Prague (EIP-7623), if none of these bytes is a zero.
pub(super) const fn floor(calldata_bytes: u64) -> u64 {
    TRANSACTION_GAS + 40 * calldata_bytes
}

/// Size and price.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Cost {
    pub(super) bytes: u64,
    pub(super) gas: u64,
}

// === impl Cost ===

impl Cost {
    /// Of the contract, and of a transaction that calls it with so many bytes. `numbers` is how many numbers of the
    /// calldata are checked, and `memory_bytes` how much memory is used at least.
    pub(super) fn of(body: &str, calldata_bytes: u64, numbers: u64, memory_bytes: u64) -> Self {
        let (mut cost, highest) = Self::of_code(body);
        let memory_bytes = memory_bytes.max(highest);
        // Memory costs more the more there is of it.
        let words = memory_bytes / 32 + 1;
        let memory = 3 * words + words * words / 512;
        cost.add(
            0,
            TRANSACTION_GAS
                + CALLDATA_GAS * calldata_bytes
                + CHECK_GAS * numbers
                + Self::of_calls(body)
                + memory,
        );
        cost
    }

    /// Gas inside the chain's own functions.
    pub(super) fn of_calls(body: &str) -> u64 {
        let calls = PRECOMPILED.map(|(call, gas)| body.matches(call).count() as u64 * gas);
        calls.iter().sum()
    }

    /// Of the code alone, and the highest place in memory that it writes to.
    pub(super) fn of_code(body: &str) -> (Self, u64) {
        let (mut cost, mut memory_bytes) = (Self::default(), 0);
        // Of each open block: they leave the stack with it.
        let mut variables: Vec<u64> = Vec::new();
        let mut words = Tokens(body).peekable();
        let mut before = ["", ""];
        while let Some(word) = words.next() {
            match word {
                "{" => variables.push(0),
                "}" => match variables.pop() {
                    Some(count) => cost.add(count, 2 * count),
                    None => break,
                },
                "let" => {
                    if let Some(count) = variables.last_mut() {
                        *count += 1;
                    }
                    words.next();
                    if words.next_if_eq(&":=").is_none() {
                        cost.add(2, 3);
                    }
                }
                "function" => {
                    while words.next_if(|word| *word != "{").is_some() {}
                    cost.add(10, 0);
                }
                "if" => cost.add(6, 16),
                "for" => cost.add(12, 0),
                "switch" => cost.add(6, 0),
                "case" => {
                    words.next();
                    cost.add(13, 0);
                }
                "true" => cost.add(2, 3),
                "validate_ec_point" => cost.add(8, 16 + POINT_GAS),
                "mulmod" | "addmod" => cost.add(1, 8),
                "mod" => cost.add(1, 5),
                "keccak256" => cost.add(1, 36),
                "staticcall" => cost.add(1, 100),
                "gas" | "callvalue" | "calldatasize" => cost.add(1, 2),
                "revert" | "return" => cost.add(1, 0),
                "mstore" | "mstore8" | "mload" | "calldataload" | "add" | "sub" | "and" | "or"
                | "eq" | "lt" | "iszero" => cost.add(1, 3),
                number if number.starts_with(|first: char| first.is_ascii_digit()) => {
                    let (bytes, value) = literal(number);
                    cost.add(1 + bytes, 3);
                    if before == ["mstore", "("] {
                        memory_bytes = memory_bytes.max(value);
                    }
                }
                name if name.starts_with(|first: char| first.is_ascii_alphabetic()) => {
                    match words.next_if_eq(&":=") {
                        Some(_) => cost.add(2, 5),
                        None => cost.add(1, 3),
                    }
                }
                _ => {}
            }
            before = [before[1], word];
        }
        (cost, memory_bytes)
    }

    fn add(&mut self, bytes: u64, gas: u64) {
        self.bytes += bytes;
        self.gas += gas;
    }
}

/// Bytes that a number takes, and its value, or 0 if it is large.
fn literal(number: &str) -> (u64, u64) {
    if let Some(digits) = number.strip_prefix("0x") {
        let digits = digits.trim_start_matches('0');
        let value = u64::from_str_radix(digits, 16).unwrap_or(0);
        return ((digits.len() as u64).div_ceil(2).max(1), value);
    }
    match number.parse::<u64>() {
        Ok(value) => (u64::from(value.max(1).ilog2()) / 8 + 1, value),
        // Field elements: most take all their 32 bytes.
        Err(_) => (32.min((number.len() as u64 * 10).div_ceil(24)), 0),
    }
}
