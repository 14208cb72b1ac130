//! A node's configuration: one file, in which every key has a default and unknown keys are errors.
//!
//! The files of `configs/` document each key and are checked against these defaults by a test.

mod access;
mod cluster;
mod depot;
mod http;
mod limits;
mod midnight;
mod origins;
mod paths;
mod services;
mod signers;
mod telemetry;
mod webhooks;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use aureole_prover::{Gpus, K_MAX, ProverKind};
use serde::{Deserialize, Serialize};

pub use access::{Access, TokenIssuer};
pub use cluster::{Cluster, Founding, NodeRole, Tls};
pub use depot::{Depot, S3};
pub use http::Http;
pub use limits::Limits;
pub use midnight::Midnight;
pub use services::{Archive, Cache, ServiceUrl, Span};
pub use telemetry::{Log, LogFormat, Metrics, Traces};
pub use webhooks::Webhooks;

/// The most slots that coordinators accept from a worker.
pub const SLOTS_MAX: u32 = 256;

/// The least space that lets the Raft log and a snapshot keep working for a while on a full disk.
const RESERVE_BYTES_MIN: u64 = 16 << 20;

/// A node's configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The roles of the process. Default: all.
    pub roles: BTreeSet<NodeRole>,
    /// The node's data folder.
    pub data_dir: PathBuf,
    /// The folder of proving parameters, which are public and may be shared between nodes. Default:
    /// `params` below the data directory.
    pub params_dir: Option<PathBuf>,
    /// Where `aureole params import` puts the parameters for proofs on Ethereum. Default: `bn254`
    /// below `params_dir`.
    pub ceremony_dir: Option<PathBuf>,
    /// Proves for Ethereum without a ceremony's parameters, so anyone can forge the proofs. Cannot
    /// be set in a file.
    #[serde(skip)]
    pub unsafe_setup: bool,
    /// Cluster membership and addresses.
    pub cluster: Cluster,
    /// Certificates.
    pub tls: Tls,
    /// A coordinator's blob store.
    pub depot: Depot,
    /// The archive of finished tasks.
    pub archive: Archive,
    /// The shared Redis cache.
    pub cache: Cache,
    /// The REST API.
    pub http: Http,
    /// Authentication and rate limits of the API.
    pub access: Access,
    /// Proving.
    pub worker: Worker,
    /// Limits on circuits and plugins.
    pub limits: Limits,
    /// Which plugin signatures are accepted.
    pub plugins: Plugins,
    /// The log of accepted proofs.
    pub receipts: Receipts,
    /// Webhook delivery.
    pub webhooks: Webhooks,
    /// The proof server for Midnight.
    pub midnight: Midnight,
    /// Prometheus metrics.
    pub metrics: Metrics,
    /// Trace export.
    pub traces: Traces,
    /// Logging.
    pub log: Log,
}

/// Proving.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Worker {
    /// The worker's name, unique in the cluster. Default: chosen at the first start and kept.
    pub name: Option<String>,
    /// Tasks proved at the same time; 0 is one more than the cores.
    pub slots: u32,
    /// Most threads of a proof; 0 is all cores, divided by `slots` if that is set.
    pub threads: u32,
    /// The code that makes proofs.
    pub prover: ProverKind,
    /// The GPUs that prove circuits over BN254.
    pub gpus: Gpus,
    /// The smallest k that is proved on a GPU.
    pub gpu_k_min: u32,
    /// Bytes of tables of fixed bases in each prover process, as a part of `memory_bytes`.
    pub table_bytes: u64,
    /// Memory limit of the provers, in bytes. 0 means the memory of the machine or container, minus
    /// a share for the node's other processes.
    pub memory_bytes: u64,
    /// Bytes of proving keys that a prover keeps warm.
    pub key_cache_bytes: u64,
    /// Bytes of large circuits' proving keys on disk.
    pub key_files_bytes: u64,
    /// How long a lease lasts without a heartbeat, in milliseconds.
    pub lease_ms: u64,
    /// How many workers may be lost during one task before the task fails.
    pub losses_max: u32,
    /// How long a shutdown lets running proofs finish before it hands them back, in milliseconds.
    pub drain_ms: u64,
}

/// Which plugin signatures are accepted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Plugins {
    /// Ed25519 public keys, 64 hex digits each, whose signatures are accepted. If empty, every
    /// valid signature is accepted.
    pub trusted_signers: Vec<String>,
    /// Whether a component without a signature is refused.
    pub require_signature: bool,
}

/// The log of accepted proofs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Receipts {
    /// The log's name in checkpoints and receipts, such as a host name and a path. It becomes part
    /// of the log key when the key is created, and cannot be changed later. Default: a random name.
    pub origin: Option<String>,
    /// The file of the key that signs checkpoints; the same on every coordinator. Default:
    /// `log.key` in the data folder.
    pub key_file: Option<PathBuf>,
}

/// Why a configuration cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ConfigError {
    /// The file cannot be read.
    #[error("configuration file {path} cannot be read")]
    Read {
        /// The file.
        path: PathBuf,
        /// Why.
        #[source]
        source: std::io::Error,
    },
    /// The file is not a valid configuration.
    #[error("configuration file {path}: {reason}")]
    Parse {
        /// The file.
        path: PathBuf,
        /// Where and why.
        reason: Box<toml::de::Error>,
    },
    /// A value is outside its bounds.
    #[error("{key} is {value}, but must be {bounds}")]
    OutOfBounds {
        /// The key, with its section.
        key: &'static str,
        /// The configured value.
        value: u64,
        /// The allowed range.
        bounds: &'static str,
    },
    /// A cluster setting conflicts with another setting.
    #[error("{key} is {value}, {reason}")]
    Cluster {
        /// The key, with its section.
        key: &'static str,
        /// The configured value.
        value: String,
        /// What is wrong, and how to fix it.
        reason: String,
    },
    /// The setting of an external service is invalid.
    #[error("{key}: {reason}")]
    Service {
        /// The key, with its section.
        key: &'static str,
        /// What is wrong.
        reason: String,
    },
    /// An entry of `plugins.trusted_signers` is not a public key.
    #[error(
        "plugins.trusted_signers: `{value}` is not an Ed25519 public key: give 64 hex digits, as \
         `aureole plugin key show FILE` prints"
    )]
    Signer {
        /// The entry.
        value: String,
    },
    /// A gateway's bootstrap key is missing, invalid or given twice.
    #[error(
        "access.bootstrap_key {found}: make a key with `aureole admin bootstrap-key`, keep it, and \
         give each gateway its hash, in access.bootstrap_key or the file that \
         access.bootstrap_key_file names"
    )]
    BootstrapKey {
        /// What is wrong with it.
        found: &'static str,
    },
    /// No component could ever be accepted.
    #[error(
        "plugins.require_signature is true and plugins.trusted_signers is empty: name at least \
         one public key"
    )]
    NoSigners,
}

// === impl Config ===

impl Default for Config {
    fn default() -> Self {
        Self {
            roles: NodeRole::ALL.into_iter().collect(),
            data_dir: PathBuf::from(".aureole"),
            params_dir: None,
            ceremony_dir: None,
            unsafe_setup: false,
            cluster: Cluster::default(),
            tls: Tls::default(),
            depot: Depot::default(),
            archive: Archive::default(),
            cache: Cache::default(),
            http: Http::default(),
            access: Access::default(),
            worker: Worker::default(),
            limits: Limits::default(),
            plugins: Plugins::default(),
            receipts: Receipts::default(),
            webhooks: Webhooks::default(),
            midnight: Midnight::default(),
            metrics: Metrics::default(),
            traces: Traces::default(),
            log: Log::default(),
        }
    }
}

impl Default for Worker {
    fn default() -> Self {
        Self {
            name: None,
            slots: 0,
            threads: 0,
            prover: ProverKind::default(),
            gpus: Gpus::default(),
            gpu_k_min: Gpus::K_MIN,
            table_bytes: aureole_worker::ProversConfig::TABLE_BYTES_OF_WORKER,
            memory_bytes: 0,
            // A key of the k = 14 planning shape takes about 60 MB: some thirty circuits stay warm.
            key_cache_bytes: 2 << 30,
            // Holds the key of a circuit with 20 million cells.
            key_files_bytes: 4 << 30,
            lease_ms: 10_000,
            losses_max: aureole_ledger::limits::LOSSES_DEFAULT,
            drain_ms: 20_000,
        }
    }
}

impl Config {
    /// Reads and validates a configuration file. Missing keys get their defaults.
    ///
    /// # Errors
    /// A file that cannot be read or parsed, an unknown key, or a value outside its bounds.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        Self::read(path)?.validate()
    }

    /// Reads a configuration file without validating it. The caller applies flags, then validates.
    ///
    /// # Errors
    /// A file that cannot be read or parsed, or an unknown key.
    pub fn read(path: &Path) -> Result<Self, ConfigError> {
        let text = aureole_text::read(path).map_err(|source| ConfigError::Read {
            path: path.to_owned(),
            source,
        })?;
        toml::from_str(&text).map_err(|reason| ConfigError::Parse {
            path: path.to_owned(),
            reason: reason.into(),
        })
    }

    /// Checks every value against its bounds.
    ///
    /// # Errors
    /// [`ConfigError::OutOfBounds`] names the key, its value and the bounds.
    pub fn validate(self) -> Result<Self, ConfigError> {
        let within = |key, value: u64, range: std::ops::RangeInclusive<u64>, bounds| {
            if range.contains(&value) {
                Ok(())
            } else {
                Err(ConfigError::OutOfBounds { key, value, bounds })
            }
        };
        if self.roles.is_empty() {
            return Err(ConfigError::Cluster {
                key: "roles",
                value: "empty".to_owned(),
                reason: "but a process needs at least one of: coordinator, gateway, worker"
                    .to_owned(),
            });
        }
        self.cluster.validate(&self.roles, &self.tls)?;
        if let Some(reserve) = self.depot.reserve_bytes {
            let bounds =
                "16777216 (16 MiB) or more: a coordinator stops if it cannot write its log";
            within(
                "depot.reserve_bytes",
                reserve,
                RESERVE_BYTES_MIN..=u64::MAX,
                bounds,
            )?;
        }
        self.archive.validate()?;
        self.cache.validate()?;
        let idle = self.http.idle_ms;
        within("http.idle_ms", idle, 1_000..=3_600_000, "1000 to 3600000")?;
        let slots = 0..=SLOTS_MAX.into();
        within("worker.slots", self.worker.slots.into(), slots, "0 to 256")?;
        within(
            "worker.threads",
            self.worker.threads.into(),
            0..=256,
            "0 to 256",
        )?;
        within(
            "worker.lease_ms",
            self.worker.lease_ms,
            1_000..=600_000,
            "1000 to 600000",
        )?;
        within(
            "worker.drain_ms",
            self.worker.drain_ms,
            0..=86_400_000,
            "0 to 86400000",
        )?;
        let drain = self.midnight.drain_ms;
        within("midnight.drain_ms", drain, 0..=3_600_000, "0 to 3600000")?;
        let losses = self.worker.losses_max.into();
        within("worker.losses_max", losses, 1..=100, "1 to 100")?;
        within(
            "limits.k_max",
            self.limits.k_max.into(),
            4..=K_MAX.into(),
            "4 to 24",
        )?;
        let plugin = self.limits.plugin_cpu_ms;
        within(
            "limits.plugin_cpu_ms",
            plugin,
            100..=600_000,
            "100 to 600000",
        )?;
        let hang = self.limits.hang_ms;
        within("limits.hang_ms", hang, 1_000..=600_000, "1000 to 600000")?;
        let waits = 1..=7 * 24 * 60 * 60 * 1_000;
        let bounds = "1 to 604800000 (a week)";
        let webhooks = &self.webhooks;
        within(
            "webhooks.wait_first_ms",
            webhooks.wait_first_ms,
            waits.clone(),
            bounds,
        )?;
        within(
            "webhooks.wait_max_ms",
            webhooks.wait_max_ms,
            waits.clone(),
            bounds,
        )?;
        within("webhooks.give_up_ms", webhooks.give_up_ms, waits, bounds)?;
        let per_mille = self.traces.per_mille.into();
        within("traces.per_mille", per_mille, 0..=1000, "0 to 1000")?;
        self.traces.validate()?;
        origins::validate("http.origins", &self.http.origins)?;
        midnight::validate(&self)?;
        self.plugins.signers()?;
        Ok(self)
    }

    /// Whether the process has a role.
    #[must_use]
    pub fn is(&self, role: NodeRole) -> bool {
        self.roles.contains(&role)
    }

    /// The names of the process's roles, separated by commas.
    pub fn role_names(&self) -> String {
        let names: Vec<&str> = self.roles.iter().map(|role| role.name()).collect();
        names.join(",")
    }
}

#[cfg(test)]
mod tests {
    //! The files in `configs/` match the defaults, and each error names its key.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::{Cluster, Config, ConfigError, Founding, NodeRole};
    use std::path::Path;

    fn parse(text: &str) -> Result<Config, ConfigError> {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("node.toml");
        std::fs::write(&file, text).unwrap();
        Config::load(&file)
    }

    fn documented(name: &str) -> (Config, String) {
        let file = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../../../configs")
            .join(name);
        let text = std::fs::read_to_string(file).unwrap();
        // Not validated: some required cluster keys have no default.
        (toml::from_str(&text).unwrap(), text)
    }

    /// A configuration with every optional key set.
    fn everything() -> Config {
        let mut config = Config::default();
        let path = || Some(std::path::PathBuf::from("x"));
        config.params_dir = path();
        config.ceremony_dir = path();
        config.cluster.id = Some(1);
        config.cluster.members.insert("1".to_owned(), String::new());
        config.cluster.advertise = Some(String::new());
        config.cluster.listen = Some(config.http.listen);
        config.cluster.secret_file = path();
        config.cluster.snapshot_entries = Some(std::num::NonZeroU32::MIN);
        config.cluster.heartbeat_ms = Some(200);
        config.tls.dir = path();
        (config.http.certificate_file, config.http.key_file) = (path(), path());
        let depot = "reserve_bytes = 1\n[s3]\nurl = 'x'\nendpoint = 'x'\nregion = 'x'\n\
                     access_key_id = 'x'\naccess_key_id_file = 'x'\nsecret_key_file = 'x'";
        config.depot = toml::from_str(depot).unwrap();
        config.worker.name = Some(String::new());
        let services = "[archive]\nurl = \"x\"\npassword_file = \"x\"\nkeep = \"1d\"\n\
                        keep_states = { failed = \"1d\" }\nkeep_tenants = { acme = \"1d\" }\n\
                        [cache]\nurl = \"x\"\npassword_file = \"x\"\n";
        let services: Config = toml::from_str(services).unwrap();
        (config.archive, config.cache) = (services.archive, services.cache);
        config.access.bootstrap_key = Some(String::new());
        config.access.bootstrap_key_file = path();
        config.webhooks.authorities = path();
        config.metrics.listen = Some(config.http.listen);
        config.traces.endpoint = Some(String::new());
        config
    }

    #[test]
    fn the_documented_files_hold_the_defaults() {
        assert_eq!(documented("dev.toml").0, Config::default());
        for role in NodeRole::ALL {
            let (config, _) = documented(&format!("{}.toml", role.name()));
            let roles = [role].into_iter().collect();
            let founding = match role {
                NodeRole::Coordinator => Founding::Founders,
                NodeRole::Gateway | NodeRole::Worker => Founding::Alone,
            };
            let cluster = Cluster {
                founding,
                ..Cluster::default()
            };
            assert_eq!(
                config,
                Config {
                    roles,
                    cluster,
                    ..Config::default()
                },
                "{}",
                role.name()
            );
        }
    }

    #[test]
    fn every_key_is_documented() {
        let texts: String = ["dev", "coordinator", "gateway", "worker"]
            .map(|name| documented(&format!("{name}.toml")).1)
            .concat();
        let keys = toml::to_string(&everything()).unwrap();
        let keys = keys.lines().filter_map(|line| line.split_once(" = "));
        for key in keys.map(|(key, _)| key).chain(["members"]) {
            assert!(texts.contains(key), "no file of configs/ documents {key}");
        }
    }

    #[test]
    fn an_unknown_key_is_refused_by_name() {
        let error = parse("[http]\nlistn = \"127.0.0.1:1\"\n").unwrap_err();
        assert!(error.to_string().contains("listn"), "{error}");
    }

    #[test]
    fn a_value_outside_its_bounds_is_refused_with_the_bounds() {
        let error = parse("[limits]\nk_max = 33\n").unwrap_err();
        assert_eq!(error.to_string(), "limits.k_max is 33, but must be 4 to 24");
    }

    #[test]
    fn a_reserve_that_leaves_no_room_for_the_log_is_refused() {
        let error = parse("[depot]\nreserve_bytes = 1024\n").unwrap_err();
        assert!(
            error.to_string().contains("depot.reserve_bytes is 1024"),
            "{error}"
        );
        parse("[depot]\nreserve_bytes = 16777216\n").unwrap();
    }

    #[test]
    fn a_file_in_utf16_is_read_and_one_in_a_code_page_is_refused_by_name() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("node.toml");
        let units = "\u{feff}data_dir = 'données'\r\n".encode_utf16();
        std::fs::write(&file, Vec::from_iter(units.flat_map(u16::to_le_bytes))).unwrap();
        assert_eq!(Config::read(&file).unwrap().data_dir, Path::new("données"));

        std::fs::write(&file, b"data_dir = 'donn\xe9es'").unwrap();
        let error = Config::read(&file).unwrap_err();
        assert!(error.to_string().contains("node.toml"), "{error}");
        let cause = std::error::Error::source(&error).unwrap().to_string();
        assert!(cause.ends_with("save the file as UTF-8"), "{cause}");
    }

    #[test]
    fn a_syntax_error_has_its_line_and_no_cause_that_repeats_it() {
        let error = parse("\n[http\n").unwrap_err();
        assert!(error.to_string().contains("line 2"), "{error}");
        assert!(std::error::Error::source(&error).is_none());
    }

    #[test]
    fn webhook_networks_ports_and_delays_are_validated() {
        let file =
            "[webhooks]\nenabled = true\nallow = [\"10.0.0.0/8\", \"fd00::/8\"]\nports = [9000]\n";
        let config = parse(file).unwrap();
        assert_eq!(
            (config.webhooks.allow.len(), &config.webhooks.ports[..]),
            (2, &[9000][..])
        );
        let error = parse("[webhooks]\nallow = [\"10.0.0.0/33\"]\n").unwrap_err();
        assert!(matches!(error, ConfigError::Parse { .. }), "{error:?}");
        for key in ["wait_first_ms", "wait_max_ms", "give_up_ms"] {
            let error = parse(&format!("[webhooks]\n{key} = 0\n")).unwrap_err();
            let named = format!("webhooks.{key} is 0");
            assert!(error.to_string().starts_with(&named), "{error}");
        }
    }

    #[test]
    fn an_invalid_signer_is_refused_and_quoted() {
        let error = parse("[plugins]\ntrusted_signers = [\"0102\"]\n").unwrap_err();
        assert!(matches!(error, ConfigError::Signer { .. }), "{error:?}");
        assert!(error.to_string().contains("`0102`"), "{error}");
    }

    #[test]
    fn a_node_that_could_accept_no_plugin_is_refused() {
        let error = parse("[plugins]\nrequire_signature = true\n").unwrap_err();
        assert!(matches!(error, ConfigError::NoSigners), "{error:?}");
    }

    #[test]
    fn a_missing_file_is_named() {
        let error = Config::load(Path::new("/nowhere/node.toml")).unwrap_err();
        assert!(error.to_string().contains("/nowhere/node.toml"), "{error}");
    }
}
