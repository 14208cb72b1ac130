//! The translator's argument that its circuit implies the R1CS. The check trusts none of it.
//!
//! The first two lists say how to read each wire from the circuit's cells. The others compute *facts*: polynomials in
//! the cells that are zero whenever all gates hold. A wire or a fact that no list mentions is zero.

use aureole_ir::FieldElement;

/// Fact number `i` must equal `A * B - C` of constraint `i`.
#[derive(Clone, Debug, Default)]
pub struct Certificate {
    /// The number of wires: those of the R1CS, then those that the translator has added.
    pub wires: u32,
    /// The number of facts.
    pub facts: u32,
    /// A cell for each wire that has one.
    pub cells: Vec<(u32, Cell)>,
    /// Each other wire as a polynomial in wires that have a cell or an earlier solution.
    pub solutions: Vec<(u32, Vec<Term>)>,
    /// The first value of the facts.
    pub sources: Vec<Source>,
    /// Changes to the facts, in their order.
    pub steps: Vec<Step>,
    /// For each public signal, the fact that must equal its wire minus its instance cell.
    pub public_facts: Vec<u32>,
}

/// An advice cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell {
    /// Its column.
    pub column: u32,
    /// Its row.
    pub row: u32,
}

/// A product of wires with a coefficient.
#[derive(Clone, Copy, Debug)]
pub struct Term {
    /// The coefficient.
    pub coefficient: FieldElement,
    /// The factors. Wire 0, which is one, fills the places that a shorter product leaves.
    pub wires: [u32; 5],
}

/// Sets a fact to a multiple of one constraint of the gates, summed over some rows.
#[derive(Clone, Debug)]
pub struct Source {
    /// The fact's number.
    pub fact: u32,
    /// The multiple.
    pub factor: FieldElement,
    /// The constraint's position among those of all gates.
    pub constraint: u32,
    /// The rows.
    pub rows: std::ops::Range<u32>,
}

/// Subtracts a multiple of one fact from another.
#[derive(Clone, Debug)]
pub struct Step {
    /// The fact that changes.
    pub fact: u32,
    /// The fact that is subtracted.
    pub other: u32,
    /// The multiple, as a polynomial in wires.
    pub factor: Vec<Term>,
}
