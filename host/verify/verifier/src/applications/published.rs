//! Compares a proof with what a custodian or a group's organiser has published.

use std::collections::BTreeSet;
use std::str::FromStr;

use serde::Deserialize;

use super::{Application, BallotTerms};
use crate::comparison::{Comparison, ComparisonFailure, shown};
use crate::error::quoted;
use crate::limits::PUBLISHED_BYTES_MAX;
use crate::{Error, Expectation, PublicValue, reading};

/// A list's `published.json`, a `ballot.json`, or another file of a group's folder.
#[derive(Clone, Debug)]
pub struct Published {
    application: Application,
    date: Option<String>,
    trees: Vec<Tree>,
    ballot: Option<BallotTerms>,
}

#[derive(Clone, Debug, Deserialize)]
struct Tree {
    asset: Option<String>,
    root: String,
    #[serde(rename = "total")]
    measure: String,
}

#[derive(Deserialize)]
#[serde(expecting = "an object")]
struct Document {
    format: Option<String>,
    root: Option<String>,
    total: Option<String>,
    last_index: Option<u32>,
    date: Option<String>,
    #[serde(default)]
    assets: Vec<Tree>,
}

impl Published {
    /// Checks that each input is of the published list, group or ballot.
    pub(crate) fn check(
        &self,
        proof: &Comparison<'_>,
        expect: &[Expectation],
    ) -> Result<(), ComparisonFailure> {
        // `lean-imt` has a root too, and needs no member's secret.
        if let Some(plugin) = proof
            .plugin
            .filter(|it| Application::of_plugin(it) != Some(self.application))
        {
            return Err(ComparisonFailure::Differs(format!(
                "the published file is not for proofs of the plugin `{plugin}`"
            )));
        }
        proof
            .inputs
            .iter()
            .try_for_each(|input| self.check_input(proof, input))?;
        // A group votes many times, and its root is the same each time.
        let has_scope = self.ballot.is_some() || expect.iter().any(|it| it.name == "scope");
        match self.application == Application::Member && !has_scope {
            true => Err(ComparisonFailure::Unreadable(
                "the published file names a group, but no vote: give the vote's ballot.json, or add the expectation \
                 scope=NUMBER"
                    .to_owned(),
            )),
            false => Ok(()),
        }
    }

    /// The public inputs that [`Self::check`] compares.
    pub(crate) fn names(&self) -> Vec<&str> {
        let ballot = self.ballot.iter().flat_map(|_| ["scope", "message"]);
        ["root", self.application.measure()]
            .into_iter()
            .chain(ballot)
            .collect()
    }

    fn check_input(
        &self,
        proof: &Comparison<'_>,
        input: &[PublicValue],
    ) -> Result<(), ComparisonFailure> {
        let has = |name, text: Option<&str>| shown(input, name) == text.map(reading::quote);
        let differs = |name| {
            let found = shown(input, name).unwrap_or_else(|| "missing".to_owned());
            ComparisonFailure::Differs(format!("`{name}` is {found}, unlike in the published file"))
        };
        if !has("date", self.date.as_deref()) {
            return Err(differs("date"));
        }
        let tree = self
            .trees
            .iter()
            .find(|it| has("asset", it.asset.as_deref()));
        let tree = tree.ok_or_else(|| differs("asset"))?;
        let source = "the published file has";
        proof.compare(input, self.application.measure(), &tree.measure, source)?;
        proof.compare(input, "root", &tree.root, source)?;
        let Some(ballot) = &self.ballot else {
            return Ok(());
        };
        proof.compare(input, "scope", &ballot.scope(), "the ballot has")?;
        let mut options = (1..=ballot.options.len()).map(|it| it.to_string());
        match options.any(|it| proof.compare(input, "message", &it, source).is_ok()) {
            true => Ok(()),
            false => Err(ComparisonFailure::Differs(format!(
                "the ballot has no option {}",
                shown(input, "message").unwrap_or_default()
            ))),
        }
    }

    /// Reads a file in UTF-8, or in UTF-16 with a byte-order mark.
    ///
    /// # Errors
    /// [`Error::Recipient`] for a file of another kind, or above the limit.
    pub fn read(bytes: &[u8]) -> Result<Self, Error> {
        Self::parse(bytes).map_err(|fault| {
            Error::Recipient(format!(
                "the published file cannot be read: {fault}; give a list's published.json, a ballot.json, or a file of a group's folder"
            ))
        })
    }

    fn parse(bytes: &[u8]) -> Result<Self, String> {
        if bytes.len() > PUBLISHED_BYTES_MAX {
            return Err(format!("it has more than {PUBLISHED_BYTES_MAX} bytes"));
        }
        let text = aureole_text::decode(bytes).map_err(|error| error.to_string())?;
        let malformed = |error: serde_json::Error| quoted(&error.to_string());
        let Document {
            format,
            root,
            total,
            last_index,
            date,
            assets,
        } = serde_json::from_str(&text).map_err(malformed)?;
        let is_ballot = format.as_deref() == Some(BallotTerms::FORMAT);
        let ballot = is_ballot.then(|| serde_json::from_str(&text));
        let ballot = ballot.transpose().map_err(malformed)?;
        // With two totals for one asset, a custodian could split its customers.
        let names = assets
            .iter()
            .filter_map(|it| Some(it.asset.as_ref()?.trim().to_uppercase()));
        if BTreeSet::from_iter(names).len() != assets.len() {
            return Err("each of its assets needs a name of its own".to_owned());
        }
        let single = |root, measure| {
            vec![Tree {
                asset: None,
                root,
                measure,
            }]
        };
        let (application, trees) = match (root, total, last_index, assets.as_slice()) {
            (Some(root), None, Some(last), []) => {
                (Application::Member, single(root, last.to_string()))
            }
            (Some(root), Some(total), None, []) => (Application::Liabilities, single(root, total)),
            (Some(root), Some(total), None, [one]) if one.root == root && one.measure == total => {
                (Application::Liabilities, assets)
            }
            (None, None, None, [_, ..]) => (Application::Liabilities, assets),
            _ => return Err("it needs one root for each total or last index".to_owned()),
        };
        Ok(Self {
            application,
            date,
            trees,
            ballot,
        })
    }
}

impl FromStr for Published {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        Self::read(text.as_bytes())
    }
}
