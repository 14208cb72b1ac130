//! Keys and parameters are stock's, byte for byte, and so are the refusals of a circuit.

use std::{iter::repeat, panic::catch_unwind};

use halo2_axiom::{
    SerdeFormat,
    circuit::{Layouter, SimpleFloorPlanner, Value},
    halo2curves::{
        bn256::{Bn256, Fr, G1Affine},
        ff::Field as _,
    },
    plonk as stock,
    poly::{
        commitment::{Params as _, ParamsProver as _},
        ipa::commitment::ParamsIPA,
        kzg::commitment::ParamsKZG,
    },
};
use rand_core::{OsRng, RngCore, impls};

use crate::{keygen, plonk::*, setup};

const FORMAT: SerdeFormat = SerdeFormat::RawBytes;

/// Repeatable numbers. The seed zero gives only zeros.
struct Xorshift(u64);

impl RngCore for Xorshift {
    fn next_u64(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }

    fn next_u32(&mut self) -> u32 {
        self.next_u64() as u32
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        impls::fill_bytes_via_next(self, bytes);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}

#[derive(Clone, Copy)]
enum Mistake {
    Selector,
    Fixed,
    CopiedRow,
    CopiedColumn,
}

/// Random copies, selectors and fixed cells in so many rows. It also has a table, and columns that stay empty.
#[derive(Clone, Copy)]
struct Random(usize, Option<Mistake>);

impl Circuit<Fr> for Random {
    type Config = (
        [Column<Advice>; 4],
        Column<Instance>,
        [Column<Fixed>; 3],
        [Selector; 3],
        TableColumn,
    );
    type FloorPlanner = SimpleFloorPlanner;
    type Params = ();

    fn without_witnesses(&self) -> Self {
        *self
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Self::Config {
        let (advice, public) = (
            [(); 4].map(|()| meta.advice_column()),
            meta.instance_column(),
        );
        let (fixed, table) = (
            [(); 3].map(|()| meta.fixed_column()),
            meta.lookup_table_column(),
        );
        let selectors = [meta.selector(), meta.selector(), meta.complex_selector()];
        meta.enable_equality(advice[1]);
        meta.enable_equality(public);
        meta.enable_constant(fixed[1]);
        meta.enable_equality(advice[2]);
        meta.enable_equality(advice[0]);
        for on in selectors {
            meta.create_gate("", |_| [on.expr() * advice[0].cur::<Fr>() * fixed[0].cur()]);
        }
        meta.lookup("", |_| vec![(advice[1].cur(), table)]);
        (advice, public, fixed, selectors, table)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let ((advice, public, fixed, selectors, table), rows) = (config, self.0);
        let cell = layouter.assign_region(
            || "",
            |mut region| {
                let mut rng = Xorshift(1);
                let mut below = |limit: usize| rng.next_u64() as usize % limit;
                let mut cells = Vec::new();
                for row in 0..rows {
                    selectors[below(3)].enable(&mut region, row)?;
                    // A third of the denominators are zero, and some cells are assigned twice.
                    let [top, bottom] = [9, 3].map(|limit| Fr::from(below(limit) as u64));
                    region.assign_fixed(fixed[0], row, Assigned::Rational(top, bottom));
                    region.assign_fixed(fixed[0], below(rows), -top);
                    let unknown = Value::<Fr>::unknown();
                    cells.extend(
                        [0, 1].map(|at| region.assign_advice(advice[at], row, unknown).cell()),
                    );
                }
                for _ in 0..rows {
                    region.constrain_equal(cells[below(2 * rows)], cells[below(2 * rows)]);
                }
                region.constrain_constant(cells[1], Fr::ONE)?;
                let mut copy = |column: usize, row| {
                    let cell = region.assign_advice(advice[column], row, Value::<Fr>::unknown());
                    region.constrain_equal(cells[0], cell.cell());
                };
                match self.1 {
                    Some(Mistake::CopiedRow) => copy(0, 10),
                    Some(Mistake::CopiedColumn) => copy(3, 0),
                    Some(Mistake::Selector) => selectors[0].enable(&mut region, 10)?,
                    Some(Mistake::Fixed) => _ = region.assign_fixed(fixed[0], 10, Fr::ONE),
                    None => {}
                }
                Ok(cells[0])
            },
        )?;
        layouter.constrain_instance(cell, public, 1);
        layouter.assign_table(
            || "",
            |mut cells| cells.assign_cell(|| "", table, 0, || Value::known(Fr::from(7))),
        )
    }
}

/// Each of many columns copies its cells to the next column, always by the same few steps.
struct Regular(usize);

impl Circuit<Fr> for Regular {
    type Config = [Column<Advice>; 16];
    type FloorPlanner = SimpleFloorPlanner;
    type Params = ();

    fn without_witnesses(&self) -> Self {
        Self(self.0)
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Self::Config {
        let columns = [(); 16].map(|()| meta.advice_column());
        columns.iter().for_each(|it| meta.enable_equality(*it));
        columns
    }

    fn synthesize(
        &self,
        columns: Self::Config,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        layouter.assign_region(
            || "",
            |mut region| {
                for (pair, row) in columns.windows(2).flat_map(|it| repeat(it).zip(0..self.0)) {
                    let [left, right] =
                        [(pair[0], row), (pair[1], (row + 3) % self.0)].map(|(column, row)| {
                            region
                                .assign_advice(column, row, Value::<Fr>::unknown())
                                .cell()
                        });
                    region.constrain_equal(left, right);
                }
                Ok(())
            },
        )
    }
}

fn written(params: &ParamsKZG<Bn256>) -> Vec<u8> {
    let mut bytes = Vec::new();
    params.write(&mut bytes).unwrap();
    bytes
}

#[test]
fn keys_are_stocks_byte_for_byte() {
    for (k, compress) in [(3, false), (4, true), (7, false), (11, true)] {
        let (params, circuit) = (setup(k, OsRng), Random((1 << k) - 6, None));
        let stock = stock::keygen_pk2(&params, &circuit, compress).unwrap();
        let at_once = keygen::proving_key(&params, &mut None, &circuit, compress);
        let vk = keygen_vk_custom(&params, &circuit, compress).unwrap();
        let in_two_steps = keygen_pk(&params, vk, &circuit);
        for ours in [at_once.unwrap(), in_two_steps].map(Result::unwrap) {
            assert!(ours.to_bytes(FORMAT) == stock.to_bytes(FORMAT), "k = {k}");
            let [ours, stock] = [&ours, &stock].map(|key| key.get_vk().transcript_repr());
            assert_eq!(ours, stock);
        }
    }
}

#[test]
fn a_wide_circuit_with_regular_copies_gets_stocks_key() {
    for k in [6, 11] {
        let (params, circuit) = (setup(k, OsRng), Regular((1 << k) - 6));
        let [ours, stock] = [keygen_vk, stock::keygen_vk].map(|make| make(&params, &circuit));
        assert_eq!(
            ours.unwrap().to_bytes(FORMAT),
            stock.unwrap().to_bytes(FORMAT)
        );
    }
}

#[test]
fn keys_for_other_parameters_are_left_to_stock() {
    let (params, circuit) = (ParamsIPA::<G1Affine>::new(4), Random(10, None));
    assert!(keygen::verifying_key(&params, &circuit, false).is_none());
    let ours = keygen_pk(&params, keygen_vk(&params, &circuit).unwrap(), &circuit).unwrap();
    let stock = stock::keygen_pk2(&params, &circuit, false).unwrap();
    assert!(ours.to_bytes(FORMAT) == stock.to_bytes(FORMAT));
}

#[test]
fn a_circuit_that_stock_refuses_gets_stocks_error_or_panic() {
    use Mistake::{CopiedColumn, CopiedRow, Fixed, Selector};
    let mistakes = [Selector, Fixed, CopiedRow, CopiedColumn].map(|it| (4, Some(it)));
    for (k, mistake) in mistakes.into_iter().chain([(2, None)]) {
        let (params, circuit) = (setup(k, OsRng), Random(10, mistake));
        let [ours, stock] = [keygen_vk, stock::keygen_vk].map(|make| {
            catch_unwind(|| format!("{:?}", make(&params, &circuit).unwrap_err()))
                .map_err(|panic| *panic.downcast::<String>().unwrap())
        });
        assert_eq!(ours, stock);
    }
}

#[test]
fn parameters_are_stocks_for_the_same_randomness() {
    for (k, seed) in [(0, 1), (2, 2), (3, 3), (11, 4), (4, 0)] {
        let [mut first, mut second] = [seed; 2].map(Xorshift);
        let (ours, stock) = (setup(k, &mut first), ParamsKZG::setup(k, &mut second));
        assert!(written(&ours) == written(&stock), "k = {k}");
        assert_eq!(first.0, second.0);
        // Only the secret zero is left to stock.
        let secret = Fr::random(Xorshift(seed));
        let ours = keygen::generators(k, &G1Affine::generator(), &secret);
        assert_eq!(ours.is_some(), seed != 0);
    }
}

#[test]
fn smaller_parameters_get_stocks_generators_for_values() {
    for k in [0, 1, 6] {
        let mut stock = setup(7, OsRng);
        stock.downsize(k);
        let values = keygen::generators_for_values(stock.get_g()).unwrap();
        let g = stock.get_g().to_vec();
        let ours = stock.from_parts(k, g, Some(values), stock.g2(), stock.s_g2());
        assert!(written(&ours) == written(&stock), "k = {k}");
    }
}
