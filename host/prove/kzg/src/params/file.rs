//! An open file of parameters in either form: whose they are, and their points for a k.

use std::{
    fs::File,
    io::{Read, Seek, SeekFrom},
    path::Path,
};

use halo2_axiom::{
    halo2curves::bn256::{Bn256, G1Affine},
    poly::kzg::commitment::ParamsKZG,
};
use sha2::{Digest as _, Sha256};

use super::{
    CeremonyName, Powers, at, from_parts, halo2,
    points::{G1_BYTES, G2_BYTES, check_evaluations, check_powers, read_g1, read_g2},
    ptau, published,
};
use crate::{K_MAX, ParamsFault};

/// A file whose sizes are checked.
pub(super) struct ParamsFile<R> {
    reader: R,
    places: PointOffsets,
    pub(super) ceremony: CeremonyName,
}

/// Where the points of a file begin.
pub(super) struct PointOffsets {
    /// The file has 2^k powers.
    pub(super) k: u32,
    pub(super) g1: u64,
    pub(super) g2: u64,
    pub(super) form: Form,
}

/// The form of a file, which says where its points for evaluations are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// They follow the powers, and serve the file's own k.
    Halo2,
    /// A prepared file has a section with those of every k.
    Ptau { evaluations: Option<u64> },
}

// === impl ParamsFile ===

impl ParamsFile<File> {
    pub(super) fn open(path: &Path) -> Result<Self, ParamsFault> {
        let file = File::open(path).map_err(at("open"))?;
        let length = file.metadata().map_err(at("open"))?.len();
        Self::new(file, length)
    }
}

impl<R: Read + Seek> ParamsFile<R> {
    pub(super) fn new(mut reader: R, length: u64) -> Result<Self, ParamsFault> {
        let mut start = [0; 4];
        reader
            .read_exact(&mut start)
            .map_err(|_| ParamsFault::Unknown)?;
        let places = match &start {
            b"ptau" => ptau::places(&mut reader, length)?,
            _ => halo2::places(u32::from_le_bytes(start), length)?,
        };
        let mut secret = [0; G2_BYTES as usize];
        reader
            .seek(SeekFrom::Start(places.g2 + G2_BYTES))
            .map_err(at("read"))?;
        reader.read_exact(&mut secret).map_err(at("read"))?;
        let ceremony = CeremonyName(Sha256::digest(secret).into());
        Ok(Self {
            reader,
            places,
            ceremony,
        })
    }

    /// Refuses a file that is not of the trusted ceremony, or without one, of a known ceremony. Where
    /// the file's hash is published, it must match too.
    pub(super) fn admit(&mut self, trusted: Option<CeremonyName>) -> Result<(), ParamsFault> {
        let file = published::file(self.places.k);
        match trusted {
            Some(trusted) => self.belongs_to(trusted)?,
            None if self.ceremony.known().is_none() => {
                let fingerprint = self.ceremony.to_string();
                return Err(ParamsFault::Secret { fingerprint, file });
            }
            None => {}
        }
        if self.ceremony.is_default() && self.places.form != Form::Halo2 {
            let found = ptau::hash(&mut self.reader)?;
            if published::hash(self.places.k) != Some(found.as_str()) {
                return Err(ParamsFault::Unpublished { found, file });
            }
        }
        Ok(())
    }

    pub(super) fn belongs_to(&self, expected: CeremonyName) -> Result<(), ParamsFault> {
        match self.ceremony == expected {
            true => Ok(()),
            false => Err(ParamsFault::OtherCeremony {
                found: self.ceremony.to_string(),
                expected: expected.to_string(),
            }),
        }
    }

    /// For how many rows the file is read: as many as asked for, or as it has.
    pub(super) fn rows(&self, wanted: Option<u32>) -> Result<u32, ParamsFault> {
        let found = self.places.k;
        match wanted.unwrap_or(found.min(K_MAX)) {
            k if k <= found => Ok(k),
            needed => Err(ParamsFault::TooSmall {
                found,
                needed,
                file: self.ceremony.file(needed),
            }),
        }
    }

    /// Whether smaller parameters are read from it without a transform.
    pub(super) fn has_every_size(&self) -> bool {
        matches!(
            self.places.form,
            Form::Ptau {
                evaluations: Some(_)
            }
        )
    }

    /// Reads parameters for 2^k rows, and checks that all points belong to the secret.
    pub(super) fn read(&mut self, k: u32) -> Result<ParamsKZG<Bn256>, ParamsFault> {
        let powers = self.powers(k)?;
        check_powers(&powers)?;
        let evaluations = self.evaluations(k)?;
        if let Some(evaluations) = &evaluations {
            check_evaluations(k, &powers.g1, evaluations)?;
        }
        Ok(from_parts(powers, evaluations))
    }

    /// Reads parameters whose digest the caller checks. Here each point is only held to its curve.
    pub(super) fn read_unchecked(&mut self, k: u32) -> Result<ParamsKZG<Bn256>, ParamsFault> {
        Ok(from_parts(self.powers(k)?, self.evaluations(k)?))
    }

    fn powers(&mut self, k: u32) -> Result<Powers, ParamsFault> {
        Ok(Powers {
            g1: read_g1(self.seek(self.places.g1)?, 1 << k)?,
            g2: read_g2(self.seek(self.places.g2)?)?,
        })
    }

    fn evaluations(&mut self, k: u32) -> Result<Option<Vec<G1Affine>>, ParamsFault> {
        match self.places.form {
            Form::Halo2 if k == self.places.k => {
                read_g1(self.seek(self.places.g1 + (G1_BYTES << k))?, 1 << k).map(Some)
            }
            Form::Ptau {
                evaluations: Some(section),
            } => ptau::evaluations(&mut self.reader, section, k).map(Some),
            _ => Ok(None),
        }
    }

    fn seek(&mut self, offset: u64) -> Result<&mut R, ParamsFault> {
        self.reader
            .seek(SeekFrom::Start(offset))
            .map_err(at("read"))?;
        Ok(&mut self.reader)
    }
}
