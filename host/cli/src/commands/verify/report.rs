//! A verdict for people. What the key does not bind is marked as the sender's words.

use std::fmt::Display;

use aureole_verify::{About, Publication, Trust, Verdict};

use crate::print;

/// Characters of a sender's parameters or attachment that are shown.
const SENDERS_CHARS_MAX: usize = 1000;

/// Says whether the proof is of the published list or group: a label and a sentence.
pub(super) fn publication(verdict: &Verdict) -> Option<(&'static str, &'static str)> {
    (verdict.published? == Publication::Matches)
        .then_some(("published", "the proof has the published values"))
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
    match &verdict.key_file_digest {
        Some(digest) => fact("key file", digest),
        None => fact("key", &verdict.key_digest),
    }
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
            fact(&label, format_args!("{} = {values}", public.spelling()));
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
        fact(
            "sender",
            format_args!("attaches, unchecked: {}", shortened(attachment)),
        );
    }
}

fn plugin(about: &About) -> String {
    match &about.params {
        Some(params) => format!("{} with {}", about.plugin, shortened(params)),
        None => about.plugin.clone(),
    }
}

/// A sender's megabytes must not push the verdict off the screen.
fn shortened(value: &serde_json::Value) -> String {
    let text = value.to_string();
    match text.char_indices().nth(SENDERS_CHARS_MAX) {
        Some((end, _)) => format!("{}… ({} bytes)", &text[..end], text.len()),
        None => text,
    }
}

fn fact(label: &str, text: impl Display) {
    print::line(format_args!("  {label:<10} {}", print::foreign(text)));
}
