//! The schema process: checks documents against plugins' schemas. The system ends it when a check exceeds its time.

use std::collections::BTreeMap;

use aureole_schema::Schema;

use super::process::{self, Connection};
use super::{Service, foreign, plain, take};
use crate::frame::Blobs;
use crate::limits::{DETAIL_BYTES_MAX, SCHEMAS_KEPT_MAX};
use crate::message::{Reply, Request, Usage};
use crate::problem::clean;
use crate::schemas::SchemaRefusal;

/// The compiled schemas, by their texts.
pub(super) struct Schemas(BTreeMap<Vec<u8>, Schema>);

impl Schemas {
    pub(super) fn new() -> Self {
        // The first compilation also sets up the validator, which must not count against a check.
        drop(Schema::compile(&serde_json::json!({})));
        Self(BTreeMap::new())
    }

    fn compiled(&mut self, text: Vec<u8>) -> Result<Schema, SchemaRefusal> {
        if let Some(schema) = self.0.get(&text) {
            return Ok(schema.clone());
        }
        let parsed = serde_json::from_slice(&text).map_err(|error| error.to_string());
        let schema = parsed.and_then(|schema| Schema::compile(&schema));
        let schema =
            schema.map_err(|reason| SchemaRefusal::Invalid(clean(&reason, DETAIL_BYTES_MAX)))?;
        if self.0.len() >= SCHEMAS_KEPT_MAX {
            self.0.clear();
        }
        self.0.insert(text, schema.clone());
        Ok(schema)
    }
}

impl Service for Schemas {
    fn handle(
        &mut self,
        request: Request,
        blobs: Blobs,
        parent: &mut Connection,
    ) -> (Reply, Blobs) {
        let Request::CheckSchema { subject, limit } = request else {
            return foreign();
        };
        let [schema, document] = match take(blobs) {
            Ok(blobs) => blobs,
            Err(reply) => return plain(reply),
        };
        if let Err(detail) = process::allow_processor_time(limit) {
            return plain(Reply::Failed { detail });
        }
        let verdict = self
            .compiled(schema)
            .and_then(|schema| subject.check(&schema, &document));
        process::wipe(vec![document]);
        parent.notify(&Reply::Usage(Usage {
            peak_bytes: process::peak_bytes(),
            ..Usage::default()
        }));
        match verdict {
            Ok(changed) => (
                Reply::Done,
                Vec::from_iter(changed.map(|text| text.expose().to_vec())),
            ),
            Err(refusal) => plain(Reply::SchemaRefused(refusal)),
        }
    }
}
