//! The record of a plugin: the component's digest, its inspection and its name.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use minicbor::{Decode, Encode};

use crate::codec::is_default;
use crate::limits::{NAME_BYTES_MAX, VERSION_BYTES_MAX};
use crate::{CircuitId, Digest, Millis, Problem, Signer, TaskId, TenantId};

/// An uploaded component.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct PluginRecord {
    /// The component's bytes in the depot; also the plugin's identity.
    #[n(0)]
    pub component: Digest,
    /// How many bytes the component has.
    #[n(1)]
    pub bytes: u64,
    /// When the component was first registered.
    #[n(2)]
    pub registered_at: Millis,
    /// The inspection task. The ledger may have dropped it since.
    #[n(3)]
    pub task: TaskId,
    /// The plugin's state.
    #[n(4)]
    pub state: PluginState,
    /// The result of the inspection; absent until an inspection has succeeded.
    #[n(5)]
    pub facts: Option<PluginFacts>,
    /// The first publisher that signed the component.
    #[n(6)]
    pub signer: Option<Signer>,
    /// The owners: tenants that uploaded the component, each with its own sharing. Never empty.
    #[n(7)]
    pub owners: BTreeMap<TenantId, Visibility>,
    /// The publishers that signed it after the first one, oldest first.
    #[cbor(n(8), skip_if = "is_default")]
    pub later_signers: Vec<Signer>,
    /// Whether its leaves in the log of proofs hide the digests of its proofs.
    #[cbor(n(9), skip_if = "is_default")]
    pub is_anonymous: bool,
    /// By owner: when the owner last retired the plugin, and how it was shared until then. Those tenants may still
    /// read the circuits of that time.
    #[cbor(n(10), skip_if = "is_default")]
    pub retirements: BTreeMap<TenantId, (Millis, Visibility)>,
}

/// Which other tenants may use a plugin.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum Visibility {
    /// No other tenant.
    #[default]
    #[n(0)]
    Private,
    /// Some tenants; at most `SHARED_WITH_MAX`.
    #[n(1)]
    Shared(#[n(0)] BTreeSet<TenantId>),
    /// All tenants.
    #[n(2)]
    Public,
}

/// The state of a plugin.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub enum PluginState {
    /// Its inspection is queued or running.
    #[n(0)]
    Inspecting,
    /// It may be used.
    #[n(1)]
    Ready,
    /// The inspection refused it. Registering it again inspects it again.
    #[n(2)]
    Rejected(#[n(0)] Problem),
    /// Its owner took it out of use: no new task starts, but tasks submitted earlier still finish.
    /// Registering it again brings it back.
    #[n(3)]
    Retired {
        /// When the plugin was retired.
        #[n(0)]
        at: Millis,
    },
}

/// What the inspection of a plugin found.
#[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct PluginFacts {
    /// The plugin's own name, `[a-z0-9-]{1,63}`.
    #[n(0)]
    pub name: String,
    /// The plugin's own version.
    #[n(1)]
    pub version: String,
    /// The description as JSON, in the depot.
    #[n(2)]
    pub description: Digest,
    /// The default parameters as canonical JSON, in the depot.
    #[n(3)]
    pub default_params: Option<Digest>,
    /// The circuit that the default parameters give.
    #[n(4)]
    pub default_circuit: Option<CircuitId>,
}

// === impl Visibility ===

impl Visibility {
    pub(crate) fn includes(&self, tenant: &TenantId) -> bool {
        match self {
            Self::Private => false,
            Self::Shared(with) => with.contains(tenant),
            Self::Public => true,
        }
    }
}

// === impl PluginRecord ===

impl PluginRecord {
    /// Makes the record of a component that was never seen. It still lacks its size and its owner.
    pub(crate) const fn new(component: Digest, inspection: TaskId, now: Millis) -> Self {
        Self {
            component,
            bytes: 0,
            registered_at: now,
            task: inspection,
            state: PluginState::Inspecting,
            facts: None,
            signer: None,
            owners: BTreeMap::new(),
            later_signers: Vec::new(),
            is_anonymous: false,
            retirements: BTreeMap::new(),
        }
    }

    /// Says whether a tenant may know of the plugin and use it.
    pub fn is_visible_to(&self, tenant: &TenantId) -> bool {
        self.owners.contains_key(tenant) || self.sharers(tenant).next().is_some()
    }

    /// Returns the owners that share the plugin with a tenant.
    pub(crate) fn sharers<'a>(
        &'a self,
        tenant: &'a TenantId,
    ) -> impl Iterator<Item = &'a TenantId> {
        let owners = self.owners.iter();
        owners.filter_map(move |(holder, shared)| shared.includes(tenant).then_some(holder))
    }

    /// Returns the publishers that signed the plugin, oldest first.
    pub fn signers(&self) -> impl Iterator<Item = Signer> {
        self.signer.iter().chain(&self.later_signers).copied()
    }

    /// Says whether the plugin is retired.
    pub const fn is_retired(&self) -> bool {
        matches!(self.state, PluginState::Retired { .. })
    }

    /// Says whether uploading the plugin again starts a new inspection, which may end differently.
    pub(crate) const fn is_inspected_anew(&self) -> bool {
        match self.state {
            PluginState::Inspecting | PluginState::Ready => false,
            PluginState::Rejected(_) => true,
            PluginState::Retired { .. } => self.facts.is_none(),
        }
    }

    /// Says whether any owner has made the plugin public.
    pub fn is_public(&self) -> bool {
        self.owners
            .values()
            .any(|shown| *shown == Visibility::Public)
    }
}

/// Says whether a text can be a plugin's name: `[a-z0-9-]{1,63}`.
pub(crate) fn is_name(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=NAME_BYTES_MAX).contains(&text.len()) && text.bytes().all(allowed)
}

/// Says whether a text can be a plugin's version: `MAJOR.MINOR.PATCH` with an optional suffix.
pub(crate) fn is_version(text: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-+".contains(&byte);
    text.len() <= VERSION_BYTES_MAX && text.bytes().all(allowed) && numbers(text).is_some()
}

/// Compares versions by semantic-version precedence. Build metadata, which has no precedence, and
/// invalid versions are compared as text, so that the order is total.
pub fn compare_versions(a: &str, b: &str) -> Ordering {
    numbers(a)
        .cmp(&numbers(b))
        .then_with(|| compare_prereleases(prerelease(a), prerelease(b)))
        .then_with(|| a.cmp(b))
}

fn numbers(version: &str) -> Option<[u64; 3]> {
    let core = version.split(['-', '+']).next()?;
    let mut parts = core.split('.').map(|part| {
        let plain = !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
        if plain && (part == "0" || !part.starts_with('0')) {
            part.parse().ok()
        } else {
            None
        }
    });
    let numbers = [parts.next()??, parts.next()??, parts.next()??];
    parts.next().is_none().then_some(numbers)
}

pub(crate) fn prerelease(version: &str) -> Option<&str> {
    let version = version.split('+').next().unwrap_or(version);
    version.split_once('-').map(|(_, suffix)| suffix)
}

/// A release comes after its pre-releases; numbers compare as numbers and come before words.
fn compare_prereleases(a: Option<&str>, b: Option<&str>) -> Ordering {
    let (a, b) = match (a, b) {
        (None, None) => return Ordering::Equal,
        (None, Some(_)) => return Ordering::Greater,
        (Some(_), None) => return Ordering::Less,
        (Some(a), Some(b)) => (a, b),
    };
    let (mut a, mut b) = (a.split('.'), b.split('.'));
    loop {
        let (left, right) = match (a.next(), b.next()) {
            (None, None) => return Ordering::Equal,
            (None, Some(_)) => return Ordering::Less,
            (Some(_), None) => return Ordering::Greater,
            (Some(left), Some(right)) => (left, right),
        };
        let order = match (left.parse::<u64>(), right.parse::<u64>()) {
            (Ok(left), Ok(right)) => left.cmp(&right),
            (Ok(_), Err(_)) => Ordering::Less,
            (Err(_), Ok(_)) => Ordering::Greater,
            (Err(_), Err(_)) => left.cmp(right),
        };
        if order != Ordering::Equal {
            return order;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_ordered_as_semantic_versions() {
        let ordered = [
            "0.9.10",
            "1.0.0-1",
            "1.0.0-alpha",
            "1.0.0-alpha.1",
            "1.0.0-beta",
            "1.0.0",
            "1.0.0+x",
            "1.2.0",
            "1.10.0",
        ];
        for pair in ordered.windows(2) {
            let [a, b] = pair else { continue };
            assert_eq!(compare_versions(a, b), Ordering::Less, "{a} < {b}");
        }
    }

    #[test]
    fn only_dns_labels_are_names() {
        assert!(is_name("merkle-2"));
        for bad in ["", "../etc", "Merkle", "a b", "é", "a\0", &"x".repeat(64)] {
            assert!(!is_name(bad), "{bad:?}");
        }
    }

    #[test]
    fn only_semantic_versions_are_versions() {
        for good in ["0.1.0", "10.20.30-rc.1+build"] {
            assert!(is_version(good), "{good}");
        }
        for bad in [
            "",
            "1",
            "1.2",
            "1.2.3.4",
            "01.2.3",
            "1.2.x",
            "1.2.3 ",
            &format!("1.2.3-{}", "x".repeat(64)),
        ] {
            assert!(!is_version(bad), "{bad:?}");
        }
    }
}
