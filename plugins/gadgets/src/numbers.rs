//! Range checks, and the gadgets that need one: bits, comparisons and choices.
//!
//! A field has no order, and -1 is a huge number in it. So a comparison is sound only for operands that are known to
//! be small, and a choice only for a condition that is 0 or 1. [`Uint`] and [`Bit`] carry that knowledge.

use std::fmt;
use std::ops::Deref;

use halo2_proofs::{
    circuit::{Layouter, Value},
    plonk::Error,
};

use crate::{Cell, Gadgets, Poseidon};

/// The most bits of a [`Uint`]. A comparison needs one more, and both moduli are above 2^253.
pub const BITS_MAX: usize = 252;

/// A cell that the circuit constrains to 0 or 1.
#[derive(Clone)]
#[must_use = "a bit requires nothing until a gadget uses it or it is public; `assert_less` requires an order"]
pub struct Bit<F: Poseidon>(Cell<F>);

/// A cell that the circuit constrains to a whole number from 0 to 2^n - 1, with its n bits.
#[derive(Clone)]
pub struct Uint<F: Poseidon> {
    cell: Cell<F>,
    bits: Vec<Bit<F>>,
    /// It appears in the names of regions, and so in errors and findings.
    name: String,
}

// === impl Uint ===

impl<F: Poseidon> Uint<F> {
    /// The number's bits, the lowest first. No other bits give the same element, because 2^n is below the modulus.
    pub fn bits(&self) -> &[Bit<F>] {
        &self.bits
    }
}

// === impl Gadgets ===

impl<F: Poseidon, L: Layouter<F>> Gadgets<'_, F, L> {
    /// An [`input`](Self::input) with a [range check](Self::range_check).
    pub fn input_uint(
        &mut self,
        pointer: &str,
        value: Value<impl Into<u128>>,
        bits: usize,
    ) -> Result<Uint<F>, Error> {
        let cell = self.input(pointer, value.map(|value| F::from_u128(value.into())))?;
        self.range_check(pointer, &cell, bits)
    }

    /// An [`input`](Self::input) that must be 0 or 1.
    pub fn input_bit(&mut self, pointer: &str, value: Value<bool>) -> Result<Bit<F>, Error> {
        Ok(Bit(self.input_uint(pointer, value, 1)?.cell))
    }

    /// Requires that a cell is below 2^bits, and splits it into its bits. It takes `bits + 1` rows.
    ///
    /// # Panics
    /// Unless `bits` is from 1 to [`BITS_MAX`].
    pub fn range_check(
        &mut self,
        name: &str,
        cell: &Cell<F>,
        bits: usize,
    ) -> Result<Uint<F>, Error> {
        assert!(
            (1..=BITS_MAX).contains(&bits),
            "the range check of {name} must have 1 to {BITS_MAX} bits, not {bits}"
        );
        Ok(Uint {
            cell: cell.clone(),
            bits: self.split(&format!("range of {name}"), cell, bits)?,
            name: name.to_owned(),
        })
    }

    /// Requires `low <= high`. The two may have different numbers of bits.
    pub fn assert_at_most(&mut self, low: &Uint<F>, high: &Uint<F>) -> Result<(), Error> {
        let name = format!("check {} <= {}", low.name, high.name);
        let gap = self.difference(&name, high, low, F::ZERO)?;
        // A negative gap is at least the modulus less 2^252, which is above every range.
        self.split(&name, &gap, high.bits.len()).map(drop)
    }

    /// Requires `low < high`. The two may have different numbers of bits.
    pub fn assert_less(&mut self, low: &Uint<F>, high: &Uint<F>) -> Result<(), Error> {
        let name = format!("check {} < {}", low.name, high.name);
        let gap = self.difference(&name, high, low, -F::ONE)?;
        self.split(&name, &gap, high.bits.len()).map(drop)
    }

    /// 1 if `left < right`, and else 0. Both outcomes have a proof.
    pub fn is_less(&mut self, left: &Uint<F>, right: &Uint<F>) -> Result<Bit<F>, Error> {
        let name = format!("whether {} < {}", left.name, right.name);
        let bits = left.bits.len().max(right.bits.len());
        // right - left - 1 + 2^bits is never negative, and reaches 2^bits exactly if left < right.
        let offset = F::from(2).pow_vartime([bits as u64]) - F::ONE;
        let shifted = self.difference(&name, right, left, offset)?;
        let top = self.split(&name, &shifted, bits + 1)?.pop();
        top.ok_or(Error::Synthesis)
    }

    /// `if_one` if the condition is 1, and else `if_zero`. The constraints of both always apply.
    pub fn choose(
        &mut self,
        condition: &Bit<F>,
        if_one: &Cell<F>,
        if_zero: &Cell<F>,
    ) -> Result<Cell<F>, Error> {
        let config = self.config;
        let [first, second, third, fourth] = config.advice;
        let step = if_one.value().copied() - if_zero.value();
        let chosen = step * condition.value() + if_zero.value();
        self.layouter.assign_region(
            || "choice",
            |mut region| {
                config.choice.enable(&mut region, 0)?;
                condition.copy_advice(|| "condition", &mut region, first, 0)?;
                if_one.copy_advice(|| "if one", &mut region, second, 0)?;
                if_zero.copy_advice(|| "if zero", &mut region, third, 0)?;
                region.assign_advice(|| "chosen", fourth, 0, || chosen)
            },
        )
    }

    /// `left - right + offset` in the field.
    fn difference(
        &mut self,
        name: &str,
        left: &Cell<F>,
        right: &Cell<F>,
        offset: F,
    ) -> Result<Cell<F>, Error> {
        let config = self.config;
        let [first, second, third, fourth] = config.advice;
        let result = left.value().copied() - right.value() + Value::known(offset);
        self.layouter.assign_region(
            || name,
            |mut region| {
                config.difference.enable(&mut region, 0)?;
                left.copy_advice(|| "left", &mut region, first, 0)?;
                right.copy_advice(|| "right", &mut region, second, 0)?;
                region.assign_advice_from_constant(|| "offset", third, 0, offset)?;
                region.assign_advice(|| "difference", fourth, 0, || result)
            },
        )
    }

    /// Takes one bit off a number in each row, and requires that nothing is left. `count` is from 1 to 253.
    fn split(&mut self, name: &str, cell: &Cell<F>, count: usize) -> Result<Vec<Bit<F>>, Error> {
        let config = self.config;
        let [rests, digits, ..] = config.advice;
        self.layouter.assign_region(
            || name,
            |mut region| {
                cell.copy_advice(|| "number", &mut region, rests, 0)?;
                let mut rest = cell.value().copied();
                let mut bits = Vec::with_capacity(count);
                for row in 0..count {
                    config.bit.enable(&mut region, row)?;
                    if row > 0 {
                        region.assign_advice(|| format!("rest {row}"), rests, row, || rest)?;
                    }
                    let digit = rest.map(|rest| F::from(u64::from(rest.is_odd().unwrap_u8())));
                    let bit = region.assign_advice(|| format!("bit {row}"), digits, row, || digit);
                    bits.push(Bit(bit?));
                    rest = (rest - digit) * Value::known(F::TWO_INV);
                }
                // A number that is too large then fails in this region, whose name tells the caller which check it is.
                region.assign_advice_from_constant(|| "nothing left", rests, count, F::ZERO)?;
                Ok(bits)
            },
        )
    }
}

impl<F: Poseidon> Deref for Bit<F> {
    type Target = Cell<F>;

    fn deref(&self) -> &Cell<F> {
        &self.0
    }
}

impl<F: Poseidon> Deref for Uint<F> {
    type Target = Cell<F>;

    fn deref(&self) -> &Cell<F> {
        &self.cell
    }
}

// A witness is private: the debug forms show none of it.
impl<F: Poseidon> fmt::Debug for Bit<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Bit").finish_non_exhaustive()
    }
}

impl<F: Poseidon> fmt::Debug for Uint<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Uint")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}
