//! The files of one secret, in halo2's own form, each named after its digest. Processes share a folder.

use std::{
    fs::{self, File},
    io::{self, BufWriter, Read as _, Write as _},
    path::{Path, PathBuf},
    thread,
};

use super::{
    CeremonyName, Check, Origin, Params, ParamsDigest, ParamsFile, StoredParams, at, halo2, in_file,
};
use crate::{Error, ParamsFault, limits::K_SMALL};

/// How the files' names end.
const EXTENSION: &str = "params";

/// A folder, which need not exist yet.
#[derive(Debug)]
pub(super) struct Folder {
    pub(super) path: PathBuf,
    pub(super) ceremony: CeremonyName,
}

// === impl Folder ===

impl Folder {
    /// The smallest file with at least 2^k rows.
    pub(super) fn find(&self, k: u32) -> Result<Option<StoredParams>, Error> {
        Ok(self.list()?.into_iter().find(|stored| stored.k >= k))
    }

    /// Reads parameters for 2^k rows from a file of this folder.
    pub(super) fn read<O: Origin>(
        &self,
        stored: &StoredParams,
        k: u32,
        origin: O,
    ) -> Result<Params<O>, Error> {
        let read = || {
            let mut file = ParamsFile::open(&stored.path)?;
            file.belongs_to(self.ceremony)?;
            if k < stored.k || (k <= K_SMALL && !O::FORGEABLE) {
                return file.params(k, Check::Powers, origin);
            }
            let params = file.params(k, Check::Nothing, origin)?;
            (params.digest() == stored.digest)
                .then_some(params)
                .ok_or(ParamsFault::Damaged)
        };
        read().map_err(in_file(&stored.path))
    }

    /// Makes parameters for 2^k rows and keeps them. Other threads and processes wait and read the result.
    pub(super) fn make_once<O: Origin>(
        &self,
        k: u32,
        origin: O,
        make: impl FnOnce() -> Result<Params<O>, Error> + Send,
    ) -> Result<Params<O>, Error> {
        apart(|| {
            // A folder that cannot be written only costs the next process the same work.
            let _lock = self.lock(k);
            let kept = self.find(k).ok().flatten().filter(|stored| stored.k == k);
            if let Some(params) = kept.and_then(|stored| self.read(&stored, k, origin).ok()) {
                return Ok(params);
            }
            let params = make()?;
            let _ = self.keep(&params);
            Ok(params)
        })
    }

    fn lock(&self, k: u32) -> io::Result<File> {
        fs::create_dir_all(&self.path)?;
        let file = File::create(self.path.join(format!("{k}.lock")))?;
        file.lock()?;
        Ok(file)
    }

    /// The files, smallest first.
    pub(super) fn list(&self) -> Result<Vec<StoredParams>, Error> {
        let mut files = Vec::new();
        let entries = match fs::read_dir(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(files),
            entries => entries.map_err(|error| failed("read", &self.path, error))?,
        };
        for entry in entries {
            let path = entry
                .map_err(|error| failed("read", &self.path, error))?
                .path();
            let name = path.file_stem().and_then(|name| name.to_str());
            let digest = name.and_then(ParamsDigest::from_hex);
            let (Some(digest), Some(true)) = (digest, path.extension().map(|it| it == EXTENSION))
            else {
                continue;
            };
            let mut k = [0; 4];
            let curve = File::open(&path)
                .and_then(|mut file| file.read_exact(&mut k).map(|()| halo2::curve(&mut file)))
                .map_err(|error| failed("read", &path, error))?;
            files.push(StoredParams {
                curve,
                k: u32::from_le_bytes(k),
                digest,
                path,
                ceremony: self.ceremony,
            });
        }
        files.sort_by_key(|stored| (stored.k, stored.digest));
        Ok(files)
    }

    /// Writes them under their digest. A file that is cut short never gets that name.
    pub(super) fn keep<O: Origin>(&self, params: &Params<O>) -> Result<StoredParams, Error> {
        let path = self.path.join(format!("{}.{EXTENSION}", params.digest()));
        fs::create_dir_all(&self.path).map_err(|error| failed("create", &self.path, error))?;
        let written = aureole_files::write(&path, |file| {
            let mut file = BufWriter::new(file);
            params.points.write(&mut file)?;
            file.flush()
        });
        written.map_err(|error| failed("write", &path, error))?;
        Ok(StoredParams {
            curve: params.curve(),
            k: params.k(),
            digest: params.digest(),
            path,
            ceremony: self.ceremony,
        })
    }
}

/// Runs work on threads of its own. A thread of the caller's pool could pick up a job that waits for the
/// lock which the same thread holds.
fn apart<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(rayon::current_num_threads());
    let Ok(pool) = pool.build() else {
        return work();
    };
    thread::scope(|scope| scope.spawn(|| pool.install(work)).join())
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

pub(super) fn failed(action: &'static str, path: &Path, error: io::Error) -> Error {
    in_file(path)(at(action)(error))
}
