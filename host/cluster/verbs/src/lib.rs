//! The API's operations: one type each, with its arguments, its answer and the roles that may use it.
//!
//! ```text
//! gateway: makes a verb ──▸ relay ──▸ this process leads:       desk
//!                                 └─▸ another process leads: JSON ──▸ desk there
//! ```
//!
//! A new operation is a type here, its name in the list below, and `impl Handle` for the desk.

mod answer;
mod caller;
mod circuits;
mod condition;
mod downloads;
mod gateway;
mod input;
mod key;
mod keys;
mod labelled;
mod plugins;
mod proofs;
mod rollout;
mod sealed;
mod tasks;
mod tenants;
mod together;
mod webhooks;
mod wire;
mod workers;

pub use answer::{Answer, Blob, WireAnswer};
pub use caller::{Caller, Credential, Gateway, Principal, Roles, unauthenticated};
pub use circuits::{
    CheckInput, DownloadCircuit, DrawCircuit, GetCircuit, GetContract, PutCircuit, canonical_params,
};
pub use condition::{Condition, entity_tag};
pub use downloads::{DescribeSetup, DownloadComponent, DownloadSetup};
pub use gateway::{Authenticate, Availability, GetChecks, KeepCeremony, WantMidnightParams};
pub use input::Input;
pub use key::{ApiKey, KeyHash, KeyHashError};
pub use keys::{
    GetCircuitKey, GetVerifyingKey, ListVerifyingKeys, PublishVerifyingKey, RevokeVerifyingKey,
};
pub use labelled::{Labelled, ListLabelled};
pub use plugins::{GetPlugin, ListPlugins, ListVersions, PutPlugin, RetirePlugin, SharePlugin};
pub use proofs::{
    Claim, Expected, GetProofFile, GetReceipt, GetStatement, ReadLog, Statement, StatementField,
    VerifyFile, VerifyProof, VerifyProofs,
};
pub use rollout::{
    ConfigurePlugin, GetPluginSettings, KeepCircuit, ListCeremonies, PreflightPlugin,
};
pub use sealed::{OpenProof, RunPlugin, SubmitSealed, TaskKey};
pub use tasks::{
    CancelTask, EraseTask, ExplainTask, GetProof, GetTask, ListTasks, Seen, Sort, SubmitTask,
    Target, WatchTask,
};
pub use tenants::{
    CreateApiKey, CreatedKey, GetApiKey, GetBill, GetMe, GetOverview, GetTenant, GetUsage,
    ListActs, ListApiKeys, ListTenants, PutTenant, RevokeApiKey,
};
pub use together::{PutTogetherCircuit, SubmitTogether};
pub use webhooks::{
    CreateWebhook, DeleteWebhook, GetWebhook, ListDeliveries, ListWebhooks, NewWebhook,
    ReplayDelivery, RotateWebhookSecret, TestWebhook,
};
pub use wire::write;
pub use workers::{ListWorkers, TrustWorker};

use std::time::Duration;

use async_trait::async_trait;
use aureole_api::Problem;
use futures::future::BoxFuture;
use serde::Serialize;
use serde::de::Error as _;

/// The time limit of the slowest verbs. A check of an input, which runs child processes, may take
/// 55 s, and the gateway's callers wait for 60 s.
pub const LONG: Duration = Duration::from_secs(90);

/// An operation with its arguments. `By` is the type of its sender.
pub trait Verb<By = Caller>: Clone + Serialize + Send + Sync + 'static {
    /// The type of its answer.
    type Answer: Answer;

    /// Its name in messages between processes: `name` or `group.name`. It must never change,
    /// because a cluster runs two builds during an upgrade.
    const NAME: &'static str;

    /// The roles of callers that may use it.
    const ROLES: Roles;

    /// The name under which its answer is nested in messages between processes; empty for none.
    const ANSWER: &'static str = "";

    /// How long it may take in addition to reading the ledger or committing a command.
    const TAKES: Duration = Duration::ZERO;

    /// Returns the verb's wait, if it has one. Before a retry at another leader, the relay reduces
    /// it to the time that remains.
    fn wait(&mut self) -> Option<&mut Duration> {
        None
    }

    /// Returns the input of a submission, which the leader must pass on to the other members.
    fn input(&self) -> Option<&Input> {
        None
    }

    /// Returns the plugin that the verb names, if it names one.
    fn plugin(&self) -> Option<&aureole_api::rest::PluginRef> {
        None
    }

    /// Returns the verb if it is an upload. An upload is too large for one message, so it is sent
    /// in parts.
    fn upload(&self) -> Option<&PutPlugin> {
        None
    }
}

/// Performs a verb.
///
/// An implementation must:
/// - make a change durable before it reports success;
/// - never block the runtime's threads;
/// - answer with the current state when the verb's `wait` ends, at the latest;
/// - lose no acknowledged change when its future is dropped;
/// - treat another tenant's resources as missing, unless they are shared with the caller's tenant;
/// - keep private inputs, paths and addresses out of every [`Problem`].
#[async_trait]
pub trait Perform<V: Verb<By>, By: Principal = Caller>: Send + Sync {
    /// Performs the verb for a caller, or for a gateway itself.
    async fn perform(&self, by: &By, verb: V) -> Result<V::Answer, Problem>;
}

/// Checks the caller's role, then performs the verb.
///
/// # Errors
/// `access.forbidden`, and the performer's problems.
pub async fn perform<V: Verb<By>, By: Principal>(
    performer: &(impl Perform<V, By> + ?Sized),
    by: &By,
    verb: V,
) -> Result<V::Answer, Problem> {
    if let Some(caller) = by.caller() {
        caller.check_role(V::ROLES)?;
    }
    performer.perform(by, verb).await
}

/// Defines the items that need the whole list of verbs.
///
/// The relay sends a caller's verb straight to the leader, unless the verb is `intercepted`. For those it has code of
/// its own, such as a cache.
macro_rules! verbs {
    (
        forwarded: [$($forwarded:ty),* $(,)?],
        intercepted: [$($intercepted:ty),* $(,)?],
        uploads: [$upload:ty],
        gateways: [$($own:ty),* $(,)?]
    ) => {
        /// Implements a marker trait for every verb that the relay only forwards.
        #[macro_export]
        macro_rules! impl_for_forwarded {
            ($marker:path) => {
                const _: () = {
                    use $crate::*;

                    $(impl $marker for $forwarded {})*
                    impl $marker for $upload {}
                };
            };
        }

        verbs!(callers: [$($forwarded,)* $($intercepted),*], uploads: [$upload], gateways: [$($own),*]);
    };
    (callers: [$($verb:ty),*], uploads: [$upload:ty], gateways: [$($own:ty),*]) => {
        /// Performs every verb that callers may send.
        pub trait PerformAll: $(Perform<$verb> +)* Perform<$upload> + 'static {}

        impl<T: $(Perform<$verb> +)* Perform<$upload> + 'static> PerformAll for T {}

        /// Returns the name of a verb that another process sent, if this build knows the verb.
        #[must_use]
        pub fn name_of(sent: &[u8]) -> Option<&'static str> {
            let names = [$(<$verb as Verb>::NAME,)* $(<$own as Verb<Gateway>>::NAME),*];
            names.into_iter().find(|name| wire::inner(name, sent).is_some())
        }

        /// Performs a verb that another process sent.
        ///
        /// # Errors
        /// When this build does not know the verb, or expects other arguments. The error may quote
        /// the arguments, which may be private.
        pub fn perform_sent<'a>(
            performer: &'a (impl PerformAll $(+ Perform<$own, Gateway>)*),
            caller: Option<&'a Caller>,
            sent: &'a [u8],
        ) -> BoxFuture<'a, serde_json::Result<Result<WireAnswer, Problem>>> {
            match (name_of(sent), caller) {
                $((Some(<$verb as Verb>::NAME), Some(caller)) => {
                    wire::perform::<$verb, Caller>(performer, caller, sent)
                })*
                $((Some(<$own as Verb<Gateway>>::NAME), _) => {
                    wire::perform::<$own, Gateway>(performer, &Gateway, sent)
                })*
                (Some(_), None) => refuse("the verb came without its caller"),
                _ => refuse("no verb has this name"),
            }
        }
    };
}

fn refuse<T: 'static>(why: &'static str) -> BoxFuture<'static, serde_json::Result<T>> {
    Box::pin(async move { Err(serde_json::Error::custom(why)) })
}

verbs! {
    forwarded: [
        ListVersions,
        GetPlugin,
        RetirePlugin,
        SharePlugin,
        GetPluginSettings,
        ConfigurePlugin,
        PreflightPlugin,
        KeepCircuit,
        ListCeremonies,
        PutCircuit,
        PutTogetherCircuit,
        GetCircuit,
        DownloadCircuit,
        DownloadComponent,
        DescribeSetup,
        DownloadSetup,
        DrawCircuit,
        GetContract,
        CheckInput,
        SubmitTask,
        SubmitTogether,
        Labelled<SubmitTask>,
        Labelled<SubmitTogether>,
        SubmitSealed,
        OpenProof,
        RunPlugin,
        WatchTask,
        ListTasks,
        ListLabelled,
        CancelTask,
        ExplainTask,
        GetProofFile,
        GetStatement,
        GetReceipt,
        ReadLog,
        ListVerifyingKeys,
        GetVerifyingKey,
        PublishVerifyingKey,
        GetCircuitKey,
        RevokeVerifyingKey,
        CreateWebhook,
        ListWebhooks,
        GetWebhook,
        DeleteWebhook,
        TestWebhook,
        RotateWebhookSecret,
        ListDeliveries,
        ReplayDelivery,
        GetMe,
        ListTenants,
        GetTenant,
        PutTenant,
        GetUsage,
        GetBill,
        ListApiKeys,
        CreateApiKey,
        GetApiKey,
        RevokeApiKey,
        ListActs,
        GetOverview,
        ListWorkers,
        TrustWorker,
    ],
    intercepted: [
        ListPlugins,
        GetTask,
        EraseTask,
        GetProof,
        VerifyProof,
        VerifyProofs,
        VerifyFile,
    ],
    uploads: [PutPlugin],
    gateways: [Authenticate, GetChecks, KeepCeremony, WantMidnightParams]
}
