//! Says what the move of a name means for its callers: other verifying keys, and new required fields of the input.

use std::time::Duration;

use aureole_client::rest;
use aureole_ledger::Digest;
use serde::Serialize;
use serde_json::{Value, json};

use super::plugin::{Version, circuit_id, ready_circuit};
use super::{Changes, Run, required};

/// The key that callers of a name get for the same request, before and after the move.
#[derive(Serialize)]
struct KeyChange {
    /// `None` for callers that give no parameters.
    params: Option<Value>,
    previous_key_digest: Option<String>,
    /// A dry run makes no keys, so it lacks a new one.
    key_digest: Option<String>,
    /// `None` if one of the two versions has no such circuit yet.
    changes: Option<bool>,
}

/// The version that gets the name.
struct Successor<'a> {
    digest: Digest,
    input_schema: Option<Value>,
    default_params: Option<Value>,
    listed: Option<&'a Version<'a>>,
}

/// Compares the version that had the name with its successor. Returns the report's lines, and notes its fields.
pub(super) async fn report(
    run: &Run,
    served: &rest::Plugin,
    successor: &str,
    listed: Option<&Version<'_>>,
) -> anyhow::Result<Changes> {
    let next = Successor::read(run, successor, listed).await?;
    let previous: Digest = served.digest.parse()?;
    let mut keys = Vec::new();
    if let Some(defaults) = &next.default_params {
        let old = served.default_params.as_ref();
        let old = old.map(|params| circuit_id(&previous, params));
        keys.push(next.compare(run, old, defaults).await?);
    }
    for declared in listed.iter().flat_map(|version| &version.entry.circuits) {
        let params = &declared.0;
        let is_default = |defaults: &Option<Value>| defaults.as_ref() == Some(params);
        if !(is_default(&next.default_params) && is_default(&served.default_params)) {
            let old = circuit_id(&previous, params);
            let mut key = next.compare(run, Some(old), params).await?;
            key.params = Some(params.clone());
            keys.push(key);
        }
    }
    let mut lines: Changes = keys.iter().map(KeyChange::line).collect();
    let key_changes = if keys.iter().any(|key| key.changes == Some(true)) {
        run.warn(
            "verifiers that pin the old key refuse the new version's proofs, so give them both keys first; renaming a \
             gate or a constraint is enough to change a key's digest"
                .into(),
        );
        Some(true)
    } else if keys.is_empty() {
        lines.push("no verifying key was compared: declare the version's `circuits`".into());
        None
    } else {
        keys.iter()
            .all(|key| key.changes.is_some())
            .then_some(false)
    };

    let schemas = served.input_schema.as_ref().zip(next.input_schema.as_ref());
    let gained = schemas.map(|(old, new)| required::gained(old, new));
    match gained.as_deref() {
        Some([]) => lines.push("the input gains no required field".into()),
        Some(fields) => {
            let each = fields.iter();
            lines.extend(each.map(|field| format!("the input gains the required field {field}")));
            run.warn("the node refuses inputs without the new fields, so callers that lack them must name the old version".into());
        }
        None => {}
    }
    let mut notes = run.notes.borrow_mut();
    notes
        .impact
        .insert("key_changes".into(), json!(key_changes));
    notes.impact.insert("keys".into(), json!(keys));
    notes
        .impact
        .insert("new_required_fields".into(), json!(gained));
    Ok(lines)
}

// === impl Successor ===

impl<'a> Successor<'a> {
    async fn read(
        run: &Run,
        digest: &str,
        listed: Option<&'a Version<'a>>,
    ) -> anyhow::Result<Self> {
        let (input_schema, default_params) =
            match listed.and_then(|version| version.described.get()) {
                Some(described) => (
                    Some(described.input_schema.clone()),
                    described.default_params.clone(),
                ),
                None => {
                    let plugin = run.client.plugin(digest, Duration::ZERO).await?;
                    (plugin.input_schema, plugin.default_params)
                }
            };
        Ok(Self {
            digest: digest.parse()?,
            input_schema,
            default_params,
            listed,
        })
    }

    /// Compares the circuit with the id `old` and this version's circuit for these parameters.
    async fn compare(
        &self,
        run: &Run,
        old: Option<String>,
        params: &Value,
    ) -> anyhow::Result<KeyChange> {
        let old = match old {
            Some(id) => ready_circuit(run, &id).await?,
            None => None,
        };
        let (old_circuit, previous_key_digest) = old
            .map(|old| (old.circuit_digest, old.key_digest))
            .unwrap_or_default();
        let id = circuit_id(&self.digest, params);
        let mut key_digest = ready_circuit(run, &id)
            .await?
            .and_then(|new| new.key_digest);
        let recorded = self
            .listed
            .and_then(|version| version.recorded.borrow().get(&id).copied());
        let changes = match &key_digest {
            Some(new) => previous_key_digest.as_ref().map(|old| old != new),
            // A key's digest covers the circuit's, and a cluster makes the same key of the same circuit.
            None => old_circuit
                .zip(recorded)
                .map(|(old, new)| old != new.to_string()),
        };
        if changes == Some(false) {
            key_digest.clone_from(&previous_key_digest);
        }
        Ok(KeyChange {
            params: None,
            previous_key_digest,
            key_digest,
            changes,
        })
    }
}

// === impl KeyChange ===

impl KeyChange {
    fn line(&self) -> String {
        let subject = match &self.params {
            Some(params) => format!("the verifying key for {params}"),
            None => "the default circuit's verifying key".to_owned(),
        };
        match (self.changes, &self.previous_key_digest, &self.key_digest) {
            (Some(false), Some(old), _) => format!("{subject} stays {old}"),
            (Some(true), Some(old), Some(new)) => format!("{subject} changes from {old} to {new}"),
            (Some(true), Some(old), None) => format!("{subject} changes from {old}"),
            (_, None, _) => {
                format!("{subject} may be new to verifiers: the old version has no such circuit")
            }
            _ => format!("{subject} may change: the new version's circuit is not prepared yet"),
        }
    }
}
