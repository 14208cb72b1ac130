//! Replacements for the two slowest functions of circom's module, which work a byte at a time. The linker finds them
//! by their names. Their arguments are addresses of integers with 256 bits.

use ruint::aliases::U256;

use crate::circom;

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

fn read(address: u32) -> U256 {
    U256::from_le_bytes(circom::read(address))
}

fn write(address: u32, value: U256) {
    circom::write(address, &value.to_le_bytes::<32>());
}
