//! The points of Vesta's public parameters. Stock spends most of a key's time on their FFT.

use aureole_kernels::{Arithmetic, Vesta, lagrange_basis};
use halo2_proofs::arithmetic::{CurveAffine, CurveExt as _};
use pasta_curves::{Eq, EqAffine};
use rayon::prelude::*;

use super::convert;

/// The points for k = 11, which every Zcash wallet needs. Each is x and then y, in 32 little-endian bytes. A test
/// compares them with stock's.
const POINTS_11: &[u8] = include_bytes!("k11.points");

/// The generators for coefficients, those for values, W and U, all equal to stock's. `None` leaves them to stock.
pub(crate) fn of<C: CurveAffine>(k: u32) -> Option<Vec<C>> {
    if !convert::is_vesta::<C>() || !(1..32).contains(&k) {
        return None;
    }
    if k == 11 {
        let read = |bytes| convert::from_bytes(bytes).ok();
        let points = POINTS_11.chunks(64);
        return points
            .map(|xy| C::from_xy(read(&xy[..32])?, read(&xy[32..])?).into())
            .collect();
    }
    let points = computed(k)?.into_par_iter();
    points.map(|it| convert::stock_point(it).ok()).collect()
}

/// `None` would be a relation between hashes.
fn computed(k: u32) -> Option<Vec<convert::Point>> {
    let hash = |message: &[u8]| {
        convert::point(&EqAffine::from(Eq::hash_to_curve("Halo2-Parameters")(
            message,
        )))
    };
    let indices = (0..1_u32 << k).into_par_iter().map(u32::to_le_bytes);
    let mut points: Vec<_> = indices
        .map(|[a, b, c, d]| hash(&[0, a, b, c, d]))
        .collect::<Option<_>>()?;
    let for_values = lagrange_basis::<Vesta>(Arithmetic::fastest(), &points)?;
    points.extend(for_values.into_iter().chain([hash(&[1])?, hash(&[2])?]));
    Some(points)
}
