//! The public parameters. Every file is compared with its published digest when it is read, a cut one too.

use std::{
    fs,
    io::Write as _,
    path::{Path, PathBuf},
};

use aureole_backend::Error;
use aureole_kernels::{Affine, Arithmetic, Bls12381};
use aureole_kzg::{CeremonyName, Curve, ParamsFault};
use aureole_plonk::Generators;
use midnight_curves::{Bls12, Fp};
use midnight_proofs::{
    poly::kzg::params::{ParamsKZG, ParamsVerifierKZG},
    utils::SerdeFormat,
};
use rand_chacha::ChaCha20Rng;
use rand_core::SeedableRng as _;
use sha2::{Digest as _, Sha256};

use crate::{Published, failed};

/// The size of the smallest built-in circuits. From here on, a download is faster than cutting a larger file.
pub const K_SLOW: u32 = Curve::Bls12381.k_slow();

const K_BYTES: usize = 4;
/// Two big-endian coordinates.
const POINT_BYTES: usize = 96;
/// Two points of the second group.
const TAIL_BYTES: usize = 384;

const FORMAT: SerdeFormat = SerdeFormat::RawBytesUnchecked;
const READING: &str = "the reading of parameters";

/// The files of Midnight's ceremony on this machine, each named after its digest. Processes may share them.
#[derive(Debug)]
pub struct ParamsDir {
    ceremonies: PathBuf,
    dir: PathBuf,
    pub(crate) is_forgeable: bool,
}

impl ParamsDir {
    /// Its place within the folder of all ceremonies. It need not exist yet.
    #[must_use]
    pub fn within(ceremonies: &Path) -> Self {
        Self {
            ceremonies: ceremonies.to_owned(),
            dir: ceremonies.join(aureole_ir::Midnight::CEREMONY),
            is_forgeable: false,
        }
    }

    /// Makes parameters from a known secret instead, so proofs can be forged. For testing.
    #[must_use]
    pub fn forgeable(self) -> Self {
        Self {
            is_forgeable: true,
            ..self
        }
    }

    /// Where a file is kept.
    #[must_use]
    pub fn path(&self, file: Published) -> PathBuf {
        self.dir.join(format!("{}.params", file.sha256))
    }

    /// The files that are here, the smallest first.
    pub fn list(&self) -> impl Iterator<Item = Published> {
        Published::all().filter(|file| self.path(*file).is_file())
    }

    /// Checks a published file and keeps it, or only its part for 2^k rows.
    ///
    /// # Errors
    /// If it is another file or too small, or the disk fails.
    pub fn import(&self, path: &Path, k: Option<u32>) -> Result<Published, Error> {
        let imported = self
            .all()
            .and_then(|all| all.import_of(Some(ceremony()), path, k));
        published(imported.map_err(refusal)?.k)
    }

    /// It is opened for each use, so that it keeps no parameters in memory.
    fn all(&self) -> Result<aureole_kzg::ParamsDir, aureole_kzg::Error> {
        aureole_kzg::ParamsDir::open(&self.ceremonies)
    }

    pub(crate) fn sha256(&self, k: u32) -> Result<String, Error> {
        Ok(match self.is_forgeable {
            true => hex::encode(Sha256::digest(self.bytes(k)?)),
            false => published(k)?.sha256.to_owned(),
        })
    }

    pub(crate) fn generators(&self, k: u32) -> Result<Generators<Bls12381>, Error> {
        Ok(generators(k, self.bytes(k)?))
    }

    pub(crate) fn for_stock(&self, k: u32) -> Result<ParamsKZG<Bls12>, Error> {
        ParamsKZG::read_custom(&mut &self.bytes(k)?[..], FORMAT).map_err(failed(READING))
    }

    pub(crate) fn for_verifying(&self) -> Result<ParamsVerifierKZG<Bls12>, Error> {
        if self.is_forgeable {
            return Ok(forge(1).verifier_params());
        }
        ParamsVerifierKZG::read(&mut &Published::SECRET[..], FORMAT).map_err(failed(READING))
    }

    fn bytes(&self, k: u32) -> Result<Vec<u8>, Error> {
        let wanted = published(k)?;
        let mut bytes = Vec::with_capacity(wanted.bytes() as usize);
        if self.is_forgeable {
            let path = self.dir.join(format!("{k}.forgeable"));
            if let Some(kept) = fs::read(&path)
                .ok()
                .filter(|it| it.len() as u64 == wanted.bytes())
            {
                return Ok(kept);
            }
            forge(k)
                .write_custom(&mut bytes, FORMAT)
                .map_err(failed(READING))?;
            // A folder that cannot be written only costs the next process the same work.
            let _ = aureole_files::write(&path, |file| file.write_all(&bytes));
            return Ok(bytes);
        }
        if self.list().all(|file| file.k < k) {
            return Err(Error::Params {
                code: "ceremony.missing",
                detail: format!(
                    "Midnight's parameters for 2^{k} rows are missing; run `aureole params fetch {k} --ceremony \
                     midnight`, or `aureole params import {}`",
                    wanted.name()
                ),
            });
        }
        let params = self.all().and_then(|all| all.load(ceremony(), k));
        params
            .map_err(refusal)?
            .write(&mut bytes)
            .map_err(failed(READING))?;
        Ok(bytes)
    }
}

fn ceremony() -> CeremonyName {
    CeremonyName::default_over(Curve::Bls12381)
}

/// Tells a failure of the disk from a wrong file.
fn refusal(error: aureole_kzg::Error) -> Error {
    match error {
        aureole_kzg::Error::Params {
            path,
            fault: ParamsFault::Io { action, source },
        } => Error::ParamsFile {
            action,
            path,
            source,
        },
        other => other.into(),
    }
}

/// The points of a file that is in memory, if it has the published digest.
pub(crate) fn published_generators(k: u32, bytes: Vec<u8>) -> Result<Generators<Bls12381>, Error> {
    let wanted = published(k)?;
    match Sha256::digest(&bytes) == wanted.digest() {
        true => Ok(generators(k, bytes)),
        false => Err(refusal(aureole_kzg::Error::Params {
            path: wanted.name().into(),
            fault: ParamsFault::Altered,
        })),
    }
}

fn generators(k: u32, bytes: Vec<u8>) -> Generators<Bls12381> {
    let points = points(&bytes[K_BYTES..bytes.len() - TAIL_BYTES]);
    drop(bytes);
    let (powers, basis) = points.split_at(1 << k);
    Generators::new(Arithmetic::fastest(), powers, basis)
}

fn published(k: u32) -> Result<Published, Error> {
    Published::of(k).ok_or(Error::K { k, min: 1, max: 25 })
}

fn forge(k: u32) -> ParamsKZG<Bls12> {
    ParamsKZG::unsafe_setup(k, ChaCha20Rng::seed_from_u64(0))
}

/// Does not check the points: a digest does.
fn points(bytes: &[u8]) -> Vec<Affine<Fp>> {
    let coordinate =
        |bytes: &[u8; POINT_BYTES / 2]| Fp::from_bytes_be(bytes).into_option().unwrap_or_default();
    let pairs = bytes.as_chunks().0.as_chunks::<2>().0.iter();
    pairs
        .map(|[x, y]| Affine {
            x: coordinate(x),
            y: coordinate(y),
        })
        .collect()
}
