//! An open file of parameters in either form: whose they are, and their points for a k.

use std::{
    fs::File,
    io::{Read, Seek, SeekFrom},
    path::Path,
};

use super::{
    CeremonyName, Origin, Params, at, halo2,
    pairing::{Pairing, Points, Powers, assemble, on_curve},
    points::{check_evaluations, check_group, check_powers, read_g1, read_g2_bytes},
    ptau, published,
};
use crate::{Curve, K_MAX, ParamsFault};

/// A file whose sizes are checked.
pub(super) struct ParamsFile<R> {
    reader: R,
    places: PointOffsets,
    /// The generator and the secret's point of the second group.
    g2: [Vec<u8>; 2],
    pub(super) ceremony: CeremonyName,
}

/// What is checked of a file's points. Each is always held to its curve.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Check {
    /// The caller compares the digest.
    Nothing,
    /// That they belong to the secret.
    Powers,
    /// Also that each is in its group, which takes longer than the rest. A kept file passed this at its import.
    All,
}

trait Source: Read + Seek {}

impl<R: Read + Seek> Source for R {}

/// Where the points of a file begin.
pub(super) struct PointOffsets {
    pub(super) curve: Curve,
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
            _ => halo2::places(&mut reader, u32::from_le_bytes(start), length)?,
        };
        reader
            .seek(SeekFrom::Start(places.g2))
            .map_err(at("read"))?;
        let g2 = on_curve!(places.curve, read_g2_bytes(&mut reader, places.form))?;
        Ok(Self {
            reader,
            places,
            ceremony: CeremonyName::of_secret(&g2[1]),
            g2,
        })
    }

    pub(super) const fn curve(&self) -> Curve {
        self.places.curve
    }

    /// Refuses a file that is not of the trusted ceremony, or without one, of a known ceremony. Where
    /// the file's hash is published, it must match too.
    pub(super) fn admit(&mut self, trusted: Option<CeremonyName>) -> Result<(), ParamsFault> {
        let file = CeremonyName::default_over(self.curve()).file(self.places.k);
        match trusted {
            Some(trusted) => self.belongs_to(trusted)?,
            None if self.ceremony.known().is_none() => {
                let fingerprint = self.ceremony.to_string();
                return Err(ParamsFault::Secret { fingerprint, file });
            }
            None => {}
        }
        if self.ceremony.is_hermez() && self.places.form != Form::Halo2 {
            let found = ptau::hash(&mut self.reader)?;
            if published::hash(self.places.k) != Some(found.as_str()) {
                return Err(ParamsFault::Unpublished { found, file });
            }
        }
        Ok(())
    }

    pub(super) fn belongs_to(&self, expected: CeremonyName) -> Result<(), ParamsFault> {
        match expected.known() {
            _ if self.ceremony == expected => Ok(()),
            Some(known) if known.curve != self.curve() => Err(ParamsFault::OtherCurve {
                found: self.curve(),
                needed: known.curve,
                file: expected.file(self.places.k),
            }),
            _ => Err(ParamsFault::OtherCeremony {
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

    /// Reads parameters for 2^k rows. Where their digest is published, that is the only check that they need.
    pub(super) fn params<O: Origin>(
        &mut self,
        k: u32,
        check: Check,
        origin: O,
    ) -> Result<Params<O>, ParamsFault> {
        let published = self.ceremony.published_digest(k);
        let check = published.map_or(check, |_| Check::Nothing);
        let points = on_curve!(
            self.curve(),
            read(&mut self.reader, &self.places, &self.g2, k, check)
        );
        match (points.map(|points| Params::new(points, origin)), published) {
            (Ok(params), Some(digest)) if params.digest() != digest => Err(ParamsFault::Altered),
            (Err(ParamsFault::Point { .. }), Some(_)) => Err(ParamsFault::Altered),
            (params, _) => params,
        }
    }
}

fn read<E: Pairing>(
    file: &mut dyn Source,
    places: &PointOffsets,
    g2: &[Vec<u8>; 2],
    k: u32,
    check: Check,
) -> Result<Points, ParamsFault> {
    let (rows, each) = (1_usize << k, E::CURVE.facts().point_bytes as u64);
    let mut points_at = |offset: u64| {
        file.seek(SeekFrom::Start(offset)).map_err(at("read"))?;
        let points = read_g1::<E>(file, places.form, rows)?;
        if check == Check::All {
            check_group::<E>(&points)?;
        }
        Ok::<_, ParamsFault>(points)
    };
    let second = |index: usize| E::read_g2(&g2[index]).ok_or(ParamsFault::Point { index });
    let powers = Powers::<E> {
        g1: points_at(places.g1)?,
        g2: [second(0)?, second(1)?],
    };
    if check != Check::Nothing {
        check_powers(&powers)?;
    }
    let evaluations = match places.form {
        Form::Halo2 if k == places.k => Some(points_at(places.g1 + (each << k))?),
        Form::Ptau {
            evaluations: Some(section),
        } => {
            // The section has those of 1, 2, 4 and more rows in turn, in snarkjs' order.
            let points = points_at(section + (each << k) - each)?;
            let of_row = |row: usize| points[row.wrapping_mul(E::ROOT_EXPONENT) % rows];
            Some(Vec::from_iter((0..rows).map(of_row)))
        }
        _ => None,
    };
    if let Some(evaluations) = evaluations.as_ref().filter(|_| check != Check::Nothing) {
        check_evaluations::<E>(k, &powers.g1, evaluations)?;
    }
    Ok(assemble(powers, evaluations))
}
