//! Replacements for the three slowest functions of circom's module. The linker finds them by their names. Their
//! arguments are addresses of integers with 256 bits.

use ruint::{aliases::U256, uint};

use crate::circom;

/// The prime `bn128`, which is the only one that the linker accepts.
const PRIME: U256 = uint!(0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001_U256);

/// -1 / [`PRIME`], modulo 2^64.
const NEGATED_INVERSE: u64 = 0xc2e1_f593_efff_ffff;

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
    let base = read(base);
    let exponent = read(exponent);
    // This is 2^256, which stands for one.
    let mut power = PRIME.wrapping_neg() % PRIME;
    for bit in (0..exponent.bit_len()).rev() {
        power = power.square_redc(PRIME, NEGATED_INVERSE);
        if exponent.bit(bit) {
            power = power.mul_redc(base, PRIME, NEGATED_INVERSE);
        }
    }
    write(result, power);
}

fn read(address: u32) -> U256 {
    U256::from_le_bytes(circom::read(address))
}

fn write(address: u32, value: U256) {
    circom::write(address, &value.to_le_bytes::<32>());
}
