//! Binds a proof of the plugin `liabilities` to an asset, a date and a name of any length.
//!
//! The public input `account` then has their digest, and the file's attachment has the texts.

use aureole_receipts::Digest;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::comparison::{ComparisonFailure, find, has_text, shown};
use crate::error::quoted;
use crate::{Expectation, PublicValue, reading::quote};

/// Whose balance a proof is about, in which asset, and on which date.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Holding {
    /// The account's name.
    pub account: String,
    /// The asset, such as `BTC`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asset: Option<String>,
    /// The date of the balance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub date: Option<String>,
}

impl Holding {
    /// The text of the public input `account`. Its 62 bytes have room for 220 bits of the hash.
    #[must_use]
    pub fn digest(&self) -> String {
        let texts = json!([self.account, self.asset, self.date]).to_string();
        let hash = Digest::of(texts.as_bytes()).to_string();
        format!("sha256:{hash:.55}")
    }
}

/// Replaces each input's digest by the texts behind it. Returns whether the attachment has such texts.
pub(super) fn open(
    attachment: Option<&Value>,
    inputs: &mut [Vec<PublicValue>],
) -> Result<bool, &'static str> {
    const CHANGED: &str = "the file names another account, asset or date than its proof";
    let is_digest = |it: &PublicValue| it.values.iter().any(|it| it.starts_with("\"sha256:"));
    let holdings = attachment.and_then(|it| it.get("holdings"));
    let Some(holdings) = holdings.filter(|_| inputs.iter().flatten().any(is_digest)) else {
        return Ok(false);
    };
    let holdings = Vec::<Holding>::deserialize(holdings).ok();
    let holdings = holdings.filter(|it| it.len() == inputs.len());
    for (holding, input) in holdings.ok_or(CHANGED)?.into_iter().zip(inputs) {
        let digest = [quote(&holding.digest())];
        let account = input.iter_mut().find(|it| it.name == "account");
        let account = account.filter(|it| it.values == digest).ok_or(CHANGED)?;
        account.values = vec![quote(&holding.account)];
        for (name, text) in [("asset", holding.asset), ("date", holding.date)] {
            input.extend(text.map(|text| PublicValue {
                signal: None,
                name: name.to_owned(),
                values: vec![quote(&text)],
                hex: Vec::new(),
            }));
        }
    }
    Ok(true)
}

/// The template of the claim for an input that [`open`] has completed.
pub(super) fn claim(input: &[PublicValue]) -> String {
    let part = |name: &str, word: &str| match input.iter().any(|it| it.name == name) {
        true => format!(" {word} {{{name}}}"),
        false => String::new(),
    };
    let (asset, date) = (part("asset", "in"), part("date", "on"));
    format!(
        "The balance of {{account}}{asset}{date} is {{balance}}, and it is counted in the total {{total}}."
    )
}

/// Whether this is a customer's file with an input for each of several assets.
pub(super) fn has_assets(inputs: &[Vec<PublicValue>]) -> bool {
    inputs.iter().filter_map(|it| find(it, "asset")).count() > 1
}

/// The input of the expected asset, or all inputs if the expectations apply to every asset.
pub(super) fn select_asset<'a>(
    inputs: &'a [Vec<PublicValue>],
    expect: &[Expectation],
) -> Result<Vec<&'a Vec<PublicValue>>, ComparisonFailure> {
    let mut inputs = Vec::from_iter(inputs);
    let all = Vec::from_iter(inputs.iter().filter_map(|it| shown(it, "asset"))).join(", ");
    let has = format!("the file has the assets {all}");
    match Vec::from_iter(expect.iter().filter(|it| it.name == "asset"))[..] {
        [] if expect
            .iter()
            .all(|it| it.name == "account" || it.name == "date") => {}
        [Expectation { name, value }] => {
            inputs.retain(|input| find(input, name).is_some_and(|it| has_text(it, value)));
            if inputs.is_empty() {
                return Err(ComparisonFailure::Differs(format!(
                    "{has}, and you expected {}",
                    quoted(value)
                )));
            }
        }
        _ => {
            return Err(ComparisonFailure::Unreadable(format!(
                "{has}: name one of them, with the expectation asset=NAME"
            )));
        }
    }
    Ok(inputs)
}
