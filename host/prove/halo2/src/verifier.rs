//! What the lines of `aureole-patch --verifier` call. The library does not compile this file.
//!
//! Upstream's verifier keeps its steps and its checks. Each function here returns a value that upstream would have
//! computed at the same place, for every input.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    io::{self, Read},
    rc::Rc,
};

use aureole_openings::Ipa;
use ff::{Field, FromUniformBytes};
use rayon::prelude::*;

use super::{Gates, convert};
use crate::{
    arithmetic::CurveAffine,
    plonk::ConstraintSystem,
    poly::commitment::Params,
    transcript::{Blake2bRead, Challenge255, Transcript, TranscriptRead},
};

/// The bytes of a point or a scalar of Vesta in a proof.
const WORD: usize = 32;

/// The gates' polynomials as one list of steps, in which equal subexpressions appear once.
pub(super) struct Steps<F> {
    steps: Vec<Step<F>>,
    /// The step that ends each polynomial.
    results: Vec<usize>,
}

/// An operand is the index of an earlier step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step<F> {
    Constant(F),
    Fixed(usize),
    Advice(usize),
    Instance(usize),
    Negated(usize),
    Sum(usize, usize),
    Product(usize, usize),
}

/// Upstream's transcript, with guesses of the proof's points whose square roots were taken together.
///
/// A guess is used only if upstream's curve accepts it and encodes it as the very bytes of the proof. All other bytes
/// are read by upstream's code. So a wrong guess costs time, and cannot change a verdict.
pub(crate) struct Proof<'a, C: CurveAffine>
where
    C::Scalar: FromUniformBytes<64>,
{
    upstream: Blake2bRead<Unread<'a>, C, Challenge255<C>>,
    unread: Unread<'a>,
    /// By the number of bytes from the point's start to the proof's end.
    guesses: BTreeMap<usize, C>,
}

/// The rest of a proof, shared by two readers.
#[derive(Clone)]
struct Unread<'a>(Rc<Cell<&'a [u8]>>);

/// The multi-scalar multiplication, or `None` to leave it to upstream.
pub(crate) fn multiexp<C: CurveAffine>(scalars: &[C::Scalar], bases: &[C]) -> Option<C::Curve> {
    if !convert::is_vesta::<C>() {
        return None;
    }
    // Inside the pool, a step does not wait for the caller's thread to wake up.
    let sum = rayon::scope(|_| {
        let terms = scalars.par_iter().map(convert::integer).zip(bases);
        let (scalars, points): (Vec<_>, Vec<_>) = terms
            .filter(|(scalar, _)| *scalar != [0; 4])
            .filter_map(|(scalar, base)| Some((scalar, convert::point(base)?)))
            .unzip();
        Ipa::multiexp(&points, &scalars)
    });
    let sum: C = convert::stock_point(sum.unwrap_or_default()).ok()?;
    Some(sum.to_curve())
}

/// The value of each polynomial of each gate, in upstream's order. `gates` and `system` belong to one key.
pub(crate) fn gate_values<C: CurveAffine>(
    gates: &Gates<C>,
    system: &ConstraintSystem<C::Scalar>,
    fixed: &[C::Scalar],
    advice: &[C::Scalar],
    instance: &[C::Scalar],
) -> Vec<C::Scalar> {
    let Steps { steps, results } = gates.steps.get_or_init(|| Steps::new(system));
    let mut values: Vec<C::Scalar> = Vec::with_capacity(steps.len());
    for step in steps {
        values.push(match *step {
            Step::Constant(value) => value,
            Step::Fixed(query) => fixed[query],
            Step::Advice(query) => advice[query],
            Step::Instance(query) => instance[query],
            Step::Negated(a) => -values[a],
            Step::Sum(a, b) => values[a] + values[b],
            Step::Product(a, b) => values[a] * values[b],
        });
    }
    results.iter().map(|step| values[*step]).collect()
}

impl<F: Field + Ord> Steps<F> {
    fn new(system: &ConstraintSystem<F>) -> Self {
        let known = RefCell::new((Vec::new(), BTreeMap::new()));
        let index = |step: Step<F>| -> usize {
            let (steps, indices) = &mut *known.borrow_mut();
            *indices.entry(step).or_insert_with(|| {
                steps.push(step);
                steps.len() - 1
            })
        };
        let polynomials = system.gates.iter().flat_map(|gate| gate.polynomials());
        let results = Vec::from_iter(polynomials.map(|polynomial| {
            polynomial.evaluate(
                &|value| index(Step::Constant(value)),
                &|_| unreachable!("a verifying key has fixed columns in place of selectors"),
                &|query| index(Step::Fixed(query.index)),
                &|query| index(Step::Advice(query.index)),
                &|query| index(Step::Instance(query.index)),
                &|a| index(Step::Negated(a)),
                &|a, b| index(Step::Sum(a, b)),
                &|a, b| index(Step::Product(a, b)),
                &|a, value| index(Step::Product(a, index(Step::Constant(value)))),
            )
        }));
        let (steps, _) = known.into_inner();
        Self { steps, results }
    }
}

impl<'a, C: CurveAffine> Proof<'a, C>
where
    C::Scalar: FromUniformBytes<64>,
{
    pub(crate) fn new(
        params: &Params<C>,
        system: &ConstraintSystem<C::Scalar>,
        degree: usize,
        witnesses: usize,
        bytes: &'a [u8],
    ) -> Self {
        // A proof begins with each witness's commitments, the mask and the quotient's pieces. It ends with the points
        // of the inner product argument and two scalars.
        let products = system.permutation.get_columns().len().div_ceil(degree - 2);
        let of_witness = system.num_advice_columns + 3 * system.lookups.len() + products;
        let end = (bytes.len() / WORD).saturating_sub(2);
        let last = end.saturating_sub(2 * params.k as usize + 1)..end;
        let first = 0..last.start.min(witnesses * of_witness + degree);

        let words = first.chain(last).filter(|_| convert::is_vesta::<C>());
        let (places, xs): (Vec<_>, Vec<_>) = words
            .filter_map(|word| {
                let rest = &bytes[WORD * word..];
                let mut x = *rest.first_chunk::<WORD>()?;
                // The highest bit is the sign of y.
                x[WORD - 1] &= 0x7f;
                Some((
                    rest.len(),
                    convert::from_bytes::<pasta_curves::Fq>(&x).ok()?,
                ))
            })
            .unzip();
        let guesses = places.into_iter().zip(Ipa::points_at(&xs));
        let on_curve =
            |(place, point): (usize, Option<_>)| Some((place, convert::stock_point(point?).ok()?));
        let unread = Unread(Rc::new(Cell::new(bytes)));
        Self {
            upstream: Blake2bRead::init(unread.clone()),
            unread,
            guesses: guesses.filter_map(on_curve).collect(),
        }
    }
}

impl<C: CurveAffine> TranscriptRead<C, Challenge255<C>> for Proof<'_, C>
where
    C::Scalar: FromUniformBytes<64>,
{
    fn read_point(&mut self) -> io::Result<C> {
        let unread = self.unread.0.get();
        if let Some(&guess) = self.guesses.get(&unread.len()) {
            for point in [guess, -guess] {
                if let Some(rest) = unread.strip_prefix(point.to_bytes().as_ref()) {
                    self.unread.0.set(rest);
                    return self.upstream.common_point(point).map(|()| point);
                }
            }
        }
        self.upstream.read_point()
    }

    fn read_scalar(&mut self) -> io::Result<C::Scalar> {
        self.upstream.read_scalar()
    }
}

impl<C: CurveAffine> Transcript<C, Challenge255<C>> for Proof<'_, C>
where
    C::Scalar: FromUniformBytes<64>,
{
    fn squeeze_challenge(&mut self) -> Challenge255<C> {
        self.upstream.squeeze_challenge()
    }

    fn common_point(&mut self, point: C) -> io::Result<()> {
        self.upstream.common_point(point)
    }

    fn common_scalar(&mut self, scalar: C::Scalar) -> io::Result<()> {
        self.upstream.common_scalar(scalar)
    }
}

impl Read for Unread<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let mut rest = self.0.get();
        let count = rest.read(into)?;
        self.0.set(rest);
        Ok(count)
    }
}
