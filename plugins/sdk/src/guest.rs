//! The sandbox's side of the contract in `wit/`, in terms of [`native`](crate::native).
//!
//! Each module implements what one version adds. Version 0.1.0 gives them the log and the shared types.
//!
//! Only compiled for `wasm32`, and only [`export!`](crate::export) refers to it.

use std::marker::PhantomData;
use std::sync::Once;

use aureole_ir as ir;

use crate::native::{self, Error};
use crate::{AnyPlugin, Description, Problem};

mod convert;
pub mod v0_2;
mod v0_3;
pub mod v0_5;
pub mod v0_6;

/// What `wit-bindgen` makes of the imports of version 0.1.0.
#[allow(
    missing_docs,
    missing_debug_implementations,
    unreachable_pub,
    unsafe_code,
    unused,
    unused_qualifications,
    clippy::all,
    reason = "generated: the component ABI is raw pointers, and the WIT file has the documentation"
)]
pub mod bindings {
    include!("guest/generated/circuit_plugin.rs");
}

use bindings::aureole::circuit::log;
use bindings::aureole::circuit::types;

/// Longest panic message sent to the log. 2 KiB: what the host keeps of a line.
const PANIC_BYTES_MAX: usize = 2 << 10;

/// A plugin as the component's export.
#[derive(Debug)]
pub struct Component<P>(PhantomData<P>);

fn described<P: AnyPlugin>() -> Description {
    native::describe::<P>().unwrap_or_else(|error| {
        // The contract has no error here, and there is nothing a caller could change.
        log::write(log::Level::Error, &chain(&error));
        std::process::abort()
    })
}

/// A panic in WASM is a bare `unreachable`; the hook tells the host what it was.
fn report_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        std::panic::set_hook(Box::new(|info| {
            let mut message = info.to_string();
            let end = message.floor_char_boundary(PANIC_BYTES_MAX);
            message.truncate(end);
            log::write(log::Level::Error, &message);
        }));
    });
}

fn error(error: Error) -> types::Error {
    match error {
        Error::Params(problem) => types::Error::Params(convert::problem(problem)),
        Error::Input(problem) => types::Error::Input(convert::problem(problem)),
        other => types::Error::Internal(chain(&other)),
    }
}

/// An error and its causes in one line.
fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}
