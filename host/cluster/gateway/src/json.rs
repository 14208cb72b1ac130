//! Parses JSON bodies strictly, within their memory budget, and without blocking the async runtime.
//!
//! A task's input is never built as a value. The parser leaves its canonical text in its place, as a string, which
//! [`input`] takes out again.

use std::cell::Cell;

use aureole_api::{
    Problem,
    codes::{json, node},
    json::{Part, read_metered},
};
use aureole_verbs::Input;
use serde_json::Value;

pub(crate) use aureole_api::json::{Step, typed};

use crate::{budget::Reservation, limits::BUILT_VALUES_MAX};

/// Documents up to this size are parsed inline. Longer ones take more than about a millisecond, and
/// are parsed on a blocking thread.
const INLINE: usize = 64 * 1024;

/// The weight of a value or a key. It takes about 48 bytes, once as it is parsed and once in its request's type.
const VALUE_WEIGHT: u64 = 24;

/// An object's first member allocates room for eleven, which takes as much as this many values.
const VALUES_PER_CONTAINER: u32 = 16;

/// The weight that is reserved at once, so that a small request never takes the budget's lock.
const WEIGHT_AT_ONCE: u64 = 4096;

/// The place of the inputs in a body.
pub(crate) type Inputs = Option<&'static [Step]>;

/// Counts what the parser builds for one request, which may have several documents.
#[derive(Debug)]
pub(crate) struct Meter {
    reservation: Option<Reservation>,
    values: Cell<u32>,
    unreserved: Cell<u64>,
}

impl Meter {
    pub(crate) fn new(reservation: Option<Reservation>) -> Self {
        Self {
            reservation,
            values: Cell::default(),
            unreserved: Cell::default(),
        }
    }

    /// Reads a document.
    ///
    /// # Errors
    /// The codes of strict JSON, and `node.busy`.
    pub(crate) fn read(&self, bytes: &[u8], inputs: Inputs) -> Result<Value, Problem> {
        read_metered(bytes, inputs, &|part| self.count(part))
    }

    fn count(&self, part: Part) -> Result<(), Problem> {
        match part {
            Part::Value | Part::Key => self.count_values(1),
            Part::Container => self.count_values(VALUES_PER_CONTAINER - 1),
            Part::TextKey | Part::TextNumber => self.reserve(VALUE_WEIGHT),
        }
    }

    /// Counts values that are about to be built.
    ///
    /// # Errors
    /// `json.size` and `node.busy`.
    pub(crate) fn count_values(&self, more: u32) -> Result<(), Problem> {
        self.values.set(self.values.get().saturating_add(more));
        if self.values.get() > BUILT_VALUES_MAX {
            let detail = format!(
                "outside its tasks' inputs, the request has more than {BUILT_VALUES_MAX} values and keys, where an \
                 object or an array counts as {VALUES_PER_CONTAINER}; send less in one request"
            );
            return Err(Problem::new(json::SIZE, detail));
        }
        self.reserve(u64::from(more) * VALUE_WEIGHT)
    }

    fn reserve(&self, weight: u64) -> Result<(), Problem> {
        self.unreserved.set(self.unreserved.get() + weight);
        match &self.reservation {
            Some(reservation) if self.unreserved.get() >= WEIGHT_AT_ONCE => {
                reservation.add_built(self.unreserved.take())
            }
            _ => Ok(()),
        }
    }
}

/// Takes an input from its place in a body that was read with [`Inputs`].
pub(crate) fn input(place: Value) -> Result<Input, Problem> {
    Input::from_canonical(text(place)?).map_err(|_| not_text())
}

/// As [`input`], for several inputs that become one list.
pub(crate) fn input_list(places: Vec<Value>) -> Result<Input, Problem> {
    let mut list = String::from("[");
    for (index, place) in places.into_iter().enumerate() {
        if index > 0 {
            list.push(',');
        }
        list.push_str(&text(place)?);
    }
    list.push(']');
    Input::from_canonical(list).map_err(|_| not_text())
}

fn text(place: Value) -> Result<String, Problem> {
    match place {
        Value::String(text) => Ok(text),
        _ => Err(not_text()),
    }
}

fn not_text() -> Problem {
    Problem::new(node::INTERNAL, "the gateway did not read the input as text")
}

/// Runs `read` inline or on a blocking thread, depending on the input's `length`.
///
/// # Errors
/// Those of `read`.
pub(crate) async fn anywhere<T: Send + 'static>(
    length: usize,
    read: impl FnOnce() -> Result<T, Problem> + Send + 'static,
) -> Result<T, Problem> {
    if length <= INLINE {
        return read();
    }
    let read = tokio::task::spawn_blocking(read);
    read.await
        .map_err(|_| Problem::new(node::INTERNAL, "the thread that parses the request failed"))?
}
