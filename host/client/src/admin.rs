//! Calls for administrators, and the caller's own identity.

use std::time::Duration;

use aureole_api::rest::{
    AuditTrail, Bill, Key, KeyList, KeyRequest, Me, NewKey, Overview, Plugin, Sharing, Tenant,
    TenantList, TenantRequest, Usage,
};
use reqwest::Method;

use crate::{
    Client, Error,
    client::{IDEMPOTENCY_KEY, path},
    retry::Idempotency,
};

// === impl Client ===

impl Client {
    /// Returns the key's tenant and role, with the tenant's usage and quotas.
    ///
    /// # Errors
    /// See [`Error`]; the same applies to every call.
    pub async fn me(&self) -> Result<Me, Error> {
        self.http.get(&path(&["me"]), &[], Duration::ZERO).await
    }

    /// Shares a plugin with other tenants. The plugin is given as name, name@version or digest.
    pub async fn share_plugin(&self, plugin: &str, sharing: &Sharing) -> Result<Plugin, Error> {
        let path = path(&["plugins", plugin, "visibility"]);
        let request = self.http.request(Method::PUT, &path).json(sharing);
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Lists all tenants.
    pub async fn tenants(&self) -> Result<TenantList, Error> {
        let path = path(&["admin", "tenants"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Returns a tenant.
    pub async fn tenant(&self, tenant: &str) -> Result<Tenant, Error> {
        let path = path(&["admin", "tenants", tenant]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Creates or changes a tenant.
    pub async fn put_tenant(&self, tenant: &str, change: &TenantRequest) -> Result<Tenant, Error> {
        let path = path(&["admin", "tenants", tenant]);
        let request = self.http.request(Method::PUT, &path).json(change);
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Returns a tenant's usage.
    pub async fn usage(&self, tenant: &str) -> Result<Usage, Error> {
        let path = path(&["admin", "tenants", tenant, "usage"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Sums the tasks that ended in a period, by tenant and plugin. `since` is the first day and `before`
    /// the day after the last, such as `2026-11-01`, in UTC.
    pub async fn bill(
        &self,
        since: Option<&str>,
        before: Option<&str>,
        tenant: Option<&str>,
    ) -> Result<Bill, Error> {
        let query: Vec<_> = [("since", since), ("before", before), ("tenant", tenant)]
            .into_iter()
            .filter_map(|(name, value)| Some((name, value?.to_owned())))
            .collect();
        let path = path(&["admin", "bill"]);
        self.http.get(&path, &query, Duration::ZERO).await
    }

    /// Lists the API keys of one tenant or of all.
    pub async fn keys(&self, tenant: Option<&str>) -> Result<KeyList, Error> {
        let query = tenant.map(|tenant| ("tenant", tenant.to_owned()));
        let query: Vec<_> = query.into_iter().collect();
        let path = path(&["admin", "keys"]);
        self.http.get(&path, &query, Duration::ZERO).await
    }

    /// Creates an API key. Only this answer has its secret.
    pub async fn create_key(&self, request: &KeyRequest) -> Result<NewKey, Error> {
        let mut sent = self.http.request(Method::POST, &path(&["admin", "keys"]));
        let name = self.fresh_key()?;
        let idempotency = match &name {
            Some(name) => {
                sent = sent.header(IDEMPOTENCY_KEY, name);
                Idempotency::Idempotent
            }
            None => Idempotency::NotIdempotent,
        };
        let answer = self
            .http
            .send(sent.json(request), Duration::ZERO, idempotency);
        answer.await?.document()
    }

    /// Shows an API key, given by its public part.
    pub async fn api_key(&self, key: &str) -> Result<Key, Error> {
        let path = path(&["admin", "keys", key]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Revokes an API key, given by its public part.
    pub async fn revoke_key(&self, key: &str) -> Result<Key, Error> {
        let path = path(&["admin", "keys", key]);
        let request = self.http.request(Method::DELETE, &path);
        self.http
            .send(request, Duration::ZERO, Idempotency::Idempotent)
            .await?
            .document()
    }

    /// Returns the state of the cluster: queue, tenants, workers and coordinators.
    pub async fn overview(&self) -> Result<Overview, Error> {
        let path = path(&["admin", "overview"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Returns the newest administrative acts.
    pub async fn audit(&self) -> Result<AuditTrail, Error> {
        let path = path(&["admin", "audit"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Returns at most `limit` administrative acts, newest first. `before` is the `next` value of
    /// the previous page.
    pub async fn audit_page(&self, before: Option<u64>, limit: u32) -> Result<AuditTrail, Error> {
        let path = path(&["admin", "audit"]);
        let mut query = vec![("limit", limit.to_string())];
        query.extend(before.map(|before| ("before", before.to_string())));
        self.http.get(&path, &query, Duration::ZERO).await
    }
}
