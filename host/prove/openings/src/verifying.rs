//! The part of a verifier's work that our kernels can do, compiled here with the prover.

use aureole_kernels::{Affine, Arithmetic, Bases, Curve, Integer, Vesta};

type Point = Affine<<Vesta as Curve>::Base>;

impl crate::Ipa {
    /// The sum of each point times its scalar, or `None` for the point at infinity. Points may repeat or cancel.
    ///
    /// # Panics
    /// If there are fewer scalars than points.
    #[must_use]
    pub fn multiexp(points: &[Point], scalars: &[Integer]) -> Option<Point> {
        let bases = Bases::<Vesta>::new(Arithmetic::fastest(), points);
        let sum = bases.multiexp_of(points.len(), &|index| (index, scalars[index]));
        sum.affine()
    }
}
