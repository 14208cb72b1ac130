//! Answers the standard library's system calls, inside a plugin.
//!
//! This file is a crate of its own, which each build compiles for `wasm32-wasip1`. `link.rs` connects WASI's function
//! `NAME` to the export `aureole_system_NAME`. The pointers come from the standard library, and are valid as WASI
//! specifies. No answer depends on the machine or the moment.

use std::cell::{Cell, RefCell};
use std::hash::RandomState;
use std::slice;

/// Printed bytes of one call that reach the log. The host keeps twice as many, so a panic's message still fits.
const PRINTED_BYTES_MAX: usize = 32 << 10;

/// Nanoseconds between two readings of a clock. Code that divides by elapsed milliseconds must not get zero.
const TICK: u64 = 1_000_000;

/// Each variable as `NAME=VALUE` and a zero byte.
const VARIABLES: &str = include_str!("variables");

const SUCCESS: u32 = 0;
const BAD_DESCRIPTOR: u32 = 8;

/// The log's level that only the author sees.
const DEBUG: u32 = 0;

thread_local! {
    static HAS_STARTED: Cell<bool> = const { Cell::new(false) };
    static NOW: Cell<u64> = const { Cell::new(0) };
    static PRINTED_BYTES: Cell<usize> = const { Cell::new(0) };
    static LINE: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

#[link(wasm_import_module = "aureole:circuit/log@0.1.0")]
unsafe extern "C" {
    #[link_name = "write"]
    fn write_log(level: u32, text: *const u8, length: usize);
}

#[link(wasm_import_module = "plugin")]
unsafe extern "C" {
    /// The source that the plugin has registered with getrandom 0.2. The call fails without such a source.
    #[link_name = "__getrandom_custom"]
    fn own_random(bytes: *mut u8, length: usize) -> u32;
}

/// Runs before any code of the plugin.
#[unsafe(no_mangle)]
unsafe extern "C" fn aureole_system_start() {
    // The standard library asks only once for the keys of hash maps. So any later request may be for a secret.
    std::hint::black_box(RandomState::new());
    HAS_STARTED.set(true);
    for variable in VARIABLES.split_terminator('\0') {
        if let Some((name, value)) = variable.split_once('=') {
            unsafe { std::env::set_var(name, value) };
        }
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn aureole_system_random_get(bytes: *mut u8, length: usize) -> u32 {
    unsafe { bytes.write_bytes(0, length) };
    assert!(
        !HAS_STARTED.get() || unsafe { own_random(bytes, length) } == SUCCESS,
        "the circuit asks for random bytes, and the sandbox has none: take a seed from the input"
    );
    SUCCESS
}

/// The C library then keeps the variables that the plugin sets.
#[unsafe(no_mangle)]
extern "C" fn aureole_system_environ_sizes_get(count: &mut usize, bytes: &mut usize) -> u32 {
    (*count, *bytes) = (0, 0);
    SUCCESS
}

#[unsafe(no_mangle)]
extern "C" fn aureole_system_clock_time_get(_clock: u32, _precision: u64, time: &mut u64) -> u32 {
    NOW.set(NOW.get() + TICK);
    *time = NOW.get();
    SUCCESS
}

/// Ends a sleep at once, with one event of a clock. Both structures begin with the caller's tag.
#[unsafe(no_mangle)]
extern "C" fn aureole_system_poll_oneoff(
    tag: &u64,
    event: &mut [u64; 4],
    _count: usize,
    events: &mut usize,
) -> u32 {
    (*event, *events) = ([*tag, 0, 0, 0], 1);
    SUCCESS
}

/// Says that no folder is open, so every file is missing.
#[unsafe(no_mangle)]
extern "C" fn aureole_system_fd_prestat_get(_descriptor: u32, _status: *mut u8) -> u32 {
    BAD_DESCRIPTOR
}

#[repr(C)]
struct Buffer(*const u8, usize);

/// Without files, the descriptor is standard output or standard error.
#[unsafe(no_mangle)]
unsafe extern "C" fn aureole_system_fd_write(
    _descriptor: u32,
    buffers: *const Buffer,
    count: usize,
    written: &mut usize,
) -> u32 {
    *written = 0;
    for &Buffer(bytes, length) in unsafe { slice::from_raw_parts(buffers, count) } {
        if length > 0 {
            print(unsafe { slice::from_raw_parts(bytes, length) });
            *written += length;
        }
    }
    SUCCESS
}

#[unsafe(no_mangle)]
extern "C" fn aureole_system_proc_exit(status: i32) {
    panic!("the circuit ends the process with status {status}");
}

/// Stands for every import of wasm-bindgen.
#[unsafe(no_mangle)]
extern "C" fn aureole_system_javascript() {
    panic!(
        "the circuit calls JavaScript through wasm-bindgen, and the sandbox has none: keep that call behind \
         `cfg(target_os = \"unknown\")`"
    );
}

fn print(bytes: &[u8]) {
    let log = |text: &str| unsafe { write_log(DEBUG, text.as_ptr(), text.len()) };
    let Some(room) = PRINTED_BYTES_MAX.checked_sub(PRINTED_BYTES.get()) else {
        return;
    };
    PRINTED_BYTES.set(PRINTED_BYTES.get() + bytes.len());
    for &byte in bytes.iter().take(room) {
        match byte {
            b'\n' => log(&String::from_utf8_lossy(&LINE.take())),
            _ => LINE.with_borrow_mut(|line| line.push(byte)),
        }
    }
    if bytes.len() > room {
        log(&format!(
            "(this call has printed {PRINTED_BYTES_MAX} bytes, and the rest is left out)"
        ));
    }
}
