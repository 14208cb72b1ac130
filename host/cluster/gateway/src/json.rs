//! Parses JSON bodies strictly, without blocking the async runtime.

use aureole_api::{Problem, codes::node, json::read};
use bytes::Bytes;
use serde_json::Value;

pub(crate) use aureole_api::json::typed;

/// Documents up to this size are parsed inline. Longer ones take more than about a millisecond, and
/// are parsed on a blocking thread.
const INLINE: usize = 64 * 1024;

/// Reads a document.
///
/// # Errors
/// As [`read`].
pub(crate) async fn read_anywhere(bytes: Bytes) -> Result<Value, Problem> {
    anywhere(bytes.len(), move || read(&bytes)).await
}

/// Runs `read` inline or on a blocking thread, depending on the input's `length`.
///
/// # Errors
/// Those of `read`.
pub(crate) async fn anywhere<T: Send + 'static>(
    length: usize,
    read: impl FnOnce() -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    if length <= INLINE {
        return read();
    }
    let read = tokio::task::spawn_blocking(read);
    read.await
        .map_err(|_| Problem::new(node::INTERNAL, "the thread that parses the request failed"))?
}
