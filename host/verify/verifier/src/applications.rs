//! The published files and the attachments of the two example applications. The rest of the verifier knows no plugin by name.

mod ballot;
mod holding;
mod published;

use serde_json::Value;

pub use self::{ballot::BallotTerms, holding::Holding, published::Published};
use crate::comparison::ComparisonFailure;
use crate::{Expectation, KnownPlugin, PublicValue};

/// Makes the template of the claim for one input.
pub(crate) type ClaimTemplate = fn(&[PublicValue]) -> String;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Application {
    Liabilities,
    Member,
}

impl Application {
    /// The application of a first-party plugin. Never pass a name that a proof's sender chose.
    pub(crate) fn of_plugin(name: &str) -> Option<Self> {
        match name {
            "liabilities" => Some(Self::Liabilities),
            "member" | "member-evm" => Some(Self::Member),
            _ => None,
        }
    }

    /// The public input that is published beside the root.
    fn measure(self) -> &'static str {
        match self {
            Self::Liabilities => "total",
            Self::Member => "last_index",
        }
    }

    /// Completes the inputs with the attachment's texts, if the proof binds them. They then need another claim.
    pub(crate) fn open_attachment(
        self,
        attachment: Option<&Value>,
        inputs: &mut [Vec<PublicValue>],
    ) -> Result<Option<ClaimTemplate>, &'static str> {
        match self == Self::Liabilities && holding::open(attachment, inputs)? {
            true => Ok(Some(holding::claim)),
            false => Ok(None),
        }
    }

    /// The inputs to which the expectations apply.
    pub(crate) fn select<'a>(
        self,
        inputs: &'a [Vec<PublicValue>],
        expect: &[Expectation],
    ) -> Result<Vec<&'a Vec<PublicValue>>, ComparisonFailure> {
        match self.selects(inputs) {
            true => holding::select_asset(inputs, expect),
            false => Ok(Vec::from_iter(inputs)),
        }
    }

    /// Whether the expectations apply to only one of these inputs.
    pub(crate) fn selects(self, inputs: &[Vec<PublicValue>]) -> bool {
        self == Self::Liabilities && holding::has_assets(inputs)
    }
}

impl KnownPlugin {
    /// Whether its proofs hide their sender. Their files must have no receipt, which names the task and the time.
    #[must_use]
    pub fn is_anonymous(&self) -> bool {
        Application::of_plugin(&self.name) == Some(Application::Member)
    }
}
