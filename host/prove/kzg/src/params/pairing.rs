//! What the reader of parameters needs of a curve's library, and the points that it reads.

use std::{
    io::{self, Write},
    sync::{Arc, OnceLock},
};

use aureole_kernels::{Affine, Arithmetic, Bn254, lagrange_basis};
use aureole_openings::Shplonk;
use aureole_plonk::Generators;
use halo2_axiom::{
    arithmetic::best_multiexp,
    halo2curves::{
        bn256::{Bn256, Fq, Fr, G1, G1Affine, G2Affine},
        group::{cofactor::CofactorGroup as _, prime::PrimeCurveAffine},
        pairing::Engine,
        serde::SerdeObject as _,
    },
    poly::{
        commitment::{Params as _, ParamsProver as _},
        kzg::commitment::ParamsKZG,
    },
};
use rand_core::OsRng;

use crate::Curve;

/// Calls a generic function with a curve's library.
macro_rules! on_curve {
    ($curve:expr, $($function:ident)::+($($argument:expr),*)) => {
        match $curve {
            $crate::Curve::Bn254 => $($function)::+::<halo2_axiom::halo2curves::bn256::Bn256>($($argument),*),
            #[cfg(feature = "bls12-381")]
            $crate::Curve::Bls12381 => $($function)::+::<midnight_curves_03::Bls12>($($argument),*),
        }
    };
}
pub(super) use on_curve;

/// A point as our kernels have it.
pub(crate) type Base<E> = Affine<<<E as Pairing>::Kernels as aureole_kernels::Curve>::Base>;

/// A curve's library. Bytes are those of halo2's own form of parameters.
pub(crate) trait Pairing: Engine {
    const CURVE: Curve;

    /// halo2's root of unity is snarkjs' to this power: they start from the generators 7 and 5.
    const ROOT_EXPONENT: usize;

    type Kernels: aureole_kernels::Curve;

    /// A point of the curve. It need not be [in the group](Pairing::is_in_group).
    fn read_g1(bytes: &[u8]) -> Option<Self::G1Affine>;
    fn is_in_group(point: &Self::G1Affine) -> bool;

    /// A point of the second group.
    fn read_g2(bytes: &[u8]) -> Option<Self::G2Affine>;
    fn write_g2(point: &Self::G2Affine) -> Vec<u8>;

    /// Rewrites the bytes that a `.ptau` file has for one point of either group.
    fn translate_ptau(point: &mut [u8]);

    fn multiexp(scalars: &[Self::Fr], points: &[Self::G1Affine]) -> Self::G1;

    fn for_kernels(point: Self::G1Affine) -> Base<Self>;
    fn of_kernels(point: Base<Self>) -> Self::G1Affine;

    /// The powers and the points for evaluations of a known secret.
    fn generators(k: u32, secret: Self::Fr) -> Option<[Vec<Base<Self>>; 2]>;

    /// Without points for evaluations, upstream computes them.
    fn assemble(powers: Powers<Self>, evaluations: Option<Vec<Self::G1Affine>>) -> Points;
}

/// The powers of a secret, in both groups.
pub(crate) struct Powers<E: Engine> {
    pub(crate) g1: Vec<E::G1Affine>,
    /// The generator, and its product with the secret.
    pub(crate) g2: [E::G2Affine; 2],
}

/// The points of parameters.
#[allow(clippy::large_enum_variant, reason = "parameters are few, and shared")]
pub(crate) enum Points {
    /// With the same points for our prover, from its first key on.
    Bn254(ParamsKZG<Bn256>, OnceLock<Arc<Generators<Bn254>>>),
    #[cfg(feature = "bls12-381")]
    Bls12381(crate::bls12_381::Points),
}

/// Puts parameters together, and computes the points for evaluations if they are missing.
pub(super) fn assemble<E: Pairing>(
    powers: Powers<E>,
    evaluations: Option<Vec<E::G1Affine>>,
) -> Points {
    // Upstream's slower transform remains for points that ours cannot take.
    let evaluations = evaluations.or_else(|| {
        let g1 = Vec::from_iter(powers.g1.iter().copied().map(E::for_kernels));
        let basis = lagrange_basis::<E::Kernels>(Arithmetic::fastest(), &g1)?;
        Some(basis.into_iter().map(E::of_kernels).collect())
    });
    E::assemble(powers, evaluations)
}

/// Only the points that a verifier reads.
pub(super) fn of_secret<E: Pairing>(secret: &[u8]) -> Option<Points> {
    let powers = Powers {
        g1: vec![E::G1Affine::generator()],
        g2: [E::G2Affine::generator(), E::read_g2(secret)?],
    };
    Some(E::assemble(powers, Some(Vec::new())))
}

// === impl Points ===

impl Points {
    pub(super) const fn curve(&self) -> Curve {
        match self {
            Self::Bn254(..) => Curve::Bn254,
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(_) => Curve::Bls12381,
        }
    }

    pub(super) fn k(&self) -> u32 {
        match self {
            Self::Bn254(params, _) => params.k(),
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(points) => points.k,
        }
    }

    /// The secret's point in the second group, as a file has it.
    pub(crate) fn secret(&self) -> Vec<u8> {
        match self {
            Self::Bn254(params, _) => Bn256::write_g2(&params.s_g2()),
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(points) => midnight_curves_03::Bls12::write_g2(&points.powers.g2[1]),
        }
    }

    pub(super) fn write(&self, to: &mut impl Write) -> io::Result<()> {
        match self {
            Self::Bn254(params, _) => params.write(to),
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(points) => points.write(to),
        }
    }

    /// The same secret for 2^k rows, which are no more than these have.
    pub(super) fn cut(&self, k: u32) -> Self {
        fn first<E: Pairing>(g1: &[E::G1Affine], g2: [E::G2Affine; 2], k: u32) -> Points {
            let g1 = g1.iter().copied().take(1 << k).collect();
            assemble::<E>(Powers { g1, g2 }, None)
        }
        match self {
            Self::Bn254(params, _) => {
                first::<Bn256>(params.get_g(), [params.g2(), params.s_g2()], k)
            }
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(it) => {
                first::<midnight_curves_03::Bls12>(&it.powers.g1, it.powers.g2, k)
            }
        }
    }

    /// The three points that a verifier reads, for 2^k rows.
    pub(super) fn for_verifying(&self, k: u32) -> Self {
        match self {
            Self::Bn254(small, _) => {
                let generator = vec![G1Affine::generator()];
                let params =
                    small.from_parts(k, generator, Some(Vec::new()), small.g2(), small.s_g2());
                Self::Bn254(params, OnceLock::new())
            }
            #[cfg(feature = "bls12-381")]
            Self::Bls12381(points) => Self::Bls12381(points.for_verifying(k)),
        }
    }
}

// === impl Bn256 ===

impl Pairing for Bn256 {
    const CURVE: Curve = Curve::Bn254;
    const ROOT_EXPONENT: usize = 52_831_969;

    type Kernels = Bn254;

    fn read_g1(bytes: &[u8]) -> Option<G1Affine> {
        G1Affine::from_raw_bytes(bytes)
    }

    /// This curve has no other points.
    fn is_in_group(_: &G1Affine) -> bool {
        true
    }

    fn read_g2(bytes: &[u8]) -> Option<G2Affine> {
        G2Affine::from_raw_bytes(bytes).filter(|point| point.to_curve().is_torsion_free().into())
    }

    fn write_g2(point: &G2Affine) -> Vec<u8> {
        point.to_raw_bytes()
    }

    /// Both forms have the coordinates as the processor holds them.
    fn translate_ptau(_: &mut [u8]) {}

    fn multiexp(scalars: &[Fr], points: &[G1Affine]) -> G1 {
        best_multiexp(scalars, points)
    }

    fn for_kernels(G1Affine { x, y }: G1Affine) -> Affine<Fq> {
        Affine { x, y }
    }

    fn of_kernels(Affine { x, y }: Affine<Fq>) -> G1Affine {
        G1Affine { x, y }
    }

    fn generators(k: u32, secret: Fr) -> Option<[Vec<Affine<Fq>>; 2]> {
        Shplonk::generators(k, Self::for_kernels(G1Affine::generator()), secret)
    }

    /// halo2-axiom puts parameters together through others only, which leave no trace in them.
    fn assemble(Powers { g1, g2 }: Powers<Self>, evaluations: Option<Vec<G1Affine>>) -> Points {
        let k = g1.len().ilog2();
        let params = ParamsKZG::setup(1, OsRng).from_parts(k, g1, evaluations, g2[0], g2[1]);
        Points::Bn254(params, OnceLock::new())
    }
}
