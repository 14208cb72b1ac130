//! The table of codes on the wire.

use serde::Serialize;

use crate::codes::Code;

/// All stable error codes.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct CodeTable {
    /// The codes by family.
    pub errors: Vec<&'static Code>,
}
