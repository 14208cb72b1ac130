//! Rate limits shared by all processes, in one script.
//!
//! The generic cell rate algorithm stores one time for each name: when its budget will be full
//! again. It uses the server's clock, so different clocks of the processes do not matter.

use std::sync::LazyLock;
use std::time::Duration;

use redis::Script;

use crate::cache::{Admission, Cache, CacheError, RateLimit};

/// One time a name, in microseconds of the server's clock. It goes when the bucket is full.
///
/// A name never owes more than one burst. A later time was written before the server's clock was
/// set back, or with a larger limit. It is corrected at once; otherwise the name would be refused
/// until that time.
static TAKE: LazyLock<Script> = LazyLock::new(|| {
    Script::new(
        r"
        local interval, burst, cost = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
        local time = redis.call('TIME')
        local now = tonumber(time[1]) * 1000000 + tonumber(time[2])
        local function keep(full)
            redis.call('SET', KEYS[1], string.format('%.0f', full),
                       'PX', math.max(1, math.ceil((full - now) / 1000)))
        end
        local full = math.max(tonumber(redis.call('GET', KEYS[1]) or '0'), now)
        local latest = now + interval * burst
        if full > latest then
            full = latest
            keep(full)
        end
        local after = full + interval * cost
        if after > latest then
            return math.ceil(after - latest)
        end
        keep(after)
        return 0
        ",
    )
});

// === impl Cache ===

impl Cache {
    /// Takes `cost` from a name's bucket, if it is there.
    ///
    /// # Errors
    /// [`CacheError`]: the limit is not known; the caller falls back to counting locally.
    pub async fn take(
        &self,
        name: &str,
        limit: RateLimit,
        cost: u32,
    ) -> Result<Admission, CacheError> {
        // More than the burst would never fit.
        let cost = cost.clamp(1, limit.burst.max(1));
        let key = self.key("rate", name);
        let wait: u64 = self
            .ask("count a request", async move |mut connection| {
                TAKE.key(key)
                    .arg(1_000_000.0 / f64::from(limit.per_second.max(1)))
                    .arg(limit.burst.max(1))
                    .arg(cost)
                    .invoke_async(&mut connection)
                    .await
            })
            .await?;
        Ok(match wait {
            0 => Admission::Admitted,
            micros => Admission::Later(Duration::from_micros(micros)),
        })
    }
}
