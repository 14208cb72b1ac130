//! Uploads a component and reports the progress.

use std::time::Duration;

use aureole_api::rest::{ComponentSignature, Plugin, PluginState, SIGNATURE_HEADER};
use bytes::Bytes;
use futures::stream;
use reqwest::{Body, Method, StatusCode, header};

use crate::{
    Client, Error,
    client::{WAIT_MAX, path, wait_query},
    retry::Idempotency,
};

/// Bytes written to the connection at a time: small enough for a smooth progress bar, large enough
/// for full speed.
const CHUNK: usize = 64 * 1024;

// === impl Client ===

impl Client {
    /// Uploads a component and waits for its inspection. The returned `bool` is true if the node
    /// did not have it before.
    ///
    /// `progress` is called with the number of sent bytes and the total. If the node refuses the
    /// component early, it may never reach the total. If the inspection takes longer than `wait`,
    /// the plugin is returned in its current state.
    ///
    /// # Errors
    /// [`Error::Problem`] when the component is refused; see [`Error`] for the rest.
    pub async fn upload_plugin(
        &self,
        component: Bytes,
        wait: Duration,
        progress: impl FnMut(u64, u64) + Send + Sync + 'static,
    ) -> Result<(Plugin, bool), Error> {
        self.publish_plugin(component, None, wait, progress).await
    }

    /// Uploads a component as [`Client::upload_plugin`] does, with its publisher's signature.
    ///
    /// # Errors
    /// As [`Client::upload_plugin`]. A refused signature is an [`Error::Problem`] with
    /// `plugin.signature` or `plugin.signer_untrusted`.
    pub async fn publish_plugin(
        &self,
        component: Bytes,
        signature: Option<&ComponentSignature>,
        wait: Duration,
        mut progress: impl FnMut(u64, u64) + Send + Sync + 'static,
    ) -> Result<(Plugin, bool), Error> {
        let part = wait.min(WAIT_MAX);
        let total = component.len();
        let mut rest = component;
        let chunks = stream::iter(std::iter::from_fn(move || {
            if rest.is_empty() {
                return None;
            }
            let chunk = rest.split_to(rest.len().min(CHUNK));
            progress((total - rest.len()) as u64, total as u64);
            Some(Ok::<_, std::convert::Infallible>(chunk))
        }));
        let mut request = self
            .http
            .request(Method::POST, &path(&["plugins"]))
            .query(&wait_query(part))
            .header(header::CONTENT_TYPE, "application/wasm")
            .header(header::CONTENT_LENGTH, total)
            .body(Body::wrap_stream(chunks));
        if let Some(signature) = signature {
            request = request.header(SIGNATURE_HEADER, signature.to_string());
        }
        let answer = self
            .http
            .send(request, part, Idempotency::Idempotent)
            .await?;
        let new = answer.status != StatusCode::OK;
        let plugin: Plugin = answer.document()?;
        let left = wait.saturating_sub(part);
        if left.is_zero() || plugin.is_settled() {
            return Ok((plugin, new));
        }
        let mut plugin = self.plugin(&plugin.digest, left).await?;
        match plugin
            .problem
            .take_if(|_| plugin.state == PluginState::Rejected)
        {
            // As the upload itself says it.
            Some(problem) => Err(Error::Problem {
                problem,
                retry_after: None,
            }),
            None => Ok((plugin, new)),
        }
    }
}
