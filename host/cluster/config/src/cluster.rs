//! Cluster configuration: the roles of the process, the members and TLS.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::ConfigError;
use aureole_authority::is_loopback;

/// Most members of a group. Each one adds a disk that commands are written to. Seven survive the
/// loss of three.
const MEMBERS_MAX: usize = 7;

/// The range of `cluster.heartbeat_ms`. A shorter heartbeat leaves a busy machine too little time for
/// an answer. With a longer one, a read could outlast a gateway's timeout.
const HEARTBEAT_MS: std::ops::RangeInclusive<u64> = 200..=1000;

/// What a process does; roles combine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeRole {
    /// A member of the Raft group, which stores the ledger and the blobs.
    Coordinator,
    /// Serves the REST API and relays to the leader.
    Gateway,
    /// Proves.
    Worker,
}

/// Cluster membership and addresses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Cluster {
    /// This coordinator's id, 1 or higher. It must differ from every other member's, including a
    /// member that lost its disk and has not been removed.
    pub id: Option<u64>,
    /// What this coordinator does when it starts without data.
    pub founding: Founding,
    /// The founding coordinators' addresses by their ids, the same on each.
    pub members: BTreeMap<String, String>,
    /// Where the other processes reach this coordinator, `host:port`. Default: the entry for `id`
    /// in `members`.
    pub advertise: Option<String>,
    /// Where this coordinator listens for them. Default: the advertised address.
    pub listen: Option<SocketAddr>,
    /// Coordinators that a gateway or worker asks for the leader. One reachable address is enough.
    pub coordinators: Vec<String>,
    /// The file of 32 secret bytes that the coordinators share. Default: `secret` below the data
    /// directory.
    pub secret_file: Option<PathBuf>,
    /// Entries of the Raft log between two snapshots of the ledger. Default: 8000.
    pub snapshot_entries: Option<NonZeroU32>,
    /// Milliseconds between Raft's heartbeats. Its other timeouts are multiples of it. Default: 200.
    pub heartbeat_ms: Option<u64>,
    /// For a trial of a backup: the address to use in place of each member's. The process then
    /// connects to no other coordinator.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub routes: BTreeMap<String, String>,
}

/// How a new coordinator gets into a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Founding {
    /// It forms a group of one.
    #[default]
    Alone,
    /// It forms a group with the other `members`.
    Founders,
    /// It waits to be added by `aureole cluster add`.
    Join,
}

/// Certificates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tls {
    /// Whether the processes of the cluster authenticate each other. It can be turned off only if
    /// every address is on the loopback interface.
    pub enabled: bool,
    /// The folder of this process's certificate and key. Default: `tls` below the data directory.
    pub dir: Option<PathBuf>,
    /// Whether this coordinator renews certificates and signs them for join tokens. It then needs the authority's
    /// key, `ca.key`, in that folder. That key can impersonate any process of the cluster.
    pub enrol: bool,
}

// === impl NodeRole ===

impl NodeRole {
    /// Every role, in the order of starting.
    pub const ALL: [Self; 3] = [Self::Coordinator, Self::Gateway, Self::Worker];

    /// The word in configuration and on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Coordinator => "coordinator",
            Self::Gateway => "gateway",
            Self::Worker => "worker",
        }
    }
}

// === impl Cluster ===

impl Cluster {
    /// The founding members by id.
    ///
    /// # Errors
    /// [`ConfigError::Cluster`] for an invalid id.
    pub fn members(&self) -> Result<BTreeMap<u64, String>, ConfigError> {
        let read = |(id, address): (&String, &String)| match id.parse() {
            Ok(id) if id > 0 => Ok((id, address.clone())),
            _ => Err(refused(
                "cluster.members",
                id,
                "but a member's id is a whole number from 1: members = { 1 = \"host:port\", ... }",
            )),
        };
        self.members.iter().map(read).collect()
    }

    /// Where others reach this coordinator. `None` for a single coordinator without an address.
    ///
    /// # Errors
    /// [`ConfigError::Cluster`], as [`Cluster::members`].
    pub fn advertised(&self) -> Result<Option<String>, ConfigError> {
        if self.advertise.is_some() {
            return Ok(self.advertise.clone());
        }
        let members = self.members()?;
        Ok(self.id.and_then(|id| members.get(&id).cloned()))
    }

    /// Where this coordinator listens for others. `None` for a single coordinator without an
    /// address.
    ///
    /// # Errors
    /// [`ConfigError::Cluster`] if the advertised address is a host name and `listen` is not set.
    pub fn listens(&self) -> Result<Option<SocketAddr>, ConfigError> {
        if self.listen.is_some() {
            return Ok(self.listen);
        }
        let Some(address) = self.advertised()? else {
            return Ok(None);
        };
        address.parse().map(Some).map_err(|_| {
            refused(
                "cluster.advertise",
                &address,
                "which is a host name, not an IP address: set cluster.listen, such as \"[::]:7400\"",
            )
        })
    }

    /// Checks what a process with these roles needs.
    pub(super) fn validate(
        &self,
        roles: &BTreeSet<NodeRole>,
        tls: &Tls,
    ) -> Result<(), ConfigError> {
        // Addresses first: the later checks would mistake an address without a port for a host
        // name.
        self.validate_addresses(tls)?;
        if roles.contains(&NodeRole::Coordinator) {
            self.validate_coordinator()?;
        } else if self.coordinators.is_empty() {
            return Err(refused(
                "cluster.coordinators",
                "empty",
                "but a gateway or worker needs a coordinator's address: coordinators = [\"host:port\"]",
            ));
        }
        let coordinates = roles.contains(&NodeRole::Coordinator);
        if tls.enrol && !(coordinates && tls.enabled) {
            return Err(refused(
                "tls.enrol",
                "true",
                "but only a coordinator with tls.enabled signs certificates",
            ));
        }
        if !coordinates && tls.enabled && roles.len() > 1 {
            return Err(refused(
                "roles",
                "gateway and worker",
                "but a certificate has only one role: run two processes, or add the coordinator role",
            ));
        }
        Ok(())
    }

    fn validate_addresses(&self, tls: &Tls) -> Result<(), ConfigError> {
        let listen = self.listen.map(|address| address.to_string());
        let named = self
            .members
            .values()
            .map(|address| ("cluster.members", address));
        let advertised = self
            .advertise
            .iter()
            .map(|address| ("cluster.advertise", address));
        let asked = self
            .coordinators
            .iter()
            .map(|address| ("cluster.coordinators", address));
        let listened = listen.iter().map(|address| ("cluster.listen", address));
        let routed = self.routes.values().map(|to| ("cluster.routes", to));
        for (key, address) in named
            .chain(advertised)
            .chain(asked)
            .chain(listened)
            .chain(routed)
        {
            match is_loopback(address) {
                None => return Err(refused(key, address, "but an address must be HOST:PORT")),
                Some(false) if !tls.enabled => {
                    return Err(refused(
                        key,
                        address,
                        "which is not on the loopback interface, and tls.enabled is false: \
                         connections to other machines need TLS",
                    ));
                }
                Some(_) => {}
            }
        }
        Ok(())
    }

    fn validate_coordinator(&self) -> Result<(), ConfigError> {
        let members = self.members()?;
        if members.len() > MEMBERS_MAX {
            let found = format!("a list of {}", members.len());
            return Err(refused(
                "cluster.members",
                &found,
                "but a group has at most 7",
            ));
        }
        if let Some(ms) = self.heartbeat_ms.filter(|ms| !HEARTBEAT_MS.contains(ms)) {
            let reason = "but must be 200 to 1000";
            return Err(refused("cluster.heartbeat_ms", ms.to_string(), reason));
        }
        if self.founding == Founding::Alone {
            return Ok(());
        }
        let Some(id) = self.id.filter(|id| *id > 0) else {
            return Err(refused(
                "cluster.id",
                self.id
                    .map_or_else(|| "absent".to_owned(), |id| id.to_string()),
                "but a coordinator in a group needs a unique id, 1 or higher",
            ));
        };
        if self.founding == Founding::Founders && !members.contains_key(&id) {
            let ids: Vec<String> = members.keys().map(u64::to_string).collect();
            return Err(refused(
                "cluster.id",
                id.to_string(),
                &format!("but cluster.members lists only: {}", ids.join(", ")),
            ));
        }
        if self.advertised()?.is_none() {
            return Err(refused(
                "cluster.advertise",
                "absent",
                "but a coordinator in a group needs an address where the others can reach it",
            ));
        }
        self.listens().map(drop)
    }
}

impl Default for Tls {
    fn default() -> Self {
        Self {
            enabled: true,
            dir: None,
            enrol: false,
        }
    }
}

fn refused(key: &'static str, value: impl Into<String>, reason: &str) -> ConfigError {
    ConfigError::Cluster {
        key,
        value: value.into(),
        reason: reason.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    //! Every error in the cluster configuration names its key, its value and the fix.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use super::super::Config;

    fn refusal(text: &str) -> String {
        let config: Config = toml::from_str(text).unwrap();
        config.validate().unwrap_err().to_string()
    }

    #[test]
    fn a_heartbeat_outside_its_range_is_refused() {
        accepted("[cluster]\nheartbeat_ms = 1000");
        for ms in [0, 199, 1001] {
            let said = refusal(&format!("[cluster]\nheartbeat_ms = {ms}"));
            let is_clear = said.contains("cluster.heartbeat_ms") && said.contains("200 to 1000");
            assert!(is_clear, "{said}");
        }
    }

    fn accepted(text: &str) -> Config {
        let config: Config = toml::from_str(text).unwrap();
        config.validate().unwrap()
    }

    #[test]
    fn a_founder_needs_an_id_that_is_among_the_members() {
        let founders = "[cluster]\nfounding = \"founders\"\nmembers = { 1 = \"10.0.0.1:7400\" }\n";
        assert!(refusal(founders).contains("cluster.id is absent"));
        let other = refusal(&format!("{founders}id = 2\n"));
        assert!(
            other.contains("cluster.id is 2") && other.contains("only: 1"),
            "{other}"
        );
        let config = accepted(&format!("{founders}id = 1\n"));
        assert_eq!(
            config.cluster.advertised().unwrap().unwrap(),
            "10.0.0.1:7400"
        );
        assert_eq!(
            config.cluster.listens().unwrap(),
            "10.0.0.1:7400".parse().ok()
        );
    }

    #[test]
    fn a_member_without_a_number_and_a_group_that_is_too_large_are_refused() {
        let named = refusal("[cluster]\nmembers = { one = \"10.0.0.1:7400\" }\n");
        assert!(named.contains("cluster.members is one"), "{named}");
        let many: Vec<String> = (1..=8)
            .map(|id| format!("{id} = \"10.0.0.{id}:1\""))
            .collect();
        let many = refusal(&format!("[cluster]\nmembers = {{ {} }}\n", many.join(", ")));
        assert!(
            many.contains("list of 8") && many.contains("at most 7"),
            "{many}"
        );
    }

    #[test]
    fn a_joining_member_needs_advertise_and_listen_addresses() {
        let joins = "[cluster]\nid = 4\nfounding = \"join\"\n";
        assert!(refusal(joins).contains("cluster.advertise is absent"));
        let named = refusal(&format!("{joins}advertise = \"four.example:7400\"\n"));
        assert!(
            named.contains("four.example") && named.contains("cluster.listen"),
            "{named}"
        );
        accepted(&format!(
            "{joins}advertise = \"four.example:7400\"\nlisten = \"0.0.0.0:7400\"\n"
        ));
    }

    #[test]
    fn a_worker_or_gateway_must_know_a_coordinator() {
        for role in ["worker", "gateway"] {
            let alone = refusal(&format!("roles = [\"{role}\"]\n"));
            assert!(alone.contains("cluster.coordinators is empty"), "{alone}");
            accepted(&format!(
                "roles = [\"{role}\"]\n[cluster]\ncoordinators = [\"10.0.0.1:7400\"]\n"
            ));
        }
    }

    #[test]
    fn plain_connections_are_for_the_loopback_interface_only() {
        let plain = |address: &str| {
            format!(
                "roles = [\"worker\"]\n[tls]\nenabled = false\n[cluster]\ncoordinators = \
                 [\"{address}\"]\n"
            )
        };
        accepted(&plain("127.0.0.1:7400"));
        let abroad = refusal(&plain("10.0.0.1:7400"));
        assert!(
            abroad.contains("10.0.0.1:7400") && abroad.contains("tls.enabled"),
            "{abroad}"
        );
        let nowhere = refusal(&plain("10.0.0.1"));
        assert!(nowhere.contains("HOST:PORT"), "{nowhere}");
    }

    #[test]
    fn only_a_coordinator_with_certificates_signs() {
        let worker = "roles = [\"worker\"]\n[cluster]\ncoordinators = [\"10.0.0.1:1\"]\n";
        let signs = refusal(&format!("{worker}[tls]\nenrol = true\n"));
        assert!(signs.contains("tls.enrol is true"), "{signs}");
        assert!(refusal("[tls]\nenrol = true\nenabled = false\n").contains("tls.enrol"));
        accepted("[tls]\nenrol = true\n");
    }

    #[test]
    fn a_gateway_that_is_a_worker_and_no_coordinator_is_refused() {
        let both = "roles = [\"gateway\", \"worker\"]\n[cluster]\ncoordinators = \
                    [\"127.0.0.1:1\"]\n";
        assert!(refusal(both).contains("two processes"));
        accepted(&format!("{both}[tls]\nenabled = false\n"));
    }

    #[test]
    fn a_process_without_a_role_is_refused() {
        assert!(refusal("roles = []\n").contains("roles is empty"));
    }
}
