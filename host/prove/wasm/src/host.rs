//! Messages between a module and its JavaScript. A message is a list of byte strings, whose first names a verb.
#![expect(
    unsafe_code,
    reason = "a module's imports and exports are foreign functions"
)]

use std::str::FromStr;

use serde::Serialize;
use zeroize::Zeroizing;

use crate::Problem;

/// The byte strings of a message. They may be private, so they are overwritten when they are dropped.
pub type Message = Vec<Zeroizing<Vec<u8>>>;

/// The answer to a request.
pub type Answer = Result<Vec<Vec<u8>>, Problem>;

#[link(wasm_import_module = "aureole")]
unsafe extern "C" {
    /// The length of the next string for the module, or -1 at the end of the message.
    safe fn next_length() -> isize;
    /// Copies that string.
    fn take_next(into: *mut u8);
    /// Adds a string to the module's message.
    fn give_next(from: *const u8, length: usize);
    /// Has JavaScript answer the module's message.
    safe fn ask_host();
}

/// Exports `serve`, which answers one request with `$state.answer(..)`. The state lasts as long as the module.
#[macro_export]
macro_rules! export {
    ($state:ty) => {
        #[expect(unsafe_code, reason = "JavaScript calls it by this name")]
        #[unsafe(no_mangle)]
        extern "C" fn serve() -> bool {
            thread_local!(static STATE: std::cell::RefCell<$state> = Default::default());
            STATE.with_borrow_mut(|state| $crate::host::serve(&mut |request| state.answer(request)))
        }

        /// `_start` runs once, and only initialises the standard library.
        fn main() {}
    };
}

/// Answers one request. Returns false if the answer is a [`Problem`].
pub fn serve(answer: &mut dyn FnMut(&[&[u8]]) -> Answer) -> bool {
    let request = receive();
    let answer = answer(&Vec::from_iter(request.iter().map(|part| part.as_slice())));
    let is_ok = answer.is_ok();
    for part in answer.unwrap_or_else(|problem| vec![json(&problem)]) {
        give(&Zeroizing::new(part));
    }
    is_ok
}

/// Asks JavaScript in the middle of a request. If that fails, the answer is empty and JavaScript keeps the error.
///
/// Only the thread that serves the request may ask.
pub fn ask(request: &[&[u8]]) -> Message {
    request.iter().copied().for_each(give);
    ask_host();
    receive()
}

/// A value as a string of a message.
pub fn json(value: &impl Serialize) -> Vec<u8> {
    // Only a map whose keys are not strings would fail.
    serde_json::to_vec(value).unwrap_or_default()
}

/// Reads a text or a decimal number.
pub fn parse<T: FromStr>(part: &[u8]) -> Result<T, Problem> {
    let parsed = str::from_utf8(part).ok().and_then(|text| text.parse().ok());
    parsed.ok_or_else(Problem::protocol)
}

fn give(part: &[u8]) {
    // SAFETY: JavaScript only reads these bytes.
    unsafe { give_next(part.as_ptr(), part.len()) }
}

fn receive() -> Message {
    let next = || {
        let mut part = vec![0; usize::try_from(next_length()).ok()?];
        // SAFETY: JavaScript writes as many bytes as it has just announced.
        unsafe { take_next(part.as_mut_ptr()) };
        Some(Zeroizing::new(part))
    };
    std::iter::from_fn(next).collect()
}
