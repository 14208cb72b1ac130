//! Replacements for the three slowest functions of circom's module. The linker finds them by their names. Their
//! arguments are addresses of integers with 256 bits.

use std::cell::Cell;

use aureole_circom_tables::Prime;
use ruint::aliases::U256;

use crate::circom;

thread_local! {
    /// The prime of circom's module, which does not pass it to `power`.
    pub(crate) static PRIME: Cell<Prime> = const { Cell::new(Prime::Bn128) };
}

/// An address of 0 means that the caller does not want that result.
#[unsafe(export_name = "replace.Fr_int_div")]
extern "C" fn divide(dividend: u32, divisor: u32, quotient: u32, remainder: u32) {
    let divisor = read(divisor);
    let results = if divisor.is_zero() {
        // circom's own function would trap, and a trap cannot name the template.
        circom::note_division_by_zero();
        (U256::ZERO, U256::ZERO)
    } else {
        read(dividend).div_rem(divisor)
    };
    for (address, value) in [(quotient, results.0), (remainder, results.1)] {
        if address != 0 {
            write(address, value);
        }
    }
}

/// As in circom, the inverse of zero is zero.
#[unsafe(export_name = "replace.Fr_int_inverseMod")]
extern "C" fn invert(value: u32, modulus: u32, inverse: u32) {
    write(
        inverse,
        read(value).inv_mod(read(modulus)).unwrap_or_default(),
    );
}

/// circom's own function squares 256 times, even for `2 ** 8`. The base and the result are in Montgomery form.
#[unsafe(export_name = "replace.Fr_F1m_exp")]
extern "C" fn power(base: u32, exponent: u32, _exponent_bytes: u32, result: u32) {
    let (base, exponent) = (read(base), read(exponent));
    let power = match PRIME.get() {
        Prime::Bn128 => power_modulo(Prime::Bn128, 0xc2e1_f593_efff_ffff, base, exponent),
        Prime::Bls12381 => power_modulo(Prime::Bls12381, 0xffff_fffe_ffff_ffff, base, exponent),
    };
    write(result, power);
}

/// `negated_inverse` is -1 / prime, modulo 2^64. Each prime gets a copy of this, with its words as constants.
#[inline(always)]
fn power_modulo(prime: Prime, negated_inverse: u64, base: U256, exponent: U256) -> U256 {
    let prime = U256::from_le_bytes(prime.field().modulus());
    // This is 2^256, which stands for one.
    let mut power = prime.wrapping_neg() % prime;
    for bit in (0..exponent.bit_len()).rev() {
        power = power.square_redc(prime, negated_inverse);
        if exponent.bit(bit) {
            power = power.mul_redc(base, prime, negated_inverse);
        }
    }
    power
}

fn read(address: u32) -> U256 {
    U256::from_le_bytes(circom::read(address))
}

fn write(address: u32, value: U256) {
    circom::write(address, &value.to_le_bytes::<32>());
}
