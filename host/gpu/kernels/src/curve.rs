//! Points of a curve y^2 = x^3 + b of odd order. The formulas do not use b, so the field names the curve.
//!
//! They are `madd-2008-s`, `add-2008-s` and `dbl-2008-s-1` of the Explicit-Formulas Database.

use crate::{Element, Prime};

/// A point. The point at infinity is (0, 0).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub struct Affine<P: Prime> {
    pub(crate) x: Element<P>,
    pub(crate) y: Element<P>,
}

/// The point (x / zz, y / zzz), where zz^3 = zzz^2. At infinity zz is zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(C)]
pub struct Xyzz<P: Prime> {
    x: Element<P>,
    y: Element<P>,
    zz: Element<P>,
    zzz: Element<P>,
}

impl<P: Prime> From<Affine<P>> for Xyzz<P> {
    #[inline(always)]
    fn from(Affine { x, y }: Affine<P>) -> Self {
        let (zz, zzz) = (Element::ONE, Element::ONE);
        match y.is_zero() {
            true => Self::INFINITY,
            false => Self { x, y, zz, zzz },
        }
    }
}

impl<P: Prime> Xyzz<P> {
    pub(crate) const INFINITY: Self = Self {
        x: Element::ZERO,
        y: Element::ZERO,
        zz: Element::ZERO,
        zzz: Element::ZERO,
    };

    /// Adds any point, with ten products and nine reductions.
    #[inline(always)]
    pub(crate) fn plus_affine(self, point: Affine<P>) -> Self {
        if point.y.is_zero() {
            return self;
        }
        if self.zz.is_zero() {
            return point.into();
        }
        self.plus_scaled(point.x * self.zz, point.y * self.zzz)
    }

    /// Adds any point, with four more products.
    #[inline(always)]
    pub(crate) fn plus(self, other: Self) -> Self {
        if other.zz.is_zero() {
            return self;
        }
        if self.zz.is_zero() {
            return other;
        }
        let (x, y) = (other.x * self.zz, other.y * self.zzz);
        let scaled = Self {
            x: self.x * other.zz,
            y: self.y * other.zzz,
            zz: self.zz * other.zz,
            zzz: self.zzz * other.zzz,
        };
        scaled.plus_scaled(x, y)
    }

    /// Adds a point with the same denominators. Both must be finite.
    #[inline(always)]
    fn plus_scaled(self, x: Element<P>, y: Element<P>) -> Self {
        let (run, rise) = (x - self.x, y - self.y);
        if run.is_zero() {
            return match rise.is_zero() {
                true => self.doubled(),
                false => Self::INFINITY,
            };
        }
        let square = run * run;
        let (cube, old_x) = (run * square, self.x * square);
        let x = rise * rise - cube - old_x - old_x;
        self.with_third_root(x, rise, old_x, [square, cube])
    }

    #[inline(always)]
    pub(crate) fn doubled(self) -> Self {
        let run = self.y + self.y;
        let square = run * run;
        let (cube, old_x, third) = (run * square, self.x * square, self.x * self.x);
        let rise = third + third + third;
        self.with_third_root(rise * rise - old_x - old_x, rise, old_x, [square, cube])
    }

    /// Completes a sum from its x. The line's slope is `rise / run`, and the other arguments have the powers of `run`.
    #[inline(always)]
    fn with_third_root(
        self,
        x: Element<P>,
        rise: Element<P>,
        old_x: Element<P>,
        [square, cube]: [Element<P>; 2],
    ) -> Self {
        Self {
            x,
            y: Element::dot([rise, -self.y], [old_x - x, cube]),
            zz: self.zz * square,
            zzz: self.zzz * cube,
        }
    }

    /// It takes an inversion.
    #[inline(always)]
    pub(crate) fn affine(self) -> Affine<P> {
        let inverse = self.zzz.inverse();
        let of_z = self.zz * inverse;
        Affine {
            x: self.x * of_z * of_z,
            y: self.y * inverse,
        }
    }

    /// Its Jacobian coordinates.
    #[inline(always)]
    pub(crate) fn jacobian(self) -> [Element<P>; 3] {
        [self.x * self.zz, self.y * self.zzz, self.zz]
    }
}
