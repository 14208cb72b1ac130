//! The public parameters. Every file is compared with its published digest when it is read, a cut one too.

mod published;

use std::{
    fs::{self, File},
    io::{self, Read as _, Seek as _, SeekFrom, Write as _},
    path::{Path, PathBuf},
};

use aureole_backend::Error;
use aureole_kernels::{Affine, Arithmetic, Bls12381, lagrange_basis};
use aureole_plonk::Generators;
use midnight_curves::{Bls12, Fp};
use midnight_proofs::{
    poly::kzg::params::{ParamsKZG, ParamsVerifierKZG},
    utils::SerdeFormat,
};
use rand_chacha::ChaCha20Rng;
use rand_core::SeedableRng as _;
use sha2::{Digest as _, Sha256};

pub use self::published::Published;
use crate::failed;

/// The size of the smallest built-in circuits. From here on, a download is faster than cutting a larger file.
pub const K_SLOW: u32 = 13;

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
    dir: PathBuf,
    pub(crate) is_forgeable: bool,
}

impl ParamsDir {
    /// Its place within the folder of all ceremonies. It need not exist yet.
    #[must_use]
    pub fn within(ceremonies: &Path) -> Self {
        Self {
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
        let whole = Published::resembling(path).ok_or_else(|| unpublished(path))?;
        let wanted = published(k.unwrap_or(whole.k))?;
        if wanted.k > whole.k {
            return Err(Error::Params {
                code: "ceremony.too_small",
                detail: format!(
                    "{} is for 2^{} rows; import {} instead",
                    path.display(),
                    whole.k,
                    wanted.name()
                ),
            });
        }
        let (bytes, kept) = (read(path, whole, wanted)?, self.path(wanted));
        Self::write(&kept, &bytes).map_err(disk("write", &kept))?;
        Ok(wanted)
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
        let point = hex::decode(published::SECRET_IN_G2).map_err(failed(READING))?;
        ParamsVerifierKZG::read(&mut &point[..], FORMAT).map_err(failed(READING))
    }

    fn bytes(&self, k: u32) -> Result<Vec<u8>, Error> {
        let wanted = published(k)?;
        let (path, bytes) = if self.is_forgeable {
            let (path, mut bytes) = (self.dir.join(format!("{k}.forgeable")), Vec::new());
            if Published::resembling(&path) == Some(wanted) {
                return fs::read(&path).map_err(disk("read", &path));
            }
            forge(k)
                .write_custom(&mut bytes, FORMAT)
                .map_err(failed(READING))?;
            (path, bytes)
        } else {
            let whole = self.list().find(|file| file.k >= k).ok_or_else(|| Error::Params {
                code: "ceremony.missing",
                detail: format!(
                    "Midnight's parameters for 2^{k} rows are missing; run `aureole params fetch {k} --ceremony \
                     midnight`, or `aureole params import {}`",
                    wanted.name()
                ),
            })?;
            (self.path(wanted), read(&self.path(whole), whole, wanted)?)
        };
        if Published::resembling(&path).is_none() {
            // A folder that cannot be written only costs the next process the same work.
            let _ = Self::write(&path, &bytes);
        }
        Ok(bytes)
    }

    /// Other processes see all of the file or none.
    fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
        aureole_files::write(path, |file| file.write_all(bytes))
    }
}

/// The points of a file that is in memory, if it has the published digest.
pub(crate) fn published_generators(k: u32, bytes: Vec<u8>) -> Result<Generators<Bls12381>, Error> {
    let wanted = published(k)?;
    match Sha256::digest(&bytes) == wanted.digest() {
        true => Ok(generators(k, bytes)),
        false => Err(unpublished(wanted.name().as_ref())),
    }
}

fn generators(k: u32, bytes: Vec<u8>) -> Generators<Bls12381> {
    let points = points(&bytes[K_BYTES..bytes.len() - TAIL_BYTES]);
    drop(bytes);
    let (powers, basis) = points.split_at(1 << k);
    Generators::new(Arithmetic::fastest(), powers, basis)
}

fn published(k: u32) -> Result<Published, Error> {
    Published::all()
        .nth(k as usize)
        .ok_or(Error::K { k, min: 1, max: 25 })
}

fn forge(k: u32) -> ParamsKZG<Bls12> {
    ParamsKZG::unsafe_setup(k, ChaCha20Rng::seed_from_u64(0))
}

/// The bytes of `wanted`, from a file that should be `whole`.
fn read(path: &Path, whole: Published, wanted: Published) -> Result<Vec<u8>, Error> {
    let bytes = if whole == wanted {
        fs::read(path)
    } else {
        cut(path, wanted.k)
    };
    let bytes = bytes.map_err(disk("read", path))?;
    match hex::encode(Sha256::digest(&bytes)) == wanted.sha256 {
        true => Ok(bytes),
        false => Err(unpublished(path)),
    }
}

/// A smaller file has the first powers of a larger one, and a Lagrange basis of its own.
fn cut(path: &Path, k: u32) -> io::Result<Vec<u8>> {
    let (mut file, mut bytes) = (File::open(path)?, vec![0; K_BYTES + (POINT_BYTES << k)]);
    file.read_exact(&mut bytes)?;
    bytes[..K_BYTES].copy_from_slice(&k.to_le_bytes());
    let basis = lagrange_basis::<Bls12381>(Arithmetic::fastest(), &points(&bytes[K_BYTES..]));
    for Affine { x, y } in basis.unwrap_or_default() {
        bytes.extend([x.to_bytes_be(), y.to_bytes_be()].as_flattened());
    }
    file.seek(SeekFrom::End(-(TAIL_BYTES as i64)))?;
    file.read_to_end(&mut bytes)?;
    Ok(bytes)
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

fn unpublished(path: &Path) -> Error {
    Error::Params {
        code: "ceremony.unknown",
        detail: format!(
            "{} does not have the digest that Midnight published; remove it and download it again",
            path.display()
        ),
    }
}

fn disk(action: &'static str, path: &Path) -> impl Fn(io::Error) -> Error {
    move |source| Error::ParamsFile {
        action,
        path: path.to_owned(),
        source,
    }
}
