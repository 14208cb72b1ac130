//! Measures this member. The sensors decide nothing.

mod health;
mod outcomes;
mod speed;

pub use self::health::{LeaderParts, MemberHealth, StorageReport};
pub use self::outcomes::Work;
pub use self::speed::{SlowPart, Speeds};
