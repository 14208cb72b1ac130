//! A `memcmp` that compares eight bytes at a time.
//!
//! halo2curves compares field elements with `memcmp`, and halo2-base does so several times for each cell. Rust's own
//! for WebAssembly compares single bytes, which took over a quarter of a large witness's time.
#![cfg(any(target_arch = "wasm32", test))]

/// The difference of the first bytes that differ, or 0.
#[inline]
fn compare(left: &[u8], right: &[u8]) -> i32 {
    let words = left.as_chunks().0.iter().zip(right.as_chunks().0);
    let is_same = |(left, right): &(&[u8; 8], &[u8; 8])| {
        u64::from_ne_bytes(**left) == u64::from_ne_bytes(**right)
    };
    let same = 8 * words.take_while(is_same).count();
    let mut rest = left[same..].iter().zip(&right[same..]);
    let different = rest.find(|(left, right)| left != right);
    different.map_or(0, |(left, right)| i32::from(*left) - i32::from(*right))
}

/// Takes the place of Rust's own, which is a weak symbol.
///
/// # Safety
/// Both pointers must be valid for reading `length` bytes.
#[cfg(target_arch = "wasm32")]
#[expect(
    unsafe_code,
    reason = "the compiler calls it by this name, with pointers"
)]
#[unsafe(no_mangle)]
unsafe extern "C" fn memcmp(
    left: *const std::ffi::c_void,
    right: *const std::ffi::c_void,
    length: usize,
) -> i32 {
    use std::slice::from_raw_parts;

    if length == 0 {
        return 0;
    }
    // SAFETY: the caller promises it, and a pointer to at least one byte is not null.
    unsafe {
        compare(
            from_raw_parts(left.cast(), length),
            from_raw_parts(right.cast(), length),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::compare;

    #[test]
    fn the_first_byte_that_differs_decides_at_any_length() {
        for length in 0..40 {
            let middle = vec![0x80; length];
            assert_eq!(compare(&middle, &middle), 0);
            for place in 0..length {
                let mut less = middle.clone();
                less[place..].fill(0xff);
                less[place] = 0x7f;
                assert!(compare(&less, &middle) < 0 && compare(&middle, &less) > 0);
            }
        }
    }
}
