//! Moves a witness from a sandbox to a prover.

use aureole_store::Secret;

use crate::lent::{Loan, Memory};

/// A witness that a sandbox made for a prover: in this process if it is small, else in memory that the
/// two share and this process never reads.
#[derive(Debug)]
pub struct Transit(pub(crate) Held);

#[derive(Debug)]
pub(crate) enum Held {
    Here(Secret),
    Lent(Memory, Loan),
}

/// A witness as a prover takes it: its encoding, or what a sandbox made for it.
#[derive(Clone, Copy, Debug)]
pub enum Witnessed<'a> {
    /// The canonical bytes.
    Here(&'a Secret),
    /// What a sandbox left for the prover.
    Transit(&'a Transit),
}

// === impl Transit ===

impl Transit {
    /// Bytes of the encoded witness.
    #[must_use]
    pub fn len(&self) -> u64 {
        match &self.0 {
            Held::Here(witness) => witness.len() as u64,
            Held::Lent(_, loan) => loan.bytes(),
        }
    }

    /// Returns whether it is empty. A witness never is.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Gives the shared memory back before this is dropped. A prover that reads the witness there goes on,
    /// and the pages are gone when it has it in a form of its own; no other can be given it any more.
    pub fn forget(&self) {
        if let Held::Lent(memory, _) = &self.0 {
            memory.clear();
        }
    }
}

// === impl Witnessed ===

impl<'a> Witnessed<'a> {
    /// For the request's header.
    pub(crate) fn loan(self) -> Option<Loan> {
        match self {
            Self::Transit(Transit(Held::Lent(_, loan))) => Some(loan.clone()),
            Self::Transit(Transit(Held::Here(_))) | Self::Here(_) => None,
        }
    }

    /// For what follows the header.
    pub(crate) fn blob(self) -> Option<&'a [u8]> {
        match self {
            Self::Here(witness) | Self::Transit(Transit(Held::Here(witness))) => {
                Some(witness.expose())
            }
            Self::Transit(Transit(Held::Lent(..))) => None,
        }
    }
}

impl<'a> From<&'a Secret> for Witnessed<'a> {
    fn from(witness: &'a Secret) -> Self {
        Self::Here(witness)
    }
}

impl<'a> From<&'a Transit> for Witnessed<'a> {
    fn from(transit: &'a Transit) -> Self {
        Self::Transit(transit)
    }
}
