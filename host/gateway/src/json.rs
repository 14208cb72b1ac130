//! JSON bodies, read strictly and without holding up the runtime.

use aureole_api::{Problem, codes::node, json::read};
use bytes::Bytes;
use serde_json::Value;

pub(crate) use aureole_api::json::typed;

/// Documents up to this size are read where the request runs; longer ones, which take more than
/// about a millisecond, on a thread that may block.
const INLINE: usize = 64 * 1024;

/// Reads a document.
///
/// # Errors
/// As [`read`].
pub(crate) async fn read_anywhere(bytes: Bytes) -> Result<Value, Problem> {
    anywhere(bytes.len(), move || read(&bytes)).await
}

/// Has so many bytes read.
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
        .map_err(|_| Problem::new(node::INTERNAL, "the reader of a document ended early"))?
}
