//! The values that a circuit may read back from the cells that it has assigned.
//!
//! halo2-axiom's `assign_advice` returns a reference whose lifetime the circuit chooses, even `'static`. So no such
//! value can be freed soundly; a sandbox's memory ends with the call. Cells with equal values share one, which
//! covers the bits and bytes that fill the widest circuits.

use halo2_axiom::plonk::Assigned;

use crate::field::{AxiomFr as Fr, cheapest_bytes};

/// Values that are remembered: enough that few of the 256 bytes share a slot.
const SLOTS: usize = 1 << 12;

/// The latest value for each hash.
pub(crate) struct Leaked(Vec<Option<&'static Assigned<Fr>>>);

impl Leaked {
    pub(crate) fn new() -> Self {
        Self(vec![None; SLOTS])
    }

    pub(crate) fn get(&mut self, value: &Assigned<Fr>) -> &'static Assigned<Fr> {
        let leak = || -> &'static Assigned<Fr> { Box::leak(Box::new(*value)) };
        let element = match value {
            Assigned::Zero => return &Assigned::Zero,
            Assigned::Trivial(element) => element,
            Assigned::Rational(..) => return leak(),
        };
        let [low, high, ..] = cheapest_bytes(element);
        let slot = &mut self.0[usize::from(u16::from_le_bytes([low, high])) % SLOTS];
        let same = slot.filter(|kept| matches!(kept, Assigned::Trivial(kept) if kept == element));
        let shared = same.unwrap_or_else(leak);
        *slot = Some(shared);
        shared
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_share_their_memory_and_each_cell_reads_its_own() {
        let mut leaked = Leaked::new();
        let numbers = (0..2 * SLOTS as u64).map(|number| Assigned::Trivial(Fr::from(number)));
        for value in numbers {
            let first = leaked.get(&value);
            assert_eq!(*first, value);
            assert!(std::ptr::eq(first, leaked.get(&value)));
        }
        for value in [Assigned::Zero, Assigned::Rational(Fr::from(1), Fr::from(2))] {
            assert_eq!(*leaked.get(&value), value);
        }
    }
}
