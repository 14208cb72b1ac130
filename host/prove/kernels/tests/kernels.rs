//! Each kernel, in each arithmetic, gives what the curves' libraries and the definitions give.

#![allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]

use aureole_kernels::{
    Affine, Arithmetic, Bases, CellLabels, Column, Curve, Domain, Field, Jacobian, ProgramBuilder,
    ScalarField, TablePlan, Vesta, lagrange_basis, powers,
};

type Operation<F> = fn((&F, &F)) -> F;

/// Values without a pattern.
fn values<F: Field>(seed: u64, count: usize) -> Vec<F> {
    let next = |value: &F| Some(value.squared() + F::from(seed));
    std::iter::successors(Some(F::from(seed + 2)), next)
        .skip(12)
        .take(count)
        .collect()
}

fn value_at<F: Field>(coefficients: &[F], x: F) -> F {
    coefficients
        .iter()
        .rev()
        .fold(F::ZERO, |sum, coefficient| sum * x + *coefficient)
}

fn transforms_evaluate_and_interpolate<F: ScalarField>(arithmetic: Arithmetic) {
    for k in (3..=9).chain([13]) {
        let domain = Domain::<F>::new(arithmetic, k);
        let coefficients = values(k.into(), 1 << k);
        let column = Column::from_elements(arithmetic, 1 << k, &coefficients);
        for shift in [F::ONE, F::DELTA] {
            let coset = domain.coset(shift);
            let evaluated = coset.evaluate(&column);
            for row in (0..1 << k).step_by(1 + (1 << k) / 50) {
                let point = shift * domain.omega().power(row);
                assert_eq!(
                    evaluated.get(row),
                    value_at(&coefficients, point),
                    "k = {k}, row {row}"
                );
                assert_eq!(column.evaluate(point), evaluated.get(row));
            }
            assert_eq!(coset.points().get(7), shift * domain.omega().power(7));
            assert_eq!(*coset.interpolate(&evaluated).elements(), coefficients);
        }
    }
}

#[test]
fn a_large_transform_overwrites_a_column_with_the_right_values() {
    // From k = 18 on, the second pass joins its blocks in two steps.
    type F = <Vesta as Curve>::Scalar;
    let (arithmetic, rows) = (Arithmetic::fastest(), 1 << 18);
    let domain = Domain::<F>::new(arithmetic, 18);
    let coefficients = Column::from_elements(arithmetic, rows, &values(1, rows));
    let (coset, mut spare) = (domain.coset(F::DELTA), vec![coefficients.clone()]);
    let polynomial = |()| Ok::<_, ()>(std::borrow::Cow::Borrowed(&coefficients));
    let made = coset.evaluate_all([()], &mut spare, polynomial).unwrap();
    let column = &made[0];
    assert!(spare.is_empty());
    for row in (0..rows).step_by(rows / 20) {
        let point = F::DELTA * domain.omega().power(row);
        assert_eq!(column.get(row), coefficients.evaluate(point), "row {row}");
    }
    assert!(*coset.interpolate(column).elements() == *coefficients.elements());
}

fn columns_divide_accumulate_and_combine<F: Field>(arithmetic: Arithmetic) {
    let rows = 16_384;
    let [a, b] = [1, 2].map(|seed| values::<F>(seed, rows));
    let [column_a, mut column_b] =
        [&a, &b].map(|values| Column::from_elements(arithmetic, rows, values));
    let mut ratios = column_a.clone().divided(&column_b).unwrap();
    assert!(
        (0..rows)
            .step_by(7)
            .all(|row| ratios.get(row) * b[row] == a[row])
    );
    let product = ratios.elements()[..9001]
        .iter()
        .fold(F::ONE, |product, ratio| product * *ratio);
    ratios.accumulate_product();
    assert_eq!(ratios.get(9001), product);

    let sum = Column::combination(&[(a[0], &column_a), (a[1], &column_b), (a[2], &column_a)]);
    assert_eq!(sum.get(3000), (a[0] + a[2]) * a[3000] + a[1] * b[3000]);
    let (root, x) = (b[0], b[1]);
    let remainder = column_a.evaluate(x) - column_a.without_roots(&[root]).evaluate(x) * (x - root);
    assert_eq!(remainder, column_a.evaluate(root));

    column_b.write(5, &[F::ZERO; 13]);
    assert_eq!(
        [4, 5, 17, 18].map(|row| column_b.get(row)),
        [b[4], F::ZERO, F::ZERO, b[18]]
    );
    assert!(column_a.divided(&column_b).is_none());
}

fn programs_compute_their_expressions<F: Field>(arithmetic: Arithmetic) {
    for (seed, rows) in (0..60).zip([8, 16, 2048].into_iter().cycle()) {
        let inputs = [1, 2].map(|column| values::<F>(seed + column, rows));
        let mut builder = ProgramBuilder::default();
        let constants = [F::ZERO, F::ONE, -F::ONE, F::from(2), F::from(7)];
        let mut nodes: Vec<_> = constants
            .map(|value| (builder.constant(value), vec![value; rows]))
            .into();
        nodes.push((builder.parameter(0), vec![inputs[0][0]; rows]));
        for (column, rotation) in [(0, 0), (1, 0), (0, 1), (1, -11), (0, 8)] {
            let value =
                |row: usize| inputs[column][row.wrapping_add_signed(rotation as isize) % rows];
            nodes.push((
                builder.cell(column, rotation),
                (0..rows).map(value).collect(),
            ));
        }
        for choice in values::<F>(seed, 50).into_iter().map(F::integer) {
            let [(a, left), (b, right)] =
                [0, 1].map(|word| &nodes[choice[word] as usize % nodes.len()]);
            let (node, operation): (_, Operation<F>) = match choice[2] % 5 {
                0 | 1 => (builder.add(*a, *b), |(a, b)| *a + *b),
                2 => (builder.sub(*a, *b), |(a, b)| *a - *b),
                _ => (builder.mul(*a, *b), |(a, b)| *a * *b),
            };
            nodes.push((node, left.iter().zip(right).map(operation).collect()));
        }
        let (outputs, expected): (Vec<_>, Vec<Vec<F>>) = nodes.into_iter().rev().step_by(7).unzip();
        let columns = inputs
            .each_ref()
            .map(|values| Column::from_elements(arithmetic, rows, values));
        let (program, parameters) = (builder.compile(&outputs), [inputs[0][0]]);
        let mut sum = columns[1].clone();
        program.add_to(&mut sum, &parameters, |index| &columns[index]);
        assert!((0..rows).all(|row| sum.get(row) == inputs[1][row] + expected[0][row]));
        let found = program.run(&columns[0], &parameters, |index| &columns[index]);
        for (found, expected) in found.iter().zip(expected) {
            assert_eq!(*found.elements(), expected, "seed {seed}");
        }

        // Three copies share column 0, and each has a column 1 of its own.
        let summed = builder.summed(&outputs, &(1..2), 1..3);
        let own =
            [3, 4, 5].map(|it| Column::from_elements(arithmetic, rows, &values(seed + it, rows)));
        let copies = own
            .each_ref()
            .map(|own| program.run(own, &parameters, |index| [&columns[0], own][index]));
        let weights = [inputs[1][0], inputs[1][1], F::ONE];
        let sums = summed.builder.compile(&summed.outputs).run(
            &columns[0],
            &[parameters[0], weights[0], weights[1]],
            |index| index.checked_sub(1).map_or(&columns[0], |copy| &own[copy]),
        );
        for (output, sum) in sums.iter().enumerate() {
            let terms = [0, 1, 2].map(|copy| (weights[copy], &copies[copy][output]));
            assert!(
                *sum.elements() == *Column::combination(&terms).elements(),
                "seed {seed}"
            );
        }
    }
}

/// `multiple` is the library's product of the generator and a scalar.
fn multiexps_and_folds_agree_with_the_library<C: Curve>(
    arithmetic: Arithmetic,
    multiple: impl Fn(C::Scalar) -> Option<Affine<C::Base>>,
) {
    let count = 514;
    let (zero, one, random) = (
        C::Scalar::ZERO,
        C::Scalar::ONE,
        values::<C::Scalar>(5, count),
    );
    let half = C::Scalar::from(2).inverse().unwrap();
    let cycle = |values: &[C::Scalar]| {
        values
            .iter()
            .copied()
            .cycle()
            .take(count)
            .collect::<Vec<_>>()
    };
    let witnesses = [
        random.clone(),
        cycle(&[zero]),
        cycle(&[one]),
        cycle(&[zero, one, -one, half, -half, 1000.into()]),
        cycle(&random[..7]),
        powers(2.into()).take(count).collect(),
    ];
    let unrelated = values::<C::Scalar>(6, count);
    for logarithms in [unrelated.clone(), cycle(&[one, one, -one, 2.into()])] {
        let points: Vec<_> = logarithms
            .iter()
            .map(|logarithm| multiple(*logarithm).unwrap())
            .collect();
        assert_eq!(
            Jacobian::from(points[0]).times(half).affine(),
            multiple(logarithms[0] * half)
        );
        let plain = Bases::<C>::new(arithmetic, &points);
        let tables = [(4 * Bases::<C>::POINT_BYTES * count) as u64, u64::MAX]
            .map(|bytes| plain.with_table(bytes).unwrap());
        for bases in tables.iter().chain([&plain]) {
            for scalars in witnesses
                .iter()
                .flat_map(|scalars| [&scalars[..], &scalars[..1], &scalars[..9]])
            {
                let sum = scalars
                    .iter()
                    .zip(&logarithms)
                    .fold(zero, |sum, (a, b)| sum + *a * *b);
                let found =
                    bases.multiexp(scalars.iter().map(|scalar| scalar.integer()).enumerate());
                assert_eq!(found.affine(), multiple(sum), "{bases:?}");
            }
            let sums = bases.running_sums(512).unwrap();
            for scalars in &witnesses {
                let column = Column::from_elements(arithmetic, 512, &scalars[..512]);
                assert_eq!(
                    sums.commit(&column.steps(), Some(half)).affine(),
                    bases.commit(&column, Some(half)).affine()
                );
            }
            if logarithms == unrelated {
                let weights = [one, random[0], random[1], random[2]];
                let folded = bases.folded(&weights, 128).unwrap();
                let point = |index| {
                    folded
                        .multiexp([(index, [1, 0, 0, 0])].into_iter())
                        .affine()
                };
                let sum = (0..4).fold(zero, |sum, part| {
                    sum + weights[part] * logarithms[128 * part + 77]
                });
                assert_eq!([point(77), point(129)], [multiple(sum), Some(points[513])]);
            }
        }
    }
}

fn points_are_interpolated_as_their_logarithms_are<C: Curve>(
    arithmetic: Arithmetic,
    multiple: impl Fn(C::Scalar) -> Option<Affine<C::Base>>,
) {
    for k in [0, 1, 3, 6] {
        let logarithms = values::<C::Scalar>(7, 1 << k);
        let points: Vec<_> = logarithms
            .iter()
            .map(|logarithm| multiple(*logarithm).unwrap())
            .collect();
        let scale = C::Scalar::from(1 << k).inverse().unwrap();
        let expected = powers(C::Scalar::root_of_unity(k).inverse().unwrap())
            .take(1 << k)
            .map(|root| multiple(value_at(&logarithms, root) * scale).unwrap());
        assert_eq!(
            lagrange_basis::<C>(arithmetic, &points),
            Some(expected.collect()),
            "k = {k}"
        );
    }
    let point = multiple(C::Scalar::ONE).unwrap();
    for count in [0, 3, 4] {
        assert_eq!(lagrange_basis::<C>(arithmetic, &vec![point; count]), None);
    }
}

fn cells_have_the_labels_of_halo2<F: ScalarField>(arithmetic: Arithmetic) {
    for k in 3..=8 {
        let (domain, cell) = (Domain::<F>::new(arithmetic, k), |row| row * 37 % (5 << k));
        let label = |cell: usize| F::DELTA.power(cell >> k) * domain.omega().power(cell);
        let labels = CellLabels::new(&domain, 5).column(cell).elements();
        assert_eq!(*labels, Vec::from_iter((0..1 << k).map(cell).map(label)));
    }
}

fn each_kernel<C: Curve>(
    arithmetic: Arithmetic,
    multiple: &(impl Fn(C::Scalar) -> Option<Affine<C::Base>> + Sync),
) {
    cells_have_the_labels_of_halo2::<C::Scalar>(arithmetic);
    transforms_evaluate_and_interpolate::<C::Scalar>(arithmetic);
    columns_divide_accumulate_and_combine::<C::Scalar>(arithmetic);
    programs_compute_their_expressions::<C::Scalar>(arithmetic);
    multiexps_and_folds_agree_with_the_library::<C>(arithmetic, multiple);
    points_are_interpolated_as_their_logarithms_are::<C>(arithmetic, multiple);
}

fn all_kernels<C: Curve>(multiple: impl Fn(C::Scalar) -> Option<Affine<C::Base>> + Sync) {
    // Work is cut by the number of threads.
    let widest = Arithmetic::all().pop().unwrap();
    let all = Arithmetic::all()
        .into_iter()
        .zip([3, 1].into_iter().cycle());
    for (arithmetic, threads) in all.chain([(widest, 16)]) {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads);
        pool.build()
            .unwrap()
            .install(|| each_kernel::<C>(arithmetic, &multiple));
    }
}

#[test]
fn a_table_keeps_its_budget_and_large_circuits_get_none() {
    for k in 9..=22 {
        let budget = (10 * Bases::<Vesta>::POINT_BYTES as u64) << k;
        let [small, any] = [budget, u64::MAX].map(|bytes| TablePlan::within(1 << k, bytes));
        assert!(small.is_none_or(|plan| plan.bytes() <= budget), "k = {k}");
        assert_eq!([small.is_some(), any.is_some()], [k < 18; 2], "k = {k}");
    }
}

fn multiple_on_vesta(scalar: pasta_curves::Fp) -> Option<Affine<pasta_curves::Fq>> {
    use pasta_curves::{
        arithmetic::{Coordinates, CurveAffine as _},
        group::{Curve as _, Group as _},
    };

    let point = (pasta_curves::Eq::generator() * scalar)
        .to_affine()
        .coordinates();
    Option::from(point).map(|point: Coordinates<pasta_curves::EqAffine>| Affine {
        x: *point.x(),
        y: *point.y(),
    })
}

#[test]
fn the_kernels_are_right_for_vesta() {
    all_kernels::<Vesta>(multiple_on_vesta);
}

#[cfg(target_arch = "x86_64")]
#[test]
#[allow(
    unsafe_code,
    deprecated,
    reason = "the test does what a library in C may do"
)]
fn doubles_are_right_on_threads_that_round_otherwise_and_leave_them_their_rounding() {
    use std::arch::x86_64::*;

    let mut doubles = Arithmetic::all();
    doubles.retain(|arithmetic| arithmetic.name().starts_with("fma"));
    for (turn, mode) in [_MM_ROUND_DOWN, _MM_ROUND_UP, _MM_ROUND_TOWARD_ZERO]
        .into_iter()
        .enumerate()
    {
        let pool = rayon::ThreadPoolBuilder::new()
            .num_threads(turn + 1)
            .build()
            .unwrap();
        // SAFETY: only the kernels compute with doubles on these threads.
        pool.broadcast(|_| unsafe { _MM_SET_ROUNDING_MODE(mode) });
        pool.install(|| each_kernel::<Vesta>(doubles[turn % doubles.len()], &multiple_on_vesta));
        // SAFETY: this only reads.
        pool.broadcast(|_| assert_eq!(unsafe { _MM_GET_ROUNDING_MODE() }, mode));
    }
}

#[cfg(feature = "bn254")]
#[test]
fn the_kernels_are_right_for_bn254() {
    use halo2curves_axiom::bn256::{Fq, G1, G1Affine};

    all_kernels::<aureole_kernels::Bn254>(|scalar| {
        let G1Affine { x, y } = (G1::generator() * scalar).into();
        (y != Fq::ZERO).then_some(Affine { x, y })
    });
}

#[cfg(feature = "bls12-381")]
#[test]
fn the_kernels_are_right_for_bls12_381() {
    use midnight_curves::{Fp, G1Affine, G1Projective, pairing::group::Group as _};

    all_kernels::<aureole_kernels::Bls12381>(|scalar| {
        let point = G1Affine::from(G1Projective::generator() * scalar);
        let (x, y) = (point.x(), point.y());
        (y != Fp::default()).then_some(Affine { x, y })
    });
}
