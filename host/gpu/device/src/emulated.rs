//! A GPU's stand-in: the processor runs the kernels' own source, one thread after another. It is slow, and for tests.

#![allow(unsafe_code, reason = "a driver works with addresses")]

use std::{
    alloc::{Layout, alloc, dealloc},
    ptr::with_exposed_provenance_mut as at,
    slice,
};

use crate::{Driver, Fault, Launch};

/// What new memory is filled with, so that a kernel which reads it too early goes wrong.
const UNWRITTEN: u8 = 0xA5;

/// The memory that it claims to have, of which tables take a part.
const FREE_BYTES: u64 = 1 << 30;

/// The emulated device.
#[derive(Clone, Copy, Debug)]
pub struct Emulated;

fn layout(bytes: usize) -> Option<Layout> {
    Layout::from_size_align(bytes, 16).ok()
}

// SAFETY: the addresses are those of the process's allocator, and every call ends before it returns.
unsafe impl Driver for Emulated {
    fn name(&self) -> &str {
        "emulated GPU"
    }

    fn free_bytes(&self) -> Result<u64, Fault> {
        Ok(FREE_BYTES)
    }

    fn allocate(&self, bytes: usize) -> Result<usize, Fault> {
        // SAFETY: the size is not zero.
        let start = unsafe { alloc(layout(bytes.max(1)).ok_or(Fault::Full)?) };
        if start.is_null() {
            return Err(Fault::Full);
        }
        // SAFETY: the allocation has so many bytes.
        unsafe { start.write_bytes(UNWRITTEN, bytes) };
        Ok(start.expose_provenance())
    }

    unsafe fn free(&self, address: usize, bytes: usize) {
        if let Some(layout) = layout(bytes.max(1)) {
            // SAFETY: `allocate` made it with this layout.
            unsafe { dealloc(at(address), layout) };
        }
    }

    unsafe fn clear(&self, address: usize, bytes: usize) -> Result<(), Fault> {
        // SAFETY: the caller names bytes of an allocation.
        unsafe { at::<u8>(address).write_bytes(0, bytes) };
        Ok(())
    }

    unsafe fn write(
        &self,
        address: usize,
        words: usize,
        fill: &mut dyn FnMut(&mut [u64]),
    ) -> Result<(), Fault> {
        // SAFETY: as in `clear`.
        fill(unsafe { slice::from_raw_parts_mut(at(address), words) });
        Ok(())
    }

    unsafe fn read(&self, address: usize, out: &mut [u8]) -> Result<(), Fault> {
        // SAFETY: as in `clear`.
        unsafe { out.as_mut_ptr().copy_from(at(address), out.len()) };
        Ok(())
    }

    /// The last thread runs first, so that a kernel which needs the usual order goes wrong.
    unsafe fn launch(&self, launch: &Launch<'_>) -> Result<(), Fault> {
        (0..launch.threads).rev().for_each(launch.run);
        Ok(())
    }
}
