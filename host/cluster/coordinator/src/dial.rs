//! Connects members with each other. The process provides the TLS settings.

use std::fmt;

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

/// Makes channels to members.
///
/// The channel must be lazy: it connects when the first request is sent, and again after it was
/// lost. It must not wait longer than about a second for a connection. Called on a runtime.
#[async_trait::async_trait]
pub trait Dial: Send + Sync + fmt::Debug + 'static {
    /// Returns a new channel to host:port.
    ///
    /// # Errors
    /// The address is malformed.
    fn channel(&self, address: &str) -> Result<Channel, DialError>;

    /// Waits until the host's IP address is known, so that the next call's timeout includes no look-up.
    async fn resolve(&self, _address: &str) {}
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
