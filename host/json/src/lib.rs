//! Strict JSON, for requests and users' files. It refuses input that other parsers disagree on.
//!
//! Refused: bytes that are not UTF-8, anything after the value, equal keys in one object, nesting over
//! [`DEPTH_MAX`], more than [`VALUES_MAX`] values, numbers that would lose digits. A byte-order mark is
//! skipped, as RFC 8259 allows. A whole number is an integer however it is written (`5.0`, `5e0`), as JSON
//! Schema has it.

mod canonical;
mod number;

use std::{cell::RefCell, fmt};

use serde::de::{DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use self::canonical::Canonical;
use self::number::Numbers;

/// The maximum nesting depth. Real inputs have under ten levels. This is far below serde_json's own
/// limit of 128 and what a thread's stack allows.
pub const DEPTH_MAX: u32 = 64;

/// Values in a document. A value takes 32 bytes in memory and may take two on the wire, so a body of the
/// largest size would grow sixteenfold; a million values are 32 MB and fifteen times what the largest
/// Merkle input needs. Objects and lists take more.
pub const VALUES_MAX: u32 = 1_000_000;

/// Why a document is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Error {
    /// The stable code, such as `json.syntax`.
    pub code: &'static str,
    /// What is wrong. It never has a value of the document.
    pub detail: String,
    /// A JSON pointer to the wrong value, if the fault is in one value.
    pub path: Option<String>,
}

/// A step of a path into a document.
#[derive(Clone, Copy, Debug)]
pub enum Step {
    /// The member with this key.
    Key(&'static str),
    /// Each item of a list.
    Each,
}

/// Something that takes more memory than its text while a document is read.
#[derive(Clone, Copy, Debug)]
pub enum Part {
    /// Any value that is built.
    Value,
    /// That value is a list or an object.
    Container,
    /// The key of a member that is built.
    Key,
    /// A key of a large object inside a text. It is kept until the object is sorted.
    TextKey,
    /// A number inside a text that may grow when it is written out, such as `1e15`.
    TextNumber,
}

impl Error {
    fn new(code: &'static str, detail: impl Into<String>) -> Self {
        Self {
            code,
            detail: detail.into(),
            path: None,
        }
    }
}

/// Reads a document.
///
/// # Errors
/// The first fault of the document.
pub fn read(bytes: &[u8]) -> Result<Value, Error> {
    read_metered(bytes, None, &|_| true)
}

/// As [`read`], but each value at the path `texts` becomes a string with its canonical text. `meter` is asked before
/// each [`Part`] is allocated.
///
/// # Errors
/// The first fault of the document, or `json.size` if `meter` returns false.
pub fn read_metered(
    bytes: &[u8],
    texts: Option<&[Step]>,
    meter: &dyn Fn(Part) -> bool,
) -> Result<Value, Error> {
    if matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
        return Err(Error::new("json.encoding", "the text is UTF-16, not UTF-8"));
    }
    let text = std::str::from_utf8(bytes).map_err(|error| {
        let place = format!("byte {} is not UTF-8", error.valid_up_to());
        Error::new("json.encoding", place)
    })?;
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let state = ReadState {
        values: RefCell::default(),
        numbers: RefCell::new(Numbers::of(text)),
        fault: RefCell::default(),
        texts,
        meter,
    };
    let mut reader = serde_json::Deserializer::from_str(text);
    let value = Strict {
        state: &state,
        place: &JsonPointer::Root,
        depth: 0,
    }
    .deserialize(&mut reader)
    .and_then(|value| reader.end().map(|()| value));
    value.map_err(|error| state.fault.into_inner().unwrap_or_else(|| syntax(&error)))
}

fn syntax(error: &serde_json::Error) -> Error {
    let text = error.to_string();
    let code = if text.starts_with("number out of range") {
        "json.number"
    } else {
        "json.syntax"
    };
    Error::new(code, text)
}

/// Appends a key or an index to a JSON pointer.
pub fn push_step(pointer: &mut String, step: &str) {
    pointer.push('/');
    pointer.push_str(&step.replace('~', "~0").replace('/', "~1"));
}

/// The number of values read so far in one document, the digits of its numbers, and the first problem.
struct ReadState<'t> {
    values: RefCell<u32>,
    numbers: RefCell<Numbers<'t>>,
    fault: RefCell<Option<Error>>,
    texts: Option<&'t [Step]>,
    meter: &'t dyn Fn(Part) -> bool,
}

/// The path from the root to a value, as a linked list on the stack.
enum JsonPointer<'a> {
    Root,
    Key(&'a JsonPointer<'a>, &'a str),
    Index(&'a JsonPointer<'a>, usize),
}

/// Reads the value at one path.
#[derive(Clone, Copy)]
struct Strict<'a, 't> {
    state: &'a ReadState<'t>,
    place: &'a JsonPointer<'a>,
    depth: u32,
}

// === impl JsonPointer ===

impl JsonPointer<'_> {
    fn is(&self, path: &[Step]) -> bool {
        match (self, path) {
            (Self::Root, []) => true,
            (Self::Key(parent, key), [rest @ .., Step::Key(wanted)]) => {
                key == wanted && parent.is(rest)
            }
            (Self::Index(parent, _), [rest @ .., Step::Each]) => parent.is(rest),
            _ => false,
        }
    }

    fn pointer(&self) -> String {
        match self {
            Self::Root => String::new(),
            Self::Key(parent, key) => {
                let mut pointer = parent.pointer();
                push_step(&mut pointer, key);
                pointer
            }
            Self::Index(parent, index) => format!("{}/{index}", parent.pointer()),
        }
    }
}

// === impl Strict ===

impl<'a, 't> Strict<'a, 't> {
    /// The reader of an item or a member.
    const fn inner<'p>(&self, place: &'p JsonPointer<'p>, depth: u32) -> Strict<'p, 't>
    where
        'a: 'p,
    {
        Strict {
            state: self.state,
            place,
            depth,
        }
    }

    fn meter<E: serde::de::Error>(&self, part: Part) -> Result<(), E> {
        if (self.state.meter)(part) {
            return Ok(());
        }
        let detail = "the document takes too much memory".to_owned();
        Err(self.refuse("json.size", detail, self.place))
    }

    fn duplicate<E: serde::de::Error>(&self, place: &JsonPointer<'_>) -> E {
        let detail = "the key appears twice in its object".to_owned();
        self.refuse("json.duplicate_key", detail, place)
    }

    /// Records the first problem and returns an error that stops serde.
    fn refuse<E: serde::de::Error>(
        &self,
        code: &'static str,
        detail: String,
        at: &JsonPointer<'_>,
    ) -> E {
        let problem = Error {
            code,
            detail,
            path: Some(at.pointer()),
        };
        self.state.fault.borrow_mut().get_or_insert(problem);
        E::custom(code)
    }

    fn count<E: serde::de::Error>(&self) -> Result<(), E> {
        let mut values = self.state.values.borrow_mut();
        *values = values.saturating_add(1);
        if *values > VALUES_MAX {
            let detail = format!("more than {VALUES_MAX} values");
            return Err(self.refuse("json.size", detail, self.place));
        }
        Ok(())
    }

    fn deeper<E: serde::de::Error>(&self) -> Result<u32, E> {
        if self.depth >= DEPTH_MAX {
            let detail = format!("nested deeper than {DEPTH_MAX}");
            return Err(self.refuse("json.depth", detail, self.place));
        }
        Ok(self.depth + 1)
    }
}

impl<'de> DeserializeSeed<'de> for Strict<'_, '_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        self.meter(Part::Value)?;
        if self.state.texts.is_some_and(|texts| self.place.is(texts)) {
            let mut text = Vec::new();
            let canonical = Canonical {
                strict: self,
                text: &mut text,
            };
            canonical.deserialize(deserializer)?;
            let text = String::from_utf8(text).map_err(serde::de::Error::custom)?;
            return Ok(Value::String(text));
        }
        self.count()?;
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Strict<'_, '_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(Value::Bool(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        self.state.numbers.borrow_mut().skip();
        Ok(Value::Number(value.into()))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        self.state.numbers.borrow_mut().skip();
        Ok(Value::Number(value.into()))
    }

    fn visit_f64<E: serde::de::Error>(self, _: f64) -> Result<Value, E> {
        // The float is rounded already, so the number is read again from its digits.
        let exact = number::exact(self.state.numbers.borrow_mut().take());
        exact
            .map(Value::Number)
            .map_err(|detail| self.refuse("json.number", detail.to_owned(), self.place))
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(Value::String(value.to_owned()))
    }

    fn visit_string<E>(self, value: String) -> Result<Value, E> {
        Ok(Value::String(value))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let depth = self.deeper()?;
        self.meter(Part::Container)?;
        let mut values = Vec::new();
        loop {
            let place = JsonPointer::Index(self.place, values.len());
            let item = self.inner(&place, depth);
            match items.next_element_seed(item)? {
                Some(value) => values.push(value),
                None => return Ok(Value::Array(values)),
            }
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let depth = self.deeper()?;
        self.meter(Part::Container)?;
        let mut map = Map::new();
        while let Some(key) = entries.next_key::<String>()? {
            let place = JsonPointer::Key(self.place, &key);
            if map.contains_key(&key) {
                return Err(self.duplicate(&place));
            }
            self.meter(Part::Key)?;
            let item = self.inner(&place, depth);
            let value = entries.next_value_seed(item)?;
            map.insert(key, value);
        }
        Ok(Value::Object(map))
    }
}
