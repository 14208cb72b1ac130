//! The gateway's settings: limits on sizes, counts and times. A node starts from `Default`.

use std::sync::Arc;
use std::time::Duration;

use aureole_telemetry::HttpMeters;
use ipnet::IpNet;
use tokio_rustls::rustls::ServerConfig;

use crate::{Midnight, limits};

/// A plugin's name and component.
type NamedComponent = (&'static str, &'static [u8]);

/// The gateway's limits and timeouts.
#[derive(Clone, Debug)]
pub struct Config {
    /// Bytes of an uploaded component.
    pub component_max: u64,
    /// Bytes of a JSON body.
    pub json_max: u64,
    /// Total bytes of the bodies being read or processed, over all requests. One tenant may use
    /// half.
    pub json_in_flight_max: u64,
    /// Concurrent connections; further ones get 503.
    pub connections_max: u32,
    /// Concurrent connections from one address or IPv6 /64 network; further ones get 503. Trusted
    /// proxies are exempt.
    pub connections_of_address_max: u32,
    /// Concurrent requests; further ones get 503.
    pub requests_max: u32,
    /// Concurrent requests of one tenant; further ones get 429.
    pub tenant_requests_max: u32,
    /// The TLS settings of the port. Without them it serves plain HTTP.
    pub tls: Option<Arc<ServerConfig>>,
    /// How long a TLS handshake may take, and then the head of the connection's first request.
    pub head_timeout: Duration,
    /// How long a connection that has been used may be idle, the head of its next request included.
    pub idle_timeout: Duration,
    /// How long a body may pause.
    pub body_pause_max: Duration,
    /// How long a body may take, beyond the time that its bytes need at the slowest accepted rate.
    pub body_time_max: Duration,
    /// How long sending a finished response may take.
    pub flush_time_max: Duration,
    /// How long running requests may continue after shutdown begins.
    pub drain_time_max: Duration,
    /// Concurrent task watchers; further ones get 503.
    pub watchers_max: u32,
    /// How long a client may watch a task with a token before it must reconnect.
    pub token_watch_max: Duration,
    /// How long a stream of events may be silent before a comment is sent.
    pub heartbeat: Duration,
    /// How long a client may stop reading a stream before its connection counts as idle.
    pub stream_stall_max: Duration,
    /// Proxies whose `X-Forwarded-For` is trusted. They are exempt from the limit per address.
    pub trusted_proxies: Vec<IpNet>,
    /// The origins whose web pages may read the answers.
    pub origins: Vec<String>,
    /// The metrics of responses. The default records nothing.
    pub meters: HttpMeters,
    /// The default `wait` of uploads, registrations and `POST /tasks/{plugin}`.
    pub wait_default: Duration,
    /// The routes of Midnight's proof server. Off by default.
    pub midnight: Option<Midnight>,
    /// Lists the plugins that `/prove` offers without a key.
    pub first_party: fn() -> Vec<NamedComponent>,
}

// === impl Config ===

impl Config {
    /// Says whether a tenant must leave as many requests and connections free as it takes. An
    /// operator turns this off by allowing one tenant more than half of the requests.
    pub(crate) const fn shares_fairly(&self) -> bool {
        self.tenant_requests_max <= self.requests_max / 2
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            component_max: limits::COMPONENT_MAX,
            json_max: limits::JSON_MAX,
            json_in_flight_max: limits::JSON_IN_FLIGHT_MAX,
            connections_max: limits::CONNECTIONS_MAX,
            connections_of_address_max: limits::CONNECTIONS_OF_ADDRESS_MAX,
            requests_max: limits::REQUESTS_MAX,
            tenant_requests_max: limits::REQUESTS_OF_TENANT_MAX,
            tls: None,
            head_timeout: limits::HEAD_TIMEOUT,
            idle_timeout: limits::IDLE_TIMEOUT,
            body_pause_max: limits::BODY_PAUSE_MAX,
            body_time_max: limits::BODY_TIME_MAX,
            flush_time_max: limits::FLUSH_TIME_MAX,
            drain_time_max: limits::DRAIN_TIME_MAX,
            watchers_max: limits::WATCHERS_MAX,
            token_watch_max: limits::TOKEN_WATCH_MAX,
            heartbeat: limits::HEARTBEAT,
            stream_stall_max: limits::STREAM_STALL_MAX,
            trusted_proxies: Vec::new(),
            origins: Vec::new(),
            meters: HttpMeters::default(),
            wait_default: limits::WAIT_DEFAULT,
            midnight: None,
            first_party: Vec::new,
        }
    }
}
