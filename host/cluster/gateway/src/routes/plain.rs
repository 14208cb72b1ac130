//! Handlers for verbs that need only the caller, or only the one thing that the path names. They answer with the
//! verb's document.

use aureole_api::Problem;
use aureole_verbs::{Perform, Verb};
use axum::{Json, extract::State, response::IntoResponse as _};
use futures::future::BoxFuture;
use serde::Serialize;

use crate::{
    Caller, Platform,
    answer::Answer,
    extract::{NoParameters, Segment, StrictQuery},
    shared::Shared,
};

/// Performs a verb without arguments.
pub(super) fn all<V>(
    verb: V,
) -> impl Fn(State<Shared>, Caller, StrictQuery<NoParameters>) -> BoxFuture<'static, Answer>
+ Clone
+ Send
+ Sync
where
    V: Verb<Answer: Serialize>,
    dyn Platform: Perform<V>,
{
    move |State(shared), caller, _| {
        let verb = verb.clone();
        Box::pin(async move { Ok(Json(shared.perform(&caller, verb).await?).into_response()) })
    }
}

/// Performs a verb about the thing that the path names.
pub(super) fn one<V>(
    verb: fn(&Segment) -> Result<V, Problem>,
) -> impl Fn(State<Shared>, Caller, Segment, StrictQuery<NoParameters>) -> BoxFuture<'static, Answer>
+ Clone
+ Send
+ Sync
where
    V: Verb<Answer: Serialize>,
    dyn Platform: Perform<V>,
{
    move |State(shared), caller, segment, _| {
        Box::pin(async move {
            let answer = shared.perform(&caller, verb(&segment)?);
            Ok(Json(answer.await?).into_response())
        })
    }
}
