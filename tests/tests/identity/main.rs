//! Certificates as operators and clients meet them: HTTPS, revocation, renewal and a new authority.

#![allow(
    clippy::indexing_slicing,
    reason = "a missing field of a document is null, which fails the comparison"
)]

mod authority;
mod browser;
mod https;
mod key_exchange;
mod kit;
mod lifetime;
mod renewal;
mod restore;
mod revocation;
mod revoked_coordinator;
mod stays_revoked;
