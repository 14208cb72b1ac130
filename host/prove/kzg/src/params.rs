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
#[cfg(feature = "bls12-381")]
mod midnight;
mod pairing;
mod points;
mod ptau;
mod published;
mod source;

use std::{
    fmt,
    io::{self, Write},
    path::Path,
};

use halo2_axiom::{halo2curves::bn256::Bn256, poly::kzg::commitment::ParamsKZG};
use sha2::{Digest, Sha256};

#[cfg(feature = "bls12-381")]
pub use self::midnight::MidnightFile;
pub(crate) use self::pairing::Points;
#[cfg(feature = "bls12-381")]
pub(crate) use self::pairing::{Base, Pairing, Powers};
pub use self::{
    ceremonies::{CEREMONIES, CeremonyName, KnownCeremony},
    dir::{ParamsDir, StoredParams},
    published::{NAME as CEREMONY, PublishedFile, published_files},
    source::{ParamsSource, UnsafeSetup},
};
use self::{
    file::{Check, ParamsFile},
    pairing::on_curve,
};
use crate::{Curve, Error, ParamsFault, limits::K_MAX};

/// Parameters for circuits of 2^k rows over one curve.
pub struct Params<O = Ceremony> {
    pub(crate) points: Points,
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
            file.params(file.rows(k)?, Check::All, Ceremony)
        };
        read().map_err(in_file(path))
    }

    /// As [`Params::read`], from a file's bytes. They must have the secret of this ceremony, which need not be known.
    ///
    /// # Errors
    /// What is wrong with the file.
    pub fn from_bytes(bytes: &[u8], ceremony: CeremonyName, k: u32) -> Result<Self, ParamsFault> {
        let mut file = ParamsFile::new(io::Cursor::new(bytes), bytes.len() as u64)?;
        file.admit(Some(ceremony))?;
        file.params(file.rows(Some(k))?, Check::All, Ceremony)
    }

    /// As [`Params::for_verifying`], from the secret's point alone. The caller has checked its fingerprint.
    pub(crate) fn of_secret(
        curve: Curve,
        secret: &[u8],
        k: u32,
        digest: ParamsDigest,
    ) -> Option<Self> {
        let points = on_curve!(curve, pairing::of_secret(secret))?;
        Some(Self::new(points, Ceremony).for_verifying(k, digest))
    }
}

impl Params<Forgeable> {
    /// Makes parameters over BN254 with a publicly known secret. They are the same each time, so other
    /// processes can make them too, and proofs made with them are recognized by their digest.
    ///
    /// # Errors
    /// [`Error::K`].
    pub fn make_forgeable(k: u32) -> Result<Self, Error> {
        Self::make_forgeable_over(Curve::Bn254, k)
    }

    /// As [`Params::make_forgeable`], over any curve.
    ///
    /// # Errors
    /// [`Error::K`].
    pub fn make_forgeable_over(curve: Curve, k: u32) -> Result<Self, Error> {
        check_k(k)?;
        Ok(Self::new(on_curve!(curve, forgeable::points(k)), Forgeable))
    }
}

impl<O: Origin> Params<O> {
    fn new(points: Points, origin: O) -> Self {
        let mut hashing = Hashing(Sha256::new());
        // Writing to a hash cannot fail.
        let _ = points.write(&mut hashing);
        let digest = ParamsDigest(hashing.0.finalize().into());
        Self {
            points,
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
        Ok(Self::new(self.points.cut(k), self.origin))
    }

    /// Stands in for the parameters with the same secret, this k and this digest. A verifier reads only three of their
    /// points, so it has no others and cannot make keys.
    pub(crate) fn for_verifying(&self, k: u32, digest: ParamsDigest) -> Self {
        Self {
            points: self.points.for_verifying(k),
            digest,
            origin: self.origin,
        }
    }

    /// They are for circuits of 2^k rows.
    #[must_use]
    pub fn k(&self) -> u32 {
        self.points.k()
    }

    /// Their identity.
    #[must_use]
    pub fn digest(&self) -> ParamsDigest {
        self.digest
    }

    /// The curve of their points.
    #[must_use]
    pub const fn curve(&self) -> Curve {
        self.points.curve()
    }

    /// Refuses a circuit of another curve or size.
    pub(crate) fn fit(&self, circuit: &aureole_ir::CheckedCircuit) -> Result<(), Error> {
        CeremonyName::of_secret(&self.points.secret())
            .serves(self.curve(), Curve::of(circuit.circuit())?)?;
        match circuit.shape().k == self.k() {
            true => Ok(()),
            false => Err(Error::ParamsSize {
                circuit: circuit.shape().k,
                params: self.k(),
            }),
        }
    }

    /// The parameters themselves, for code that calls halo2-axiom.
    ///
    /// # Panics
    /// If they are not over BN254.
    #[must_use]
    pub fn halo2(&self) -> &ParamsKZG<Bn256> {
        match &self.points {
            Points::Bn254(params, _) => params,
            #[cfg(feature = "bls12-381")]
            Points::Bls12381(_) => unreachable!("halo2-axiom is called only for BN254"),
        }
    }
}

impl Params {
    /// Writes them in halo2's own form, which is read faster than a `.ptau` file.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write(&self, to: &mut impl Write) -> io::Result<()> {
        self.points.write(to)
    }
}

impl<O: Origin> fmt::Debug for Params<O> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Params")
            .field("curve", &self.curve())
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

fn at(action: &'static str) -> impl FnOnce(io::Error) -> ParamsFault {
    move |source| ParamsFault::Io { action, source }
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
