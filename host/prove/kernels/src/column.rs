//! A column of field elements: the values of a polynomial, or its coefficients.

mod resident;
mod scan;

use std::{borrow::Cow, fmt};

pub(crate) use self::resident::Resident;
use crate::{
    Arithmetic, Field, Integer, Wiped,
    device::{Formula, Value},
    field::{bit_length, bits_from},
    jobs,
    lanes::{AnyVector, LANES, Lanes, Packed, Row, Slice, SliceMut, Vectors, each_lane},
};

/// Vectors that one thread takes at a time: enough to outweigh an inversion or a hand-over.
pub(crate) const JOB: usize = 256;

/// The same for a step that only moves so many vectors. It takes larger jobs, as long as each thread gets one.
fn light_job(vectors: usize) -> usize {
    jobs::share(vectors, JOB).min(4 * JOB)
}

/// Field elements, a multiple of eight. They are wiped when the column is dropped.
///
/// Columns that meet in an operation must have the same length and arithmetic.
#[derive(Clone)]
pub struct Column<F> {
    pub(crate) lanes: Lanes<F>,
    /// Empty if the rows are on a device.
    pub(crate) vectors: Vectors,
    pub(crate) resident: Option<Resident>,
}

impl<F: Field> Column<F> {
    /// The most bytes that one element takes, in any arithmetic of this target.
    pub const ELEMENT_BYTES: usize = size_of::<AnyVector<F>>() / LANES;

    /// Bytes that one element takes in an arithmetic.
    #[must_use]
    pub fn element_bytes(arithmetic: Arithmetic) -> usize {
        if arithmetic.is_on_device::<F>() {
            return size_of::<Integer>();
        }
        Lanes::<F>::new(arithmetic).height() * size_of::<Row>() / LANES
    }

    /// So many zeros.
    #[must_use]
    pub fn zeros(arithmetic: Arithmetic, rows: usize) -> Self {
        if let Some(device) = arithmetic.device_for::<F>() {
            return Self::of_resident(arithmetic, Resident::zeros(device, rows));
        }
        let (lanes, count) = (Lanes::new(arithmetic), rows / LANES);
        Self {
            lanes,
            vectors: Vectors::zeros(lanes, count, light_job(count)),
            resident: None,
        }
    }

    /// A column whose rows are all overwritten next. A device then need not clear it.
    pub(crate) fn unwritten(arithmetic: Arithmetic, rows: usize) -> Self {
        match arithmetic.device_for::<F>() {
            Some(device) => Self::of_resident(arithmetic, Resident::unwritten(device, rows)),
            None => Self::zeros(arithmetic, rows),
        }
    }

    /// `write` gets each index with its vector, which has zeros.
    pub(crate) fn tabulate(
        lanes: Lanes<F>,
        rows: usize,
        write: impl Fn(usize, &mut [Row]) + Sync,
    ) -> Self {
        let mut column = Self::zeros(lanes.arithmetic(), rows);
        column.change(JOB, &|start, mut vectors| {
            for (index, vector) in (start..).zip(vectors.iter_mut()) {
                write(index, vector);
            }
        });
        column
    }

    /// Changes the vectors in jobs of `size`. `work` gets the index of a job's first vector.
    fn change(&mut self, size: usize, work: &(dyn Fn(usize, SliceMut<'_>) + Sync)) {
        let parts = self.vectors.chunks_mut(size).enumerate();
        jobs::each(parts, |(job, vectors)| work(job * size, vectors));
    }

    /// The elements, followed by zeros.
    #[must_use]
    pub fn from_elements(arithmetic: Arithmetic, rows: usize, elements: &[F]) -> Self {
        let mut column = Self::zeros(arithmetic, rows);
        column.write(0, elements);
        column
    }

    /// `given` integers below the prime, followed by zeros.
    pub fn from_integers(
        arithmetic: Arithmetic,
        rows: usize,
        given: usize,
        integer: impl Fn(usize) -> Integer + Sync,
    ) -> Self {
        if let Some(device) = arithmetic.device_for::<F>() {
            let resident = Resident::zeros(device, rows);
            resident.write(0, given.min(rows), integer);
            resident.convert_integers::<F>();
            return Self::of_resident(arithmetic, resident);
        }
        let lanes = Lanes::<F>::new(arithmetic);
        Self::tabulate(lanes, rows, |index, out| {
            if LANES * index < given {
                let given = |row: usize| if row < given { integer(row) } else { [0; 4] };
                lanes.load_integers(out, &each_lane(|lane| given(LANES * index + lane)));
            }
        })
    }

    /// `first`, `first * ratio` and so on.
    #[must_use]
    pub fn geometric(arithmetic: Arithmetic, rows: usize, first: F, ratio: F) -> Self {
        let mut column = Self::unwritten(arithmetic, rows);
        if let Some(Resident { device, memory, .. }) = &column.resident {
            device.write_geometric(memory, first.montgomery(), ratio.montgomery());
            return column;
        }
        let lanes = column.lanes;
        let step = lanes.splat(ratio.power(LANES));
        column.change(JOB, &|start, mut vectors| {
            let mut next = lanes.geometric(first * ratio.power(start * LANES), ratio);
            for vector in vectors.iter_mut() {
                lanes.copy(vector, &next);
                lanes.mul(&mut next, vector, &step);
            }
        });
        column
    }

    /// The sum of the columns, each times its weight. There must be at least one.
    #[must_use]
    pub fn combination(terms: &[(F, &Self)]) -> Self {
        if let Some(resident) = &terms[0].1.resident {
            return Self::of_resident(terms[0].1.arithmetic(), resident.combination(terms));
        }
        let lanes = terms[0].1.lanes;
        let mut sum = Self::zeros(lanes.arithmetic(), terms[0].1.rows());
        let weights = Vec::from_iter(terms.iter().map(|(weight, _)| lanes.multiplier(*weight)));
        sum.change((JOB / terms.len()).max(JOB / 16), &|start, mut sums| {
            let mut product = AnyVector::<F>::default();
            for (terms, weights) in terms.chunks(2).zip(weights.chunks(2)) {
                for (index, sum) in (start..).zip(sums.iter_mut()) {
                    let first = &terms[0].1.vectors[index];
                    match terms.get(1) {
                        Some((_, second)) => {
                            lanes.scale_pair(
                                &mut product,
                                first,
                                &weights[0],
                                &second.vectors[index],
                                &weights[1],
                            );
                        }
                        None if terms[0].0 == F::ONE => lanes.copy(&mut product, first),
                        None => lanes.scale(&mut product, first, &weights[0]),
                    }
                    lanes.add_assign(sum, &product);
                }
            }
        });
        sum
    }

    /// Adds another column, row by row.
    pub fn add_column(&mut self, other: &Self) {
        if let Some(own) = &self.resident {
            return own.assign(Formula::Add([own.value(), other.on_device().value()]));
        }
        let lanes = self.lanes;
        self.change(light_job(other.vectors.len()), &|start, mut sums| {
            for (index, sum) in (start..other.vectors.len()).zip(sums.iter_mut()) {
                lanes.add_assign(sum, &other.vectors[index]);
            }
        });
    }

    /// Multiplies by another column, row by row.
    pub fn multiply(&mut self, other: &Self) {
        if let Some(own) = &self.resident {
            return own.assign(Formula::Mul([own.value(), other.on_device().value()]));
        }
        let lanes = self.lanes;
        self.change(JOB, &|start, mut products| {
            for (index, product) in (start..other.vectors.len()).zip(products.iter_mut()) {
                lanes.mul_assign(product, &other.vectors[index]);
            }
        });
    }

    /// Each row to a power. The time depends on the exponent.
    #[must_use]
    pub fn power(&self, exponent: &Integer) -> Self {
        if self.resident.is_some() {
            return self.by_processor(|column| column.power(exponent));
        }
        let (lanes, one) = (self.lanes, self.lanes.splat(F::ONE));
        let places = (0..bit_length(exponent)).step_by(4).rev();
        let digits = Vec::from_iter(places.map(|bit| bits_from(exponent, bit) as usize % 16));
        let (first, rest) = digits.split_first().unwrap_or((&0, &[]));
        let largest = *digits.iter().max().unwrap_or(&0);
        Self::tabulate(lanes, self.rows(), |index, out| {
            let mut small = [one; 16];
            for digit in 0..largest {
                small[digit + 1] = small[digit];
                lanes.mul_assign(&mut small[digit + 1], &self.vectors[index]);
            }
            let (mut power, mut square) = (small[*first], one);
            for digit in rest {
                for _ in 0..2 {
                    lanes.square(&mut square, &power);
                    lanes.square(&mut power, &square);
                }
                if *digit > 0 {
                    lanes.mul_assign(&mut power, &small[*digit]);
                }
            }
            lanes.copy(out, &power);
        })
    }

    /// Each row less the next one. The last row stays. Where a value repeats, its steps are zero.
    #[must_use]
    pub fn steps(&self) -> Self {
        if self.resident.is_some() {
            return self.by_processor(Self::steps);
        }
        let (lanes, zeros) = (self.lanes, AnyVector::<F>::default());
        Self::tabulate(lanes, self.rows(), |index, out| {
            let next: &[Row] = match index + 1 < self.vectors.len() {
                true => &self.vectors[index + 1],
                false => &zeros,
            };
            lanes.shift(out, &self.vectors[index], next, 1);
            lanes.sub_from(out, &self.vectors[index]);
        })
    }

    /// For an operation that no proof on a device needs.
    fn by_processor(&self, operation: impl FnOnce(&Self) -> Self) -> Self {
        let arithmetic = self.arithmetic();
        operation(&self.converted(arithmetic.on_processor())).converted(arithmetic)
    }

    /// Drops it, and wipes it on all threads. `Drop` takes one, because it may run while a lock is held.
    pub fn wipe(self) {
        if self.resident.is_none() {
            let size = light_job(self.vectors.len());
            self.vectors.wipe(size);
        }
    }

    /// The arithmetic that it is computed with.
    #[must_use]
    pub fn arithmetic(&self) -> Arithmetic {
        let own = self.lanes.arithmetic();
        self.resident.as_ref().map_or(own, |it| own.on(it.device))
    }

    /// One element.
    #[must_use]
    pub fn get(&self, row: usize) -> F {
        if let Some(Resident { device, memory, .. }) = &self.resident {
            let mut words = [[0; 4]];
            device.read(memory, row, &mut words);
            return F::from_montgomery(words[0]);
        }
        self.lanes.elements(&self.vectors[row / LANES])[row % LANES]
    }

    /// Overwrites the rows from `first_row` on.
    pub fn write(&mut self, first_row: usize, elements: &[F]) {
        if let Some(own) = &self.resident {
            return own.write(first_row, elements.len(), |at| elements[at].montgomery());
        }
        let (lanes, skipped) = (self.lanes, first_row % LANES);
        let end = (first_row + elements.len()).div_ceil(LANES);
        let mut vectors = self.vectors.slice_mut(first_row / LANES..end);
        jobs::each(vectors.chunks_mut(JOB).enumerate(), |(job, mut vectors)| {
            for (index, vector) in (job * JOB..).zip(vectors.iter_mut()) {
                let from = (LANES * index).checked_sub(skipped);
                match from.and_then(|from| elements[from..].first_chunk()) {
                    Some(whole) => lanes.load_elements(vector, whole),
                    None => {
                        let old = lanes.elements(vector);
                        let new = |lane: usize| {
                            elements.get((LANES * index + lane).checked_sub(skipped)?)
                        };
                        let mixed = each_lane(|lane| *new(lane).unwrap_or(&old[lane]));
                        lanes.load_elements(vector, &mixed);
                    }
                }
            }
        });
    }

    /// Overwrites the rows from `first_row` on, each with the [remainder](Field::from_wide) of 64 bytes.
    pub fn write_wide(&mut self, first_row: usize, bytes: &[[u8; 64]]) {
        if let Some(own) = &self.resident {
            return own.write_wide(first_row, bytes);
        }
        let element = |index: usize| F::from_wide(&bytes[index]);
        let elements = Wiped(jobs::tabulate(bytes.len(), 2 * JOB, element));
        self.write(first_row, &elements);
    }

    /// All elements.
    #[must_use]
    pub fn elements(&self) -> Wiped<F> {
        if let Some(own) = &self.resident {
            return own.read(F::from_montgomery);
        }
        self.each(|vector| self.lanes.elements(vector))
    }

    /// All elements as integers below the prime.
    #[must_use]
    pub fn integers(&self) -> Wiped<Integer> {
        if let Some(own) = &self.resident {
            return own.read(|words| F::from_montgomery(words).integer());
        }
        self.each(|vector| self.lanes.integers(vector))
    }

    /// All elements, for a table that is read in any order. They are not wiped.
    pub(crate) fn packed(&self) -> Vec<Packed> {
        std::mem::take(&mut self.each(|vector| self.lanes.pack(vector)))
    }

    fn each<T: Copy + Default + Send>(
        &self,
        lanes: impl Fn(&[Row]) -> [T; LANES] + Sync + Send,
    ) -> Wiped<T> {
        let all = jobs::tabulate(self.vectors.len(), JOB, |index| lanes(&self.vectors[index]));
        Wiped(all.into_flattened())
    }

    /// Multiplies row i by `first * ratio^i`.
    pub fn scale(&mut self, first: F, ratio: F) {
        if let Some(own) = &self.resident {
            let first = first.montgomery();
            return match ratio == F::ONE {
                true => own.assign(Formula::Mul([own.value(), Value::Constant(first)])),
                false => own.device.scale(&own.memory, first, ratio.montgomery()),
            };
        }
        let lanes = self.lanes;
        let step = lanes.splat(ratio.power(LANES));
        self.change(JOB, &|start, mut vectors| {
            let mut factor = lanes.geometric(first * ratio.power(start * LANES), ratio);
            for vector in vectors.iter_mut() {
                lanes.mul_assign(vector, &factor);
                if ratio != F::ONE {
                    lanes.mul_assign(&mut factor, &step);
                }
            }
        });
    }

    /// Divides row by row, with few inversions. Returns `None` if a divisor is zero.
    #[must_use]
    pub fn divided(mut self, divisors: &Self) -> Option<Self> {
        if let Some(Resident { device, memory, .. }) = &self.resident {
            return (device.divide(memory, &divisors.on_device().memory)).then_some(self);
        }
        let lanes = self.lanes;
        let jobs = self
            .vectors
            .chunks_mut(JOB)
            .zip(divisors.vectors.chunks(JOB));
        jobs::map::<_, _, Option<()>>(jobs, |(mut values, divisors)| {
            let mut product = lanes.splat(F::ONE);
            for (value, divisor) in values.iter_mut().zip(divisors.iter()) {
                lanes.mul_assign(value, &product);
                lanes.mul_assign(&mut product, divisor);
            }
            let mut inverse = lanes.inverse(&product)?;
            for (value, divisor) in values.iter_mut().zip(divisors.iter()).rev() {
                lanes.mul_assign(value, &inverse);
                lanes.mul_assign(&mut inverse, divisor);
            }
            Some(())
        })?;
        Some(self)
    }

    /// The value at `x` of the polynomial with these coefficients.
    #[must_use]
    pub fn evaluate(&self, x: F) -> F {
        if let Some(Resident { device, memory, .. }) = &self.resident {
            return F::from_montgomery(device.evaluate(&[(memory, x.montgomery())])[0]);
        }
        let size = 4 * JOB;
        let parts: Vec<_> = jobs::map(self.vectors.chunks(size), |part| {
            self.evaluate_part(part, x)
        });
        let step = x.power(size * LANES);
        parts
            .into_iter()
            .rfold(F::ZERO, |value, part| value * step + part)
    }

    /// [`Column::evaluate`] of the polynomial and the point that `query` returns for each item. A device takes them
    /// in one batch.
    pub fn evaluate_all<'a, T: Send>(
        arithmetic: Arithmetic,
        items: Vec<T>,
        query: impl Fn(T) -> (Cow<'a, Self>, F) + Sync,
    ) -> Vec<F> {
        let Some(device) = arithmetic.device_for::<F>() else {
            return jobs::map(items, |item| {
                let (coefficients, x) = query(item);
                coefficients.evaluate(x)
            });
        };
        let queries = Vec::from_iter(items.into_iter().map(query));
        let queries = queries
            .iter()
            .map(|(it, x)| (&it.on_device().memory, x.montgomery()));
        let values = device.evaluate(&Vec::from_iter(queries));
        values.into_iter().map(F::from_montgomery).collect()
    }

    /// Horner's rule in x^8, two vectors a step.
    fn evaluate_part(&self, vectors: Slice<'_>, x: F) -> F {
        let (lanes, step) = (self.lanes, x.power(LANES));
        let (one_step, two_steps) = (lanes.multiplier(step), lanes.multiplier(step.squared()));
        let [mut sum, mut product] = [AnyVector::<F>::default(); 2];
        if vectors.len() % 2 == 1 {
            lanes.copy(&mut sum, &vectors[vectors.len() - 1]);
        }
        for pair in (0..vectors.len() / 2).rev() {
            let (low, high) = (&vectors[2 * pair], &vectors[2 * pair + 1]);
            lanes.scale_pair(&mut product, &sum, &two_steps, high, &one_step);
            lanes.add(&mut sum, &product, low);
        }
        lanes
            .elements(&sum)
            .iter()
            .rev()
            .fold(F::ZERO, |value, lane| value * x + *lane)
    }
}

impl<F> Column<F> {
    /// The number of elements.
    #[must_use]
    pub fn rows(&self) -> usize {
        (self.resident.as_ref()).map_or(self.vectors.len() * LANES, |it| it.rows)
    }
}

impl<F> fmt::Debug for Column<F> {
    /// Shows no value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Column({} rows)", self.rows())
    }
}
