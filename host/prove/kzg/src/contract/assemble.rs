//! Turns a verifier's Yul into bytecode, so that nodes need no compiler.
//!
//! The bytes are exactly those of solc 0.8.19 with all optimisation off. Users need not trust this file: they can
//! compile the Yul and compare, as the tests do for each contract.

use std::iter::Peekable;

use super::yul::{Expression, Program, Tokens};

const EQ: u8 = 0x14;
const ISZERO: u8 = 0x15;
const POP: u8 = 0x50;
const JUMP: u8 = 0x56;
const JUMPI: u8 = 0x57;
const JUMPDEST: u8 = 0x5b;
const PUSH1: u8 = 0x60;
const DUP1: u8 = 0x80;
const SWAP1: u8 = 0x90;
const INVALID: u8 = 0xfe;

/// The label of the table, which follows the code.
const TABLE: usize = 0;

struct Assembler<'a> {
    words: Peekable<Tokens<'a>>,
    code: Vec<u8>,
    /// Bytes of an address in the code.
    width: usize,
    /// The address of each label.
    labels: Vec<usize>,
    /// Where in the code a label's address is still to be written.
    references: Vec<(usize, usize)>,
    /// The variables on the stack, from its bottom. Other entries have an empty name.
    stack: Vec<&'a str>,
    functions: Vec<(&'a str, usize)>,
}

/// Assembles a program. Nothing if it uses more of Yul than verifiers do.
pub(super) fn bytecode(program: &Program) -> Option<Vec<u8>> {
    // Addresses are as short as the code's size allows.
    (2..=4).find_map(|width| {
        let mut assembler = Assembler {
            words: Tokens(&program.code).peekable(),
            code: Vec::new(),
            width,
            labels: vec![0],
            references: Vec::new(),
            stack: Vec::new(),
            functions: Vec::new(),
        };
        assembler.block()?;
        assembler.link(&program.table)
    })
}

fn opcode(name: &str) -> Option<u8> {
    Some(match name {
        "add" => 0x01,
        "sub" => 0x03,
        "mod" => 0x06,
        "addmod" => 0x08,
        "mulmod" => 0x09,
        "lt" => 0x10,
        "eq" => EQ,
        "iszero" => ISZERO,
        "and" => 0x16,
        "or" => 0x17,
        "shl" => 0x1b,
        "shr" => 0x1c,
        "keccak256" => 0x20,
        "callvalue" => 0x34,
        "calldataload" => 0x35,
        "calldatasize" => 0x36,
        "calldatacopy" => 0x37,
        "datacopy" => 0x39,
        "returndatasize" => 0x3d,
        "pop" => POP,
        "mload" => 0x51,
        "mstore" => 0x52,
        "mstore8" => 0x53,
        "gas" => 0x5a,
        "return" => 0xf3,
        "staticcall" => 0xfa,
        "revert" => 0xfd,
        _ => return None,
    })
}

// === impl Assembler ===

impl<'a> Assembler<'a> {
    /// Appends the table and fills in the addresses.
    fn link(mut self, table: &[u8]) -> Option<Vec<u8>> {
        if !table.is_empty() {
            self.code.push(INVALID);
            self.labels[TABLE] = self.code.len();
            self.code.extend(table);
        }
        if self.words.next().is_some() || self.code.len() as u64 >= 1 << (8 * self.width) {
            return None;
        }
        for (at, label) in self.references {
            let address = self.labels[label].to_be_bytes();
            self.code[at..at + self.width].copy_from_slice(&address[address.len() - self.width..]);
        }
        Some(self.code)
    }

    fn block(&mut self) -> Option<()> {
        let height = self.stack.len();
        self.statements()?;
        self.pop_to(height);
        Some(())
    }

    /// A block whose variables stay on the stack.
    fn statements(&mut self) -> Option<()> {
        self.take("{")?;
        while self.take("}").is_none() {
            match self.words.peek() {
                Some(&"{") => self.block()?,
                _ => self.statement()?,
            }
        }
        Some(())
    }

    fn statement(&mut self) -> Option<()> {
        match self.words.next()? {
            "let" => {
                let name = self.words.next()?;
                match self.take(":=") {
                    Some(_) => self.value()?,
                    None => self.push(&[0]),
                }
                self.stack.push(name);
            }
            "if" => {
                let end = self.condition()?;
                self.block()?;
                self.place(end);
            }
            "for" => self.for_loop()?,
            "switch" => self.switch()?,
            "function" => self.function()?,
            name if self.take(":=").is_some() => {
                self.value()?;
                let depth = self.depth(name, 0)?;
                self.code.extend([SWAP1 + depth, POP]);
            }
            name => {
                let arguments = Expression::arguments(&mut self.words)?;
                self.evaluate(&Expression::Call(name, arguments), 0)?;
            }
        }
        Some(())
    }

    /// Reads a condition, and returns the label that the code jumps to if it is false.
    fn condition(&mut self) -> Option<usize> {
        let otherwise = self.label();
        self.value()?;
        self.code.push(ISZERO);
        self.jump(JUMPI, otherwise);
        Some(otherwise)
    }

    fn for_loop(&mut self) -> Option<()> {
        let (height, start) = (self.stack.len(), self.label());
        self.statements()?;
        self.place(start);
        let end = self.condition()?;
        let step = self.skip_block()?;
        self.block()?;
        // solc's target for `continue`.
        self.code.push(JUMPDEST);
        self.skipped_block(step)?;
        self.jump(JUMP, start);
        self.place(end);
        self.pop_to(height);
        Some(())
    }

    fn switch(&mut self) -> Option<()> {
        let (height, end, mut cases) = (self.stack.len(), self.label(), Vec::new());
        self.value()?;
        self.stack.push("");
        while self.take("case").is_some() {
            let label = self.label();
            self.value()?;
            self.code.extend([DUP1 + 1, EQ]);
            self.jump(JUMPI, label);
            cases.push((label, self.skip_block()?));
        }
        for (label, body) in cases {
            self.jump(JUMP, end);
            self.place(label);
            self.skipped_block(body)?;
        }
        self.place(end);
        self.pop_to(height);
        Some(())
    }

    /// A function with two parameters and one result.
    fn function(&mut self) -> Option<()> {
        let name = self.words.next()?;
        let [Expression::Name(first), Expression::Name(second)] =
            Expression::arguments(&mut self.words)?[..]
        else {
            return None;
        };
        self.take("-")?;
        self.take(">")?;
        let frame = vec![second, first, self.words.next()?];
        let outer = std::mem::replace(&mut self.stack, frame);
        let (entry, after) = (self.label(), self.label());
        self.jump(JUMP, after);
        self.place(entry);
        self.push(&[0]);
        self.block()?;
        // Leaves the result in place of the return address, which lies below the parameters.
        self.code
            .extend([JUMPDEST, SWAP1 + 2, SWAP1 + 1, POP, POP, JUMP]);
        self.place(after);
        self.stack = outer;
        self.functions.push((name, entry));
        Some(())
    }

    /// Skips a block without inner blocks, whose code belongs further down, and returns where it begins.
    fn skip_block(&mut self) -> Option<Peekable<Tokens<'a>>> {
        let start = self.words.clone();
        self.take("{")?;
        let brace = self.words.find(|word| matches!(*word, "{" | "}"))?;
        (brace == "}").then_some(start)
    }

    fn skipped_block(&mut self, start: Peekable<Tokens<'a>>) -> Option<()> {
        let rest = std::mem::replace(&mut self.words, start);
        self.block()?;
        self.words = rest;
        Some(())
    }

    fn value(&mut self) -> Option<()> {
        let expression = Expression::read(&mut self.words)?;
        self.evaluate(&expression, 0)
    }

    /// `above` counts the intermediate values that lie on top of the variables.
    fn evaluate(&mut self, expression: &Expression<'_>, above: usize) -> Option<()> {
        match expression {
            Expression::Number(number) => {
                let first = number.iter().position(|byte| *byte != 0);
                self.push(&number[first.unwrap_or(31)..]);
            }
            Expression::Name("true") => self.push(&[1]),
            Expression::Name(name) => self.code.push(DUP1 + self.depth(name, above)?),
            Expression::Call("dataoffset", _) => self.push_label(TABLE),
            Expression::Call(name, arguments) => match opcode(name) {
                Some(opcode) => {
                    self.arguments(arguments, above)?;
                    self.code.push(opcode);
                }
                None => {
                    let (_, entry) = *self.functions.iter().find(|(known, _)| known == name)?;
                    let back = self.label();
                    self.push_label(back);
                    self.arguments(arguments, above + 1)?;
                    self.jump(JUMP, entry);
                    self.place(back);
                }
            },
        }
        Some(())
    }

    fn arguments(&mut self, arguments: &[Expression<'_>], above: usize) -> Option<()> {
        let mut each = arguments.iter().rev().zip(above..);
        each.try_for_each(|(argument, above)| self.evaluate(argument, above))
    }

    /// How many entries lie on a variable. The EVM reaches 16.
    fn depth(&self, name: &str, above: usize) -> Option<u8> {
        let depth = self.stack.iter().rev().position(|known| *known == name)?;
        u8::try_from(depth + above).ok().filter(|depth| *depth < 16)
    }

    fn take(&mut self, word: &str) -> Option<&'a str> {
        self.words.next_if(|next| *next == word)
    }

    fn push(&mut self, bytes: &[u8]) {
        self.code.push(PUSH1 - 1 + bytes.len() as u8);
        self.code.extend(bytes);
    }

    fn pop_to(&mut self, height: usize) {
        self.code.extend(self.stack.drain(height..).map(|_| POP));
    }

    fn label(&mut self) -> usize {
        self.labels.push(0);
        self.labels.len() - 1
    }

    fn place(&mut self, label: usize) {
        self.labels[label] = self.code.len();
        self.code.push(JUMPDEST);
    }

    fn push_label(&mut self, label: usize) {
        self.references.push((self.code.len() + 1, label));
        self.push(&vec![0; self.width]);
    }

    fn jump(&mut self, opcode: u8, label: usize) {
        self.push_label(label);
        self.code.push(opcode);
    }
}
