//! The parameters that a machine keeps: files in halo2's own form, each named after its digest.
//!
//! The points are checked each time a file is read, so its name needs no trust.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{BufWriter, Read as _, Write as _},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use rand_core::{OsRng, RngCore as _};

use super::{Params, ParamsDigest, at, check_k, published};
use crate::{Error, ParamsFault};

/// How the files' names end.
const EXTENSION: &str = "params";

/// A folder of ceremonies' parameters, and those read from it so far.
#[derive(Debug)]
pub struct ParamsDir {
    dir: PathBuf,
    loaded: Mutex<BTreeMap<u32, Arc<Params>>>,
}

/// A file of a [`ParamsDir`]. It serves all circuits of up to 2^k rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredParams {
    /// It has 2^k points.
    pub k: u32,
    /// What identifies the parameters.
    pub digest: ParamsDigest,
    /// Where it stands.
    pub path: PathBuf,
}

// === impl ParamsDir ===

impl ParamsDir {
    /// Opens the folder and makes it if need be.
    ///
    /// # Errors
    /// [`Error::Params`] if it cannot be made.
    pub fn open(dir: impl Into<PathBuf>) -> Result<Self, Error> {
        let dir = dir.into();
        fs::create_dir_all(&dir).map_err(|error| failed("create", &dir, error))?;
        Ok(Self {
            dir,
            loaded: Mutex::default(),
        })
    }

    /// Reads a ceremony's file as [`Params::read`] does and keeps the parameters.
    ///
    /// # Errors
    /// Those of [`Params::read`], or [`Error::Params`] if they cannot be written.
    pub fn import(&self, file: &Path, k: impl Into<Option<u32>>) -> Result<StoredParams, Error> {
        self.keep(&Params::read(file, k)?)
    }

    /// The parameters for circuits of 2^k rows: from memory, from their file, or from a larger one. The last
    /// takes a transform, so the result is kept.
    ///
    /// # Errors
    /// [`Error::NoParams`] if no file is large enough, or those of [`Params::read`].
    pub fn get(&self, k: u32) -> Result<Arc<Params>, Error> {
        check_k(k)?;
        if let Some(params) = self.loaded().get(&k) {
            return Ok(Arc::clone(params));
        }
        let stored = self.list()?.into_iter().find(|stored| stored.k >= k);
        let stored = stored.ok_or_else(|| Error::NoParams {
            k,
            file: published::file(k),
        })?;
        let params = Arc::new(Params::read(&stored.path, k)?);
        if stored.k > k {
            // A full disk only costs the next process the same transform.
            let _ = self.keep(&params);
        }
        self.loaded().insert(k, Arc::clone(&params));
        Ok(params)
    }

    /// The files, smallest first.
    ///
    /// # Errors
    /// [`Error::Params`] if the folder or a file cannot be read.
    pub fn list(&self) -> Result<Vec<StoredParams>, Error> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.dir).map_err(|error| failed("read", &self.dir, error))? {
            let path = entry
                .map_err(|error| failed("read", &self.dir, error))?
                .path();
            let name = path.file_stem().and_then(|name| name.to_str());
            let digest = name.and_then(ParamsDigest::from_hex);
            let (Some(digest), Some(true)) = (digest, path.extension().map(|it| it == EXTENSION))
            else {
                continue;
            };
            let mut k = [0; 4];
            File::open(&path)
                .and_then(|mut file| file.read_exact(&mut k))
                .map_err(|error| failed("read", &path, error))?;
            files.push(StoredParams {
                k: u32::from_le_bytes(k),
                digest,
                path,
            });
        }
        files.sort_by_key(|stored| (stored.k, stored.digest));
        Ok(files)
    }

    /// Writes them under their digest. A file that is cut short never gets that name.
    fn keep(&self, params: &Params) -> Result<StoredParams, Error> {
        let path = self.dir.join(format!("{}.{EXTENSION}", params.digest()));
        let unfinished = path.with_extension(format!("{:016x}", OsRng.next_u64()));
        let written = File::create_new(&unfinished).and_then(|file| {
            let mut file = BufWriter::new(file);
            params.write(&mut file)?;
            file.flush()?;
            file.get_ref().sync_all()?;
            fs::rename(&unfinished, &path)
        });
        if let Err(error) = written {
            // If it cannot be removed either, it stays: its name is never read.
            let _ = fs::remove_file(&unfinished);
            return Err(failed("write", &path, error));
        }
        Ok(StoredParams {
            k: params.k(),
            digest: params.digest(),
            path,
        })
    }

    fn loaded(&self) -> MutexGuard<'_, BTreeMap<u32, Arc<Params>>> {
        self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn failed(action: &'static str, path: &Path, error: std::io::Error) -> Error {
    let fault: ParamsFault = at(action)(error);
    Error::Params {
        path: path.to_owned(),
        fault,
    }
}
