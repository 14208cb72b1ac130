//! Reads one kernel of a PTX module. It knows only the instructions that our kernels compile to.

use std::collections::HashMap;

/// A register plus a constant. Register 0 is always zero, and the next three number the thread.
pub(super) type Operand = (usize, u64);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Opcode {
    Return,
    Trap,
    /// Goes to the target that its operand counts to, or to the only one.
    Branch,
    LoadArgument,
    Load,
    Store,
    AddAtomically,
    Move,
    /// Takes the halves of a number.
    Split,
    /// Converts between 32 and 64 bits.
    Low32,
    Add,
    Sub,
    MulLow,
    MulHigh,
    Div,
    Min,
    Max,
    Neg,
    Not,
    And,
    Or,
    Xor,
    Shl,
    Shr,
    Reverse,
    LeadingZeros,
    Select,
    /// True if the first operand is below, equal to or above the second, as the three flags say.
    Compare([bool; 3]),
}

pub(super) struct Instruction {
    /// A predicate's register, and the value that it must have.
    pub(super) guard: (usize, bool),
    pub(super) opcode: Opcode,
    pub(super) bits: u32,
    pub(super) is_signed: bool,
    pub(super) takes_carry: bool,
    pub(super) sets_carry: bool,
    pub(super) operands: Vec<Operand>,
    pub(super) targets: Vec<usize>,
}

pub(super) struct Code {
    pub(super) instructions: Vec<Instruction>,
    pub(super) registers: usize,
}

fn opcode(parts: &[&str], operands: usize) -> Opcode {
    use Opcode::*;
    match *parts {
        ["ret" | "exit"] => Return,
        ["trap"] => Trap,
        ["bra" | "brx", ..] => Branch,
        ["ld", "param", ..] => LoadArgument,
        ["ld", "b32" | "b64"] | ["ld", "v2" | "v4", _] => Load,
        ["st", "b32" | "b64"] | ["st", "v2" | "v4", _] => Store,
        ["atom", .., "add", "u32"] => AddAtomically,
        ["mov", _] if operands == 2 => Move,
        ["mov", "b64"] => Split,
        ["cvt", "u64", "u32"] | ["cvt", "u32", "u64"] => Low32,
        ["add" | "addc", _] | ["add" | "addc", "cc", _] => Add,
        ["sub" | "subc", _] | ["sub" | "subc", "cc", _] => Sub,
        ["mul" | "mad" | "madc", "lo", ..] => MulLow,
        ["mul" | "mad" | "madc", "hi", .., "u32"] => MulHigh,
        ["div", _] => Div,
        ["min", _] => Min,
        ["max", _] => Max,
        ["neg", _] => Neg,
        ["not", _] => Not,
        ["and", _] => And,
        ["or", _] => Or,
        ["xor", _] => Xor,
        ["shl", _] => Shl,
        ["shr", _] => Shr,
        ["brev", "b32"] => Reverse,
        ["clz", "b32"] => LeadingZeros,
        ["selp", _] => Select,
        ["setp", relation, _] => {
            let holds = [["lt", "le", "ne"], ["eq", "le", "ge"], ["gt", "ge", "ne"]];
            Compare(holds.map(|names| names.contains(&relation)))
        }
        _ => panic!("the interpreter lacks the instruction {}", parts.join(".")),
    }
}

fn words(statement: &str) -> Vec<&str> {
    let is_gap = |letter: char| letter.is_whitespace() || ",{}[]".contains(letter);
    statement
        .split(is_gap)
        .filter(|word| !word.is_empty())
        .collect()
}

impl Code {
    pub(super) fn parse(ptx: &str, name: &str, argument_bytes: usize) -> Self {
        let (_, entry) = ptx.split_once(&format!(".entry {name}(")).unwrap();
        let (head, rest) = entry.split_once("\n{").unwrap();
        assert!(
            head.contains(&format!("[{argument_bytes}]")),
            "the PTX of {name} takes other arguments: run `cargo xtask release gpu`"
        );
        let lines = rest.split_once("\n}").unwrap().0.lines();
        let body = Vec::from_iter(lines.filter_map(|line| line.split("//").next())).join("\n");

        // A label stands for the place of an instruction, or for a list of other labels.
        let (mut statements, mut places, mut lists) = (Vec::new(), HashMap::new(), HashMap::new());
        for mut words in body.split(';').map(words) {
            while let Some(label) = words.first().and_then(|word| word.strip_suffix(':')) {
                words.remove(0);
                places.insert(label, statements.len());
                if words.first() == Some(&".branchtargets") {
                    lists.insert(label, words[1..].to_vec());
                }
            }
            if words.first().is_some_and(|word| !word.starts_with('.')) {
                statements.push(words);
            }
        }

        let mut registers =
            HashMap::from([("", 0), ("%ctaid.x", 1), ("%ntid.x", 2), ("%tid.x", 3)]);
        let mut operand = |word| -> Operand {
            let (name, offset) = str::split_once(word, '+').unwrap_or((word, word));
            let is_register = name.starts_with('%') || name == "tmp";
            let next = registers.len();
            let register = registers
                .entry(if is_register { name } else { "" })
                .or_insert(next);
            (*register, offset.parse::<i128>().unwrap_or(0) as u64)
        };
        let instructions = Vec::from_iter(statements.into_iter().map(|mut words| {
            let mut guard = (0, false);
            if let Some(predicate) = words[0].strip_prefix('@') {
                guard = (
                    operand(predicate.trim_start_matches('!')).0,
                    !predicate.starts_with('!'),
                );
                words.remove(0);
            }
            let parts = Vec::from_iter(words[0].split('.'));
            let (kind, last) = (parts[parts.len() - 1], words[words.len() - 1]);
            let labels = lists.get(last).cloned().unwrap_or_else(|| vec![last]);
            Instruction {
                guard,
                opcode: opcode(&parts, words.len() - 1),
                bits: if kind == "pred" {
                    1
                } else {
                    kind[1..].parse().unwrap_or(64)
                },
                is_signed: kind.starts_with('s'),
                takes_carry: matches!(parts[0], "addc" | "subc" | "madc"),
                sets_carry: parts.contains(&"cc"),
                operands: words[1..].iter().map(|word| operand(word)).collect(),
                targets: labels
                    .iter()
                    .filter_map(|it| places.get(it).copied())
                    .collect(),
            }
        }));
        Self {
            instructions,
            registers: registers.len(),
        }
    }
}
