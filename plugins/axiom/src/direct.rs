//! The short way from a wrapped circuit's `assign_advice` into the witness.
//!
//! A witness has integers, and a circuit has Montgomery forms. Most cells are constants or copies of recent cells, so a
//! small cache saves most conversions.

use aureole_sdk::ff::PrimeField as _;
use aureole_sdk::record::Appender;
use halo2_axiom::plonk::Assigned;

use crate::field::{AxiomFr as Fr, cheapest_bytes, from_axiom};

/// Values in the cache, which takes 64 KiB.
const SLOTS: usize = 1 << 10;

pub(crate) struct Direct {
    appender: Appender,
    /// A Montgomery form and its integer. Both are zero in an unused slot, which is a true pair.
    cache: Box<[([u64; 4], [u8; 32]); SLOTS]>,
}

impl Direct {
    /// Returns nothing unless a witness with so many advice columns is being recorded.
    pub(crate) fn take(columns: usize) -> Option<Self> {
        Some(Self {
            appender: Appender::take(columns)?,
            cache: vec![Default::default(); SLOTS].try_into().ok()?,
        })
    }

    /// Returns false if the cell must be assigned in the usual way.
    #[inline]
    pub(crate) fn append<'v>(
        &mut self,
        column: usize,
        row: usize,
        value: impl FnOnce() -> Option<&'v Assigned<Fr>>,
    ) -> bool {
        self.appender.append(column, row, || {
            let Assigned::Trivial(value) = value()? else {
                return None;
            };
            let bytes = cheapest_bytes(value);
            if cfg!(feature = "pasta") {
                // These are the integer already.
                return Some(bytes);
            }
            let limbs: [u64; 4] =
                std::array::from_fn(|at| u64::from_le_bytes(bytes.as_chunks().0[at]));
            let (kept, integer) = &mut self.cache[limbs[1] as usize % SLOTS];
            // `!=` on arrays would call `memcmp`.
            if (0..4).any(|at| kept[at] != limbs[at]) {
                (*kept, *integer) = (limbs, to_integer(value));
            }
            Some(*integer)
        })
    }
}

#[inline(never)]
fn to_integer(value: &Fr) -> [u8; 32] {
    from_axiom(*value).to_repr()
}
