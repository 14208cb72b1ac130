//! Calls for rolling out a plugin: its settings, its circuits, and the checks before a change.

use std::time::Duration;

use aureole_api::rest::{
    CeremonyList, Circuit, PluginSettings, PluginSettingsRequest, PreflightRequest,
};
use reqwest::Method;

use crate::{Client, Error, client::path, retry::Idempotency};

// === impl Client ===

impl Client {
    /// Returns the settings of one of the tenant's own plugins.
    ///
    /// # Errors
    /// See [`Error`]; the same applies to every call.
    pub async fn plugin_settings(&self, plugin: &str) -> Result<PluginSettings, Error> {
        let path = path(&["plugins", plugin, "settings"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Sets whether the bare name means this version, and whether sharing withholds its component.
    /// Set `use_only` before [`Client::share_plugin`], so that the code is never disclosed.
    pub async fn configure_plugin(
        &self,
        plugin: &str,
        change: &PluginSettingsRequest,
    ) -> Result<PluginSettings, Error> {
        let path = path(&["plugins", plugin, "settings"]);
        let request = self.http.request(Method::PUT, &path).json(change);
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::Idempotent);
        answer.await?.document()
    }

    /// Fails if the cluster's rules forbid a planned upload or sharing. It changes nothing.
    pub async fn preflight_plugin(
        &self,
        plugin: &str,
        plan: &PreflightRequest,
    ) -> Result<(), Error> {
        let path = path(&["plugins", plugin, "preflight"]);
        let answer = self
            .http
            .post(&path, &[], plan, Duration::ZERO, Idempotency::Idempotent);
        answer.await?.raw().map(drop)
    }

    /// Keeps a ready circuit, so that it is not forgotten to make room for others.
    pub async fn keep_circuit(&self, id: &str) -> Result<Circuit, Error> {
        let request = self
            .http
            .request(Method::POST, &path(&["circuits", id, "keep"]));
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::Idempotent);
        answer.await?.document()
    }

    /// Lists the ceremonies whose public parameters were imported into the cluster.
    pub async fn ceremonies(&self) -> Result<CeremonyList, Error> {
        self.http
            .get(&path(&["ceremonies"]), &[], Duration::ZERO)
            .await
    }
}
