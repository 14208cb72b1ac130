//! halo2's own form: k, 2^k powers, 2^k points for evaluations, and the two of the second group.

use super::{
    file::{Form, PointOffsets},
    points::{G1_BYTES, G2_BYTES},
};
use crate::ParamsFault;

/// k.
const HEADER_BYTES: u64 = 4;
/// Above it no file of this form could be told from noise.
const K_MAX: u32 = 28;

/// Finds the points of a file that begins with the number `found`.
pub(super) fn places(found: u32, length: u64) -> Result<PointOffsets, ParamsFault> {
    if !(1..=K_MAX).contains(&found) {
        return Err(ParamsFault::Unknown);
    }
    let needed = HEADER_BYTES + (G1_BYTES << found) * 2 + G2_BYTES * 2;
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
        k: found,
        g1: HEADER_BYTES,
        g2: length - G2_BYTES * 2,
        form: Form::Halo2,
    })
}
