//! Compresses the pages' files and the plugins' components for clients that accept gzip.
//!
//! Both encodings have one ETag, because clients read it as the file's digest. No route serves ranges.

use std::io::Write as _;

use axum::{
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::Response,
};
use bytes::Bytes;
use flate2::{Compression, write::GzEncoder};
use tokio::{sync::Semaphore, task::spawn_blocking};

/// A larger download would wait more than half a second for its compression.
const UNCACHED_BYTES_MAX: usize = 8 << 20;

/// Compression that is repeated for each request may take one core.
static UNCACHED: Semaphore = Semaphore::const_new(1);

/// Replaces the body of a 200 by its compressed form, if the client accepts that and there is one.
pub(crate) async fn negotiate(
    request: &HeaderMap,
    mut response: Response,
    compressed: impl Future<Output = Option<Bytes>>,
) -> Response {
    if response.status() == StatusCode::OK
        && is_accepted(request)
        && let Some(bytes) = compressed.await
    {
        *response.body_mut() = bytes.into();
        let gzip = HeaderValue::from_static("gzip");
        response
            .headers_mut()
            .insert(header::CONTENT_ENCODING, gzip);
    }
    let varies = HeaderValue::from_static("accept-encoding");
    response.headers_mut().append(header::VARY, varies);
    response
}

/// The compressed bytes, if they are fewer.
pub(crate) async fn compress(bytes: Bytes) -> Option<Bytes> {
    spawn_blocking(move || encode(&bytes)).await.ok()?
}

/// As [`compress`], unless the file is large or another download is being compressed.
pub(crate) async fn compress_if_idle(bytes: Bytes) -> Option<Bytes> {
    if bytes.len() > UNCACHED_BYTES_MAX {
        return None;
    }
    let permit = UNCACHED.try_acquire().ok()?;
    let work = spawn_blocking(move || {
        // The work goes on if the client leaves.
        let _permit = permit;
        encode(&bytes)
    });
    work.await.ok()?
}

fn encode(bytes: &[u8]) -> Option<Bytes> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).ok()?;
    let compressed = encoder.finish().ok()?;
    (compressed.len() < bytes.len()).then(|| compressed.into())
}

fn is_accepted(request: &HeaderMap) -> bool {
    let lists = request.get_all(header::ACCEPT_ENCODING).into_iter();
    let lists = lists.filter_map(|it| it.to_str().ok());
    lists.flat_map(|it| it.split(',')).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, "1"));
        let weight = weight.trim().trim_start_matches(['q', 'Q', '=']);
        name.trim().eq_ignore_ascii_case("gzip") && weight.parse::<f32>().is_ok_and(|it| it > 0.0)
    })
}
