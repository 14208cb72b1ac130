//! Continues a download from the object store where it broke off.

use std::io;

use futures::stream::{self, StreamExt as _, TryStreamExt as _};

use super::objects::Body;

/// Returns the bytes of `first`, and after each break those that `open` gives from the offset that was reached.
/// A body that brings no byte ends the download, so a store that is down is not asked in a loop.
pub(super) fn resuming<F>(first: Body, open: impl Fn(u64) -> F + Send + 'static) -> Body
where
    F: Future<Output = io::Result<Body>> + Send,
{
    let parts = stream::try_unfold((first, open, 0), |(mut body, open, offset)| async move {
        let part = match body.try_next().await {
            Err(error) if offset > 0 => {
                tracing::debug!(%error, offset, "resuming a download from the object store");
                body = open(offset).await?;
                body.try_next().await?
            }
            part => part?,
        };
        let offset = offset + part.as_ref().map_or(0, |part| part.len() as u64);
        Ok(part.map(|part| (part, (body, open, offset))))
    });
    parts.boxed()
}
