//! An interpreter of straight-line code over columns. All threads run the same instructions, each on its own rows.

use crate::{Buffer, Element, Prime, launch::Work};

/// Where a value is: at `(row + rotation) & mask` of a buffer. An empty buffer stands for the last result.
///
/// So a constant has the mask zero, and a register has one value for each thread.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Place<'a, P: Prime> {
    /// The values.
    pub values: Buffer<'a, Element<P>>,
    /// Added to the row, modulo 2^32.
    pub rotation: u32,
    /// Keeps the index in range.
    pub mask: u32,
}

/// What an instruction computes from its operands a, b, c and d.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u64)]
pub enum Operation {
    /// `a`.
    Copy,
    /// `a + b`.
    Add,
    /// `a - b`.
    Sub,
    /// `a b`.
    Mul,
    /// `a b + c d`.
    MulPair,
}

/// One step.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Instruction<'a, P: Prime> {
    /// What it computes.
    pub operation: Operation,
    /// What it reads.
    pub operands: [Place<'a, P>; 4],
    /// Where the result goes, unless only the next instruction reads it.
    pub target: Place<'a, P>,
}

/// Runs a program on each row.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Run<'a, P: Prime> {
    /// The program.
    pub instructions: Buffer<'a, Instruction<'a, P>>,
    /// The rows of each column.
    pub rows: usize,
    /// How many threads share them.
    pub threads: usize,
}

impl<P: Prime> Place<'_, P> {
    /// The last result.
    pub const LAST: Self = Self {
        values: Buffer::EMPTY,
        rotation: 0,
        mask: 0,
    };

    #[inline(always)]
    fn index(self, row: usize) -> Option<usize> {
        let index = (row as u32).wrapping_add(self.rotation) & self.mask;
        (self.values.length() > 0).then_some(index as usize)
    }

    #[inline(always)]
    fn read(self, row: usize, last: Element<P>) -> Element<P> {
        self.index(row).map_or(last, |index| self.values.get(index))
    }
}

impl<P: Prime> Work for Run<'_, P> {
    fn threads(&self) -> usize {
        self.threads
    }

    #[inline(always)]
    fn run(&self, mut row: usize) {
        while row < self.rows {
            let mut last = Element::ZERO;
            for index in 0..self.instructions.length() {
                let instruction = self.instructions.get(index);
                let [a, b, c, d] = instruction.operands;
                let (a, b) = (a.read(row, last), b.read(row, last));
                last = match instruction.operation {
                    Operation::Copy => a,
                    Operation::Add => a + b,
                    Operation::Sub => a - b,
                    Operation::Mul => a * b,
                    Operation::MulPair => {
                        Element::dot([a, c.read(row, last)], [b, d.read(row, last)])
                    }
                };
                if let Some(index) = instruction.target.index(row) {
                    instruction.target.values.set(index, last);
                }
            }
            row += self.threads;
        }
    }
}
