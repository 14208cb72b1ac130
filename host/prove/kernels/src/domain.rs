//! Transforms between a polynomial's coefficients and its values on a domain or a coset of it.

use std::{borrow::Cow, fmt};

use crate::{
    Arithmetic, Column, Field, ScalarField,
    device::{Device, Memory},
    fft::{Twiddles, Weights},
    jobs,
    lanes::Lanes,
};

/// The rows that a device interpolates in one batch. Their values are freed before the next batch.
const BATCH_ROWS: usize = 1 << 22;

/// The 2^k-th roots of unity, with the twiddles of both directions.
pub struct Domain<F> {
    k: u32,
    arithmetic: Arithmetic,
    omega: F,
    /// 1 / 2^k.
    scale: F,
    transforms: Transforms<F>,
}

enum Transforms<F> {
    Processor {
        forward: Box<Twiddles<F>>,
        inverse: Box<(Twiddles<F>, Weights<F>)>,
    },
    /// Each coset has forward twiddles of its own.
    Device {
        device: &'static dyn Device,
        inverse: Memory,
    },
}

/// The points `shift * omega^i`.
pub struct Coset<'a, F> {
    domain: &'a Domain<F>,
    shift: F,
    forward: Forward<'a, F>,
}

enum Forward<'a, F> {
    Processor(&'a Twiddles<F>, Box<Weights<F>>),
    Device(&'static dyn Device, Memory),
}

/// Evaluates the first column of each pair into the second.
fn transform<'a, F: Field>(
    device: &dyn Device,
    twiddles: &Memory,
    pairs: impl Iterator<Item = (&'a Column<F>, &'a Column<F>)>,
) {
    let pairs = pairs.map(|(from, to)| [from, to].map(|column| &column.on_device().memory));
    device.transform(twiddles, &Vec::from_iter(pairs));
}

// === impl Domain ===

impl<F: ScalarField> Domain<F> {
    /// The domain of 2^k rows, at least eight.
    #[must_use]
    pub fn new(arithmetic: Arithmetic, k: u32) -> Self {
        let (lanes, rows, omega) = (Lanes::new(arithmetic), 1 << k, F::root_of_unity(k));
        let scale = F::from(rows as u64).inverse().unwrap_or(F::ZERO);
        let backward = omega.power(rows - 1);
        let transforms = if let Some(device) = arithmetic.device_for::<F>() {
            let inverse = device.twiddles(k, backward.montgomery(), F::ONE.montgomery());
            Transforms::Device { device, inverse }
        } else {
            let inverse = Twiddles::new(lanes, rows, backward);
            let weights = Weights::new(&inverse, rows, scale, F::ONE);
            Transforms::Processor {
                forward: Box::new(Twiddles::new(lanes, rows, omega)),
                inverse: Box::new((inverse, weights)),
            }
        };
        Self {
            k,
            arithmetic,
            omega,
            scale,
            transforms,
        }
    }

    /// 2^k.
    #[must_use]
    pub fn rows(&self) -> usize {
        1 << self.k
    }

    /// The root of unity that steps from one row to the next.
    #[must_use]
    pub fn omega(&self) -> F {
        self.omega
    }

    /// The arithmetic of its columns.
    #[must_use]
    pub fn arithmetic(&self) -> Arithmetic {
        self.arithmetic
    }

    /// The coefficients of the polynomial with these values on the domain.
    #[must_use]
    pub fn interpolate(&self, values: &Column<F>) -> Column<F> {
        let mut coefficients = Column::unwritten(self.arithmetic, values.rows());
        match &self.transforms {
            Transforms::Processor { inverse, .. } => {
                inverse.0.transform(&inverse.1, values, &mut coefficients);
            }
            Transforms::Device { device, inverse } => {
                transform(*device, inverse, [(values, &coefficients)].into_iter());
                coefficients.scale(self.scale, F::ONE);
            }
        }
        coefficients
    }

    /// [`Domain::interpolate`] of each column. A device takes them in batches.
    #[must_use]
    pub fn interpolate_all(&self, mut columns: Vec<Column<F>>) -> Vec<Column<F>> {
        let Transforms::Device { device, inverse } = &self.transforms else {
            return jobs::map(columns, |values| self.interpolate(&values));
        };
        for batch in columns.chunks_mut((BATCH_ROWS >> self.k).max(1)) {
            let unwritten = |_| Column::unwritten(self.arithmetic, self.rows());
            let results = Vec::from_iter(batch.iter().map(unwritten));
            transform(*device, inverse, batch.iter().zip(&results));
            for (column, coefficients) in batch.iter_mut().zip(results) {
                *column = coefficients;
                column.scale(self.scale, F::ONE);
            }
        }
        columns
    }

    /// Prepares the evaluation on a coset, at a fifth of the cost of one.
    #[must_use]
    pub fn coset(&self, shift: F) -> Coset<'_, F> {
        let forward = match &self.transforms {
            Transforms::Processor { forward, .. } => {
                let weights = Weights::new(forward, self.rows(), F::ONE, shift);
                Forward::Processor(forward, Box::new(weights))
            }
            Transforms::Device { device, .. } => {
                let twiddles = device.twiddles(self.k, self.omega.montgomery(), shift.montgomery());
                Forward::Device(*device, twiddles)
            }
        };
        Coset {
            domain: self,
            shift,
            forward,
        }
    }
}

// === impl Coset ===

impl<F: ScalarField> Coset<'_, F> {
    /// The values on the coset of the polynomial with these coefficients.
    #[must_use]
    pub fn evaluate(&self, coefficients: &Column<F>) -> Column<F> {
        let mut values = Column::unwritten(coefficients.arithmetic(), coefficients.rows());
        self.evaluate_into(coefficients, &mut values);
        values
    }

    fn evaluate_into(&self, coefficients: &Column<F>, values: &mut Column<F>) {
        match &self.forward {
            Forward::Processor(twiddles, weights) => {
                twiddles.transform(weights, coefficients, values);
            }
            Forward::Device(device, twiddles) => {
                transform(*device, twiddles, [(coefficients, &*values)].into_iter());
            }
        }
    }

    /// [`Coset::evaluate`] of the coefficients that `polynomial` returns for each item. It overwrites spare columns
    /// before it takes new ones. A device takes all in one batch.
    ///
    /// # Errors
    /// Those of `polynomial`.
    pub fn evaluate_all<'c, T: Send, E: Send>(
        &self,
        items: impl IntoIterator<Item = T>,
        spare: &mut Vec<Column<F>>,
        polynomial: impl Fn(T) -> Result<Cow<'c, Column<F>>, E> + Sync,
    ) -> Result<Vec<Column<F>>, E> {
        let items = items.into_iter().map(|item| (item, spare.pop()));
        let prepare = |(item, spare): (T, Option<Column<F>>)| {
            let new = || Column::unwritten(self.domain.arithmetic, self.domain.rows());
            Ok((polynomial(item)?, spare.unwrap_or_else(new)))
        };
        let Forward::Device(device, twiddles) = &self.forward else {
            return jobs::map(items, |item| {
                let (coefficients, mut values) = prepare(item)?;
                self.evaluate_into(&coefficients, &mut values);
                Ok(values)
            });
        };
        let pairs: Vec<_> = items.map(prepare).collect::<Result<_, E>>()?;
        transform(
            *device,
            twiddles,
            pairs.iter().map(|(from, to)| (&**from, to)),
        );
        Ok(pairs.into_iter().map(|(_, values)| values).collect())
    }

    /// The points themselves.
    #[must_use]
    pub fn points(&self) -> Column<F> {
        let domain = self.domain;
        Column::geometric(domain.arithmetic, domain.rows(), self.shift, domain.omega)
    }

    /// The reverse of [`Coset::evaluate`].
    #[must_use]
    pub fn interpolate(&self, values: &Column<F>) -> Column<F> {
        let mut coefficients = self.domain.interpolate(values);
        coefficients.scale(F::ONE, self.shift.inverse().unwrap_or(F::ZERO));
        coefficients
    }

    /// [`Coset::interpolate`] of each column. Several share the powers of the shift.
    #[must_use]
    pub fn interpolate_all(&self, columns: Vec<Column<F>>) -> Vec<Column<F>> {
        let (domain, ratio) = (self.domain, self.shift.inverse().unwrap_or(F::ZERO));
        let powers = (columns.len() > 1)
            .then(|| Column::geometric(domain.arithmetic, domain.rows(), F::ONE, ratio));
        jobs::map(columns, |values| {
            let mut coefficients = domain.interpolate(&values);
            values.wipe();
            match &powers {
                Some(powers) => coefficients.multiply(powers),
                None => coefficients.scale(F::ONE, ratio),
            }
            coefficients
        })
    }
}

impl<F> fmt::Debug for Domain<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Domain(k = {})", self.k)
    }
}

impl<F: Field> fmt::Debug for Coset<'_, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Coset({:?} of {:?})", self.shift, self.domain)
    }
}
