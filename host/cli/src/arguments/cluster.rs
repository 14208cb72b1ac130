//! The arguments of `aureole serve` and `aureole cluster`.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches, Subcommand, ValueEnum};

use super::Settings;
use crate::duration::duration;

/// Run one process of a cluster: a coordinator, a gateway, a worker, or several of them.
///
/// `aureole cluster init` writes a configuration for each process. SIGTERM and Ctrl-C stop it:
/// running proofs are finished or returned to the queue.
#[derive(Debug, Args)]
pub(crate) struct Serve {
    /// The process's roles, separated by commas
    #[arg(long, value_enum, value_delimiter = ',', env = "AUREOLE_ROLE")]
    pub(crate) role: Vec<Role>,
    /// Join a cluster with a token: the internal address of a coordinator that has `tls.enrol =
    /// true`
    #[arg(long, value_name = "HOST:PORT", requires = "token_file")]
    pub(crate) join: Option<String>,
    /// File with the token, from `aureole cluster token new`
    #[arg(long, value_name = "FILE", requires = "join")]
    pub(crate) token_file: Option<PathBuf>,
    /// Only check the keys and values of the configuration, and exit. Files and servers that it
    /// names are not tried
    #[arg(long)]
    pub(crate) check: bool,
    #[command(flatten)]
    pub(crate) settings: Settings,
}

/// A role of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Role {
    /// Stores the cluster's state and data.
    Coordinator,
    /// Serves the REST API.
    Gateway,
    /// Makes proofs.
    Worker,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Cluster {
    /// Create a new cluster: its certificate authority, and a certificate and a configuration for
    /// each process
    Init {
        /// Folder for these files. Keep its ca.key away from the machines of the cluster
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Internal addresses of the coordinators
        #[arg(
            long,
            value_name = "HOST:PORT,...",
            value_delimiter = ',',
            required = true
        )]
        coordinators: Vec<String>,
        /// Address of each coordinator's API on loopback, without TLS; without this or --https, coordinators serve none
        #[arg(long, value_name = "ADDRESS,...", value_delimiter = ',')]
        http: Vec<SocketAddr>,
        /// Address of each coordinator's API, with TLS. Clients then need AUREOLE_CA_FILE=DIR/admin/ca.pem
        #[arg(
            long,
            value_name = "ADDRESS,...",
            value_delimiter = ',',
            conflicts_with = "http"
        )]
        https: Vec<SocketAddr>,
        /// Let --http listen beyond loopback. Only for a network that encrypts, or behind a proxy that adds TLS
        #[arg(long, requires = "http")]
        allow_plain_http: bool,
        /// Workers to make certificates for
        #[arg(long, value_name = "N", default_value_t = 0)]
        workers: u32,
        /// Let the coordinators renew certificates, and sign them for join tokens. Each gets a copy of the
        /// authority's key, so an attacker who takes over a coordinator can join as any member
        #[arg(long)]
        enrol: bool,
        /// Name of the log of proofs, such as a host name and a path. It cannot be changed later
        /// [default: a random name]
        #[arg(long, value_name = "NAME")]
        origin: Option<String>,
    },
    /// Create a certificate for another process
    Certificate {
        /// Folder of `cluster init`
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// The process's role: coordinator, worker, gateway or admin
        #[arg(long)]
        role: String,
        /// The process's name
        #[arg(long)]
        name: String,
        /// Folder for the certificate and the key: the process's `tls.dir`
        #[arg(short = 'o', long = "out", value_name = "DIR")]
        out: PathBuf,
        /// Also make a certificate for its API (`http.tls`), valid for these hosts and for loopback [default:
        /// the hosts of the one that this cluster made for the folder before]
        #[arg(long, value_name = "HOST,...", value_delimiter = ',')]
        https: Vec<String>,
    },
    /// Create tokens with which workers and gateways join
    #[command(subcommand)]
    Token(JoinToken),
    /// List the certificates that the coordinators have seen, with their holders, and all revocations
    Certificates {
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Shut out every holder of a certificate or a join token, for good
    ///
    /// This covers the certificate's copies, its automatic renewals, and the certificates that it has replaced.
    /// Their running tasks go to other workers.
    Revoke {
        #[command(flatten)]
        target: Revocable,
        /// Revoke the id even if no coordinator has seen it, as after a restore
        #[arg(long, requires = "id")]
        unseen: bool,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Replace a stolen or old certificate authority while the cluster works
    ///
    /// Run `new`, `renew` and `drop` in this order. Each changes files below DIR, and lists them. Bring only those to
    /// their machines before the next step; the processes take them without a restart. The folders of revoked and removed processes
    /// are left out.
    #[command(subcommand)]
    Authority(AuthorityStep),
    /// Remove unused data from the disks of all coordinators
    Gc {
        /// Show what would be removed, and remove nothing
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Copy all blobs to the object store, and show the progress
    ///
    /// Every coordinator needs `depot.s3` in its configuration first. The cluster keeps working.
    /// After an interruption, run the command again.
    MoveBlobs {
        /// After a restore: remove unused blobs from the store again. Every other copy of the
        /// cluster that used the prefix must be gone for good, because its proofs are removed
        #[arg(long)]
        take_over: bool,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Show whether the connected archive has the cluster's history
    ///
    /// If it does not, finished tasks wait in the ledger, and no data is removed from the disks.
    Archive {
        /// Use this archive from now on. Everything that only the previous one has is lost,
        /// including proofs
        #[arg(long)]
        accept: bool,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Show the cluster's members, the leader, and which members are behind
    Status {
        /// Show this coordinator's own view, even if it is not the leader
        #[arg(long)]
        local: bool,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Add a running coordinator without data, or change the address of a member
    ///
    /// Waits up to two minutes for a coordinator that does not answer yet, and then until a majority of the voters
    /// has all data.
    Add {
        /// Its id
        id: u64,
        /// Its internal address
        address: String,
        /// Do not wait for data that only a lost disk has
        #[arg(long)]
        accept_loss: bool,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Remove a coordinator, running or not
    ///
    /// A majority of the remaining voters must answer. The command waits until a majority has every blob, every input's
    /// key and the whole history.
    Remove {
        /// Its id
        id: u64,
        /// Do not wait, and give up the proofs, inputs and history that no remaining member has
        #[arg(long)]
        accept_loss: bool,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
    /// Hand leadership to a coordinator
    TransferLeader {
        /// Its id
        id: u64,
        #[command(flatten)]
        access: CoordinatorAccess,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum AuthorityStep {
    /// Make a new authority, and let every folder trust both. Earlier join tokens stop working
    New(AuthorityFolder),
    /// Give every folder a new key and a certificate of the new authority
    Renew(AuthorityFolder),
    /// Let every folder trust only the new authority
    Drop(AuthorityFolder),
}

/// What each step of replacing the authority needs.
#[derive(Debug, Args)]
pub(crate) struct AuthorityFolder {
    /// Folder of `cluster init`
    #[arg(long, value_name = "DIR")]
    pub(crate) dir: PathBuf,
    /// Internal addresses of coordinators. They say which certificates are revoked, and whether a process still
    /// uses the old authority
    #[arg(
        long,
        value_name = "HOST:PORT,...",
        env = "AUREOLE_COORDINATOR",
        required_unless_present = "force"
    )]
    pub(crate) coordinator: Option<String>,
    /// Folder of the admin's certificate. Default: `admin` in the folder of `cluster init`
    #[arg(long, value_name = "DIR")]
    pub(crate) admin: Option<PathBuf>,
    /// Do not ask the coordinators. Only the revocations that the admin's last command saw are known, and `drop`
    /// shuts out processes that still use the old authority
    #[arg(long)]
    pub(crate) force: bool,
}

/// The ways to name what is revoked.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct Revocable {
    /// A certificate's id (crt_...) or `join-token:ID`, from `aureole cluster certificates`
    pub(crate) id: Option<String>,
    /// A certificate's file, node.pem
    #[arg(long, value_name = "FILE")]
    pub(crate) certificate: Option<PathBuf>,
    /// Every certificate with which a worker has joined under this name
    #[arg(long, value_name = "NAME")]
    pub(crate) worker: Option<String>,
    /// A join token's id, or the file with the token. Its certificates are revoked with it
    #[arg(long, value_name = "ID")]
    pub(crate) token: Option<String>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum JoinToken {
    /// Create a token. Every process that has it can get a certificate for that role until the
    /// token expires or is revoked
    New {
        /// Folder of `cluster init`
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Role that can join with the token: worker or gateway
        #[arg(long)]
        role: String,
        /// How long the token is valid, such as 30m, 24h or 7d; at most a month
        #[arg(long, value_name = "TIME", default_value = "24h", value_parser = duration)]
        ttl: Duration,
    },
}

/// How to reach a coordinator. The command line overrides the environment.
#[derive(Debug)]
pub(crate) enum CoordinatorAccess {
    /// On a coordinator's own machine, through its configuration file.
    Config(PathBuf),
    /// At an address: with the admin's certificate, or unencrypted on the loopback interface.
    Address {
        coordinator: String,
        admin: Option<PathBuf>,
    },
}

/// The flags that say how to reach a coordinator.
#[derive(Debug, Args)]
struct CoordinatorFlags {
    /// Internal address of any coordinator. Of several, separated by commas, the first that knows a leader
    /// is used
    #[arg(
        long,
        value_name = "HOST:PORT,...",
        env = "AUREOLE_COORDINATOR",
        required_unless_present = "config"
    )]
    coordinator: Option<String>,
    /// Folder of the admin's certificate, which `cluster init` created. Without it, connections are
    /// unencrypted and only possible on the loopback interface
    #[arg(long, value_name = "DIR", env = "AUREOLE_ADMIN")]
    admin: Option<PathBuf>,
    /// A coordinator's configuration file, on its own machine; replaces the two flags above
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

// === impl CoordinatorAccess ===

impl FromArgMatches for CoordinatorAccess {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let flags = CoordinatorFlags::from_arg_matches(matches)?;
        let Some(config) = flags.config else {
            return Ok(Self::Address {
                coordinator: flags.coordinator.unwrap_or_default(),
                admin: flags.admin,
            });
        };
        let typed = |flag: &&str| matches.value_source(flag) == Some(ValueSource::CommandLine);
        match ["coordinator", "admin"].iter().find(|flag| typed(flag)) {
            None => Ok(Self::Config(config)),
            Some(flag) => Err(clap::Error::raw(
                ErrorKind::ArgumentConflict,
                format!("--config already says how to reach the coordinator: leave --{flag} out\n"),
            )),
        }
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for CoordinatorAccess {
    fn augment_args(command: clap::Command) -> clap::Command {
        CoordinatorFlags::augment_args(command)
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        CoordinatorFlags::augment_args_for_update(command)
    }
}
