//! Builds expressions without repeats, and compiles them to instructions.

use std::{borrow::Cow, collections::HashMap, fmt};

use super::{Instruction, Operand, Operation, Program, pairs::PairedExpressions};
use crate::{Field, Integer};

/// An expression of a [`ProgramBuilder`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Node(pub(super) usize);

/// Collects expressions. Equal ones become one node, and trivial ones such as `1 * a` get no node.
#[derive(Clone)]
pub struct ProgramBuilder<F> {
    pub(super) expressions: Vec<Expression<F>>,
    /// Each node's degree in the columns. A node of degree zero is *uniform*: it is the same on every row.
    pub(super) degrees: Vec<u32>,
    known: HashMap<Expression<Integer>, Node>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Expression<C> {
    Constant(C),
    Parameter(usize),
    Cell { column: usize, rotation: i32 },
    Add(Node, Node),
    Sub(Node, Node),
    Mul(Node, Node),
}

pub(super) const ZERO: Node = Node(0);
const ONE: Node = Node(1);

// === impl Expression ===

impl<C: Copy> Expression<C> {
    pub(super) fn operands(self) -> impl Iterator<Item = Node> {
        let (both, count) = match self {
            Self::Add(a, b) | Self::Sub(a, b) | Self::Mul(a, b) => ([a, b], 2),
            Self::Constant(_) | Self::Parameter(_) | Self::Cell { .. } => ([ZERO; 2], 0),
        };
        both.into_iter().take(count)
    }

    pub(super) fn map<D>(
        self,
        constant: impl Fn(C) -> D,
        node: impl Fn(Node) -> Node,
    ) -> Expression<D> {
        match self {
            Self::Constant(value) => Expression::Constant(constant(value)),
            Self::Parameter(index) => Expression::Parameter(index),
            Self::Cell { column, rotation } => Expression::Cell { column, rotation },
            Self::Add(a, b) => Expression::Add(node(a), node(b)),
            Self::Sub(a, b) => Expression::Sub(node(a), node(b)),
            Self::Mul(a, b) => Expression::Mul(node(a), node(b)),
        }
    }
}

impl<F: Field> Expression<F> {
    /// The value of an expression that reads no column.
    pub(super) fn uniform_value(&self, values: &[F], parameters: &[F]) -> F {
        match *self {
            Self::Constant(value) => value,
            Self::Parameter(index) => parameters[index],
            Self::Cell { .. } => F::ZERO,
            Self::Add(a, b) => values[a.0] + values[b.0],
            Self::Sub(a, b) => values[a.0] - values[b.0],
            Self::Mul(a, b) => values[a.0] * values[b.0],
        }
    }
}

// === impl ProgramBuilder ===

impl<F: Field> Default for ProgramBuilder<F> {
    fn default() -> Self {
        let mut builder = Self {
            expressions: Vec::new(),
            degrees: Vec::new(),
            known: HashMap::new(),
        };
        builder.constant(F::ZERO);
        builder.constant(F::ONE);
        builder
    }
}

impl<F: Field> ProgramBuilder<F> {
    /// A constant.
    pub fn constant(&mut self, value: F) -> Node {
        self.node(Expression::Constant(value))
    }

    /// A value that each run is given, such as a challenge.
    pub fn parameter(&mut self, index: usize) -> Node {
        self.node(Expression::Parameter(index))
    }

    /// A column's value, `rotation` rows further down.
    pub fn cell(&mut self, column: usize, rotation: i32) -> Node {
        self.node(Expression::Cell { column, rotation })
    }

    /// `a + b`.
    pub fn add(&mut self, a: Node, b: Node) -> Node {
        match (self.expressions[a.0], self.expressions[b.0]) {
            _ if a == ZERO => b,
            _ if b == ZERO => a,
            (_, Expression::Sub(ZERO, b)) => self.sub(a, b),
            (Expression::Sub(ZERO, a), _) => self.sub(b, a),
            _ => self.node(Expression::Add(a.min(b), a.max(b))),
        }
    }

    /// `a - b`.
    pub fn sub(&mut self, a: Node, b: Node) -> Node {
        match self.expressions[b.0] {
            _ if b == ZERO => a,
            Expression::Sub(ZERO, b) => self.add(a, b),
            _ => self.node(Expression::Sub(a, b)),
        }
    }

    /// `-a`.
    pub fn neg(&mut self, a: Node) -> Node {
        self.sub(ZERO, a)
    }

    /// `a * b`.
    pub fn mul(&mut self, a: Node, b: Node) -> Node {
        for (factor, other) in [(a, b), (b, a)] {
            match self.expressions[factor.0] {
                _ if factor == ZERO => return ZERO,
                _ if factor == ONE => return other,
                Expression::Constant(value) if value == -F::ONE => return self.neg(other),
                Expression::Constant(value) if value == F::from(2) => {
                    return self.add(other, other);
                }
                _ => {}
            }
        }
        self.node(Expression::Mul(a.min(b), a.max(b)))
    }

    fn node(&mut self, expression: Expression<F>) -> Node {
        let key = expression.map(F::montgomery, |node| node);
        *self.known.entry(key).or_insert_with(|| {
            let degree = |node: Node| self.degrees[node.0];
            self.degrees.push(match expression {
                Expression::Constant(_) | Expression::Parameter(_) => 0,
                Expression::Cell { .. } => 1,
                Expression::Add(a, b) | Expression::Sub(a, b) => degree(a).max(degree(b)),
                Expression::Mul(a, b) => degree(a).saturating_add(degree(b)),
            });
            self.expressions.push(expression);
            Node(self.expressions.len() - 1)
        })
    }

    /// A node's degree in the columns, as it is written.
    #[must_use]
    pub fn degree(&self, node: Node) -> usize {
        self.degrees[node.0] as usize
    }

    pub(super) fn uses(&self, outputs: &[Node]) -> Vec<usize> {
        uses(&self.expressions, outputs)
    }

    /// The program that computes these nodes, in the order in which the nodes were made.
    #[must_use]
    pub fn compile(&self, outputs: &[Node]) -> Program<F> {
        self.compile_with(outputs, &[])
    }

    /// As [`ProgramBuilder::compile`], but the program reads each given node from a column. Their degree must not be
    /// zero.
    #[must_use]
    pub fn compile_with(&self, outputs: &[Node], given: &[(Node, usize)]) -> Program<F> {
        let mut expressions = Cow::Borrowed(&self.expressions[..]);
        for (node, column) in given.iter().copied() {
            let rotation = 0;
            expressions.to_mut()[node.0] = Expression::Cell { column, rotation };
        }
        let PairedExpressions {
            expressions,
            is_uniform,
            outputs,
        } = PairedExpressions::new(&expressions, &self.degrees, outputs);
        let mut compiler = Compiler::new(&expressions, &is_uniform, &outputs);
        let mut uniform_index = vec![ZERO; expressions.len()];
        for (index, expression) in expressions.iter().enumerate() {
            if compiler.uses[index] == 0 || compiler.forms[index] == Form::InPair {
                continue;
            }
            if is_uniform[index] {
                let uniform = &mut compiler.program.uniform;
                uniform_index[index] = Node(uniform.len());
                compiler.places[index] = ValueLocation::Uniform(uniform.len());
                uniform.push(expression.map(|value| value, |node| uniform_index[node.0]));
            } else {
                compiler.emit(Node(index));
            }
        }
        compiler.program.outputs = outputs.iter().map(|node| compiler.operand(*node)).collect();
        compiler.program.columns.sort_unstable();
        compiler.program.columns.dedup();
        compiler.program
    }
}

/// For each node, how many outputs and needed nodes read it.
pub(super) fn uses<F: Copy>(expressions: &[Expression<F>], outputs: &[Node]) -> Vec<usize> {
    let mut uses = vec![0; expressions.len()];
    outputs.iter().for_each(|node| uses[node.0] += 1);
    for (index, expression) in expressions.iter().enumerate().rev() {
        if uses[index] > 0 {
            expression.operands().for_each(|node| uses[node.0] += 1);
        }
    }
    uses
}

impl<F> fmt::Debug for ProgramBuilder<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ProgramBuilder({} nodes)", self.expressions.len())
    }
}

// === impl Compiler ===

struct Compiler<'a, F> {
    expressions: &'a [Expression<F>],
    /// For each node, how many operands and outputs have yet to read it.
    uses: Vec<usize>,
    forms: Vec<Form>,
    places: Vec<ValueLocation>,
    free_registers: Vec<u32>,
    program: Program<F>,
}

/// How a node is computed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    Plain,
    /// A sum or difference that is left unreduced for its only multiplication.
    Factor,
    /// A product that is computed together with another one, by their sum.
    InPair,
}

/// Where a node's value is.
#[derive(Clone, Copy)]
enum ValueLocation {
    /// Among the uniform values, and not yet a constant of an instruction.
    Uniform(usize),
    At(Operand),
}

impl<'a, F: Field> Compiler<'a, F> {
    fn new(expressions: &'a [Expression<F>], is_uniform: &[bool], outputs: &[Node]) -> Self {
        let uses = uses(expressions, outputs);
        let mut forms = vec![Form::Plain; expressions.len()];
        let used_once =
            |node: Node| (uses[node.0] == 1 && !is_uniform[node.0]).then(|| expressions[node.0]);
        let is_product = |node| matches!(used_once(node), Some(Expression::Mul(..)));
        let is_sum = |node| match used_once(node) {
            Some(Expression::Add(a, b)) => !(is_product(a) && is_product(b)),
            other => matches!(other, Some(Expression::Sub(..))),
        };
        for index in (0..expressions.len())
            .rev()
            .filter(|index| uses[*index] > 0)
        {
            match expressions[index] {
                Expression::Add(a, b) if is_product(a) && is_product(b) => {
                    (forms[a.0], forms[b.0]) = (Form::InPair, Form::InPair);
                }
                Expression::Mul(a, b) if forms[index] == Form::Plain => {
                    if let Some(sum) = [a, b].into_iter().find(|node| is_sum(*node)) {
                        forms[sum.0] = Form::Factor;
                    }
                }
                _ => {}
            }
        }
        Self {
            expressions,
            uses,
            forms,
            places: vec![ValueLocation::Uniform(0); expressions.len()],
            free_registers: Vec::new(),
            program: Program {
                uniform: Vec::new(),
                constants: Vec::new(),
                instructions: Vec::new(),
                registers: 0,
                outputs: Vec::new(),
                columns: Vec::new(),
            },
        }
    }

    fn emit(&mut self, node: Node) {
        let expression = self.expressions[node.0];
        if let Expression::Cell { column, rotation } = expression {
            self.program.columns.push(column);
            if rotation == 0 {
                self.places[node.0] = ValueLocation::At(Operand::Column(column as u32));
                return;
            }
        }
        // The register is chosen before the operands give theirs back.
        let register = self.free_registers.pop().unwrap_or_else(|| {
            self.program.registers += 1;
            self.program.registers as u32 - 1
        });
        let is_factor = self.forms[node.0] == Form::Factor;
        let operation = match expression {
            Expression::Cell { column, rotation } => Operation::Rotate { column, rotation },
            Expression::Add(a, b) if self.forms[a.0] == Form::InPair => {
                let mut factors = [a, b].map(|product| self.expressions[product.0].operands());
                Operation::MulPair([0, 0, 1, 1].map(|product| {
                    let factor = factors[product].next().unwrap_or(ZERO);
                    self.operand(factor)
                }))
            }
            Expression::Add(a, b) if is_factor => Operation::AddFactor(self.pair(a, b)),
            Expression::Sub(a, b) if is_factor => Operation::SubFactor(self.pair(a, b)),
            Expression::Add(a, b) => Operation::Add(self.pair(a, b)),
            Expression::Sub(a, b) => Operation::Sub(self.pair(a, b)),
            Expression::Mul(a, b) if a == b => Operation::Square(self.pair(a, b)[0]),
            Expression::Mul(a, b) => Operation::Mul(self.pair(a, b)),
            Expression::Constant(_) | Expression::Parameter(_) => return,
        };
        self.places[node.0] = ValueLocation::At(Operand::Register(register));
        let register = register as usize;
        self.program.instructions.push(Instruction {
            operation,
            register,
        });
    }

    fn pair(&mut self, a: Node, b: Node) -> [Operand; 2] {
        [self.operand(a), self.operand(b)]
    }

    /// Counts one use of a node. After the last, its register is free.
    fn operand(&mut self, node: Node) -> Operand {
        let operand = match self.places[node.0] {
            ValueLocation::At(operand) => operand,
            ValueLocation::Uniform(index) => {
                self.program.constants.push(index);
                Operand::Constant(self.program.constants.len() as u32 - 1)
            }
        };
        self.places[node.0] = ValueLocation::At(operand);
        self.uses[node.0] -= 1;
        if let (Operand::Register(register), 0) = (operand, self.uses[node.0]) {
            self.free_registers.push(register);
        }
        operand
    }
}
