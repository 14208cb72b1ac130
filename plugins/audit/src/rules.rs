//! Names the cells that look as if a constraint were missing. It changes no witness.
//!
//! Near a valid witness the constraints are linear. Elimination then shows which classes are *free*, and how the others
//! move with them. A value that a range check holds cannot move, so [`sources`] also finds the classes that no
//! constraint computes. The input accounts for some free classes and sources. The rules judge the others by their values.

mod copies;
mod gates;
mod inputs;
mod lookups;
mod motion;
mod sources;
mod twins;

use std::collections::HashMap;

use aureole_ir::ColumnKind;

use self::sources::Origin;
use crate::Search;
use crate::cells::{Cell, Field, scrambled};
use crate::echelon::Echelon;
use crate::effort::{Effort, Stop};
use crate::equations::{Equations, Role};
use crate::report::Rule;

/// A value with more bits may be the negation of a smaller one: each modulus has more than 253.
const PLAIN_BITS_MAX: u32 = 249;

/// A bit or a low index has at most so many bits. Many sources hold such a value by chance.
const TINY_BITS_MAX: u32 = 3;

/// An amount or a limb has at most so many bits. No random element is this small.
const SMALL_BITS_MAX: u32 = 96;

/// With so many bits and [flips](Magnitude::flips), one given cell is unlikely to equal another by chance.
const RARE_BITS_MIN: u32 = 25;
const RARE_FLIPS_MIN: u32 = 10;

/// With so many, no two cells of a whole circuit are equal by chance.
const UNIQUE_BITS_MIN: u32 = 65;
const UNIQUE_FLIPS_MIN: u32 = 28;

/// One place where a rule or the probe suspects a mistake.
pub(crate) struct Suspect {
    pub(crate) rule: Rule,
    pub(crate) class: usize,
    /// The cell that it is compared with.
    pub(crate) other: Option<Cell>,
    /// The gate that is off, and its row.
    pub(crate) gate: Option<(Role, u32)>,
    /// What the probe did.
    pub(crate) change: Option<&'static str>,
}

/// What the rules know of one class.
#[derive(Clone, Copy, Default)]
struct Facts {
    size: Magnitude,
    is_negative: bool,
    /// The latest earlier class that has the same magnitude.
    twin: Option<u32>,
    origin: Origin,
    /// Padding, or a helper value that nothing depends on.
    is_idle: bool,
    /// A number of the input accounts for it.
    is_input: bool,
    /// A constraint with a challenge compares it with other values.
    is_compared: bool,
    moves: bool,
    /// A suspect explains what is odd about it.
    is_explained: bool,
}

/// A value or its negation, whichever is less. Its high half comes first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Magnitude(u128, u128);

pub(crate) struct Rules<'a, F> {
    search: &'a Search<'a>,
    equations: &'a Equations<F>,
    effort: &'a Effort,
    echelon: Echelon<F>,
    facts: Vec<Facts>,
    constants: HashMap<Magnitude, Cell>,
    /// The classes of the second phase come last, from this one on.
    first_late: usize,
    pub(crate) suspects: Vec<Suspect>,
    /// The classes that the prover chooses.
    pub(crate) free: Vec<usize>,
}

// === impl Rules ===

impl<'a, F: Field> Rules<'a, F> {
    pub(crate) fn run(
        search: &'a Search<'a>,
        equations: &'a Equations<F>,
        effort: &'a Effort,
    ) -> Result<Self, Stop> {
        let (count, phases) = (
            equations.cells.classes.len(),
            search.circuit.circuit().phases(),
        );
        let first_late = equations.cells.classes.partition_point(|class| {
            let column = class.cell.0;
            column.kind != ColumnKind::Advice || phases.of_column(column.index as usize) == 0
        });
        let mut rules = Self {
            search,
            equations,
            effort,
            echelon: Echelon::new(count),
            facts: vec![Facts::default(); count],
            constants: HashMap::new(),
            first_late,
            suspects: Vec::new(),
            free: Vec::new(),
        };
        rules.measure()?;
        rules.eliminate()?;
        rules.mark_idle();
        rules.find_sources()?;
        rules.free = (1..count).filter(|it| rules.is_chosen(*it)).collect();
        rules.account_for_input()?;
        rules.find_gates_that_are_off()?;
        rules.follow_motion()?;
        rules.find_untied()?;
        rules.find_unchecked_copies()?;
        rules.find_lookups_that_are_off()?;
        Ok(rules)
    }

    /// Whether the probe's report of a class would add nothing.
    pub(crate) fn excuses(&self, class: usize) -> bool {
        self.facts[class].is_explained || self.facts[class].is_idle || self.is_times_zero(class)
    }

    /// Whether a class is a zero with a range check, which every gate multiplies by zero:
    ///
    /// ```text
    /// quotient * divisor + rest = dividend
    /// divisor = 0
    /// so any quotient will do, and the witness has 0
    /// ```
    fn is_times_zero(&self, class: usize) -> bool {
        let equations = self.equations;
        let is_gate = |it: usize| matches!(equations.role(it), Role::Constraint(..));
        let is_range = |it: usize| matches!(equations.role(it), Role::Input(at) if equations.lookups[at].inputs.len() == 1);
        self.facts[class].size.bits() == 0
            && equations.readers(class).iter().any(|it| is_gate(*it))
            && equations.dependents(class).all(is_range)
    }

    fn is_chosen(&self, class: usize) -> bool {
        let facts = &self.facts[class];
        !facts.is_idle && (self.echelon.is_free(class) || facts.origin == Origin::Source)
    }

    fn suspect(&mut self, rule: Rule, class: usize, other: Option<Cell>) {
        self.facts[class].is_explained = true;
        if let Some(other) = other {
            self.facts[self.equations.cells.class_of(other)].is_explained = true;
        }
        self.suspects.push(Suspect {
            rule,
            class,
            other,
            gate: None,
            change: None,
        });
    }

    fn measure(&mut self) -> Result<(), Stop> {
        let (cells, mut sorted) = (&self.equations.cells, Vec::new());
        for (class, facts) in self.facts.iter_mut().enumerate().skip(1) {
            self.effort.check(class)?;
            (facts.size, facts.is_negative) = Magnitude::of(cells.value(class));
            if facts.size.bits() > 1 {
                sorted.push((facts.size, class as u32));
            }
        }
        sorted.sort_unstable();
        for pair in sorted.windows(2).filter(|pair| pair[0].0 == pair[1].0) {
            self.facts[pair[1].1 as usize].twin = Some(pair[0].1);
        }
        for fixed in &self.search.circuit.circuit().layout.fixed_cells {
            let cell = (
                aureole_ir::Column {
                    kind: ColumnKind::Fixed,
                    index: fixed.column,
                },
                fixed.row,
            );
            let size = Magnitude::of(cells.at(cell)).0;
            if size.is_rare() {
                self.constants.entry(size).or_insert(cell);
            }
        }
        Ok(())
    }

    fn eliminate(&mut self) -> Result<(), Stop> {
        let (equations, first_late) = (self.equations, self.first_late);
        let is_late = |class: usize| class >= first_late;
        let mut sums = equations.linear(self.search.circuit.shape().rows_usable);
        let challenged = sums.extract_if(.., |(program, sum)| {
            equations.programs[*program].1.has_challenge || is_late(sum[sum.len() - 1].0)
        });
        // What remains of such a sum in the first phase must hold for every challenge, so it stands for many sums. One
        // witness does not show them all. Assume that they hold all its classes.
        let mut compared = Vec::new();
        for (_, sum) in challenged {
            let sum = self.echelon.reduced(&sum, self.effort)?;
            match sum.last() {
                Some(last) if is_late(last.0) => self.echelon.insert(&sum, self.effort)?,
                _ => compared.extend(sum),
            }
        }
        for term in compared {
            self.facts[term.0].is_compared = true;
            self.echelon.insert(&[term], self.effort)?;
        }
        for class in first_late..self.facts.len() {
            self.facts[class].is_compared = !self.echelon.is_free(class);
        }
        sums.iter()
            .try_for_each(|(_, sum)| self.echelon.insert(sum, self.effort))
    }

    fn mark_idle(&mut self) {
        let equations = self.equations;
        // How fast a random sum of the public inputs moves with each class.
        let mut reach = vec![F::ZERO; self.facts.len()];
        for (class, facts) in self.facts.iter_mut().enumerate().skip(1).rev() {
            let of = &equations.cells.classes[class];
            if of.is_public {
                reach[class] += scrambled(F::from(class as u64));
            }
            let own = reach[class];
            for (earlier, weight) in self.echelon.given[class].iter().flatten() {
                reach[*earlier] += own * weight;
            }
            let is_unused = || self.echelon.is_free(class) && own == F::ZERO;
            facts.is_idle = match facts.size.bits() {
                0 => equations.is_padding(class) || is_unused(),
                // Gadgets take 0 or 1 for the inverse of zero, and multiply it by that zero.
                1 => {
                    is_unused()
                        && !equations.readers(class).is_empty()
                        && equations.dependents(class).next().is_none()
                }
                _ => false,
            };
        }
    }
}

// === impl Magnitude ===

impl Magnitude {
    /// Also tells whether the value is the negation of its magnitude.
    fn of<F: Field>(value: F) -> (Self, bool) {
        let read = |value: F| {
            let bytes = value.to_repr();
            let halves = bytes.as_chunks().0;
            Self(
                u128::from_le_bytes(halves[1]),
                u128::from_le_bytes(halves[0]),
            )
        };
        match read(value) {
            plain if plain.bits() <= PLAIN_BITS_MAX => (plain, false),
            plain => (plain, false).min((read(-value), true)),
        }
    }

    fn bits(self) -> u32 {
        match self.0 {
            0 => 128 - self.1.leading_zeros(),
            high => 256 - high.leading_zeros(),
        }
    }

    fn is_tiny(self) -> bool {
        self.bits() <= TINY_BITS_MAX
    }

    fn is_small(self) -> bool {
        self.bits() <= SMALL_BITS_MAX
    }

    /// How often neighbouring bits differ. Masks and powers of two, which meet by chance, have few such places.
    fn flips(self) -> u32 {
        (self.0 ^ (self.0 >> 1)).count_ones() + (self.1 ^ (self.1 >> 1)).count_ones()
    }

    fn is_rare(self) -> bool {
        self.bits() >= RARE_BITS_MIN && self.flips() >= RARE_FLIPS_MIN
    }

    fn is_unique(self) -> bool {
        self.bits() >= UNIQUE_BITS_MIN && self.flips() >= UNIQUE_FLIPS_MIN
    }
}
