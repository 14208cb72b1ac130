//! Keys and proofs by `midnight-proofs`, which gets the recording replayed as one region.

use aureole_backend::{Error, JobWitness};
use aureole_ir::CheckedCircuit;
use aureole_plonk::Randomness;
use midnight_curves::{Bls12, Fq};
use midnight_proofs::{
    circuit::{Cell, Layouter, Region, SimpleFloorPlanner, Value},
    plonk::{self, Any, Circuit, Column, ConstraintSystem},
    poly::kzg::params::ParamsKZG,
    transcript::Transcript as _,
    utils::rational::Rational,
};
use midnight_zk_stdlib::{ZkStdLib, ZkStdLibArch};
use rand_core::{CryptoRng, RngCore, impls};

use crate::{
    Kzg, ParamsDir, Transcript, failed,
    verifying::{VerifyingKey, chips, settings},
};

pub(crate) struct Key {
    key: plonk::ProvingKey<Fq, Kzg>,
    params: ParamsKZG<Bls12>,
    chips: ZkStdLibArch,
}

/// Assigns the advice if it has a witness, and else the layout.
#[derive(Clone, Copy)]
struct Replay<'a> {
    circuit: &'a CheckedCircuit,
    chips: ZkStdLibArch,
    witness: Option<&'a JobWitness<'a>>,
}

struct Blinding<'a>(&'a mut dyn Randomness);

/// The caller has checked that the value is canonical.
fn element(bytes: &[u8; 32]) -> Fq {
    Fq::from_bytes_le(bytes).into_option().unwrap_or_default()
}

pub(crate) fn elements(bytes: &[u8]) -> Vec<Fq> {
    bytes.as_chunks().0.iter().map(element).collect()
}

impl Key {
    pub(crate) fn new(
        circuit: &CheckedCircuit,
        dir: &ParamsDir,
    ) -> Result<(Self, VerifyingKey), Error> {
        let (k, chips) = (circuit.shape().k, chips(settings(circuit)?.key_header)?);
        let (params, replay) = (
            dir.for_stock(k)?,
            Replay {
                circuit,
                chips,
                witness: None,
            },
        );
        let made = plonk::keygen_vk_with_k::<Fq, Kzg, _>(&params, &replay, k)
            .map_err(failed("keygen_vk"))?;
        let verifying = VerifyingKey::with_commitments(
            circuit,
            dir,
            made.fixed_commitments(),
            made.permutation().commitments(),
        )?;
        let key = plonk::keygen_pk(made, &replay).map_err(failed("keygen_pk"))?;
        Ok((Self { key, params, chips }, verifying))
    }

    pub(crate) fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: &JobWitness<'_>,
        randomness: &mut dyn Randomness,
    ) -> Result<Vec<u8>, Error> {
        circuit.check_witness(witness.get())?;
        let replay = Replay {
            circuit,
            chips: self.chips,
            witness: Some(witness),
        };
        let (statement, mut transcript) =
            (elements(&witness.get().public_inputs), Transcript::init());
        plonk::create_proof(
            &self.params,
            &self.key,
            &[replay],
            1,
            &[&[&[], &statement]],
            Blinding(randomness),
            &mut transcript,
        )
        .map_err(failed("create_proof"))?;
        Ok(transcript.finalize())
    }
}

impl Circuit<Fq> for Replay<'_> {
    /// The permutation's columns. The library hides the others, but an empty system gives equal handles.
    type Config = Vec<Column<Any>>;
    type FloorPlanner = SimpleFloorPlanner;
    type Params = ZkStdLibArch;

    fn without_witnesses(&self) -> Self {
        Self {
            witness: None,
            ..*self
        }
    }

    fn params(&self) -> ZkStdLibArch {
        self.chips
    }

    fn configure_with_params(
        system: &mut ConstraintSystem<Fq>,
        chips: ZkStdLibArch,
    ) -> Self::Config {
        ZkStdLib::configure(system, chips);
        system.permutation().get_columns()
    }

    fn configure(system: &mut ConstraintSystem<Fq>) -> Self::Config {
        Self::configure_with_params(system, ZkStdLibArch::default())
    }

    fn synthesize(
        &self,
        permuted: Self::Config,
        mut layouter: impl Layouter<Fq>,
    ) -> Result<(), plonk::Error> {
        layouter.assign_region(String::new, |region| match self.witness {
            Some(witness) => assign_advice(region, witness),
            None => assign_layout(region, self.circuit, &permuted),
        })
    }
}

fn assign_advice(mut region: Region<'_, Fq>, witness: &JobWitness<'_>) -> Result<(), plonk::Error> {
    let (witness, mut handles) = (witness.get(), ConstraintSystem::<Fq>::default());
    let mut values = witness
        .advice_values
        .as_ref()
        .as_chunks()
        .0
        .iter()
        .map(element);
    let mut denominators = witness.denominators.iter().peekable();
    for (index, rows) in (0..).zip(&witness.advice_rows) {
        let column = handles.advice_column();
        for (row, value) in (0..*rows).zip(&mut values) {
            let value = match denominators.next_if(|it| (it.column, it.row) == (index, row)) {
                Some(denominator) => Rational::Rational(value, element(&denominator.value.0)),
                None => value.into(),
            };
            region.assign_advice(String::new, column, row as usize, || Value::known(value))?;
        }
    }
    Ok(())
}

fn assign_layout(
    mut region: Region<'_, Fq>,
    circuit: &CheckedCircuit,
    permuted: &[Column<Any>],
) -> Result<(), plonk::Error> {
    let (shape, layout) = (circuit.shape(), &circuit.circuit().layout);
    let mut handles = ConstraintSystem::<Fq>::default();
    let fixed = Vec::from_iter((0..shape.fixed_columns).map(|_| handles.fixed_column()));
    let selectors = Vec::from_iter((0..shape.selectors).map(|_| handles.complex_selector()));
    let filled = layout.fixed_fills.iter().flat_map(|fill| {
        (fill.from_row..shape.rows_usable).map(|row| (fill.column, row, fill.value))
    });
    let cells = layout
        .fixed_cells
        .iter()
        .map(|cell| (cell.column, cell.row, cell.value));
    for (column, row, value) in filled.chain(cells) {
        region.assign_fixed(String::new, fixed[column as usize], row as usize, || {
            Value::known(element(&value.0))
        })?;
    }
    for on in &layout.selector_rows {
        selectors[on.selector as usize].enable(&mut region, on.row as usize)?;
    }
    let cell = |column: u32, row: u32| Cell {
        region_index: 0.into(),
        row_offset: row as usize,
        column: permuted[column as usize],
    };
    for copy in &layout.copies {
        region.constrain_equal(
            cell(copy.left_column, copy.left_row),
            cell(copy.right_column, copy.right_row),
        )?;
    }
    Ok(())
}

impl RngCore for Blinding<'_> {
    fn next_u32(&mut self) -> u32 {
        impls::next_u32_via_fill(self)
    }

    fn next_u64(&mut self) -> u64 {
        impls::next_u64_via_fill(self)
    }

    /// The trait has no error here, and a proof without blinding must not be finished.
    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        assert!(
            self.0.fill(bytes).is_ok(),
            "the operating system gave no randomness"
        );
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}

impl CryptoRng for Blinding<'_> {}
