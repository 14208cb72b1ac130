//! The public parameters: points without known relations, because they are hashes. They are
//! generated once and stored on disk.
//!
//! A file is used only if its SHA-256 is correct. For k <= 14 this program contains the digests.
//! Above that, they are in a file beside the parameters, which protects against damage but not
//! against an attacker with write access. A wrong file is generated again.
//!
//! The y coordinates of the points are stored too: reading them takes a fiftieth of the time for
//! calculating them. They need not be trusted, because each is checked against its point.

mod digests;
mod memory;
mod points;

use std::{
    collections::BTreeMap,
    fs, io,
    io::Write,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

use aureole_kernels::{Arithmetic, Vesta};
use aureole_plonk::Generators;
use halo2_proofs::poly::commitment::Params;
use pasta_curves::EqAffine;
use sha2::{Digest, Sha256};

use self::digests::{K_MIN, known_digest};
pub use self::memory::{PastaParams, keys_in_memory, params_in_memory};
use crate::{Error, limits::K_MAX, rebuild};

/// A directory of parameter files and the parameters read from it so far.
///
/// A node makes the small sizes at its start, with [`ParamsDir::generate_missing`]. They are read and made without
/// a lock, so any job of a rayon pool can ask. A size above k = 14 is made when it is first needed, under a file lock:
/// other processes wait for it, and two jobs of one pool must not ask for it at once.
#[derive(Debug)]
pub struct ParamsDir {
    dir: PathBuf,
    arithmetic: Arithmetic,
    verifying: Loaded<Params<EqAffine>>,
    proving: Loaded<Generators<Vesta>>,
}

/// Parameters in memory, by k.
type Loaded<T> = Mutex<BTreeMap<u32, Arc<T>>>;

// === impl ParamsDir ===

impl ParamsDir {
    /// Opens the directory, making it if need be.
    ///
    /// # Errors
    /// [`Error::ParamsFile`] if it cannot be made.
    pub fn open(dir: impl Into<PathBuf>) -> Result<Self, Error> {
        let dir = dir.into();
        fs::create_dir_all(&dir).map_err(at("create", &dir))?;
        Ok(Self {
            dir,
            arithmetic: Arithmetic::fastest(),
            verifying: Mutex::default(),
            proving: Mutex::default(),
        })
    }

    /// Has keys and proofs computed with another arithmetic than the processor's fastest.
    #[must_use]
    pub fn with_arithmetic(self, arithmetic: Arithmetic) -> Self {
        Self {
            arithmetic,
            proving: Mutex::default(),
            ..self
        }
    }

    /// The parameters for 2^k rows: from memory, else from disk, else generated and written.
    ///
    /// Reading takes about 0.4 s at k = 14: stock halo2 computes a square root for each point, on one thread.
    ///
    /// # Errors
    /// [`Error::K`], [`Error::ParamsFile`] or [`Error::ParamsDigest`].
    pub fn get(&self, k: u32) -> Result<Arc<Params<EqAffine>>, Error> {
        self.load(k, &self.verifying, |bytes| Params::read(&mut &*bytes))
    }

    /// The same for proving, with the same points in the type that proofs are made with. Reading takes
    /// about 10 ms at k = 14.
    ///
    /// # Errors
    /// As [`ParamsDir::get`].
    pub fn proving(&self, k: u32) -> Result<Arc<Generators<Vesta>>, Error> {
        self.load(k, &self.proving, |bytes| self.read_for_proving(k, bytes))
    }

    /// Reads the points with their second coordinates from beside the file, and writes those that were
    /// not there or wrong.
    fn read_for_proving(&self, k: u32, bytes: &[u8]) -> io::Result<Generators<Vesta>> {
        let path = self.ordinates(k);
        // Whatever keeps them from being read or written costs time alone.
        let known = match fs::metadata(&path) {
            Ok(metadata) if metadata.len() == ordinates_bytes(k) => fs::read(&path),
            _ => Ok(Vec::new()),
        };
        let known = known.unwrap_or_default();
        let read = points::read(self.arithmetic, bytes, &known);
        let (generators, ordinates) =
            read.ok_or_else(|| io::Error::other("a point is not on the curve"))?;
        if ordinates != known {
            self.store_ordinates(k, &ordinates);
        }
        Ok(generators)
    }

    fn store_ordinates(&self, k: u32, ordinates: &[u8]) {
        if let Err(error) = Self::write(&self.ordinates(k), ordinates) {
            tracing::debug!(k, %error, "could not store the points' y coordinates");
        }
    }

    fn load<T>(
        &self,
        k: u32,
        kept: &Loaded<T>,
        read: impl FnOnce(&[u8]) -> io::Result<T>,
    ) -> Result<Arc<T>, Error> {
        if !(K_MIN..=K_MAX).contains(&k) {
            return Err(Error::K {
                k,
                min: K_MIN,
                max: K_MAX,
            });
        }
        let loaded = || kept.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(params) = loaded().get(&k) {
            return Ok(Arc::clone(params));
        }
        let turn = known_digest(k).is_none().then(|| self.lock(k));
        let bytes = match self.verified_bytes(k)? {
            Some(bytes) => bytes,
            None => {
                let (bytes, ordinates) = self.generate(k)?;
                if let Err(error) = self.store(k, &bytes, &ordinates) {
                    tracing::warn!(k, %error, "public parameters are kept only in memory");
                }
                bytes
            }
        };
        drop(turn);
        let params = rebuild::guard("reading parameters", || read(&bytes))?;
        let params = params.map_err(at("read", &self.path(k)))?;
        Ok(Arc::clone(
            loaded().entry(k).or_insert_with(|| Arc::new(params)),
        ))
    }

    /// Waits while another process makes the parameters for k. Without file locks, both make them.
    fn lock(&self, k: u32) -> io::Result<fs::File> {
        let file = fs::File::create(self.path(k).with_extension("lock"))?;
        file.lock()?;
        Ok(file)
    }

    /// Whether a file of the range, or what stands beside it, is missing: by length, nothing is read.
    #[must_use]
    pub fn lacks(&self, mut range: RangeInclusive<u32>) -> bool {
        range.any(|k| !has_bytes(&self.path(k), file_bytes(k)) || !self.has_ordinates(k))
    }

    /// Creates the missing and damaged files of the range, and calls `progress` with each k before
    /// generating it. Returns the number of generated files. Also creates the files with
    /// coordinates, so that no proof has to wait for them. Waits for other processes that do the
    /// same in this directory.
    ///
    /// # Errors
    /// As [`ParamsDir::get`].
    pub fn generate_missing(
        &self,
        range: RangeInclusive<u32>,
        mut progress: impl FnMut(u32),
    ) -> Result<u32, Error> {
        // Processes that start together share the directory: the second finds what the first has made.
        let turn = fs::File::open(&self.dir).map_err(at("open", &self.dir))?;
        if let Err(error) = turn.lock() {
            tracing::debug!(%error, "file locks are not available; several processes may generate the same parameters");
        }
        let mut generated = 0_u32;
        for k in range {
            if !(K_MIN..=K_MAX).contains(&k) {
                return Err(Error::K {
                    k,
                    min: K_MIN,
                    max: K_MAX,
                });
            }
            let bytes = if let Some(bytes) = self.verified_bytes(k)? {
                bytes
            } else {
                progress(k);
                generated = generated.saturating_add(1);
                let (bytes, ordinates) = self.generate(k)?;
                self.store(k, &bytes, &ordinates)?;
                bytes
            };
            if !self.has_ordinates(k) {
                let read = || self.read_for_proving(k, &bytes);
                rebuild::guard("reading parameters", read)?.map_err(at("read", &self.path(k)))?;
            }
        }
        Ok(generated)
    }

    /// The file's bytes, if there is a file and its digest is right.
    fn verified_bytes(&self, k: u32) -> Result<Option<Vec<u8>>, Error> {
        let path = self.path(k);
        let length = match fs::metadata(&path) {
            Ok(metadata) => metadata.len(),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(at("read", &path)(error)),
        };
        // Length first: whatever stands there is not read into memory unless it can be right.
        if length != file_bytes(k) {
            tracing::warn!(k, path = %path.display(), length,
                "a parameter file has the wrong length; generating it again");
            return Ok(None);
        }
        let bytes = fs::read(&path).map_err(at("read", &path))?;
        let found = hex::encode(Sha256::digest(&bytes));
        let expected = match known_digest(k) {
            Some(digest) => digest.to_owned(),
            None => fs::read_to_string(self.sidecar(k))
                .unwrap_or_default()
                .trim()
                .to_owned(),
        };
        if found != expected {
            tracing::warn!(k, path = %path.display(), found, expected,
                "a parameter file is damaged; generating it again");
            return Ok(None);
        }
        Ok(Some(bytes))
    }

    /// Returns the file's bytes, and the y coordinates of its points.
    fn generate(&self, k: u32) -> Result<(Vec<u8>, Vec<u8>), Error> {
        tracing::info!(k, "generating public parameters");
        let generate = || points::generate(self.arithmetic, k);
        let (bytes, ordinates) = rebuild::guard("generating public parameters", generate)?
            .ok_or_else(|| io::Error::other("this machine computed an invalid point"))
            .map_err(at("create", &self.path(k)))?;
        if let Some(expected) = known_digest(k) {
            same(k, expected, &hex::encode(Sha256::digest(&bytes)))?;
        }
        Ok((bytes, ordinates))
    }

    /// Writes generated parameters, with their digest if this program does not know it.
    fn store(&self, k: u32, bytes: &[u8], ordinates: &[u8]) -> Result<(), Error> {
        if known_digest(k).is_none() {
            let digest = hex::encode(Sha256::digest(bytes));
            Self::write(&self.sidecar(k), digest.as_bytes())?;
        }
        Self::write(&self.path(k), bytes)?;
        self.store_ordinates(k, ordinates);
        Ok(())
    }

    /// Writes a file whole or not at all, and on disk when it returns.
    fn write(path: &Path, bytes: &[u8]) -> Result<(), Error> {
        aureole_files::write(path, |file| file.write_all(bytes)).map_err(at("write", path))
    }

    fn path(&self, k: u32) -> PathBuf {
        self.dir.join(format!("halo2-ipa-vesta-k{k}.params"))
    }

    fn sidecar(&self, k: u32) -> PathBuf {
        self.dir.join(format!("halo2-ipa-vesta-k{k}.sha256"))
    }

    fn ordinates(&self, k: u32) -> PathBuf {
        self.dir.join(format!("halo2-ipa-vesta-k{k}.ordinates"))
    }

    fn has_ordinates(&self, k: u32) -> bool {
        has_bytes(&self.ordinates(k), ordinates_bytes(k))
    }
}

/// Whether there is a file of this length.
fn has_bytes(path: &Path, length: u64) -> bool {
    fs::metadata(path).is_ok_and(|file| file.len() == length)
}

/// What was generated must be what every machine generates.
fn same(k: u32, expected: &str, found: &str) -> Result<(), Error> {
    if expected == found {
        return Ok(());
    }
    Err(Error::ParamsDigest {
        k,
        expected: expected.to_owned(),
        found: found.to_owned(),
    })
}

/// `Params::write`: k, then 2^k points in either basis and two more, 32 bytes each.
fn file_bytes(k: u32) -> u64 {
    1_u64
        .checked_shl(k.saturating_add(1))
        .unwrap_or(u64::MAX)
        .saturating_add(2)
        .saturating_mul(32)
        .saturating_add(4)
}

/// A second coordinate of 32 bytes for each point, where the file has a compressed one and k.
fn ordinates_bytes(k: u32) -> u64 {
    file_bytes(k).saturating_sub(4)
}

fn at(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Error {
    let path = path.to_owned();
    move |source| Error::ParamsFile {
        action,
        path,
        source,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;

    #[test]
    fn generated_parameters_that_differ_from_the_known_ones_are_an_error() {
        same(5, "ab", "ab").unwrap();
        let error = same(5, "ab", "cd").unwrap_err();
        assert_eq!(error.code(), "prover.params_digest");
        let text = error.to_string();
        assert!(
            text.contains("k = 5") && text.contains("ab") && text.contains("cd"),
            "{text}"
        );
    }

    #[test]
    fn every_arithmetic_generates_the_file_of_stock_halo2_and_its_ordinates() {
        for arithmetic in Arithmetic::all() {
            // The transform has several jobs at k = 12, and some of them multiply nothing.
            for k in [3, 4, 7, 12] {
                let (file, ordinates) = points::generate(arithmetic, k).unwrap();
                let digest = hex::encode(Sha256::digest(&file));
                assert_eq!(Some(digest.as_str()), known_digest(k), "k = {k}");
                assert_eq!(points::read(arithmetic, &file, &[]).unwrap().1, ordinates);
            }
        }
    }

    #[test]
    fn above_the_table_a_sidecar_guards_the_file() {
        let dir = tempfile::TempDir::new().unwrap();
        let params = ParamsDir::open(dir.path()).unwrap();
        // Generating k = 15 takes too long here: a file of the right length stands in for it.
        let bytes = vec![7; usize::try_from(file_bytes(15)).unwrap()];
        fs::write(params.path(15), &bytes).unwrap();
        assert!(
            params.verified_bytes(15).unwrap().is_none(),
            "a file without a sidecar"
        );
        fs::write(params.sidecar(15), hex::encode(Sha256::digest(&bytes))).unwrap();
        assert_eq!(params.verified_bytes(15).unwrap(), Some(bytes));
    }
}
