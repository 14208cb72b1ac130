//! Arithmetic on four limbs of 64 bits, least significant first, modulo BN254's scalar field.
//!
//! Products are in Montgomery form: `multiply(a, b)` is `a * b / 2^256`. All operations take
//! constant time. They compile to the sandbox's instructions for 128-bit products and sums. 128-bit
//! sums that cannot overflow use `wrapping`, because plugins are built with overflow checks.

/// An integer below 2^256.
pub(super) type Limbs = [u64; 4];

/// 0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001
pub(super) const MODULUS: Limbs = [
    0x43e1_f593_f000_0001,
    0x2833_e848_79b9_7091,
    0xb850_45b6_8181_585d,
    0x3064_4e72_e131_a029,
];

/// -1 / modulus, modulo 2^64.
const NEGATED_INVERSE: u64 = 0xc2e1_f593_efff_ffff;

/// 2^512 modulo the modulus: brings an integer into Montgomery form.
pub(super) const R2: Limbs = [
    0x1bb8_e645_ae21_6da7,
    0x53fe_3ab1_e35c_59e3,
    0x8c49_833d_53bb_8085,
    0x0216_d0b1_7f4e_44a5,
];

/// 2^768 modulo the modulus.
pub(super) const R3: Limbs = [
    0x5e94_d8e1_b4bf_0040,
    0x2a48_9cbe_1cfb_b6b8,
    0x893c_c664_a19f_cfed,
    0x0cf8_594b_7fcc_657c,
];

/// The sum of two values below the modulus.
#[inline]
pub(super) const fn add(a: Limbs, b: Limbs) -> Limbs {
    let (limb0, carry) = add_carry(a[0], b[0], 0);
    let (limb1, carry) = add_carry(a[1], b[1], carry);
    let (limb2, carry) = add_carry(a[2], b[2], carry);
    // Twice the modulus is below 2^255.
    let (limb3, _) = add_carry(a[3], b[3], carry);
    reduce([limb0, limb1, limb2, limb3])
}

/// The difference of two values below the modulus.
#[inline]
pub(super) const fn subtract(a: Limbs, b: Limbs) -> Limbs {
    let (difference, borrow) = subtract_integers(a, b);
    let mask = 0_u64.wrapping_sub(borrow);
    let (limb0, carry) = add_carry(difference[0], MODULUS[0] & mask, 0);
    let (limb1, carry) = add_carry(difference[1], MODULUS[1] & mask, carry);
    let (limb2, carry) = add_carry(difference[2], MODULUS[2] & mask, carry);
    let (limb3, _) = add_carry(difference[3], MODULUS[3] & mask, carry);
    [limb0, limb1, limb2, limb3]
}

/// `a * b / 2^256` modulo the modulus, for an `a` below the modulus and any `b`.
#[inline]
pub(super) const fn multiply(a: Limbs, b: Limbs) -> Limbs {
    let sum = multiply_limb([0; 4], a, b[0]);
    let sum = multiply_limb(sum, a, b[1]);
    let sum = multiply_limb(sum, a, b[2]);
    reduce(multiply_limb(sum, a, b[3]))
}

/// `a / 2^256` modulo the modulus, for an `a` below the modulus. It takes half of the products of [`multiply`].
pub(super) const fn from_montgomery(a: Limbs) -> Limbs {
    let a = multiply_limb(a, [0; 4], 0);
    let a = multiply_limb(a, [0; 4], 0);
    let a = multiply_limb(a, [0; 4], 0);
    // Each step keeps a value below the modulus, because it adds at most `2^64 - 1` times the modulus.
    multiply_limb(a, [0; 4], 0)
}

/// `(sum + a * limb) / 2^64` modulo the modulus.
///
/// `sum` and the result are below twice the modulus: `a * limb` and the multiple of the modulus that makes the
/// lowest limb zero are both below `2^64 - 1` times the modulus.
#[inline(always)]
const fn multiply_limb(sum: Limbs, a: Limbs, limb: u64) -> Limbs {
    let (limb0, carry) = multiply_add(sum[0], a[0], limb, 0);
    let (limb1, carry) = multiply_add(sum[1], a[1], limb, carry);
    let (limb2, carry) = multiply_add(sum[2], a[2], limb, carry);
    let (limb3, limb4) = multiply_add(sum[3], a[3], limb, carry);

    let multiple = limb0.wrapping_mul(NEGATED_INVERSE);
    let (_, carry) = multiply_add(limb0, multiple, MODULUS[0], 0);
    let (limb0, carry) = multiply_add(limb1, multiple, MODULUS[1], carry);
    let (limb1, carry) = multiply_add(limb2, multiple, MODULUS[2], carry);
    let (limb2, carry) = multiply_add(limb3, multiple, MODULUS[3], carry);
    [limb0, limb1, limb2, limb4.wrapping_add(carry)]
}

/// Whether an integer is canonical.
pub(super) const fn is_below_modulus(value: Limbs) -> bool {
    let (_, borrow) = subtract_integers(value, MODULUS);
    borrow == 1
}

/// The integer of 32 bytes, least significant first.
pub(super) fn read(bytes: &[u8; 32]) -> Limbs {
    let mut limbs = [0; 4];
    for (limb, bytes) in limbs.iter_mut().zip(bytes.as_chunks::<8>().0) {
        *limb = u64::from_le_bytes(*bytes);
    }
    limbs
}

/// The bytes that [`read`] reads.
pub(super) fn write(limbs: Limbs) -> [u8; 32] {
    let mut bytes = [0; 32];
    for (bytes, limb) in bytes.as_chunks_mut::<8>().0.iter_mut().zip(limbs) {
        *bytes = limb.to_le_bytes();
    }
    bytes
}

/// Takes the modulus once from a value below twice the modulus, if it fits.
#[inline(always)]
const fn reduce(value: Limbs) -> Limbs {
    let (reduced, borrow) = subtract_integers(value, MODULUS);
    let mask = 0_u64.wrapping_sub(borrow);
    [
        value[0] & mask | reduced[0] & !mask,
        value[1] & mask | reduced[1] & !mask,
        value[2] & mask | reduced[2] & !mask,
        value[3] & mask | reduced[3] & !mask,
    ]
}

/// The difference modulo 2^256, and 1 if `b` is the larger one.
#[inline(always)]
const fn subtract_integers(a: Limbs, b: Limbs) -> (Limbs, u64) {
    let (limb0, borrow) = subtract_borrow(a[0], b[0], 0);
    let (limb1, borrow) = subtract_borrow(a[1], b[1], borrow);
    let (limb2, borrow) = subtract_borrow(a[2], b[2], borrow);
    let (limb3, borrow) = subtract_borrow(a[3], b[3], borrow);
    ([limb0, limb1, limb2, limb3], borrow)
}

/// `a + b + carry` as its low and its high limb.
#[inline(always)]
const fn add_carry(a: u64, b: u64, carry: u64) -> (u64, u64) {
    let sum = (a as u128).wrapping_add(b as u128);
    split(sum.wrapping_add(carry as u128))
}

/// `a - b - borrow` modulo 2^64, and 1 if it is negative.
#[inline(always)]
const fn subtract_borrow(a: u64, b: u64, borrow: u64) -> (u64, u64) {
    let difference = (a as u128).wrapping_sub(b as u128);
    let (low, high) = split(difference.wrapping_sub(borrow as u128));
    (low, high & 1)
}

/// `sum + a * b + carry` as its low and its high limb.
#[inline(always)]
const fn multiply_add(sum: u64, a: u64, b: u64, carry: u64) -> (u64, u64) {
    let product = (a as u128).wrapping_mul(b as u128);
    let product = product.wrapping_add(sum as u128);
    split(product.wrapping_add(carry as u128))
}

#[inline(always)]
const fn split(value: u128) -> (u64, u64) {
    (value as u64, (value >> 64) as u64)
}
