//! Values in a device's memory, and launches on them. This file is the safe face of a driver.

#![allow(unsafe_code, reason = "a driver works with addresses")]

use std::{marker::PhantomData, ptr, slice};

use aureole_gpu_kernels::{Buffer, Entry};

use crate::{Driver, Fault, Gpu, Launch, driver::WRITTEN_WORDS_MAX};

/// Values of a kernel's type. They are wiped when they are dropped, because most follow from a witness.
pub(crate) struct Allocation<T> {
    driver: &'static dyn Driver,
    address: usize,
    length: usize,
    values: PhantomData<fn() -> T>,
}

fn raised<T>(result: Result<T, Fault>) -> T {
    result.unwrap_or_else(|fault| fault.raise())
}

impl<T: Copy> Allocation<T> {
    pub(crate) fn all(&self) -> Buffer<'_, T> {
        // SAFETY: the allocation lives as long as the borrow, and the driver frees it after earlier launches.
        unsafe { Buffer::new(self.address, self.length) }
    }
}

impl<T> Drop for Allocation<T> {
    fn drop(&mut self) {
        let bytes = self.length * size_of::<T>();
        if bytes > 0 {
            // SAFETY: this is the whole allocation, and no buffer of it is left. A failed card cannot be wiped.
            unsafe {
                let _ = self.driver.clear(self.address, bytes);
                self.driver.free(self.address, bytes);
            }
        }
    }
}

impl Gpu {
    /// So many values, which a kernel must write before one reads them.
    pub(crate) fn allocate<T>(&self, length: usize) -> Allocation<T> {
        let address = match length.saturating_mul(size_of::<T>()) {
            0 => 0,
            bytes => raised(self.driver.allocate(bytes)),
        };
        Allocation {
            driver: self.driver,
            address,
            length,
            values: PhantomData,
        }
    }

    /// So many values whose bytes are zero.
    pub(crate) fn cleared<T>(&self, length: usize) -> Allocation<T> {
        let allocation = self.allocate(length);
        if length > 0 {
            // SAFETY: this is the whole allocation.
            raised(unsafe { (self.driver).clear(allocation.address, length * size_of::<T>()) });
        }
        allocation
    }

    /// Overwrites a buffer of at most a mebibyte with the words that `fill` writes.
    pub(crate) fn fill<T: Copy>(&self, buffer: Buffer<'_, T>, fill: &mut dyn FnMut(&mut [u64])) {
        const { assert!(size_of::<T>().is_multiple_of(8)) };
        let words = buffer.length() * size_of::<T>() / 8;
        if words > 0 {
            // SAFETY: a buffer lies within an allocation.
            raised(unsafe { self.driver.write(buffer.address(), words, fill) });
        }
    }

    /// Copies values without padding to the device.
    pub(crate) fn upload<T: Copy>(&self, values: &[T]) -> Allocation<T> {
        const { assert!(align_of::<T>() >= 8) };
        // SAFETY: the values are aligned, and all their bytes are set.
        self.upload_words(unsafe {
            slice::from_raw_parts(values.as_ptr().cast(), size_of_val(values) / 8)
        })
    }

    /// Copies the words of some values to the device.
    pub(crate) fn upload_words<T: Copy>(&self, words: &[u64]) -> Allocation<T> {
        let each = size_of::<T>() / 8;
        let (allocation, count) = (self.allocate(words.len() / each), WRITTEN_WORDS_MAX / each);
        for (first, part) in (0..).step_by(count).zip(words.chunks(count * each)) {
            let buffer = allocation.all().part(first, part.len() / each);
            self.fill(buffer, &mut |out| out.copy_from_slice(part));
        }
        allocation
    }

    /// Waits for the device, and reads the words of a buffer.
    pub(crate) fn download<T: Copy>(&self, buffer: Buffer<'_, T>, out: &mut [u64]) {
        assert_eq!(buffer.length() * size_of::<T>(), size_of_val(out));
        // SAFETY: any bytes are valid words.
        let bytes = unsafe { slice::from_raw_parts_mut(out.as_mut_ptr().cast(), size_of_val(out)) };
        self.read_bytes(buffer, bytes);
    }

    /// Waits for the device, and reads the last number of a buffer.
    pub(crate) fn last(&self, numbers: Buffer<'_, u32>) -> usize {
        let mut bytes = [0; 4];
        self.read_bytes(numbers.part(numbers.length() - 1, 1), &mut bytes);
        u32::from_le_bytes(bytes) as usize
    }

    fn read_bytes<T: Copy>(&self, buffer: Buffer<'_, T>, out: &mut [u8]) {
        if !out.is_empty() {
            // SAFETY: the callers read exactly the buffer.
            raised(unsafe { self.driver.read(buffer.address(), out) });
        }
    }

    pub(crate) fn launch<K: Entry>(&self, kernel: K) {
        let launch = Launch {
            name: K::NAME,
            threads: kernel.threads(),
            argument: ptr::slice_from_raw_parts(ptr::from_ref(&kernel).cast(), size_of::<K>()),
            // SAFETY: only the emulated device calls it. The prover borrows a column mutably while a kernel writes it.
            run: &|thread| unsafe { kernel.run(thread) },
        };
        if launch.threads > 0 {
            // SAFETY: the kernel's buffers are alive.
            raised(unsafe { self.driver.launch(&launch) });
        }
    }
}
