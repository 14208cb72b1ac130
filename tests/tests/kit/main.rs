//! The author's kit: from `aureole plugin new` to a proof that a node made, and every refusal on
//! the way.
//!
//! Crates are created in temporary folders and built in this checkout's target folder for plugins,
//! where `cargo xtask plugins` has left their dependencies. So a build takes seconds, not minutes.

mod author;
mod base;
mod beginning;
mod choices;
mod credentials;
mod digest;
mod ethereum;
mod forks;
mod guide;
mod liabilities;
mod member;
mod native;
mod ports;
mod publishing;
mod randomness;
mod readme;
mod refusals;
mod released;
mod stack;
mod system;
mod versions;
mod workflow;
