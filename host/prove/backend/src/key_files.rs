//! A folder of large circuits' proving keys, which several processes may share.
//!
//! A file ends with a checksum of its name and its content. A file that fails this check is made again, so writes
//! need no fsync. The check finds damage. A forged key can only give proofs that the verifier refuses.

use std::{
    fs::{self, File},
    io::{self, BufReader, BufWriter, Read, Seek as _, Write},
    path::{Path, PathBuf},
    time::SystemTime,
};

use aureole_files::Unfinished;
use aureole_ir::CheckedCircuit;
use blake2b_simd::blake2bp;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::key_cells;

/// A part of each file's name, so that a build reads only its own layout. The number rises when a key's columns change.
const FORMAT: &str = concat!("aureole proving key 3, ", env!("CARGO_PKG_VERSION"));

const CHECKSUM_BYTES: u64 = 32;

/// The extensions of a whole file, and of one that is being written.
const WHOLE: &str = "key";
const UNFINISHED: &str = "part";

/// Where proving keys are kept. The default keeps none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyFiles {
    /// The folder. It is created with the first file.
    pub dir: PathBuf,
    /// Most bytes of all files. They never take more than they leave free on their disk.
    pub bytes_max: u64,
    /// A circuit with fewer [`key_cells`] gets no file.
    pub cells_min: u64,
}

/// The file of one key. The default stands for a key that gets no file.
#[derive(Clone, Copy, Debug, Default)]
pub struct KeyFile<'a>(Option<(&'a KeyFiles, [u8; 32], [u8; 32])>);

/// Hashes the bytes on their way to a writer. SHA-256 would take seconds on a processor without instructions for it.
struct Hashing<W>(W, blake2bp::State);

// === impl KeyFiles ===

impl KeyFiles {
    /// The file for a circuit's key. `params` identifies the public parameters, if the circuit leaves a choice.
    #[must_use]
    pub fn of(&self, circuit: &CheckedCircuit, params: &[u8]) -> KeyFile<'_> {
        let is_kept = self.bytes_max > 0 && key_cells(circuit.shape()) >= self.cells_min;
        let name =
            || Sha256::digest([FORMAT.as_bytes(), &circuit.digest().0, params].concat()).into();
        KeyFile(is_kept.then(|| (self, Self::prefix(circuit), name())))
    }

    /// The names of a circuit's files begin with these bytes in hex, and a `-`.
    #[must_use]
    pub fn prefix(circuit: &CheckedCircuit) -> [u8; 32] {
        Sha256::digest([FORMAT.as_bytes(), &circuit.digest().0].concat()).into()
    }

    fn path(&self, prefix: &[u8; 32], name: &[u8; 32]) -> PathBuf {
        let (prefix, name) = (hex::encode(prefix), hex::encode(name));
        self.dir.join(format!("{prefix}-{name}.{WHOLE}"))
    }

    /// Removes the least recently used files until so many more bytes fit.
    ///
    /// # Errors
    /// Those of the disk, and [`io::ErrorKind::StorageFull`] if they cannot fit.
    pub fn make_room(&self, bytes: u64) -> io::Result<()> {
        fs::create_dir_all(&self.dir)?;
        let files = fs::read_dir(&self.dir)?.filter_map(|entry| {
            let path = entry.ok()?.path();
            path.extension()
                .filter(|it| *it == WHOLE || *it == UNFINISHED)?;
            let file = path.metadata().ok()?;
            Some((file.modified().ok()?, file.len(), path))
        });
        let mut files: Vec<_> = files.collect();
        files.sort();
        let mut kept: u64 = files.iter().map(|(_, bytes, _)| bytes).sum();
        let room = free_bytes(&self.dir)?.saturating_add(kept) / 2;
        let left = room
            .min(self.bytes_max)
            .checked_sub(bytes)
            .ok_or(io::ErrorKind::StorageFull)?;
        for (_, bytes, path) in files {
            if kept > left {
                fs::remove_file(path)?;
                kept -= bytes;
            }
        }
        Ok(())
    }
}

#[cfg(unix)]
fn free_bytes(dir: &Path) -> io::Result<u64> {
    let disk = rustix::fs::statvfs(dir)?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// The verifier in WebAssembly has no disk.
#[cfg(not(unix))]
fn free_bytes(_: &Path) -> io::Result<u64> {
    Err(io::ErrorKind::Unsupported.into())
}

// === impl KeyFile ===

impl KeyFile<'_> {
    /// Checks the file, and then parses it. `None` if it is missing or damaged.
    pub fn read<T>(self, parse: impl FnOnce(&mut dyn Read) -> io::Result<T>) -> Option<T> {
        let (files, prefix, name) = self.0?;
        let file = open_checked(&files.path(&prefix, &name), &name).ok()?;
        // Without this mark, the file is only removed sooner.
        let _ = file.set_modified(SystemTime::now());
        parse(&mut BufReader::new(file)).ok()
    }

    /// Writes a key of so many bytes. After a failure, the next process makes the key again.
    pub fn write(self, bytes: u64, content: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
        let Some((files, prefix, name)) = self.0 else {
            return;
        };
        let path = files.path(&prefix, &name);
        let written = files.make_room(bytes + CHECKSUM_BYTES).and_then(|()| {
            let mut unfinished = Unfinished::create(&path)?;
            let mut hashing = Hashing::new(BufWriter::new(unfinished.file()), &name);
            content(&mut hashing)?;
            let checksum = hashing.1.finalize();
            hashing.0.write_all(checksum.as_bytes())?;
            hashing.0.flush()?;
            drop(hashing);
            unfinished.finish_unsynced()
        });
        if let Err(error) = written {
            tracing::warn!(%error, bytes, "a proving key is kept only in memory");
        }
    }
}

impl aureole_plonk::KeyStore for KeyFile<'_> {
    fn load(&self, parse: &mut dyn FnMut(&mut dyn Read) -> io::Result<()>) {
        self.read(parse);
    }

    fn save(&self, bytes: u64, content: &dyn Fn(&mut dyn Write) -> io::Result<()>) {
        self.write(bytes, content);
    }
}

fn open_checked(path: &Path, name: &[u8; 32]) -> io::Result<File> {
    let mut file = File::open(path)?;
    let content = file.metadata()?.len().saturating_sub(CHECKSUM_BYTES);
    let mut hashing = Hashing::new(io::sink(), name);
    io::copy(
        &mut BufReader::with_capacity(1 << 18, (&file).take(content)),
        &mut hashing,
    )?;
    let mut checksum = [0; CHECKSUM_BYTES as usize];
    file.read_exact(&mut checksum)?;
    if hashing.1.finalize().as_bytes() != checksum {
        return Err(io::ErrorKind::InvalidData.into());
    }
    file.rewind()?;
    Ok(file)
}

// === impl Hashing ===

impl<W> Hashing<W> {
    fn new(writer: W, name: &[u8; 32]) -> Self {
        let mut state = blake2bp::Params::new()
            .hash_length(CHECKSUM_BYTES as usize)
            .to_state();
        state.update(name);
        Self(writer, state)
    }
}

impl<W: Write> Write for Hashing<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write_all(bytes)?;
        self.1.update(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
