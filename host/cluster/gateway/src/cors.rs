//! CORS: which web pages of other origins may read the answers.

use std::{sync::Arc, time::Duration};

use axum::{
    extract::{Request, State},
    http::{HeaderMap, HeaderName, HeaderValue, Method, header},
    middleware::Next,
    response::Response,
};
use tower::{Layer as _, ServiceExt as _};
use tower_http::cors::{AllowOrigin, Any, CorsLayer};

/// How long a browser may reuse the answer to a preflight request.
const PREFLIGHT_AGE: Duration = Duration::from_secs(3600);

/// Lets the pages of allowed origins read the answers. Cookies stay out, so a page cannot borrow a user's session with
/// a proxy.
pub(crate) async fn run(
    State(origins): State<Arc<[String]>>,
    request: Request,
    next: Next,
) -> Response {
    let headers = request.headers();
    let allowed = if origins.iter().any(|origin| origin == "*") {
        AllowOrigin::any()
    } else if headers.contains_key(header::ORIGIN) && is_allowed(&origins, headers) {
        AllowOrigin::mirror_request()
    } else {
        // `CorsLayer` answers every preflight request with 200, so it would hide the reason for a refusal.
        let mut response = next.run(request).await;
        let vary = HeaderValue::from_static("origin");
        response.headers_mut().append(header::VARY, vary);
        return response;
    };
    // The wildcard does not cover `authorization`.
    let names = ["*", "authorization", "content-type"].map(HeaderName::from_static);
    let cors = CorsLayer::new()
        .allow_origin(allowed)
        .allow_methods([Method::GET, Method::POST, Method::PUT, Method::DELETE])
        .allow_headers(names)
        .expose_headers(Any)
        .max_age(PREFLIGHT_AGE)
        .vary([header::ORIGIN]);
    let Ok(response) = cors.layer(next).oneshot(request).await;
    response
}

/// A request without an origin comes from a program, since browsers name one in every POST.
pub(crate) fn is_allowed(origins: &[String], headers: &HeaderMap) -> bool {
    headers.get_all(header::ORIGIN).iter().all(|origin| {
        let origin = origin.as_bytes();
        origins
            .iter()
            .any(|allowed| match allowed.strip_suffix('*') {
                Some(start) => origin.starts_with(start.as_bytes()),
                None => origin == allowed.as_bytes(),
            })
    })
}
