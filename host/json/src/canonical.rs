//! Writes a value as text while it is read, without building it.
//!
//! The text equals what the value would print: no spaces, and the keys of each object in order. A list of small
//! objects takes eighty times its length as a value, and only its length as text.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use serde::Serialize;
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use crate::{JsonPointer, Part, Strict};

/// The keys of an object that are not metered. They are freed at the object's end, and few objects are open at once.
const KEYS_UNMETERED: usize = 16;

/// Reads the value at one path, and appends its text.
pub(super) struct Canonical<'a, 't> {
    pub(super) strict: Strict<'a, 't>,
    pub(super) text: &'a mut Vec<u8>,
}

impl Canonical<'_, '_> {
    fn write<E: Error>(self, value: &(impl Serialize + ?Sized)) -> Result<(), E> {
        serde_json::to_writer(self.text, value).map_err(E::custom)
    }
}

impl<'de> DeserializeSeed<'de> for Canonical<'_, '_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        self.strict.count()?;
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Canonical<'_, '_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        self.write(&())
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        self.write(&value)
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        let number = self.strict.visit_u64(value)?;
        self.write(&number)
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        let number = self.strict.visit_i64(value)?;
        self.write(&number)
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        self.strict.meter(Part::TextNumber)?;
        let number = self.strict.visit_f64(value)?;
        self.write(&number)
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<(), E> {
        self.write(value)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let Self { strict, text } = self;
        let depth = strict.deeper()?;
        text.push(b'[');
        for index in 0.. {
            let place = JsonPointer::Index(strict.place, index);
            let item = Canonical {
                strict: strict.inner(&place, depth),
                text,
            };
            if items.next_element_seed(item)?.is_none() {
                break;
            }
            text.push(b',');
        }
        close(text, b']');
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        let Self { strict, text } = self;
        let depth = strict.deeper()?;
        text.push(b'{');
        let start = text.len();
        // Where each member stands after `start`, with its key and its comma.
        let mut members = BTreeMap::<String, Range<usize>>::new();
        while let Some(key) = entries.next_key::<String>()? {
            let place = JsonPointer::Key(strict.place, &key);
            if members.contains_key(&key) {
                return Err(strict.duplicate(&place));
            }
            if members.len() >= KEYS_UNMETERED {
                strict.meter(Part::TextKey)?;
            }
            let from = text.len() - start;
            serde_json::to_writer(&mut *text, &key).map_err(A::Error::custom)?;
            text.push(b':');
            entries.next_value_seed(Canonical {
                strict: strict.inner(&place, depth),
                text,
            })?;
            text.push(b',');
            members.insert(key, from..text.len() - start);
        }
        if !members.values().is_sorted_by_key(|member| member.start) {
            let as_written = text.split_off(start);
            for member in members.into_values() {
                text.extend_from_slice(&as_written[member]);
            }
        }
        close(text, b'}');
        Ok(())
    }
}

/// Ends a list or an object. The bracket replaces the comma after its last item.
fn close(text: &mut Vec<u8>, bracket: u8) {
    text.pop_if(|last| *last == b',');
    text.push(bracket);
}
