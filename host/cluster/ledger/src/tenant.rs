//! Tenants and their shares of the cluster.

use std::fmt;
use std::str::FromStr;

use minicbor::{Decode, Decoder, Encode, decode};
use serde::{Deserialize, Deserializer, Serialize, de};

use crate::limits::{TENANT_ID_BYTES_MAX, WEIGHT_DEFAULT};
use crate::{IdError, Millis, Quotas};

/// A tenant's name: `[a-z0-9-]{1,63}`. A cluster without other tenants uses `default`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Encode)]
#[serde(transparent)]
#[cbor(transparent)]
pub struct TenantId(String);

/// A tenant's share, in the virtual time of start-time fair queueing.
///
/// A tenant without a stored `finish` starts at the current virtual time. So the share of a tenant
/// without debt may be dropped at any time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FairShare {
    /// See [`TenantRecord::weight`].
    pub weight: u32,
    /// The virtual time at which the tenant's leases so far end.
    pub finish: u64,
}

/// A tenant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct TenantRecord {
    /// The tenant's share of the cluster when several tenants have queued tasks: 1 to `WEIGHT_MAX`.
    #[n(0)]
    pub weight: u32,
    /// The tenant's quotas.
    #[n(1)]
    pub quotas: Quotas,
    /// Whether the tenant is suspended: its API keys are refused, and it can start no new work.
    #[n(2)]
    pub suspended: bool,
    /// When the tenant was created; 0 if it was never explicitly created.
    #[n(3)]
    pub created_at: Millis,
}

// === impl TenantId ===

impl TenantId {
    /// Checks a name.
    ///
    /// # Errors
    /// [`IdError::Tenant`] unless it has 1 to 63 of the characters `a-z 0-9 -`.
    pub fn new(name: impl Into<String>) -> Result<Self, IdError> {
        let name = name.into();
        let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        if name.is_empty() || name.len() > TENANT_ID_BYTES_MAX || !name.bytes().all(allowed) {
            return Err(IdError::Tenant {
                max: u32::try_from(TENANT_ID_BYTES_MAX).unwrap_or(u32::MAX),
            });
        }
        Ok(Self(name))
    }

    /// Returns the name.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Default for TenantId {
    fn default() -> Self {
        Self("default".to_owned())
    }
}

impl fmt::Display for TenantId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for TenantId {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        Self::new(text)
    }
}

impl<C> Decode<'_, C> for TenantId {
    fn decode(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Self, decode::Error> {
        Self::new(decoder.str()?).map_err(decode::Error::message)
    }
}

impl<'de> Deserialize<'de> for TenantId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::new(String::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}

// === impl TenantRecord ===

impl Default for TenantRecord {
    fn default() -> Self {
        Self {
            weight: WEIGHT_DEFAULT,
            quotas: Quotas::default(),
            suspended: false,
            created_at: 0,
        }
    }
}
