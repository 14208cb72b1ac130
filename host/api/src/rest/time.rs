//! Instants on the wire: written as RFC 3339 in UTC with milliseconds, read with any offset.

use std::{
    fmt,
    str::FromStr,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The latest time that RFC 3339 can express: 9999-12-31T23:59:59.999Z.
const MILLIS_MAX: u64 = 253_402_300_799_999;

/// Milliseconds since the Unix epoch, written as `2026-01-31T12:00:00.000Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timestamp(u64);

/// Why a text is not an instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimestampError;

// === impl Timestamp ===

impl Timestamp {
    /// From milliseconds since the epoch, clamped to the end of the year 9999.
    pub const fn from_millis(millis: u64) -> Self {
        Self(if millis > MILLIS_MAX {
            MILLIS_MAX
        } else {
            millis
        })
    }

    /// Milliseconds since the epoch.
    pub const fn millis(self) -> u64 {
        self.0
    }
}

#[cfg(feature = "schema")]
impl schemars::JsonSchema for Timestamp {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Timestamp".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({
            "type": "string",
            "format": "date-time",
            "pattern": super::form::INSTANT,
        })
    }
}

impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let instant = UNIX_EPOCH + Duration::from_millis(self.0);
        humantime::format_rfc3339_millis(instant).fmt(f)
    }
}

impl FromStr for Timestamp {
    type Err = TimestampError;

    fn from_str(text: &str) -> Result<Self, TimestampError> {
        let (local, offset) = without_offset(text).ok_or(TimestampError)?;
        let local: SystemTime = humantime::parse_rfc3339(&local).map_err(|_| TimestampError)?;
        let since = local
            .duration_since(UNIX_EPOCH)
            .map_err(|_| TimestampError)?;
        let millis = i64::try_from(since.as_millis()).map_err(|_| TimestampError)?;
        u64::try_from(millis - offset)
            .map(Self::from_millis)
            .map_err(|_| TimestampError)
    }
}

/// The local time as if it were UTC, and by how many milliseconds it is ahead of UTC.
fn without_offset(text: &str) -> Option<(String, i64)> {
    let text = text.to_ascii_uppercase();
    if text.ends_with('Z') {
        return Some((text, 0));
    }
    let (local, offset) = text.split_at_checked(text.len().checked_sub("+00:00".len())?)?;
    // `humantime` ends at the first `Z` and would not see the one that is added.
    if !local.ends_with(|last: char| last.is_ascii_digit()) {
        return None;
    }
    let (sign, clock) = offset.split_at_checked(1)?;
    let (hours, minutes) = clock.split_once(':')?;
    let number = |digits: &str, below: i64| {
        let all = digits.len() == 2 && digits.bytes().all(|digit| digit.is_ascii_digit());
        let number: i64 = digits.parse().ok().filter(|_| all)?;
        (number < below).then_some(number)
    };
    let ahead = (number(hours, 24)? * 60 + number(minutes, 60)?) * 60_000;
    match sign {
        "+" => Some((format!("{local}Z"), ahead)),
        "-" => Some((format!("{local}Z"), -ahead)),
        _ => None,
    }
}

impl fmt::Display for TimestampError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("expected an instant such as 2026-01-31T12:00:00Z or 2026-01-31T14:00:00+02:00")
    }
}

impl std::error::Error for TimestampError {}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Timestamp {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?
            .parse()
            .map_err(serde::de::Error::custom)
    }
}
