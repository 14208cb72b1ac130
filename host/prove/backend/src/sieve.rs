//! Finds the invalid proofs of a batch, with a verifier that only says whether all of a group are valid.
//!
//! This is adaptive group testing. A group is as large as is likely to pass, and a failed one is halved until its first
//! invalid proof is found. With one invalid proof in ten that takes about half a test for each proof.

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// Chooses the groups. It remembers the last 64 verdicts, one bit each. They affect only the speed.
#[derive(Debug, Default)]
pub struct Sieve(AtomicU64);

impl Sieve {
    /// A sieve that expects valid proofs.
    #[must_use]
    pub const fn new() -> Self {
        Self(AtomicU64::new(0))
    }

    /// Says for each of `count` proofs whether it is valid. Each valid one has passed `all_valid` in some group, and
    /// each invalid one has failed it alone.
    ///
    /// # Errors
    /// The first error of `all_valid`.
    pub fn sift<E>(
        &self,
        count: usize,
        mut all_valid: impl FnMut(Range<usize>) -> Result<bool, E>,
    ) -> Result<Vec<bool>, E> {
        let mut recent = self.0.load(Ordering::Relaxed);
        let mut valid = Vec::with_capacity(count);
        // So many of the next proofs are known to include an invalid one.
        let mut suspects = 0_usize;
        while valid.len() < count {
            let size = match suspects {
                0 => group_size(recent).min(count - valid.len()),
                _ => (suspects / 2).max(1),
            };
            let passed = all_valid(valid.len()..valid.len() + size)?;
            if !passed && size > 1 {
                suspects = size;
                continue;
            }
            suspects = if passed {
                suspects.saturating_sub(size)
            } else {
                0
            };
            for _ in 0..size {
                valid.push(passed);
                recent = (recent << 1) | u64::from(!passed);
            }
        }
        self.0.store(recent, Ordering::Relaxed);
        Ok(valid)
    }
}

/// Half the distance between the recent invalid proofs, or more after a long run of valid ones.
fn group_size(recent: u64) -> usize {
    match recent.count_ones() {
        0 => usize::MAX,
        invalid => (32 / invalid).max(recent.trailing_zeros() / 4).max(1) as usize,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the verdicts, and returns the number of tests.
    fn tests(sieve: &Sieve, valid: &[bool]) -> usize {
        let mut groups = Vec::new();
        let found = sieve.sift(valid.len(), |group| {
            groups.push(group.clone());
            Ok::<_, ()>(!valid[group].contains(&false))
        });
        assert_eq!(found.as_deref(), Ok(valid));
        assert!((0..valid.len()).all(|at| valid[at] || groups.contains(&(at..at + 1))));
        groups.len()
    }

    #[test]
    fn every_mix_of_ten_proofs_gets_its_verdicts_whatever_came_before() {
        let used = Sieve::new();
        for mix in 0..1 << 10 {
            let valid = Vec::from_iter((0..10).map(|bit| (mix >> bit) & 1 == 1));
            tests(&Sieve::new(), &valid);
            tests(&used, &valid);
        }
    }

    #[test]
    fn the_number_of_tests_follows_the_share_of_invalid_proofs() {
        let sieve = Sieve::new();
        let tenth = Vec::from_iter((0..1000).map(|at| at % 10 != 3));
        assert!(tests(&sieve, &tenth) < 650);
        assert!(tests(&sieve, &[false; 1000]) < 1050);
        assert!(tests(&sieve, &[true; 1000]) < 25);
        assert_eq!(tests(&sieve, &[true; 1000]), 1);
    }
}
