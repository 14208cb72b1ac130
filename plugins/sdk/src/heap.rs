//! A plugin's allocator: lists of freed small blocks in front of the standard library's allocator.
//!
//! Circuits allocate and free a few small vectors and big integers for each gate. A large memory also grows in long
//! steps, so that the host can prepare its pages before the plugin needs them.
#![expect(unsafe_code, reason = "an allocator hands out raw memory")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::ptr::{copy_nonoverlapping, null_mut};

/// The sizes of small blocks are multiples of this. It is the standard allocator's own alignment, so rounding up
/// wastes nothing, and it has room for a pointer.
const GRAIN: usize = 8;

/// The largest small block: a dozen cells of halo2-base.
const SMALL_MAX: usize = 1024;

/// Freed blocks that are kept of each size, which is at most 4 MiB in all. Others can merge with their neighbours.
const KEPT_MAX: usize = 64;

/// The allocator that [`export!`](crate::export) installs, unless the plugin has one of its own.
#[derive(Debug)]
pub struct Heap([FreeList; SMALL_MAX / GRAIN + 1]);

/// Each block begins with a pointer to the next.
#[derive(Debug)]
struct FreeList {
    first: Cell<*mut u8>,
    length: Cell<usize>,
}

// SAFETY: WebAssembly without atomics has one thread.
#[cfg(all(target_arch = "wasm32", not(target_feature = "atomics")))]
unsafe impl Sync for Heap {}

impl Heap {
    /// An allocator with empty lists.
    #[must_use]
    pub const fn empty() -> Self {
        Self(
            [const {
                FreeList {
                    first: Cell::new(null_mut()),
                    length: Cell::new(0),
                }
            }; SMALL_MAX / GRAIN + 1],
        )
    }
}

/// The index of the list for a small block.
#[inline]
fn size_class(layout: Layout) -> Option<usize> {
    (layout.size() <= SMALL_MAX && layout.align() <= GRAIN).then(|| layout.size().div_ceil(GRAIN))
}

/// The layout under which the standard allocator knows a block.
#[inline]
fn rounded(layout: Layout) -> Layout {
    let small = size_class(layout).and_then(|it| Layout::from_size_align(it * GRAIN, GRAIN).ok());
    small.unwrap_or(layout)
}

/// Allocates. If that makes a large memory grow, the memory goes on to the next multiple of 8 MiB or of 4 MiB. A step is
/// at most a tenth of the memory.
#[cfg(target_arch = "wasm32")]
fn in_long_steps(allocate: impl FnOnce() -> *mut u8) -> *mut u8 {
    use std::arch::wasm32::memory_size;
    const PAGE_BYTES: usize = 1 << 16;
    const STEP_PAGES: [usize; 2] = [128, 64];

    let (before, block, pages) = (memory_size(0), allocate(), memory_size(0));
    if pages == before {
        return block;
    }
    let step = STEP_PAGES.into_iter().find(|step| 10 * step <= pages);
    let missing = step.map_or(0, |step| pages.next_multiple_of(step) - pages);
    if missing > 0 {
        // Half a page is left for the standard allocator's own records. A failure only costs time.
        if let Ok(spare) = Layout::array::<u8>(missing * PAGE_BYTES - PAGE_BYTES / 2) {
            // SAFETY: the size is not zero, and the block is freed as it was allocated.
            unsafe {
                let start = std::hint::black_box(System.alloc(spare));
                if !start.is_null() {
                    System.dealloc(start, spare);
                }
            }
        }
    }
    block
}

#[cfg(not(target_arch = "wasm32"))]
fn in_long_steps(allocate: impl FnOnce() -> *mut u8) -> *mut u8 {
    allocate()
}

// SAFETY: each block comes from `System` with its rounded layout, and goes back with it. All blocks of a list have the
// same rounded layout, which has the size and the alignment for a pointer.
unsafe impl GlobalAlloc for Heap {
    // Inlined into each caller, these would make a plugin much larger.
    #[inline(never)]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        match size_class(layout).map(|class| &self.0[class]) {
            Some(FreeList { first, length }) if length.get() > 0 => {
                length.set(length.get() - 1);
                first.replace(unsafe { first.get().cast::<*mut u8>().read() })
            }
            _ => in_long_steps(|| unsafe { System.alloc(rounded(layout)) }),
        }
    }

    #[inline(never)]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        match size_class(layout).map(|class| &self.0[class]) {
            Some(FreeList { first, length }) if length.get() < KEPT_MAX => {
                length.set(length.get() + 1);
                unsafe { block.cast::<*mut u8>().write(first.replace(block)) };
            }
            _ => unsafe { System.dealloc(block, rounded(layout)) },
        }
    }

    #[inline(never)]
    unsafe fn realloc(&self, block: *mut u8, old: Layout, size: usize) -> *mut u8 {
        // SAFETY: the caller promises a valid size, and a block with the old layout.
        unsafe {
            let new = Layout::from_size_align_unchecked(size, old.align());
            match (size_class(old), size_class(new)) {
                (None, None) => System.realloc(block, old, size),
                (from, to) if from == to => block,
                _ => {
                    let moved = self.alloc(new);
                    if !moved.is_null() {
                        copy_nonoverlapping(block, moved, size.min(old.size()));
                        self.dealloc(block, old);
                    }
                    moved
                }
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test fails by panicking")]
mod tests {
    use super::*;

    #[test]
    fn blocks_of_any_size_are_aligned_and_keep_their_bytes_while_others_come_and_go() {
        let (heap, mut state) = (Heap::empty(), 7_u64);
        let mut below = |limit: usize| {
            state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1);
            (state >> 33) as usize % limit
        };
        let mut live = [None::<(*mut u8, Layout)>; 256];
        for _ in 0..50_000 {
            let (slot, largest) = (below(live.len()), [24, 2 * SMALL_MAX][below(2)]);
            let size = 1 + below(largest);
            let sized = |align| Layout::from_size_align(size, align).unwrap();
            // SAFETY: `live` has each block with its layout, and all its bytes were written.
            unsafe {
                let (block, layout, kept) = match live[slot].take() {
                    None => {
                        let layout = sized(1 << below(6));
                        (heap.alloc(layout), layout, 0)
                    }
                    Some((block, old)) if below(2) == 0 => {
                        heap.dealloc(block, old);
                        continue;
                    }
                    Some((block, old)) => (
                        heap.realloc(block, old, size),
                        sized(old.align()),
                        size.min(old.size()),
                    ),
                };
                assert_eq!(block.addr() % layout.align(), 0);
                assert_eq!(
                    std::slice::from_raw_parts(block, kept),
                    vec![slot as u8; kept]
                );
                block.write_bytes(slot as u8, size);
                live[slot] = Some((block, layout));
            }
        }
    }
}
