//! `aureole cluster init`: creates the certificate authority and one folder for each process. A
//! folder holds the certificate, the shared secrets and a configuration for `aureole serve`.

use std::fs::File;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use aureole_gateway::ApiKey;

use crate::first_key::KEY_FILE;
use crate::log_key::{self, LogKeyError};
use crate::private;
use aureole_authority::{
    Authority, AuthorityError, FileError, Identity, Role, write_private, write_public,
};
use aureole_config::{Config, ConfigError, Founding, NodeRole};

/// The file with the hash of the administrator's first key, which every gateway needs.
const HASH_FILE: &str = "admin.hash";

/// The file of a process's configuration.
const CONFIG_FILE: &str = "node.toml";

/// The layout of a new cluster.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// The coordinators' internal addresses, `host:port`; the first one is member 1.
    pub coordinators: Vec<String>,
    /// Where each coordinator serves the REST API. A coordinator without an entry does not serve
    /// it.
    pub http: Vec<SocketAddr>,
    /// Whether they serve it with TLS, and get certificates for that.
    pub https: bool,
    /// How many workers get a certificate, named `worker-1` and so on.
    pub workers: u32,
    /// Whether the coordinators sign certificates for join tokens, with copies of the authority's key.
    pub enrol: bool,
    /// The name of the log of proofs. Default: a random name.
    pub origin: Option<String>,
    /// A shared folder of proving parameters, for processes on one machine.
    pub params_dir: Option<PathBuf>,
}

/// The identity and the files of a new cluster.
#[derive(Clone, Debug)]
pub struct NewCluster {
    /// The cluster's id.
    pub cluster: String,
    /// The key that verifies the checkpoints of its log, to be published.
    pub log_key: String,
    /// The configuration of each coordinator.
    pub coordinators: Vec<PathBuf>,
    /// The configuration of each worker.
    pub workers: Vec<PathBuf>,
    /// The folder of the administrator's certificate and first key.
    pub admin: PathBuf,
}

/// Why a cluster could not be created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum InitError {
    /// The folder already holds a file of a cluster.
    #[error("{} already exists, and a new cluster would overwrite it: give a new folder", path.display())]
    Taken {
        /// The file.
        path: PathBuf,
    },
    /// A folder cannot be made.
    #[error("the folder {} cannot be made", path.display())]
    Folder {
        /// The folder.
        path: PathBuf,
        /// The system's error.
        #[source]
        source: std::io::Error,
    },
    /// The number of coordinators is not 1, 3, 5 or 7.
    #[error(
        "a cluster cannot have {count} coordinators: give 1, 3, 5 or 7; an even number tolerates no more failures than one fewer"
    )]
    Count {
        /// The number of coordinators in the plan.
        count: usize,
    },
    /// The key of the log cannot be made.
    #[error(transparent)]
    LogKey(#[from] LogKeyError),
    /// A file cannot be written.
    #[error(transparent)]
    File(#[from] FileError),
    /// A certificate cannot be made.
    #[error(transparent)]
    Authority(#[from] AuthorityError),
    /// The plan results in an invalid configuration.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// A configuration cannot be written as text.
    #[error("cannot serialize a configuration as TOML")]
    Text(#[from] toml::ser::Error),
    /// The operating system gave no randomness.
    #[error("the operating system gave no randomness for the cluster's secret")]
    Randomness(#[from] getrandom::Error),
}

/// Creates a cluster in a folder that does not hold one yet.
///
/// # Errors
/// [`InitError`]. An invalid plan writes nothing, so it can be corrected and run in the same
/// folder. After a failed write, the files written before it remain.
pub fn init_cluster(folder: &Path, plan: &Plan) -> Result<NewCluster, InitError> {
    let count = plan.coordinators.len();
    if count.is_multiple_of(2) || count > 7 {
        return Err(InitError::Count { count });
    }
    let folder = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
    let log_key = log_key::fresh(plan.origin.as_deref())?;
    let coordinators = (0..count).map(|index| coordinator(&folder, plan, index));
    let coordinators = coordinators.collect::<Result<Vec<_>, _>>()?;
    let workers = (1..=plan.workers).map(|number| worker(&folder, plan, number));
    let workers = workers.collect::<Result<Vec<_>, _>>()?;
    let hosts = (0..count).map(|index| Authority::api_names(&api_hosts(plan, index)));
    let hosts = hosts.collect::<Result<Vec<_>, _>>()?;
    let admin = folder.join("admin");
    let _lock = lock(&folder);
    check_unused(&folder, &admin, coordinators.iter().chain(&workers))?;
    let data = coordinators.iter().chain(&workers);
    let data = data.map(|config| (&config.data_dir, private::NODE));
    for (path, own) in data.chain([(&admin, private::KEYS), (&folder, private::KEYS)]) {
        private::folder(path, own).map_err(|source| InitError::Folder {
            path: path.clone(),
            source,
        })?;
    }
    let authority = Authority::new()?;
    authority.store(&folder)?;
    authority.issue(Role::Admin, "admin")?.store(&admin)?;
    let first = ApiKey::fresh()?;
    write_private(&admin.join(KEY_FILE), first.text().as_bytes())?;
    write_public(&admin.join(HASH_FILE), first.hash().to_string().as_bytes())?;
    let mut secret = zeroize::Zeroizing::new([0; 32]);
    getrandom::fill(secret.as_mut())?;
    let mut created = NewCluster {
        cluster: authority.cluster().to_owned(),
        log_key: log_key.verifier().to_string(),
        coordinators: Vec::new(),
        workers: Vec::new(),
        admin,
    };
    for ((number, mut config), hosts) in (1..).zip(coordinators).zip(hosts) {
        if config.is(NodeRole::Gateway) {
            config.access.bootstrap_key = Some(first.hash().to_string());
        }
        write_private(&config.secret_file(), secret.as_slice())?;
        write_private(&config.log_key_file(), log_key.to_text().as_bytes())?;
        let name = format!("coordinator-{number}");
        authority
            .issue(Role::Coordinator, &name)?
            .store(&config.tls_dir())?;
        if config.http.tls {
            authority.issue_api(&hosts, &config.tls_dir())?;
        }
        if plan.enrol {
            authority.store(&config.tls_dir())?;
        }
        created.coordinators.push(write(&config)?);
    }
    for (number, config) in (1..).zip(workers) {
        authority
            .issue(Role::Worker, &format!("worker-{number}"))?
            .store(&config.tls_dir())?;
        created.workers.push(write(&config)?);
    }
    authority.update_browser_file(&folder, None)?;
    Ok(created)
}

/// Makes a second run in the same folder wait, so that it finds the first one's files. Without a folder the writes
/// report the cause, and some file systems have no locks.
fn lock(folder: &Path) -> Option<File> {
    std::fs::create_dir_all(folder).ok()?;
    File::open(folder).ok().filter(|it| it.lock().is_ok())
}

/// Refuses if a file of the new cluster exists. Any of them may be the only copy, and `ca.key` is often in a safe.
fn check_unused<'a>(
    folder: &Path,
    admin: &Path,
    processes: impl Iterator<Item = &'a Config>,
) -> Result<(), InitError> {
    let mut files = Vec::from(Authority::files(folder));
    files.extend(Identity::files(admin));
    files.extend([KEY_FILE, HASH_FILE].map(|name| admin.join(name)));
    files.push(Authority::browser_file(folder));
    for config in processes {
        files.extend([config.secret_file(), config.log_key_file()]);
        files.extend([config.data_dir.join(CONFIG_FILE), config.raft_dir()]);
        files.extend(Identity::files(&config.tls_dir()));
        files.extend(Authority::files(&config.tls_dir()));
        files.extend(config.api_files());
    }
    // A link counts even if its target is missing, as when the safe is not mounted.
    let taken = files.into_iter().find(|it| it.symlink_metadata().is_ok());
    taken.map_or(Ok(()), |path| Err(InitError::Taken { path }))
}

/// The hosts under which clients reach a coordinator's API with TLS: that of its internal address, and the one
/// that it listens on.
fn api_hosts(plan: &Plan, index: usize) -> Vec<String> {
    let Some(listen) = plan.http.get(index).filter(|_| plan.https) else {
        return Vec::new();
    };
    let internal = plan
        .coordinators
        .get(index)
        .and_then(|it| it.rsplit_once(':'));
    let listen = Some(listen.ip()).filter(|ip| !ip.is_unspecified());
    let internal = internal.map(|(host, _)| host.to_owned());
    internal
        .into_iter()
        .chain(listen.map(|ip| ip.to_string()))
        .collect()
}

fn worker(folder: &Path, plan: &Plan, number: u32) -> Result<Config, ConfigError> {
    let name = format!("worker-{number}");
    let mut config = Config {
        roles: [NodeRole::Worker].into(),
        data_dir: folder.join(&name),
        params_dir: plan.params_dir.clone(),
        ..Config::default()
    };
    config.cluster.coordinators.clone_from(&plan.coordinators);
    config.worker.name = Some(name);
    config.validate()
}

fn coordinator(folder: &Path, plan: &Plan, index: usize) -> Result<Config, ConfigError> {
    let id = index as u64 + 1;
    let mut config = Config {
        roles: [NodeRole::Coordinator].into(),
        data_dir: folder.join(format!("coordinator-{id}")),
        params_dir: plan.params_dir.clone(),
        ..Config::default()
    };
    if let Some(listen) = plan.http.get(index) {
        config.roles.insert(NodeRole::Gateway);
        config.http.listen = *listen;
        config.http.tls = plan.https;
    }
    config.tls.enrol = plan.enrol;
    config.cluster.id = Some(id);
    config.cluster.founding = Founding::Founders;
    let members = (1..)
        .map(|id: u64| id.to_string())
        .zip(plan.coordinators.iter().cloned());
    config.cluster.members = members.collect();
    if let Some(address) = plan.coordinators.get(index)
        && address.parse::<SocketAddr>().is_err()
        && let Some((_, port)) = address.rsplit_once(':')
    {
        // A host name may resolve to any interface of its machine, so listen on all.
        config.cluster.listen = format!("[::]:{port}").parse().ok();
    }
    config.validate()
}

/// Writes a configuration into its own data folder.
fn write(config: &Config) -> Result<PathBuf, InitError> {
    let path = config.data_dir.join(CONFIG_FILE);
    let text = toml::to_string(config)?;
    write_public(&path, text.as_bytes())?;
    Ok(path)
}

#[cfg(test)]
mod tests {
    //! `aureole serve` accepts the created files, and invalid plans are refused.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use std::path::{Path, PathBuf};

    use super::{InitError, Plan, init_cluster};
    use aureole_authority::{ApiCertificate, Authority, Identity, Role};
    use aureole_config::Config;

    fn plan(coordinators: &[&str]) -> Plan {
        Plan {
            coordinators: coordinators
                .iter()
                .map(|&address| address.to_owned())
                .collect(),
            workers: 1,
            ..Plan::default()
        }
    }

    #[test]
    fn every_process_has_a_configuration_and_a_certificate_that_it_can_start_with() {
        let folder = tempfile::tempdir().unwrap();
        let plan = plan(&["10.0.0.1:7400", "two.example:7400", "10.0.0.3:7400"]);
        let created = init_cluster(folder.path(), &plan).unwrap();
        let (mut secrets, mut log_keys) = (Vec::new(), Vec::new());
        for file in &created.coordinators {
            let config = Config::load(file).unwrap();
            assert!(config.cluster.listens().unwrap().is_some());
            let identity = Identity::load(&config.tls_dir(), Role::Coordinator).unwrap();
            assert_eq!(identity.name().cluster, created.cluster);
            secrets.push(std::fs::read(config.secret_file()).unwrap());
            log_keys.push(std::fs::read(config.log_key_file()).unwrap());
        }
        let named = Config::load(&created.coordinators[1]).unwrap();
        assert_eq!(named.cluster.listen, "[::]:7400".parse().ok());
        secrets.dedup();
        log_keys.dedup();
        assert_eq!(log_keys.len(), 1);
        assert_eq!((created.coordinators.len(), secrets.len()), (3, 1));
        let worker = Config::load(&created.workers[0]).unwrap();
        assert_eq!(worker.cluster.coordinators, plan.coordinators);
        Identity::load(&worker.tls_dir(), Role::Worker).unwrap();
        Identity::load(&created.admin, Role::Admin).unwrap();
    }

    #[test]
    fn an_apis_certificate_has_its_coordinators_name_and_address_and_loopback() {
        let folder = tempfile::tempdir().unwrap();
        let plan = Plan {
            http: vec!["10.0.0.1:8080".parse().unwrap()],
            https: true,
            ..plan(&["one.example:7400"])
        };
        let created = init_cluster(folder.path(), &plan).unwrap();
        let config = Config::load(&created.coordinators[0]).unwrap();
        let certificate = ApiCertificate::open(config.api_files())
            .unwrap()
            .certificate();
        let hosts = ["one.example", "10.0.0.1", "localhost", "127.0.0.1", "::1"];
        assert_eq!(certificate.hosts(), hosts);
        assert!(config.http.has_tls() && certificate.name().is_none());
    }

    #[test]
    fn coordinators_get_the_authoritys_key_only_where_they_are_to_sign() {
        let folder = tempfile::tempdir().unwrap();
        for enrol in [false, true] {
            let plan = Plan {
                enrol,
                ..plan(&["10.0.0.1:7400"])
            };
            let created = init_cluster(&folder.path().join(enrol.to_string()), &plan).unwrap();
            let config = Config::load(&created.coordinators[0]).unwrap();
            assert_eq!(config.tls.enrol, enrol);
            assert_eq!(Authority::load(&config.tls_dir()).is_ok(), enrol);
            assert_eq!(config.tls_dir().join("ca.key").exists(), enrol);
        }
    }

    #[test]
    fn a_folder_with_a_cluster_and_a_group_without_a_majority_are_refused() {
        let folder = tempfile::tempdir().unwrap();
        for even in [&[][..], &["10.0.0.1:1", "10.0.0.2:1"]] {
            let refused = init_cluster(folder.path(), &plan(even)).unwrap_err();
            assert!(matches!(refused, InitError::Count { .. }), "{refused:?}");
        }
        init_cluster(folder.path(), &plan(&["10.0.0.1:1"])).unwrap();
        let again = init_cluster(folder.path(), &plan(&["10.0.0.1:1"])).unwrap_err();
        assert!(matches!(again, InitError::Taken { .. }), "{again:?}");
    }

    /// All files below a folder.
    fn files(folder: &Path) -> Vec<PathBuf> {
        let paths = std::fs::read_dir(folder)
            .unwrap()
            .map(|it| it.unwrap().path());
        let below = |path: PathBuf| {
            if path.is_dir() {
                files(&path)
            } else {
                vec![path]
            }
        };
        paths.flat_map(below).collect()
    }

    #[test]
    fn any_one_file_that_is_left_of_a_cluster_stops_a_new_one_before_it_writes() {
        let plan = Plan {
            http: vec!["10.0.0.1:8080".parse().unwrap()],
            https: true,
            enrol: true,
            ..plan(&["10.0.0.1:7400"])
        };
        let model = tempfile::tempdir().unwrap();
        init_cluster(model.path(), &plan).unwrap();
        // A `.gitignore` only gets more lines.
        let written = files(model.path()).into_iter();
        for file in written.filter(|it| !it.ends_with(".gitignore")) {
            let folder = tempfile::tempdir().unwrap();
            let left = folder.path().join(file.strip_prefix(&model).unwrap());
            std::fs::create_dir_all(left.parent().unwrap()).unwrap();
            std::fs::write(&left, "the only copy").unwrap();
            let refused = init_cluster(folder.path(), &plan);
            assert!(
                matches!(&refused, Err(InitError::Taken { path }) if *path == left),
                "{left:?}"
            );
            assert_eq!(std::fs::read_to_string(&left).unwrap(), "the only copy");
            assert_eq!(files(folder.path()), [left]);
        }
    }

    #[test]
    fn a_mistake_in_the_plan_leaves_the_folder_to_the_next_try() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().join("cluster");
        let good = plan(&["10.0.0.1:7400"]);
        let bad = init_cluster(&folder, &plan(&["10.0.0.1"])).unwrap_err();
        assert!(bad.to_string().contains("HOST:PORT"), "{bad}");
        let unnamed = Plan {
            origin: Some("a name with spaces".to_owned()),
            ..good.clone()
        };
        let bad = init_cluster(&folder, &unnamed).unwrap_err();
        assert!(matches!(bad, InitError::LogKey(_)), "{bad:?}");
        assert!(!folder.exists(), "something was written");
        init_cluster(&folder, &good).unwrap();
    }
}
