//! Where a backend gets its public parameters, and how long they stay in memory.

use std::{
    collections::BTreeMap,
    fmt,
    path::Path,
    sync::{Arc, Mutex, PoisonError, Weak},
};

use aureole_ir::CheckedCircuit;

use super::{
    Ceremony, CeremonyName, Forgeable, Origin, Params, ParamsDir, folder::Folder, forgeable,
};
use crate::{Error, K_MAX, K_SLOW, limits::K_SMALL};

/// Where public parameters come from.
pub trait ParamsSource: fmt::Debug + Send + Sync {
    /// Whether their secret may be known.
    type Origin: Origin;

    /// The parameters for circuits of 2^k rows that name no ceremony.
    ///
    /// # Errors
    /// If the source has no parameters for so many rows.
    fn get(&self, k: u32) -> Result<Arc<Params<Self::Origin>>, Error>;

    /// The parameters of a ceremony. Forgeable parameters stand in for every ceremony.
    ///
    /// # Errors
    /// As [`ParamsSource::get`], and [`Error::NoCeremony`].
    fn get_of(&self, ceremony: Option<&str>, k: u32) -> Result<Arc<Params<Self::Origin>>, Error> {
        let ceremony = CeremonyName::or_default(ceremony)?;
        match ceremony.is_default() || Self::Origin::FORGEABLE {
            true => self.get(k),
            false => Err(Error::NoCeremony {
                name: ceremony.to_string(),
            }),
        }
    }

    /// The parameters for a circuit.
    ///
    /// # Errors
    /// As [`ParamsSource::get_of`].
    fn of(&self, circuit: &CheckedCircuit) -> Result<Arc<Params<Self::Origin>>, Error> {
        self.get_of(circuit.circuit().ceremony.as_deref(), circuit.shape().k)
    }
}

/// Parameters with a publicly known secret: for testing without a ceremony's file.
#[derive(Debug, Default)]
pub struct UnsafeSetup {
    folder: Option<Folder>,
    loaded: Loaded<u32, Forgeable>,
}

/// Parameters in memory. Large ones go with the last key that uses them.
#[derive(Debug)]
pub(super) struct Loaded<K, O: Origin>(Mutex<BTreeMap<K, Entry<O>>>);

#[derive(Debug)]
struct Entry<O: Origin> {
    params: Weak<Params<O>>,
    _small: Option<Arc<Params<O>>>,
}

impl ParamsSource for ParamsDir {
    type Origin = Ceremony;

    fn get(&self, k: u32) -> Result<Arc<Params>, Error> {
        Self::get(self, k)
    }

    fn get_of(&self, ceremony: Option<&str>, k: u32) -> Result<Arc<Params>, Error> {
        self.load(CeremonyName::or_default(ceremony)?, k)
    }
}

// === impl UnsafeSetup ===

impl UnsafeSetup {
    /// Keeps large parameters below the folder of a [`ParamsDir`], which never reads them.
    #[must_use]
    pub fn beside(dir: &Path) -> Self {
        let folder = Folder {
            path: dir.join("unsafe"),
            ceremony: forgeable::fingerprint(),
        };
        Self {
            folder: Some(folder),
            loaded: Loaded::default(),
        }
    }
}

impl ParamsSource for UnsafeSetup {
    type Origin = Forgeable;

    fn get(&self, k: u32) -> Result<Arc<Params<Forgeable>>, Error> {
        let make = || Params::make_forgeable(k);
        self.loaded.get_or(k, || match (&self.folder, k) {
            (Some(folder), K_SLOW..=K_MAX) => folder.make_once(k, Forgeable, make),
            _ => make(),
        })
    }
}

// === impl Loaded ===

impl<K: Ord, O: Origin> Loaded<K, O> {
    /// No lock is held during `load`, so that other sizes do not wait for a large one.
    pub(super) fn get_or(
        &self,
        key: K,
        load: impl FnOnce() -> Result<Params<O>, Error>,
    ) -> Result<Arc<Params<O>>, Error> {
        let entries = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let found = || entries().get(&key).and_then(|entry| entry.params.upgrade());
        if let Some(params) = found() {
            return Ok(params);
        }
        let loaded = load()?;
        let params = found().unwrap_or_else(|| Arc::new(loaded));
        let entry = Entry {
            params: Arc::downgrade(&params),
            _small: (params.k() <= K_SMALL).then(|| Arc::clone(&params)),
        };
        entries().insert(key, entry);
        Ok(params)
    }
}

impl<K, O: Origin> Default for Loaded<K, O> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}
