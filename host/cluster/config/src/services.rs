//! Configuration of external services: the archive with its retention, and the shared cache.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use aureole_ledger::TenantId;
use aureole_store::{ArchivePlace, Cache as Redis, CacheConfig, PostgresConfig, Retention};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::{Config, ConfigError};

/// Most finished tasks that the ledger may hold during an archive outage. At about 1 KiB each, they
/// add 100 MiB to memory and snapshots.
const BUFFER_TASKS_MAX: u64 = 100_000;

/// The final states of a task.
const ENDED: [&str; 3] = ["done", "failed", "cancelled"];

/// The archive, which stores finished tasks after they leave the ledger.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Archive {
    /// The cluster's PostgreSQL database, `postgres://USER@HOST:PORT/DATABASE`, the same on every
    /// coordinator. If unset, each coordinator keeps a copy in a SQLite file in its data directory.
    pub url: Option<ServiceUrl>,
    /// A file that holds only the database's password. If unset, the password comes from `url` or
    /// from PGPASSWORD.
    pub password_file: Option<PathBuf>,
    /// How long finished tasks are kept, such as "90d". Default: forever.
    pub keep: Option<Span>,
    /// Overrides `keep` by final state: done, failed, cancelled.
    pub keep_states: BTreeMap<String, Span>,
    /// Overrides `keep` and `keep_states` by tenant.
    pub keep_tenants: BTreeMap<String, Span>,
    /// Most finished tasks that stay in the ledger, where reads are cheapest, for up to an hour
    /// each. Beyond this number, the oldest move to the archive at once.
    pub ledger_tasks: u64,
    /// Most finished tasks that the ledger holds while the archive is down; at this limit
    /// submissions are refused.
    pub buffer_tasks: u64,
}

/// The cache that processes share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cache {
    /// The Redis server, `redis://HOST:PORT` or `rediss://HOST:PORT`. If unset, each process uses
    /// its own memory.
    pub url: Option<ServiceUrl>,
    /// The file that holds the server's password and nothing else.
    pub password_file: Option<PathBuf>,
    /// Prefix of all Redis keys. Clusters that share a server need different prefixes.
    pub prefix: String,
}

/// The address of a service. Its `Debug` form shows neither user nor password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ServiceUrl(pub String);

/// A length of time, written such as "90d" or "12h".
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span(Duration);

// === impl Archive ===

impl Default for Archive {
    fn default() -> Self {
        Self {
            url: None,
            password_file: None,
            keep: None,
            keep_states: BTreeMap::new(),
            keep_tenants: BTreeMap::new(),
            ledger_tasks: 2_000,
            buffer_tasks: 20_000,
        }
    }
}

impl Archive {
    /// Checks the values against each other.
    pub(super) fn validate(&self) -> Result<(), ConfigError> {
        if let Some(url) = &self.url {
            url.check_scheme("archive.url", &["postgres", "postgresql"])?;
        }
        if self.url.is_none()
            && let Some(file) = &self.password_file
        {
            return Err(alone("archive.password_file", file, "archive.url"));
        }
        if self.buffer_tasks > BUFFER_TASKS_MAX || self.buffer_tasks <= self.ledger_tasks {
            return Err(ConfigError::OutOfBounds {
                key: "archive.buffer_tasks",
                value: self.buffer_tasks,
                bounds: "more than archive.ledger_tasks and at most 100000",
            });
        }
        if let Some(state) = self
            .keep_states
            .keys()
            .find(|s| !ENDED.contains(&s.as_str()))
        {
            return Err(ConfigError::Service {
                key: "archive.keep_states",
                reason: format!("`{state}` is not a final state: use done, failed or cancelled"),
            });
        }
        for tenant in self.keep_tenants.keys() {
            TenantId::new(tenant.as_str()).map_err(|error| ConfigError::Service {
                key: "archive.keep_tenants",
                reason: format!("`{tenant}`: {error}"),
            })?;
        }
        Ok(())
    }

    /// How long history is kept.
    pub fn retention(&self) -> Retention {
        let named = |spans: &BTreeMap<String, Span>| {
            let spans = spans.iter().map(|(name, span)| (name.clone(), span.0));
            spans.collect()
        };
        Retention {
            keep: self.keep.map(|span| span.0),
            states: named(&self.keep_states),
            tenants: named(&self.keep_tenants),
        }
    }
}

// === impl Cache ===

impl Default for Cache {
    fn default() -> Self {
        Self {
            url: None,
            password_file: None,
            prefix: "aureole".to_owned(),
        }
    }
}

impl Cache {
    /// Checks the values against each other.
    pub(super) fn validate(&self) -> Result<(), ConfigError> {
        if let Some(url) = &self.url {
            url.check_scheme("cache.url", &["redis", "rediss"])?;
        }
        if self.url.is_none()
            && let Some(file) = &self.password_file
        {
            return Err(alone("cache.password_file", file, "cache.url"));
        }
        Ok(())
    }

    /// A handle to the server, if there is one.
    pub fn open(&self) -> Result<Option<Redis>, ConfigError> {
        let Some(url) = &self.url else {
            return Ok(None);
        };
        let config = CacheConfig {
            url: url.0.clone(),
            password: password(self.password_file.as_deref())?,
            prefix: self.prefix.clone(),
        };
        let opened = Redis::new(&config).map_err(|error| ConfigError::Service {
            key: "cache.url",
            reason: error.to_string(),
        });
        opened.map(Some)
    }
}

// === impl Config ===

impl Config {
    /// Where this process's archive is.
    ///
    /// # Errors
    /// [`ConfigError::Read`] if the password file cannot be read.
    pub fn archive_place(&self) -> Result<ArchivePlace, ConfigError> {
        let Some(url) = &self.archive.url else {
            return Ok(ArchivePlace::File(self.archive_file()));
        };
        Ok(ArchivePlace::Postgres(PostgresConfig {
            url: url.0.clone(),
            password: password(self.archive.password_file.as_deref())?,
        }))
    }

    /// The archive of a coordinator without `archive.url`.
    pub fn archive_file(&self) -> PathBuf {
        self.data_dir.join("archive.sqlite")
    }
}

// === impl ServiceUrl ===

impl ServiceUrl {
    fn check_scheme(&self, key: &'static str, schemes: &[&str]) -> Result<(), ConfigError> {
        let scheme = self.0.split_once("://").map(|(scheme, _)| scheme);
        match scheme.is_some_and(|scheme| schemes.contains(&scheme)) {
            true => Ok(()),
            false => Err(ConfigError::Service {
                key,
                // The rest may hold a password.
                reason: format!("the URL must begin with {}://", schemes.join(":// or ")),
            }),
        }
    }
}

impl From<String> for ServiceUrl {
    fn from(url: String) -> Self {
        Self(url)
    }
}

impl fmt::Debug for ServiceUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (scheme, rest) = self.0.split_once("://").unwrap_or(("", ""));
        let after_user = rest.rsplit('@').next().unwrap_or_default();
        let host = after_user.split(['/', '?']).next().unwrap_or_default();
        write!(f, "{scheme}://{host}")
    }
}

// === impl Span ===

impl Serialize for Span {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&humantime::format_duration(self.0))
    }
}

impl<'de> Deserialize<'de> for Span {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(de::Error::custom)
    }
}

impl FromStr for Span {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match humantime::parse_duration(text) {
            Ok(span) if !span.is_zero() => Ok(Self(span)),
            _ => Err(format!(
                "`{text}` is not a positive duration, such as \"90d\""
            )),
        }
    }
}

pub(super) fn password(file: Option<&Path>) -> Result<Option<String>, ConfigError> {
    let Some(path) = file else {
        return Ok(None);
    };
    let text = aureole_text::read(path).map_err(|source| ConfigError::Read {
        path: path.to_owned(),
        source,
    })?;
    Ok(Some(text.trim_end_matches(['\n', '\r']).to_owned()))
}

fn alone(key: &'static str, file: &Path, with: &str) -> ConfigError {
    ConfigError::Service {
        key,
        reason: format!("it is set to {}, but {with} is not set", file.display()),
    }
}

#[cfg(test)]
mod tests {
    //! Every error names its key and the fix, and shows no password.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::*;

    fn refusal(text: &str) -> String {
        let config: Result<Config, _> = toml::from_str(text);
        match config {
            Ok(config) => config.validate().unwrap_err().to_string(),
            Err(error) => error.to_string(),
        }
    }

    fn accepted(text: &str) -> Config {
        let config: Config = toml::from_str(text).unwrap();
        config.validate().unwrap()
    }

    #[test]
    fn each_mistake_is_refused_by_its_key() {
        for (text, named) in [
            (
                "[archive]\nurl = \"mysql://u:hunter2@h/d\"\n",
                "archive.url",
            ),
            (
                "[archive]\npassword_file = \"p\"\n",
                "archive.password_file",
            ),
            (
                "[archive]\nbuffer_tasks = 2000\n",
                "archive.buffer_tasks is 2000",
            ),
            ("[archive]\nbuffer_tasks = 100001\n", "archive.buffer_tasks"),
            (
                "[archive]\nkeep = \"soon\"\n",
                "`soon` is not a positive duration",
            ),
            (
                "[archive]\nkeep = \"0s\"\n",
                "`0s` is not a positive duration",
            ),
            (
                "[archive]\nkeep_states = { queued = \"1d\" }\n",
                "archive.keep_states",
            ),
            (
                "[archive]\nkeep_tenants = { \"A b\" = \"1d\" }\n",
                "archive.keep_tenants",
            ),
            ("[cache]\nurl = \"http://u:hunter2@h\"\n", "cache.url"),
            ("[cache]\npassword_file = \"p\"\n", "cache.password_file"),
        ] {
            let refusal = refusal(text);
            assert!(refusal.contains(named), "{text}: {refusal}");
            assert!(!refusal.contains("hunter2"), "{refusal}");
        }
    }

    #[test]
    fn a_policy_is_read_as_it_is_written() {
        let config = accepted(
            "[archive]\nkeep = \"90d\"\nkeep_states = { failed = \"12h\" }\nkeep_tenants = { acme \
             = \"1year\" }\n",
        );
        let retention = config.archive.retention();
        assert_eq!(retention.keep, Some(Duration::from_secs(90 * 86_400)));
        assert_eq!(retention.states["failed"], Duration::from_secs(43_200));
        assert!(retention.tenants.contains_key("acme"));
        let written = toml::to_string(&config).unwrap();
        assert_eq!(accepted(&written), config);
    }

    #[test]
    fn a_password_comes_from_a_file_and_is_shown_nowhere() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("password");
        std::fs::write(&file, "\u{feff}hunter2\r\n").unwrap();
        let config = accepted(&format!(
            "[archive]\nurl = \"postgres://u:swordfish@db:5432/a\"\npassword_file = {file:?}\n[cache]\n\
             url = \"redis://:swordfish@r:6379\"\npassword_file = {file:?}\n"
        ));
        let place = config.archive_place().unwrap();
        let ArchivePlace::Postgres(postgres) = &place else {
            unreachable!("{place}")
        };
        assert_eq!(postgres.password.as_deref(), Some("hunter2"));
        let cache = config.cache.open().unwrap().unwrap();
        let shown = format!("{config:?} {place:?} {place} {cache:?}");
        assert!(
            shown.contains("db:5432") && shown.contains("r:6379"),
            "{shown}"
        );
        assert!(
            !shown.contains("swordfish") && !shown.contains("hunter2"),
            "{shown}"
        );
        std::fs::remove_file(&file).unwrap();
        let gone = config.archive_place().unwrap_err();
        assert!(matches!(gone, ConfigError::Read { .. }), "{gone}");
    }

    #[test]
    fn a_coordinator_without_a_database_has_a_file_in_a_group_of_any_size() {
        let alone = accepted("data_dir = \"d\"\n");
        let place = alone.archive_place().unwrap();
        assert_eq!(place.to_string(), "d/archive.sqlite");
        let member = accepted(
            "[cluster]\nid = 1\nfounding = \"founders\"\nmembers = { 1 = \"10.0.0.1:7400\" }\n",
        );
        assert!(matches!(member.archive_place(), Ok(ArchivePlace::File(_))));
        assert!(member.cache.open().unwrap().is_none());
    }

    #[test]
    fn an_address_that_only_redis_refuses_names_its_key() {
        let config = accepted("[cache]\nurl = \"redis://h:port-hunter2\"\n");
        let refusal = config.cache.open().unwrap_err().to_string();
        assert!(refusal.contains("cache.url"), "{refusal}");
        assert!(!refusal.contains("hunter2"), "{refusal}");
    }
}
