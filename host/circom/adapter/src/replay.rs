//! Runs circom's code on the wires of a forged witness, so that each `assert` judges their values.
//!
//! circom assigns every signal through `Fr_copy`. The linker replaces that function only in a plugin for replays.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;

use aureole_circom_tables::{Element, Input, Tables};

use crate::circom;

/// A number of circom begins with a short value and its flags. These say that its next 32 bytes are a plain integer.
const LONG_HEAD: [u8; 8] = [0, 0, 0, 0, 0, 0, 0, 0x80];
const NUMBER_BYTES: u32 = 40;

#[derive(Default)]
struct Replay {
    /// The address that was copied last.
    last_source: u32,
    /// The addresses of all signals.
    signals: Range<u32>,
    /// The target and the source of each copy between two signals.
    copies: Vec<(u32, u32)>,
    /// By its address, the value that a signal gets in place of the computed one.
    forged: BTreeMap<u32, Element>,
}

thread_local! {
    static REPLAY: RefCell<Replay> = RefCell::default();
}

/// As [`circom::run`], where the last input has the values of all wires.
pub(crate) fn run(
    tables: &Tables,
    signals: u32,
    inputs: &[Input],
    values: &[Element],
) -> Result<(), String> {
    let (wires, inputs) = inputs.split_last().ok_or("the wires are missing")?;
    circom::fill_memory(&tables.memory.unpack());
    let address = |wire| {
        circom::wire(wire);
        REPLAY.with_borrow(|replay| replay.last_source)
    };
    let addresses = (0..wires.size).map(address);
    let mut forged = BTreeMap::from_iter(addresses.zip(values[wires.places()].iter().copied()));
    let first = address(0);
    REPLAY.with_borrow_mut(|replay| replay.signals = first..first + signals * NUMBER_BYTES);

    // Of two signals that `<==` makes equal, circom keeps a wire for one. An honest run shows which belong together.
    circom::run(tables, inputs, values)?;
    for (target, source) in REPLAY.take().copies.into_iter().rev() {
        if let Some(&value) = forged.get(&target) {
            forged.entry(source).or_insert(value);
        }
    }
    REPLAY.with_borrow_mut(|replay| replay.forged = forged);
    circom::run(tables, inputs, values)
}

#[unsafe(export_name = "replay.Fr_copy")]
extern "C" fn copy(target: u32, source: u32) {
    let forged = REPLAY.with_borrow_mut(|replay| {
        replay.last_source = source;
        if replay.signals.contains(&target) && replay.signals.contains(&source) {
            replay.copies.push((target, source));
        }
        replay.forged.get(&target).copied()
    });
    let rest = LONG_HEAD.len() as u32;
    let (head, value) = (circom::read(source), circom::read(source + rest));
    circom::write(
        target,
        forged.map_or(&head[..LONG_HEAD.len()], |_| &LONG_HEAD),
    );
    circom::write(target + rest, &forged.unwrap_or(value));
}
