//! What holds in every simulated world, whatever goes wrong: one invariant a file.

mod bounded;
mod cancel;
mod capacity;
mod completion;
mod durability;
mod fairness;
mod fencing;
mod quotas;
mod replay;
mod second;
mod sizes;
mod starvation;
mod telling;
mod verified;
