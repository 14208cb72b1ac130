//! The root of the module that `aureole-patch` and `aureole plugin build` add to halo2-base.
//!
//! It makes the same cells, selectors and copies in the same order, so keys and witnesses stay the same.

pub(crate) mod copies;
pub(crate) mod gates;
pub(crate) mod integers;
pub(crate) mod places;
pub(crate) mod stage;
