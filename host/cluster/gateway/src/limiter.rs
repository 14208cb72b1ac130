//! Rate limits: a token bucket for each tenant and for each of its keys.
//!
//! The buckets are in this process's memory, so a restart gives each caller at most one extra full
//! bucket. A store shared between gateways implements the same trait.

use std::num::NonZeroU32;
use std::time::Duration;

use async_trait::async_trait;
use aureole_ledger::TenantId;
use governor::clock::{Clock as _, DefaultClock};
use governor::state::keyed::HashMapStateStore;
use governor::{Quota, RateLimiter};

use crate::{Caller, limits};

/// Decides whether a caller is within its rate limit.
///
/// An implementation must answer fast and fail open: an unavailable store never causes a refusal.
/// It distinguishes callers only by tenant and credential.
#[async_trait]
pub trait Limiter: Send + Sync + 'static {
    /// Counts one request.
    ///
    /// # Errors
    /// The time until the next request would be admitted.
    async fn admit(&self, caller: &Caller) -> Result<(), Duration>;
}

/// Requests per second. A bucket holds one second's worth. `None` means no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rates {
    /// For all keys of a tenant together.
    pub tenant: Option<NonZeroU32>,
    /// For one key.
    pub key: Option<NonZeroU32>,
}

/// Buckets in memory.
#[derive(Debug)]
pub struct MemoryLimiter {
    tenants: Option<Buckets<TenantId>>,
    keys: Option<Buckets<(TenantId, String)>>,
}

type Buckets<K> = RateLimiter<K, HashMapStateStore<K>, DefaultClock>;

// === impl Rates ===

impl Default for Rates {
    fn default() -> Self {
        Self {
            tenant: NonZeroU32::new(limits::TENANT_RATE),
            key: NonZeroU32::new(limits::KEY_RATE),
        }
    }
}

// === impl MemoryLimiter ===

impl MemoryLimiter {
    /// Makes full buckets.
    #[must_use]
    pub fn new(rates: Rates) -> Self {
        Self {
            tenants: rates.tenant.map(buckets),
            keys: rates.key.map(buckets),
        }
    }
}

#[async_trait]
impl Limiter for MemoryLimiter {
    async fn admit(&self, caller: &Caller) -> Result<(), Duration> {
        if let Some(keys) = &self.keys {
            let key = (caller.tenant.clone(), caller.credential.to_string());
            take(keys, &key)?;
        }
        match &self.tenants {
            Some(tenants) => take(tenants, &caller.tenant),
            None => Ok(()),
        }
    }
}

fn buckets<K: Clone + Eq + std::hash::Hash>(rate: NonZeroU32) -> Buckets<K> {
    RateLimiter::hashmap(Quota::per_second(rate))
}

fn take<K: Clone + Eq + std::hash::Hash>(buckets: &Buckets<K>, key: &K) -> Result<(), Duration> {
    // A full bucket equals a new one, so it can be dropped. The others are at most one per key.
    if buckets.len() > limits::BUCKETS_MAX as usize {
        buckets.retain_recent();
    }
    let now = DefaultClock::default().now();
    buckets
        .check_key(key)
        .map_err(|refused| refused.wait_time_from(now))
}
