//! What version 0.5.0 of the contract adds, over every field: the names of cells.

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
    include!("generated/named_cells.rs");
}

impl<P: AnyPlugin> bindings::exports::aureole::circuit0_5_0::names::Guest for Component<P> {
    fn cell_names(params: String, cells: Vec<(u32, u32)>) -> Result<Vec<String>, types::Error> {
        report_panics();
        native::cell_names::<P>(&params, &cells).map_err(error)
    }
}
