//! The sizes a group may have, each with the reason for its number.

/// Deepest tree: an index has 32 bits.
pub const DEPTH_MAX: u32 = 32;

/// Depth when the parameters give none: room for a million members, in at most 2^11 rows.
pub const DEPTH_DEFAULT: u32 = 20;
