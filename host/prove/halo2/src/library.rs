//! The types and functions that stand in for upstream's, built on its public interface alone.

mod gates;
pub(crate) mod key;
pub(crate) mod params;
pub(crate) mod prove;
