//! The commands of the ledger, and [`State::apply`].
//!
//! Each command is a struct in one of the files below, with its fields and its `apply`. `apply`
//! never panics or stops half-way, and depends only on its arguments. A refused command changes
//! nothing. A proposer that missed the answer can repeat the command without a second effect, but
//! the outcome may differ, for example `created: false` or a refusal. An exception is
//! `ChangeWebhook`, which rotates a secret each time.

#![allow(
    clippy::result_large_err,
    reason = "a refusal is returned once, up to `apply`; a box would cost an allocation for each"
)]

mod attempts;
mod ceremony;
mod certificates;
mod charges;
mod circuits;
mod cluster;
mod endings;
mod erasures;
mod evictions;
mod fair_shares;
mod halo2_keys;
mod log;
mod markers;
mod member_certificates;
mod offers;
mod plugins;
mod quotas;
mod restores;
mod retired_plugins;
mod revoked_names;
mod settings;
mod sharing;
mod tasks;
mod tenants;
mod trust;
mod verifying_keys;
mod webhooks;

use minicbor::{Decode, Encode};

pub use self::attempts::{
    Acceptance, AttemptRef, CompleteTask, Completion, LeaseTask, RenewLeases,
};
pub use self::ceremony::{KeepCeremony, KeepParams};
pub use self::certificates::NoteWorker;
pub use self::circuits::RegisterCircuit;
pub use self::cluster::{ArchiveEntries, MarkArchive, RaiseLevel, RecordAction};
pub use self::endings::{ExpireLease, ExpireTask, Expiry, FailAttempt, OutgrowWorker, RefuseTask};
pub use self::erasures::{EraseTask, ForgetErased};
pub use self::evictions::{RecordCircuitSize, UseCircuit};
pub use self::fair_shares::SetWeight;
pub use self::halo2_keys::NoteHalo2Key;
pub use self::log::NoteAnonymous;
pub use self::markers::{RecordMarker, SharedService};
pub use self::member_certificates::{DismissMember, NoteMember, NoteReplaced};
pub use self::offers::OfferKey;
pub use self::plugins::{RegisterPlugin, SignPlugin};
pub use self::restores::{BranchLog, LogBranch};
pub use self::retired_plugins::{ReleaseCandidate, ReleaseCircuits, ReleasePage};
pub use self::settings::ConfigurePlugin;
pub use self::sharing::{RetirePlugin, SharePlugin};
pub use self::tasks::{CancelTask, ForgetTasks, Idempotency, ReserveWorker, SubmitTask, Submitter};
pub use self::tenants::{CreateKey, PutTenant, RevokeKey};
pub use self::trust::TrustWorker;
pub use self::verifying_keys::{PublishVerifyingKey, RevokeVerifyingKey};
pub use self::webhooks::{
    ChangeWebhook, CreateWebhook, DeleteWebhook, ReplayDelivery, SettleDelivery,
};
use crate::{AuditAction, Millis, Outcome, Refusal, State, TenantId};

/// The result of a command's `apply`. A refusal becomes [`Outcome::Refused`].
type Step = Result<Outcome, Refusal>;

/// Generates [`Command`] from the list of structs, grouped by the level that introduced them. Each has its number in
/// the log, which never changes. `at` names the field with the time of the proposal.
macro_rules! commands {
    ($(level $level:literal: [$($number:literal $name:ident $(at $($time:ident).+)?,)*])*) => {
        /// A change of the replicated state, proposed by the leader.
        ///
        /// A command may gain a field whose default keeps the command's meaning, so that old logs replay as they did.
        /// [`Command::level`] must then know the field.
        #[derive(Clone, Debug, PartialEq, Eq, Encode, Decode)]
        #[cbor(flat)]
        #[allow(
            clippy::large_enum_variant,
            reason = "few live at a time, and the largest is the one that each task ends with"
        )]
        pub enum Command {
            $($(#[doc = concat!("See `", stringify!($name), "`.")] #[n($number)] $name(#[n(0)] $name),)*)*
        }

        $($(impl From<$name> for Command {
            fn from(command: $name) -> Self {
                Self::$name(command)
            }
        })*)*

        impl Command {
            /// Returns the command's name in logs.
            pub const fn name(&self) -> &'static str {
                match self {
                    $($(Self::$name(_) => stringify!($name),)*)*
                }
            }

            /// Returns the level that introduced the command, whatever its fields are.
            pub(crate) const fn first_level(&self) -> u32 {
                match self {
                    $($(Self::$name(_) => $level,)*)*
                }
            }

            fn apply(&self, state: &mut State) -> Step {
                match self {
                    $($(Self::$name(command) => {
                        let outcome = command.apply(state)?;
                        $(state.advance_time(command.$($time).+);)?
                        Ok(outcome)
                    })*)*
                }
            }
        }
    };
}

commands! {
    level 0: [
        0 RegisterPlugin at now,
        1 RegisterCircuit at now,
        2 SubmitTask at now,
        3 LeaseTask at now,
        4 RenewLeases at now,
        5 CompleteTask at now,
        6 FailAttempt at now,
        7 ExpireLease at now,
        8 CancelTask at now,
        9 RetirePlugin at now,
        10 SignPlugin,
        11 ExpireTask at now,
        12 SetWeight,
        13 ReserveWorker,
        14 PutTenant at now,
        15 CreateKey at key.created_at,
        16 RevokeKey at now,
        17 SharePlugin at now,
        18 CreateWebhook at webhook.created_at,
        19 DeleteWebhook at now,
        20 SettleDelivery at now,
        21 ReplayDelivery at now,
        22 ArchiveEntries,
        23 OutgrowWorker at now,
        24 RefuseTask at now,
        25 ForgetTasks at now,
        26 PublishVerifyingKey at now,
        27 RevokeVerifyingKey at now,
        28 TrustWorker at now,
        29 RecordAction,
    ]
    level 1: [
        30 MarkArchive,
        31 RaiseLevel,
    ]
    level 3: [
        32 ChangeWebhook at now,
    ]
    level 4: [
        33 KeepParams at now,
    ]
    level 5: [
        34 BranchLog at now,
    ]
    level 6: [
        35 KeepCeremony at now,
    ]
    level 8: [
        36 RecordMarker,
    ]
    level 9: [
        37 RecordCircuitSize at now,
    ]
    level 10: [
        38 ConfigurePlugin at now,
        39 UseCircuit at now,
        40 OfferKey at now,
    ]
    level 12: [
        41 NoteWorker at now,
    ]
    level 13: [
        42 NoteMember at now,
        43 DismissMember at now,
        44 NoteReplaced,
    ]
    level 14: [
        45 ReleaseCircuits,
        46 EraseTask at now,
        47 ForgetErased at now,
    ]
    level 15: [
        48 NoteHalo2Key,
        49 NoteAnonymous,
    ]
}

// === impl State ===

impl State {
    /// Applies a command.
    pub fn apply(&mut self, command: &Command) -> Outcome {
        command.apply(self).unwrap_or_else(Outcome::Refused)
    }

    /// Adds an entry to the audit log, if the command has an actor.
    fn record(&mut self, actor: Option<&str>, tenant: &TenantId, action: AuditAction, now: Millis) {
        if let Some(actor) = actor {
            self.facts_mut()
                .audit_log
                .add(now, actor, tenant.clone(), action);
        }
    }
}

/// Refuses one more of something that the cluster has `count` of, if that is its limit. `advice` says
/// how to make room.
fn has_room(items: &str, count: u64, max: u64, advice: &str) -> Result<(), Refusal> {
    if count >= max {
        return Err(Refusal::Full {
            items: items.to_owned(),
            max,
            advice: advice.to_owned(),
        });
    }
    Ok(())
}

/// Refuses a count that exceeds its limit.
fn within(item: &str, value: u64, max: u64) -> Result<(), Refusal> {
    if value > max {
        return Err(Refusal::Limit {
            item: item.to_owned(),
            value,
            max,
        });
    }
    Ok(())
}
