//! Shared memory in which a sandbox passes a large witness to a prover, without copying it through
//! the node.
//!
//! ```text
//!             file without a name, in memory, of a fixed size
//! sandbox ──── write ────▸ ▒▒▒▒▒▒▒▒ ◂──── seal, map ──── prover
//!                              ▴
//!                 node: owns it, tells both where it is, never looks
//! ```
//!
//! The node creates the file and seals its size before any child process writes. So a malicious
//! sandbox can fill its file, but no more. Child processes open it through the node's entry in
//! `/proc`, which only the node's own user can read.
//!
//! The values are copied once, from the plugin's own memory, and read in place. Before reading
//! them, the prover lets the kernel seal the file against writing, so that they cannot change
//! during a check. If a sandbox prevents that, by keeping the pages mapped or forbidding further
//! seals, the prover copies the witness first.
//!
//! The shared memory is not overwritten after use. When all processes have closed and unmapped the
//! file, the kernel takes its pages back and clears them before reuse. They are never written to
//! disk, except for swap. A sandbox that keeps the file open keeps the witness, which it has
//! computed itself anyway.
//!
//! Where the system has no such files, or a child cannot open one, witnesses go through the pipes.

#[cfg(target_os = "linux")]
mod mapped;

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use parking_lot::Mutex;
use rustix::fs::{FallocateFlags, OFlags, fallocate};
use serde::{Deserialize, Serialize};
use zeroize::Zeroize;

use crate::frame::Blobs;
use crate::limits::MESSAGE_BYTES_MAX;

/// Values of at least this many bytes are written to shared memory. Opening the file takes as long
/// as sending about 50 KiB through two pipes, and it is opened three times.
pub(crate) const LENT_BYTES_MIN: usize = 256 << 10;

/// Bytes whose pages are allocated at a time: a huge page, in less than a millisecond. This is also
/// the longest delay when the allocation is stopped.
const RESERVED_AT_ONCE: u64 = 2 << 20;

/// The file of shared memory, for a child process that opens it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SharedFile {
    path: PathBuf,
    /// The file's device and inode numbers. A late child may find another file at the path: its
    /// task was cancelled, and the node has opened another file since.
    device: u64,
    inode: u64,
}

/// Consecutive pieces in shared memory, given by their lengths in bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SharedMemorySlices {
    pub(crate) place: SharedFile,
    pub(crate) pieces: Vec<u64>,
}

/// The owner's handle to shared memory.
#[derive(Debug)]
pub(crate) struct SharedMemory {
    /// `None` after the memory was cleared.
    file: Mutex<Option<File>>,
    place: SharedFile,
}

/// Allocates pages in advance for the following writes, on a separate thread, until it is dropped.
/// So an early end of the call also stops the allocation.
#[derive(Debug)]
pub(crate) struct Preallocation {
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// Private bytes received from another process.
pub(crate) enum ReceivedBytes {
    /// A copy in this process, overwritten on drop.
    Own(Vec<u8>),
    /// A mapping of the shared memory, which can no longer change.
    #[cfg(target_os = "linux")]
    Mapped(mapped::Mapped),
}

// === impl SharedMemory ===

impl SharedMemory {
    /// Creates shared memory for one message. Pages are allocated only when they are written.
    #[cfg(target_os = "linux")]
    pub(crate) fn new() -> io::Result<Self> {
        use std::os::fd::AsRawFd as _;

        use rustix::fs::{MemfdFlags, SealFlags, fcntl_add_seals, ftruncate, memfd_create};

        let flags = MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING;
        // Kernels before 6.3 do not know that flag, and some later ones are set to demand it.
        let file = memfd_create("aureole witness", flags | MemfdFlags::NOEXEC_SEAL)
            .or_else(|_| memfd_create("aureole witness", flags))?;
        ftruncate(&file, MESSAGE_BYTES_MAX)?;
        fcntl_add_seals(&file, SealFlags::GROW | SealFlags::SHRINK)?;
        let path = format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd()).into();
        let file = File::from(file);
        let metadata = file.metadata()?;
        let place = SharedFile {
            path,
            device: metadata.dev(),
            inode: metadata.ino(),
        };
        let file = Mutex::new(Some(file));
        Ok(Self { file, place })
    }

    #[cfg(not(target_os = "linux"))]
    pub(crate) fn new() -> io::Result<Self> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// The file's location, for a child process. `self` must live until the child has opened it.
    pub(crate) fn place(&self) -> SharedFile {
        self.place.clone()
    }

    /// Releases the pages, even if another process has the file open. If the file is sealed, they
    /// are released when the prover has finished reading. The file cannot be opened any more.
    pub(crate) fn clear(&self) {
        let mut file = self.file.lock();
        let Some(file) = file.take() else {
            return;
        };
        #[cfg(target_os = "linux")]
        {
            let hole = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
            // This fails for a sealed file, because it would change the contents.
            let _ = fallocate(&file, hole, 0, MESSAGE_BYTES_MAX);
        }
        drop(file);
    }
}

// === impl SharedFile ===

impl SharedFile {
    /// Writes pieces one after the other, starting at the offset `from`.
    pub(crate) fn write(&self, mut from: u64, pieces: &[&[u8]]) -> io::Result<()> {
        let file = self.open(File::options().write(true))?;
        for piece in pieces {
            file.write_all_at(piece, from)?;
            from = from.saturating_add(piece.len() as u64);
        }
        Ok(())
    }

    /// Allocates pages for the first `bytes` bytes, until `is_over` is set.
    fn reserve(&self, bytes: u64, is_over: &AtomicBool) -> io::Result<()> {
        let file = self.open(File::options().write(true))?;
        let mut from = 0;
        while from < bytes && !is_over.load(Ordering::Relaxed) {
            let next = RESERVED_AT_ONCE.min(bytes - from);
            fallocate(&file, FallocateFlags::empty(), from, next)?;
            from += next;
        }
        Ok(())
    }

    fn open(&self, how: &mut OpenOptions) -> io::Result<File> {
        // Opening must not block, whatever kind of file it is.
        let at_once = OFlags::NONBLOCK.bits().cast_signed();
        let file = how.custom_flags(at_once).open(&self.path)?;
        let metadata = file.metadata()?;
        if (metadata.dev(), metadata.ino()) != (self.device, self.inode) {
            return Err(io::ErrorKind::NotFound.into());
        }
        Ok(file)
    }
}

// === impl Preallocation ===

impl Preallocation {
    /// Starts to allocate pages for the first `bytes` bytes of the file.
    pub(crate) fn new(place: SharedFile, bytes: u64) -> Self {
        let is_over = Arc::<AtomicBool>::default();
        let told = Arc::clone(&is_over);
        let thread = thread::Builder::new()
            .name("pages".to_owned())
            .spawn(move || {
                // A failure only costs time.
                let _ = place.reserve(bytes, &told);
            });
        Self {
            is_over,
            thread: thread.ok(),
        }
    }
}

impl Drop for Preallocation {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // The thread returns no result.
            let _ = thread.join();
        }
    }
}

// === impl SharedMemorySlices ===

impl SharedMemorySlices {
    /// Total bytes of all pieces. The sum saturates, because the lengths come from a sandbox.
    pub(crate) fn bytes(&self) -> u64 {
        let pieces = self.pieces.iter().copied();
        pieces.fold(0, u64::saturating_add)
    }

    /// Returns the first piece, mapped in place if the file can be sealed, and copies of the
    /// others.
    pub(crate) fn read(&self) -> io::Result<(ReceivedBytes, Blobs)> {
        if self.bytes() > MESSAGE_BYTES_MAX {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        let Some((first, others)) = self.pieces.split_first() else {
            return Err(io::ErrorKind::InvalidInput.into());
        };
        // Sealing requires write access; nothing is written.
        let file = self.place.open(File::options().read(true).write(true))?;
        let values = ReceivedBytes::new(&file, *first)?;
        let (mut from, mut copies) = (*first, Blobs::new());
        for length in others {
            copies.push(copy(&file, from, *length)?);
            from = from.saturating_add(*length);
        }
        Ok((values, copies))
    }
}

/// Reads a part of a file into memory of this process.
fn copy(mut file: &File, from: u64, length: u64) -> io::Result<Vec<u8>> {
    file.seek(SeekFrom::Start(from))?;
    let mut piece = Vec::with_capacity(usize::try_from(length).unwrap_or_default());
    let read = file.take(length).read_to_end(&mut piece);
    let whole = read.and_then(|read| match read as u64 == length {
        true => Ok(()),
        false => Err(io::ErrorKind::UnexpectedEof.into()),
    });
    if let Err(error) = whole {
        piece.as_mut_slice().zeroize();
        return Err(error);
    }
    Ok(piece)
}

// === impl ReceivedBytes ===

impl ReceivedBytes {
    /// The first bytes of a file.
    fn new(file: &File, length: u64) -> io::Result<Self> {
        #[cfg(target_os = "linux")]
        {
            let length = usize::try_from(length).ok();
            let mapped = length.and_then(|length| mapped::Mapped::new(file, length));
            if let Some(mapped) = mapped {
                return Ok(Self::Mapped(mapped));
            }
        }
        copy(file, 0, length).map(Self::Own)
    }
}

impl AsRef<[u8]> for ReceivedBytes {
    fn as_ref(&self) -> &[u8] {
        match self {
            Self::Own(bytes) => bytes,
            #[cfg(target_os = "linux")]
            Self::Mapped(mapped) => mapped.bytes(),
        }
    }
}

impl Default for ReceivedBytes {
    fn default() -> Self {
        Self::Own(Vec::new())
    }
}

impl From<Vec<u8>> for ReceivedBytes {
    fn from(bytes: Vec<u8>) -> Self {
        Self::Own(bytes)
    }
}

impl Drop for ReceivedBytes {
    fn drop(&mut self) {
        match self {
            // Wipe as slices: a `Vec` is overwritten byte by byte, which takes four times as long.
            Self::Own(bytes) => {
                bytes.as_mut_slice().zeroize();
                bytes.spare_capacity_mut().zeroize();
            }
            // Shared memory is not overwritten: see the module's documentation.
            #[cfg(target_os = "linux")]
            Self::Mapped(_) => {}
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use rustix::fs::{SealFlags, fcntl_add_seals};

    use super::*;

    /// Writes pieces to shared memory, as a sandbox does for a prover.
    fn lent(memory: &SharedMemory, pieces: &[&[u8]]) -> SharedMemorySlices {
        memory.place().write(0, pieces).unwrap();
        loan(memory, pieces.iter().map(|piece| piece.len() as u64))
    }

    fn loan(memory: &SharedMemory, pieces: impl IntoIterator<Item = u64>) -> SharedMemorySlices {
        SharedMemorySlices {
            place: memory.place(),
            pieces: pieces.into_iter().collect(),
        }
    }

    #[test]
    fn shared_memory_returns_the_slices_that_were_written() {
        let memory = SharedMemory::new().unwrap();
        let loan = lent(&memory, &[b"values", b"", b"rest"]);
        // Read twice: a witness that fails its check is read again for the diagnosis.
        for _ in 0..2 {
            let (values, others) = loan.read().unwrap();
            assert!(matches!(values, ReceivedBytes::Mapped(_)));
            assert_eq!(values.as_ref(), b"values");
            assert_eq!(others, [Vec::new(), b"rest".to_vec()]);
        }
    }

    #[test]
    fn no_more_pages_are_taken_for_a_call_that_has_ended() {
        let memory = SharedMemory::new().unwrap();
        let kept = memory.place().open(File::options().read(true)).unwrap();
        let pages = || kept.metadata().unwrap().blocks();
        let preallocation = Preallocation::new(memory.place(), MESSAGE_BYTES_MAX);
        let thread = preallocation.thread.as_ref().unwrap();
        while pages() == 0 && !thread.is_finished() {
            thread::yield_now();
        }
        assert!(pages() > 0);
        drop(preallocation);
        memory.clear();
        assert_eq!(pages(), 0);
    }

    #[test]
    fn pages_that_were_reserved_count_once_they_are_written() {
        let is_over = AtomicBool::new(false);
        let memory = SharedMemory::new().unwrap();
        memory.place().reserve(1 << 20, &is_over).unwrap();
        let (unwritten, _) = loan(&memory, [6]).read().unwrap();
        assert!(matches!(unwritten, ReceivedBytes::Own(_)));
        assert_eq!(unwritten.as_ref(), [0; 6]);

        let memory = SharedMemory::new().unwrap();
        memory.place().reserve(1 << 20, &is_over).unwrap();
        let (values, _) = lent(&memory, &[b"values"]).read().unwrap();
        assert!(matches!(values, ReceivedBytes::Mapped(_)));
        assert_eq!(values.as_ref(), b"values");
    }

    #[test]
    fn reading_shared_memory_seals_it_against_writes() {
        let memory = SharedMemory::new().unwrap();
        let early = memory.place().open(File::options().write(true)).unwrap();
        let loan = lent(&memory, &[b"honest"]);
        let (values, _) = loan.read().unwrap();
        assert!(early.write_all_at(b"forged", 0).is_err());
        assert!(memory.place().write(0, &[b"forged"]).is_err());
        assert_eq!(values.as_ref(), b"honest");
    }

    #[test]
    fn memory_that_cannot_be_sealed_is_copied() {
        let memory = SharedMemory::new().unwrap();
        let file = memory.place().open(File::options().write(true)).unwrap();
        fcntl_add_seals(&file, SealFlags::SEAL).unwrap();
        let (values, _) = lent(&memory, &[b"honest"]).read().unwrap();
        file.write_all_at(b"forged", 0).unwrap();
        assert!(matches!(values, ReceivedBytes::Own(_)));
        assert_eq!(values.as_ref(), b"honest");
    }

    #[test]
    fn unwritten_pages_are_copied_as_zeros() {
        let memory = SharedMemory::new().unwrap();
        // Skip a huge page: some systems allocate that much when one byte is written.
        memory.place().write(2 << 20, &[b"behind"]).unwrap();
        let (values, _) = loan(&memory, [(2 << 20) + 6]).read().unwrap();
        assert!(matches!(values, ReceivedBytes::Own(_)));
        let expected = [vec![0; 2 << 20], b"behind".to_vec()].concat();
        assert!(values.as_ref() == expected);
    }

    #[test]
    fn shared_memory_cannot_be_resized() {
        let memory = SharedMemory::new().unwrap();
        let file = memory.place().open(File::options().write(true)).unwrap();
        assert!(file.write_at(b"more", MESSAGE_BYTES_MAX).is_err());
        assert!(file.set_len(MESSAGE_BYTES_MAX + 1).is_err());
        assert!(file.set_len(0).is_err());
    }

    #[test]
    fn cleared_memory_is_zeroed_and_cannot_be_opened() {
        let memory = SharedMemory::new().unwrap();
        let kept = memory.place().open(File::options().read(true)).unwrap();
        let loan = lent(&memory, &[b"secret"]);
        memory.clear();
        assert_eq!(copy(&kept, 0, 6).unwrap(), [0; 6]);
        assert!(loan.read().is_err());
    }

    #[test]
    fn a_reader_keeps_its_values_when_the_memory_is_cleared() {
        let memory = SharedMemory::new().unwrap();
        let (values, _) = lent(&memory, &[b"values"]).read().unwrap();
        memory.clear();
        assert_eq!(values.as_ref(), b"values");
    }

    #[test]
    fn pieces_beyond_what_was_lent_are_refused_before_anything_is_allocated() {
        let memory = SharedMemory::new().unwrap();
        for pieces in [
            vec![],
            vec![MESSAGE_BYTES_MAX + 1],
            vec![u64::MAX, u64::MAX],
        ] {
            assert!(loan(&memory, pieces).read().is_err());
        }
    }

    #[test]
    fn a_file_that_is_shorter_than_said_is_refused() {
        let file = tempfile::NamedTempFile::new().unwrap();
        file.as_file().write_all_at(b"short", 0).unwrap();
        let metadata = file.as_file().metadata().unwrap();
        let loan = |length| SharedMemorySlices {
            place: SharedFile {
                path: file.path().to_owned(),
                device: metadata.dev(),
                inode: metadata.ino(),
            },
            pieces: vec![length],
        };
        assert_eq!(loan(5).read().unwrap().0.as_ref(), b"short");
        assert!(loan(6).read().is_err());
    }

    #[test]
    fn a_stale_handle_cannot_write_to_a_reused_descriptor() {
        let (memory, other) = (SharedMemory::new().unwrap(), SharedMemory::new().unwrap());
        let place = SharedFile {
            path: other.place().path,
            ..memory.place()
        };
        assert!(place.write(0, &[b"late"]).is_err());
        let (values, _) = loan(&other, [4]).read().unwrap();
        assert_eq!(values.as_ref(), [0; 4]);
    }
}
