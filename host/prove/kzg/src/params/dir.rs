//! The ceremonies' parameters that a machine keeps.
//!
//! ```text
//! DIR/DIGEST.params        the default ceremony over BN254
//! DIR/NAME/DIGEST.params   another known one, or one that is trusted by its fingerprint
//! ```
//!
//! A file's fingerprint is checked each time it is read, so it cannot pass for another ceremony's.

use std::{
    fs,
    io::Cursor,
    path::{Path, PathBuf},
    sync::Arc,
};

use super::{
    Ceremony, CeremonyName, Check, Params, ParamsDigest, ParamsFile, check_k,
    folder::{Folder, failed},
    in_file, published,
    source::Loaded,
};
use crate::{Curve, Error, K_BUILT_IN};

/// A folder of ceremonies' parameters, and those read from it so far.
#[derive(Debug)]
pub struct ParamsDir {
    dir: PathBuf,
    loaded: Loaded<(CeremonyName, u32), Ceremony>,
}

/// A file of a [`ParamsDir`]. It serves all circuits of up to 2^k rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredParams {
    /// The curve of its points.
    pub curve: Curve,
    /// It has 2^k points.
    pub k: u32,
    /// What identifies the parameters.
    pub digest: ParamsDigest,
    /// Where it stands.
    pub path: PathBuf,
    /// Whose secret it has.
    pub ceremony: CeremonyName,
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
            loaded: Loaded::default(),
        })
    }

    /// Reads a ceremony's file as [`Params::read`] does and keeps the parameters.
    ///
    /// # Errors
    /// Those of [`Params::read`], or [`Error::Params`] if they cannot be written.
    pub fn import(&self, file: &Path, k: impl Into<Option<u32>>) -> Result<StoredParams, Error> {
        self.import_of(None, file, k.into())
    }

    /// As [`ParamsDir::import`]. With `trusted`, the file must be of that ceremony, which need not be known.
    ///
    /// # Errors
    /// As [`ParamsDir::import`].
    pub fn import_of(
        &self,
        trusted: Option<CeremonyName>,
        path: &Path,
        k: Option<u32>,
    ) -> Result<StoredParams, Error> {
        k.map_or(Ok(()), check_k)?;
        let mut file = ParamsFile::open(path).map_err(in_file(path))?;
        file.admit(trusted).map_err(in_file(path))?;
        let k = file.rows(k).map_err(in_file(path))?;
        let smallest = if file.has_every_size() {
            file.curve().k_slow()
        } else {
            k
        };
        let folder = self.folder(file.ceremony);
        let mut keep = |k| {
            folder.keep(
                &file
                    .params(k, Check::All, Ceremony)
                    .map_err(in_file(path))?,
            )
        };
        for smaller in smallest..k {
            keep(smaller)?;
        }
        keep(k)
    }

    /// [`ParamsDir::load`] for the default ceremony over BN254.
    ///
    /// # Errors
    /// As [`ParamsDir::load`].
    pub fn get(&self, k: u32) -> Result<Arc<Params>, Error> {
        self.load(CeremonyName::default_over(Curve::Bn254), k)
    }

    /// A ceremony's parameters for circuits of 2^k rows: from memory, from their file, or from a larger one. The last
    /// takes a transform, so the result is kept. Up to k = 8, a default ceremony needs no file.
    ///
    /// # Errors
    /// [`Error::NoParams`] if no file is large enough, or those of [`Params::read`].
    pub fn load(&self, ceremony: CeremonyName, k: u32) -> Result<Arc<Params>, Error> {
        check_k(k)?;
        let folder = self.folder(ceremony);
        self.loaded.get_or((ceremony, k), || match folder.find(k)? {
            Some(stored) if stored.k == k => folder.read(&stored, k, Ceremony),
            Some(stored) => folder.make_once(k, Ceremony, || folder.read(&stored, k, Ceremony)),
            None => match ceremony.known() {
                Some(known) if ceremony.is_default() && k <= K_BUILT_IN => built_in(known.curve, k),
                _ => Err(missing(ceremony, k)),
            },
        })
    }

    /// The files of each ceremony, smallest first. The default ceremony over BN254 comes first.
    ///
    /// # Errors
    /// [`Error::Params`] if a folder or a file cannot be read.
    pub fn list(&self) -> Result<Vec<StoredParams>, Error> {
        let entries = fs::read_dir(&self.dir).map_err(|error| failed("read", &self.dir, error))?;
        let mut others: Vec<CeremonyName> = entries
            .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
            .collect();
        others.sort_by_key(CeremonyName::to_string);
        let mut files = self
            .folder(CeremonyName::default_over(Curve::Bn254))
            .list()?;
        for ceremony in others.into_iter().filter(|it| !it.is_hermez()) {
            files.extend(self.folder(ceremony).list()?);
        }
        Ok(files)
    }

    fn folder(&self, ceremony: CeremonyName) -> Folder {
        let path = match ceremony.is_hermez() {
            true => self.dir.clone(),
            false => self.dir.join(ceremony.to_string()),
        };
        Folder { path, ceremony }
    }
}

fn missing(ceremony: CeremonyName, k: u32) -> Error {
    let file = ceremony.file(k);
    let advice = match ceremony.known() {
        Some(_) if ceremony.is_hermez() => format!(
            "run `aureole params fetch {k}`, which downloads {file}, or `aureole params import FILE` if you have a \
             .ptau file; among several other ceremonies, name one as \"$ceremony\" in the circuit's parameters"
        ),
        Some(known) if ceremony.is_default() => format!(
            "run `aureole params fetch {k} --ceremony {ceremony}`, or `aureole params import` with {file} or a larger \
             file. The circuit is over {}, so a .ptau file for bn128 cannot serve it",
            known.curve
        ),
        Some(_) => {
            format!("run `aureole params import` with {file} or a larger file of that ceremony")
        }
        None => {
            format!("run `aureole params import` with {file}, and give --trust that fingerprint")
        }
    };
    Error::NoParams { k, file, advice }
}

/// Parameters from the file that is part of this program.
fn built_in(curve: Curve, k: u32) -> Result<Params, Error> {
    let bytes = match curve {
        Curve::Bn254 => published::SMALLEST,
        #[cfg(feature = "bls12-381")]
        Curve::Bls12381 => super::midnight::SMALLEST,
    };
    let file = ParamsFile::new(Cursor::new(bytes), bytes.len() as u64);
    let params = file.and_then(|mut file| file.params(k, Check::Nothing, Ceremony));
    params.map_err(in_file(Path::new(
        &CeremonyName::default_over(curve).file(k),
    )))
}
