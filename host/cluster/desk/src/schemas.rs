//! Checks inputs and parameters against their plugin's schema, within limits for each check and each tenant.
//!
//! A check whose [`Cost`] is known to be small runs on a thread of this process. Any other runs in a child process,
//! which ends at its limit. Each kind has a queue for each tenant, so costly checks delay no small one.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use aureole_api::{Problem, codes};
use aureole_ledger::{Digest, TenantId};
use aureole_schema::{Cost, Schema};
use aureole_store::Secret;
use aureole_worker_engine::{SchemaProcesses, SchemaRefusal, SchemaVerdict, Subject, cores};
use parking_lot::Mutex;
use serde_json::Value;

use crate::queue::Queues;
use crate::{Desk, blocking};

/// Size of the cache of schemas: a hundred plugins with a parameter and an input schema each.
const KEPT_MAX: usize = 200;

/// The largest document that is parsed and checked without a queue, whatever its schema.
const TINY_BYTES_MAX: usize = 4 << 10;

/// The estimated times of a small check and of one in a child process, until a tenant's queue has measured some.
const SMALL_TIME: Duration = Duration::from_micros(200);
const CHILD_TIME: Duration = Duration::from_millis(5);

/// How long a check may wait, beside twice its limit on processor time. The caller then hears that its tenant is busy,
/// before the relay's deadline makes it look like a missing leader.
const WAIT_MAX: Duration = Duration::from_secs(4);

/// The schemas in use, and the queues of their checks.
#[derive(Debug)]
pub(crate) struct Schemas {
    /// By the digest of the plugin's description and the schema's name in it.
    kept: Mutex<BTreeMap<(Digest, &'static str), Arc<PluginSchema>>>,
    small: Arc<Queues>,
    in_children: Arc<Queues>,
    processes: SchemaProcesses,
}

#[derive(Debug)]
struct PluginSchema {
    text: String,
    cost: Option<Cost>,
    /// Set by the first small check.
    compiled: OnceLock<Result<Schema, String>>,
}

impl Schemas {
    pub(crate) fn new(processes: SchemaProcesses) -> Self {
        Self {
            kept: Mutex::default(),
            // A tenant runs half of these, which are as many as there are cores.
            small: Queues::new("schema checks", 2 * cores() as usize),
            in_children: Queues::new("costly schema checks", SchemaProcesses::SIZE as usize),
            processes,
        }
    }

    async fn check(
        &self,
        tenant: &TenantId,
        schema: Arc<PluginSchema>,
        subject: Subject,
        document: Arc<Secret>,
    ) -> Result<SchemaVerdict, Problem> {
        let bytes = document.len();
        let is_tiny =
            bytes <= TINY_BYTES_MAX && schema.cost.is_some_and(|cost| cost.is_tiny(bytes));
        // The tenant's rate of requests bounds these checks, as it does the rest of a submission.
        if is_tiny && schema.compiled.get().is_some() {
            return Ok(schema.check_here(subject, document.expose()));
        }
        if schema.cost.is_some_and(|cost| cost.is_small(bytes)) {
            let work = blocking(move || schema.check_here(subject, document.expose()));
            return self.small.run(tenant, bytes, SMALL_TIME, work).await?;
        }
        let processes = self.processes.clone();
        let work = async move {
            processes
                .check(&schema.text, subject, document.expose())
                .await
        };
        let checked = self
            .in_children
            .run(tenant, bytes, CHILD_TIME, work)
            .await?;
        checked.map_err(|error| {
            tracing::warn!(%error, "a check against a plugin's schema has no result");
            let detail = "the process that checks against the plugin's schema failed; try again";
            Problem::new(codes::node::BUSY, detail)
        })
    }
}

impl PluginSchema {
    fn new(schema: &Value) -> Self {
        Self {
            text: schema.to_string(),
            cost: Cost::of(schema),
            compiled: OnceLock::new(),
        }
    }

    fn check_here(&self, subject: Subject, document: &[u8]) -> SchemaVerdict {
        let compiled = self.compiled.get_or_init(|| {
            let schema = serde_json::from_str(&self.text).map_err(|error| error.to_string())?;
            Schema::compile(&schema)
        });
        match compiled {
            Ok(schema) => subject.check(schema, document),
            Err(reason) => Err(SchemaRefusal::Invalid(reason.clone())),
        }
    }
}

impl Desk {
    /// Checks a document against its schema in a plugin's description. Returns an input's new text, if whole numbers
    /// were put in quotes for the plugin.
    pub(crate) async fn check_schema(
        &self,
        tenant: &TenantId,
        description: &Digest,
        subject: Subject,
        document: Arc<Secret>,
    ) -> Result<Option<Secret>, Problem> {
        let schema = self
            .plugin_schema(description, schema_name(subject))
            .await?;
        let patience = WAIT_MAX + 2 * SchemaProcesses::time_limit(document.len());
        let check = self
            .checker
            .schemas
            .check(tenant, schema, subject, document);
        let verdict = tokio::time::timeout(patience, check).await.map_err(|_| {
            let detail = format!(
                "the check against the plugin's schema did not end within {} s, because other checks came first; \
                 send fewer requests at a time",
                patience.as_secs()
            );
            Problem::new(codes::node::BUSY, detail)
        })??;
        verdict.map_err(|refusal| problem(subject, refusal))
    }

    async fn plugin_schema(
        &self,
        description: &Digest,
        name: &'static str,
    ) -> Result<Arc<PluginSchema>, Problem> {
        let key = (*description, name);
        let kept = &self.checker.schemas.kept;
        if let Some(schema) = kept.lock().get(&key) {
            return Ok(Arc::clone(schema));
        }
        let document = self.documents.get(description).await?;
        let schema = Arc::new(blocking(move || PluginSchema::new(&document[name])).await?);
        let mut kept = kept.lock();
        if kept.len() >= KEPT_MAX {
            kept.clear();
        }
        kept.insert(key, Arc::clone(&schema));
        Ok(schema)
    }
}

const fn schema_name(subject: Subject) -> &'static str {
    match subject {
        Subject::Params => "params_schema",
        Subject::Input | Subject::Inputs => "input_schema",
    }
}

fn problem(subject: Subject, refusal: SchemaRefusal) -> Problem {
    let name = schema_name(subject);
    let (code, root) = match subject {
        Subject::Params => (codes::circuit::PARAMS_SCHEMA, "/params"),
        Subject::Input | Subject::Inputs => (codes::witness::INPUT_SCHEMA, ""),
    };
    let too_costly = |limit: String| {
        let detail = format!(
            "the check against the plugin's {name} needs more than {limit}; send less, or have the plugin's author \
             simplify the schema"
        );
        Problem::new(code, detail).at(root)
    };
    match refusal {
        SchemaRefusal::Mismatch { path, message } => {
            Problem::new(code, message).at(format!("{root}{path}"))
        }
        SchemaRefusal::Invalid(reason) => Problem::new(
            codes::plugin::DESCRIPTION,
            format!("the plugin's {name}: {reason}"),
        ),
        SchemaRefusal::TooSlow(limit) => {
            too_costly(format!("{} s of processor time", limit.as_secs()))
        }
        SchemaRefusal::TooLarge(bytes) => {
            too_costly(format!("its stack or its {} MiB of memory", bytes >> 20))
        }
    }
}
