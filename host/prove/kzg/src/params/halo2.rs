//! halo2's own form: k, 2^k powers, 2^k points for evaluations, and the two of the second group.

use std::io::Read;

use super::file::{Form, PointOffsets};
use crate::{Curve, ParamsFault};

/// k.
const HEADER_BYTES: u64 = 4;
/// Above it no file of this form could be told from noise.
const K_MAX: u32 = 28;

/// The length of a file for 2^k rows.
pub(super) const fn bytes(curve: Curve, k: u32) -> u64 {
    HEADER_BYTES + curve.facts().point_bytes as u64 * ((2 << k) + 4)
}

/// The curve of a file, from the bytes after k. The first point is the generator, also in a file that is cut short.
pub(super) fn curve(file: &mut impl Read) -> Curve {
    let mut start = [0; 4];
    match file.read_exact(&mut start).map(|()| start) {
        #[cfg(feature = "bls12-381")]
        Ok([0x17, 0xf1, 0xd3, 0xa7]) => Curve::Bls12381,
        _ => Curve::Bn254,
    }
}

/// Finds the points of a file of which the first number, `found`, was read.
pub(super) fn places(
    file: &mut impl Read,
    found: u32,
    length: u64,
) -> Result<PointOffsets, ParamsFault> {
    if !(1..=K_MAX).contains(&found) {
        return Err(ParamsFault::Unknown);
    }
    let curve = curve(file);
    let (needed, point) = (bytes(curve, found), curve.facts().point_bytes as u64);
    if length != needed {
        return Err(match length < needed {
            true => ParamsFault::Cut {
                needed,
                found: length,
            },
            false => ParamsFault::Unknown,
        });
    }
    Ok(PointOffsets {
        curve,
        k: found,
        g1: HEADER_BYTES,
        g2: length - point * 4,
        form: Form::Halo2,
    })
}
