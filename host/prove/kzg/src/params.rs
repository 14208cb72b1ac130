//! The public parameters: powers of a secret that must be destroyed.
//!
//! They come from a ceremony, and a user brings the file: a `.ptau` file as snarkjs has them, or one in
//! halo2's own form. The secret would allow forged proofs, so [`Params`] can only be loaded from a
//! known ceremony's file, or one that the user trusts by its fingerprint.
//! Parameters that this process made itself are of another type,
//! `Params<Forgeable>`, and so is every key made with them.

mod ceremonies;
mod dir;
mod file;
mod folder;
mod forgeable;
mod halo2;
mod points;
mod ptau;
mod published;
mod source;

use std::{
    fmt,
    io::{self, Write},
    path::Path,
    sync::{Arc, OnceLock},
};

use aureole_kernels::{Affine, Arithmetic, Bn254, lagrange_basis};
use aureole_plonk::Generators;
use halo2_axiom::{
    halo2curves::bn256::{Bn256, G1Affine, G2Affine},
    poly::{
        commitment::{Params as _, ParamsProver as _},
        kzg::commitment::ParamsKZG,
    },
};
use rand_core::{OsRng, RngCore};
use sha2::{Digest, Sha256};

use self::file::ParamsFile;
pub use self::{
    ceremonies::{CEREMONIES, CeremonyName, KnownCeremony},
    dir::{ParamsDir, StoredParams},
    published::{NAME as CEREMONY, PublishedFile, published_files},
    source::{ParamsSource, UnsafeSetup},
};
use crate::{Error, ParamsFault, limits::K_MAX, own};

/// Parameters for circuits of 2^k rows.
pub struct Params<O = Ceremony> {
    kzg: ParamsKZG<Bn256>,
    /// The same points for our prover, from its first key on.
    generators: OnceLock<Arc<Generators<Bn254>>>,
    digest: ParamsDigest,
    origin: O,
}

/// Parameters of a ceremony: proofs made with them hold if one of its contributors was honest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ceremony;

/// Parameters whose secret is known, so proofs can be forged. They are for tests and trials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Forgeable;

/// Whether the secret of parameters may be known.
pub trait Origin: Copy + fmt::Debug + Send + Sync {
    /// Whether proofs can be forged.
    const FORGEABLE: bool;
}

/// SHA-256 of the parameters in halo2's own form: what [`Params::write`] writes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ParamsDigest(pub [u8; 32]);

/// Returns the same bytes each time.
struct FixedRng;

/// The powers of a secret, in both groups.
struct Powers {
    g1: Vec<G1Affine>,
    /// The generator, and its product with the secret.
    g2: [G2Affine; 2],
}

/// A writer that only hashes.
struct Hashing(Sha256);

impl Origin for Ceremony {
    const FORGEABLE: bool = false;
}

impl Origin for Forgeable {
    const FORGEABLE: bool = true;
}

// === impl Params ===

impl Params {
    /// Reads a ceremony's file for circuits of 2^k rows. It may be made for more. Without a k, all rows are
    /// read that the file has, up to [`K_MAX`].
    ///
    /// It must have the secret of one of the [`CEREMONIES`], and every point is checked. A larger file in
    /// halo2's own form takes a transform of 2^k points, seconds at k = 14.
    ///
    /// # Errors
    /// [`Error::K`] or [`Error::Params`], which says what is wrong and what to take.
    pub fn read(path: &Path, k: impl Into<Option<u32>>) -> Result<Self, Error> {
        let k = k.into();
        k.map_or(Ok(()), check_k)?;
        let read = || {
            let mut file = ParamsFile::open(path)?;
            file.admit(None)?;
            file.read(file.rows(k)?)
        };
        let kzg = read().map_err(in_file(path))?;
        Ok(Self::new(kzg, Ceremony))
    }

    /// As [`Params::read`], from a file's bytes. They must have the secret of this ceremony, which need not be known.
    ///
    /// # Errors
    /// What is wrong with the file.
    pub fn from_bytes(bytes: &[u8], ceremony: CeremonyName, k: u32) -> Result<Self, ParamsFault> {
        let mut file = ParamsFile::new(io::Cursor::new(bytes), bytes.len() as u64)?;
        file.admit(Some(ceremony))?;
        Ok(Self::new(file.read(file.rows(Some(k))?)?, Ceremony))
    }

    /// As [`Params::for_verifying`], from the secret's point alone. The caller has checked its fingerprint.
    pub(crate) fn of_secret(secret: G2Affine, k: u32, digest: ParamsDigest) -> Self {
        let powers = Powers {
            g1: vec![G1Affine::generator()],
            g2: [G2Affine::generator(), secret],
        };
        Self::new(from_parts(powers, Some(Vec::new())), Ceremony).for_verifying(k, digest)
    }
}

impl Params<Forgeable> {
    /// Makes parameters with a publicly known secret. They are the same each time, so other
    /// processes can make them too, and proofs made with them are recognized by their digest.
    ///
    /// # Errors
    /// [`Error::K`].
    pub fn make_forgeable(k: u32) -> Result<Self, Error> {
        check_k(k)?;
        Ok(Self::new(forgeable::params(k), Forgeable))
    }
}

impl<O: Origin> Params<O> {
    fn new(kzg: ParamsKZG<Bn256>, origin: O) -> Self {
        let mut hashing = Hashing(Sha256::new());
        // Writing to a hash cannot fail.
        let _ = kzg.write(&mut hashing);
        let digest = ParamsDigest(hashing.0.finalize().into());
        Self {
            kzg,
            generators: OnceLock::new(),
            digest,
            origin,
        }
    }

    /// The same secret for circuits of fewer rows. Takes a transform of 2^k points.
    ///
    /// # Errors
    /// [`Error::ParamsSize`] for more rows than these have.
    pub fn downsized(&self, k: u32) -> Result<Self, Error> {
        check_k(k)?;
        if k > self.k() {
            return Err(Error::ParamsSize {
                circuit: k,
                params: self.k(),
            });
        }
        let powers = Powers {
            g1: self.kzg.get_g().iter().copied().take(1 << k).collect(),
            g2: [self.halo2().g2(), self.halo2().s_g2()],
        };
        Ok(Self::new(from_powers(powers), self.origin))
    }

    /// Stands in for the parameters with the same secret, this k and this digest. A verifier reads only three of their
    /// points, so it has no others and cannot make keys.
    pub(crate) fn for_verifying(&self, k: u32, digest: ParamsDigest) -> Self {
        let (small, generator) = (&self.kzg, vec![G1Affine::generator()]);
        Self {
            kzg: small.from_parts(k, generator, Some(Vec::new()), small.g2(), small.s_g2()),
            generators: OnceLock::new(),
            digest,
            origin: self.origin,
        }
    }

    /// They are for circuits of 2^k rows.
    #[must_use]
    pub fn k(&self) -> u32 {
        self.kzg.k()
    }

    /// Their identity.
    #[must_use]
    pub fn digest(&self) -> ParamsDigest {
        self.digest
    }

    /// The parameters themselves, for code that calls halo2-axiom.
    #[must_use]
    pub fn halo2(&self) -> &ParamsKZG<Bn256> {
        &self.kzg
    }

    pub(crate) fn generators(&self) -> Arc<Generators<Bn254>> {
        let make = || own::generators(Arithmetic::fastest(), &self.kzg);
        Arc::clone(self.generators.get_or_init(make))
    }
}

impl Params {
    /// Writes them in halo2's own form, which is read faster than a `.ptau` file.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write(&self, to: &mut impl Write) -> io::Result<()> {
        self.kzg.write(to)
    }
}

impl<O: Origin> fmt::Debug for Params<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Params")
            .field("k", &self.k())
            .field("digest", &self.digest)
            .field("origin", &self.origin)
            .finish_non_exhaustive()
    }
}

fn check_k(k: u32) -> Result<(), Error> {
    match k {
        1..=K_MAX => Ok(()),
        _ => Err(Error::K { k, max: K_MAX }),
    }
}

fn in_file(path: &Path) -> impl FnOnce(ParamsFault) -> Error {
    let path = path.to_owned();
    move |fault| Error::Params { path, fault }
}

fn from_powers(powers: Powers) -> ParamsKZG<Bn256> {
    from_parts(powers, None)
}

/// halo2-axiom puts parameters together through others only, which leave no trace in them.
fn from_parts(powers: Powers, evaluations: Option<Vec<G1Affine>>) -> ParamsKZG<Bn256> {
    let k = powers.g1.len().ilog2();
    let [g2, s_g2] = powers.g2;
    // halo2-axiom's slower transform remains for points that ours cannot take.
    let evaluations = evaluations.or_else(|| {
        let g1 = Vec::from_iter(powers.g1.iter().map(|&G1Affine { x, y }| Affine { x, y }));
        let basis = lagrange_basis::<Bn254>(Arithmetic::fastest(), &g1)?.into_iter();
        Some(basis.map(|Affine { x, y }| G1Affine { x, y }).collect())
    });
    ParamsKZG::setup(1, OsRng).from_parts(k, powers.g1, evaluations, g2, s_g2)
}

fn at(action: &'static str) -> impl FnOnce(io::Error) -> ParamsFault {
    move |source| ParamsFault::Io { action, source }
}

// === impl FixedRng ===

impl RngCore for FixedRng {
    fn next_u32(&mut self) -> u32 {
        7
    }

    fn next_u64(&mut self) -> u64 {
        7
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        bytes.fill(7);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}

// === impl Hashing ===

impl Write for Hashing {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.update(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

// === impl ParamsDigest ===

impl ParamsDigest {
    /// Reads 64 hex digits.
    #[must_use]
    pub fn from_hex(digits: &str) -> Option<Self> {
        let mut digest = [0; 32];
        hex::decode_to_slice(digits, &mut digest).ok()?;
        Some(Self(digest))
    }
}

impl fmt::Display for ParamsDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for ParamsDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
