//! The channels of all calls inside a cluster.
//!
//! An address is no identity: its host may be gone, or another coordinator may have taken it over. So a call between
//! members names its addressee, and [`Addressee`] refuses a call for another member. [`Channels`] replaces a
//! connection that is silent or leads to the wrong member.

mod addressee;
mod cache;
mod dial;
mod failure;

pub use addressee::Addressee;
pub use cache::{Channel, Channels, unreachable};
pub use dial::{Dial, DialError, NoDialer};
pub use failure::is_connection_failure;
