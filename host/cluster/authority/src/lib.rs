//! Mutual TLS between the processes of a cluster, and which role may call which service.
//!
//! A cluster has one certificate authority, made by `aureole cluster init`. Every process holds a
//! certificate from it that names the cluster, a [`Role`] and the process. Coordinators use one
//! fixed server name, which appears in no other role's certificate. The caller's role decides what
//! it may call. A worker or gateway can get its certificate with a [`Token`].
//!
//! The columns name the services. `Certificates` has the callers of `Members`, and every role may call `Denylists`.
//!
//! ```text
//!              Raft, Replicas   Members, Upkeep   Blobs, Workers   Desk   Enrol
//! coordinator        x                 x                 x          x      x
//! worker                                                 x                 x
//! gateway                                                           x      x
//! admin                                x                                   x
//! no certificate                                                           x
//! ```

mod api;
mod authority;
mod browser;
mod certificate;
mod connector;
mod credentials;
mod explain;
mod files;
mod guard;
mod handshake;
mod https;
mod identity;
mod link;
mod pem;
mod reload;
mod request;
mod role;
mod sightings;
mod succession;
mod token;
mod transport;

pub use api::{API_CERTIFICATE, API_KEY, ApiCertificate};
pub use authority::{Authority, AuthorityError};
pub use certificate::{Certificate, now};
pub use connector::{Endpoint, lazy_channel, resolve};
pub use credentials::{Credentials, Peer};
pub use explain::explain;
pub use files::FileError;
pub use guard::Guard;
pub use handshake::Purpose;
pub use identity::{Identity, IdentityError};
pub use link::{Caller, Link};
pub use pem::{PemError, read_certificates};
pub use reload::Reloader;
pub use role::{Name, Role};
pub use sightings::{Sighting, Sightings};
pub use succession::Succession;
pub use token::{TOKEN_TTL_MAX, Token, TokenError};
pub use transport::{Transport, TransportError};

pub use files::{read, write_private, write_public};
pub use request::KeyRequest;
pub use transport::{enrolment_endpoint, is_loopback};

/// The server name in every coordinator's certificate, and in no other. TLS proves only that the
/// peer is a coordinator of this cluster. Members are distinguished by address and id.
pub(crate) const COORDINATOR_NAME: &str = "coordinator.aureole.internal";
