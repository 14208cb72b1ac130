//! A buffer for secrets.

use std::{
    fmt,
    mem::MaybeUninit,
    ops::{Deref, DerefMut},
    ptr,
};

/// A vector whose bytes are overwritten when it is dropped. Allocate it at its full size: growing leaves a copy
/// behind, and elements that were removed earlier are not overwritten.
#[derive(Clone, Default)]
pub struct Wiped<T: Copy + Default>(pub Vec<T>);

/// Sets every byte to zero, although nothing reads it again. Assigning a value would not do: `None` writes only a tag,
/// and leaves the bytes of the old value in place.
#[allow(
    unsafe_code,
    reason = "the safe way writes one byte at a time, and takes four times as long"
)]
pub(crate) fn overwrite<T>(places: &mut [MaybeUninit<T>]) {
    // The compiler cannot know which function a volatile read gives, so it cannot leave the call out.
    let write_bytes: unsafe fn(*mut u8, u8, usize) = ptr::write_bytes;
    // SAFETY: the pointer and the length are those of one slice, and a `MaybeUninit` may hold any bytes.
    unsafe { ptr::read_volatile(&write_bytes)(places.as_mut_ptr().cast(), 0, size_of_val(places)) };
}

impl<T: Copy + Default> Wiped<T> {
    /// Empties the vector, and returns the memory that its elements were in.
    pub(crate) fn vacate(&mut self) -> &mut [MaybeUninit<T>] {
        let length = self.0.len();
        self.0.clear();
        &mut self.0.spare_capacity_mut()[..length]
    }
}

impl<T: Copy + Default> Deref for Wiped<T> {
    type Target = Vec<T>;

    fn deref(&self) -> &Vec<T> {
        &self.0
    }
}

impl<T: Copy + Default> DerefMut for Wiped<T> {
    fn deref_mut(&mut self) -> &mut Vec<T> {
        &mut self.0
    }
}

impl<T: Copy + Default> Drop for Wiped<T> {
    fn drop(&mut self) {
        overwrite(self.vacate());
    }
}

impl<T: Copy + Default> fmt::Debug for Wiped<T> {
    /// Shows no value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Wiped({} values)", self.0.len())
    }
}
