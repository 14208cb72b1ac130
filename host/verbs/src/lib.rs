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
mod gateway;
mod key;
mod keys;
mod plugins;
mod proofs;
mod tasks;
mod tenants;
mod webhooks;
mod wire;
mod workers;

pub use answer::{Answer, Blob, Packed};
pub use caller::{Asker, Caller, Credential, Gateway, Roles, unauthenticated};
pub use circuits::{CheckInput, DownloadCircuit, GetCircuit, GetContract, PutCircuit};
pub use condition::{Condition, entity_tag};
pub use gateway::{Authenticate, GetChecks, KeepParams};
pub use key::{ApiKey, KeyHash, KeyHashError};
pub use keys::{
    GetCircuitKey, GetVerifyingKey, ListVerifyingKeys, PublishVerifyingKey, RevokeVerifyingKey,
};
pub use plugins::{GetPlugin, ListPlugins, ListVersions, PutPlugin, RetirePlugin, SharePlugin};
pub use proofs::{Claim, GetReceipt, ReadLog, VerifyProof, VerifyProofs};
pub use tasks::{
    CancelTask, ExplainTask, GetProof, GetTask, ListTasks, Seen, Sort, SubmitTask, Target,
    WatchTask,
};
pub use tenants::{
    CreateApiKey, CreatedKey, GetApiKey, GetMe, GetOverview, GetTenant, GetUsage, ListActs,
    ListApiKeys, ListTenants, PutTenant, RevokeApiKey,
};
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

/// The longest that a verb takes. A check of an input, which runs child processes, has 55 s, and the gateway's
/// callers wait for 60.
pub const LONG: Duration = Duration::from_secs(90);

/// An operation with its arguments. `By` is on whose account it is performed.
pub trait Verb<By = Caller>: Clone + Serialize + Send + Sync + 'static {
    /// What it answers.
    type Answer: Answer;

    /// Its name between processes, after its group's and a dot if it has one. It never changes: while a cluster is
    /// upgraded, two builds use it.
    const NAME: &'static str;

    /// The roles of callers that may use it.
    const ROLES: Roles;

    /// The name that its answer stands under between processes, if it has one.
    const ANSWER: &'static str = "";

    /// How long it may take beyond a look at the ledger or a commit.
    const TAKES: Duration = Duration::ZERO;

    /// How long it waits for something to happen, if it does. When it is tried again at another leader, only the
    /// rest of the wait stands here.
    fn wait(&mut self) -> Option<&mut Duration> {
        None
    }

    /// The upload that it is. Its bytes are too many for one message, so they are sent in parts.
    fn upload(&self) -> Option<&PutPlugin> {
        None
    }
}

/// Performs a verb.
///
/// Obligations of an implementation:
/// - success is durable: what it answers as done survives a crash;
/// - it never blocks the runtime's threads;
/// - a verb with a `wait` is answered at the latest about then, with the state of that moment;
/// - dropping the future at any await loses nothing that was answered before;
/// - another tenant's things, unless shared with the caller's, are answered as if they did not exist;
/// - a [`Problem`] never holds private inputs, paths or addresses.
#[async_trait]
pub trait Perform<V: Verb<By>, By: Asker = Caller>: Send + Sync {
    /// Performs the verb for a caller, or for a gateway itself.
    async fn perform(&self, by: &By, verb: V) -> Result<V::Answer, Problem>;
}

/// Performs a verb, for a caller only if its role may use it.
///
/// # Errors
/// `access.forbidden`, and what the performer says.
pub async fn perform<V: Verb<By>, By: Asker>(
    performer: &(impl Perform<V, By> + ?Sized),
    by: &By,
    verb: V,
) -> Result<V::Answer, Problem> {
    if let Some(caller) = by.caller() {
        caller.check_role(V::ROLES)?;
    }
    performer.perform(by, verb).await
}

/// Makes what needs the whole list of verbs.
macro_rules! verbs {
    (callers: [$($verb:ty),* $(,)?], uploads: [$upload:ty], gateways: [$($own:ty),* $(,)?]) => {
        /// Performs every verb of callers.
        pub trait PerformAll: $(Perform<$verb> +)* Perform<$upload> + 'static {}

        impl<T: $(Perform<$verb> +)* Perform<$upload> + 'static> PerformAll for T {}

        /// The name of a verb that another process sent, if this build has it.
        #[must_use]
        pub fn name_of(sent: &[u8]) -> Option<&'static str> {
            let names = [$(<$verb as Verb>::NAME,)* $(<$own as Verb<Gateway>>::NAME),*];
            names.into_iter().find(|name| wire::inner(name, sent).is_some())
        }

        /// Performs a verb that another process sent.
        ///
        /// # Errors
        /// When this build does not have the verb, or it has other arguments here. The error may quote them, and
        /// they may be private.
        pub fn perform_sent<'a>(
            performer: &'a (impl PerformAll $(+ Perform<$own, Gateway>)*),
            caller: Option<&'a Caller>,
            sent: &'a [u8],
        ) -> BoxFuture<'a, serde_json::Result<Result<Packed, Problem>>> {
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
    callers: [
        ListPlugins,
        ListVersions,
        GetPlugin,
        RetirePlugin,
        SharePlugin,
        PutCircuit,
        GetCircuit,
        DownloadCircuit,
        GetContract,
        CheckInput,
        SubmitTask,
        GetTask,
        WatchTask,
        ListTasks,
        CancelTask,
        ExplainTask,
        GetProof,
        VerifyProof,
        VerifyProofs,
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
        ListApiKeys,
        CreateApiKey,
        GetApiKey,
        RevokeApiKey,
        ListActs,
        GetOverview,
        ListWorkers,
        TrustWorker,
    ],
    uploads: [PutPlugin],
    gateways: [Authenticate, GetChecks, KeepParams]
}
