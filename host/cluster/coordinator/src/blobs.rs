//! Stores blobs and input keys on a majority of the members.
//!
//! ```text
//!              put                           get
//!   Replicated ──┬─▶ own depot               own depot ── missing or damaged ──▶ pull from a peer
//!                ├─▶ peer's depot  (on a majority's disks, then Ok)
//!                └─▶ peer's depot
//!
//!   KeyRing      the same for the keys of private inputs, in vaults
//!   Keeper       on each member: pulls what the ledger or the archive refers to and this member
//!                lacks, re-reads what it has, destroys keys of tasks that have ended, collects what
//!                nothing refers to
//! ```
//!
//! With an object store, a put goes there and to the own depot, which is then a cache.
//!
//! Any member can store a blob: blobs are named by their digest, so no order is needed. They are
//! not in Raft's log; the ledger only refers to them.

mod breakers;
mod claim;
mod client;
mod collect;
mod direct;
mod keeper;
mod keys;
mod limits;
mod moving;
mod peers;
mod references;
mod replicated;
mod service;
mod spread;
mod uploads;

pub use aureole_leadership::StorageFault;
pub use client::PeerError;
pub use collect::{
    CollectError, CollectedReport, Collector, MemberCollected, Roots, RootsError,
    collect_everywhere,
};
pub use direct::DirectService;
pub(crate) use keeper::Counter;
pub use keeper::{ArchivedBlobs, ArchivedPage, BlobMaintainer, BlobMaintainerConfig, Upkeep};
pub use keys::{InputStatus, KeyRing, KeysError};
pub use limits::COLLECTED_LISTED_MAX;
pub use moving::{MoveError, move_blobs};
pub use peers::{Links, Membership, Peers};
pub use references::references;
pub use replicated::Replicated;
pub use service::{BlobsService, ReplicasService};
pub use uploads::UploadsService;
