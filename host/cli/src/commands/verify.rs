//! `aureole verify`: verifies bundles offline against their own circuits, or on a node.

mod named_keys;
pub(super) mod offline;
mod on_node;
mod report;

use std::collections::BTreeMap;
use std::process::ExitCode;

use aureole_client::rest::{ProvedInput, Revocation};
use aureole_verify::{Outcome, Verdict};
use serde::Serialize;
use serde_json::json;

use self::named_keys::NamedKeys;
use crate::arguments::Verify;
use crate::context::Context;
use crate::order::InputOrder;
use crate::print;

/// Why a proof under a key that the user has not chosen does not pass.
const UNKNOWN_KEY: &str = "the key is unknown, and a circuit of the sender's choice can show any value: get the key's \
                           digest from the circuit's author, and give it with --key";

/// Why a proof of `member` does not pass by itself.
const UNKNOWN_GROUP: &str = "anybody can prove membership in a group of their own: give the ballot or the group with \
                             --published, or its `root`, `last_index` and `scope` with --expect";

/// The result of verifying a bundle.
#[derive(Debug, Default, Serialize)]
struct BundleVerdict {
    /// The path as it was given.
    file: String,
    valid: bool,
    /// Whether an error came before the verdict. Only `reason` then says more.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unchecked: bool,
    revoked: Option<Revocation>,
    reason: Option<String>,
    /// Whether anybody could have made the proof. Without a node, such a proof is refused.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    forgeable: bool,
    /// The fingerprint of a ceremony that is not a known one.
    #[serde(skip_serializing_if = "Option::is_none")]
    trusted_ceremony: Option<String>,
    /// As the node knows it. Here there is no node, and the proof says nothing of a name.
    plugin: Option<String>,
    /// What the bundle calls its plugin. This name is not checked.
    claimed_plugin: String,
    key_digest: String,
    /// With `--key-name`: the newest version of the name that has this key.
    #[serde(skip_serializing_if = "Option::is_none")]
    key_version: Option<u32>,
    public_inputs: BTreeMap<String, Vec<String>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    together: Vec<ProvedInput>,
    /// Without a node: which key was trusted, the claim, and the values as people write them.
    #[serde(skip_serializing_if = "Option::is_none")]
    verdict: Option<Verdict>,
    /// On a node: whether the bundle alone chose the circuit, or the group.
    #[serde(skip)]
    is_senders_choice: bool,
    #[serde(skip)]
    order: InputOrder,
}

impl BundleVerdict {
    /// The first words for a proof that does not pass. Only one that was checked under a chosen key is called invalid.
    fn refusal(&self) -> &'static str {
        let outcome = self.verdict.as_ref().map(|it| it.outcome);
        let is_open = matches!(outcome, Some(Outcome::UnknownKey | Outcome::NotCompared));
        match self.unchecked || self.is_senders_choice || is_open {
            true => "NOT verified",
            false => "NOT valid",
        }
    }
}

/// Verifies; a proof that does not hold is an answer with exit code 1, not an error.
pub(crate) async fn run(context: &Context, options: &Verify) -> anyhow::Result<ExitCode> {
    let keys = NamedKeys::read(context, options).await?;
    let results = match options.on_node {
        true => on_node::judge(context, options, keys.digests().as_deref()).await?,
        false => offline::judge(context, options, &keys)?,
    };
    let mut judged = Vec::new();
    for (result, path) in results.into_iter().zip(&options.bundles) {
        let mut one = match result {
            // Anybody can send a bad file, so it must not end the run for the others.
            Err(error) if options.bundles.len() > 1 => BundleVerdict {
                unchecked: true,
                reason: Some(format!("{error:#}")),
                ..BundleVerdict::default()
            },
            result => result?,
        };
        one.file = path.display().to_string();
        keys.complete(&mut one);
        judged.push(one);
    }
    show(context, &judged, &keys)
}

fn show(context: &Context, judged: &[BundleVerdict], keys: &NamedKeys) -> anyhow::Result<ExitCode> {
    let valid = judged.iter().all(|one| one.valid);
    if let [one] = judged {
        print::result(context.output, one, in_full)?;
    } else {
        let document = json!({"valid": valid, "verdicts": judged});
        print::result(context.output, &document, |_| {
            for one in judged {
                in_short(one, keys);
            }
        })?;
    }
    Ok(match valid {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    })
}

fn in_full(judged: &BundleVerdict) {
    if !judged.valid {
        let reason = print::foreign(judged.reason.as_deref().unwrap_or_default());
        print::line(format_args!("{}: {reason}", judged.refusal()));
        return;
    }
    print::line("valid");
    if let Some(fingerprint) = &judged.trusted_ceremony {
        print::line(format_args!(
            "  warning    {}",
            print::trusted_ceremony(fingerprint)
        ));
    }
    if judged.forgeable {
        print::line(format_args!("  warning    {}", print::FORGEABLE));
    }
    if let Some(version) = judged.key_version {
        print::line(format_args!("  version    {version} of the published name"));
    }
    if let Some(verdict) = &judged.verdict {
        return report::facts(verdict);
    }
    let plugin = print::foreign(judged.plugin.as_deref().unwrap_or_default());
    print::line(format_args!(
        "  trusted    the key is the node's, for its plugin {plugin}"
    ));
    print::line(format_args!("  key        {}", judged.key_digest));
    if !judged.together.is_empty() {
        return print::together(&judged.together, &judged.order);
    }
    for (name, values) in judged.order.sorted(&judged.public_inputs) {
        let line = format!("  public     {name} = {}", values.join(", "));
        print::line(print::foreign(line));
    }
}

fn in_short(judged: &BundleVerdict, keys: &NamedKeys) {
    let dir = print::foreign(&judged.file);
    if !judged.valid {
        let reason = print::foreign(judged.reason.as_deref().unwrap_or_default());
        return print::line(format_args!("{}  {dir}: {reason}", judged.refusal()));
    }
    let ceremony = judged.trusted_ceremony.as_deref();
    let is_one_of_several = keys.digests().is_some_and(|digests| digests.len() > 1);
    let remarks = [
        judged.forgeable.then(|| print::FORGEABLE.to_owned()),
        ceremony.map(print::trusted_ceremony),
        judged.verdict.as_ref().map(Verdict::trust_sentence),
        is_one_of_several.then(|| format!("its digest is {}", judged.key_digest)),
        judged
            .verdict
            .as_ref()
            .and_then(report::publication)
            .map(|(_, text)| text.to_owned()),
    ];
    match Vec::from_iter(remarks.into_iter().flatten()).join("; ") {
        remarks if remarks.is_empty() => print::line(format_args!("valid  {dir}")),
        remarks => print::line(format_args!("valid  {dir}: {remarks}")),
    }
}
