//! What a device, such as a GPU, must do to compute a whole proof in its own memory.
//!
//! A device is one more [`Arithmetic`]. Columns, domains, programs and bases that are made with it
//! call it in place of the processor's kernels. It serves one curve. Elements cross this interface in Montgomery form.

use std::{
    any::Any,
    fmt,
    ops::Range,
    panic::{AssertUnwindSafe, RefUnwindSafe, catch_unwind, resume_unwind},
};

use crate::{Arithmetic, Integer};

/// A GPU, as a prover sees it. A prover whose curve it does not serve never asks for it.
pub trait Card: fmt::Debug + Send + Sync {
    /// Its arithmetic, and the bytes that a new key's tables may take. `None` leaves a circuit of 2^k rows to the
    /// processor.
    fn offer(&self, k: u32) -> Option<(Arithmetic, u64)>;

    /// Hears of a fault, after the prover has dropped its keys on the card.
    fn after_fault(&self, fault: &Fault);

    /// What has gone wrong since the last call, for the operator's log.
    fn take_problems(&self) -> Vec<String>;
}

/// The operations of a device. They take effect in the order of the calls, from whichever thread.
///
/// None returns an error. If the device fails, the operation [raises](Fault::raise) a fault.
pub trait Device: fmt::Debug + RefUnwindSafe + Send + Sync {
    /// The prime of the scalars that it computes with.
    fn prime(&self) -> Integer;

    /// A column of zeros.
    fn zeros(&self, rows: usize) -> Memory;

    /// A column whose rows the caller writes before it reads them.
    fn unwritten(&self, rows: usize) -> Memory;

    /// Overwrites some rows with what `fill` writes. They are at most [`WRITTEN_ROWS_MAX`].
    fn write(&self, column: &Memory, rows: Range<usize>, fill: &mut dyn FnMut(&mut [Integer]));

    /// Overwrites the rows from one on, at most half as many as [`Device::write`]. Each gets the remainder of 64
    /// little-endian bytes.
    fn write_wide(&self, column: &Memory, first_row: usize, bytes: &[[u8; 64]]);

    /// Reads the rows from one on.
    fn read(&self, column: &Memory, first_row: usize, out: &mut [Integer]);

    /// Sets row i to `first * ratio^i`.
    fn write_geometric(&self, column: &Memory, first: Integer, ratio: Integer);

    /// Multiplies row i by `first * ratio^i`.
    fn scale(&self, column: &Memory, first: Integer, ratio: Integer);

    /// Runs the steps on each row. The columns are equally long, and a column that is written is read without rotation.
    fn run(&self, rows: usize, steps: &[Step<'_>]);

    /// Divides row by row. Returns `false` if a divisor is zero.
    fn divide(&self, column: &Memory, divisors: &Memory) -> bool;

    /// Replaces each row by the product of the rows before it.
    fn accumulate_product(&self, column: &Memory);

    /// Divides a polynomial by `X - root`, and drops the remainder.
    fn remove_root(&self, coefficients: &Memory, root: Integer);

    /// The value of each polynomial at its point.
    fn evaluate(&self, queries: &[(&Memory, Integer)]) -> Vec<Integer>;

    /// Prepares the evaluation of polynomials at the 2^k points `shift * root^i`.
    fn twiddles(&self, k: u32, root: Integer, shift: Integer) -> Memory;

    /// For each pair, evaluates the coefficients of the first column into the second.
    fn transform(&self, twiddles: &Memory, pairs: &[[&Memory; 2]]);

    /// The permuted input and table of halo2's lookup argument, unless an input is not in the table.
    fn permute_lookup(&self, input: &Memory, table: &Memory, usable: usize) -> Option<[Memory; 2]>;

    /// Takes points, as the words of x and of y.
    fn points(&self, words: &[u64]) -> Memory;

    /// So many copies of the points. Each copy is the one before it, doubled so many times.
    fn table(&self, points: &Memory, copies: usize, doublings: usize) -> Memory;

    /// The bucket sums of one MSM for each column, as the words of Jacobian points.
    ///
    /// Bucket b of a set has the digit b + 1. Each set gives `window_bits` points: the sum of all its buckets, and then
    /// for each bit the sum of the buckets whose number has it.
    fn bucket_sums(&self, table: &Memory, windows: Windows, columns: &[&Memory]) -> Vec<u64>;
}

/// The most rows of one [`Device::write`]. They stay in the processor's cache until they are sent.
pub const WRITTEN_ROWS_MAX: usize = 1 << 15;

/// Something in a device's memory. Only that device knows its type.
pub struct Memory(AssertUnwindSafe<Box<dyn Any + Send + Sync>>);

/// How an MSM cuts its scalars.
#[derive(Clone, Copy, Debug)]
pub struct Windows {
    /// The bits of a signed digit.
    pub window_bits: usize,
    /// The windows that one copy of the points serves. Each has its own set of buckets.
    pub sets: usize,
    /// The points of one copy.
    pub points: usize,
}

/// A value of each row.
#[derive(Clone, Copy, Debug)]
pub enum Value<'a> {
    /// What an earlier step has computed.
    Register(usize),
    /// A column's value, so many rows further down.
    Column(&'a Memory, i32),
    /// The same on each row.
    Constant(Integer),
}

/// What a step computes.
#[derive(Clone, Copy, Debug)]
pub enum Formula<'a> {
    /// `a`.
    Copy(Value<'a>),
    /// `a + b`.
    Add([Value<'a>; 2]),
    /// `a - b`.
    Sub([Value<'a>; 2]),
    /// `a b`.
    Mul([Value<'a>; 2]),
    /// `a b + c d`.
    MulPair([Value<'a>; 4]),
}

/// A formula, and the register or column for its result.
pub type Step<'a> = (Formula<'a>, Value<'a>);

/// Why a device could not go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Its memory is full. It still works.
    Full,
    /// It has failed, for this reason.
    Broken(String),
}

impl Memory {
    /// Hides a device's own type.
    pub fn new(own: impl Any + Send + Sync) -> Self {
        // The libraries' keys contain this type, and their users may catch panics around them.
        Self(AssertUnwindSafe(Box::new(own)))
    }

    /// The device's own type.
    ///
    /// # Panics
    /// If it has another one.
    #[must_use]
    #[allow(
        clippy::expect_used,
        reason = "a device gets back only what it has made"
    )]
    pub fn get<T: Any>(&self) -> &T {
        self.0.downcast_ref().expect("memory of another kind")
    }
}

impl fmt::Debug for Memory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Memory")
    }
}

impl Fault {
    /// Unwinds to [`Fault::catch`], without a panic's message. So the protocol needs no second kind of error.
    pub fn raise(self) -> ! {
        resume_unwind(Box::new(self))
    }

    /// Does work with a device. A panic goes on unwinding.
    ///
    /// # Errors
    /// The fault that the work raised.
    pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Self> {
        catch_unwind(AssertUnwindSafe(work)).map_err(|payload| match payload.downcast() {
            Ok(fault) => *fault,
            Err(panic) => resume_unwind(panic),
        })
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Full => f.write_str("its memory is full"),
            Self::Broken(reason) => f.write_str(reason),
        }
    }
}

impl std::error::Error for Fault {}
