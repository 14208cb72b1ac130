//! A smaller form of a contract, for circuits whose straight-line contract Ethereum does not take.
//!
//! Most of the generated code computes with field elements, and each step takes about 14 bytes. Here a step is an
//! instruction of 4 bytes in a table, which a loop runs. The code before (which reads the calldata) and after (the
//! pairing) stays as it is. The contract computes the same values at the same places, for more gas.

use std::{collections::HashMap, iter::Peekable};

use super::{
    LEAVE,
    cost::Cost,
    loops::LAST_SUM,
    yul::{Expression, Program, Tokens},
};

/// Ends the last statement that reads a point from the calldata.
const LAST_READ: &str = "success := and(validate_ec_point(x, y), success)";
/// Begins the pairing, the last step.
const PAIRING: &str = "success := and(eq(staticcall(gas(), 0x8,";
/// Draws the weights of accumulators, shortly before the pairing. The table has no instruction for it.
const HASH: &str = "keccak256(";
/// Bytes of a word of memory.
const WORD: u32 = 32;
/// Addresses in instructions count words and have 14 bits.
const ADDRESSES: u32 = 1 << 14;
/// Words for variables and intermediate results.
const VARIABLES: u32 = 8;
/// Bytes of code that copy the table to memory.
const TABLE_FRAME_BYTES: u64 = 12;

/// The operations, the most frequent ones first. `a` and `b` are addresses, and `to` is where the result goes. It
/// moves on by a word after each instruction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operation {
    Multiply,
    Copy,
    CopyTwo,
    Subtract,
    Add,
    /// Adds a product to the word before `to`.
    AddProduct,
    MultiplyNegated,
    Negate,
    /// Moves `to`.
    Aim,
    PointTimes,
    PointPlus,
    Power,
}

/// What each operation does, in their order.
const OPERATIONS: [(Operation, &str); 12] = [
    (
        Operation::Multiply,
        "mstore(to, mulmod(mload(a), mload(b), f_q))",
    ),
    (Operation::Copy, "mstore(to, mload(a))"),
    (
        Operation::CopyTwo,
        "mstore(to, mload(a)) to := add(to, 32) mstore(to, mload(b))",
    ),
    (
        Operation::Subtract,
        "mstore(to, addmod(mload(a), sub(f_q, mload(b)), f_q))",
    ),
    (
        Operation::Add,
        "mstore(to, addmod(mload(a), mload(b), f_q))",
    ),
    (
        Operation::AddProduct,
        "to := sub(to, 32) mstore(to, addmod(mload(to), mulmod(mload(a), mload(b), f_q), f_q))",
    ),
    (
        Operation::MultiplyNegated,
        "mstore(to, mulmod(mload(a), sub(f_q, mload(b)), f_q))",
    ),
    (Operation::Negate, "mstore(to, sub(f_q, mload(a)))"),
    (Operation::Aim, "to := sub(a, 32)"),
    (
        Operation::PointTimes,
        "success := and(staticcall(gas(), 0x7, a, 0x60, b, 0x40), success) to := sub(to, 32)",
    ),
    (
        Operation::PointPlus,
        "success := and(staticcall(gas(), 0x6, a, 0x80, b, 0x40), success) to := sub(to, 32)",
    ),
    (
        Operation::Power,
        "success := and(staticcall(gas(), 0x5, a, 0xc0, b, 0x20), success) to := sub(to, 32)",
    ),
];

/// Runs once for each instruction, beside its operation.
const DECODE: &str = "let step := mload(at) let a := and(shr(237, step), 0x7ffe0) \
                      let b := and(shr(223, step), 0x7ffe0)";

/// Turns statements into instructions.
struct Compiler<'a> {
    words: Peekable<Tokens<'a>>,
    steps: Vec<(Operation, u32, u32)>,
    /// The word that the next result goes to, if it is known.
    to: Option<u32>,
    /// The first word after the memory of the generated code. Variables are here, then constants.
    high: u32,
    variables: Vec<&'a str>,
    /// Intermediate results of the statement.
    intermediate: u32,
    constants: Vec<[u8; 32]>,
    known: HashMap<[u8; 32], u32>,
}

/// Rewrites a contract, and returns the gas of a call. As many steps go into the table as are necessary for `most_bytes`
/// of code. Nothing if the generated code has another form than expected, or uses more memory than instructions
/// can address.
pub(super) fn rewrite(
    source: &str,
    calldata_bytes: u64,
    numbers: u64,
    most_bytes: u64,
) -> Option<(Program, u64)> {
    let rest = source.strip_prefix('{')?;
    let read = rest.rfind(LAST_SUM).or_else(|| rest.rfind(LAST_READ))?;
    let end = read + rest.get(read..)?.find('}')? + 1;
    let (reading, rest) = rest.split_at_checked(end)?;
    let last = rest.find(HASH).or_else(|| rest.find(PAIRING))?;
    let (computing, pairing) = rest.split_at_checked(rest.get(..last)?.rfind('\n')? + 1)?;

    let (_, memory_bytes) = Cost::of_code(rest);
    // The pairing reads 12 words.
    let high = u32::try_from(memory_bytes / u64::from(WORD)).ok()? + 12;
    let constants = (high + VARIABLES) * WORD;
    let computing = computing.replace(LEAVE, "");
    let bytes = |code: &str| Cost::of_code(code).0.bytes;
    let fixed = bytes(reading) + bytes(pairing) + bytes(&run(0, 0)) + TABLE_FRAME_BYTES;
    let mut straight = bytes(&computing);
    let mut statements = statements(&computing).into_iter().peekable();
    let mut compiler = Compiler::new(high);
    while let Some(statement) =
        statements.next_if(|_| fixed + straight + compiler.table_bytes() > most_bytes)
    {
        straight -= bytes(statement);
        compiler.compile(statement)?;
    }
    let after: String = statements.collect();
    let steps = compiler.steps.clone();
    let table = compiler.table()?;

    let length = table.len();
    let end = constants as usize + length;
    let before = format!("{{\ndatacopy({constants}, dataoffset(\"table\"), {length}){reading}\n");
    let run = run(end - 4 * steps.len(), end);
    let straight = [&before, &after, pairing].concat();
    let mut cost = Cost::of(&straight, calldata_bytes, numbers, end as u64);
    // Copying the table takes 3 gas a word.
    cost.gas += 3 * length as u64 / u64::from(WORD);
    cost.gas += steps.iter().map(|(step, ..)| step.gas()).sum::<u64>();
    let code = [&before, &run, &after, pairing].concat();
    Some((Program { code, table }, cost.gas))
}

/// The code that runs the instructions between two addresses.
fn run(first: usize, end: usize) -> String {
    let mut code = format!(
        "            {LEAVE}            let to := 0\n            for {{ let at := {first} }} \
         lt(at, {end}) {{ at := add(at, 4) }} {{\n                {DECODE}\n                \
         switch and(shr(224, step), 15)\n"
    );
    for (index, (_, does)) in OPERATIONS.iter().enumerate() {
        code.push_str(&format!("                case {index} {{ {does} }}\n"));
    }
    code.push_str("                to := add(to, 32)\n            }\n");
    code
}

/// The statements outside of any block.
fn statements(code: &str) -> Vec<&str> {
    let (mut statements, mut start, mut end, mut depth) = (Vec::new(), 0, 0, 0_usize);
    for line in code.split_inclusive('\n') {
        end += line.len();
        depth = (depth + line.matches('{').count()).saturating_sub(line.matches('}').count());
        if depth == 0 {
            statements.extend(code.get(start..end));
            start = end;
        }
    }
    statements.extend(code.get(start..));
    statements
}

// === impl Operation ===

impl Operation {
    fn code(self) -> u32 {
        let mut operations = (0..).zip(OPERATIONS);
        let found = operations.find(|(_, (operation, _))| *operation == self);
        found.map_or(0, |(code, _)| code)
    }

    /// Gas of one instruction in the loop.
    fn gas(self) -> u64 {
        /// The loop's condition, its step, what finds the operation, and the jumps.
        const LOOP: u64 = 104;
        /// Comparing with the number of a case.
        const CASE: u64 = 22;
        let does = OPERATIONS.map(|(_, does)| does)[self.code() as usize];
        let cost = |code| Cost::of_code(code).0.gas + Cost::of_calls(code);
        LOOP + CASE * u64::from(self.code() + 1) + cost(DECODE) + cost(does)
    }
}

// === impl Compiler ===

impl<'a> Compiler<'a> {
    fn new(high: u32) -> Self {
        Self {
            words: Tokens("").peekable(),
            steps: Vec::new(),
            to: None,
            high,
            variables: Vec::new(),
            intermediate: 0,
            constants: Vec::new(),
            known: HashMap::new(),
        }
    }

    fn compile(&mut self, code: &'a str) -> Option<()> {
        self.words = Tokens(code).peekable();
        while self.words.peek().is_some() {
            self.statement()?;
        }
        Some(())
    }

    fn table_bytes(&self) -> u64 {
        (32 * self.constants.len() + 4 * self.steps.len()) as u64
    }

    /// Constants, then instructions.
    fn table(self) -> Option<Vec<u8>> {
        let mut table = self.constants.concat();
        for (operation, a, b) in self.steps {
            (a.max(b) < ADDRESSES).then_some(())?;
            table.extend((a << 18 | b << 4 | operation.code()).to_be_bytes());
        }
        Some(table)
    }

    fn statement(&mut self) -> Option<()> {
        self.intermediate = 0;
        match self.words.next()? {
            "{" => {
                while self.words.next_if_eq(&"}").is_none() {
                    self.statement()?;
                }
            }
            "let" => {
                let name = self.words.next()?;
                if self.words.next_if_eq(&":=").is_some() {
                    self.assign(name)?;
                }
            }
            "mstore" => {
                let arguments = Expression::arguments(&mut self.words)?;
                let [Expression::Number(address), value] = &arguments[..] else {
                    return None;
                };
                self.put(word(address)?, value)?;
            }
            "success" => {
                self.expect(":=")?;
                self.call()?;
            }
            name => {
                self.expect(":=")?;
                self.assign(name)?;
            }
        }
        Some(())
    }

    /// `success := and(eq(staticcall(gas(), CONTRACT, FROM, LENGTH, TO, LENGTH), 1), success)`.
    fn call(&mut self) -> Option<()> {
        let Expression::Call("and", and) = Expression::read(&mut self.words)? else {
            return None;
        };
        let Some(Expression::Call("eq", eq)) = and.first() else {
            return None;
        };
        let Some(Expression::Call("staticcall", call)) = eq.first() else {
            return None;
        };
        let [
            _,
            Expression::Number(contract),
            Expression::Number(from),
            _,
            Expression::Number(to),
            _,
        ] = &call[..]
        else {
            return None;
        };
        let operation = match contract[31] {
            5 => Operation::Power,
            6 => Operation::PointPlus,
            7 => Operation::PointTimes,
            _ => return None,
        };
        self.steps.push((operation, word(from)?, word(to)?));
        Some(())
    }

    fn assign(&mut self, name: &'a str) -> Option<()> {
        let value = Expression::read(&mut self.words)?;
        let variable = self.variable(name)?;
        // `sum := addmod(term, sum, f_q)`.
        if let Expression::Call("addmod", of) = &value
            && let [term, Expression::Name(sum), _] = &of[..]
            && *sum == name
        {
            let (a, b) = match term {
                Expression::Call("mulmod", factors) => {
                    (self.at(factors.first()?)?, self.at(factors.get(1)?)?)
                }
                term => (self.at(term)?, self.constant(one())),
            };
            self.aim(variable + 1);
            self.steps.push((Operation::AddProduct, a, b));
            return Some(());
        }
        self.put(variable, &value)
    }

    /// Computes a value and puts it into a word.
    fn put(&mut self, to: u32, value: &Expression<'a>) -> Option<()> {
        let step = match value {
            Expression::Call("mulmod", of) => match &of[..2.min(of.len())] {
                [Expression::Call("sub", negated), other]
                | [other, Expression::Call("sub", negated)] => (
                    Operation::MultiplyNegated,
                    self.at(other)?,
                    self.at(negated.get(1)?)?,
                ),
                [a, b] => (Operation::Multiply, self.at(a)?, self.at(b)?),
                _ => return None,
            },
            Expression::Call("addmod", of) => match &of[..2.min(of.len())] {
                [Expression::Call("sub", negated), other]
                | [other, Expression::Call("sub", negated)] => (
                    Operation::Subtract,
                    self.at(other)?,
                    self.at(negated.get(1)?)?,
                ),
                [a, b] => (Operation::Add, self.at(a)?, self.at(b)?),
                _ => return None,
            },
            Expression::Call("sub", of) => (Operation::Negate, self.at(of.get(1)?)?, 0),
            simple => (Operation::Copy, self.at(simple)?, 0),
        };
        self.aim(to);
        self.push(step);
        Some(())
    }

    /// The word that holds a value. What is not in memory yet is computed first.
    fn at(&mut self, value: &Expression<'a>) -> Option<u32> {
        match value {
            Expression::Number(number) => Some(self.constant(*number)),
            Expression::Name(name) => self.variable(name),
            Expression::Call("mload", address) => match &address[..] {
                [Expression::Number(address)] => word(address),
                _ => None,
            },
            Expression::Call("mulmod" | "addmod" | "sub", _) => {
                // From the end of the variables' words on.
                self.intermediate += 1;
                let free = VARIABLES.checked_sub(self.intermediate)?;
                let word = self.high + free;
                (free as usize >= self.variables.len()).then_some(())?;
                self.put(word, value)?;
                Some(word)
            }
            Expression::Call(..) => None,
        }
    }

    /// Adds an instruction whose result goes to `to`. Two words that follow each other are copied together.
    fn push(&mut self, (operation, a, b): (Operation, u32, u32)) {
        self.to = self.to.map(|to| to + 1);
        if operation == Operation::Copy
            && let Some(last) = self.steps.last_mut()
            && last.0 == Operation::Copy
        {
            *last = (Operation::CopyTwo, last.1, a);
            return;
        }
        self.steps.push((operation, a, b));
    }

    fn aim(&mut self, to: u32) {
        if self.to != Some(to) {
            self.steps.push((Operation::Aim, to, 0));
            self.to = Some(to);
        }
    }

    fn variable(&mut self, name: &'a str) -> Option<u32> {
        let place = match self.variables.iter().position(|known| *known == name) {
            Some(place) => place,
            None => {
                self.variables.push(name);
                self.variables.len() - 1
            }
        };
        let place = u32::try_from(place).ok()?;
        (place < VARIABLES).then_some(self.high + place)
    }

    fn constant(&mut self, number: [u8; 32]) -> u32 {
        let next = self.high + VARIABLES + self.constants.len() as u32;
        *self.known.entry(number).or_insert_with(|| {
            self.constants.push(number);
            next
        })
    }

    fn expect(&mut self, word: &str) -> Option<()> {
        self.words.next_if(|next| *next == word).map(|_| ())
    }
}

/// The number of an aligned address in words.
fn word(address: &[u8; 32]) -> Option<u32> {
    let (high, low) = address.split_last_chunk::<4>()?;
    let address = u32::from_be_bytes(*low);
    let is_aligned = high.iter().all(|byte| *byte == 0) && address.is_multiple_of(WORD);
    is_aligned.then_some(address / WORD)
}

fn one() -> [u8; 32] {
    let mut one = [0; 32];
    one[31] = 1;
    one
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    /// Instructions as text, with the words of memory that they name.
    fn compiled(code: &str) -> Vec<(Operation, u32, u32)> {
        let mut compiler = Compiler::new(100);
        compiler.compile(code).unwrap();
        compiler.steps
    }

    #[test]
    fn results_that_follow_each_other_take_one_instruction_each() {
        let code = "mstore(0x40, mulmod(mload(0x0), mload(0x20), f_q))
            mstore(0x60, addmod(mload(0x40), sub(f_q, mload(0x0)), f_q))";
        let expected = [
            (Operation::Aim, 2, 0),
            (Operation::Multiply, 0, 1),
            (Operation::Subtract, 2, 0),
        ];
        assert_eq!(compiled(code), expected);
    }

    #[test]
    fn sums_of_products_add_to_their_variable() {
        let code = "{ let result := mulmod(mload(0x0), mload(0x20), f_q)
            result := addmod(mulmod(mload(0x40), 7, f_q), result, f_q)
            mstore(96, result) }";
        let expected = [
            (Operation::Aim, 100, 0),
            (Operation::Multiply, 0, 1),
            (Operation::AddProduct, 2, 108),
            (Operation::Aim, 3, 0),
            (Operation::Copy, 100, 0),
        ];
        assert_eq!(compiled(code), expected);
    }
}
