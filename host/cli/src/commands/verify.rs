//! `aureole verify`: verifies bundles offline against their own circuits, or on a node.

pub(super) mod batches;
mod named_keys;
pub(super) mod offline;
mod on_node;
mod report;
mod user_parameters;

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Seek as _, Write as _};
use std::process::ExitCode;

use anyhow::Context as _;
use aureole_client::rest::{ProvedInput, Revocation};
use aureole_verify::{Outcome, Verdict};
use serde::Serialize;

use self::named_keys::NamedKeys;
use crate::arguments::Verify;
use crate::context::Context;
use crate::order::InputOrder;
use crate::output::Output;
use crate::print;

/// Why a proof under a key that the user has not chosen does not pass.
const UNKNOWN_KEY: &str = "the key is unknown, and a circuit of the sender's choice can show any value: get the key's \
                           digest from the circuit's author, and give it with --key";

/// Bytes of output that wait in memory for the last verdict. A temporary file takes more: thousands of verdicts in JSON.
const OUTPUT_BYTES_IN_MEMORY: usize = 32 << 20;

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
    let valid = if options.on_node {
        let results = on_node::judge(context, options, keys.digests().as_deref()).await?;
        show(context, options, &keys, results.into_iter())?
    } else {
        let results = offline::judge(context, options, &keys)?;
        show(context, options, &keys, results)?
    };
    Ok(match valid {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    })
}

/// Prints the verdicts, and returns whether all are valid.
fn show(
    context: &Context,
    options: &Verify,
    keys: &NamedKeys,
    results: impl Iterator<Item = anyhow::Result<BundleVerdict>>,
) -> anyhow::Result<bool> {
    let judged = results.zip(&options.bundles).map(|(result, path)| {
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
        // Only a node's word counts, because a file's sender could revoke any key.
        if let Some(revoked) = one.revoked.as_ref().filter(|_| options.on_node) {
            crate::own_keys::forget(&revoked.key_digest)?;
        }
        anyhow::Ok(one)
    });
    if options.bundles.len() > 1 {
        return show_list(context.output, keys, judged);
    }
    let one = judged.last().context("give a proof file or a bundle")??;
    print::result(context.output, &one, in_full)?;
    Ok(one.valid)
}

/// Prints after the last verdict, because the progress bar has the terminal until then, and JSON begins with `valid`.
fn show_list(
    output: Output,
    keys: &NamedKeys,
    judged: impl Iterator<Item = anyhow::Result<BundleVerdict>>,
) -> anyhow::Result<bool> {
    let mut lines = tempfile::spooled_tempfile(OUTPUT_BYTES_IN_MEMORY);
    let mut valid = true;
    for one in judged {
        let one = one?;
        valid &= one.valid;
        let line = match output {
            Output::Text => in_short(&one, keys),
            Output::Json => serde_json::to_value(&one)?.to_string(),
        };
        lines.write_all((line + "\n").as_bytes()).context(
            "the verdicts need a temporary file: name a folder with free space in TMPDIR",
        )?;
    }
    lines.rewind()?;
    let lines = BufReader::new(lines).lines();
    match output {
        Output::Text => {
            for line in lines {
                print::line(line?);
            }
        }
        Output::Json => {
            print::json_part(format_args!(r#"{{"valid":{valid},"verdicts":["#));
            for (index, line) in lines.enumerate() {
                let comma = if index == 0 { "" } else { "," };
                print::json_part(format_args!("{comma}{}", line?));
            }
            print::json_part("]}\n");
        }
    }
    Ok(valid)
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

fn in_short(judged: &BundleVerdict, keys: &NamedKeys) -> String {
    let dir = print::foreign(&judged.file);
    if !judged.valid {
        let reason = print::foreign(judged.reason.as_deref().unwrap_or_default());
        return format!("{}  {dir}: {reason}", judged.refusal());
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
        remarks if remarks.is_empty() => format!("valid  {dir}"),
        remarks => format!("valid  {dir}: {remarks}"),
    }
}
