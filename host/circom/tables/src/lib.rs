//! What a plugin from circom knows of its circuit, and how it computes the circuit and a witness from that; pure.
//!
//! The translator writes these tables into the plugin, and the adapter in the same plugin reads them. So their bytes
//! are no stored format: they never meet another release.

mod circuit;
mod gate;
mod input;
mod layout;
mod names;
mod packed;
mod prime;
mod witness;

use serde::{Deserialize, Serialize};

pub use gate::{BITS, Bits, CARRY, Pattern, TERMS, WIDTH_MAX, bit_constraint};
pub use input::{Input, InputError, read_input};
pub use layout::{AddedWire, Cell, Fixed, Layout};
pub use names::Names;
pub use packed::Packed;
pub use prime::Prime;
pub use witness::Witness;

/// The number of a wire. Wire 0 is the constant one, which no cell holds, so it also stands for an empty cell.
pub type Wire = u32;

/// A field element as circom and the plugin contract write it: 32 bytes, the lowest first.
pub type Element = [u8; 32];

/// Everything in which two plugins from circom differ, besides circom's own code.
#[derive(Debug, Serialize, Deserialize)]
pub struct Tables {
    /// The plugin's name.
    pub name: String,
    /// The plugin's version.
    pub version: String,
    /// One sentence for lists.
    pub summary: String,
    /// The JSON Schema of the parameters. It allows none, and says what a recipient must compare.
    pub params_schema: String,
    /// The JSON Schema of an input.
    pub input_schema: String,
    /// The outputs and public inputs, in circom's order.
    pub public_signals: Vec<PublicSignal>,
    /// The input signals in circom's order, each bus before its fields.
    pub inputs: Packed<Vec<Input>>,
    /// The rows.
    pub layout: Layout,
    /// The signals' names.
    pub names: Packed<Names>,
    /// The part of circom's initial memory that would make the module too large or too complex for a node.
    pub memory: Packed<Memory>,
    /// The templates and functions that use `\` or `%`, by the number that the linker gives them.
    pub dividers: Vec<String>,
    /// In a plugin for replays, the number of circom's signals. Its last input then has the values of all wires.
    pub replayed_signals: Option<u32>,
}

/// A public signal, with all elements of its array or bus.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicSignal {
    /// Its name as a public input, which is in lower case.
    pub name: String,
    /// A sentence with its name in the circuit.
    pub summary: String,
    /// The number of its values.
    pub size: u32,
}

/// Data that the adapter writes into circom's memory before each witness.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Memory {
    /// Short runs of bytes, each with its address.
    pub segments: Vec<(u32, Vec<u8>)>,
    /// The address of the table with each wire's label.
    pub labels_address: u32,
    /// The difference of each label from the one before.
    pub label_steps: Vec<u32>,
}

impl Tables {
    /// The bytes that a plugin carries.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        packed::serialize(self)
    }

    /// Reads what [`Self::to_bytes`] wrote.
    ///
    /// # Panics
    /// If they are other bytes.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Self {
        packed::deserialize(bytes)
    }
}
