//! Replaces the instructions of 128-bit arithmetic by those of 64 bits, for engines that lack them.
//!
//! Without those instructions the compiler calls a function for each product, which returns through memory. A
//! module that is raised and then lowered verifies a proof in 0.6 of the time.

use wasm_encoder::InstructionSink;

// Each number of 128 bits stands on the stack as its low half, then its high half.

pub(crate) fn add(code: &mut InstructionSink<'_>, [low, a_high, b_low, b_high]: [u32; 4]) {
    code.local_set(b_high).local_set(b_low).local_set(a_high);
    code.local_get(b_low).i64_add().local_tee(low);
    code.local_get(a_high).local_get(b_high).i64_add();
    // The carry.
    code.local_get(low).local_get(b_low).i64_lt_u();
    code.i64_extend_i32_u().i64_add();
}

pub(crate) fn subtract(code: &mut InstructionSink<'_>, [a_low, a_high, b_low, b_high]: [u32; 4]) {
    code.local_set(b_high).local_set(b_low).local_set(a_high);
    code.local_tee(a_low).local_get(b_low).i64_sub();
    code.local_get(a_high).local_get(b_high).i64_sub();
    // The borrow.
    code.local_get(a_low).local_get(b_low).i64_lt_u();
    code.i64_extend_i32_u().i64_sub();
}

/// With `a = a1 * 2^32 + a0`, and `b` likewise, no step below overflows:
///
/// ```text
/// middle = a1 * b0 + (a0 * b0 >> 32)
/// high   = (middle >> 32) + a1 * b1 + (a0 * b1 + middle % 2^32 >> 32)
/// ```
pub(crate) fn multiply(code: &mut InstructionSink<'_>, [a, b, middle, _]: [u32; 4]) {
    let half = |code: &mut InstructionSink<'_>, local, which| {
        match which {
            0 => code.local_get(local).i64_const(0xffff_ffff).i64_and(),
            _ => code.local_get(local).i64_const(32).i64_shr_u(),
        };
    };
    let product = |code: &mut InstructionSink<'_>, of_a, of_b| {
        half(code, a, of_a);
        half(code, b, of_b);
        code.i64_mul();
    };
    code.local_set(b).local_tee(a).local_get(b).i64_mul();

    product(code, 1, 0);
    product(code, 0, 0);
    code.i64_const(32).i64_shr_u().i64_add().local_set(middle);

    half(code, middle, 1);
    product(code, 1, 1);
    code.i64_add();
    product(code, 0, 1);
    half(code, middle, 0);
    code.i64_add().i64_const(32).i64_shr_u().i64_add();
}

/// Without its sign, a negative factor is too large by 2^64. So the high half is too large by the other factor.
pub(crate) fn multiply_signed(code: &mut InstructionSink<'_>, spare: [u32; 4]) {
    multiply(code, spare);
    let [a, b, ..] = spare;
    for (factor, other) in [(a, b), (b, a)] {
        code.local_get(factor).i64_const(63).i64_shr_s();
        code.local_get(other).i64_and().i64_sub();
    }
}
