//! The tests of this crate as one program, so that the generic code below them is compiled once.

mod circuit;
mod plugin;
