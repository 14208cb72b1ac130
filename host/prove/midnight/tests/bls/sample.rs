//! A circuit of Midnight with 2^4 rows and a trash argument: a * b is public. The registry's suite uses it too.

use aureole_ir::{
    Backend, Circuit, Column, ColumnKind, Copy, Field, FieldElement, FixedCell, Layout, Midnight,
    PublicInput, SelectorRow,
};

/// Version 1, the Poseidon chip, one column for ranges and a table of 8 bits.
const KEY_HEADER: [u8; 17] = [1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 8];

/// SHA-256 of the key that Midnight's `keygen_vk` makes with the forgeable parameters.
const KEY_DIGEST: &str = "8a3ac5323837be0bb50f1433a6bd22523aa145c06b826ac5e1c275d4504d6090";

pub(crate) fn circuit() -> Circuit {
    let (constraint_system, trash_arguments) = super::constraint_system(KEY_HEADER).unwrap();
    let permuted = |kind, index| {
        let mut columns = constraint_system.permutation.iter();
        columns
            .position(|it| *it == Column { kind, index })
            .unwrap() as u32
    };
    let mut minus_one = Field::Bls12381Scalar.modulus();
    minus_one[0] -= 1;
    // The arithmetic gate's coefficients of a * b and of the third cell.
    let coefficients = [
        (1, FieldElement::from_limbs([1, 0, 0, 0])),
        (6, FieldElement(minus_one)),
    ];
    let key_digest = hex::decode(KEY_DIGEST).unwrap().try_into().unwrap();
    Circuit {
        backend: Backend::Midnight(Midnight {
            trash_arguments,
            key_header: KEY_HEADER,
            key_digest,
        }),
        field: Field::Bls12381Scalar,
        k: 4,
        layout: Layout {
            fixed_fills: Vec::new(),
            fixed_cells: coefficients
                .map(|(column, value)| FixedCell {
                    column,
                    row: 0,
                    value,
                })
                .into(),
            selector_rows: vec![SelectorRow {
                selector: 0,
                row: 0,
            }],
            copies: vec![Copy {
                left_column: permuted(ColumnKind::Advice, 2),
                left_row: 0,
                right_column: permuted(ColumnKind::Instance, 1),
                right_row: 0,
            }],
        },
        constraint_system,
        public_inputs: vec![PublicInput::new("statement", 1, 1)],
        accumulator: None,
        ceremony: Some(Midnight::CEREMONY.to_owned()),
    }
}
