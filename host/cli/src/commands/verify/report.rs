//! A verdict for people. What the key does not bind is marked as the sender's words.

use std::fmt::Display;

use aureole_verify::{About, Publication, Trust, Verdict};

use crate::print;

/// Says whether the proof is of the published list or group: a label and a sentence.
pub(super) fn publication(verdict: &Verdict) -> Option<(&'static str, &'static str)> {
    Some(match verdict.published? {
        Publication::Matches => ("published", "the proof has the published values"),
        Publication::NotCompared => (
            "warning",
            "not compared with the published list or group, so the sender may have made one up: give --published",
        ),
    })
}

/// The lines below `valid`.
pub(super) fn facts(verdict: &Verdict) {
    fact("trusted", verdict.trust_sentence());
    if verdict.trust == Trust::Own {
        fact("note", "other recipients need --key with the digest below");
    }
    if let Some((label, text)) = publication(verdict) {
        fact(label, text);
    }
    fact("key", &verdict.key_digest);
    match &verdict.first_party {
        Some(about) => {
            fact("plugin", plugin(about));
            for claim in &about.claims {
                fact("claim", claim);
            }
        }
        None => {
            let about = &verdict.sender;
            fact("sender", format_args!("calls it {}", plugin(about)));
            for claim in &about.claims {
                fact("sender", format_args!("says, unchecked: {claim}"));
            }
        }
    }
    for (index, input) in verdict.inputs.iter().enumerate() {
        let label = match verdict.inputs.len() {
            1 => "public".to_owned(),
            _ => format!("input {index}"),
        };
        for public in input {
            let values = public.values.join(", ");
            fact(&label, format_args!("{} = {values}", public.name));
        }
    }
    for met in &verdict.expected {
        fact("expected", format_args!("{} = {}", met.name, met.value));
    }
    if let Some(ceremony) = &verdict.ceremony {
        fact("ceremony", &ceremony.name);
    }
    if let Some(receipt) = &verdict.receipt {
        let source = match &receipt.signed_by {
            Some(log) => format!("signed by {log}"),
            None => "in the sender's words; --log-key checks the signature".to_owned(),
        };
        let at = &receipt.accepted_at;
        fact("receipt", format_args!("accepted at {at}, {source}"));
    }
    if let Some(attachment) = &verdict.attachment {
        fact("sender", format_args!("attaches, unchecked: {attachment}"));
    }
}

fn plugin(about: &About) -> String {
    match &about.params {
        Some(params) => format!("{} with {params}", about.plugin),
        None => about.plugin.clone(),
    }
}

fn fact(label: &str, text: impl Display) {
    print::line(format_args!("  {label:<10} {}", print::foreign(text)));
}
