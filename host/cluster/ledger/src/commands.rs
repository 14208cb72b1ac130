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
mod audited;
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
mod measured;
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

use serde::{Deserialize, Serialize};

pub use self::attempts::{
    Acceptance, AttemptRef, CompleteTask, Completion, LeaseTask, RenewLeases,
};
pub use self::audited::{Audited, AuditedChange};
pub use self::ceremony::{KeepCeremony, KeepParams};
pub use self::certificates::NoteWorker;
pub use self::circuits::{RegisterCircuit, RegisterWeighed};
pub use self::cluster::{ArchiveEntries, MarkArchive, RaiseLevel, RecordAction};
pub use self::endings::{
    ExpireLease, ExpireTask, Expiry, FailAttempt, LoseLease, OutgrowWorker, RefuseTask,
};
pub use self::erasures::{EraseTask, ForgetErased};
pub use self::evictions::{RecordCircuitSize, UseCircuit};
pub use self::fair_shares::SetWeight;
pub use self::halo2_keys::NoteHalo2Key;
pub use self::log::NoteAnonymous;
pub use self::markers::{RecordMarker, SharedService};
pub use self::measured::{CompleteMeasured, FailMeasured};
pub use self::member_certificates::{DismissMember, NoteMember, NoteReplaced};
pub use self::offers::OfferKey;
pub use self::plugins::{RegisterPlugin, SignPlugin};
pub use self::restores::{BranchLog, LogBranch};
pub use self::retired_plugins::{ReleaseCandidate, ReleaseCircuits, ReleasePage};
pub use self::settings::ConfigurePlugin;
pub use self::sharing::{RetirePlugin, SharePlugin};
pub use self::tasks::{
    CancelTask, ForgetTasks, Idempotency, ReserveWorker, SubmitAs, SubmitLabelled, SubmitTask,
    Submitter,
};
pub use self::tenants::{CreateKey, PutTenant, RevokeKey};
pub use self::trust::TrustWorker;
pub use self::verifying_keys::{PublishVerifyingKey, RevokeVerifyingKey};
pub use self::webhooks::{
    ChangeWebhook, CreateWebhook, DeleteWebhook, ReplayDelivery, SettleDelivery,
};
use crate::{Outcome, Refusal, State};

/// The result of a command's `apply`. A refusal becomes [`Outcome::Refused`].
type Step = Result<Outcome, Refusal>;

/// Generates [`Command`] from the list of structs, grouped by the level that introduced them. `at`
/// names the field with the time of the proposal.
macro_rules! commands {
    ($(level $level:literal: [$($name:ident $(at $($time:ident).+)?,)*])*) => {
        /// A change of the replicated state, proposed by the leader.
        ///
        /// The encoding is positional, so commands and their fields are only ever appended:
        /// - A new command keeps old logs readable. It is proposed when every member knows it.
        /// - A new field makes old logs unreadable, and raises the version of encoded commands.
        /// - A command whose meaning changes becomes a new command. The old one stays as `Old…` for
        ///   the logs that contain it, and is never proposed. If the fields stay the same, the
        ///   command's behaviour may depend on the cluster's level instead.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[allow(
            clippy::large_enum_variant,
            reason = "few live at a time, and the largest is the one that each task ends with"
        )]
        pub enum Command {
            $($(#[doc = concat!("See `", stringify!($name), "`.")] $name($name),)*)*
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

            /// Returns the level that introduced the command. A build of a lower level stops at it.
            pub const fn level(&self) -> u32 {
                let came_with = match self {
                    $($(Self::$name(_) => $level,)*)*
                };
                match self {
                    Self::RecordAction(record) => record.act.level(),
                    _ => came_with,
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
        RegisterPlugin at now,
        RegisterCircuit at now,
        SubmitTask at now,
        LeaseTask at now,
        RenewLeases at now,
        CompleteTask at now,
        FailAttempt at now,
        ExpireLease at now,
        CancelTask at now,
        RetirePlugin at now,
        Unused10,
        SignPlugin,
        ExpireTask at now,
        SetWeight,
        ReserveWorker,
        PutTenant at now,
        CreateKey at key.created_at,
        RevokeKey at now,
        SharePlugin at now,
        Unused19,
        Unused20,
        Unused21,
        CreateWebhook at webhook.created_at,
        DeleteWebhook,
        SettleDelivery at now,
        ReplayDelivery at now,
        ArchiveEntries,
        OutgrowWorker at now,
        RefuseTask at now,
        ForgetTasks at now,
        PublishVerifyingKey at now,
        RevokeVerifyingKey at now,
        TrustWorker at now,
        RecordAction,
    ]
    level 1: [
        MarkArchive,
        RaiseLevel,
    ]
    level 3: [
        ChangeWebhook at now,
    ]
    level 4: [
        KeepParams at now,
    ]
    level 5: [
        LoseLease at expired.now,
        BranchLog at now,
    ]
    level 6: [
        KeepCeremony at now,
    ]
    level 7: [
        CompleteMeasured at complete.now,
        FailMeasured at fail.now,
    ]
    level 8: [
        RecordMarker,
    ]
    level 9: [
        RegisterWeighed at register.now,
        RecordCircuitSize at now,
    ]
    level 10: [
        ConfigurePlugin at now,
        UseCircuit at now,
        OfferKey at now,
    ]
    level 12: [
        NoteWorker at now,
    ]
    level 13: [
        NoteMember at now,
        DismissMember at now,
        NoteReplaced,
    ]
    level 14: [
        ReleaseCircuits,
        SubmitLabelled at submit.now,
        EraseTask at now,
        ForgetErased at now,
    ]
    level 15: [
        SubmitAs at labelled.submit.now,
        Audited at now,
        NoteHalo2Key,
        NoteAnonymous,
    ]
}

/// A placeholder for a variant number in the log's format that no release used. It has no values,
/// so decoding it always fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Unused<const NUMBER: u8> {}

type Unused10 = Unused<10>;
type Unused19 = Unused<19>;
type Unused20 = Unused<20>;
type Unused21 = Unused<21>;

// === impl Unused ===

impl<const NUMBER: u8> Unused<NUMBER> {
    fn apply(self, _: &mut State) -> Step {
        match self {}
    }
}

// === impl State ===

impl State {
    /// Applies a command.
    pub fn apply(&mut self, command: &Command) -> Outcome {
        command.apply(self).unwrap_or_else(Outcome::Refused)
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
