//! Divides a worker's cores among the proofs that it is making.
//!
//! A proof starts with the threads of its lease. While it runs, its process asks again and again for its share. So a
//! long proof takes the cores that become free, and gives them back when other tasks begin.

use std::collections::BTreeMap;
use std::sync::Arc;

use aureole_ledger::MemoryNeed;
use parking_lot::Mutex;

/// The cores and the memory that proofs share; clones share the proofs.
#[derive(Clone, Debug)]
pub(super) struct Cores {
    count: u32,
    memory_bytes: u64,
    /// By their order of arrival.
    claims: Arc<Mutex<BTreeMap<u64, Claim>>>,
}

/// What one proof can use.
#[derive(Clone, Copy, Debug)]
pub(super) struct Claim {
    pub(super) threads_max: u32,
    /// Its circuit's estimate.
    pub(super) memory_bytes: u64,
}

/// A proof's part of the cores, until this is dropped.
#[derive(Debug)]
pub(crate) struct CoreShare {
    cores: Cores,
    number: u64,
}

// === impl Cores ===

impl Cores {
    pub(super) fn new(count: u32, memory_bytes: u64) -> Self {
        Self {
            count,
            memory_bytes,
            claims: Arc::default(),
        }
    }

    pub(super) fn share(&self, claim: Claim) -> CoreShare {
        let mut claims = self.claims.lock();
        let number = claims.last_key_value().map_or(0, |(last, _)| last + 1);
        claims.insert(number, claim);
        CoreShare {
            cores: self.clone(),
            number,
        }
    }
}

// === impl CoreShare ===

impl CoreShare {
    /// The threads that the proof should have now.
    pub(crate) fn threads(&self) -> u32 {
        self.threads_of(self.cores.count)
    }

    /// The most threads that the proof can use, and that the memory allows.
    pub(super) fn threads_max(&self) -> u32 {
        self.threads_of(u32::MAX)
    }

    /// Each proof has one thread. Then the proofs get one more in turn, as long as cores and memory are left.
    fn threads_of(&self, cores: u32) -> u32 {
        let claims = self.cores.claims.lock();
        let (mut cores, mut memory, mut own) = (cores, self.cores.memory_bytes, 1);
        for claim in claims.values() {
            cores = cores.saturating_sub(1);
            memory = memory.saturating_sub(claim.memory_bytes);
        }
        let mut growing = Vec::from_iter(&*claims);
        let mut threads = 1;
        while !growing.is_empty() {
            threads += 1;
            growing.retain(|(number, claim)| {
                let bytes = |threads| MemoryNeed::of_threads(claim.memory_bytes, threads);
                let more = bytes(threads) - bytes(threads - 1);
                let grows = threads <= claim.threads_max && cores > 0 && more <= memory;
                if grows {
                    (cores, memory) = (cores - 1, memory - more);
                    own += u32::from(**number == self.number);
                }
                grows
            });
        }
        own
    }
}

impl Drop for CoreShare {
    fn drop(&mut self) {
        self.cores.claims.lock().remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    fn claim(cores: &Cores, threads_max: u32) -> CoreShare {
        cores.share(Claim {
            threads_max,
            memory_bytes: GIB,
        })
    }

    #[test]
    fn a_large_proof_takes_the_cores_that_small_ones_leave_and_gives_them_back() {
        let cores = Cores::new(16, 64 * GIB);
        let mut small = Vec::from_iter((0..16).map(|_| claim(&cores, 4)));
        let large = claim(&cores, 16);
        for (left, threads) in [(16, 1), (7, 2), (2, 8), (0, 16)] {
            small.truncate(left);
            assert_eq!(large.threads(), threads, "beside {left}");
        }
        let later = claim(&cores, 16);
        assert_eq!([large.threads(), later.threads()], [8, 8]);
    }

    #[test]
    fn any_number_of_proofs_use_all_cores() {
        let (cores, mut proofs) = (Cores::new(64, 128 * GIB), Vec::new());
        for _ in 0..64 {
            proofs.push(claim(&cores, 64));
            assert_eq!(proofs.iter().map(CoreShare::threads).sum::<u32>(), 64);
        }
    }

    #[test]
    fn further_threads_take_only_the_memory_that_all_proofs_leave() {
        let cores = Cores::new(64, 2 * GIB + (80 << 20));
        let first = claim(&cores, 64);
        assert_eq!(first.threads(), 64);
        let second = claim(&cores, 64);
        assert_eq!([first.threads(), second.threads_max()], [7, 7]);
    }
}
