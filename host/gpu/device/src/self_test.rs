//! Runs every kernel on a device, and compares the results with the processor's.

use aureole_kernels::{
    Affine, Arithmetic, Bases, Bn254, Column, Curve, Domain, Field, Jacobian, ProgramBuilder,
    ScalarField as _, powers,
};

use crate::{Fault, HostScalar as F};

type Coordinate = <Bn254 as Curve>::Base;

/// Tests a device with columns of 2^k rows, at least 32.
///
/// # Errors
/// The device's fault, or the first operation whose result is wrong.
pub fn self_test(device: Arithmetic, k: u32) -> Result<(), Fault> {
    let (host, rows) = (device.on_processor(), 1 << k);
    let agree = |name: &str, is_equal: bool| match is_equal {
        true => Ok(()),
        false => Err(Fault::Broken(format!("it computes wrong {name}"))),
    };
    Fault::catch(|| {
        agree("columns", columns(device, k) == columns(host, k))?;
        agree(
            "commitments",
            commitments(device, rows) == commitments(host, rows),
        )?;
        agree("lookups", permutes(device, rows))
    })?
}

/// Values of full size, with extreme ones and a long run among them.
fn sample(arithmetic: Arithmetic, rows: usize) -> Column<F> {
    let mut column = Column::geometric(arithmetic, rows, F::DELTA, F::root_of_unity(20));
    column.write(
        1,
        &[
            F::ONE,
            -F::ONE,
            F::from(2),
            F::from_montgomery([1, 0, 0, 0]),
        ],
    );
    column.write_wide(5, &[[u8::MAX; 64], [7; 64]]);
    column.write(rows / 4, &vec![F::from(3); 3 * rows / 4]);
    column
}

/// A chain through all operations on columns. Returns their last values, and two evaluations.
fn columns(arithmetic: Arithmetic, k: u32) -> Option<(Vec<F>, [F; 2])> {
    let (domain, first) = (Domain::<F>::new(arithmetic, k), sample(arithmetic, 1 << k));
    let coset = domain.coset(F::DELTA);
    let second = coset.evaluate(&domain.interpolate(&first));

    let mut builder = ProgramBuilder::default();
    let [a, b, c] = [(0, 0), (1, -1), (0, 3)].map(|(column, by)| builder.cell(column, by));
    let (challenge, sum) = (builder.parameter(0), builder.add(a, b));
    let [left, right] = [(sum, c), (challenge, b)].map(|(a, b)| builder.mul(a, b));
    let pair = builder.add(left, right);
    let output = builder.sub(pair, sum);
    let run = builder
        .compile(&[output])
        .run(&first, &[F::DELTA], |at| [&first, &second][at]);

    let mut product = coset.interpolate(&run[0]).divided(&second)?;
    product.accumulate_product();
    let last = Column::combination(&[(F::DELTA, &product), (-F::ONE, &first), (F::ONE, &second)]);
    let last = last.without_roots(&[F::DELTA]);
    let values = [&last, &first].map(|column| column.evaluate(F::from(5)));
    Some((last.elements().to_vec(), values))
}

/// Commitments with and without a table. Equal points meet in a bucket, so that sums double and cancel.
fn commitments(arithmetic: Arithmetic, rows: usize) -> Vec<Option<Affine<Coordinate>>> {
    let [x, y] = [1, 2].map(Coordinate::from);
    let generator = Jacobian::from(Affine { x, y });
    let multiples = std::iter::successors(Some(generator), |last| Some(last.doubled() + generator));
    let points = multiples.take(rows / 2).filter_map(Jacobian::affine);
    let points = Vec::from_iter(points.flat_map(|point| [point; 2]));
    let signs = Vec::from_iter(powers(-F::ONE).take(rows));
    let columns = [
        sample(arithmetic, rows),
        Column::from_elements(arithmetic, rows, &signs),
    ];

    let plain = Bases::<Bn254>::new(arithmetic, &points);
    let table = plain.with_table(2 * (rows * Bases::<Bn254>::POINT_BYTES) as u64);
    let both = [&plain, table.as_ref().unwrap_or(&plain)];
    let sums = both.map(|bases| bases.commit_all(&columns.each_ref().map(|it| (it, None))));
    sums.into_iter().flatten().map(Jacobian::affine).collect()
}

/// Looks up 0, 0, 2, 2 and so on in a table of the numbers, both in falling order.
fn permutes(arithmetic: Arithmetic, rows: usize) -> bool {
    let usable = rows - 6;
    let column = |value: &(dyn Fn(usize) -> usize + Sync)| {
        let integer = |row| [value(row) as u64, 0, 0, 0];
        Column::<F>::from_integers(arithmetic, rows, usable, integer)
    };
    let (input, table) = (
        column(&|row| (usable - 1 - row) & !1),
        column(&|row| usable - 1 - row),
    );
    let beside = |row: usize| {
        if row.is_multiple_of(2) {
            row
        } else {
            usable - row
        }
    };
    let expected = [column(&|row| row & !1), column(&beside)];
    let elements = |columns: [Column<F>; 2]| columns.map(|it| it.elements().to_vec());
    input.permuted_on_device(&table, usable).map(elements) == Some(elements(expected))
}
