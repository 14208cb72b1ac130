//! Where a backend gets its public parameters, and how long they stay in memory.

use std::{
    collections::BTreeMap,
    fmt,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError, Weak},
};

use aureole_ir::CheckedCircuit;

use super::{Ceremony, CeremonyName, Forgeable, Origin, Params, ParamsDir, folder::Folder};
use crate::{Curve, Error, K_MAX, limits::K_SMALL};

/// Where public parameters come from.
pub trait ParamsSource: fmt::Debug + Send + Sync {
    /// Whether their secret may be known.
    type Origin: Origin;

    /// The parameters of a ceremony for 2^k rows. Forgeable parameters stand in for every ceremony.
    ///
    /// # Errors
    /// If the source has no parameters for so many rows, [`Error::NoCeremony`], or [`Error::OtherCurve`].
    fn over(
        &self,
        curve: Curve,
        ceremony: Option<&str>,
        k: u32,
    ) -> Result<Arc<Params<Self::Origin>>, Error>;

    /// The parameters for circuits over BN254 that name no ceremony.
    ///
    /// # Errors
    /// As [`ParamsSource::over`].
    fn get(&self, k: u32) -> Result<Arc<Params<Self::Origin>>, Error> {
        self.over(Curve::Bn254, None, k)
    }

    /// The parameters for a circuit.
    ///
    /// # Errors
    /// As [`ParamsSource::over`].
    fn of(&self, circuit: &CheckedCircuit) -> Result<Arc<Params<Self::Origin>>, Error> {
        let recorded = circuit.circuit();
        self.over(
            Curve::of(recorded)?,
            recorded.ceremony.as_deref(),
            recorded.k,
        )
    }

    /// The smallest parameters of a circuit's ceremony. They have all that a verifier reads.
    ///
    /// # Errors
    /// As [`ParamsSource::over`].
    fn smallest_of(&self, circuit: &CheckedCircuit) -> Result<Arc<Params<Self::Origin>>, Error> {
        let recorded = circuit.circuit();
        self.over(Curve::of(recorded)?, recorded.ceremony.as_deref(), 1)
    }
}

/// Parameters with a publicly known secret: for testing without a ceremony's file.
#[derive(Debug, Default)]
pub struct UnsafeSetup {
    dir: Option<PathBuf>,
    loaded: Loaded<(Curve, u32), Forgeable>,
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

    fn over(&self, curve: Curve, ceremony: Option<&str>, k: u32) -> Result<Arc<Params>, Error> {
        let ceremony = CeremonyName::or_default(curve, ceremony)?;
        let params = self.load(ceremony, k)?;
        ceremony.serves(params.curve(), curve)?;
        Ok(params)
    }
}

// === impl UnsafeSetup ===

impl UnsafeSetup {
    /// Keeps large parameters below the folder of a [`ParamsDir`], which never reads them.
    #[must_use]
    pub fn beside(dir: &Path) -> Self {
        Self {
            dir: Some(dir.to_owned()),
            loaded: Loaded::default(),
        }
    }
}

impl ParamsSource for UnsafeSetup {
    type Origin = Forgeable;

    fn over(
        &self,
        curve: Curve,
        ceremony: Option<&str>,
        k: u32,
    ) -> Result<Arc<Params<Forgeable>>, Error> {
        CeremonyName::or_default(curve, ceremony)?;
        let make = || Params::make_forgeable_over(curve, k);
        self.loaded.get_or((curve, k), || match &self.dir {
            Some(dir) if (curve.k_slow()..=K_MAX).contains(&k) => {
                let folder = Folder {
                    path: dir.join(curve.facts().unsafe_folder),
                    ceremony: CeremonyName::forgeable(curve),
                };
                folder.make_once(k, Forgeable, make)
            }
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
