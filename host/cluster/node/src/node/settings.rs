//! The settings that a coordinator must share with the leader in order to join.

use std::collections::{BTreeMap, BTreeSet};

use aureole_ledger::Digest;
use aureole_receipts::VerifierKey;

use aureole_config::Config;
use aureole_desk::secret::Secret;

/// Returns a digest of each setting, by the name that a refusal shows. Two builds compare the names
/// that both know, so a value that changes its form needs a new name.
///
/// The addresses of servers are left out, because each machine may reach them in its own way.
pub(super) fn shared(
    config: &Config,
    log_key: &VerifierKey,
    secret: &Secret,
) -> BTreeMap<String, String> {
    let store = config.depot.s3.as_ref();
    let store = store.map_or("", |s3| s3.url.trim_end_matches('/'));
    let signers = BTreeSet::from_iter(&config.plugins.trusted_signers);
    let retention = config.archive.retention();
    let ceilings = config.limits.tenants.iter();
    let ceilings =
        ceilings.map(|(tenant, it)| (tenant.to_string(), it.memory_bytes, it.proof_seconds));
    let settings = [
        ("depot.s3.url", store.to_owned()),
        ("archive.url", config.archive.url.is_some().to_string()),
        ("archive.keep", format!("{:?}", retention.keep)),
        ("archive.keep_states", format!("{:?}", retention.states)),
        ("archive.keep_tenants", format!("{:?}", retention.tenants)),
        ("limits.tenants", format!("{:?}", Vec::from_iter(ceilings))),
        ("plugins.trusted_signers", format!("{signers:?}")),
        (
            "plugins.require_signature",
            config.plugins.require_signature.to_string(),
        ),
        ("webhooks.enabled", config.webhooks.enabled.to_string()),
        ("the file log.key", log_key.to_string()),
        (
            "the file secret",
            secret.digest("settings", &[]).to_string(),
        ),
    ];
    settings
        .map(|(name, value)| (name.to_owned(), Digest::of(value.as_bytes()).to_string()))
        .into()
}
