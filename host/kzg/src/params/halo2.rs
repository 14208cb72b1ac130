//! halo2's own form: k, 2^k powers, 2^k points for evaluations, and the two of the second group.
//!
//! Such files have no published hash. The last point depends on the ceremony's secret alone, so it
//! identifies the ceremony. It is checked first.

use std::io::{Read, Seek, SeekFrom};

use halo2_axiom::{halo2curves::bn256::Bn256, poly::kzg::commitment::ParamsKZG};

use super::{
    Powers, at, from_parts,
    points::{G1_BYTES, G2_BYTES, check_evaluations, check_powers, read_g1, read_g2},
    published, rows,
};
use crate::ParamsFault;

/// k.
const HEADER_BYTES: u64 = 4;
/// Above it no file of this form could be told from noise.
const K_MAX: u32 = 28;

/// Reads parameters for 2^k rows, or for all that the file has.
pub(super) fn read(
    file: &mut (impl Read + Seek),
    length: u64,
    k: Option<u32>,
) -> Result<ParamsKZG<Bn256>, ParamsFault> {
    let mut found = [0; 4];
    file.read_exact(&mut found).map_err(at("read"))?;
    let found = u32::from_le_bytes(found);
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
    let k = rows(found, k)?;
    let mut secret = [0; G2_BYTES as usize];
    file.seek(SeekFrom::Start(length - G2_BYTES))
        .map_err(at("read"))?;
    file.read_exact(&mut secret).map_err(at("read"))?;
    if hex::encode(secret) != published::SECRET_IN_G2 {
        return Err(ParamsFault::Secret {
            file: published::file(k),
        });
    }

    file.seek(SeekFrom::Start(length - G2_BYTES * 2))
        .map_err(at("read"))?;
    let g2 = read_g2(file)?;
    file.seek(SeekFrom::Start(HEADER_BYTES))
        .map_err(at("read"))?;
    let powers = Powers {
        g1: read_g1(file, 1 << k)?,
        g2,
    };
    check_powers(&powers)?;
    // The points for evaluations are others for each k.
    let evaluations = match found == k {
        true => Some(read_g1(file, 1 << k)?),
        false => None,
    };
    if let Some(evaluations) = &evaluations {
        check_evaluations(k, &powers.g1, evaluations)?;
    }
    Ok(from_parts(powers, evaluations))
}
