//! The tests of this crate as one program, so that the generic code below them is compiled once.

mod codec;
mod common;
mod lints;
mod midnight;
mod notation;
mod phases;
mod refusals;
mod values;
