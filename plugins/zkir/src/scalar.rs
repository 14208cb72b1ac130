//! Arithmetic of BLS12-381's scalar field in Montgomery form, which replaces blst's in the sandbox.
//!
//! For WebAssembly blst loops over limbs of 32 bits. These functions compile to the sandbox's 128-bit products.

/// An integer below 2^256, the lowest 64 bits first.
pub type Limbs = [u64; 4];

const MODULUS: Limbs = [
    0xffff_ffff_0000_0001,
    0x53bd_a402_fffe_5bfe,
    0x3339_d808_09a1_d805,
    0x73ed_a753_299d_7d48,
];

/// -1 / modulus, modulo 2^64.
const NEGATED_INVERSE: u64 = 0xffff_fffe_ffff_ffff;

/// 2^512 modulo the modulus: a product with it is in Montgomery form.
pub const R2: Limbs = [
    0xc999_e990_f3f2_9c6d,
    0x2b6c_edcb_8792_5c23,
    0x05d3_1496_7254_398f,
    0x0748_d9d9_9f59_ff11,
];

/// The sum of two values below the modulus.
pub fn add(a: Limbs, b: Limbs) -> Limbs {
    subtract(add_integers(a, b), MODULUS)
}

/// `a - b`, plus the modulus if that is negative.
#[inline(always)]
pub fn subtract(mut a: Limbs, b: Limbs) -> Limbs {
    let mut borrow = 0;
    for (a, b) in a.iter_mut().zip(b) {
        let difference = u128::from(*a).wrapping_sub(b.into()).wrapping_sub(borrow);
        (*a, borrow) = (difference as u64, difference >> 127);
    }
    add_integers(a, MODULUS.map(|limb| limb & (borrow as u64).wrapping_neg()))
}

/// `a * b / 2^256`, for an `a` below the modulus and any `b`.
#[inline(always)]
pub fn multiply(a: Limbs, b: Limbs) -> Limbs {
    // It stays below twice the modulus, which fits 256 bits.
    let mut sum = [0; 4];
    for limb in b {
        let (low, first) = add_product(sum, a, limb);
        let (low, second) = add_product(low, MODULUS, low[0].wrapping_mul(NEGATED_INVERSE));
        sum = [low[1], low[2], low[3], first + second];
    }
    subtract(sum, MODULUS)
}

#[inline(always)]
fn add_integers(a: Limbs, b: Limbs) -> Limbs {
    add_product(a, b, 1).0
}

/// `sum + a * factor`, and its fifth limb.
#[inline(always)]
fn add_product(mut sum: Limbs, a: Limbs, factor: u64) -> (Limbs, u64) {
    let mut carry = 0;
    for (sum, a) in sum.iter_mut().zip(a) {
        let wide = u128::from(a) * u128::from(factor) + u128::from(*sum) + u128::from(carry);
        (*sum, carry) = (wide as u64, (wide >> 64) as u64);
    }
    (sum, carry)
}

/// Defines what the linker calls in place of a function of blst. `build.rs` has the same names.
macro_rules! replace {
    ($name:ident($($operand:ident),+) = $result:expr) => {
        #[cfg(target_arch = "wasm32")]
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(result: *mut Limbs, $($operand: *const Limbs),+) {
            // SAFETY: blst's callers pass four limbs each. The result may be an operand, so it is written last.
            unsafe {
                $(let $operand = $operand.read_unaligned();)+
                result.write_unaligned($result);
            }
        }
    };
}

replace!(__wrap_blst_fr_add(a, b) = add(a, b));
replace!(__wrap_blst_fr_sub(a, b) = subtract(a, b));
replace!(__wrap_blst_fr_mul(a, b) = multiply(a, b));
replace!(__wrap_blst_fr_sqr(a) = multiply(a, a));
replace!(__wrap_blst_fr_from_uint64(a) = multiply(R2, a));
replace!(__wrap_blst_uint64_from_fr(a) = multiply(a, [1, 0, 0, 0]));
