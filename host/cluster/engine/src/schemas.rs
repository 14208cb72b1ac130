//! Checks documents against plugins' schemas in child processes, within limits on processor time and memory.
//!
//! A schema is a program: a few lines of it can take hours, gigabytes or the whole stack.

use std::time::Duration;

use aureole_schema::Schema;
use aureole_store::Secret;
use serde::{Deserialize, Serialize};

use crate::child::Kind;
use crate::error::Error;
use crate::limits::{
    CLOCK_PER_CPU, DETAIL_BYTES_MAX, SCHEMA_CPU, SCHEMA_CPU_PER_MIB, SCHEMA_KEPT_BYTES_MAX,
    SCHEMA_MEMORY, SCHEMA_NICE,
};
use crate::message::{Reply, Request, Role, Start};
use crate::pool::Pool;
use crate::problem::clean;
use crate::sandboxes::SandboxesConfig;

const CHECKING: &str = "checking a document";

/// What a document is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Subject {
    /// A circuit's parameters.
    Params,
    /// One input.
    Input,
    /// One input on each line.
    Inputs,
}

/// Why a document is refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SchemaRefusal {
    /// The document breaks the schema.
    Mismatch {
        /// A JSON pointer into the document.
        path: String,
        /// What the schema expects there.
        message: String,
    },
    /// The schema does not compile, for this reason.
    Invalid(String),
    /// The check needs more than this processor time.
    TooSlow(Duration),
    /// The check needs more than these bytes of memory, or more than the stack.
    TooLarge(u64),
}

/// The outcome of a check. An accepted input has a new text if whole numbers were put in quotes.
pub type SchemaVerdict = Result<Option<Secret>, SchemaRefusal>;

/// The processes that check documents; clones share them. None starts before it is needed.
#[derive(Clone, Debug)]
pub struct SchemaProcesses {
    pool: Pool,
}

impl Subject {
    /// Checks a document in this process, without any limit.
    pub fn check(self, schema: &Schema, document: &[u8]) -> SchemaVerdict {
        let checked = match self {
            Self::Params => schema.check_text(document).map(|()| None),
            Self::Input => schema.admit_text(document),
            Self::Inputs => schema.admit_lines(document),
        };
        let changed = checked.map_err(|mismatch| SchemaRefusal::Mismatch {
            path: mismatch.path.chars().take(DETAIL_BYTES_MAX).collect(),
            message: clean(&mismatch.message, 4 * DETAIL_BYTES_MAX),
        })?;
        Ok(changed.map(Secret::new))
    }
}

impl SchemaProcesses {
    /// The checks that run at once.
    pub const SIZE: u32 = 2;

    pub(crate) fn new(config: &SandboxesConfig) -> Self {
        let start = Start {
            memory_bytes: SCHEMA_MEMORY,
            cpu_seconds: None,
            nice: SCHEMA_NICE,
            hang_timeout: config.hang_timeout,
            role: Role::Schema,
        };
        let pool = Pool::new(config.command.clone(), Kind::Schema, start, Self::SIZE);
        Self { pool }
    }

    /// Returns the processor time that the check of so many bytes may take.
    #[must_use]
    pub fn time_limit(bytes: usize) -> Duration {
        SCHEMA_CPU + SCHEMA_CPU_PER_MIB * u32::try_from(bytes >> 20).unwrap_or(u32::MAX)
    }

    /// Checks a document against the text of a schema.
    ///
    /// # Errors
    /// When the machine is at fault: the process did not start, was killed, or got no processor time.
    pub async fn check(
        &self,
        schema: &str,
        subject: Subject,
        document: &[u8],
    ) -> Result<SchemaVerdict, Error> {
        let limit = Self::time_limit(document.len());
        let request = Request::CheckSchema { subject, limit };
        let blobs = [schema.as_bytes(), document];
        let mut lease = self.pool.take(None).await?;
        // The system counts whole seconds, so a check may get one more than its limit.
        let timeout = (limit + Duration::from_secs(1)) * CLOCK_PER_CPU;
        let answer = lease
            .call(&request, &blobs, CHECKING, timeout, &mut |_| {})
            .await;
        if lease.peak_bytes() > SCHEMA_KEPT_BYTES_MAX {
            lease.condemn();
        }
        match answer {
            Ok((Reply::Done, mut changed)) => Ok(Ok(changed.pop().map(Secret::new))),
            Ok((Reply::SchemaRefused(refusal), _)) => Ok(Err(refusal)),
            Ok(_) => Err(lease.unexpected(CHECKING)),
            Err(Error::CpuTime { .. }) => Ok(Err(SchemaRefusal::TooSlow(limit))),
            Err(Error::OutOfMemory { .. }) => Ok(Err(SchemaRefusal::TooLarge(SCHEMA_MEMORY))),
            Err(Error::Crashed { seen, .. }) if seen.overflowed_its_stack() => {
                Ok(Err(SchemaRefusal::TooLarge(SCHEMA_MEMORY)))
            }
            Err(error) => Err(error),
        }
    }
}
