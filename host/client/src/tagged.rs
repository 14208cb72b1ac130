//! Documents with their ETags, and calls that fail if the document has changed since.

use std::{fmt, time::Duration};

use aureole_api::rest::{Plugin, Task, Tenant, TenantRequest};
use reqwest::{Method, header};

use crate::{
    Client, Error,
    client::{path, plugin_path},
    retry::Idempotency,
};

/// A document with its ETag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tagged<T> {
    /// The document.
    pub document: T,
    /// The ETag of this version.
    pub tag: EntityTag,
}

/// The ETag of a document, as the node sent it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct EntityTag(String);

impl fmt::Display for EntityTag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

// === impl Client ===

impl Client {
    /// Returns a task with its ETag.
    ///
    /// # Errors
    /// See [`Error`]; the same applies to every call.
    pub async fn task_tagged(&self, id: &str) -> Result<Tagged<Task>, Error> {
        self.tagged(&["tasks", id]).await
    }

    /// Returns a plugin with its ETag, by name, name@version or digest.
    pub async fn plugin_tagged(&self, plugin: &str) -> Result<Tagged<Plugin>, Error> {
        self.tagged(&plugin_path(plugin)).await
    }

    /// Returns a tenant with its ETag.
    pub async fn tenant_tagged(&self, tenant: &str) -> Result<Tagged<Tenant>, Error> {
        self.tagged(&["admin", "tenants", tenant]).await
    }

    /// Changes a tenant, unless it has changed since.
    ///
    /// # Errors
    /// As [`Client::cancel_if`].
    pub async fn put_tenant_if(
        &self,
        tenant: &str,
        change: &TenantRequest,
        tag: &EntityTag,
    ) -> Result<Tenant, Error> {
        let request = self
            .http
            .request(Method::PUT, &path(&["admin", "tenants", tenant]))
            .header(header::IF_MATCH, &tag.0)
            .json(change);
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::NotIdempotent);
        answer.await?.document()
    }

    /// Cancels a task, unless it has changed since.
    ///
    /// # Errors
    /// [`Error::Problem`] with `request.precondition` when it has changed; see [`Error`] for the
    /// rest.
    pub async fn cancel_if(&self, id: &str, tag: &EntityTag) -> Result<Task, Error> {
        self.delete_if(&["tasks", id], tag).await
    }

    /// Retires a plugin, given as name@version or digest, unless it has changed since.
    ///
    /// # Errors
    /// As [`Client::cancel_if`].
    pub async fn retire_plugin_if(&self, plugin: &str, tag: &EntityTag) -> Result<Plugin, Error> {
        self.delete_if(&plugin_path(plugin), tag).await
    }

    async fn tagged<T: serde::de::DeserializeOwned>(
        &self,
        segments: &[&str],
    ) -> Result<Tagged<T>, Error> {
        let request = self.http.request(Method::GET, &path(segments));
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?;
        let (document, tag) = answer.tagged()?;
        let tag = EntityTag(tag);
        Ok(Tagged { document, tag })
    }

    /// Not safe to repeat: the second call would fail because the first has changed the document.
    async fn delete_if<T: serde::de::DeserializeOwned>(
        &self,
        segments: &[&str],
        tag: &EntityTag,
    ) -> Result<T, Error> {
        let request = self
            .http
            .request(Method::DELETE, &path(segments))
            .header(header::IF_MATCH, &tag.0);
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::NotIdempotent);
        answer.await?.document()
    }
}
