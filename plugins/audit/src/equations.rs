//! Every constraint and lookup on every row where it is on, with its derivatives at the witness.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use aureole_ir::ConstraintSystem;

use crate::cells::{Cells, Field};
use crate::effort::{Effort, Stop};
use crate::program::{Program, Term, sum_by_class};

/// What an expression is part of.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    /// A gate, as its constraint with the second index.
    Constraint(usize, usize),
    /// A lookup's input.
    Input(usize),
    /// A lookup's table.
    Table(usize),
}

/// An expression on a row where it depends on the witness.
pub(crate) struct Equation {
    pub(crate) program: usize,
    pub(crate) row: u32,
    /// Its terms, of which those with a derivative of zero come last.
    terms: Range<usize>,
    zeros: u32,
}

pub(crate) struct Lookup {
    /// The programs of each side.
    pub(crate) inputs: Range<usize>,
    pub(crate) table: Range<usize>,
    /// Whether the table depends on the witness.
    pub(crate) is_computed: bool,
    /// The table's different rows, by [fingerprint](Equations::fingerprint).
    pub(crate) entries: HashMap<[u8; 32], Entry>,
}

pub(crate) struct Entry {
    /// The first row that holds it.
    pub(crate) row: u32,
    pub(crate) is_repeated: bool,
    pub(crate) is_looked_up: bool,
}

pub(crate) struct Equations<F> {
    pub(crate) cells: Cells<F>,
    pub(crate) programs: Vec<(Role, Program<F>)>,
    pub(crate) lookups: Vec<Lookup>,
    /// Sorted by program, then by row.
    pub(crate) all: Vec<Equation>,
    terms: Vec<Term<F>>,
    /// The equations that read each class, which begin at that class's entry in `first_reader`.
    readers: Vec<usize>,
    first_reader: Vec<usize>,
    /// The first row on which the witness breaks a gate, or else a lookup.
    pub(crate) broken: Option<(u32, Role)>,
}

/// One value for a tuple of values.
pub(crate) fn fingerprint<F: Field>(values: impl Iterator<Item = F>) -> [u8; 32] {
    let sum = values.reduce(|sum, value| sum * F::DELTA + value);
    sum.unwrap_or(F::ZERO).to_repr()
}

// === impl Equations ===

impl<F: Field> Equations<F> {
    /// Evaluates the circuit on its first `rows` rows.
    pub(crate) fn new(
        system: &ConstraintSystem,
        cells: Cells<F>,
        rows: u32,
        effort: &Effort,
    ) -> Result<Self, Stop> {
        let mut equations = Self {
            first_reader: vec![0; cells.classes.len() + 1],
            cells,
            programs: Vec::new(),
            lookups: Vec::new(),
            all: Vec::new(),
            terms: Vec::new(),
            readers: Vec::new(),
            broken: None,
        };
        equations.compile(system)?;
        equations.derive(rows, effort)?;
        equations.list_readers();
        for lookup in 0..system.lookups.len() {
            equations.fill_table(lookup, rows, effort)?;
        }
        Ok(equations)
    }

    fn compile(&mut self, system: &ConstraintSystem) -> Result<(), Stop> {
        let compile = |root| Program::compile(system, root, &self.cells);
        for (gate, of) in system.gates.iter().enumerate() {
            for (index, constraint) in of.constraints.iter().enumerate() {
                self.programs.push((
                    Role::Constraint(gate, index),
                    compile(constraint.expression)?,
                ));
            }
        }
        for (index, lookup) in system.lookups.iter().enumerate() {
            let inputs = self.programs.len()..self.programs.len() + lookup.inputs.len();
            for root in &lookup.inputs {
                self.programs.push((Role::Input(index), compile(*root)?));
            }
            let fixed = lookup
                .table
                .iter()
                .map(|column| Program::fixed(*column, &self.cells));
            for program in fixed.chain(lookup.computed_table.iter().copied().map(compile)) {
                self.programs.push((Role::Table(index), program?));
            }
            let table = inputs.end..self.programs.len();
            self.lookups.push(Lookup {
                inputs,
                table,
                is_computed: false,
                entries: HashMap::new(),
            });
        }
        Ok(())
    }

    fn derive(&mut self, rows: u32, effort: &Effort) -> Result<(), Stop> {
        let mut terms = Vec::new();
        for (index, (role, program)) in self.programs.iter().enumerate() {
            let rows = (0..rows).filter(|row| !program.is_off(&self.cells, *row));
            effort.check(0)?;
            for (step, row) in rows.enumerate() {
                effort.check(step)?;
                let value = program.derive(&self.cells, row, &mut terms);
                match *role {
                    Role::Constraint(..)
                        if value != F::ZERO && self.broken.is_none_or(|it| row < it.0) =>
                    {
                        self.broken = Some((row, *role));
                    }
                    Role::Table(lookup) => self.lookups[lookup].is_computed |= !terms.is_empty(),
                    _ => {}
                }
                if !terms.is_empty() {
                    let range = self.terms.len()..self.terms.len() + terms.len();
                    self.terms
                        .extend(terms.extract_if(.., |term| term.1 != F::ZERO));
                    self.terms.extend(&terms);
                    self.all.push(Equation {
                        program: index,
                        row,
                        terms: range,
                        zeros: terms.len() as u32,
                    });
                }
            }
        }
        Ok(())
    }

    fn list_readers(&mut self) {
        for (class, _) in &self.terms {
            self.first_reader[*class] += 1;
        }
        for class in 1..self.first_reader.len() {
            self.first_reader[class] += self.first_reader[class - 1];
        }
        self.readers = vec![0; self.terms.len()];
        for (index, equation) in self.all.iter().enumerate().rev() {
            for (class, _) in &self.terms[equation.terms.clone()] {
                self.first_reader[*class] -= 1;
                self.readers[self.first_reader[*class]] = index;
            }
        }
    }

    fn fill_table(&mut self, index: usize, rows: u32, effort: &Effort) -> Result<(), Stop> {
        let (lookup, mut entries) = (&self.lookups[index], HashMap::<_, Entry>::new());
        for row in 0..rows {
            effort.check(row as usize)?;
            let entry = entries.entry(self.fingerprint(lookup.table.clone(), row, &[]));
            let entry = entry.or_insert(Entry {
                row,
                is_repeated: false,
                is_looked_up: false,
            });
            entry.is_repeated = entry.row != row;
        }
        for row in 0..rows {
            effort.check(row as usize)?;
            match entries.get_mut(&self.fingerprint(lookup.inputs.clone(), row, &[])) {
                Some(entry) => entry.is_looked_up = true,
                None => self.broken = self.broken.or(Some((row, Role::Input(index)))),
            }
        }
        self.lookups[index].entries = entries;
        Ok(())
    }

    /// One value for the values of several programs on a row.
    pub(crate) fn fingerprint(
        &self,
        programs: impl Iterator<Item = usize>,
        row: u32,
        changes: &[(usize, F)],
    ) -> [u8; 32] {
        fingerprint(programs.map(|it| self.programs[it].1.value(&self.cells, row, changes)))
    }

    /// The constraints that each selector switches on.
    pub(crate) fn by_selector(&self) -> BTreeMap<u32, Vec<&(Role, Program<F>)>> {
        let mut by_selector = BTreeMap::<u32, Vec<_>>::new();
        for constraint in &self.programs {
            if let (Role::Constraint(..), Some(selector)) = (constraint.0, constraint.1.selector) {
                by_selector.entry(selector).or_default().push(constraint);
            }
        }
        by_selector
    }

    /// The equation of a program on a row, if it depends on the witness there.
    pub(crate) fn find(&self, program: usize, row: u32) -> Option<usize> {
        self.all
            .binary_search_by_key(&(program, row), |it| (it.program, it.row))
            .ok()
    }

    pub(crate) fn role(&self, equation: usize) -> Role {
        self.programs[self.all[equation].program].0
    }

    pub(crate) fn program(&self, equation: usize) -> &Program<F> {
        &self.programs[self.all[equation].program].1
    }

    /// An equation's value, after some classes got other values.
    pub(crate) fn value(&self, equation: usize, changes: &[(usize, F)]) -> F {
        self.program(equation)
            .run(&self.cells, self.all[equation].row, changes)
    }

    /// All classes that an equation reads.
    pub(crate) fn reads(&self, equation: usize) -> impl Iterator<Item = usize> {
        self.terms[self.all[equation].terms.clone()]
            .iter()
            .map(|term| term.0)
    }

    /// The terms whose derivatives are not zero, in the order of their classes.
    pub(crate) fn terms(&self, equation: usize) -> &[Term<F>] {
        let Equation { terms, zeros, .. } = &self.all[equation];
        &self.terms[terms.start..terms.end - *zeros as usize]
    }

    /// The equations that read a class, in ascending order.
    pub(crate) fn readers(&self, class: usize) -> &[usize] {
        &self.readers[self.first_reader[class]..self.first_reader[class + 1]]
    }

    /// Those of them whose derivative by the class is not zero.
    pub(crate) fn dependents(&self, class: usize) -> impl Iterator<Item = usize> {
        let depends = move |it: &usize| {
            self.all[*it].zeros == 0
                || self
                    .terms(*it)
                    .binary_search_by_key(&class, |term| term.0)
                    .is_ok()
        };
        self.readers(class).iter().copied().filter(depends)
    }

    /// Whether a class looks unassigned: a zero that is in no gate. A lookup of a whole column reads many such cells.
    pub(crate) fn is_padding(&self, class: usize) -> bool {
        let (readers, of) = (self.readers(class), &self.cells.classes[class]);
        let is_in_gate = || {
            readers
                .iter()
                .any(|it| matches!(self.role(*it), Role::Constraint(..)))
        };
        !of.is_public
            && (readers.is_empty() || !(of.is_copied || is_in_gate()))
            && self.cells.value(class) == F::ZERO
    }

    /// The sums that must stay zero while the witness moves a little, each with its program. A table is a finite set,
    /// so a lookup's input moves only with its entry.
    pub(crate) fn linear(&self, rows: u32) -> Vec<(usize, Cow<'_, [Term<F>]>)> {
        let stands_alone = |it: &usize| match self.role(*it) {
            Role::Constraint(..) => true,
            Role::Input(lookup) | Role::Table(lookup) => !self.lookups[lookup].is_computed,
        };
        let alone = (0..self.all.len()).filter(stands_alone);
        let mut sums: Vec<_> = alone
            .map(|it| (self.all[it].program, Cow::from(self.terms(it))))
            .collect();
        let terms = |program, row| self.find(program, row).map_or(&[][..], |it| self.terms(it));
        for lookup in self.lookups.iter().filter(|it| it.is_computed) {
            for row in 0..rows {
                let entry = lookup
                    .entries
                    .get(&self.fingerprint(lookup.inputs.clone(), row, &[]));
                for (input, table) in lookup.inputs.clone().zip(lookup.table.clone()) {
                    let mut sum = terms(input, row).to_vec();
                    let of_entry = entry.into_iter().flat_map(|entry| terms(table, entry.row));
                    sum.extend(of_entry.map(|(class, weight)| (*class, -*weight)));
                    sum_by_class(&mut sum);
                    sum.retain(|term| term.1 != F::ZERO);
                    sums.push((input, sum.into()));
                }
            }
        }
        sums.retain(|(_, sum)| !sum.is_empty());
        // In this order few sums need to be reduced by others.
        sums.sort_by_cached_key(|(_, sum)| (sum.len() > 1, sum[sum.len() - 1].0, sum.len()));
        sums
    }
}

// === impl Role ===

impl Role {
    pub(crate) fn describe(self, system: &ConstraintSystem) -> String {
        match self {
            Self::Input(lookup) => format!("lookup {lookup}"),
            Self::Table(lookup) => format!("the table of lookup {lookup}"),
            Self::Constraint(gate, constraint) => {
                let of = &system.gates[gate];
                let text = format!("gate {gate} '{}' constraint {constraint}", of.name);
                match &*of.constraints[constraint].name {
                    "" => text,
                    name => format!("{text} '{name}'"),
                }
            }
        }
    }
}
