//! Checks tokens of an identity provider and reads their claims.
//!
//! An [`Issuer`] follows [`Rules`] from the configuration: it finds the provider's keys by OpenID
//! Connect Discovery, and checks a token's signature, issuer, audience and times. The caller maps a
//! [`Bearer`] to a tenant and role.

mod fetch;
mod issuer;
mod keyset;
pub mod limits;
mod rules;
mod token;

pub use issuer::{CheckError, ClientError, Issuer};
pub use rules::{Rules, RulesError};
pub use token::{Bearer, Refusal};
