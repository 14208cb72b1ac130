//! Measures this member. The sensors decide nothing.

mod health;
mod outcomes;
mod speed;

pub(crate) use self::health::MemberHealth;
pub use self::outcomes::Work;
pub use self::speed::{SlowPart, Speeds};
