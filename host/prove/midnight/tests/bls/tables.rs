//! A key's tables stay small, whatever the budget allows.

use std::{iter::successors, sync::Arc};

use aureole_kernels::{Affine, Arithmetic, Bases, Bls12381};
use aureole_openings::Midnight;
use aureole_plonk::{Budget, Generators};
use midnight_curves::{CurveAffine as _, G1Affine, G1Projective};

#[test]
fn a_keys_tables_are_at_most_ten_copies_of_each_list_of_generators() {
    let circuit = crate::circuit(|circuit| circuit.k = 8);
    let first = G1Projective::hash_to_curve(b"", b"generators", b"");
    let points = successors(Some(first), |point| Some(point + point + first)).map(|point| {
        let point = G1Affine::from(point).coordinates().unwrap();
        Affine {
            x: *point.x(),
            y: *point.y(),
        }
    });
    let points = Vec::from_iter(points.take(1 << 8));
    let generators = Arc::new(Generators::new(Arithmetic::fastest(), &points, &points));
    let (key, _) = Midnight::key(&circuit, generators, Budget::unshared(1 << 30), None, None);
    Midnight::prepare(&key).unwrap();
    let copy = (2 * points.len() * Bases::<Bls12381>::POINT_BYTES) as u64;
    assert!((2 * copy..=10 * copy).contains(&key.table_budget().used()));
}
