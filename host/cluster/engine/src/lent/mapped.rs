//! Maps shared memory for reading.
//!
//! A Rust reference requires that the memory does not change, and only the kernel can guarantee
//! that for memory shared with another process. Linux can *seal* a file in memory permanently, for
//! every process that has it open. It refuses to seal a file against writing while any process has
//! its pages mapped as writable.
#![expect(
    unsafe_code,
    reason = "there is no safe way to look at another process's pages"
)]

use std::fs::File;
use std::{ptr, slice};

use rustix::fs::{SealFlags, SeekFrom, fcntl_add_seals, fcntl_get_seals, seek};
use rustix::mm::{MapFlags, ProtFlags, mmap, munmap};

/// The first bytes of a file that can no longer change.
pub(crate) struct Mapped {
    /// Valid only while this struct lives, so it is never handed out as `'static`.
    bytes: &'static [u8],
}

impl Mapped {
    /// Seals a file, which must be open for writing too, and maps its first `length` bytes. `None`
    /// if the file cannot be sealed, or those bytes were not all written.
    pub(super) fn new(file: &File, length: usize) -> Option<Self> {
        let seals = SealFlags::WRITE | SealFlags::SHRINK | SealFlags::GROW;
        // Another process may have sealed it already.
        let _ = fcntl_add_seals(file, seals);
        let is_sealed = fcntl_get_seals(file).is_ok_and(|found| found.contains(seals));
        // Reading a page that was never written allocates one. If there is no memory, or the file
        // was truncated, the kernel kills the process.
        let is_there = || seek(file, SeekFrom::Hole(0)).is_ok_and(|hole| hole >= length as u64);
        if length == 0 || !is_sealed || !is_there() {
            return None;
        }
        // All pages will be read, so map them at once instead of faulting on each.
        let flags = MapFlags::PRIVATE | MapFlags::POPULATE;
        // SAFETY: the kernel chooses the address, so no existing mapping is replaced.
        let start = unsafe { mmap(ptr::null_mut(), length, ProtFlags::READ, flags, file, 0) };
        let start = start.ok()?.cast::<u8>().cast_const();
        // SAFETY: the kernel mapped `length` bytes there, their pages exist, and the seals keep
        // them from changing. They are unmapped on drop, and no borrow outlives `self`.
        let bytes = unsafe { slice::from_raw_parts(start, length) };
        Some(Self { bytes })
    }

    pub(super) fn bytes(&self) -> &[u8] {
        self.bytes
    }
}

impl Drop for Mapped {
    fn drop(&mut self) {
        let bytes = std::mem::take(&mut self.bytes);
        let (start, length) = (bytes.as_ptr().cast_mut().cast(), bytes.len());
        // SAFETY: these are the pages that `new` mapped, and no reference to them is left.
        let unmapped = unsafe { munmap(start, length) };
        if let Err(error) = unmapped {
            tracing::warn!(%error, "the memory of a witness could not be released");
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::super::{ReceivedBytes, SharedMemory, SharedMemorySlices};
    use super::*;

    #[test]
    fn memory_with_a_writable_mapping_is_copied() {
        let memory = SharedMemory::new().unwrap();
        memory.place().write(0, &[b"honest"]).unwrap();
        let file = memory
            .place()
            .open(File::options().read(true).write(true))
            .unwrap();
        let (access, flags) = (ProtFlags::READ | ProtFlags::WRITE, MapFlags::SHARED);
        // SAFETY: as in `Mapped::new`.
        let kept = unsafe { mmap(ptr::null_mut(), 6, access, flags, &file, 0) }.unwrap();
        let loan = SharedMemorySlices {
            place: memory.place(),
            pieces: vec![6],
        };
        let (values, _) = loan.read().unwrap();
        assert!(matches!(values, ReceivedBytes::Own(_)));
        // SAFETY: the memory is mapped, and no reference points to it.
        unsafe { kept.cast::<[u8; 6]>().write(*b"forged") };
        assert_eq!(values.as_ref(), b"honest");

        // SAFETY: it was mapped above.
        unsafe { munmap(kept, 6) }.unwrap();
        let (values, _) = loan.read().unwrap();
        assert!(matches!(values, ReceivedBytes::Mapped(_)));
        assert_eq!(values.as_ref(), b"forged");
        // SAFETY: as in `Mapped::new`.
        let again = unsafe { mmap(ptr::null_mut(), 6, access, flags, &file, 0) };
        assert!(again.is_err());
    }
}
