//! Opens connections to coordinators. The process provides the TLS settings.

use thiserror::Error;
use tonic::transport::Channel;

/// An address cannot be used to connect.
#[derive(Debug, Error)]
#[error("cannot connect to the address {address:?}: {reason}")]
pub struct DialError {
    /// The address.
    pub address: String,
    /// What is wrong with it.
    pub reason: String,
}

/// Makes connections to coordinators.
///
/// A channel must be lazy: it connects at its first call, and again after its connection was lost. It must give up
/// within a few seconds if connecting fails or the peer stops answering pings.
#[async_trait::async_trait]
pub trait Dial: Send + Sync + 'static {
    /// Returns a new channel to host:port.
    ///
    /// # Errors
    /// The address is malformed.
    fn channel(&self, address: &str) -> Result<Channel, DialError>;

    /// Changes when the process gets new certificate files. Earlier connections then get no more calls.
    fn generation(&self) -> u64 {
        0
    }

    /// Waits until the host's IP address is known, so that the next call's timeout includes no look-up.
    async fn resolve(&self, _address: &str) {}
}

impl<F> Dial for F
where
    F: Fn(&str) -> Result<Channel, DialError> + Send + Sync + 'static,
{
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        self(address)
    }
}

/// Refuses every connection. For a group of one.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoDialer;

impl Dial for NoDialer {
    fn channel(&self, address: &str) -> Result<Channel, DialError> {
        Err(DialError {
            address: address.to_owned(),
            reason: "this node runs alone and connects to no other".to_owned(),
        })
    }
}
