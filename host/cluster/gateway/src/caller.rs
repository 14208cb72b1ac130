//! Extracts the caller that `access` has added to the request.

use aureole_api::{Problem, codes};
use axum::{
    extract::FromRequestParts,
    http::request::Parts,
    response::{IntoResponse as _, Response},
};

use crate::{Caller, answer::Refusal, shared::Shared};

impl FromRequestParts<Shared> for Caller {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, _: &Shared) -> Result<Self, Response> {
        let unguarded = || {
            Problem::new(
                codes::node::INTERNAL,
                "the handler needs a caller, but its route does not authenticate one",
            )
        };
        let caller = parts.extensions.get::<Self>().cloned();
        caller.ok_or_else(|| Refusal(unguarded()).into_response())
    }
}
