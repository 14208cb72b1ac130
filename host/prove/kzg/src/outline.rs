//! What a verifier needs of a circuit, in time and memory that do not grow with its rows.
//!
//! halo2-axiom's own reader of keys computes tables for its transforms, and a column for each selector. Its verifier
//! reads neither. So the key is put together here from its parts. A key's digest covers those parts.

use std::collections::{BTreeMap, BTreeSet};

use aureole_ir::{CheckedCircuit, Circuit, Layout, SelectorRow};
use halo2_axiom::{
    halo2curves::{
        bn256::{Fr, G1Affine},
        ff::{Field as _, PrimeField as _},
    },
    plonk::{ConstraintSystem, VerifyingKey, permutation},
    poly::EvaluationDomain,
};

use crate::keys::compresses_selectors;

/// The circuit without its fixed cells and copies, for which a key has commitments. With those commitments it gives
/// the circuit's verifying key. It has another digest than the circuit, and no prover can use it.
#[must_use]
pub fn outline(checked: &CheckedCircuit) -> Circuit {
    let circuit = checked.circuit();
    let selector_rows = match compresses_selectors(checked) {
        true => overlaps(&circuit.layout.selector_rows),
        false => Vec::new(),
    };
    Circuit {
        constraint_system: circuit.constraint_system.clone(),
        layout: Layout {
            selector_rows,
            ..Layout::default()
        },
        public_inputs: circuit.public_inputs.clone(),
        ceremony: circuit.ceremony.clone(),
        ..*circuit
    }
}

/// The key with these commitments: the fixed columns', then the permutation's. Nothing if their number is wrong.
pub(crate) fn verifying_key(
    circuit: &CheckedCircuit,
    system: ConstraintSystem<Fr>,
    compress: bool,
    mut commitments: Vec<G1Affine>,
) -> Option<VerifyingKey<G1Affine>> {
    let shape = circuit.shape();
    let domain = domain(u32::try_from(system.degree()).ok()?, shape.k)?;
    let (system, _) = match compress {
        true => {
            let activations = overlaps(&circuit.circuit().layout.selector_rows);
            let rows = activations.iter().map(|on| on.row as usize + 1).max();
            let mut selectors = vec![vec![false; rows.unwrap_or(1)]; shape.selectors as usize];
            for on in activations {
                selectors[on.selector as usize][on.row as usize] = true;
            }
            system.compress_selectors(selectors)
        }
        false => {
            system.directly_convert_selectors_to_fixed(vec![vec![false]; shape.selectors as usize])
        }
    };
    if commitments.len() != system.num_fixed_columns() + shape.permutation_columns as usize {
        return None;
    }
    let permutation = commitments.split_off(system.num_fixed_columns());
    Some(VerifyingKey::from_parts(
        domain,
        commitments,
        permutation::VerifyingKey::from_commitments(permutation),
        system,
        Vec::new(),
        compress,
    ))
}

/// A few rows on which the same pairs of selectors are on together. Only those pairs decide which selectors share a
/// column.
fn overlaps(activations: &[SelectorRow]) -> Vec<SelectorRow> {
    let mut of_row = BTreeMap::<u32, Vec<u32>>::new();
    for on in activations {
        of_row.entry(on.row).or_default().push(on.selector);
    }
    let mut pairs = BTreeSet::new();
    let mut distinct = Vec::from_iter(BTreeSet::from_iter(of_row.into_values()));
    distinct.retain(|selectors| {
        let known = pairs.len();
        for (index, first) in selectors.iter().enumerate() {
            pairs.extend(
                selectors[index + 1..]
                    .iter()
                    .map(|second| (*first, *second)),
            );
        }
        pairs.len() > known
    });
    let mut kept = Vec::new();
    for (row, selectors) in (0..).zip(distinct) {
        let on_row = selectors.into_iter();
        kept.extend(on_row.map(|selector| SelectorRow { selector, row }));
    }
    kept.sort_unstable();
    kept
}

/// The domain of 2^k rows, with only the numbers that a verifier reads. A transform over it panics.
fn domain(degree: u32, k: u32) -> Option<EvaluationDomain<Fr>> {
    let pieces = degree.checked_sub(1)?;
    let omega = Fr::ROOT_OF_UNITY.pow_vartime([1_u64 << Fr::S.checked_sub(k)?]);
    Some(EvaluationDomain {
        n: 1 << k,
        k,
        extended_k: k + pieces.next_power_of_two().ilog2(),
        omega,
        omega_inv: Option::from(omega.invert())?,
        quotient_poly_degree: pieces.into(),
        barycentric_weight: Fr::TWO_INV.pow_vartime([u64::from(k)]),
        extended_omega: Fr::ZERO,
        extended_omega_inv: Fr::ZERO,
        g_coset: Fr::ZERO,
        g_coset_inv: Fr::ZERO,
        ifft_divisor: Fr::ZERO,
        extended_ifft_divisor: Fr::ZERO,
        t_evaluations: Vec::new(),
        fft_data: std::collections::HashMap::new(),
    })
}
