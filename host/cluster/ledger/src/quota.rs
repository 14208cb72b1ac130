//! A tenant's quotas and usage: tasks, bytes and core-seconds.

use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

use crate::codes::{self, Code};
use crate::{Lease, Millis};

/// The period for counting core-seconds, in milliseconds. It is long enough for a burst of proofs,
/// and short enough that a tenant that has used up its quota can continue on the same day.
pub const CORE_WINDOW_MS: u64 = 60 * 60 * 1000;

/// A tenant's quotas. If a quota is absent, only the cluster's limit applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Quotas {
    /// Tasks that have not ended: proofs, and inspections and preparations alike.
    #[n(0)]
    pub live_tasks: Option<u64>,
    /// Bytes of the inputs of those tasks.
    #[n(1)]
    pub queued_bytes: Option<u64>,
    /// Seconds of one core within an hour.
    #[n(2)]
    pub core_seconds: Option<u64>,
    /// Bytes of the tenant's stored components. Retired plugins do not count.
    #[n(3)]
    pub stored_bytes: Option<u64>,
}

/// One of the limits of [`Quotas`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum QuotaItem {
    /// See [`Quotas::live_tasks`].
    LiveTasks,
    /// See [`Quotas::queued_bytes`].
    QueuedBytes,
    /// See [`Quotas::core_seconds`].
    CoreSeconds,
    /// See [`Quotas::stored_bytes`].
    StoredBytes,
    /// Plugins: `PLUGINS_OF_TENANT_MAX` for every tenant.
    Plugins,
    /// Circuits: `CIRCUITS_OF_TENANT_MAX` for every tenant.
    Circuits,
    /// Names of verifying keys: `VERIFYING_KEY_NAMES_OF_TENANT_MAX` for every tenant.
    VerifyingKeys,
    /// Parameters of evictable circuits: `EVICTABLE_PARAMS_BYTES_MAX` for every tenant.
    EvictableParams,
    /// All blobs of evictable circuits: `EVICTABLE_BYTES_MAX` for every tenant.
    EvictableBytes,
}

/// A tenant's usage since it was created. Times are those that workers report, clamped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct Usage {
    /// Tasks that were accepted.
    #[n(0)]
    pub tasks: u64,
    /// Proofs that were made.
    #[n(1)]
    pub proofs: u64,
    /// Tasks that failed.
    #[n(2)]
    pub failed: u64,
    /// Core-milliseconds. Running tasks count with their estimate, which is corrected when they
    /// end.
    #[n(3)]
    pub core_ms: u64,
    /// Bytes of inputs.
    #[n(4)]
    pub input_bytes: u64,
    /// The window that `window_core_ms` covers, numbered from the Unix epoch.
    #[n(5)]
    pub window: u64,
    /// Core-milliseconds used in that window.
    #[n(6)]
    pub window_core_ms: u64,
}

/// A tenant's current tasks and plugins in the ledger.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Holdings {
    /// Tasks that have not ended.
    pub live_tasks: u64,
    /// Bytes of their inputs.
    pub queued_bytes: u64,
    /// Attempts that run.
    pub running: u64,
    /// Plugins that the tenant owns.
    pub plugins: u64,
    /// Bytes of their components, without those of retired ones.
    pub stored_bytes: u64,
}

/// A tenant's uploads in progress: data that is being stored, and whose command is not applied yet.
///
/// Uploads are stored before a command mentions them. A quota that is only checked in `apply` could
/// not keep a tenant from filling the disks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PendingUploads {
    /// Tasks that the uploads will create.
    pub tasks: u64,
    /// Bytes of inputs.
    pub input_bytes: u64,
    /// Components.
    pub plugins: u64,
    /// Bytes of components.
    pub component_bytes: u64,
    /// Parameters of circuits.
    pub circuits: u64,
    /// Bytes of those parameters.
    pub params_bytes: u64,
}

// === impl QuotaItem ===

impl QuotaItem {
    /// Returns the stable code.
    pub const fn code(self) -> Code {
        match self {
            Self::LiveTasks => codes::quota::LIVE_TASKS,
            Self::QueuedBytes => codes::quota::QUEUED_BYTES,
            Self::CoreSeconds => codes::quota::CORE_SECONDS,
            Self::StoredBytes => codes::quota::STORED_BYTES,
            Self::Plugins => codes::quota::PLUGINS,
            Self::Circuits | Self::EvictableParams | Self::EvictableBytes => codes::quota::CIRCUITS,
            Self::VerifyingKeys => codes::quota::VERIFYING_KEYS,
        }
    }

    /// Returns the end of a refusal's text, which says what to do if waiting does not help.
    pub(crate) const fn advice(self) -> &'static str {
        match self {
            Self::Plugins => {
                ": retire unused versions. A retired plugin counts until `archive.keep` has removed \
                 its tasks, and for good if its key is published or revoked"
            }
            _ => "",
        }
    }

    /// Returns the human-readable unit of the quota.
    pub const fn unit(self) -> &'static str {
        match self {
            Self::LiveTasks => "unfinished tasks",
            Self::QueuedBytes => "bytes of queued inputs",
            Self::CoreSeconds => "core-seconds within an hour",
            Self::StoredBytes => "bytes of components",
            Self::Plugins => "plugins",
            Self::Circuits => "circuits",
            Self::VerifyingKeys => "names of verifying keys",
            Self::EvictableParams => "bytes of parameters of circuits without a stored proof",
            Self::EvictableBytes => "bytes of circuits without a stored proof",
        }
    }
}

// === impl Usage ===

impl Usage {
    /// Counts the core time that a lease is expected to take.
    pub(crate) fn spend(&mut self, now: Millis, charge: u64) {
        self.turn(now);
        self.core_ms = self.core_ms.saturating_add(charge);
        self.window_core_ms = self.window_core_ms.saturating_add(charge);
    }

    /// Replaces a lease's estimated core time by its actual use.
    pub(crate) fn correct(&mut self, now: Millis, lease: &Lease, used: u64) {
        self.turn(now);
        let charge = lease.charge;
        self.core_ms = self.core_ms.saturating_sub(charge).saturating_add(used);
        // Charges of an earlier period do not count for this one.
        self.window_core_ms = if lease.leased_at / CORE_WINDOW_MS < self.window {
            let more = used.saturating_sub(charge);
            self.window_core_ms.saturating_add(more)
        } else {
            let others = self.window_core_ms.saturating_sub(charge);
            others.saturating_add(used)
        };
    }

    /// Returns the core-milliseconds used in the window that contains `now`.
    pub const fn within(&self, now: Millis) -> u64 {
        if self.window == now / CORE_WINDOW_MS {
            self.window_core_ms
        } else {
            0
        }
    }

    fn turn(&mut self, now: Millis) {
        let window = now / CORE_WINDOW_MS;
        if window > self.window {
            self.window = window;
            self.window_core_ms = 0;
        }
    }
}
