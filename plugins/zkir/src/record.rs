//! Has Midnight's standard library lay out a program, and records the circuit or the witness.

use std::collections::{BTreeMap, BTreeSet};

use aureole_ir as ir;
use midnight_curves::Fq;
use midnight_proofs::{
    circuit::{SimpleFloorPlanner, Value},
    plonk::{
        Advice, Any, Assignment, Challenge, Column, ConstraintSystem, Error, Fixed,
        FloorPlanner as _, Instance, Selector,
    },
    utils::rational::Rational,
};
use midnight_zk_stdlib::{MidnightCircuit, Relation as _, ZkStdLib};
use midnight_zkir::{Instruction as I, IrSource, Preprocessed};

use crate::{
    Problem,
    interpret::FIELD_BITS,
    request::{Key, PREIMAGE, ZKIR, foreign_key},
    system::{self, element},
};

/// Values by column and row.
type Cells = BTreeMap<(u32, u32), ir::FieldElement>;

/// What a synthesis assigns: the advice if it has a witness, and else the layout. One type serves both, so that the
/// chips are compiled once.
#[derive(Default)]
struct Recorder {
    system: ConstraintSystem<Fq>,
    rows_usable: usize,
    has_witness: bool,
    advice: Vec<Vec<[u8; 32]>>,
    denominators: Cells,
    fixed: Cells,
    fills: Cells,
    selector_rows: BTreeSet<ir::SelectorRow>,
    copies: Vec<ir::Copy>,
}

pub(crate) fn circuit(program: &IrSource, key: &Key) -> Result<ir::Circuit, Problem> {
    let recorded = synthesize(program, key, None)?;
    let (constraint_system, trash_arguments) = system::describe(&recorded.system);
    let declared = program
        .instructions
        .iter()
        .filter(|it| matches!(it, I::DeclarePubInput { .. }));
    let statement = 1 + u32::from(program.do_communications_commitment) + declared.count() as u32;
    let fill = |((column, from_row), value)| ir::Fill {
        column,
        from_row,
        value,
    };
    let cell = |((column, row), value)| ir::FixedCell { column, row, value };
    // Most coefficients of the arithmetic gate are zero, which a cell is anyway.
    let fixed = recorded
        .fixed
        .into_iter()
        .filter(|(_, value)| *value != ir::FieldElement::ZERO);
    Ok(ir::Circuit {
        backend: ir::Backend::Midnight(ir::Midnight {
            trash_arguments,
            key_header: key.header,
            key_digest: key.digest,
        }),
        field: ir::Field::Bls12381Scalar,
        k: key.k.into(),
        constraint_system,
        layout: ir::Layout {
            fixed_fills: recorded.fills.into_iter().map(fill).collect(),
            fixed_cells: fixed.map(cell).collect(),
            selector_rows: recorded.selector_rows.into_iter().collect(),
            copies: recorded.copies,
        },
        public_inputs: vec![ir::PublicInput::new("statement", 1, statement)],
        accumulator: None,
        ceremony: Some(ir::Midnight::CEREMONY.to_owned()),
    })
}

pub(crate) fn witness(
    program: &IrSource,
    key: &Key,
    run: Preprocessed,
) -> Result<ir::Witness, Problem> {
    let public_inputs = run.pis.iter().flat_map(Fq::to_bytes_le).collect();
    let recorded = synthesize(program, key, Some(run))?;
    let denominator = |((column, row), value)| ir::Denominator { column, row, value };
    Ok(ir::Witness {
        advice_rows: recorded
            .advice
            .iter()
            .map(|column| column.len() as u32)
            .collect(),
        advice_values: recorded.advice.concat().into_flattened(),
        denominators: recorded.denominators.into_iter().map(denominator).collect(),
        public_inputs,
    })
}

fn synthesize(
    program: &IrSource,
    &Key { k, table_bits, .. }: &Key,
    run: Option<Preprocessed>,
) -> Result<Recorder, Problem> {
    check_bits(program)?;
    let mut system = ConstraintSystem::default();
    let config = ZkStdLib::configure(&mut system, program.used_chips());
    let constants = system.constants().clone();
    let mut recorder = Recorder {
        rows_usable: (1_usize << k).saturating_sub(system.blinding_factors() + 1),
        has_witness: run.is_some(),
        advice: vec![Vec::new(); system.num_advice_columns()],
        system,
        ..Recorder::default()
    };
    let run = run.map_or(Value::unknown(), Value::known);
    let circuit = MidnightCircuit::new(program, Value::unknown(), run, Some(table_bits));
    match SimpleFloorPlanner::synthesize(&mut recorder, &circuit, config, constants) {
        Ok(()) => Ok(recorder),
        Err(Error::BoundsFailure) => Err(foreign_key(&format!(
            "is for 2^{k} rows, and the program needs more"
        ))),
        Err(_) if recorder.has_witness => Err(Problem::new(
            PREIMAGE,
            "the circuit's chips refuse a value of the preimage",
        )),
        Err(error) => Err(no_circuit(error)),
    }
}

pub(crate) fn no_circuit(error: Error) -> Problem {
    Problem::new(ZKIR, format!("the program has no circuit: {error}"))
}

/// The chips panic at widths beyond these.
pub(crate) fn check_bits(program: &IrSource) -> Result<(), Problem> {
    for (index, instruction) in program.instructions.iter().enumerate() {
        let (bits, most) = match *instruction {
            I::LessThan { bits, .. } => (bits, 252),
            I::ConstrainBits { bits, .. }
            | I::DivModPowerOfTwo { bits, .. }
            | I::ReconstituteField { bits, .. } => (bits, FIELD_BITS),
            _ => continue,
        };
        if bits > most {
            return Err(Problem::new(
                ZKIR,
                format!("instruction {index} has {bits} bits, above the limit of {most}"),
            ));
        }
    }
    Ok(())
}

impl Recorder {
    fn row(&self, row: usize) -> Result<u32, Error> {
        if row < self.rows_usable {
            Ok(row as u32)
        } else {
            Err(Error::BoundsFailure)
        }
    }

    fn permuted(&self, column: Column<Any>) -> Result<u32, Error> {
        let place = self
            .system
            .permutation()
            .columns
            .iter()
            .position(|each| *each == column);
        Ok(place.ok_or(Error::ColumnNotInPermutation(column))? as u32)
    }

    #[inline(never)]
    fn put_advice(&mut self, place: (u32, u32), value: Rational<Fq>) {
        let (column, row) = (&mut self.advice[place.0 as usize], place.1 as usize);
        column.resize(column.len().max(row + 1), [0; 32]);
        column[row] = value.numerator().to_bytes_le();
        match value.denominator() {
            Some(denominator) => self.denominators.insert(place, element(denominator)),
            None => self.denominators.remove(&place),
        };
    }
}

type Done = Result<(), Error>;

impl Assignment<Fq> for Recorder {
    fn enter_region<NR: Into<String>, N: FnOnce() -> NR>(&mut self, _: N) {}
    fn exit_region(&mut self) {}
    fn push_namespace<NR: Into<String>, N: FnOnce() -> NR>(&mut self, _: N) {}
    fn pop_namespace(&mut self, _: Option<String>) {}
    fn annotate_column<A: FnOnce() -> AR, AR: Into<String>>(&mut self, _: A, _: Column<Any>) {}

    fn get_challenge(&self, _: Challenge) -> Value<Fq> {
        Value::unknown()
    }

    fn query_instance(&self, _: Column<Instance>, _: usize) -> Result<Value<Fq>, Error> {
        Ok(Value::unknown())
    }

    fn enable_selector<A, AR>(&mut self, _: A, selector: &Selector, row: usize) -> Done {
        if !self.has_witness {
            let (selector, row) = (selector.index() as u32, self.row(row)?);
            self.selector_rows.insert(ir::SelectorRow { selector, row });
        }
        Ok(())
    }

    fn assign_advice<V, VR, A, AR>(&mut self, _: A, at: Column<Advice>, row: usize, to: V) -> Done
    where
        V: FnOnce() -> Value<VR>,
        VR: Into<Rational<Fq>>,
    {
        let place = (at.index() as u32, self.row(row)?);
        if self.has_witness {
            to().map(|value| self.put_advice(place, value.into()));
        }
        Ok(())
    }

    fn assign_fixed<V, VR, A, AR>(&mut self, _: A, at: Column<Fixed>, row: usize, to: V) -> Done
    where
        V: FnOnce() -> Value<VR>,
        VR: Into<Rational<Fq>>,
    {
        let place = (at.index() as u32, self.row(row)?);
        if !self.has_witness {
            to().map(|value| self.fixed.insert(place, element(value.into().evaluate())));
        }
        Ok(())
    }

    fn copy(&mut self, a: Column<Any>, a_row: usize, b: Column<Any>, b_row: usize) -> Done {
        if !self.has_witness {
            self.copies.push(ir::Copy {
                left_column: self.permuted(a)?,
                left_row: self.row(a_row)?,
                right_column: self.permuted(b)?,
                right_row: self.row(b_row)?,
            });
        }
        Ok(())
    }

    fn fill_from_row(&mut self, at: Column<Fixed>, row: usize, to: Value<Rational<Fq>>) -> Done {
        let place = (at.index() as u32, self.row(row)?);
        to.map(|value| self.fills.insert(place, element(value.evaluate())));
        Ok(())
    }
}
