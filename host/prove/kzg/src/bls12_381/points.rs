//! Points as bytes, and the points of parameters.
//!
//! A point is x and y with 48 big-endian bytes each, and the point at infinity is all zeros. That is how Ethereum's
//! precompiled contracts have them, without their padding, and also how Midnight's files have them.

use std::{
    io::{self, Write},
    sync::{Arc, OnceLock},
};

use aureole_kernels::{Affine, Arithmetic, Bls12381, Coordinate, integer_from_bytes};
use aureole_openings::Midnight;
use aureole_plonk::Generators;
use halo2_axiom::halo2curves::group::{
    Curve as _, UncompressedEncoding, prime::PrimeCurveAffine as _,
};
use midnight_curves_03::{Bls12, Fq, G1Affine, G1Projective, G2Affine, msm::msm_best};
use midnight_proofs_08::poly::kzg::params::ParamsKZG;
use rayon::prelude::*;

use crate::{
    Curve,
    params::{self, Base, Pairing, Powers},
};

pub(crate) const POINT_BYTES: usize = Curve::Bls12381.facts().point_bytes;
const COORDINATE_BYTES: usize = POINT_BYTES / 2;

/// The bits of a point's first byte that mark other encodings for blst. The chain takes none of those.
const FLAGS: u8 = 0xe0;

type KernelBase = <Bls12381 as aureole_kernels::Curve>::Base;
pub(super) type KernelScalar = <Bls12381 as aureole_kernels::Curve>::Scalar;

/// The points of parameters.
pub(crate) struct Points {
    pub(crate) k: u32,
    pub(crate) powers: Powers<Bls12>,
    evaluations: Vec<G1Affine>,
    /// The same for our prover, from its first key on.
    generators: OnceLock<Arc<Generators<Bls12381>>>,
}

pub(crate) fn write_point(point: &G1Affine) -> [u8; POINT_BYTES] {
    let mut bytes = [0; POINT_BYTES];
    if !bool::from(point.is_identity()) {
        bytes.copy_from_slice(point.to_uncompressed().as_ref());
    }
    bytes
}

/// A point of the group in its one encoding. The chain's functions take exactly the same bytes.
pub(super) fn read_point(bytes: &[u8]) -> Option<G1Affine> {
    Bls12::read_g1(bytes).filter(Bls12::is_in_group)
}

fn uncompressed<P: UncompressedEncoding>(bytes: &[u8]) -> Option<P::Uncompressed> {
    let mut encoding = P::Uncompressed::default();
    let is_plain = bytes.len() == encoding.as_ref().len() && bytes[0] & FLAGS == 0;
    is_plain.then(|| {
        encoding.as_mut().copy_from_slice(bytes);
        encoding
    })
}

fn big_endian(coordinate: KernelBase) -> impl Iterator<Item = u8> {
    let words = coordinate.canonical().into_iter().rev();
    words.flat_map(u64::to_be_bytes)
}

fn words(little_endian: &[u8]) -> [u64; 6] {
    std::array::from_fn(|word| u64::from_le_bytes(little_endian.as_chunks().0[word]))
}

pub(super) fn scalar_for_kernels(scalar: Fq) -> KernelScalar {
    aureole_kernels::Field::from_integer(integer_from_bytes(&scalar.to_bytes_le()))
}

pub(super) fn scalar_of_kernels(scalar: KernelScalar) -> Fq {
    super::element(&aureole_ir::FieldElement::from_limbs(
        aureole_kernels::Field::integer(scalar),
    ))
}

// === impl Points ===

impl Points {
    pub(crate) fn write(&self, to: &mut impl Write) -> io::Result<()> {
        to.write_all(&self.k.to_le_bytes())?;
        for point in self.powers.g1.iter().chain(&self.evaluations) {
            to.write_all(&write_point(point))?;
        }
        let mut second = self.powers.g2.iter();
        second.try_for_each(|point| to.write_all(&Bls12::write_g2(point)))
    }

    pub(crate) fn for_verifying(&self, k: u32) -> Self {
        let (g1, g2) = (Vec::new(), self.powers.g2);
        Self {
            k,
            powers: Powers { g1, g2 },
            evaluations: Vec::new(),
            generators: OnceLock::new(),
        }
    }

    pub(crate) fn generators(&self) -> Arc<Generators<Bls12381>> {
        Arc::clone(self.generators.get_or_init(|| {
            let [powers, evaluations] = [&self.powers.g1, &self.evaluations]
                .map(|points| Vec::from_iter(points.iter().copied().map(Bls12::for_kernels)));
            Arc::new(Generators::new(
                Arithmetic::fastest(),
                &powers,
                &evaluations,
            ))
        }))
    }

    pub(super) fn for_stock(&self) -> ParamsKZG<Bls12> {
        for_stock(self.k, &self.powers, Some(&self.evaluations))
    }
}

fn for_stock(k: u32, powers: &Powers<Bls12>, evaluations: Option<&[G1Affine]>) -> ParamsKZG<Bls12> {
    let projective = |points: &[G1Affine]| points.par_iter().map(G1Projective::from).collect();
    let [generator, secret] = powers.g2.map(Into::into);
    ParamsKZG::from_parts(
        k,
        projective(&powers.g1),
        evaluations.map(projective),
        generator,
        secret,
    )
}

// === impl Bls12 ===

impl Pairing for Bls12 {
    const CURVE: Curve = Curve::Bls12381;
    const ROOT_EXPONENT: usize = 192_310_269;

    type Kernels = Bls12381;

    fn read_g1(bytes: &[u8]) -> Option<G1Affine> {
        if bytes == [0; POINT_BYTES] {
            return Some(G1Affine::identity());
        }
        // Despite its name, this holds the point to the curve.
        G1Affine::from_uncompressed_unchecked(&uncompressed::<G1Affine>(bytes)?).into()
    }

    fn is_in_group(point: &G1Affine) -> bool {
        point.is_torsion_free().into()
    }

    fn read_g2(bytes: &[u8]) -> Option<G2Affine> {
        <G2Affine as UncompressedEncoding>::from_uncompressed(&uncompressed::<G2Affine>(bytes)?)
            .into()
    }

    fn write_g2(point: &G2Affine) -> Vec<u8> {
        UncompressedEncoding::to_uncompressed(point)
            .as_ref()
            .to_vec()
    }

    fn translate_ptau(point: &mut [u8]) {
        for coordinate in point.as_chunks_mut::<COORDINATE_BYTES>().0 {
            let words = words(coordinate);
            // A number that is not below the modulus stays one.
            *coordinate = [u8::MAX; COORDINATE_BYTES];
            if words.iter().rev().lt(KernelBase::ORDER.iter().rev()) {
                let bytes = big_endian(KernelBase::from_words(words));
                coordinate
                    .iter_mut()
                    .zip(bytes)
                    .for_each(|(to, byte)| *to = byte);
            }
        }
        // In the second group, snarkjs has each coordinate's real part first.
        if point.len() > POINT_BYTES {
            point
                .chunks_mut(POINT_BYTES)
                .for_each(|it| it.rotate_left(COORDINATE_BYTES));
        }
    }

    fn multiexp(scalars: &[Fq], points: &[G1Affine]) -> G1Projective {
        msm_best(scalars, points)
    }

    fn for_kernels(point: G1Affine) -> Base<Self> {
        let [x, y] =
            [point.x(), point.y()].map(|it| KernelBase::from_canonical(&words(&it.to_bytes_le())));
        Affine { x, y }
    }

    fn of_kernels(Affine { x, y }: Base<Self>) -> G1Affine {
        let bytes = Vec::from_iter(big_endian(x).chain(big_endian(y)));
        Self::read_g1(&bytes).unwrap_or_default()
    }

    fn generators(k: u32, secret: Fq) -> Option<[Vec<Base<Self>>; 2]> {
        Midnight::generators(
            k,
            Self::for_kernels(G1Affine::generator()),
            scalar_for_kernels(secret),
        )
    }

    fn assemble(powers: Powers<Self>, evaluations: Option<Vec<G1Affine>>) -> params::Points {
        let k = powers.g1.len().ilog2();
        let evaluations = evaluations.unwrap_or_else(|| {
            let stock = for_stock(k, &powers, None);
            stock
                .g_lagrange()
                .iter()
                .map(G1Projective::to_affine)
                .collect()
        });
        params::Points::Bls12381(Points {
            k,
            powers,
            evaluations,
            generators: OnceLock::new(),
        })
    }
}
