//! How a gateway sends a verb to the leader: as JSON without spaces, `{"name":arguments}`, or
//! `"name"` if there are no arguments. A verb named `group.name` is nested:
//! `{"group":{"name":...}}`.

use aureole_api::{Problem, codes};
use futures::future::BoxFuture;
use serde::Serialize;
use serde::de::{DeserializeOwned, Error as _};

use crate::{Answer as _, Perform, Principal, Verb, WireAnswer};

/// Writes a verb.
///
/// # Errors
/// When its arguments cannot be written.
pub fn write<V: Verb<By>, By>(verb: &V) -> serde_json::Result<Vec<u8>> {
    wrap(V::NAME, verb)
}

fn read<V: Verb<By> + DeserializeOwned, By>(text: &[u8]) -> serde_json::Result<V> {
    let other = || serde_json::Error::custom("another verb");
    serde_json::from_slice(inner(V::NAME, text).ok_or_else(other)?)
}

/// Reads a verb, performs it and writes its answer.
pub(crate) fn perform<'a, V: Verb<By> + DeserializeOwned, By: Principal>(
    performer: &'a dyn Perform<V, By>,
    by: &'a By,
    text: &'a [u8],
) -> BoxFuture<'a, serde_json::Result<Result<WireAnswer, Problem>>> {
    Box::pin(async move {
        let verb = read::<V, By>(text)?;
        let done = crate::perform(performer, by, verb).await;
        Ok(done.and_then(|answer| {
            answer.pack(V::ANSWER).map_err(|_| {
                let detail = "the answer cannot be written";
                Problem::new(codes::node::INTERNAL, detail)
            })
        }))
    })
}

/// Writes a value, nested under `name` unless that is empty.
pub(crate) fn wrap(name: &str, value: &impl Serialize) -> serde_json::Result<Vec<u8>> {
    let mut text = Vec::new();
    let mut open = 0;
    let mut last = 0;
    for part in parts(name) {
        last = text.len();
        text.extend_from_slice(format!("{{\"{part}\":").as_bytes());
        open += 1;
    }
    let start = text.len();
    // Write into the same buffer to avoid a copy: an input may have 8 MiB.
    serde_json::to_writer(&mut text, value)?;
    if open > 0 && text.get(start..).is_some_and(|value| value == b"null") {
        // From `{"name":null` to `"name"`.
        text.truncate(start - 1);
        text.remove(last);
        open -= 1;
    }
    text.extend(std::iter::repeat_n(b'}', open));
    Ok(text)
}

/// Returns the JSON that is nested under `name`, if the text has that name.
pub(crate) fn inner<'a>(name: &str, text: &'a [u8]) -> Option<&'a [u8]> {
    let mut text = text;
    for part in parts(name) {
        let quoted = |text: &'a [u8]| {
            let text = text.strip_prefix(b"\"")?.strip_prefix(part.as_bytes())?;
            text.strip_prefix(b"\"")
        };
        text = match text.strip_prefix(b"{") {
            Some(inner) => quoted(inner)?.strip_prefix(b":")?.strip_suffix(b"}")?,
            None => quoted(text)?.is_empty().then_some(&b"null"[..])?,
        };
    }
    Some(text)
}

fn parts(name: &str) -> impl Iterator<Item = &str> {
    name.split('.').filter(|part| !part.is_empty())
}

/// A wait in milliseconds.
pub(crate) mod millis {
    use std::time::Duration;

    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(wait: &Duration, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_u64(u64::try_from(wait.as_millis()).unwrap_or(u64::MAX))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Duration, D::Error> {
        u64::deserialize(from).map(Duration::from_millis)
    }
}

#[cfg(test)]
mod tests;
