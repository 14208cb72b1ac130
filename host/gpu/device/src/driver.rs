//! The little that the prover needs below it: memory, copies and launches.

#![allow(unsafe_code, reason = "a driver works with addresses")]

use std::fmt;

use crate::Fault;

/// The threads of a block. Kernels do not depend on it.
pub const BLOCK_THREADS: usize = 128;

/// The most words of one [`Driver::write`].
pub(crate) const WRITTEN_WORDS_MAX: usize = 4 * aureole_kernels::device::WRITTEN_ROWS_MAX;

/// A device's memory and threads. Calls take effect in their order, from whichever thread they come.
///
/// # Safety
/// An allocation must have its bytes, aligned to 16, until it is freed. Each call must do only what it says.
#[allow(
    clippy::missing_errors_doc,
    clippy::missing_safety_doc,
    reason = "each call fails with the device, and takes only addresses within live allocations"
)]
pub unsafe trait Driver: fmt::Debug + Send + Sync {
    /// The device's name, for people.
    fn name(&self) -> &str;

    /// The bytes of its memory that no process has taken.
    fn free_bytes(&self) -> Result<u64, Fault>;

    /// Returns the address of so many bytes, more than zero. They have any values.
    fn allocate(&self, bytes: usize) -> Result<usize, Fault>;

    /// Ends an allocation. Earlier launches can still use it.
    unsafe fn free(&self, address: usize, bytes: usize);

    /// Sets bytes to zero.
    unsafe fn clear(&self, address: usize, bytes: usize) -> Result<(), Fault>;

    /// Copies the words that `fill` writes to the device, at most a mebibyte.
    unsafe fn write(
        &self,
        address: usize,
        words: usize,
        fill: &mut dyn FnMut(&mut [u64]),
    ) -> Result<(), Fault>;

    /// Waits for all earlier calls, and copies bytes from the device.
    unsafe fn read(&self, address: usize, out: &mut [u8]) -> Result<(), Fault>;

    /// Starts a kernel with at least one thread.
    unsafe fn launch(&self, launch: &Launch<'_>) -> Result<(), Fault>;

    /// Waits for all earlier calls.
    fn finish(&self) -> Result<(), Fault> {
        Ok(())
    }

    /// Lets other processes have the memory that was freed.
    fn release(&self) {}
}

/// A kernel with its arguments.
pub struct Launch<'a> {
    /// Its name in the PTX module.
    pub name: &'static str,
    /// How many threads run.
    pub threads: usize,
    /// The bytes of its one argument, some of which may be padding.
    pub argument: *const [u8],
    /// Runs one thread on the processor, if the addresses are the processor's.
    pub(crate) run: &'a dyn Fn(usize),
}

impl fmt::Debug for Launch<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Launch({}, {} threads)", self.name, self.threads)
    }
}
