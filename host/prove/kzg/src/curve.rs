//! The curves that this build has, and the names by which circuits, keys and receipts know them.

use std::fmt;

use aureole_ir::{Backend, Circuit, Field};

use crate::Error;

/// A curve with a pairing. Each has its own upstream verifier and its own ceremonies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Curve {
    /// snarkjs calls it `bn128`.
    Bn254,
    /// circom's default.
    #[cfg(feature = "bls12-381")]
    Bls12381,
}

/// What differs between the curves, as far as it is no code.
pub(crate) struct Facts {
    name: &'static str,
    /// The name of its proof system.
    pub(crate) backend: &'static str,
    crates: &'static str,
    /// The proof system and a label, as a key's digest has them. Users have pinned those digests. So the label only
    /// looks like versions: never update it.
    pub(crate) in_digest: [&'static str; 2],
    /// The ceremony of circuits that name none.
    pub(crate) ceremony: &'static str,
    /// The folder of its forgeable parameters.
    pub(crate) unsafe_folder: &'static str,
    /// Bytes of a point of the first group, with both coordinates. One of the second has twice as many.
    pub(crate) point_bytes: usize,
    /// Work is counted in Pasta's arithmetic, whose primes have many zero bits. This takes so many percent of its time.
    pub(crate) arithmetic_percent: u64,
    k_slow: u32,
}

impl Curve {
    pub(crate) const ALL: &[Self] = &[
        Self::Bn254,
        #[cfg(feature = "bls12-381")]
        Self::Bls12381,
    ];

    /// The curve of a circuit.
    ///
    /// # Errors
    /// [`Error::Backend`] for a circuit of another proof system, or of one that this build lacks.
    pub fn of(circuit: &Circuit) -> Result<Self, Error> {
        match (circuit.backend.base(), circuit.field) {
            (Backend::Halo2Kzg { .. }, Field::Bn254Scalar) => Ok(Self::Bn254),
            #[cfg(feature = "bls12-381")]
            (Backend::KzgBls12381, Field::Bls12381Scalar) => Ok(Self::Bls12381),
            _ => Err(Error::backend_of(circuit)),
        }
    }

    /// The crates that verify its proofs in this build, as receipts name them. A test compares them with the lock file.
    #[must_use]
    pub const fn crates(self) -> &'static str {
        self.facts().crates
    }

    /// The least k whose parameters take seconds to cut or make. From it on, an import keeps each size that its file
    /// has, a cluster copies each size, and forgeable parameters are kept on disk.
    #[must_use]
    pub const fn k_slow(self) -> u32 {
        self.facts().k_slow
    }

    pub(crate) const fn facts(self) -> &'static Facts {
        match self {
            Self::Bn254 => &Facts {
                name: "BN254",
                backend: "halo2-kzg",
                crates: "halo2-axiom 0.5.3, halo2curves-axiom 0.7.3",
                in_digest: [
                    "halo2-kzg bn254 shplonk",
                    "halo2-axiom 0.5.3, halo2curves-axiom 0.7.3",
                ],
                ceremony: "hermez",
                unsafe_folder: "unsafe",
                point_bytes: 64,
                arithmetic_percent: 120,
                k_slow: crate::K_SLOW,
            },
            #[cfg(feature = "bls12-381")]
            Self::Bls12381 => &Facts {
                name: "BLS12-381",
                backend: "kzg-bls12-381",
                crates: "midnight-proofs 0.8.3, midnight-curves 0.3.1",
                in_digest: ["kzg-bls12-381 keccak", "midnight-proofs 0.8"],
                ceremony: aureole_ir::Midnight::CEREMONY,
                unsafe_folder: "unsafe-bls12-381",
                point_bytes: 96,
                arithmetic_percent: 200,
                // Also the size of Midnight's smallest built-in circuits.
                k_slow: 13,
            },
        }
    }
}

impl fmt::Display for Curve {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.facts().name)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::Curve;

    #[test]
    fn crates_named_in_receipts_are_those_of_the_lock_file() {
        let lock = include_str!("../../../../Cargo.lock");
        for named in Curve::ALL.iter().flat_map(|it| it.crates().split(", ")) {
            let (name, version) = named.split_once(' ').unwrap();
            let entry = format!("name = \"{name}\"\nversion = \"{version}\"\n");
            assert!(lock.contains(&entry), "{named} is not in Cargo.lock");
        }
    }
}
