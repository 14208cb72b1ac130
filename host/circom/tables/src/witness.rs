//! Fills the advice cells from the values of circom's wires.

use crate::{CARRY, Element, Layout, Prime, TERMS, Wire, prime::Scalar};

/// The advice cells of one proof. It has no `Debug`, because they are private.
#[expect(missing_debug_implementations, reason = "the values are private")]
pub struct Witness {
    /// The used rows of each advice column.
    pub columns: Vec<Vec<Element>>,
}

impl Layout {
    /// The witness for the values that `signal` gives for circom's wires.
    pub fn witness(&self, signal: impl FnMut(Wire) -> Element) -> Witness {
        match self.prime {
            Prime::Bn128 => self.witness_over::<aureole_bn254::Fr>(signal),
            Prime::Bls12381 => self.witness_over::<bls12_381::Scalar>(signal),
        }
    }

    fn witness_over<F: Scalar>(&self, mut signal: impl FnMut(Wire) -> Element) -> Witness {
        let coefficients =
            Vec::from_iter(self.coefficients.iter().map(|&value| scalar::<F>(value)));
        let added = self.added_wires(&coefficients, &mut signal);
        let wires = self.wires();
        let mut columns = vec![vec![[0; 32]; wires.len() / self.width]; self.width];
        for (row, wires) in wires.chunks(self.width).enumerate() {
            for (column, &wire) in columns.iter_mut().zip(wires) {
                column[row] = match wire.checked_sub(self.circom_wires) {
                    _ if wire == 0 => continue,
                    Some(index) => added[index as usize].to_repr(),
                    None => signal(wire),
                };
            }
        }
        let sums = self.running_sums(&coefficients, &columns);
        columns.extend(sums);
        Witness { columns }
    }

    fn added_wires<F: Scalar>(
        &self,
        coefficients: &[F],
        mut signal: impl FnMut(Wire) -> Element,
    ) -> Vec<F> {
        let mut values: Vec<F> = Vec::new();
        let mut wire: Wire = 0;
        for terms in self.added.unpack() {
            let mut sum = F::ZERO;
            for (step, coefficient) in terms {
                wire = wire.wrapping_add_signed(step);
                let value = match wire.checked_sub(self.circom_wires) {
                    Some(index) => values[index as usize],
                    None => scalar(signal(wire)),
                };
                sum += value * coefficients[coefficient as usize];
            }
            values.push(sum);
        }
        values
    }

    /// The column `sum`, if the circuit has it: the terms of a constraint's earlier rows.
    fn running_sums<F: Scalar>(
        &self,
        coefficients: &[F],
        columns: &[Vec<Element>],
    ) -> Option<Vec<Element>> {
        let fixed = self.fixed.unpack();
        if fixed.patterns.iter().all(|pattern| pattern[CARRY] == 0) {
            return None;
        }
        let rows = Vec::from_iter(fixed.rows());
        let mut sums = vec![[0; 32]; rows.len()];
        let mut sum = F::ZERO;
        for (row, pair) in rows.windows(2).enumerate() {
            if pair[1][CARRY] == 0 {
                sum = F::ZERO;
                continue;
            }
            let cells: [F; crate::WIDTH_MAX] = std::array::from_fn(|cell| {
                columns
                    .get(cell)
                    .map_or(F::ZERO, |column| scalar(column[row]))
            });
            for (factors, &coefficient) in TERMS.iter().zip(pair[0]) {
                if coefficient != 0 {
                    let factors = factors.iter().map(|&cell| cells[cell]);
                    sum += factors.fold(coefficients[coefficient as usize], |product, cell| {
                        product * cell
                    });
                }
            }
            sums[row + 1] = sum.to_repr();
        }
        Some(sums)
    }
}

/// A value that is not below the modulus also goes into its cell, where the host refuses it.
fn scalar<F: Scalar>(value: Element) -> F {
    F::from_repr(value).unwrap_or(F::ZERO)
}
