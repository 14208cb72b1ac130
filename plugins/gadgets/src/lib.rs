//! Gadgets for halo2 circuits over Pasta and BN254, so that a common circuit needs no gate of its own.
//!
//! Call [`GadgetConfig::new`] in `configure`, and [`Gadgets::new`] in `synthesize`.
//!
//! | gadget | methods of [`Gadgets`] |
//! |---|---|
//! | inputs and outputs | `input`, `input_list`, `input_uint`, `input_bit`, `constant`, `assert_equal`, `expose` |
//! | range check and bits | `range_check`, then [`Uint::bits`] |
//! | comparison | `assert_at_most`, `assert_less`, `is_less` |
//! | choice | `choose` |
//! | Poseidon | `hash`; outside a circuit [`Poseidon::poseidon`] |
//! | Merkle path | `merkle_root`; outside a circuit [`merkle_root`] |
//!
//! A gadget copies its operands, and constrains every cell that it returns. If it needs a small number or a bit, it
//! takes a [`Uint`] or a [`Bit`], and only a range check makes those.

mod gadgets;
mod merkle;
mod numbers;
mod poseidon;

pub use gadgets::{Cell, GadgetConfig, Gadgets};
pub use merkle::merkle_root;
pub use numbers::{BITS_MAX, Bit, Uint};
pub use poseidon::Poseidon;
