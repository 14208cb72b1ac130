//! A halo2 circuit as data, independent of the author who wrote it and the prover that uses it.
//!
//! [`Circuit`] holds the constraint system, the fixed layout and the public inputs' names;
//! [`Witness`] the values of one proof. Both have canonical bytes. [`Circuit::check`] turns an
//! untrusted description into a [`CheckedCircuit`], the only form that a prover takes. Nothing here
//! computes with field elements, reads a clock or does IO, so the crate builds for the sandbox and
//! natively alike.

mod accumulator;
mod annotations;
mod calldata;
mod circuit;
mod codec;
mod constraint_system;
mod field;
pub mod flat;
mod layout;
mod limits;
mod lints;
mod midnight;
mod notation;
mod phases;
mod refusal;
mod transcript;
mod validate;
mod witness;

pub use accumulator::Accumulator;
pub use annotations::{ASSIGNED_TWICE, Annotations, Region};
pub use calldata::calldata;
pub use circuit::{Backend, Circuit, CircuitDigest, PublicInput};
pub use codec::DecodeError;
pub use constraint_system::{
    Column, ColumnKind, Constraint, ConstraintSystem, Expression, Gate, Lookup, NodeIndex, Query,
    Selector,
};
pub use field::{Field, FieldElement};
pub use layout::{Copy, Fill, FixedCell, Layout, SelectorRow};
pub use limits::Limits;
pub use lints::Lint;
pub use midnight::{Midnight, Trash};
pub use notation::{ELEMENT_PATTERN, NotationError, parse_element};
pub use phases::Phases;
pub use refusal::Refusal;
pub use transcript::Transcript;
pub use validate::{CheckedCircuit, Shape, unprintable};
pub use witness::{Denominator, Witness};
