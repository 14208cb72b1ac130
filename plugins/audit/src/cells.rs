//! The value of every cell, and the classes of cells that copy constraints make equal.

use std::collections::HashMap;

use aureole_ir::{Circuit, Column, ColumnKind, FieldElement, Witness};
use ff::{BatchInverter, PrimeField};

use crate::effort::{Effort, Stop};

/// A field whose elements have 32 bytes in little-endian order, as recorded elements do.
pub trait Field: PrimeField<Repr = [u8; 32]> {}

impl<F: PrimeField<Repr = [u8; 32]>> Field for F {}

/// A column and a row.
pub(crate) type Cell = (Column, u32);

/// The class of all cells that the circuit fixes.
pub(crate) const CONSTANT: usize = 0;

/// Cells that hold one value.
#[derive(Clone, Copy)]
pub(crate) struct Class {
    /// The earliest of them.
    pub(crate) cell: Cell,
    /// The region of that cell.
    pub(crate) region: Option<u32>,
    pub(crate) is_copied: bool,
    pub(crate) is_public: bool,
}

/// A circuit's table, filled with one witness.
pub(crate) struct Cells<F> {
    pub(crate) rows: u32,
    /// For each kind of column, the position of its first column, and the number of its columns.
    kinds: [(usize, u32); 3],
    /// Column after column, as are `class_of` and `selectors`.
    values: Vec<F>,
    class_of: Vec<u32>,
    selectors: Vec<bool>,
    /// In the order of their earliest cells.
    pub(crate) classes: Vec<Class>,
    /// How many classes of advice cells were merged into [`CONSTANT`].
    pub(crate) constants: u64,
    pub(crate) copies_hold: bool,
}

/// Disjoint sets of numbers. The least number of a set stands for it.
pub(crate) struct Sets(Vec<u32>);

pub(crate) fn element<F: Field>(value: FieldElement) -> Result<F, Stop> {
    Option::from(F::from_repr(value.0)).ok_or(Stop::Missing("a canonical field element"))
}

/// A value that has no simple relation to its seed, or to the values of any circuit.
pub(crate) fn scrambled<F: Field>(seed: F) -> F {
    (0..3).fold(seed, |value, _| (value + F::DELTA).square())
}

// === impl Cells ===

impl<F: Field> Cells<F> {
    /// Fills the table. `order` lists the cells that a prover chooses, each with its region, and may repeat them.
    pub(crate) fn new(
        circuit: &Circuit,
        witness: &Witness,
        order: &mut dyn Iterator<Item = (Cell, Option<u32>)>,
        effort: &Effort,
    ) -> Result<Self, Stop> {
        effort.check(0)?;
        let system = &circuit.constraint_system;
        let (advice, fixed) = (system.advice_columns, system.fixed_columns);
        let before_instance = advice as usize + fixed as usize;
        let count = (before_instance + system.instance_columns as usize) << circuit.k;
        u32::try_from(count).map_err(|_| Stop::Missing("a table of fewer than 2^32 cells"))?;
        let mut cells = Self {
            rows: 1 << circuit.k,
            kinds: [
                (0, advice),
                (advice as usize, fixed),
                (before_instance, system.instance_columns),
            ],
            values: vec![F::ZERO; count],
            class_of: vec![0; count],
            selectors: vec![false; system.selectors.len() << circuit.k],
            classes: Vec::new(),
            constants: 0,
            copies_hold: true,
        };
        cells.fill_layout(circuit)?;
        cells.fill_witness(circuit, witness, effort)?;
        cells.classify(circuit, order, effort)?;
        Ok(cells)
    }

    /// The position of a cell, if the table has it.
    pub(crate) fn find(&self, (column, row): Cell) -> Result<usize, Stop> {
        let exists = column.index < self.kinds[column.kind as usize].1 && row < self.rows;
        exists
            .then(|| self.position((column, row)))
            .ok_or(Stop::Missing("a cell"))
    }

    /// The number of positions.
    pub(crate) fn len(&self) -> usize {
        self.values.len()
    }

    pub(crate) fn position(&self, (column, row): Cell) -> usize {
        (self.kinds[column.kind as usize].0 + column.index as usize) * self.rows as usize
            + row as usize
    }

    pub(crate) fn rotate(&self, row: u32, rotation: i32) -> u32 {
        row.wrapping_add_signed(rotation) & (self.rows - 1)
    }

    pub(crate) fn at(&self, cell: Cell) -> F {
        self.values[self.position(cell)]
    }

    pub(crate) fn class_of(&self, cell: Cell) -> usize {
        self.class_of[self.position(cell)] as usize
    }

    /// The value of a class other than [`CONSTANT`].
    pub(crate) fn value(&self, class: usize) -> F {
        self.at(self.classes[class].cell)
    }

    pub(crate) fn is_on(&self, selector: u32, row: u32) -> bool {
        self.selectors
            .get(selector as usize * self.rows as usize + row as usize)
            == Some(&true)
    }

    fn slot(&mut self, kind: ColumnKind, index: u32, row: u32) -> Result<&mut F, Stop> {
        let position = self.find((Column { kind, index }, row))?;
        Ok(&mut self.values[position])
    }

    fn fill_layout(&mut self, circuit: &Circuit) -> Result<(), Stop> {
        for fill in &circuit.layout.fixed_fills {
            let value = element(fill.value)?;
            for row in fill.from_row..self.rows {
                *self.slot(ColumnKind::Fixed, fill.column, row)? = value;
            }
        }
        for cell in &circuit.layout.fixed_cells {
            *self.slot(ColumnKind::Fixed, cell.column, cell.row)? = element(cell.value)?;
        }
        for on in &circuit.layout.selector_rows {
            let position = on.selector as usize * self.rows as usize + on.row as usize;
            *self
                .selectors
                .get_mut(position)
                .ok_or(Stop::Missing("a selector"))? = true;
        }
        Ok(())
    }

    fn fill_witness(
        &mut self,
        circuit: &Circuit,
        witness: &Witness,
        effort: &Effort,
    ) -> Result<(), Stop> {
        visit(circuit, witness, effort, |(column, row), value| {
            *self.slot(column.kind, column.index, row)? = value;
            Ok(())
        })
    }

    /// The value of each class in another witness, from its earliest cell, and whether the copies agree with that.
    pub(crate) fn read(
        &self,
        circuit: &Circuit,
        witness: &Witness,
        effort: &Effort,
    ) -> Result<(Vec<F>, bool), Stop> {
        let (mut values, mut copies) = (vec![F::ZERO; self.classes.len()], Vec::new());
        let mut copies_hold = true;
        visit(circuit, witness, effort, |cell, value| {
            match self.class_of[self.find(cell)?] as usize {
                CONSTANT => copies_hold &= value == self.at(cell),
                class if self.classes[class].cell == cell => values[class] = value,
                class => copies.push((class, value)),
            }
            Ok(())
        })?;
        copies_hold &= copies.iter().all(|it| values[it.0] == it.1);
        Ok((values, copies_hold))
    }

    /// The witness in which the classes have these values, with so many rows.
    pub(crate) fn witness(&self, circuit: &Circuit, values: &[F], rows: u32) -> Witness {
        let columns = circuit.constraint_system.advice_columns;
        let bytes = |cell| match self.class_of(cell) {
            CONSTANT => self.at(cell).to_repr(),
            class => values[class].to_repr(),
        };
        Witness {
            advice_rows: vec![rows; columns as usize],
            advice_values: advice_cells(0..columns, rows).flat_map(bytes).collect(),
            denominators: Vec::new(),
            public_inputs: public_cells(circuit).flat_map(|it| bytes(it.0)).collect(),
        }
    }

    fn classify(
        &mut self,
        circuit: &Circuit,
        order: &mut dyn Iterator<Item = (Cell, Option<u32>)>,
        effort: &Effort,
    ) -> Result<(), Stop> {
        let (mut sets, mut fixed) = (Sets::new(self.values.len()), Vec::new());
        let lengths = circuit.instance_lengths();
        for copy in &circuit.layout.copies {
            let mut end = |column: u32, row| {
                let column = circuit.constraint_system.permutation.get(column as usize);
                let column = *column.ok_or(Stop::Missing("a permutation column"))?;
                let position = self.find((column, row))?;
                match column.kind {
                    ColumnKind::Advice => {}
                    ColumnKind::Instance if row < lengths[column.index as usize] => {}
                    _ => fixed.push(position),
                }
                Ok(position)
            };
            let (left, right) = (
                end(copy.left_column, copy.left_row)?,
                end(copy.right_column, copy.right_row)?,
            );
            self.copies_hold &= self.values[left] == self.values[right];
            sets.join(left, right);
        }
        let mut class_of_root = vec![None; self.values.len()];
        let mut constant_of_root = HashMap::new();
        for position in fixed {
            self.constants += u64::from(class_of_root[sets.root(position)].replace(0).is_none());
            constant_of_root.insert(sets.root(position), self.values[position]);
        }
        let class = |cell, region| Class {
            cell,
            region,
            is_copied: false,
            is_public: false,
        };
        self.classes.push(class(
            (
                Column {
                    kind: ColumnKind::Fixed,
                    index: 0,
                },
                0,
            ),
            None,
        ));
        for (step, (cell, region)) in order.enumerate() {
            effort.check(step)?;
            let position = self.find(cell)?;
            let number = *class_of_root[sets.root(position)].get_or_insert_with(|| {
                self.classes.push(class(cell, region));
                self.classes.len() as u32 - 1
            });
            self.class_of[position] = number;
            // The solver reads the constants from a table without a witness.
            if number as usize == CONSTANT {
                self.values[position] = constant_of_root[&sets.root(position)];
            }
            let class = &mut self.classes[number as usize];
            class.is_copied |= class.cell != cell;
            class.is_public |= cell.0.kind == ColumnKind::Instance;
        }
        Ok(())
    }
}

/// Calls `take` with each cell that a witness gives, and its value.
fn visit<F: Field>(
    circuit: &Circuit,
    witness: &Witness,
    effort: &Effort,
    mut take: impl FnMut(Cell, F) -> Result<(), Stop>,
) -> Result<(), Stop> {
    if witness.advice_rows.len() < circuit.constraint_system.advice_columns as usize {
        return Err(Stop::Missing("a queried cell"));
    }
    let inverses = witness.denominators.iter().map(|it| element(it.value));
    let mut inverses: Vec<F> = inverses.collect::<Result<_, _>>()?;
    // A zero stays zero, as in halo2's `Assigned`.
    let mut scratch = inverses.clone();
    BatchInverter::invert_with_external_scratch(&mut inverses, &mut scratch);
    // The denominators are in the order of the cells.
    let mut inverses = witness.denominators.iter().zip(inverses).peekable();
    let mut values = witness.advice_values.as_chunks().0.iter();
    for (column, rows) in (0..).zip(&witness.advice_rows) {
        effort.check(0)?;
        for (cell, value) in advice_cells([column], *rows).zip(&mut values) {
            let value: F = element(FieldElement(*value))?;
            let inverse = inverses.next_if(|it| (it.0.column, it.0.row) == (column, cell.1));
            take(cell, inverse.map_or(value, |it| value * it.1))?;
        }
    }
    let mut public = public_cells(circuit).zip(witness.public_inputs.as_chunks().0);
    public.try_for_each(|((cell, _), value)| take(cell, element(FieldElement(*value))?))
}

/// The cells of the public inputs in the order of their values, each with its input's name.
pub(crate) fn public_cells(circuit: &Circuit) -> impl Iterator<Item = (Cell, &str)> {
    let inputs = &circuit.public_inputs;
    inputs.iter().enumerate().flat_map(|(at, input)| {
        let above = inputs[..at].iter().filter(|it| it.column == input.column);
        let first: u32 = above.map(|it| it.rows).sum();
        let column = Column {
            kind: ColumnKind::Instance,
            index: input.column,
        };
        (first..first + input.rows).map(move |row| ((column, row), &*input.name))
    })
}

/// The first rows of some advice columns, column after column.
pub(crate) fn advice_cells(
    columns: impl IntoIterator<Item = u32>,
    rows: u32,
) -> impl Iterator<Item = Cell> {
    let kind = ColumnKind::Advice;
    columns
        .into_iter()
        .flat_map(move |index| (0..rows).map(move |row| (Column { kind, index }, row)))
}

// === impl Sets ===

impl Sets {
    pub(crate) fn new(count: usize) -> Self {
        Self((0..count as u32).collect())
    }

    pub(crate) fn root(&mut self, mut number: usize) -> usize {
        while self.0[number] as usize != number {
            self.0[number] = self.0[self.0[number] as usize];
            number = self.0[number] as usize;
        }
        number
    }

    pub(crate) fn join(&mut self, left: usize, right: usize) {
        let (left, right) = (self.root(left), self.root(right));
        self.0[left.max(right)] = left.min(right) as u32;
    }
}
