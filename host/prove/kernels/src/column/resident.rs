//! A column in a device's memory.

use super::Column;
use crate::{
    Arithmetic, Field, Integer, Wiped,
    device::{Device, Formula, Memory, Step, Value, WRITTEN_ROWS_MAX},
    field::power_of_two,
    jobs,
    lanes::{Lanes, Vectors},
};

/// The rows of a column that has no vectors. The device wipes them when they are dropped.
pub(crate) struct Resident {
    pub(crate) device: &'static dyn Device,
    pub(crate) memory: Memory,
    pub(crate) rows: usize,
}

impl Resident {
    pub(crate) fn zeros(device: &'static dyn Device, rows: usize) -> Self {
        let memory = device.zeros(rows);
        Self {
            device,
            memory,
            rows,
        }
    }

    pub(crate) fn unwritten(device: &'static dyn Device, rows: usize) -> Self {
        let memory = device.unwritten(rows);
        Self {
            device,
            memory,
            rows,
        }
    }

    /// Its value in each row.
    pub(crate) fn value(&self) -> Value<'_> {
        Value::Column(&self.memory, 0)
    }

    /// Sets each row to a formula's result.
    pub(super) fn assign(&self, formula: Formula<'_>) {
        self.device.run(self.rows, &[(formula, self.value())]);
    }

    /// Overwrites `count` rows from one on, on all threads. `words` gets the index among them.
    pub(super) fn write(
        &self,
        first: usize,
        count: usize,
        words: impl Fn(usize) -> Integer + Sync,
    ) {
        jobs::each(jobs::ranges(count, WRITTEN_ROWS_MAX), |range| {
            let rows = first + range.start..first + range.end;
            self.device.write(&self.memory, rows, &mut |out| {
                (range.clone().zip(out)).for_each(|(index, out)| *out = words(index));
            });
        });
    }

    /// See [`Column::write_wide`].
    pub(super) fn write_wide(&self, first: usize, bytes: &[[u8; 64]]) {
        jobs::each(jobs::ranges(bytes.len(), WRITTEN_ROWS_MAX / 2), |range| {
            (self.device).write_wide(&self.memory, first + range.start, &bytes[range]);
        });
    }

    /// Gives rows that were written as integers their Montgomery form.
    pub(super) fn convert_integers<F: Field>(&self) {
        let factor = Value::Constant(const { power_of_two(512, F::PRIME) });
        self.assign(Formula::Mul([self.value(), factor]));
    }

    /// All rows, each converted from its Montgomery form.
    pub(super) fn read<T: Copy + Default + Send>(
        &self,
        convert: impl Fn(Integer) -> T + Sync,
    ) -> Wiped<T> {
        let mut all = Wiped(vec![[0; 4]; self.rows]);
        self.device.read(&self.memory, 0, &mut all);
        let converted = |row: usize| convert(all[row]);
        Wiped(jobs::tabulate(self.rows, WRITTEN_ROWS_MAX, converted))
    }

    /// See [`Column::combination`].
    pub(super) fn combination<F: Field>(&self, terms: &[(F, &Column<F>)]) -> Self {
        let sum = Self::unwritten(self.device, self.rows);
        let [total, product] = [0, 1].map(Value::Register);
        let mut steps: Vec<Step<'_>> = Vec::new();
        for pair in terms.chunks(2) {
            let [[a, b], [c, d]] = [&pair[0], &pair[pair.len() - 1]].map(|(weight, column)| {
                [
                    column.on_device().value(),
                    Value::Constant(weight.montgomery()),
                ]
            });
            let formula = match pair.len() {
                1 => Formula::Mul([a, b]),
                _ => Formula::MulPair([a, b, c, d]),
            };
            match steps.is_empty() {
                true => steps.push((formula, total)),
                false => {
                    steps.extend([(formula, product), (Formula::Add([product, total]), total)])
                }
            }
        }
        steps.push((Formula::Copy(total), sum.value()));
        self.device.run(self.rows, &steps);
        sum
    }
}

impl Clone for Resident {
    fn clone(&self) -> Self {
        let copy = Self::unwritten(self.device, self.rows);
        copy.assign(Formula::Copy(self.value()));
        copy
    }
}

impl<F: Field> Column<F> {
    pub(crate) fn of_resident(arithmetic: Arithmetic, resident: Resident) -> Self {
        Self {
            lanes: Lanes::new(arithmetic),
            vectors: Vectors::default(),
            resident: Some(resident),
        }
    }

    /// Its rows, in an operation whose other operands are on a device.
    #[allow(clippy::expect_used, reason = "operands have the same arithmetic")]
    pub(crate) fn on_device(&self) -> &Resident {
        self.resident
            .as_ref()
            .expect("a column is not on the device")
    }

    /// The same elements in another arithmetic.
    #[must_use]
    pub fn converted(&self, arithmetic: Arithmetic) -> Self {
        Self::from_elements(arithmetic, self.rows(), &self.elements())
    }

    /// The input and the table of a lookup as its device permutes them. `None` if the columns are not on a device, or if
    /// an input among the usable rows is not in the table.
    #[must_use]
    pub fn permuted_on_device(&self, table: &Self, usable: usize) -> Option<[Self; 2]> {
        let &Resident { device, rows, .. } = self.resident.as_ref()?;
        let [input, table] = [self, table].map(|column| &column.on_device().memory);
        let column = |memory| {
            let resident = Resident {
                device,
                memory,
                rows,
            };
            Self::of_resident(self.arithmetic(), resident)
        };
        Some(device.permute_lookup(input, table, usable)?.map(column))
    }
}
