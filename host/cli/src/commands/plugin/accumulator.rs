//! Finds signs of a KZG accumulator that a plugin does not declare. No verifier would make its pairing check.

use aureole_ir::{Circuit, Lint};
use num_bigint::BigUint;

/// The modulus of the coordinates of BN254.
const MODULUS: &str =
    "21888242871839275222246405745257275088696311157297823662689037894645226208583";

/// Limbs of a coordinate, and bits of a limb: in snark-verifier-sdk, and with halo2wrong's chips.
const FORMS: [(usize, usize); 2] = [(3, 88), (4, 68)];

const ADVICE: &str = "If the circuit verifies other proofs, the plugin accepts false ones until `Plugin::accumulator` \
                      declares its accumulator, as twelve limbs of 88 bits";

/// The instance column and row of each public value, in the order of a proof's public inputs.
pub(super) fn cells(circuit: &Circuit) -> Vec<(u32, u32)> {
    let (mut cells, mut lengths) = (Vec::new(), std::collections::BTreeMap::new());
    for input in &circuit.public_inputs {
        let length = lengths.entry(input.column).or_insert(0);
        cells.extend((*length..*length + input.rows).map(|row| (input.column, row)));
        *length += input.rows;
    }
    cells
}

pub(super) fn is_declared(circuit: &Circuit, cell: (u32, u32)) -> bool {
    circuit
        .accumulator
        .is_some_and(|it| it.cells.contains(&cell))
}

/// Whether the circuit has enough public values for two points.
pub(super) fn may_fit(circuit: &Circuit) -> bool {
    cells(circuit).len() >= 12
}

/// Warns of a component that has code of snark-verifier, as the paths in its panic messages show.
pub(super) fn in_code(circuit: &Circuit, component: &[u8]) -> Option<Lint> {
    let is_likely = circuit.backend.transcript().is_some()
        && circuit.accumulator.is_none()
        && may_fit(circuit)
        && String::from_utf8_lossy(component).contains("snark-verifier");
    is_likely.then(|| lint("the plugin has code of snark-verifier, and declares no accumulator"))
}

/// Warns of undeclared public inputs of a proof that are two points of BN254.
pub(super) fn in_values(circuit: &Circuit, public_inputs: &[u8]) -> Option<Lint> {
    let values = public_inputs.chunks(32).map(BigUint::from_bytes_le);
    let mut values = Vec::from_iter(cells(circuit).into_iter().zip(values));
    values.retain(|(cell, _)| !is_declared(circuit, *cell));
    values.sort();
    let (cells, values): (Vec<_>, Vec<_>) = values.into_iter().unzip();
    let (at, count) = two_points(&values)?;
    let (column, row) = cells[at];
    Some(lint(&format!(
        "the {count} values from row {row} of instance column {column} are two points of BN254, but no declared \
         accumulator"
    )))
}

fn lint(finding: &str) -> Lint {
    Lint {
        code: "lint.undeclared_accumulator",
        item: "public inputs".to_owned(),
        detail: format!("{finding}. {ADVICE}"),
    }
}

/// Where the limbs of two points begin, and how many they are.
fn two_points(values: &[BigUint]) -> Option<(usize, usize)> {
    let modulus: BigUint = MODULUS.parse().ok()?;
    FORMS.into_iter().find_map(|(limbs, bits)| {
        let is_point = |point: &[BigUint]| {
            let [x, y] = [&point[..limbs], &point[limbs..]].map(|limbs| {
                limbs
                    .iter()
                    .rfold(BigUint::ZERO, |sum, limb| (sum << bits) + limb)
            });
            (x.pow(3) + 3_u32) % &modulus == y.pow(2) % &modulus
        };
        let mut windows = values.windows(4 * limbs);
        let at = windows.position(|window| window.chunks(2 * limbs).all(is_point))?;
        Some((at, 4 * limbs))
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]
mod tests {
    use super::*;

    /// The generator and its double.
    const POINTS: [&str; 4] = [
        "1",
        "2",
        "1368015179489954701390400359078579693043519447331113978918064868415326638035",
        "9918110051302171585080402603319702774565515993150576347155970296011118125764",
    ];

    #[test]
    fn two_points_are_found_in_either_form_among_other_values_until_a_limb_changes() {
        for (limbs, bits) in FORMS {
            let mut values = vec![BigUint::ZERO; 20];
            for coordinate in POINTS.map(|text| text.parse::<BigUint>().unwrap()) {
                let limb = |at: usize| (&coordinate >> (at * bits)) % (1_u128 << bits);
                values.extend((0..limbs).map(limb));
            }
            assert_eq!(two_points(&values), Some((20, 4 * limbs)));
            values[30] += 1_u32;
            assert_eq!(two_points(&values), None);
        }
    }
}
