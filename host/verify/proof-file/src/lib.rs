//! The proof file: one JSON document with all that verification needs.
//!
//! This crate reads and writes that file and the [key file](KeyFile), and knows no proof system. Nothing in a file is trusted:
//! `aureole-verify` says what it proves. `docs/proof-file.md` describes the format.

mod bytes;
mod comparisons;
mod error;
mod file;
mod key_file;
pub mod limits;
mod presentation;
mod signals;
mod text;

pub use bytes::{Bytes, CircuitBytes};
pub use comparisons::{Compared, Comparisons};
pub use error::Error;
pub use file::{FORMAT, ProofFile, PublicInput, Revocation};
pub use key_file::{KEY_FORMAT, KeyFile};
pub use presentation::{Presentation, Reading};
pub use signals::{
    ALL_SIGNALS, public_input_named, public_name, signal_in_hex, signal_summary, signals_of,
};
