//! Helpers that check compatibility with released versions.
//!
//! `tests/released/` has a folder for each release: what its program wrote, and its interfaces as documents.
//! `src/bin/released.rs` makes one; `tests/released/` holds every one of them against this build.
//!
//! - [`Caller::remember`] fills a node or cluster, [`Caller::everything`] reads it back as a document.
//! - [`ReleasedData`] is the data in an archive, [`Interfaces`] are the documents.
//! - [`lost()`] is the one comparison: everything in the old document is still in the new one.

mod facts;
mod generics;
mod interfaces;
mod keepsakes;
mod kept;
mod lost;
mod openapi;
mod outline;
mod output;
mod respelled;
mod story;

pub use facts::Caller;
pub use interfaces::{Interfaces, of_program, of_sources};
pub use kept::{LocalPaths, ReleasedData, releases};
pub use lost::lost;
pub use output::of_node;
pub use respelled::respelled;
pub use story::{RECEIVER, TENANT};
