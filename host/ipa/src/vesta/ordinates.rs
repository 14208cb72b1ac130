//! The y coordinates of points that are read in a known order.
//!
//! halo2 reads the parameters as compressed points, and each needs a square root: some 250
//! multiplications. Checking a stored y coordinate takes only five. So stored coordinates save that
//! work and need not be trusted: if one is missing or wrong, the root is calculated after all.
//!
//! `Params::read` takes bytes and a type, nothing else, which is why the coordinates reach
//! [`Vesta`]'s decoding through a thread-local that [`beside`] sets around the call. It reads on the
//! calling thread.

use std::cell::RefCell;

use ff::PrimeField as _;
use group::GroupEncoding as _;
use pasta_curves::{EqAffine, Fq, arithmetic::CurveAffine as _};
use subtle::{Choice, CtOption};

use super::Vesta;

/// A field element as the curve's encodings have it: 32 bytes, the least first.
type Encoded = [u8; 32];

/// The point without coordinates, which costs no root.
const IDENTITY: Encoded = [0; 32];

/// Second coordinates, in the order in which points are read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Ordinates {
    values: Vec<Encoded>,
    /// How many points have been read.
    read: usize,
    /// How many of them took a root.
    computed: usize,
}

thread_local! {
    static BESIDE: RefCell<Option<Ordinates>> = const { RefCell::new(None) };
}

/// Reads points with their second coordinates at hand; gives the coordinates back, those that were
/// missing or wrong put right.
pub(crate) fn beside<T>(ordinates: Ordinates, read: impl FnOnce() -> T) -> (T, Ordinates) {
    let _scope = Scope(BESIDE.replace(Some(ordinates)));
    let result = read();
    (result, BESIDE.take().unwrap_or_default())
}

/// Puts back what was there before, after a panic too.
struct Scope(Option<Ordinates>);

impl Drop for Scope {
    fn drop(&mut self) {
        BESIDE.set(self.0.take());
    }
}

/// Decodes a point as `pasta_curves` does.
pub(super) fn decode(bytes: &Encoded) -> CtOption<Vesta> {
    BESIDE.with_borrow_mut(|ordinates| match ordinates {
        Some(ordinates) => ordinates.decode(bytes),
        None => EqAffine::from_bytes(bytes).map(Vesta::from),
    })
}

// === impl Ordinates ===

impl Ordinates {
    /// Takes what [`Ordinates::to_bytes`] gave, or anything: a wrong coordinate costs a root.
    pub(crate) fn from_bytes(bytes: &[u8]) -> Self {
        Self {
            values: bytes.as_chunks().0.to_vec(),
            ..Self::default()
        }
    }

    /// All coordinates, 32 bytes each.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        self.values.concat()
    }

    /// Whether some were missing or wrong.
    pub(crate) fn is_news(&self) -> bool {
        self.computed > 0
    }

    fn decode(&mut self, bytes: &Encoded) -> CtOption<Vesta> {
        let at = self.read;
        self.read += 1;
        let known = match self.values.get(at) {
            _ if *bytes == IDENTITY => Some(Vesta::default()),
            Some(ordinate) => lifted(*bytes, ordinate),
            None => None,
        };
        if let Some(point) = known {
            return CtOption::new(point, Choice::from(1));
        }
        let decoded = EqAffine::from_bytes(bytes).map(Vesta::from);
        if let Some(point) = Option::<Vesta>::from(decoded) {
            self.computed += 1;
            self.values
                .resize(self.values.len().max(self.read), [0; 32]);
            if let Some(value) = self.values.get_mut(at) {
                *value = point.y.to_repr();
            }
        }
        decoded
    }
}

/// The point of an encoding, if this is its second coordinate: of the parity that the encoding's
/// highest bit tells, and on the curve.
fn lifted(mut bytes: Encoded, ordinate: &Encoded) -> Option<Vesta> {
    let highest = bytes.last_mut()?;
    let odd = *highest >> 7;
    *highest &= 0x7f;
    if ordinate.first()? & 1 != odd {
        return None;
    }
    let x = Option::<Fq>::from(Fq::from_repr(bytes))?;
    let y = Option::<Fq>::from(Fq::from_repr(*ordinate))?;
    (y.square() == x.square() * x + EqAffine::b()).then_some(Vesta { x, y })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]
mod tests {
    use super::*;
    use group::{Curve as _, Group as _};
    use pasta_curves::{Eq, Fp};

    fn encodings() -> Vec<Encoded> {
        let points = (1..=9).map(|number| Eq::generator() * Fp::from(number));
        points.map(|point| point.to_affine().to_bytes()).collect()
    }

    fn read(ordinates: Ordinates) -> (Vec<Vesta>, Ordinates) {
        let decoded = || {
            encodings()
                .iter()
                .map(|bytes| decode(bytes).unwrap())
                .collect()
        };
        beside(ordinates, decoded)
    }

    #[test]
    fn points_are_the_same_with_and_without_their_ordinates() {
        let plain: Vec<Vesta> = encodings()
            .iter()
            .map(|bytes| EqAffine::from_bytes(bytes).unwrap().into())
            .collect();
        let (first, learned) = read(Ordinates::default());
        assert_eq!(first, plain);
        assert!(learned.is_news());
        let (second, known) = read(Ordinates::from_bytes(&learned.to_bytes()));
        assert_eq!(second, plain);
        assert!(!known.is_news());
    }

    #[test]
    fn a_wrong_ordinate_is_noticed_and_put_right() {
        let (points, learned) = read(Ordinates::default());
        let good = learned.to_bytes();
        for bad in [
            // Another point's, the negative's, no field element's, too few.
            good.iter().copied().skip(32).collect::<Vec<u8>>(),
            points
                .iter()
                .flat_map(|point| (-point.y).to_repr())
                .collect(),
            vec![0xff; good.len()],
            good[..100].to_vec(),
        ] {
            let (again, mended) = read(Ordinates::from_bytes(&bad));
            assert_eq!(again, points);
            assert!(mended.is_news());
            assert_eq!(mended.to_bytes()[..good.len()], good);
        }
    }

    #[test]
    fn bytes_that_are_no_point_are_none_beside_ordinates_either() {
        let no_point = (0_u8..)
            .map(|first| {
                let mut bytes = [0; 32];
                bytes[0] = first;
                bytes
            })
            .find(|bytes| bool::from(EqAffine::from_bytes(bytes).is_none()))
            .unwrap();
        let ((), ordinates) = beside(Ordinates::from_bytes(&[1; 64]), || {
            assert!(bool::from(decode(&no_point).is_none()));
            assert!(bool::from(decode(&[0xff; 32]).is_none()));
            assert_eq!(decode(&IDENTITY).unwrap(), Vesta::default());
        });
        assert!(!ordinates.is_news());
    }
}
