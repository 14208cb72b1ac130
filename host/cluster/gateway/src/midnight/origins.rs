//! Which web pages may call Midnight's routes.

use std::sync::Arc;

use aureole_api::{Problem, codes};
use axum::{
    Extension,
    extract::Request,
    middleware::Next,
    response::{IntoResponse as _, Response},
};

use super::Midnight;
use crate::{answer::Refusal, cors::is_allowed};

/// Refuses the pages of other origins. CORS alone would not: a browser sends a plain POST without asking first.
pub(super) async fn guard(
    Extension(settings): Extension<Arc<Midnight>>,
    request: Request,
    next: Next,
) -> Response {
    if is_allowed(&settings.origins, request.headers()) {
        return next.run(request).await;
    }
    let detail = "pages of this origin may not call this proof server; its operator can add the origin to \
                  midnight.origins";
    Refusal(Problem::new(codes::access::FORBIDDEN, detail)).into_response()
}
