//! The caller of a request whose route asks for one: `access` has put it there.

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
        let unguarded = || Problem::new(codes::node::INTERNAL, "the route asked for no caller");
        let caller = parts.extensions.get::<Self>().cloned();
        caller.ok_or_else(|| Refusal(unguarded()).into_response())
    }
}
