//! What version 0.6.0 of the contract adds, over every field: the comparison of layouts.

use super::{AnyPlugin, Component, error, native, report_panics, types};

/// What `wit-bindgen` makes of this version.
#[allow(
    missing_docs,
    missing_debug_implementations,
    unreachable_pub,
    unsafe_code,
    unused,
    unused_qualifications,
    clippy::all,
    reason = "generated: the component ABI is raw pointers, and the WIT file has the documentation"
)]
pub mod bindings {
    include!("generated/compared_layouts.rs");
}

impl<P: AnyPlugin> bindings::exports::aureole::circuit0_6_0::layouts::Guest for Component<P> {
    fn layout_difference(params: String, input: String) -> Result<Option<String>, types::Error> {
        report_panics();
        native::layout_difference::<P>(&params, &input).map_err(error)
    }
}
