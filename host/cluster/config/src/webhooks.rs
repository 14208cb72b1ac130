//! Webhooks: whether events are sent, and where to.

use std::path::PathBuf;
use std::time::Duration;

use aureole_webhooks::{Rules, Schedule, limits};
use ipnet::IpNet;
use serde::{Deserialize, Serialize};

/// Webhook delivery. The leader sends the events, so all coordinators need the same settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Webhooks {
    /// Whether events are sent.
    pub enabled: bool,
    /// Non-public networks that webhooks may reach, such as `10.0.0.0/8`.
    pub allow: Vec<IpNet>,
    /// Whether plain HTTP is allowed to the networks in `allow`. Other addresses always need TLS.
    pub allow_http: bool,
    /// Ports that webhooks may connect to.
    pub ports: Vec<u16>,
    /// PEM file of certificate authorities to trust in addition to the public ones.
    pub authorities: Option<PathBuf>,
    /// Delay before the first retry, in milliseconds. Each further delay is four times as long.
    pub wait_first_ms: u64,
    /// Longest delay between retries, in milliseconds.
    pub wait_max_ms: u64,
    /// How long delivery of an event is retried, in milliseconds.
    pub give_up_ms: u64,
}

// === impl Webhooks ===

impl Default for Webhooks {
    fn default() -> Self {
        Self {
            enabled: false,
            allow: Vec::new(),
            allow_http: false,
            ports: limits::PORTS.to_vec(),
            authorities: None,
            wait_first_ms: 1_000,
            wait_max_ms: 60 * 60 * 1_000,
            give_up_ms: 3 * 24 * 60 * 60 * 1_000,
        }
    }
}

impl Webhooks {
    /// Which addresses and ports webhooks may reach.
    pub fn rules(&self) -> Rules {
        Rules {
            allow: self.allow.clone(),
            allow_http: self.allow_http,
            ports: self.ports.iter().copied().collect(),
        }
    }

    /// The retry schedule.
    pub const fn schedule(&self) -> Schedule {
        Schedule {
            first: Duration::from_millis(self.wait_first_ms),
            longest: Duration::from_millis(self.wait_max_ms),
            give_up: Duration::from_millis(self.give_up_ms),
        }
    }
}

#[cfg(test)]
mod tests {
    //! The defaults here match those of the webhooks crate.

    use super::{Rules, Schedule, Webhooks};

    #[test]
    fn the_defaults_match_the_webhooks_crate() {
        let defaults = Webhooks::default();
        assert_eq!(defaults.rules(), Rules::default());
        assert_eq!(defaults.schedule(), Schedule::default());
        assert!(!defaults.enabled);
    }
}
