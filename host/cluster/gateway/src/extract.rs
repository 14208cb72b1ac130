//! Parses a request's path, query and headers into validated types.

use std::{mem, str::FromStr, time::Duration};

use aureole_api::{
    Problem,
    codes::request,
    rest::{PluginRef, TaskState, Timestamp, split_label},
};
use aureole_ledger::{
    CircuitId, KeyId, Label, Millis, TaskId, TenantId, WebhookId, WorkerId, limits::CODE_BYTES_MAX,
};
use aureole_verbs::{ListTasks, Sort};
use axum::{
    extract::{FromRequestParts, Path, Query},
    http::{HeaderMap, HeaderName, request::Parts},
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Map, Value};

use crate::{answer::Refusal, limits};

/// The header of an idempotent submission.
pub(crate) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// A query in which every key is known and appears once.
#[derive(Debug)]
pub(crate) struct StrictQuery<T>(pub(crate) T);

/// A request extension: the fields of a gRPC message that replace the path, query and body.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageFields {
    /// The path parameters, in order.
    pub(crate) path: Vec<Segment>,
    /// The query: texts by name.
    pub(crate) query: Map<String, Value>,
    pub(crate) body: Value,
}

/// A decoded path parameter.
#[derive(Clone, Debug)]
pub(crate) struct Segment {
    text: String,
    /// The field that it came from, in a gRPC message.
    field: Option<String>,
}

/// The name and version in a path.
#[derive(Debug)]
pub(crate) struct Versioned(pub(crate) PluginRef);

/// A webhook and a task in a path.
#[derive(Debug)]
pub(crate) struct Event {
    pub(crate) webhook: WebhookId,
    pub(crate) task: TaskId,
}

/// A query without parameters.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NoParameters {}

/// A query with an optional `wait`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Wait {
    wait: Option<String>,
}

/// A query of the list of tasks.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Page {
    state: Option<String>,
    plugin: Option<String>,
    circuit: Option<String>,
    code: Option<String>,
    label: Option<String>,
    tenant: Option<String>,
    since: Option<String>,
    until: Option<String>,
    sort: Option<String>,
    before: Option<String>,
    limit: Option<String>,
}

/// A query of the audit trail.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct AuditQuery {
    before: Option<String>,
    limit: Option<String>,
}

impl<S: Sync, T: DeserializeOwned> FromRequestParts<S> for StrictQuery<T> {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Refusal> {
        let asked = match parts.extensions.get_mut::<MessageFields>() {
            Some(fields) => {
                let query = Value::Object(mem::take(&mut fields.query));
                serde_json::from_value(query).map_err(|error| error.to_string())
            }
            None => match Query::try_from_uri(&parts.uri) {
                Ok(Query(asked)) => Ok(asked),
                Err(refused) => Err(refused.body_text()),
            },
        };
        let asked = asked.map_err(|detail| Problem::new(request::QUERY, detail));
        Ok(Self(asked?))
    }
}

impl<S: Sync + Send> FromRequestParts<S> for Segment {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Refusal> {
        let [segment] = segments(parts, state).await?;
        Ok(segment)
    }
}

impl<S: Sync + Send> FromRequestParts<S> for Versioned {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Refusal> {
        let [name, version] = segments(parts, state).await?;
        let plugin = PluginRef::named(&name.text, Some(&version.text));
        Ok(Self(plugin.map_err(|error| name.refused(error))?))
    }
}

impl<S: Sync + Send> FromRequestParts<S> for Event {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Refusal> {
        let [webhook, task] = segments(parts, state).await?;
        let (webhook, task) = (webhook.webhook()?, task.task()?);
        Ok(Self { webhook, task })
    }
}

/// The path parameters.
async fn segments<const N: usize, S: Sync + Send>(
    parts: &mut Parts,
    state: &S,
) -> Result<[Segment; N], Problem> {
    let segments = match parts.extensions.get_mut::<MessageFields>() {
        Some(fields) => mem::take(&mut fields.path),
        None => {
            let path = Path::<Vec<(String, String)>>::from_request_parts(parts, state).await;
            let path = path.map_err(|refused| Problem::new(request::PATH, refused.body_text()));
            let texts = path?.0.into_iter().map(|(_, text)| text);
            texts.map(|text| Segment { text, field: None }).collect()
        }
    };
    let count = segments.len();
    segments.try_into().map_err(|_| {
        let detail = format!("the path has {count} parameters, expected {N}");
        Problem::new(request::PATH, detail)
    })
}

// === impl Segment ===

impl Segment {
    /// A path parameter from a field of a gRPC message. Errors point to that field.
    pub(crate) fn of_field(field: &str, text: String) -> Self {
        let field = Some(field.to_owned());
        Self { text, field }
    }

    pub(crate) fn task(&self) -> Result<TaskId, Problem> {
        self.parse("a task is tsk_ and 32 lower-case hex digits")
    }

    pub(crate) fn circuit(&self) -> Result<CircuitId, Problem> {
        self.parse("a circuit is cir_ and 32 lower-case hex digits")
    }

    pub(crate) fn worker(&self) -> Result<WorkerId, Problem> {
        self.parse("a worker has 1 to 64 of the characters a-z A-Z 0-9 . _ -")
    }

    pub(crate) fn webhook(&self) -> Result<WebhookId, Problem> {
        self.parse("a webhook is whk_ and 32 lower-case hex digits")
    }

    pub(crate) fn key(&self) -> Result<KeyId, Problem> {
        self.parse("the public part of a key is aur_ and 16 lower-case hex digits")
    }

    pub(crate) fn tenant(&self) -> Result<TenantId, Problem> {
        self.text.parse().map_err(|error| self.refused(error))
    }

    pub(crate) fn plugin(&self) -> Result<PluginRef, Problem> {
        self.text.parse().map_err(|error| self.refused(error))
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    fn parse<T: FromStr>(&self, form: &str) -> Result<T, Problem> {
        self.text.parse().map_err(|_| self.refused(form))
    }

    fn refused(&self, detail: impl std::fmt::Display) -> Problem {
        let problem = Problem::new(request::ID, detail.to_string());
        match &self.field {
            Some(field) => problem.at(format!("/{field}")),
            None => problem,
        }
    }
}

// === impl Wait ===

impl Wait {
    /// The requested wait, or `default`. It is capped so that the node responds before proxies time
    /// out.
    pub(crate) fn or(&self, default: Duration) -> Result<Duration, Problem> {
        let Some(text) = &self.wait else {
            return Ok(default);
        };
        let max = limits::WAIT_ASKED_MAX;
        match humantime::parse_duration(text) {
            Ok(wait) if wait <= max => Ok(wait.min(limits::WAIT_MAX)),
            Ok(_) => {
                let detail = format!("the longest wait is {} s", max.as_secs());
                Err(Problem::new(request::WAIT, detail))
            }
            Err(error) => {
                let detail = format!("{error}: expected a duration such as 30s");
                Err(Problem::new(request::WAIT, detail))
            }
        }
    }
}

// === impl AuditQuery ===

impl AuditQuery {
    /// The `before` number and the page size.
    pub(crate) fn page(self) -> Result<(Option<u64>, u32), Problem> {
        let before = self.before.map(|text| {
            let number = text.parse().ok();
            number.ok_or_else(|| refused("before", "must be the number of an act"))
        });
        Ok((before.transpose()?, page_limit(self.limit)?))
    }
}

/// The page size.
fn page_limit(text: Option<String>) -> Result<u32, Problem> {
    let max = limits::PAGE_MAX;
    text.map_or(Ok(limits::PAGE_DEFAULT), |text| {
        let limit = text.parse().ok().filter(|limit| (1..=max).contains(limit));
        limit.ok_or_else(|| refused("limit", format!("must be a number from 1 to {max}")))
    })
}

// === impl Page ===

impl Page {
    /// The label that the tasks must have.
    pub(crate) fn label(&self) -> Result<Option<Label>, Problem> {
        let Some(text) = &self.label else {
            return Ok(None);
        };
        if self.sort.as_deref() == Some("ended") {
            return Err(refused("sort", "ended cannot be combined with label"));
        }
        let (name, value) = split_label(text).map_err(|why| refused("label:", why))?;
        Ok(Some(Label::new(name, value)))
    }

    /// The other conditions.
    pub(crate) fn filter(self) -> Result<ListTasks, Problem> {
        let limit = page_limit(self.limit);
        if let Some(before) = &self.before {
            check_cursor(before)?;
        }
        let circuit: Option<Result<CircuitId, _>> = self.circuit.map(|text| {
            let form = "must be cir_ and 32 lower-case hex digits";
            text.parse().map_err(|_| refused("circuit", form))
        });
        in_order(ListTasks {
            state: self.state.as_deref().map(state).transpose()?,
            plugin: self.plugin.as_deref().map(plugin).transpose()?,
            circuit: circuit.transpose()?,
            code: self.code.map(code).transpose()?,
            tenant: self.tenant.as_deref().map(tenant).transpose()?,
            since: self
                .since
                .as_deref()
                .map(|t| instant("since", t))
                .transpose()?,
            until: self
                .until
                .as_deref()
                .map(|t| instant("until", t))
                .transpose()?,
            sort: self.sort.as_deref().map_or(Ok(Sort::Newest), sort)?,
            before: self.before,
            limit: limit?,
        })
    }
}

/// Refuses `sort=ended` with filters. The archive keeps that order only for all tasks that the
/// caller sees, so a filter would scan the whole history.
fn in_order(filter: ListTasks) -> Result<ListTasks, Problem> {
    let narrowed = filter.state.is_some()
        || filter.plugin.is_some()
        || filter.circuit.is_some()
        || filter.code.is_some()
        || filter.since.is_some()
        || filter.until.is_some();
    if filter.sort == Sort::Ended && narrowed {
        let with = "ended cannot be combined with state, plugin, circuit, code, since or until";
        return Err(refused("sort", with));
    }
    Ok(filter)
}

fn refused(name: &str, what: impl std::fmt::Display) -> Problem {
    Problem::new(request::QUERY, format!("{name} {what}"))
}

fn state(text: &str) -> Result<TaskState, Problem> {
    let known = TaskState::ALL
        .into_iter()
        .find(|state| state.name() == text);
    known.ok_or_else(|| {
        let all = TaskState::ALL.map(TaskState::name).join(", ");
        refused("state", format!("must be one of {all}"))
    })
}

/// Checks only a code's syntax. Unknown codes are accepted, because the history may have older
/// ones.
fn code(text: String) -> Result<String, Problem> {
    let allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b"._".contains(&b);
    if (1..=CODE_BYTES_MAX).contains(&text.len()) && text.bytes().all(allowed) {
        return Ok(text);
    }
    let what = "must be a code from GET /api/v1/errors, such as task.deadline";
    Err(refused("code", what))
}

fn tenant(text: &str) -> Result<TenantId, Problem> {
    text.parse()
        .map_err(|error| refused("tenant:", format!("{error}")))
}

fn plugin(text: &str) -> Result<PluginRef, Problem> {
    text.parse()
        .map_err(|error| refused("plugin:", format!("{error}")))
}

fn instant(name: &str, text: &str) -> Result<Millis, Problem> {
    // An unescaped plus arrives as a space, and a timestamp never contains a space.
    let instant: Result<Timestamp, _> = text.replace(' ', "+").parse();
    instant
        .map(Timestamp::millis)
        .map_err(|error| refused(name, format!("is malformed: {error}")))
}

fn sort(text: &str) -> Result<Sort, Problem> {
    match text {
        "newest" => Ok(Sort::Newest),
        "oldest" => Ok(Sort::Oldest),
        "ended" => Ok(Sort::Ended),
        _ => Err(refused("sort", "must be newest, oldest or ended")),
    }
}

/// Checks only a cursor's syntax; the platform interprets it.
fn check_cursor(text: &str) -> Result<(), Problem> {
    if is_cursor(text) {
        return Ok(());
    }
    let detail = "before is not a valid cursor; use the `next` of the previous page";
    Err(Problem::new(request::CURSOR, detail))
}

fn is_cursor(text: &str) -> bool {
    let allowed = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    !text.is_empty() && text.len() <= limits::CURSOR_MAX as usize && text.bytes().all(allowed)
}

/// The key of an idempotent request.
pub(crate) fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, Problem> {
    key_of_at_most(headers, limits::IDEMPOTENCY_KEY_MAX)
}

/// The key of a batch. Its items' keys are derived from it.
pub(crate) fn batch_key(headers: &HeaderMap) -> Result<Option<String>, Problem> {
    key_of_at_most(headers, limits::BATCH_KEY_MAX)
}

fn key_of_at_most(headers: &HeaderMap, max: u32) -> Result<Option<String>, Problem> {
    let mut values = headers.get_all(IDEMPOTENCY_KEY).iter();
    let Some(first) = values.next() else {
        return Ok(None);
    };
    let key = first.to_str().ok().filter(|key| is_key(key, max));
    match key {
        Some(key) if values.next().is_none() => Ok(Some(key.to_owned())),
        _ => Err(malformed_key(max)),
    }
}

/// Whether a text can be an idempotency key.
fn is_key(text: &str, max: u32) -> bool {
    (1..=max as usize).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_graphic())
}

fn malformed_key(max: u32) -> Problem {
    let detail = format!(
        "Idempotency-Key must be given once and have 1 to {max} visible \
        characters"
    );
    Problem::new(request::IDEMPOTENCY_KEY, detail)
}

#[cfg(test)]
mod tests {
    //! The limits of `wait`.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on should stop")]

    use std::time::Duration;

    use super::Wait;

    fn wait(text: &str) -> Wait {
        let wait = Some(text.to_owned());
        Wait { wait }
    }

    #[test]
    fn the_node_answers_before_a_proxy_gives_up_however_long_it_may_wait() {
        for (asked, waits) in [
            ("60s", 45_000),
            ("51s", 45_000),
            ("50s", 45_000),
            ("7ms", 7),
        ] {
            let wait = wait(asked).or(Duration::ZERO);
            assert_eq!(wait.unwrap(), Duration::from_millis(waits), "{asked}");
        }
        assert!(wait("61s").or(Duration::ZERO).is_err());
    }
}
