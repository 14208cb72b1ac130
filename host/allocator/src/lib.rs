//! The program's allocator: mimalloc, and the system's allocator for blocks of a middle size.
//!
//! A coordinator allocates and frees many thousand small records a second, in different threads. With the allocator of
//! glibc that is 8% of its time, so mimalloc serves small blocks.
//!
//! mimalloc keeps the free blocks of each size for that size, while the system's allocator joins them. A proof passes
//! through columns and lists of many sizes, and with mimalloc alone a small circuit's prover needs 40% more memory.

use std::alloc::{GlobalAlloc, Layout, System};
use std::ops::RangeInclusive;

use mimalloc::MiMalloc;

/// The sizes that the system allocates, in bytes. They begin where mimalloc's small pages end, and include a column of
/// 2^16 rows. Larger blocks stay with mimalloc, because glibc would often map their pages anew.
const MIDDLE_SIZES: RangeInclusive<usize> = (10 << 10)..=(4 << 20);

/// Chooses between the two allocators by a block's size.
#[derive(Clone, Copy, Debug)]
pub struct Allocator;

/// Makes all threads share so many of glibc's heaps. A process calls this before it starts any thread.
///
/// glibc has up to eight heaps for each core. Each takes 64 MiB of addresses, and keeps up to 8 MiB that were freed.
#[cfg_attr(
    all(target_os = "linux", target_env = "gnu"),
    expect(unsafe_code, reason = "glibc has no safe interface for this")
)]
#[cfg_attr(
    not(all(target_os = "linux", target_env = "gnu")),
    expect(unused_variables, reason = "only glibc has these heaps")
)]
pub fn share_heaps(heaps: u8) {
    // SAFETY: this only stores a number. A failure leaves the default, which works too.
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    unsafe {
        libc::mallopt(libc::M_ARENA_MAX, heaps.into());
    }
}

/// Calls the same method of the allocator that serves blocks of this size.
macro_rules! forward {
    ($size:expr, $method:ident $arguments:tt) => {
        match MIDDLE_SIZES.contains(&$size) {
            true => System.$method $arguments,
            false => MiMalloc.$method $arguments,
        }
    };
}

// SAFETY: a block is freed and resized with the size that it has, so by the allocator that made it.
#[expect(unsafe_code, reason = "an allocator has no safe interface")]
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are those that both allocators need.
        unsafe { forward!(layout.size(), alloc(layout)) }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as in `alloc`.
        unsafe { forward!(layout.size(), alloc_zeroed(layout)) }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: as in `alloc`.
        unsafe { forward!(layout.size(), dealloc(block, layout)) }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if MIDDLE_SIZES.contains(&layout.size()) == MIDDLE_SIZES.contains(&size) {
            // SAFETY: as in `alloc`.
            return unsafe { forward!(size, realloc(block, layout, size)) };
        }
        // SAFETY: the caller promises that the new size makes a valid layout. Both blocks have the copied bytes.
        unsafe {
            let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
            if !moved.is_null() {
                moved.copy_from_nonoverlapping(block, size.min(layout.size()));
                self.dealloc(block, layout);
            }
            moved
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[global_allocator]
    static ALLOCATOR: Allocator = Allocator;

    #[derive(Clone, Copy, PartialEq)]
    #[repr(align(64))]
    struct Line(usize);

    #[test]
    fn a_block_keeps_its_bytes_and_alignment_when_it_grows_and_shrinks_across_both_limits() {
        let (least, most) = (MIDDLE_SIZES.start() / 64, MIDDLE_SIZES.end() / 64);
        let lengths = [1, least - 1, least, most, most + 1, 2 * most];
        for (from, to) in lengths
            .into_iter()
            .flat_map(|it| lengths.map(|to| (it, to)))
        {
            let mut lines = Vec::from_iter((0..from).map(Line));
            lines.truncate(to);
            lines.shrink_to_fit();
            lines.reserve_exact(to - lines.len());
            assert_eq!(lines.capacity(), to);
            assert!(lines.as_ptr().is_aligned());
            assert!(lines.into_iter().eq((0..from.min(to)).map(Line)));
        }
    }
}
