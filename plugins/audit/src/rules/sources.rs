//! Finds the classes that no constraint computes from others, even if a range check or a lookup holds them still.
//!
//! It follows the witness from its first class. An equation with one unknown class computes that class, and so does a
//! lookup whose known inputs fit only one value. When nothing more follows, the earliest unknown class is a source.

use std::collections::{BTreeSet, HashMap};

use super::Rules;
use crate::cells::Field;
use crate::effort::Stop;
use crate::equations::{Equations, Role};

/// The most constraints of a gate that count as one system. A wide round of Poseidon has about a dozen.
const SOLVED_TOGETHER_MAX: usize = 32;

/// Where a class gets its value from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Origin {
    #[default]
    Unknown,
    Computed,
    /// It has a range check of its own and is part of a sum. That sum usually leaves it no choice.
    Limb,
    Source,
}

struct Propagation<'a, F> {
    equations: &'a Equations<F>,
    origins: Vec<Origin>,
    /// The number of unknown classes in each equation.
    unknown: Vec<usize>,
    /// For an input of a lookup and the inputs that are known, whether these decide it.
    decided: HashMap<(usize, Vec<usize>), bool>,
}

impl<F: Field> Rules<'_, F> {
    pub(super) fn find_sources(&mut self) -> Result<(), Stop> {
        let equations = self.equations;
        let mut state = Propagation {
            equations,
            origins: vec![Origin::Unknown; self.facts.len()],
            unknown: (0..equations.all.len())
                .map(|it| equations.terms(it).len())
                .collect(),
            decided: HashMap::new(),
        };
        let (mut pending, mut steps) = (Vec::new(), 0);
        for class in 1..self.facts.len() {
            if state.origins[class] == Origin::Unknown && !self.facts[class].is_idle {
                pending.push((class, state.origin(class)));
            } else {
                pending.push((class, Origin::Computed));
            }
            while let Some((class, origin)) = pending.pop() {
                steps += 1;
                self.effort.check(steps)?;
                state.learn(class, origin, &mut pending);
            }
            let facts = &mut self.facts[class];
            facts.origin = if facts.is_compared {
                Origin::Computed
            } else {
                state.origins[class]
            };
        }
        Ok(())
    }
}

// === impl Propagation ===

impl<F: Field> Propagation<'_, F> {
    fn learn(&mut self, class: usize, origin: Origin, pending: &mut Vec<(usize, Origin)>) {
        if self.origins[class] != Origin::Unknown {
            return;
        }
        self.origins[class] = origin;
        for equation in self.equations.dependents(class) {
            self.unknown[equation] -= 1;
            if self.unknown[equation] == 1 {
                let classes = self.equations.terms(equation).iter().map(|term| term.0);
                let unknown = classes.filter(|it| self.origins[*it] == Origin::Unknown);
                pending.extend(unknown.map(|it| (it, Origin::Computed)));
            }
        }
    }

    /// The origin of the earliest unknown class.
    fn origin(&mut self, class: usize) -> Origin {
        let equations = self.equations;
        let (mut is_bounded, mut is_in_sum) = (false, false);
        for equation in equations.dependents(class) {
            let [(_, slope)] = *equations.terms(equation) else {
                if self.is_solved(equation) {
                    return Origin::Computed;
                }
                is_in_sum = true;
                continue;
            };
            let is_decided = match equations.role(equation) {
                Role::Input(lookup) => self.is_decided(equation, lookup),
                Role::Table(_) => continue,
                // A linear constraint has one root.
                Role::Constraint(..) => {
                    equations.value(
                        equation,
                        &[(class, equations.cells.value(class) + F::DELTA)],
                    ) == slope * F::DELTA
                }
            };
            if is_decided {
                return Origin::Computed;
            }
            is_bounded = true;
        }
        if is_bounded && is_in_sum {
            Origin::Limb
        } else {
            Origin::Source
        }
    }

    /// Whether an equation's gate has as many open constraints on its row as unknown classes.
    fn is_solved(&self, equation: usize) -> bool {
        let (equations, row) = (self.equations, self.equations.all[equation].row);
        let Role::Constraint(gate, index) = equations.role(equation) else {
            return false;
        };
        let first = equations.all[equation].program - index.min(SOLVED_TOGETHER_MAX / 2);
        let programs = (first..equations.programs.len()).take(SOLVED_TOGETHER_MAX);
        let programs = programs.take_while(
            |it| matches!(equations.programs[*it].0, Role::Constraint(of, _) if of == gate),
        );
        if programs.clone().nth(1).is_none() {
            return false;
        }
        let open = Vec::from_iter(
            programs
                .filter_map(|it| equations.find(it, row))
                .filter(|it| self.unknown[*it] > 1),
        );
        let classes = open
            .iter()
            .flat_map(|it| equations.terms(*it))
            .map(|term| term.0);
        BTreeSet::from_iter(classes.filter(|it| self.origins[*it] == Origin::Unknown)).len()
            <= open.len()
    }

    /// Whether the known inputs of a lookup leave one value for this input.
    fn is_decided(&mut self, equation: usize, lookup: usize) -> bool {
        let (equations, input) = (self.equations, &self.equations.all[equation]);
        let lookup = &equations.lookups[lookup];
        let is_known = |it: &usize| {
            *it != input.program
                && equations
                    .find(*it, input.row)
                    .is_none_or(|it| self.unknown[it] == 0)
        };
        let known = Vec::from_iter(lookup.inputs.clone().filter(is_known));
        if lookup.is_computed || known.is_empty() {
            return lookup.is_computed;
        }
        *self
            .decided
            .entry((input.program, known))
            .or_insert_with_key(|(program, known)| {
                let mut values = HashMap::new();
                let read = |inputs: &[usize], row| {
                    equations.fingerprint(
                        inputs.iter().map(|it| it + lookup.inputs.len()),
                        row,
                        &[],
                    )
                };
                // A table often has one extra row of zeros, for the rows where the lookup is off.
                lookup
                    .entries
                    .iter()
                    .filter(|(key, _)| **key != [0; 32])
                    .all(|(_, entry)| {
                        let value = read(&[*program], entry.row);
                        *values.entry(read(known, entry.row)).or_insert(value) == value
                    })
            })
    }
}
