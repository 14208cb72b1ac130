//! A key's tables stay small, whatever the budget allows.

use std::{iter::successors, sync::Arc};

use aureole_kernels::{Affine, Arithmetic, Bases, Bls12381, Column};
use aureole_openings::Midnight;
use aureole_plonk::{Budget, Generators, ProvingKey};
use midnight_curves::{CurveAffine as _, Fq, G1Affine, G1Projective};

const K: u32 = 8;

/// Bytes of one copy of both lists of generators.
const COPY: u64 = (2 * Bases::<Bls12381>::POINT_BYTES as u64) << K;

fn generators() -> Arc<Generators<Bls12381>> {
    let first = G1Projective::hash_to_curve(b"", b"generators", b"");
    let points = successors(Some(first), |point| Some(point + point + first)).map(|point| {
        let point = G1Affine::from(point).coordinates().unwrap();
        Affine {
            x: *point.x(),
            y: *point.y(),
        }
    });
    let points = Vec::from_iter(points.take(1 << K));
    Arc::new(Generators::new(Arithmetic::fastest(), &points, &points))
}

/// A key with its tables. Only the first key of these generators pays for theirs.
fn prepared(generators: &Arc<Generators<Bls12381>>, budget: u64) -> ProvingKey<Midnight> {
    let (circuit, budget) = (
        crate::circuit(|circuit| circuit.k = K),
        Budget::unshared(budget),
    );
    let (key, _) = Midnight::key(&circuit, Arc::clone(generators), budget, None, None);
    Midnight::prepare(&key).unwrap();
    key
}

#[test]
fn a_keys_tables_are_at_most_ten_copies_of_the_generators_and_its_values_on_two_cosets() {
    let generators = generators();
    let keys = [(); 2].map(|()| prepared(&generators, 1 << 30));
    let [both, cosets] = keys.each_ref().map(|key| key.table_budget().used());
    assert!((2 * COPY..=10 * COPY).contains(&(both - cosets)));
    let shape = crate::circuit(|circuit| circuit.k = K).shape().clone();
    // Three more columns mark the first, the last and the usable rows.
    let columns = shape.fixed_columns + shape.selectors + shape.permutation_columns + 3;
    let column = (Column::<Fq>::element_bytes(Arithmetic::fastest()) as u64) << K;
    assert_eq!(cosets, 2 * u64::from(columns) * column);
}

#[test]
fn values_on_cosets_leave_a_quarter_of_the_budget_for_the_generators_of_other_sizes() {
    let generators = generators();
    let keys = [(); 2].map(|()| prepared(&generators, 1 << 30));
    let all = keys[1].table_budget().used();
    let used = prepared(&generators, all).table_budget().used();
    assert!((all / 2..=all - all / 4).contains(&used));
}
