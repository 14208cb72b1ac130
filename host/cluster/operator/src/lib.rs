//! What an operator does to a cluster: founding it, enrolling and revoking its processes, restoring it from a backup,
//! and collecting its garbage.
//!
//! [`Operator`] is the client that the command line uses. The other modules have the services that answer it, and the
//! work that a node does for them in the background.

pub mod certificates;
mod client;
pub mod denylist;
pub mod enrol;
pub mod first_key;
pub mod init;
pub mod log_key;
pub mod migrations;
pub mod private;
pub mod restore;
#[cfg(test)]
#[path = "../../desk/src/single.rs"]
mod single;
pub mod upkeep;

// `single` names it so.
#[cfg(test)]
use aureole_desk::verifier;

pub use client::{
    ArchiveReport, CertificateReport, CertificatesReport, Change, ClusterReport, Collection,
    MemberCollection, MemberReport, MoveReport, Operator, OperatorError, RevokeTarget,
};
