//! The proof systems of this build. Each circuit names its proof system.

use std::io;
use std::path::Path;
use std::sync::Arc;

use aureole_backend::{Backend, Card, Error, Gpus, KeyFacts, KeyFiles, Options, ThreadPool};
use aureole_ipa::{Halo2Ipa, ParamsDir};
use aureole_ir::{CheckedCircuit, CircuitDigest};
use serde::{Deserialize, Serialize};

/// The names of this build's proof systems, one for each transcript.
pub const BACKENDS: &[&str] = &[
    "halo2-ipa",
    #[cfg(feature = "evm")]
    "halo2-kzg",
    #[cfg(feature = "evm")]
    "halo2-kzg-poseidon",
    #[cfg(feature = "evm")]
    "halo2-kzg-blake2b",
    #[cfg(feature = "evm")]
    "kzg-bls12-381",
    #[cfg(feature = "midnight")]
    "midnight",
];

/// The proof systems that need a ceremony.
const WITH_CEREMONY: &[Open] = &[
    #[cfg(feature = "evm")]
    |folder, setup, options| kzg::open(aureole_kzg::Curve::Bn254, folder, setup, options),
    #[cfg(feature = "evm")]
    |folder, setup, options| kzg::open(aureole_kzg::Curve::Bls12381, folder, setup, options),
    #[cfg(feature = "midnight")]
    midnight::open,
];

type Open = fn(&Path, Setup, Options) -> Result<Box<dyn Backend>, Error>;

/// Whether a proof system of this build needs the parameters of a ceremony.
pub const USES_CEREMONY: bool = !WITH_CEREMONY.is_empty();

/// Which public parameters proofs for Ethereum and Midnight are made with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Setup {
    /// The parameters of a known ceremony, which must be available.
    #[default]
    Ceremony,
    /// Parameters with a publicly known secret, so proofs can be forged. For testing.
    Unsafe,
}

/// Proof systems, and the keys that they keep in memory.
#[derive(Debug)]
pub struct Backends {
    ipa: Halo2Ipa,
    with_ceremony: Vec<Box<dyn Backend>>,
    /// Most bytes of all warm proving keys together.
    key_cache_bytes: u64,
    card: Option<Arc<dyn Card>>,
}

// === impl Backends ===

impl Backends {
    /// Opens the folder of the parameters that each machine generates, and that of a ceremony's.
    ///
    /// # Errors
    /// If a folder cannot be used.
    pub fn open(
        params_dir: &Path,
        ceremony_dir: &Path,
        setup: Setup,
        options: Options,
    ) -> Result<Self, Error> {
        Ok(Self {
            ipa: Halo2Ipa::with_options(ParamsDir::open(params_dir)?, options),
            with_ceremony: WITH_CEREMONY
                .iter()
                .map(|open| open(ceremony_dir, setup, options))
                .collect::<Result<_, _>>()?,
            key_cache_bytes: options.key_cache_bytes,
            card: None,
        })
    }

    /// Keeps the proving keys of large circuits as files too.
    #[must_use]
    pub fn with_key_files(mut self, files: KeyFiles) -> Self {
        for backend in &mut self.with_ceremony {
            backend.keep_keys_in(files.clone());
        }
        self.ipa.keep_keys_in(files);
        self
    }

    /// Proves circuits of at least 2^`k_min` rows on one of these GPUs, in the proof systems that it serves.
    #[must_use]
    #[cfg_attr(
        not(feature = "evm"),
        expect(unused_variables, unused_mut, reason = "a GPU serves only BN254")
    )]
    pub fn with_gpus(mut self, gpus: &Gpus, k_min: u32) -> Self {
        #[cfg(feature = "evm")]
        if *gpus != Gpus::None {
            let card = Arc::new(aureole_gpu::ChosenCard::new(gpus.clone(), k_min));
            let card = self.card.insert(card);
            for backend in &mut self.with_ceremony {
                backend.use_card(Arc::clone(card));
            }
        }
        self
    }

    /// What has gone wrong with the GPU since the last call.
    #[must_use]
    pub fn take_gpu_problems(&self) -> Vec<String> {
        self.card.iter().flat_map(|it| it.take_problems()).collect()
    }

    /// The proof system that a circuit is for.
    ///
    /// # Errors
    /// [`Error::Backend`] if this build does not have it.
    pub fn of(&self, circuit: &CheckedCircuit) -> Result<&dyn Backend, Error> {
        let circuit = circuit.circuit();
        let name = circuit.backend.base().name();
        let found = self.all().find(|backend| backend.name() == name);
        found.ok_or_else(|| Error::Backend {
            found: format!("{name} over {}", circuit.field.name()),
            expected: "halo2-ipa over pallas-base",
        })
    }

    /// All proof systems, in the order of [`BACKENDS`].
    pub fn all(&self) -> impl Iterator<Item = &dyn Backend> {
        let ipa: &dyn Backend = &self.ipa;
        std::iter::once(ipa).chain(self.with_ceremony.iter().map(|it| &**it as &dyn Backend))
    }

    /// The public parameters that each machine generates itself.
    #[must_use]
    pub fn generated_params(&self) -> &ParamsDir {
        self.ipa.params()
    }

    /// The file of public parameters for a circuit's k: Pasta's, or that of its ceremony in `ceremony_dir`.
    ///
    /// # Errors
    /// If the parameters cannot be read, or the circuit is for Midnight.
    #[cfg_attr(
        not(feature = "evm"),
        expect(unused_variables, reason = "only KZG has a ceremony")
    )]
    pub fn params_file(
        &self,
        circuit: &CheckedCircuit,
        ceremony_dir: &Path,
    ) -> io::Result<Vec<u8>> {
        let mut file = Vec::new();
        match circuit.circuit().backend.base() {
            aureole_ir::Backend::Halo2Ipa => {
                let params = self.generated_params().get(circuit.shape().k);
                params.map_err(io::Error::other)?.write(&mut file)?;
            }
            #[cfg(feature = "evm")]
            aureole_ir::Backend::Halo2Kzg { .. } | aureole_ir::Backend::KzgBls12381 => {
                use aureole_kzg::{ParamsDir, ParamsSource as _};
                let params = ParamsDir::open(ceremony_dir).and_then(|dir| dir.of(circuit));
                params.map_err(io::Error::other)?.write(&mut file)?;
            }
            _ => return Err(io::ErrorKind::Unsupported.into()),
        }
        Ok(file)
    }

    /// Makes a circuit's keys, and keeps the keys of all proof systems together within the budget.
    ///
    /// # Errors
    /// As [`Backend::keygen`].
    pub fn keygen(&self, circuit: &CheckedCircuit) -> Result<KeyFacts, Error> {
        let facts = self.of(circuit)?.keygen(circuit)?;
        self.make_room(
            circuit,
            self.key_cache_bytes.saturating_sub(facts.memory_bytes),
        );
        Ok(facts)
    }

    /// Drops warm proving keys of other circuits until they take at most `others_max` bytes.
    pub fn make_room(&self, circuit: &CheckedCircuit, mut others_max: u64) {
        for backend in self.all() {
            backend.make_room(circuit, others_max);
            others_max = others_max.saturating_sub(backend.warm_bytes());
        }
    }

    /// Does `work`, in which each step of our prover runs on the pool that `next` returns at that moment. With `None`
    /// a step stays on the caller's pool, as those of stock halo2 always do. The pools do not change a proof.
    pub fn with_changing_pools<T>(
        next: impl FnMut() -> Option<Arc<ThreadPool>> + 'static,
        work: impl FnOnce() -> T,
    ) -> T {
        aureole_ipa::with_changing_pools(next, work)
    }

    /// The circuits whose proving keys are warm.
    #[must_use]
    pub fn warm(&self) -> Vec<CircuitDigest> {
        self.all().flat_map(|backend| backend.warm()).collect()
    }

    /// Bytes of those keys.
    #[must_use]
    pub fn warm_bytes(&self) -> u64 {
        self.all().map(|backend| backend.warm_bytes()).sum()
    }
}

/// Names the crates of a proof system with their versions, and says if its proofs can be forged.
#[must_use]
pub fn crates(backend: &aureole_ir::Backend, setup: Setup) -> String {
    let (crates, setup) = match (backend.base(), setup) {
        #[cfg(feature = "evm")]
        (aureole_ir::Backend::Halo2Kzg { .. }, _) => (aureole_kzg::Curve::Bn254.crates(), setup),
        #[cfg(feature = "evm")]
        (aureole_ir::Backend::KzgBls12381, _) => (aureole_kzg::Curve::Bls12381.crates(), setup),
        #[cfg(feature = "midnight")]
        (aureole_ir::Backend::Midnight(_), _) => (aureole_midnight::CRATES, setup),
        _ => (aureole_ipa::CRATES, Setup::Ceremony),
    };
    match setup {
        Setup::Ceremony => crates.to_owned(),
        Setup::Unsafe => format!("{crates}, unsafe setup (forgeable)"),
    }
}

/// A file of a ceremony's parameters on this machine.
#[derive(Clone, Debug)]
pub struct CeremonyFile {
    /// The ceremony's name.
    pub ceremony: String,
    /// It is for circuits of up to 2^k rows.
    pub k: u32,
    /// SHA-256 of the file.
    pub digest: [u8; 32],
    /// Where it is.
    pub path: std::path::PathBuf,
}

/// The files of a folder that are worth copying to other machines: each ceremony's largest, and those that are
/// slow to cut from it.
///
/// # Errors
/// If the folder cannot be read.
#[cfg_attr(
    not(feature = "evm"),
    expect(unused_variables, reason = "only KZG has a ceremony")
)]
pub fn ceremony_files(folder: &Path) -> Result<Vec<CeremonyFile>, Error> {
    #[cfg(feature = "evm")]
    return kzg::files(folder);
    #[cfg(not(feature = "evm"))]
    Ok(Vec::new())
}

#[cfg(feature = "evm")]
mod kzg {
    use aureole_kzg::{Curve, Halo2Kzg, ParamsDir, UnsafeSetup};

    use super::{Backend, Error, Options, Path, Setup};

    pub(super) fn open(
        curve: Curve,
        folder: &Path,
        setup: Setup,
        options: Options,
    ) -> Result<Box<dyn Backend>, Error> {
        Ok(match setup {
            Setup::Ceremony => {
                Box::new(Halo2Kzg::with_options(ParamsDir::open(folder)?, options).over(curve))
            }
            Setup::Unsafe => {
                Box::new(Halo2Kzg::with_options(UnsafeSetup::beside(folder), options).over(curve))
            }
        })
    }

    pub(super) fn files(folder: &Path) -> Result<Vec<super::CeremonyFile>, Error> {
        let all = ParamsDir::open(folder)?.list()?;
        let worth = all.iter().filter(|file| {
            file.k >= file.curve.k_slow()
                || !all
                    .iter()
                    .any(|other| other.ceremony == file.ceremony && other.k > file.k)
        });
        let files = worth.map(|file| super::CeremonyFile {
            ceremony: file.ceremony.to_string(),
            k: file.k,
            digest: file.digest.0,
            path: file.path.clone(),
        });
        Ok(files.collect())
    }
}

#[cfg(feature = "midnight")]
mod midnight {
    use aureole_midnight::{Midnight, ParamsDir};

    use super::{Backend, Error, Options, Path, Setup};

    pub(super) fn open(
        folder: &Path,
        setup: Setup,
        options: Options,
    ) -> Result<Box<dyn Backend>, Error> {
        let params = match setup {
            Setup::Ceremony => ParamsDir::within(folder),
            Setup::Unsafe => ParamsDir::within(folder).forgeable(),
        };
        Ok(Box::new(Midnight::new(params, options)))
    }
}
