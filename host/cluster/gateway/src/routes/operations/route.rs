//! The start of a row. A route becomes an operation only with its roles and its handler, so a row
//! cannot be open by mistake.

use aureole_api::Problem;
use aureole_verbs::{Perform, Verb};
use axum::{
    Json,
    extract::State,
    handler::Handler,
    http::Method,
    response::IntoResponse as _,
    routing::{self, MethodFilter},
};
use serde::Serialize;

use super::Operation;
use crate::{
    Access, Caller, Platform,
    access::of,
    answer::Answer,
    extract::{NoParameters, Segment, StrictQuery},
    shared::Shared,
};

/// An operation's group, name, method and path.
pub(super) struct Route {
    pub(super) tag: &'static str,
    pub(super) id: &'static str,
    pub(super) method: Method,
    /// The method, in the router's form.
    filter: MethodFilter,
    pub(super) path: &'static str,
}

// === impl Route ===

impl Route {
    pub(super) const fn get(tag: &'static str, id: &'static str, path: &'static str) -> Self {
        Self::new(tag, id, Method::GET, MethodFilter::GET, path)
    }

    pub(super) const fn post(tag: &'static str, id: &'static str, path: &'static str) -> Self {
        Self::new(tag, id, Method::POST, MethodFilter::POST, path)
    }

    pub(super) const fn put(tag: &'static str, id: &'static str, path: &'static str) -> Self {
        Self::new(tag, id, Method::PUT, MethodFilter::PUT, path)
    }

    pub(super) const fn delete(tag: &'static str, id: &'static str, path: &'static str) -> Self {
        Self::new(tag, id, Method::DELETE, MethodFilter::DELETE, path)
    }

    const fn new(
        tag: &'static str,
        id: &'static str,
        method: Method,
        filter: MethodFilter,
        path: &'static str,
    ) -> Self {
        Self {
            tag,
            id,
            method,
            filter,
            path,
        }
    }

    pub(super) fn handled_by<H, T>(self, access: Access, handler: H) -> Operation
    where
        H: Handler<T, Shared>,
        T: 'static,
    {
        let handler = routing::on(self.filter, handler);
        Operation::new(self, access, handler)
    }

    /// Performs a verb without arguments, and answers with its document.
    pub(super) fn performs<V>(self, verb: V) -> Operation
    where
        V: Verb<Answer: Serialize>,
        dyn Platform: Perform<V>,
    {
        let handler = move |State(shared): State<Shared>,
                            caller: Caller,
                            _: StrictQuery<NoParameters>| async move {
            let answer = shared.perform(&caller, verb);
            Answer::Ok(Json(answer.await?).into_response())
        };
        self.handled_by(of::<V>(), handler)
    }

    /// Performs a verb on the thing that the path names, and answers with its document.
    pub(super) fn performs_on<V>(self, verb: fn(&Segment) -> Result<V, Problem>) -> Operation
    where
        V: Verb<Answer: Serialize>,
        dyn Platform: Perform<V>,
    {
        let handler = move |State(shared): State<Shared>,
                            caller: Caller,
                            segment: Segment,
                            _: StrictQuery<NoParameters>| async move {
            let answer = shared.perform(&caller, verb(&segment)?);
            Answer::Ok(Json(answer.await?).into_response())
        };
        self.handled_by(of::<V>(), handler)
    }
}
