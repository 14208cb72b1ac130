//! Derives what a circuit's constraints force once some cells are held, and chooses values for the rest.
//!
//! Each variable has a *domain*: the values that are not ruled out yet. A constraint narrows the domains of its
//! variables, which wakes their other constraints. Every step keeps all solutions, so a conflict proves that there is
//! none. The reverse does not hold: the solver cannot invert a hash or solve a system of high degree.

mod backward;
mod choices;
mod equations;
mod lemmas;
mod lookups;
mod model;
mod operands;
mod polynomial;
mod schedule;
mod sums;
mod sweep;
mod univariate;
mod wide;

use std::collections::{HashMap, VecDeque};
use std::rc::Rc;

pub(crate) use self::choices::{Completion, OtherSolution};
use self::model::Constraint;
pub(crate) use self::model::Model;
pub(crate) use self::schedule::Schedule;
pub(crate) use self::wide::Wide;
use crate::cells::Field;
use crate::effort::Effort;

/// The most values that a domain lists: those of a byte.
const LISTED_MAX: usize = 256;

/// How often in a row a range may shrink by less than half. `a < b` with `b < a` would shrink it by 1 for ever.
const NUDGES_MAX: u8 = 8;

/// The steps for one question about any circuit: about half a second. A step is one term or one row of a table.
const STEPS_BASE: u64 = 4_000_000;

/// A larger circuit gets so many more steps for each of its terms. Computing a witness takes three to ten.
const STEPS_FOR_EACH_TERM: u64 = 40;

/// The steps between two looks at the clock, which costs as much as a step.
const STEPS_BETWEEN_CLOCKS: u64 = 1 << 12;

/// The most inverses that are kept. Coefficients repeat in every row, and an inversion costs hundreds of steps.
const INVERSES_MAX: usize = 1 << 12;

/// What an inversion or a square root costs.
const INVERSION_STEPS: usize = 100;

/// Why the solver stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Halt {
    /// The held values have no solution.
    Conflict,
    /// The steps or the time are used up.
    Limit,
}

/// The values from `low` to `low + width`, which may wrap around the modulus.
#[derive(Clone, Default)]
struct Domain<F> {
    low: F,
    /// `None` for the whole field.
    width: Option<Wide>,
    /// The values, if they are few and have gaps.
    listed: Option<Rc<[F]>>,
    nudges: u8,
}

pub(crate) struct Solver<'a, F> {
    pub(crate) model: &'a Model<F>,
    modulus: Wide,
    domains: Vec<Domain<F>>,
    /// Each changed variable with its earlier domain.
    trail: Vec<(usize, Domain<F>)>,
    queue: VecDeque<u32>,
    is_queued: Vec<bool>,
    /// Linear equations with several unknowns. They are combined only when nothing cheaper is left.
    postponed: Vec<usize>,
    inverses: HashMap<[u8; 32], F>,
    effort: &'a Effort,
    steps_left: u64,
}

// === impl Solver ===

impl<'a, F: Field> Solver<'a, F> {
    /// A solver that knows what the constraints force by themselves.
    pub(crate) fn new(model: &'a Model<F>, effort: &'a Effort) -> Result<Self, Halt> {
        let mut solver = Self {
            model,
            modulus: Wide::of(-F::ONE).checked_add(Wide::ONE).unwrap_or_default(),
            domains: vec![Domain::default(); model.readers.len()],
            trail: Vec::new(),
            queue: (0..model.constraints.len() as u32).collect(),
            is_queued: vec![true; model.constraints.len()],
            postponed: Vec::new(),
            inverses: HashMap::new(),
            effort,
            steps_left: 0,
        };
        solver.begin_question();
        for (variable, largest) in &model.ranges {
            solver.narrow(*variable, F::ZERO, *largest)?;
        }
        for (variable, values) in &model.sets {
            solver.keep(*variable, values.clone())?;
        }
        solver.propagate()?;
        solver.trail = Vec::new();
        Ok(solver)
    }

    /// Forgets all held values, and renews the steps. Their limit makes a search end, and with the same result on every
    /// machine.
    pub(crate) fn begin_question(&mut self) {
        if !self.trail.is_empty() {
            self.undo(0);
        }
        let steps = STEPS_BASE + STEPS_FOR_EACH_TERM * self.model.size as u64;
        self.steps_left = steps.saturating_mul(self.effort.scale());
    }

    /// Holds values and derives their consequences. After a conflict it returns false, and holds none of them.
    pub(crate) fn hold(&mut self, values: &[(usize, F)]) -> Result<bool, Halt> {
        self.attempt(|solver| values.iter().try_for_each(|it| solver.assign(it.0, it.1)))
    }

    /// The variable's value, if only one is left.
    pub(crate) fn value(&self, variable: usize) -> Option<F> {
        let domain = &self.domains[variable];
        (domain.width == Some(Wide::ZERO)).then_some(domain.low)
    }

    /// The first and the last value of a variable, if it has a range.
    pub(crate) fn ends(&self, variable: usize) -> Option<[F; 2]> {
        let Domain { low, width, .. } = self.domains[variable];
        Some([low, low + width?.element::<F>()])
    }

    /// The present state, for [`Self::undo`].
    pub(crate) fn mark(&self) -> usize {
        self.trail.len()
    }

    pub(crate) fn undo(&mut self, mark: usize) {
        for (variable, domain) in self.trail.drain(mark..).rev() {
            self.domains[variable] = domain;
        }
        for constraint in self.queue.drain(..) {
            self.is_queued[constraint as usize] = false;
        }
        self.postponed.clear();
    }

    fn attempt(&mut self, step: impl FnOnce(&mut Self) -> Result<(), Halt>) -> Result<bool, Halt> {
        let mark = self.mark();
        let Err(halt) = self
            .spend(1)
            .and_then(|()| step(self))
            .and_then(|()| self.propagate())
        else {
            return Ok(true);
        };
        self.undo(mark);
        match halt {
            Halt::Conflict => Ok(false),
            Halt::Limit => Err(halt),
        }
    }

    fn propagate(&mut self) -> Result<(), Halt> {
        let model = self.model;
        loop {
            while let Some(index) = self.queue.pop_front().map(|it| it as usize) {
                self.is_queued[index] = false;
                match &model.constraints[index] {
                    Constraint::Zero(polynomial) => self.solve(index, polynomial)?,
                    Constraint::Fixed(inputs, table) => self.look_up_fixed(inputs, *table)?,
                    Constraint::Advice(inputs, table) => self.look_up_advice(inputs, *table)?,
                    Constraint::Table(table) => {
                        for lookup in &model.advice_tables[*table].lookups {
                            self.wake(*lookup as u32);
                        }
                    }
                }
            }
            match self.postponed.pop() {
                Some(equation) => self.eliminate(equation)?,
                None => return Ok(()),
            }
        }
    }

    pub(crate) fn spend(&mut self, steps: usize) -> Result<(), Halt> {
        let before = self.steps_left;
        self.steps_left = before.saturating_sub(steps as u64);
        let is_due = before / STEPS_BETWEEN_CLOCKS != self.steps_left / STEPS_BETWEEN_CLOCKS;
        match self.steps_left == 0 || (is_due && self.effort.check(0).is_err()) {
            true => {
                self.effort.note_limit();
                Err(Halt::Limit)
            }
            false => Ok(()),
        }
    }

    fn inverse(&mut self, value: F) -> Result<F, Halt> {
        if value == F::ONE || value == -F::ONE {
            return Ok(value);
        }
        let key = value.to_repr();
        if let Some(inverse) = self.inverses.get(&key) {
            return Ok(*inverse);
        }
        self.spend(INVERSION_STEPS)?;
        if self.inverses.len() == INVERSES_MAX {
            self.inverses.clear();
        }
        Ok(*self
            .inverses
            .entry(key)
            .or_insert(value.invert().unwrap_or(F::ZERO)))
    }

    fn wake(&mut self, constraint: u32) {
        if !std::mem::replace(&mut self.is_queued[constraint as usize], true) {
            self.queue.push_back(constraint);
        }
    }

    fn store(&mut self, variable: usize, domain: Domain<F>) {
        let earlier = std::mem::replace(&mut self.domains[variable], domain);
        self.trail.push((variable, earlier));
        for reader in &self.model.readers[variable] {
            self.wake(*reader);
        }
    }

    fn allows(&self, variable: usize, value: F) -> bool {
        let domain = &self.domains[variable];
        match (&domain.listed, domain.width) {
            (Some(values), _) => values.contains(&value),
            (None, Some(Wide::ZERO)) => value == domain.low,
            (None, width) => width.is_none_or(|width| Wide::of(value - domain.low) <= width),
        }
    }

    /// All values of a variable, if there are at most so many.
    pub(crate) fn values(&self, variable: usize, most: usize) -> Option<Vec<F>> {
        let domain = &self.domains[variable];
        if let Some(values) = &domain.listed {
            return (values.len() <= most).then(|| values.to_vec());
        }
        let width = domain.width?.to_u64().filter(|it| *it < most as u64)?;
        let values = std::iter::successors(Some(domain.low), |it| Some(*it + F::ONE));
        Some(values.take(width as usize + 1).collect())
    }

    fn assign(&mut self, variable: usize, value: F) -> Result<(), Halt> {
        if !self.allows(variable, value) {
            return Err(Halt::Conflict);
        }
        if self.value(variable).is_none() {
            let (low, width) = (value, Some(Wide::ZERO));
            self.store(
                variable,
                Domain {
                    low,
                    width,
                    ..Domain::default()
                },
            );
        }
        Ok(())
    }

    /// Rules out all but these values.
    fn keep(&mut self, variable: usize, values: Vec<F>) -> Result<(), Halt> {
        self.spend(values.len())?;
        // With this offset small negative numbers come before zero, so -1, 0 and 1 are a range.
        let offset = F::from_u128(u128::MAX);
        let allowed = values.into_iter().filter(|it| self.allows(variable, *it));
        let mut sorted = Vec::from_iter(allowed.map(|it| (Wide::of(it + offset), it)));
        sorted.sort_unstable_by_key(|it| it.0);
        sorted.dedup_by_key(|it| it.0);
        let (first, last) = match *sorted {
            [] => return Err(Halt::Conflict),
            [only] => return self.assign(variable, only.1),
            [first, .., last] => (first, last),
        };
        let width = last.0.saturating_sub(first.0);
        if sorted.len() > LISTED_MAX {
            return self.narrow(variable, first.1, width);
        }
        if self.values(variable, sorted.len()).is_none() {
            let has_gaps = width != Wide::small(sorted.len() as u64 - 1);
            let listed = has_gaps.then(|| sorted.iter().map(|it| it.1).collect());
            self.store(
                variable,
                Domain {
                    low: first.1,
                    width: Some(width),
                    listed,
                    nudges: 0,
                },
            );
        }
        Ok(())
    }

    /// Rules out the values outside a range.
    fn narrow(&mut self, variable: usize, low: F, width: Wide) -> Result<(), Halt> {
        let old = self.domains[variable].clone();
        if width >= self.modulus {
            return Ok(());
        }
        if let Some(values) = &old.listed {
            let inside = values.iter().filter(|it| Wide::of(**it - low) <= width);
            return self.keep(variable, inside.copied().collect());
        }
        let Some(old_width) = old.width else {
            self.store(
                variable,
                Domain {
                    low,
                    width: Some(width),
                    ..old
                },
            );
            return Ok(());
        };
        // The new range as distances from the old one's start. It may wrap around, and meet the old one twice.
        let start = Wide::of(low - old.low);
        let end = start.checked_add(width).unwrap_or_default();
        let (low, width) = match (start <= old_width, end.checked_sub(self.modulus)) {
            (false, None) => return Err(Halt::Conflict),
            (true, None) => (low, end.min(old_width).saturating_sub(start)),
            (false, Some(wrapped)) => (old.low, wrapped.min(old_width)),
            (true, Some(_)) => return Ok(()),
        };
        let is_nudge =
            width.bits() + 1 >= old_width.bits() && width > Wide::small(LISTED_MAX as u64);
        if width < old_width && !(is_nudge && old.nudges == NUDGES_MAX) {
            let nudges = if is_nudge { old.nudges + 1 } else { 0 };
            self.store(
                variable,
                Domain {
                    low,
                    width: Some(width),
                    listed: None,
                    nudges,
                },
            );
        }
        Ok(())
    }
}
