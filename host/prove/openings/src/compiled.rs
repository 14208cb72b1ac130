//! The prover's calls without type parameters.
//!
//! Generic code is compiled in each crate that calls it, with that crate's optimisation. These functions have the
//! prover compiled once, here, for the platform and the libraries.

use std::sync::Arc;

use aureole_ir::CheckedCircuit;
use aureole_kernels::{Arithmetic, Column, Integer};
use aureole_plonk::{
    Assignment, Budget, Error, Generators, KeyCommitments, KeyStore, ProvingKey, Randomness,
    Scalar, SecondPhase, Synthesis, Transcript, divide_cells,
};

macro_rules! compile {
    ($scheme:ty, $curve:ty) => {
        impl $scheme {
            /// [`ProvingKey::with_commitments`].
            #[must_use]
            pub fn key(
                circuit: &CheckedCircuit,
                generators: Arc<Generators<$curve>>,
                tables: Budget,
                file: Option<&dyn KeyStore>,
                known: Option<KeyCommitments<$curve>>,
            ) -> (ProvingKey<Self>, KeyCommitments<$curve>) {
                ProvingKey::with_commitments(circuit, generators, tables, file, known)
            }

            /// A column with a numerator for each row, and [denominators](divide_cells) for some.
            pub fn column(
                arithmetic: Arithmetic,
                rows: usize,
                numerator: &(dyn Fn(usize) -> Integer + Sync),
                denominators: &mut dyn Iterator<Item = (usize, Integer)>,
            ) -> Result<Column<Scalar<Self>>, Error> {
                let numerators = Column::from_integers(arithmetic, rows, rows, numerator);
                divide_cells(numerators, denominators)
            }

            /// [`ProvingKey::prepare`].
            #[cfg(feature = "os-random")]
            pub fn prepare(key: &ProvingKey<Self>) -> Result<(), Error> {
                key.prepare()
            }

            /// [`ProvingKey::prove`].
            pub fn prove(
                key: &ProvingKey<Self>,
                witnesses: Vec<Assignment<Scalar<Self>>>,
                second: SecondPhase<'_, Scalar<Self>>,
                transcript: &mut dyn Transcript<$curve>,
                randomness: &mut dyn Randomness,
            ) -> Result<(), Error> {
                key.prove(witnesses, second, transcript, randomness)
            }

            /// [`ProvingKey::prove_columns`].
            pub fn prove_columns(
                key: &ProvingKey<Self>,
                instances: &[Vec<Vec<Scalar<Self>>>],
                synthesis: Synthesis<'_, Scalar<Self>>,
                transcript: &mut dyn Transcript<$curve>,
                randomness: &mut dyn Randomness,
            ) -> Result<(), Error> {
                key.prove_columns(instances, synthesis, transcript, randomness)
            }
        }
    };
}

#[cfg(feature = "ipa")]
compile!(crate::Ipa, aureole_kernels::Vesta);
#[cfg(feature = "shplonk")]
compile!(crate::Shplonk, aureole_kernels::Bn254);
#[cfg(feature = "midnight")]
compile!(crate::Midnight, aureole_kernels::Bls12381);

#[cfg(any(feature = "shplonk", feature = "midnight"))]
macro_rules! compile_borrowed {
    ($scheme:ty, $curve:ty) => {
        impl $scheme {
            /// [`aureole_plonk::BorrowedKey::new`].
            #[must_use]
            pub fn borrowed_key<'a>(
                circuit: &CheckedCircuit,
                generators: Arc<Generators<$curve>>,
                polynomials: aureole_plonk::KeyPolynomials<'a, Scalar<Self>>,
            ) -> Option<aureole_plonk::BorrowedKey<'a, Self>> {
                aureole_plonk::BorrowedKey::new(circuit, generators, polynomials)
            }

            /// [`aureole_plonk::BorrowedKey::prove_columns`].
            pub fn prove_borrowed(
                key: &aureole_plonk::BorrowedKey<'_, Self>,
                instances: &[Vec<Vec<Scalar<Self>>>],
                synthesis: Synthesis<'_, Scalar<Self>>,
                transcript: &mut dyn Transcript<$curve>,
                randomness: &mut dyn Randomness,
            ) -> Result<(), Error> {
                key.prove_columns(instances, synthesis, transcript, randomness)
            }
        }
    };
}

#[cfg(feature = "shplonk")]
compile_borrowed!(crate::Shplonk, aureole_kernels::Bn254);
#[cfg(feature = "midnight")]
compile_borrowed!(crate::Midnight, aureole_kernels::Bls12381);
