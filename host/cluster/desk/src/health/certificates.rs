//! The check `certificates`, which warns before a certificate expires. It is reported only when it fails.

use std::sync::Arc;

use aureole_api::rest::Check;
use aureole_authority::{Credentials, Name, now};

use super::check;
use crate::Desk;

const CERTIFICATES: &str = "certificates";

/// How many days before its end a certificate is reported.
const WARNING_DAYS: u64 = 30;

/// The warning about a certificate that expires soon, at this many seconds since 1970.
pub fn expiry(whose: &str, expires_at: u64) -> Option<String> {
    match expires_at.saturating_sub(now()).div_ceil(86_400) {
        0 => Some(format!("{whose} certificate has expired")),
        days @ ..=WARNING_DAYS => Some(format!("{whose} certificate expires within {days} days")),
        _ => None,
    }
}

/// The warning about the peers that are connected. It names only a role, because health needs no key.
pub fn of_peers(credentials: &Credentials) -> Option<String> {
    let first = credentials.sightings().first_to_expire()?;
    let role = first.name.parse::<Name>().ok()?.role;
    let warning = expiry(&format!("a connected {role}'s"), first.expires_at / 1_000)?;
    Some(warning + ", see `aureole cluster certificates`")
}

/// Adds warnings to the check, which the leader may have reported too.
pub fn add(checks: &mut Vec<Check>, warnings: impl IntoIterator<Item = String>) {
    for warning in warnings {
        let known = checks.iter_mut().find(|it| it.name == CERTIFICATES);
        match known.and_then(|it| it.detail.as_mut()) {
            Some(detail) if detail.contains(&warning) => {}
            Some(detail) => *detail = format!("{detail}; {warning}"),
            None => checks.push(check(CERTIFICATES, false, warning)),
        }
    }
}

// === impl Desk ===

impl Desk {
    /// Lets the leader's health warn about the certificates of its workers, gateways and followers.
    pub fn watch_certificates(&self, credentials: Arc<Credentials>) {
        let _first = self.credentials.set(credentials);
    }
}
