//! The interface `names` of version 0.5.0, which any plugin may export as well.

use super::{Call, Failure, Inputs, Plugin, bindings::PluginError, contract::optional};
use crate::{answer::said, limits::CELL_NAME_BYTES, text::sanitise_to};

const INTERFACE: &str = "aureole:circuit/names@0.5.0";

impl Plugin {
    /// The author's name for each pair of advice column and row, fit to be shown. A name is empty if the plugin gives
    /// none, or lacks the interface.
    ///
    /// # Errors
    /// As for [`Plugin::circuit`].
    pub fn cell_names(
        &self,
        params: &str,
        cells: &[(u32, u32)],
    ) -> Result<Call<Vec<String>>, Failure> {
        self.check_length("parameters", params)?;
        self.call_instance(
            Inputs::None,
            |_, instance, store| {
                optional(instance, store, (INTERFACE, "cell-names"), (params, cells))
            },
            |answer: Option<Result<Vec<String>, PluginError>>| {
                let mut names = answer.transpose().map_err(said)?.unwrap_or_default();
                names.resize(cells.len(), String::new());
                Ok(names
                    .iter()
                    .map(|name| sanitise_to(name, CELL_NAME_BYTES))
                    .collect())
            },
        )
    }
}
