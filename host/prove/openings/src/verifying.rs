//! The part of a verifier's work that our kernels can do, compiled here with the prover.

use std::{array, sync::LazyLock};

use aureole_kernels::{Affine, Arithmetic, Bases, Column, Curve, Field, Integer, Vesta, powers};

type Base = <Vesta as Curve>::Base;
type Point = Affine<Base>;

/// Vesta is `y^2 = x^3 + 5`. Five is not a square.
const B: u64 = 5;

/// The field's prime is `t 2^32 + 1`, with an odd t. So `g = 5^t` generates the 2^32 roots of unity.
struct RootsOfUnity {
    /// `g^(-d 256^i)` at `[i][d]`.
    inverses: [Vec<Base>; 4],
    /// The words of `g^(d 256^3)` and d, sorted.
    logarithms: Vec<(Integer, u8)>,
}

static ROOTS: LazyLock<RootsOfUnity> = LazyLock::new(|| {
    let five = Column::from_elements(Arithmetic::fastest(), 8, &[Base::from(B)]);
    let g = five.power(&prime_from_bit(32)).get(0);
    let inverse = g.power(u32::MAX as usize);
    let top = powers(g.power(1 << 24)).map(Field::montgomery);
    let mut logarithms = Vec::from_iter(top.zip(0..=u8::MAX));
    logarithms.sort_unstable();
    RootsOfUnity {
        inverses: array::from_fn(|i| powers(inverse.power(1 << (8 * i))).take(256).collect()),
        logarithms,
    }
});

/// The prime without its lowest 1 to 63 bits.
fn prime_from_bit(bit: u32) -> Integer {
    let word = |index: usize| Base::PRIME.get(index).copied().unwrap_or(0);
    array::from_fn(|index| word(index) >> bit | word(index + 1) << (64 - bit))
}

impl RootsOfUnity {
    /// `g^(-e / 2)` if e is even, from `g^(e 256^i)` for each i. It finds e byte by byte, as Pohlig and Hellman do.
    fn inverse_root(&self, raised: [Base; 4]) -> Option<Base> {
        let divided = |value: Base, bytes: &[u8], first: usize| {
            let factors = bytes.iter().zip(&self.inverses[first..]);
            factors.fold(value, |value, (byte, row)| value * row[usize::from(*byte)])
        };
        let mut bytes = [0; 4];
        for known in 0..4 {
            let rest = divided(raised[3 - known], &bytes[..known], 3 - known).montgomery();
            let place = self.logarithms.binary_search_by(|it| it.0.cmp(&rest));
            bytes[known] = self.logarithms[place.ok()?].1;
        }
        let half = u32::from_le_bytes(bytes) / 2;
        (bytes[0] & 1 == 0).then(|| divided(Base::ONE, &half.to_le_bytes(), 0))
    }
}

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

    /// For each x, one of the two points of Vesta that have it, if there are any. The time depends on the values.
    #[must_use]
    pub fn points_at(xs: &[Base]) -> Vec<Option<Point>> {
        let (b, rows) = (Base::from(B), xs.len().next_multiple_of(8));
        if rows == 0 {
            return Vec::new();
        }
        let squares = Vec::from_iter(xs.iter().map(|x| x.squared() * *x + b));
        // The square of `root = a^((t + 1) / 2)` is a times `excess = a^t`, which is a root of unity.
        let mut root = Column::from_elements(Arithmetic::fastest(), rows, &squares);
        let mut excess = root.power(&prime_from_bit(33));
        root.multiply(&excess);
        excess.multiply(&root);
        let raised: [_; 4] = array::from_fn(|index| {
            if index > 0 {
                excess = excess.power(&[256, 0, 0, 0]);
            }
            excess.elements()
        });
        let roots = root.elements();
        let point = |row: usize| {
            let y = roots[row] * ROOTS.inverse_root(raised.each_ref().map(|it| it[row]))?;
            Some(Affine { x: xs[row], y })
        };
        (0..xs.len()).map(point).collect()
    }
}
