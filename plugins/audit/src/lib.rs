//! Looks for missing constraints in a circuit. It is a development dependency of a plugin.
//!
//! - `audit` does in a test what `aureole plugin fuzz` does, and needs the feature `findings`. [`Search`] does the
//!   same for any recorded circuit, and [`Forge`] adds counterexamples. `impossible` looks for any witness of a false
//!   example.
//! - [`freedom`] counts in how many independent directions witness and public inputs *together* can be moved without
//!   breaking a constraint.
//!
//! None of them shows that a circuit is sound, because each looks around one witness.
//!
//! ```text
//!   cells ──▶ equations ──┬──▶ probe ────────────────┬──▶ report ──▶ accepted
//!     │                   └──▶ echelon ──┬──▶ rules ─┤
//!     │                                  └──▶ freedom│
//!     └─────▶ solver ────────▶ forge ────────────────┘
//! ```

#[cfg(feature = "findings")]
mod accepted;
mod cells;
mod echelon;
mod effort;
mod equations;
mod forge;
#[cfg(feature = "sdk")]
mod freedom;
#[cfg(feature = "findings")]
mod input;
#[cfg(all(feature = "sdk", feature = "findings"))]
mod plugin;
mod probe;
mod program;
mod report;
mod rules;
mod search;
mod solver;

#[cfg(feature = "findings")]
pub use accepted::{Accepted, AcceptedError};
pub use cells::Field;
pub use effort::Effort;
pub use forge::{Document, Example, Forge, Forgery, Judgement, Replayed, Verdict, Witnesses};
#[cfg(feature = "sdk")]
pub use freedom::{Freedom, FreedomError, Unknown, freedom, freedom_over};
#[cfg(feature = "findings")]
pub use input::{numbers_in, public_inputs_in};
#[cfg(all(feature = "sdk", feature = "findings"))]
pub use plugin::{Failure, audit, audit_examples, impossible, impossible_with_open};
#[doc(hidden)]
pub use probe::Counts;
pub use report::{Finding, FoundCell, Report};
pub use search::{Search, SearchError};
