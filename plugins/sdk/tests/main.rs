//! The tests of this crate as one program, so that the generic code below them is compiled once.

mod bn254;
mod common;
mod constructor;
mod meaning;
mod order;
mod plugin;
mod recorder;
