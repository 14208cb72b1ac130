//! Webhooks: events that the node sends when tasks end.

use std::time::Duration;

use aureole_api::rest::{
    Delivery, DeliveryList, Webhook, WebhookList, WebhookRequest, WebhookTest,
};
use reqwest::Method;

use crate::{
    Client, Error,
    client::{IDEMPOTENCY_KEY, path},
    retry::Idempotency,
};

// === impl Client ===

impl Client {
    /// Creates a webhook. Only this answer has its secret.
    ///
    /// # Errors
    /// [`Error::Problem`] with `webhook.url_denied` when the URL is not allowed; see [`Error`] for
    /// the rest. The same applies to every call.
    pub async fn create_webhook(&self, request: &WebhookRequest) -> Result<Webhook, Error> {
        let mut sent = self.http.request(Method::POST, &path(&["webhooks"]));
        let key = self.fresh_key()?;
        let idempotency = match &key {
            Some(key) => {
                sent = sent.header(IDEMPOTENCY_KEY, key);
                Idempotency::Idempotent
            }
            None => Idempotency::NotIdempotent,
        };
        let answer = self
            .http
            .send(sent.json(request), Duration::ZERO, idempotency);
        answer.await?.document()
    }

    /// Lists the webhooks.
    pub async fn webhooks(&self) -> Result<WebhookList, Error> {
        self.http
            .get(&path(&["webhooks"]), &[], Duration::ZERO)
            .await
    }

    /// Returns a webhook.
    pub async fn webhook(&self, id: &str) -> Result<Webhook, Error> {
        self.http
            .get(&path(&["webhooks", id]), &[], Duration::ZERO)
            .await
    }

    /// Deletes a webhook and its waiting events. Not retried: a second call would not find it.
    pub async fn delete_webhook(&self, id: &str) -> Result<(), Error> {
        let request = self.http.request(Method::DELETE, &path(&["webhooks", id]));
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::NotIdempotent);
        answer.await?.raw().map(drop)
    }

    /// Creates a new secret, which only this answer has. For one day, events are signed with the
    /// previous secret too.
    pub async fn rotate_webhook_secret(&self, id: &str) -> Result<Webhook, Error> {
        let request = self
            .http
            .request(Method::POST, &path(&["webhooks", id, "secret"]));
        // If the answer is lost, the call makes another secret. Events are signed with both.
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::Idempotent);
        answer.await?.document()
    }

    /// Sends a test event now and returns the result. A delivered one enables a disabled webhook.
    pub async fn test_webhook(&self, id: &str) -> Result<WebhookTest, Error> {
        let request = self
            .http
            .request(Method::POST, &path(&["webhooks", id, "test"]));
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::NotIdempotent);
        answer.await?.document()
    }

    /// Lists a webhook's waiting events and past deliveries.
    pub async fn deliveries(&self, id: &str) -> Result<DeliveryList, Error> {
        let path = path(&["webhooks", id, "deliveries"]);
        self.http.get(&path, &[], Duration::ZERO).await
    }

    /// Sends the event of a task again.
    pub async fn replay(&self, id: &str, task: &str) -> Result<Delivery, Error> {
        let path = path(&["webhooks", id, "deliveries", task, "replay"]);
        let request = self.http.request(Method::POST, &path);
        // A second replay changes nothing while the first waits, and an event that arrives twice has one id.
        let answer = self
            .http
            .send(request, Duration::ZERO, Idempotency::Idempotent);
        answer.await?.document()
    }
}
