//! Hostile components, circuits and witnesses against a real node, beside a neighbour who works.
//!
//! `tests/hostile/README.md` lists the expected response to each. A test here checks that page
//! against the tests it names.

mod catalogue;
mod circuits;
mod determinism;
mod false_keys;
mod liars;
mod neighbour;
mod plugins;
mod uploads;
mod verifications;
