//! CORS: which web pages of other origins may read the answers.

use std::sync::Arc;

use axum::{
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, Method, header},
    middleware::Next,
    response::{IntoResponse as _, Response},
};

/// Lets the pages of allowed origins read the answers. Cookies stay out, so a page cannot borrow a user's session with
/// a proxy.
pub(crate) async fn run(
    State(origins): State<Arc<[String]>>,
    request: Request,
    next: Next,
) -> Response {
    let any = HeaderValue::from_static("*");
    let allowed = match origins.iter().any(|origin| origin == "*") {
        true => Some(any.clone()),
        false => request.headers().get(header::ORIGIN).cloned(),
    };
    let allowed = allowed.filter(|_| is_allowed(&origins, request.headers()));
    let mut response = if request.method() == Method::OPTIONS && allowed.is_some() {
        let preflight = [
            (
                header::ACCESS_CONTROL_ALLOW_METHODS,
                "GET, POST, PUT, DELETE",
            ),
            // The wildcard does not cover `authorization`.
            (
                header::ACCESS_CONTROL_ALLOW_HEADERS,
                "*, authorization, content-type",
            ),
            (header::ACCESS_CONTROL_MAX_AGE, "3600"),
        ];
        preflight.into_response()
    } else {
        next.run(request).await
    };
    let headers = response.headers_mut();
    headers.append(header::VARY, HeaderValue::from_static("origin"));
    if let Some(origin) = allowed {
        headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        headers.insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, any);
    }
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
