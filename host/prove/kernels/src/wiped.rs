//! A buffer for secrets.

use std::{
    fmt,
    ops::{Deref, DerefMut},
};

/// A vector that is overwritten when it is dropped. Allocate it at its full size: growing leaves a copy behind.
#[derive(Clone, Default)]
pub struct Wiped<T: Copy + Default>(pub Vec<T>);

/// Overwrites the values, although nothing reads them again.
pub(crate) fn overwrite<T: Copy + Default>(values: &mut [T]) {
    values.fill(T::default());
    zeroize::optimization_barrier(&*values);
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
        overwrite(&mut self.0);
    }
}

impl<T: Copy + Default> fmt::Debug for Wiped<T> {
    /// Shows no value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Wiped({} values)", self.0.len())
    }
}
