//! The interface `layouts` of version 0.6.0, which any plugin may export as well.

use super::{Call, Failure, Inputs, Plugin, bindings::PluginError, contract::optional};
use crate::{answer::said, text::sanitise};

const INTERFACE: &str = "aureole:circuit/layouts@0.6.0";

impl Plugin {
    /// The first difference between the key's circuit and the one that computes this input's witness, fit to be shown.
    /// A plugin that lacks the interface has none.
    ///
    /// # Errors
    /// As for [`Plugin::witness`].
    pub fn layout_difference(
        &self,
        params: &str,
        input: &str,
    ) -> Result<Call<Option<String>>, Failure> {
        self.check_length("parameters", params)?;
        self.check_length("input", input)?;
        let function = (INTERFACE, "layout-difference");
        self.call_instance(
            Inputs::Private,
            |_, instance, store| optional(instance, store, function, (params, input)),
            |answer: Option<Result<Option<String>, PluginError>>| {
                let difference = answer.transpose().map_err(said)?.flatten();
                Ok(difference.as_deref().map(sanitise))
            },
        )
    }
}
