//! How a worker connects to coordinators. The node provides the TLS settings, the worker the
//! addresses.

use thiserror::Error;
use tonic::transport::Channel;

/// The address or the TLS settings are unusable.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("cannot connect to {address}: {reason}")]
pub struct ConnectError {
    /// The address, `host:port`.
    pub address: String,
    /// The cause.
    pub reason: String,
}

/// Makes channels to coordinators.
///
/// A channel is lazy: it connects at its first call, and again after the connection is lost. It
/// must give up within a few seconds if connecting fails or the peer stops answering (connect
/// timeout, HTTP/2 pings). Otherwise a leader that lost its network is noticed late. Called on two
/// runtimes, because the heartbeats have their own; a channel belongs to the runtime that created
/// it.
pub trait Connect: Send + Sync + 'static {
    /// Makes a channel to an address.
    ///
    /// # Errors
    /// [`ConnectError`] if the address is invalid.
    fn channel(&self, address: &str) -> Result<Channel, ConnectError>;
}

impl<F> Connect for F
where
    F: Fn(&str) -> Result<Channel, ConnectError> + Send + Sync + 'static,
{
    fn channel(&self, address: &str) -> Result<Channel, ConnectError> {
        self(address)
    }
}
