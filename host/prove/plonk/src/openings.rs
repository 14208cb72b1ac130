//! Which polynomial is evaluated where. The verifier fixes two orders: that of the evaluations in the proof, and that
//! in which the opening argument combines the polynomials.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use aureole_ir::{Backend, CheckedCircuit, Query};
use aureole_kernels::{Column, Field};

use crate::{
    Error, Prover, Scalar, Scheme, key::KeyColumns, scheme::committed_instances, slots::Slots,
};

/// A committed polynomial.
#[derive(Debug)]
pub struct Polynomial<F> {
    /// Its coefficients.
    pub coefficients: Column<F>,
    /// The blind of its commitment.
    pub blind: F,
}

/// Polynomials that are opened at the same points.
#[derive(Debug)]
pub struct PointSet<'a, F> {
    /// The points.
    pub points: Vec<F>,
    /// The coefficients of each polynomial, and the blind of its commitment.
    pub polynomials: Vec<(&'a Column<F>, F)>,
    /// The coefficients that a [`BorrowedKey`](crate::BorrowedKey) has, by their place among `polynomials`. Their
    /// columns are empty, so a scheme reads a set through [`PointSet::combination`].
    borrowed: BTreeMap<usize, &'a [F]>,
}

/// Slots and rotations.
type List = Vec<(usize, i32)>;

/// A circuit's queries, each list in the order of its evaluations.
#[derive(Debug)]
pub(crate) struct Queries {
    /// How many of the first instance columns are committed to and opened.
    pub(crate) committed_instances: usize,
    /// Whether advice is opened before instances, and smaller sets of points before larger ones.
    pub(crate) has_order_of_midnight_08: bool,
    /// Those of all instance columns.
    instance: List,
    advice: List,
    fixed: List,
    sigma: List,
    permutation: List,
    lookups: List,
    trash: List,
}

/// Whose polynomial a slot names.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Witness(usize),
    Key,
    Quotient,
    Mask,
}

/// All polynomials of a proof.
pub(crate) struct Polynomials<'a, S: Scheme> {
    pub(crate) of_key: &'a KeyColumns<'a, S>,
    pub(crate) witnesses: &'a [Vec<Polynomial<Scalar<S>>>],
    /// The quotient's pieces, combined for the point of evaluation.
    pub(crate) quotient: &'a Polynomial<Scalar<S>>,
    pub(crate) mask: &'a Polynomial<Scalar<S>>,
}

impl Queries {
    pub(crate) fn new<S: Scheme>(circuit: &CheckedCircuit, slots: &Slots) -> Self {
        let system = &circuit.circuit().constraint_system;
        let list = |first: usize, queries: &[Query]| -> List {
            queries
                .iter()
                .map(|query| (first + query.column as usize, query.rotation))
                .collect()
        };
        let of_selectors = slots
            .fixed
            .clone()
            .skip(system.fixed_columns as usize)
            .map(|slot| (slot, 0));
        let (products, to_last_row) = (
            &slots.permutation_products,
            -circuit.shape().blinding_factors.cast_signed() - 1,
        );
        let of_product = |slot| {
            [(slot, 0), (slot, 1), (slot, to_last_row)]
                .into_iter()
                .take(2 + usize::from(slot + 1 < products.end))
        };
        let of_lookup = |[input, table, product]: [usize; 3]| {
            [
                (product, 0),
                (product, 1),
                (input, 0),
                (input, -1),
                (table, 0),
            ]
        };
        let is_release_08 = circuit.circuit().backend == Backend::KzgBls12381;
        Self {
            committed_instances: if is_release_08 {
                0
            } else {
                committed_instances::<S>()
            },
            has_order_of_midnight_08: is_release_08,
            instance: list(slots.instance.start, &system.instance_queries),
            trash: slots.trash.clone().map(|slot| (slot, 0)).collect(),
            advice: list(slots.advice.start, &system.advice_queries),
            fixed: list(slots.fixed.start, &system.fixed_queries)
                .into_iter()
                .chain(of_selectors)
                .collect(),
            sigma: slots.sigma.clone().map(|slot| (slot, 0)).collect(),
            permutation: products.clone().flat_map(of_product).collect(),
            lookups: (0..system.lookups.len())
                .flat_map(|lookup| of_lookup(slots.lookup(lookup)))
                .collect(),
        }
    }
}

impl<'a, S: Scheme> Polynomials<'a, S> {
    /// Writes the evaluations at `x` and its rotations, and has the scheme prove them.
    pub(crate) fn open(&self, prover: &mut Prover<'_, S>, x: Scalar<S>) -> Result<(), Error> {
        let key = self.of_key.key;
        let (queries, rows) = (&key.queries, key.domain.rows());
        let row = |rotation: i32| rotation.rem_euclid(rows as i32) as usize;
        let point = |row: usize| x * key.domain.omega().power(row);
        let witnesses = || (0..self.witnesses.len()).map(Owner::Witness);
        let at_x = vec![(0, 0)];
        let mut instance = queries.instance.clone();
        instance.retain(|(slot, _)| slot - key.slots.instance.start < queries.committed_instances);

        let each_witness = |list| witnesses().map(move |owner| (owner, list));
        let written = (each_witness(&instance).chain(each_witness(&queries.advice)))
            .chain([
                (Owner::Key, &queries.fixed),
                (Owner::Mask, &at_x),
                (Owner::Key, &queries.sigma),
            ])
            .chain(each_witness(&queries.permutation).chain(each_witness(&queries.lookups)))
            .chain(each_witness(&queries.trash));
        let written: Vec<_> = written
            .flat_map(|(owner, list)| list.iter().map(move |query| (owner, *query)))
            .collect();
        let query = |(owner, (slot, rotation))| {
            let coefficients = match owner {
                Owner::Key => self.of_key.coefficients(slot),
                _ => Cow::Borrowed(self.get(owner, slot).0),
            };
            (coefficients, point(row(rotation)))
        };
        for value in Column::evaluate_all(key.arithmetic(), written, query) {
            prover.transcript.write_scalar(value)?;
        }

        // Polynomials, and then sets of points, stand in the order in which they first appear.
        let mut of_witness = [
            &instance,
            &queries.advice,
            &queries.permutation,
            &queries.lookups,
            &queries.trash,
        ];
        if queries.has_order_of_midnight_08 {
            of_witness.swap(0, 1);
        }
        let opened = (witnesses().flat_map(|owner| of_witness.map(|list| (owner, list)))).chain([
            (Owner::Key, &queries.fixed),
            (Owner::Key, &queries.sigma),
            (Owner::Quotient, &at_x),
            (Owner::Mask, &at_x),
        ]);
        let (mut order, mut rows_of) = (Vec::new(), BTreeMap::<_, BTreeSet<usize>>::new());
        for (owner, list) in opened {
            for (slot, rotation) in list {
                let rows = rows_of.entry((owner, *slot)).or_insert_with(|| {
                    order.push((owner, *slot));
                    BTreeSet::new()
                });
                rows.insert(row(*rotation));
            }
        }
        let (mut sets, mut set_of) = (Vec::new(), BTreeMap::new());
        for (owner, slot) in order {
            let rows = &rows_of[&(owner, slot)];
            let set = *set_of.entry(rows).or_insert_with(|| {
                sets.push(PointSet {
                    points: rows.iter().copied().map(point).collect(),
                    polynomials: Vec::new(),
                    borrowed: BTreeMap::new(),
                });
                sets.len() - 1
            });
            let set = &mut sets[set];
            if let (Owner::Key, Some([_, coefficients])) = (owner, self.of_key.borrowed.get(slot)) {
                set.borrowed.insert(set.polynomials.len(), *coefficients);
            }
            set.polynomials.push(self.get(owner, slot));
        }
        if queries.has_order_of_midnight_08 {
            sets.sort_by_key(|set| set.points.len());
        }
        S::open(prover, &sets)
    }

    fn get(&self, owner: Owner, slot: usize) -> (&'a Column<Scalar<S>>, Scalar<S>) {
        let key = self.of_key.key;
        let polynomial = match owner {
            Owner::Key => return (&key.coefficients[slot], Field::ONE),
            Owner::Witness(witness) => &self.witnesses[witness][slot - key.slots.witness()],
            Owner::Quotient => self.quotient,
            Owner::Mask => self.mask,
        };
        (&polynomial.coefficients, polynomial.blind)
    }
}

impl<F: Field> PointSet<'_, F> {
    /// The sum of the polynomials, each times its weight. Only one borrowed polynomial is converted at a time.
    #[must_use]
    pub fn combination(&self, weights: &[F]) -> Polynomial<F> {
        let (mut terms, mut blind) = (Vec::new(), F::ZERO);
        for (place, (column, own_blind)) in self.polynomials.iter().enumerate() {
            blind += weights[place] * *own_blind;
            if !self.borrowed.contains_key(&place) {
                terms.push((weights[place], *column));
            }
        }
        let arithmetic = self.polynomials[0].0.arithmetic();
        let mut coefficients = match self.borrowed.values().next() {
            Some(first) if terms.is_empty() => Column::zeros(arithmetic, first.len()),
            _ => Column::combination(&terms),
        };
        for (place, elements) in &self.borrowed {
            let mut column = Column::from_elements(arithmetic, elements.len(), elements);
            column.scale(weights[*place], F::ONE);
            coefficients.add_column(&column);
        }
        Polynomial {
            coefficients,
            blind,
        }
    }
}

impl<F: Field> Polynomial<F> {
    /// The sum of polynomials, each times its weight. There must be at least one.
    pub fn combination<'a>(terms: impl IntoIterator<Item = (F, (&'a Column<F>, F))>) -> Self {
        let mut blind = F::ZERO;
        let terms = terms
            .into_iter()
            .map(|(weight, (coefficients, own_blind))| {
                blind += weight * own_blind;
                (weight, coefficients)
            });
        let coefficients = Column::combination(&terms.collect::<Vec<_>>());
        Self {
            coefficients,
            blind,
        }
    }

    /// The coefficients and the blind.
    #[must_use]
    pub fn parts(&self) -> (&Column<F>, F) {
        (&self.coefficients, self.blind)
    }
}
