//! What a key and a proof take, counted from a circuit's shape. Every selector counts as a fixed column of its own.

use aureole_ir::Shape;
use aureole_kernels::{Column, Curve, Vesta};

use crate::{parts::Parts, quotient::MemoryAllowance};

/// Bytes of a field element in a column, in the widest arithmetic.
const ELEMENT: u64 = Column::<<Vesta as Curve>::Scalar>::ELEMENT_BYTES as u64;

/// Bytes of a cell's successor in the permutation.
const SUCCESSOR: u64 = 4;

/// Bytes of a generator.
const POINT: u64 = 64;

/// Bytes of an expression's node while it is compiled, and of its instruction afterwards.
const NODE: u64 = 160;

/// Bytes of an instruction in a plan's program.
const INSTRUCTION: u64 = 48;

/// Columns that are worth the temporaries of commitments and transforms on two threads, and two masks.
const TEMPORARIES: u64 = 10;

/// Bytes of the batches of additions and the programs' registers on two threads: for each row, and at most.
const SCRATCH_OF_ROW: u64 = 4608;
const SCRATCH_MAX: u64 = 9 << 20;

/// Field multiplications in a unit of work: one term of a large MSM, which is 18 additions of six.
const UNIT: u64 = 108;

/// Memory of this crate's prover without tables, and its time with them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Footprint {
    /// The generators in both bases.
    pub generator_bytes: u64,
    /// A proving key.
    pub key_bytes: u64,
    /// The peak of one proof, beside the two.
    pub proof_bytes: u64,
    /// The time of a key, in units of work.
    pub key_work: u64,
    /// The time of a proof up to its opening argument, in the same units.
    pub proof_work: u64,
}

/// How many polynomials a circuit has.
pub(crate) struct Columns {
    pub(crate) of_key: u64,
    pub(crate) of_witness: u64,
}

impl Columns {
    pub(crate) fn of(shape: &Shape) -> Self {
        let products = shape.permutation_columns.div_ceil(shape.degree - 2) + shape.lookups;
        Self {
            of_key: (shape.fixed_columns + shape.selectors + shape.permutation_columns + 4).into(),
            of_witness: (shape.advice_columns
                + shape.instance_columns
                + 2 * shape.lookups
                + products)
                .into(),
        }
    }
}

impl Footprint {
    /// The work of a commitment to 2^k values of full size. Its table's windows have about k bits.
    #[must_use]
    pub fn commitment_work(k: u32) -> u64 {
        ((6 * (254 / u64::from(k.max(1)) + 2)) << k) / UNIT
    }

    /// What a proof takes beside [`Footprint::proof_bytes`]: further witnesses on a coset, the remainders of
    /// constraints and expressions of a low degree, and the programs for those.
    #[must_use]
    pub fn plan_bytes(shape: &Shape, witnesses: u32) -> u64 {
        let Some(allowance) = MemoryAllowance::of(shape) else {
            return 0;
        };
        // Fewer witnesses must not get a higher estimate, so this is the largest group that they could form.
        let group = u64::from(witnesses).clamp(1, allowance.witnesses as u64);
        let (degree, nodes) = (
            u64::from(shape.degree),
            group * u64::from(shape.expressions),
        );
        // An expression is extrapolated only if it has several nodes for each column that this takes.
        let remainders = (degree * degree / 2 + nodes / 4).min(allowance.columns as u64);
        let columns = (group - 1) * Columns::of(shape).of_witness + remainders;
        columns * u64::from(shape.rows) * ELEMENT + nodes * (NODE + (degree - 1) * INSTRUCTION)
    }

    /// Of a proof of so many witnesses. The circuit's check keeps all these products far below 2^64.
    #[must_use]
    pub fn of(shape: &Shape, witnesses: u32) -> Self {
        let (rows, witnesses) = (u64::from(shape.rows), u64::from(witnesses));
        let (permutation, lookups) = (
            u64::from(shape.permutation_columns),
            u64::from(shape.lookups),
        );
        let cosets = u64::from(shape.degree) - 1;
        let Columns { of_key, of_witness } = Columns::of(shape);
        // About half of the columns are read by one part only.
        let parts = Parts::count(shape);
        let on_a_coset = (of_key + of_witness) * (parts + 1) / (2 * parts);
        let column = rows * ELEMENT;

        // A third of the advice is taken to be small or repeated, and a permutation's product changes only at copies.
        let in_used_rows =
            u64::from(shape.rows_used) * (2 * u64::from(shape.advice_columns) + 4 * lookups) / 3;
        let in_products =
            (permutation.div_ceil(cosets - 1) * rows).min(2 * u64::from(shape.copies));
        let terms = witnesses * (in_used_rows + in_products) + (cosets + 1) * rows;
        let commitment = Self::commitment_work(shape.k);
        let transform = u64::from(shape.k) / 2 + 1;
        let transforms = witnesses * of_witness * (cosets + 1) + 3 * cosets;
        let on_a_row = u64::from(shape.expressions) / 2
            + u64::from(shape.constraints)
            + 4 * permutation
            + 8 * lookups;
        let multiplications = transforms * transform + witnesses * (cosets + 1) * on_a_row;
        Self {
            generator_bytes: 2 * rows * POINT,
            // Coefficients of all, the values that lookups read, the transforms' weights, and the permutation.
            key_bytes: (of_key + lookups + 3) * column
                + permutation * rows * SUCCESSOR
                + NODE * u64::from(shape.expressions),
            // The coefficients of all witnesses, a coset, and the quotient twice.
            proof_bytes: (witnesses * of_witness + on_a_coset + 2 * cosets + TEMPORARIES) * column
                + (rows * SCRATCH_OF_ROW).min(SCRATCH_MAX),
            key_work: commitment * (of_key / 3 + 1) + rows * of_key * transform / UNIT,
            proof_work: commitment * (16 * terms / rows) / 16 + rows * multiplications / UNIT,
        }
    }
}
