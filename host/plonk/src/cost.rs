//! What a key and a proof take, counted from a circuit's shape. Every selector counts as a fixed column of its own.

use aureole_ir::Shape;

use crate::parts::Parts;

/// Bytes of a field element in a column.
const ELEMENT: u64 = 36;

/// Bytes of a generator.
const POINT: u64 = 64;

/// Bytes of an expression's node while it is compiled, and of its instruction afterwards.
const NODE: u64 = 160;

/// Columns that are worth the temporaries of commitments and transforms on two threads, and two masks.
const TEMPORARIES: u64 = 10;

/// Bytes of the batches of additions and the programs' registers on two threads, whatever the number of rows.
const SCRATCH: u64 = 6 << 20;

/// Field multiplications of a commitment for each row: 18 additions of six.
const COMMITMENT: u64 = 108;

/// Memory and time of this crate's prover, without tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Footprint {
    /// The generators in both bases.
    pub generator_bytes: u64,
    /// A proving key.
    pub key_bytes: u64,
    /// The peak of one proof, beside the two.
    pub proof_bytes: u64,
    /// The time of a key, in terms of a multiexponentiation.
    pub key_work: u64,
    /// The time of a proof up to its opening argument, in the same terms.
    pub proof_work: u64,
}

/// How many polynomials a circuit has.
pub(crate) struct Columns {
    pub(crate) of_key: u64,
    pub(crate) of_witness: u64,
    /// The running products among a witness's.
    products: u64,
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
            products: products.into(),
        }
    }
}

impl Footprint {
    /// Of a proof of so many witnesses. The circuit's check keeps all these products far below 2^64.
    #[must_use]
    pub fn of(shape: &Shape, witnesses: u32) -> Self {
        let (rows, witnesses, k) = (
            u64::from(shape.rows),
            u64::from(witnesses),
            u64::from(shape.k),
        );
        let (permutation, lookups) = (
            u64::from(shape.permutation_columns),
            u64::from(shape.lookups),
        );
        let cosets = u64::from(shape.degree) - 1;
        let Columns {
            of_key,
            of_witness,
            products,
        } = Columns::of(shape);
        let advice = u64::from(shape.advice_columns);
        // About half of the columns are read by one part only.
        let on_a_coset =
            (of_key + of_witness) * (Parts::count(shape) + 1) / (2 * Parts::count(shape));
        let column = rows * ELEMENT;

        // Advice and permuted columns usually hold small or repeated values, which halves their commitments.
        let commitments = witnesses * (advice / 2 + lookups + products) + cosets + 1;
        let transform = k / 2 + 2;
        let transforms = witnesses * of_witness * (cosets + 1) + 3 * cosets;
        let on_a_row = u64::from(shape.expressions) / 3
            + u64::from(shape.constraints)
            + 4 * permutation
            + 8 * lookups;
        let multiplications = transforms * transform + witnesses * (cosets + 1) * on_a_row;
        Self {
            generator_bytes: 2 * rows * POINT,
            // Coefficients of all, the values that products and lookups read, and the transforms' weights.
            key_bytes: (of_key + permutation + lookups + 3) * column
                + NODE * u64::from(shape.expressions),
            // The coefficients of all witnesses, a coset, and the quotient twice.
            proof_bytes: (witnesses * of_witness + on_a_coset + 2 * cosets + TEMPORARIES) * column
                + SCRATCH,
            key_work: rows * (of_key / 3 + of_key * transform / COMMITMENT + 1),
            proof_work: rows * (commitments + multiplications / COMMITMENT),
        }
    }
}
