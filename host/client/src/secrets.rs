//! Recognises the secrets that a user may give as an API key by mistake, so that they are never sent.

/// How each secret begins. The Python and TypeScript clients have the same list.
const PREFIXES: [(&str, &str); 6] = [
    ("ed25519-secret:", "a plugin's signing key"),
    ("member-secret:", "a member's secret"),
    ("PRIVATE+KEY+", "the signing key of a log of proofs"),
    ("whsec_", "a webhook's secret"),
    ("aureole-join-", "a join token"),
    ("-----BEGIN", "a key or certificate for TLS"),
];

/// Says in words which secret a text is, if it is one of Aureole's other than an API key.
#[must_use]
pub fn other_secret(text: &str) -> Option<&'static str> {
    // The caller may have read the text from a file with a byte-order mark.
    let text = aureole_text::decode(text.as_bytes()).ok()?;
    let text = text.trim_start();
    let found = PREFIXES.iter().find(|(prefix, _)| text.starts_with(prefix));
    found.map(|(_, name)| *name)
}
