//! The ceremonies that are accepted without a user's word: five states of Perpetual Powers of Tau over BN254, and
//! Midnight's over BLS12-381.
//!
//! Each contribution changes the secret, so each state gives other keys. All files of a state have the
//! same point of the secret in the second group. Its SHA-256 is the state's fingerprint.

use std::{fmt, str::FromStr, sync::LazyLock};

use sha2::{Digest as _, Sha256};

use super::{ParamsDigest, forgeable, pairing::on_curve, published};
use crate::{Curve, Error};

/// A ceremony that is accepted by its fingerprint.
#[derive(Debug, PartialEq, Eq)]
pub struct KnownCeremony {
    /// What circuits call it.
    pub name: &'static str,
    /// The curve of its points.
    pub curve: Curve,
    /// What it is.
    pub title: &'static str,
    /// The name of its files, with `K` in the place of k.
    pub files: &'static str,
    /// SHA-256 of the secret's point in the second group, as the files have it.
    pub fingerprint: &'static str,
    /// Whether no published hash confirms the file that the fingerprint was taken from.
    pub provenance_only: bool,
    /// How the fingerprint is known.
    pub known_by: &'static str,
}

/// The known ceremonies. The first of each curve is its default.
pub static CEREMONIES: &[KnownCeremony] = &[
    KnownCeremony {
        name: "hermez",
        curve: Curve::Bn254,
        title: published::NAME,
        files: "powersOfTau28_hez_final_K.ptau",
        fingerprint: "f9f0416d47fc9128e4fcac130f1ea9a0cd0c015dfe9c53a6b81476099b080979",
        provenance_only: false,
        known_by: "the hashes that snarkjs publishes",
    },
    KnownCeremony {
        name: "pse-halo2",
        curve: Curve::Bn254,
        title: "Perpetual Powers of Tau (PSE's files for halo2, which EZKL uses)",
        files: "perpetual-powers-of-tau-raw-K",
        fingerprint: "674be8f6c3ffd4f1acaf773a62b36ad81810523532f5e54fda766ddbdf469a6d",
        provenance_only: false,
        known_by: "two files whose hashes EZKL publishes",
    },
    KnownCeremony {
        name: "pse-80",
        curve: Curve::Bn254,
        title: "Perpetual Powers of Tau (80 contributions, PSE)",
        files: "ppot_0080_K.ptau",
        fingerprint: "30835852301900ac5360320cc74ca72434e57e486ce7fd3012113bfe7dc6a49f",
        provenance_only: false,
        known_by: "a file whose hash Nightfall 4 publishes",
    },
    KnownCeremony {
        name: "axiom-78",
        curve: Curve::Bn254,
        title: "Perpetual Powers of Tau (challenge 78, Axiom)",
        files: "challenge_0078/kzg_bn254_K.srs",
        fingerprint: "d02002724099cd254dfc0b233815db6914edb23a017bf9f074163ef6f46870f2",
        provenance_only: true,
        known_by: "provenance only: files in Axiom's repository halo2-browser",
    },
    KnownCeremony {
        name: "axiom-85",
        curve: Curve::Bn254,
        title: "Perpetual Powers of Tau (challenge 85, Axiom)",
        files: "challenge_0085/kzg_bn254_K.srs",
        fingerprint: "c1d4347b4ac6f45ff3f8739e865cad3446b4b3766acb0e79161de3a5c20c1e2f",
        provenance_only: true,
        known_by: "provenance only: a file in Axiom's repository halo2-browser",
    },
    #[cfg(feature = "bls12-381")]
    KnownCeremony {
        name: aureole_ir::Midnight::CEREMONY,
        curve: Curve::Bls12381,
        title: "Midnight's trusted setup over BLS12-381",
        files: "bls_midnight_2pK",
        fingerprint: "5abf60774c6386ee3686151c4d0ec74ab01e7580e4a3e0d5eb92983be1903a4e",
        provenance_only: false,
        known_by: "the hashes that Midnight publishes",
    },
];

/// A ceremony. As text it is a known ceremony's name, or else its fingerprint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CeremonyName(pub(super) [u8; 32]);

// === impl CeremonyName ===

impl CeremonyName {
    /// The ceremony with this fingerprint of 64 hex digits, known or not.
    #[must_use]
    pub fn from_fingerprint(digits: &str) -> Option<Self> {
        let mut fingerprint = [0; 32];
        hex::decode_to_slice(digits, &mut fingerprint).ok()?;
        Some(Self(fingerprint))
    }

    /// Its entry among the [`CEREMONIES`].
    #[must_use]
    pub fn known(self) -> Option<&'static KnownCeremony> {
        let fingerprint = hex::encode(self.0);
        CEREMONIES
            .iter()
            .find(|known| known.fingerprint == fingerprint)
    }

    /// The ceremony that a circuit's keys are made with.
    ///
    /// # Errors
    /// [`Error::Backend`], [`Error::NoCeremony`], or [`Error::OtherCurve`] for a known ceremony of that curve.
    pub fn of(circuit: &aureole_ir::Circuit) -> Result<Self, Error> {
        Self::or_default(Curve::of(circuit)?, circuit.ceremony.as_deref())
    }

    /// Whether it stands for the parameters of `--unsafe-setup`, whose secret is public.
    #[must_use]
    pub fn is_forgeable(self) -> bool {
        static ALL: LazyLock<Vec<CeremonyName>> = LazyLock::new(|| {
            Curve::ALL
                .iter()
                .copied()
                .map(CeremonyName::forgeable)
                .collect()
        });
        ALL.contains(&self)
    }

    pub(super) fn forgeable(curve: Curve) -> Self {
        on_curve!(curve, forgeable::fingerprint())
    }

    /// The ceremony with this secret's point in the second group.
    pub(crate) fn of_secret(point: &[u8]) -> Self {
        Self(Sha256::digest(point).into())
    }

    /// Whether the circuits over its curve use it that name no ceremony.
    #[must_use]
    pub fn is_default(self) -> bool {
        self.known()
            .is_some_and(|known| known.name == known.curve.facts().ceremony)
    }

    /// The ceremony of the circuits over a curve that name none.
    #[must_use]
    pub fn default_over(curve: Curve) -> Self {
        let Ok(ceremony) = curve.facts().ceremony.parse() else {
            unreachable!("each default is a known ceremony");
        };
        ceremony
    }

    /// Its files have published hashes, and are kept in the folder of all ceremonies itself.
    pub(super) fn is_hermez(self) -> bool {
        self == Self::default_over(Curve::Bn254)
    }

    /// The ceremony of a circuit over this curve with this name, or with none.
    pub(super) fn or_default(curve: Curve, name: Option<&str>) -> Result<Self, Error> {
        let ceremony: Self = name.unwrap_or(curve.facts().ceremony).parse()?;
        ceremony.serves(ceremony.known().map_or(curve, |known| known.curve), curve)?;
        Ok(ceremony)
    }

    /// Refuses it if its parameters are over another curve than the needed one.
    pub(super) fn serves(self, found: Curve, needed: Curve) -> Result<(), Error> {
        match found == needed {
            true => Ok(()),
            false => Err(Error::OtherCurve {
                ceremony: self.to_string(),
                found,
                needed,
            }),
        }
    }

    /// The digest of its parameters for 2^k rows, if it has published that.
    #[cfg_attr(
        not(feature = "bls12-381"),
        expect(unused_variables, reason = "only Midnight has")
    )]
    pub(super) fn published_digest(self, k: u32) -> Option<ParamsDigest> {
        #[cfg(feature = "bls12-381")]
        if self == Self::default_over(Curve::Bls12381) {
            return super::MidnightFile::of(k).map(|file| ParamsDigest(file.digest()));
        }
        None
    }

    /// Names its smallest file with at least 2^k rows.
    pub(super) fn file(self, k: u32) -> String {
        match self.known() {
            Some(_) if self.is_hermez() => published::file(k),
            Some(known) if known.files.ends_with(".ptau") => {
                known.files.replace('K', &format!("{k:02}"))
            }
            Some(known) => known.files.replace('K', &k.to_string()),
            None => format!("a file with the fingerprint {self}"),
        }
    }
}

impl FromStr for CeremonyName {
    type Err = Error;

    /// Each ceremony has one spelling, because its name is part of a circuit's digest.
    fn from_str(name: &str) -> Result<Self, Error> {
        let known = CEREMONIES.iter().find(|known| known.name == name);
        Self::from_fingerprint(known.map_or(name, |known| known.fingerprint))
            .filter(|ceremony| ceremony.to_string() == name)
            .ok_or_else(|| Error::NoCeremony {
                name: name.chars().take(64).collect(),
            })
    }
}

impl fmt::Display for CeremonyName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.known() {
            Some(known) => f.pad(known.name),
            None => f.pad(&hex::encode(self.0)),
        }
    }
}
