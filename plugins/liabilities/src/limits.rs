//! The sizes that a list of accounts may have, each with the reason for its number.

/// Deepest tree: 16 million accounts take weeks to prove on one machine.
pub const DEPTH_MAX: u32 = 24;

/// Depth when the parameters give none: room for 65,536 accounts, in 2^10 rows.
pub(crate) const DEPTH_DEFAULT: u32 = 16;

/// Bits of a balance, and of each sum beside a path: 79 billion units with 18 decimal places.
pub const SUM_BITS: usize = 96;

/// Decimal places of an amount. A sum has at most 29 digits.
pub const DECIMALS_MAX: u32 = 28;

/// Bytes of an account's name: two field elements of 31 bytes, enough for a UUID and most e-mail addresses.
pub const ACCOUNT_BYTES_MAX: usize = 62;
