//! A column of field elements: the values of a polynomial, or its coefficients.

mod scan;

use std::fmt;

use crate::{
    Arithmetic, Field, Integer, Wiped,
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
    pub(crate) vectors: Vectors,
}

impl<F: Field> Column<F> {
    /// The most bytes that one element takes, in any arithmetic of this target.
    pub const ELEMENT_BYTES: usize = size_of::<AnyVector<F>>() / LANES;

    /// Bytes that one element takes in an arithmetic.
    #[must_use]
    pub fn element_bytes(arithmetic: Arithmetic) -> usize {
        Lanes::<F>::new(arithmetic).height() * size_of::<Row>() / LANES
    }

    /// So many zeros.
    #[must_use]
    pub fn zeros(arithmetic: Arithmetic, rows: usize) -> Self {
        let (lanes, count) = (Lanes::new(arithmetic), rows / LANES);
        let vectors = Vectors::zeros(lanes, count, light_job(count));
        Self { lanes, vectors }
    }

    /// `write` gets each index with its vector, which has zeros.
    pub(crate) fn tabulate(
        lanes: Lanes<F>,
        rows: usize,
        write: impl Fn(usize, &mut [Row]) + Sync,
    ) -> Self {
        let mut column = Self::zeros(lanes.arithmetic, rows);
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
        let mut column = Self::zeros(arithmetic, rows);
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
        let lanes = terms[0].1.lanes;
        let mut sum = Self::zeros(lanes.arithmetic, terms[0].1.rows());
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
        let lanes = self.lanes;
        self.change(light_job(other.vectors.len()), &|start, mut sums| {
            for (index, sum) in (start..other.vectors.len()).zip(sums.iter_mut()) {
                lanes.add_assign(sum, &other.vectors[index]);
            }
        });
    }

    /// Multiplies by another column, row by row.
    pub fn multiply(&mut self, other: &Self) {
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

    /// Drops it, and wipes it on all threads. `Drop` takes one, because it may run while a lock is held.
    pub fn wipe(self) {
        let size = light_job(self.vectors.len());
        self.vectors.wipe(size);
    }

    /// The number of elements.
    #[must_use]
    pub fn rows(&self) -> usize {
        self.vectors.len() * LANES
    }

    /// The arithmetic that it is computed with.
    #[must_use]
    pub fn arithmetic(&self) -> Arithmetic {
        self.lanes.arithmetic
    }

    /// One element.
    #[must_use]
    pub fn get(&self, row: usize) -> F {
        self.lanes.elements(&self.vectors[row / LANES])[row % LANES]
    }

    /// Overwrites the rows from `first_row` on.
    pub fn write(&mut self, first_row: usize, elements: &[F]) {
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

    /// All elements.
    #[must_use]
    pub fn elements(&self) -> Wiped<F> {
        self.each(|vector| self.lanes.elements(vector))
    }

    /// All elements as integers below the prime.
    #[must_use]
    pub fn integers(&self) -> Wiped<Integer> {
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
        let size = 4 * JOB;
        let parts: Vec<_> = jobs::map(self.vectors.chunks(size), |part| {
            self.evaluate_part(part, x)
        });
        let step = x.power(size * LANES);
        parts
            .into_iter()
            .rfold(F::ZERO, |value, part| value * step + part)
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

impl<F> fmt::Debug for Column<F> {
    /// Shows no value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Column({} rows)", self.vectors.len() * LANES)
    }
}
