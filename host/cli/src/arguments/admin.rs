//! The arguments of `aureole admin`.

use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};

use crate::duration::duration;

#[derive(Debug, Subcommand)]
pub(crate) enum Admin {
    /// Create, change, show and suspend tenants
    #[command(subcommand)]
    Tenant(Tenant),
    /// Create, list and revoke API keys
    #[command(subcommand)]
    Key(Key),
    /// Replace all of a tenant's quotas: a quota that is not given becomes unlimited. `admin tenant
    /// set` changes single ones
    Quota {
        /// The tenant
        tenant: String,
        #[command(flatten)]
        quotas: Quotas,
    },
    /// Show a tenant's usage and its quotas
    Usage {
        /// The tenant
        tenant: String,
    },
    /// Show what tenants used in a period, by plugin
    Bill {
        /// The first day, such as 2026-11-01, in UTC [default: the oldest that is kept]
        #[arg(long, value_name = "DATE")]
        since: Option<String>,
        /// The day after the last one [default: the period ends now]
        #[arg(long, value_name = "DATE")]
        before: Option<String>,
        /// Only this tenant
        #[arg(long)]
        tenant: Option<String>,
        /// Print CSV, whatever --output says
        #[arg(long)]
        csv: bool,
    },
    /// Show administrative acts, newest first
    Audit {
        /// Only acts before this number
        #[arg(long, value_name = "NUMBER")]
        before: Option<u64>,
        /// Maximum number of entries
        #[arg(long, value_name = "N", default_value_t = 50)]
        limit: u32,
    },
    /// Verify every proof of a circuit again, for example after a fault in a verifier was
    /// corrected. Lists invalid proofs, and exits 1 if there are any
    Reverify {
        /// The circuit
        circuit: String,
    },
    /// Create the first administrator's key without a node: prints the key, and its hash for a
    /// gateway's `access.bootstrap_key`
    BootstrapKey,
    /// After a restore: repeat the revocations that the backup lacks, and release all other keys
    /// and certificates
    ///
    /// Run it once, on the machine of any running coordinator. Without --from, --revoke or
    /// --nothing-revoked it only lists what is held.
    FinishRestore(crate::commands::restore::FinishRestore),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Tenant {
    /// List tenants
    List,
    /// Show a tenant
    Show {
        /// The tenant
        tenant: String,
    },
    /// Create a tenant with the default quotas, or change one; what is not given stays
    Set {
        /// The tenant's name: 1 to 63 of a-z 0-9 -
        tenant: String,
        /// Its share of the workers when several tenants have queued tasks; the default is 100
        #[arg(long, value_name = "N")]
        weight: Option<u32>,
        #[command(flatten)]
        quotas: QuotaChanges,
    },
    /// Suspend a tenant: its keys are refused, but its queued tasks still run
    Suspend {
        /// The tenant
        tenant: String,
    },
    /// Make a suspended tenant active again
    Resume {
        /// The tenant
        tenant: String,
    },
}

/// A tenant's quotas.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Quotas {
    /// Unfinished tasks
    #[arg(long, value_name = "N")]
    pub(crate) live_tasks: Option<u64>,
    /// Total bytes of the inputs of unfinished tasks
    #[arg(long, value_name = "BYTES")]
    pub(crate) queued_bytes: Option<u64>,
    /// Core-seconds in each hour
    #[arg(long, value_name = "SECONDS")]
    pub(crate) core_seconds: Option<u64>,
    /// Total bytes of plugins
    #[arg(long, value_name = "BYTES")]
    pub(crate) stored_bytes: Option<u64>,
}

/// The quotas to change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Args)]
pub(crate) struct QuotaChanges {
    /// Quota of unfinished tasks, or `unlimited`
    #[arg(long, value_name = "N", value_parser = limit)]
    pub(crate) live_tasks: Option<Limit>,
    /// Quota of the total bytes of the inputs of unfinished tasks, or `unlimited`
    #[arg(long, value_name = "BYTES", value_parser = limit)]
    pub(crate) queued_bytes: Option<Limit>,
    /// Quota of core-seconds in each hour, or `unlimited`
    #[arg(long, value_name = "SECONDS", value_parser = limit)]
    pub(crate) core_seconds: Option<Limit>,
    /// Quota of the total bytes of plugins, or `unlimited`
    #[arg(long, value_name = "BYTES", value_parser = limit)]
    pub(crate) stored_bytes: Option<Limit>,
}

/// The value of a quota; `None` is unlimited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Limit(pub(crate) Option<u64>);

#[derive(Debug, Subcommand)]
pub(crate) enum Key {
    /// Create a key; it is shown only once
    New {
        /// The tenant that the key belongs to
        #[arg(long, default_value = "default")]
        tenant: String,
        /// The key's role
        #[arg(long, value_enum)]
        role: KeyRole,
        /// A note about the key's purpose
        #[arg(long, value_name = "TEXT")]
        label: Option<String>,
        /// How long the key is valid, such as 24h or 90d [default: without limit]
        #[arg(long, value_name = "TIME", value_parser = duration)]
        expires: Option<Duration>,
    },
    /// List keys, without their secrets
    List {
        /// Only keys of this tenant
        #[arg(long)]
        tenant: Option<String>,
    },
    /// Revoke a key; it stops working at once
    Revoke {
        /// The key's public part: aur_ and 16 hex digits
        key: String,
    },
}

/// The role of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum KeyRole {
    /// May do everything, including managing tenants and keys.
    Admin,
    /// Publishes plugins, and uses them.
    Author,
    /// Uses plugins.
    Submitter,
    /// Reads its tenant's resources and history.
    Auditor,
}

fn limit(text: &str) -> Result<Limit, &'static str> {
    match (text, text.parse()) {
        ("unlimited", _) => Ok(Limit(None)),
        (_, Ok(limit)) => Ok(Limit(Some(limit))),
        (_, Err(_)) => Err("expected a whole number, or `unlimited`"),
    }
}
