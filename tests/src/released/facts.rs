//! Reads all of a node's state over the REST API, as documents. Every later version must return
//! what an earlier one returned.

use anyhow::{Context as _, ensure};
use aureole_store::Digest;
use serde_json::{Map, Value, json};

use super::lost::COUNTS;
use crate::http;

/// Items of a page, where there are pages.
const PAGE: u32 = 200;

/// Of a tenant's usage, what is only of its moment.
const PASSING: [&str; 4] = [
    "core_seconds_this_hour",
    "live_tasks",
    "queued_bytes",
    "running",
];

/// Of a tenant's usage, what is counted up for good.
const COUNTED: [&str; 5] = ["core_seconds", "failed", "input_bytes", "proofs", "tasks"];

/// A caller of the REST API.
#[derive(Clone, Debug)]
pub struct Caller {
    /// The node's address.
    pub url: String,
    /// The caller's key.
    pub key: String,
}

// === impl Caller ===

impl Caller {
    /// The document at a path below `/api/v1`.
    ///
    /// # Errors
    /// When there is none.
    pub fn document(&self, path: &str) -> anyhow::Result<Value> {
        serde_json::from_slice(&self.bytes(path)?).with_context(|| format!("{path} is no JSON"))
    }

    /// The bytes at a path below `/api/v1`.
    ///
    /// # Errors
    /// When there are none.
    pub fn bytes(&self, path: &str) -> anyhow::Result<Vec<u8>> {
        let key = format!("Bearer {}", self.key);
        let path = format!("/api/v1/{path}");
        let answer = http::send(&self.url, "GET", &path, &[("authorization", &key)], b"")?;
        let said = || String::from_utf8_lossy(&answer.body).into_owned();
        ensure!(answer.status == 200, "{path}: {} {}", answer.status, said());
        Ok(answer.body)
    }

    /// Everything that the caller may see and that does not change by itself: the caller must have a role
    /// that lists keys only if it is an administrator.
    ///
    /// # Errors
    /// When something cannot be read, or bytes do not have the digest that a document says.
    pub fn everything(&self) -> anyhow::Result<Value> {
        let me = self.document("me")?;
        let mut all = Map::new();
        all.insert(
            "me".to_owned(),
            json!({"tenant": me["tenant"], "role": me["role"], "credential": me["credential"]}),
        );
        let (tasks, mut circuits) = self.tasks()?;
        all.insert("tasks".to_owned(), tasks.into());
        let plugins = self.each("plugins", "plugins", "digest", |plugin, digest| {
            circuits.extend(plugin["default_circuit"].as_str().map(str::to_owned));
            self.document(&format!("plugins/{digest}"))
        })?;
        all.insert("plugins".to_owned(), plugins);
        circuits.sort();
        circuits.dedup();
        let circuits = circuits
            .into_iter()
            .map(|id| Ok((id.clone(), self.circuit(&id)?)));
        all.insert(
            "circuits".to_owned(),
            Value::Object(circuits.collect::<anyhow::Result<_>>()?),
        );
        let keys = self.each("verifying-keys", "keys", "name", |key, _| Ok(key.clone()))?;
        all.insert("verifying keys".to_owned(), keys);
        all.insert(
            "revocations".to_owned(),
            self.document("verifying-keys")?["revocations"].clone(),
        );
        if me["role"] != "auditor" {
            let webhooks = self.each("webhooks", "webhooks", "id", |_, id| self.webhook(id))?;
            all.insert("webhooks".to_owned(), webhooks);
        }
        if me["role"] == "admin" {
            self.administration(&mut all)?;
        }
        Ok(all.into())
    }

    fn administration(&self, all: &mut Map<String, Value>) -> anyhow::Result<()> {
        let tenants = self.each("admin/tenants", "tenants", "id", |tenant, id| {
            let mut usage = self.document(&format!("admin/tenants/{id}/usage"))?;
            let usage = usage.as_object_mut().context("no usage")?;
            usage.retain(|name, _| !PASSING.contains(&name.as_str()));
            let counted = COUNTED.iter().filter_map(|name| usage.remove_entry(*name));
            let counted: Map<String, Value> = counted.collect();
            Ok(json!({"tenant": tenant, "usage": usage, COUNTS: counted}))
        })?;
        all.insert("tenants".to_owned(), tenants);
        let keys = self.each("admin/keys", "keys", "id", |key, _| Ok(key.clone()))?;
        all.insert("keys".to_owned(), keys);
        let mut acts = Map::new();
        let mut path = format!("admin/audit?limit={PAGE}");
        loop {
            let page = self.document(&path)?;
            for act in page["acts"].as_array().context("no acts")? {
                acts.insert(act["number"].to_string(), act.clone());
            }
            let Some(next) = page["next"].as_u64() else {
                break;
            };
            path = format!("admin/audit?limit={PAGE}&before={next}");
        }
        all.insert("acts".to_owned(), acts.into());
        Ok(())
    }

    /// Every task that has ended, with its proof's digest and its leaf in the log; and their circuits.
    fn tasks(&self) -> anyhow::Result<(Map<String, Value>, Vec<String>)> {
        let (mut tasks, mut circuits) = (Map::new(), Vec::new());
        let mut path = format!("tasks?limit={PAGE}");
        loop {
            let page = self.document(&path)?;
            for task in page["tasks"].as_array().context("no tasks")? {
                let id = task["id"].as_str().context("a task has no id")?;
                if task.get("finished_at").is_none() {
                    continue;
                }
                let mut told = json!({"task": self.document(&format!("tasks/{id}"))?});
                circuits.extend(task["circuit"].as_str().map(str::to_owned));
                if let Some(digest) = task["proof"]["digest"].as_str() {
                    let proof = Digest::of(&self.bytes(&format!("tasks/{id}/proof"))?).to_string();
                    ensure!(proof == digest, "the proof of {id} is another");
                    // The rest of a receipt is about the log as it is now.
                    told["leaf"] = self.document(&format!("tasks/{id}/receipt"))?["leaf"].clone();
                }
                tasks.insert(id.to_owned(), told);
            }
            let Some(next) = page["next"].as_str() else {
                break;
            };
            path = format!("tasks?limit={PAGE}&before={next}");
        }
        Ok((tasks, circuits))
    }

    fn circuit(&self, id: &str) -> anyhow::Result<Value> {
        let circuit = self.document(&format!("circuits/{id}"))?;
        let bytes = Digest::of(&self.bytes(&format!("circuits/{id}/ir"))?).to_string();
        ensure!(
            circuit["circuit_digest"] == bytes.as_str(),
            "circuit {id} has other bytes"
        );
        Ok(json!({"circuit": circuit, "key": self.document(&format!("circuits/{id}/key"))?}))
    }

    /// A webhook, and the events that were for it; how they stand changes.
    fn webhook(&self, id: &str) -> anyhow::Result<Value> {
        let mut webhook = self.document(&format!("webhooks/{id}"))?;
        if let Some(webhook) = webhook.as_object_mut() {
            webhook.retain(|name, _| !["pending", "missed"].contains(&name.as_str()));
        }
        let deliveries = self.document(&format!("webhooks/{id}/deliveries"))?;
        let deliveries = deliveries["deliveries"]
            .as_array()
            .context("no deliveries")?;
        let deliveries = deliveries
            .iter()
            .map(|one| json!({"id": one["id"], "task": one["task"], "event": one["event"]}));
        Ok(json!({"webhook": webhook, "deliveries": deliveries.collect::<Vec<_>>()}))
    }

    /// The items of a list by what names them.
    fn each(
        &self,
        path: &str,
        list: &str,
        name: &str,
        mut read: impl FnMut(&Value, &str) -> anyhow::Result<Value>,
    ) -> anyhow::Result<Value> {
        let document = self.document(path)?;
        let items = document[list]
            .as_array()
            .with_context(|| format!("{path} has no {list}"))?;
        let items = items.iter().map(|item| {
            let name = item[name]
                .as_str()
                .with_context(|| format!("{path}: an item has no {name}"))?;
            Ok((name.to_owned(), read(item, name)?))
        });
        Ok(Value::Object(items.collect::<anyhow::Result<_>>()?))
    }
}
