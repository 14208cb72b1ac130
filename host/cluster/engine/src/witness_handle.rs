//! Moves a witness from a sandbox to a prover.

use aureole_store::Secret;

use crate::lent::{SharedMemory, SharedMemorySlices};

/// A witness that a sandbox made for a prover. A small one is in this process. A large one is in
/// memory that the two children share and this process never reads.
#[derive(Debug)]
pub struct WitnessHandle(pub(crate) WitnessStorage);

#[derive(Debug)]
pub(crate) enum WitnessStorage {
    Here(Secret),
    Lent(SharedMemory, SharedMemorySlices),
}

/// A witness as a prover takes it: encoded bytes, or a sandbox's output.
#[derive(Clone, Copy, Debug)]
pub enum WitnessSource<'a> {
    /// The canonical bytes.
    Here(&'a Secret),
    /// A sandbox's output for the prover.
    Handle(&'a WitnessHandle),
}

// === impl WitnessHandle ===

impl WitnessHandle {
    /// Bytes of the encoded witness.
    #[must_use]
    pub fn len(&self) -> u64 {
        match &self.0 {
            WitnessStorage::Here(witness) => witness.len() as u64,
            WitnessStorage::Lent(_, loan) => loan.bytes(),
        }
    }

    /// Returns whether it is empty. A witness never is.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Releases the shared memory before this is dropped. A prover that is reading the witness
    /// there continues, and the pages are freed when it has converted the witness. The witness
    /// cannot be given to another prover afterwards.
    pub fn forget(&self) {
        if let WitnessStorage::Lent(memory, _) = &self.0 {
            memory.clear();
        }
    }
}

// === impl WitnessSource ===

impl<'a> WitnessSource<'a> {
    /// The witness's location in shared memory, if it is there, for the request's header.
    pub(crate) fn loan(self) -> Option<SharedMemorySlices> {
        match self {
            Self::Handle(WitnessHandle(WitnessStorage::Lent(_, loan))) => Some(loan.clone()),
            Self::Handle(WitnessHandle(WitnessStorage::Here(_))) | Self::Here(_) => None,
        }
    }

    /// The witness's bytes, if they are in this process, to send after the header.
    pub(crate) fn blob(self) -> Option<&'a [u8]> {
        match self {
            Self::Here(witness) | Self::Handle(WitnessHandle(WitnessStorage::Here(witness))) => {
                Some(witness.expose())
            }
            Self::Handle(WitnessHandle(WitnessStorage::Lent(..))) => None,
        }
    }
}

impl<'a> From<&'a Secret> for WitnessSource<'a> {
    fn from(witness: &'a Secret) -> Self {
        Self::Here(witness)
    }
}

impl<'a> From<&'a WitnessHandle> for WitnessSource<'a> {
    fn from(handle: &'a WitnessHandle) -> Self {
        Self::Handle(handle)
    }
}
