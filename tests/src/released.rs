//! Helpers that check compatibility with released versions.
//!
//! `tests/released/` has a folder for each release: what its program wrote. The newest one's interfaces are there too.
//! `src/bin/released.rs` makes one; `tests/released/` holds every one of them against this build.
//!
//! - [`Caller::remember`] fills a node or cluster, [`Caller::everything`] reads it back as a document.
//! - [`ReleasedData`] is the data in an archive, [`Interfaces`] are the documents.
//! - [`record_components`] and [`check_components`] cover what the program makes of components without a node.
//! - [`record_stored`] and [`check_stored`] cover a node with an object store, and proof files.
//! - [`record_sealed`] and [`SealedNode`] cover sealed tasks, claims and the Poseidon transcript.
//! - [`Caller::record_applied`] and [`Caller::apply`] cover the file of `aureole apply`, and spare circuits.
//! - [`record_ballot`] and [`check_ballot`] cover a vote's files.
//! - [`record_revocations`] and [`revocations`] cover revoked certificates and join tokens.
//! - [`Caller::record_labelled`] covers labels and erasures.
//! - [`record_circom`] and [`check_circom`] cover a plugin from circom, and its key file.
//! - [`lost()`] is the one comparison: everything in the old document is still in the new one.

mod applied;
mod ballot;
mod circom;
mod components;
mod ethereum;
mod facts;
mod interfaces;
mod keepsakes;
mod kept;
mod labelled;
mod lost;
mod openapi;
mod outline;
mod output;
mod revoked;
mod sealed;
mod stored;
mod story;

pub use ballot::{check_ballot, record_ballot};
pub use circom::{check_circom, record_circom};
pub use components::{check_components, record_components};
pub use ethereum::import as import_ceremony;
pub use facts::Caller;
pub use interfaces::{Interfaces, of_program, of_sources};
pub use kept::{LocalPaths, ReleasedData, releases};
pub use lost::lost;
pub use output::of_node;
pub use revoked::{record_revocations, revocations};
pub use sealed::{SealedNode, record_sealed};
pub use stored::{check_stored, record_stored};
pub use story::{RECEIVER, TENANT, WEBHOOKS};
