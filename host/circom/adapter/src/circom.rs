//! Runs circom's witness module, which lives in a window of this module's memory.

use std::cell::RefCell;

use aureole_circom_tables::{Element, Input, Memory, Tables, Wire};
use aureole_sdk::guest::bindings::aureole::circuit::log;
use ruint::aliases::U256;

// The exports of circom's module.
#[link(wasm_import_module = "circom")]
unsafe extern "C" {
    safe fn init(sanity_check: u32);
    #[link_name = "getSharedRWMemoryStart"]
    safe fn shared_address() -> u32;
    #[link_name = "setInputSignal"]
    safe fn set_input(hash_high: u32, hash_low: u32, position: u32);
    #[link_name = "getWitness"]
    safe fn load_wire(wire: Wire);
    #[link_name = "getMessageChar"]
    safe fn next_character() -> u32;
}

// Constants of the linker.
#[link(wasm_import_module = "linker")]
unsafe extern "C" {
    safe fn tables_start() -> *const u8;
    safe fn tables_length() -> usize;
    safe fn window_start() -> *mut u8;
}

/// The codes with which circom's module reports a failure.
const ASSERT_FAILED: u32 = 4;
const STACK_FULL: u32 = 5;
const INDEX_OUT_OF_BOUNDS: u32 = 7;
/// circom 2.3 reports these two with `--sanity_check 3`.
const DIVISION_BY_ZERO: u32 = 8;
const INDEX_TOO_LARGE: u32 = 9;

/// What circom's code has reported during this call.
#[derive(Default)]
struct Reports {
    /// The template and line of a failure, and then those of each caller.
    places: Vec<String>,
    /// The first failure's code.
    code: Option<u32>,
    /// The number of the template or function that divided last.
    divider: u32,
    /// The number of the first one that divided by zero.
    divided_by_zero: Option<u32>,
    /// The parts of the line that `log` is writing.
    log_line: Vec<String>,
}

thread_local! {
    static REPORTS: RefCell<Reports> = RefCell::default();
}

pub(crate) fn tables() -> Tables {
    // SAFETY: the linker has put so many bytes there, and no code writes to them.
    Tables::from_bytes(unsafe { std::slice::from_raw_parts(tables_start(), tables_length()) })
}

/// Computes all signals. An error says where the circuit refuses the input, and shows no value.
pub(crate) fn run(tables: &Tables, inputs: &[Input], values: &[Element]) -> Result<(), String> {
    crate::arithmetic::PRIME.set(tables.layout.prime);
    fill_memory(&tables.memory.unpack());
    init(0);
    for input in inputs.iter().filter(|input| !input.is_bus) {
        let hash = input.hash();
        for (position, value) in (0..).zip(&values[input.places()]) {
            write(shared_address(), value);
            // The last of these calls runs the circuit.
            set_input((hash >> 32) as u32, hash as u32, position);
        }
    }
    let reports = REPORTS.take();
    if let Some(divider) = reports.divided_by_zero {
        let divider = &tables.dividers[divider as usize];
        return Err(format!("{divider} divides by zero with `\\` or `%`"));
    }
    let failure = match reports.code {
        None => return Ok(()),
        Some(ASSERT_FAILED) => "an `assert` or a `===` fails".to_owned(),
        Some(INDEX_OUT_OF_BOUNDS) => "an index is outside its array".to_owned(),
        Some(DIVISION_BY_ZERO) => "a number is divided by zero".to_owned(),
        Some(INDEX_TOO_LARGE) => "an index has more than 32 bits".to_owned(),
        Some(code) => format!("circom's witness module fails with code {code}"),
    };
    Err(format!("{failure}: {}", reports.places.join("; ")))
}

/// A wire's value, after [`run`].
pub(crate) fn wire(wire: Wire) -> Element {
    load_wire(wire);
    read(shared_address())
}

pub(crate) fn fill_memory(memory: &Memory) {
    for (address, bytes) in &memory.segments {
        write(*address, bytes);
    }
    let mut label = 0_u32;
    for (address, step) in (memory.labels_address..)
        .step_by(4)
        .zip(&memory.label_steps)
    {
        label = label.wrapping_add(*step);
        write(address, &label.to_le_bytes());
    }
}

/// The number at an address of circom's memory.
pub(crate) fn read(address: u32) -> Element {
    // SAFETY: circom's addresses lie in its window, where Rust keeps nothing.
    unsafe {
        window_start()
            .add(address as usize)
            .cast::<Element>()
            .read()
    }
}

/// Writes to an address of circom's memory.
pub(crate) fn write(address: u32, bytes: &[u8]) {
    // SAFETY: as in `read`.
    unsafe {
        window_start()
            .add(address as usize)
            .copy_from(bytes.as_ptr(), bytes.len())
    }
}

pub(crate) fn note_division_by_zero() {
    REPORTS.with_borrow_mut(|reports| {
        reports.divided_by_zero.get_or_insert(reports.divider);
    });
}

/// The linker puts a call of this before each `\` and `%`.
#[unsafe(export_name = "linker.enter_division")]
extern "C" fn enter_division(divider: u32) {
    REPORTS.with_borrow_mut(|reports| reports.divider = divider);
}

fn message() -> String {
    let characters = std::iter::repeat_with(|| next_character() as u8);
    let bytes = Vec::from_iter(characters.take_while(|&byte| byte != 0));
    String::from_utf8_lossy(&bytes).into_owned()
}

#[unsafe(export_name = "runtime.printErrorMessage")]
extern "C" fn print_error_message() {
    let place = message();
    REPORTS.with_borrow_mut(|reports| reports.places.push(place));
}

#[unsafe(export_name = "runtime.exceptionHandler")]
extern "C" fn exception_handler(code: u32) {
    // circom expects this call not to return. Only with a full stack would it then go on to compute.
    if code == STACK_FULL {
        log::write(
            log::Level::Error,
            "the variables of circom's functions have filled their stack",
        );
        std::process::abort();
    }
    REPORTS.with_borrow_mut(|reports| {
        reports.code.get_or_insert(code);
    });
}

/// `log` can show private values. A node discards the level `debug`, so only the author sees them.
#[unsafe(export_name = "runtime.writeBufferMessage")]
extern "C" fn write_buffer_message() {
    let part = message();
    REPORTS.with_borrow_mut(|reports| match &*part {
        "\n" => log::write(
            log::Level::Debug,
            &std::mem::take(&mut reports.log_line).join(" "),
        ),
        _ => reports.log_line.push(part),
    });
}

#[unsafe(export_name = "runtime.showSharedRWMemory")]
extern "C" fn show_shared_memory() {
    let number = U256::from_le_bytes(read(shared_address()));
    REPORTS.with_borrow_mut(|reports| reports.log_line.push(number.to_string()));
}

/// Every module of circom 2.2.0 imports this, and none calls it.
#[unsafe(export_name = "runtime.printDebug")]
extern "C" fn print_debug(_: u32) {}
