//! snarkjs' `.ptau` files: a header, then numbered sections, each with its length before it.
//!
//! Section 1 names the field and the power, section 2 has the powers of the secret in the first group,
//! section 3 in the second. Section 12 of a prepared file has the points for evaluations on 1, 2, 4 and more
//! rows. The rest serves other proof systems. Coordinates are in halo2curves' in-memory form.

use std::io::{Read, Seek, SeekFrom};

use halo2_axiom::halo2curves::bn256::G1Affine;

use super::{
    at,
    file::{Form, PointOffsets},
    points::{G1_BYTES, G2_BYTES, read_g1},
};
use crate::{
    ParamsFault,
    limits::{HASH_BUFFER_BYTES, SECTIONS_MAX},
};

/// "ptau", version, number of sections.
const HEADER_BYTES: u64 = 12;
/// Number and length of a section.
const SECTION_HEADER_BYTES: u64 = 12;
/// BN254's base field, little-endian.
const MODULUS: [u8; 32] = [
    0x47, 0xfd, 0x7c, 0xd8, 0x16, 0x8c, 0x20, 0x3c, 0x8d, 0xca, 0x71, 0x68, 0x91, 0x6a, 0x81, 0x97,
    0x5d, 0x58, 0x81, 0x81, 0xb6, 0x45, 0x50, 0xb8, 0x29, 0xa0, 0x31, 0xe1, 0x72, 0x4e, 0x64, 0x30,
];
/// Powers that snarkjs makes files for, at most.
const POWER_MAX: u32 = 28;

/// halo2's root of unity is snarkjs' to this power: they start from the generators 7 and 5.
const ROOT_EXPONENT: usize = 52_831_969;

/// Reads the points for evaluations on 2^k rows, in halo2's order.
pub(super) fn evaluations(
    file: &mut (impl Read + Seek),
    section: u64,
    k: u32,
) -> Result<Vec<G1Affine>, ParamsFault> {
    file.seek(SeekFrom::Start(section + (G1_BYTES << k) - G1_BYTES))
        .map_err(at("read"))?;
    let rows = 1_usize << k;
    let points = read_g1(file, rows)?;
    Ok((0..rows)
        .map(|row| points[row.wrapping_mul(ROOT_EXPONENT) % rows])
        .collect())
}

/// Finds the power and the points, and holds every length to the file's own.
pub(super) fn places(
    file: &mut (impl Read + Seek),
    length: u64,
) -> Result<PointOffsets, ParamsFault> {
    let within = |end: u64| match end <= length {
        true => Ok(()),
        false => Err(ParamsFault::Cut {
            needed: end,
            found: length,
        }),
    };
    within(HEADER_BYTES)?;
    file.seek(SeekFrom::Start(8)).map_err(at("read"))?;
    let count = number(file)?;
    if count > SECTIONS_MAX {
        return Err(ParamsFault::Unknown);
    }
    let (mut power, mut g1, mut g2, mut prepared) = (None, None, None, None);
    let mut start = HEADER_BYTES;
    for _ in 0..count {
        let body = start.saturating_add(SECTION_HEADER_BYTES);
        within(body)?;
        file.seek(SeekFrom::Start(start)).map_err(at("read"))?;
        let kind = number(file)?;
        let bytes = u64::from(number(file)?) | u64::from(number(file)?) << 32;
        start = body.saturating_add(bytes);
        within(start)?;
        match kind {
            1 => power = Some(header(file)?),
            2 => g1 = Some((body, bytes)),
            3 => g2 = Some((body, bytes)),
            12 => prepared = Some((body, bytes)),
            _ => {}
        }
    }
    let (Some(power), Some(g1), Some(g2)) = (power, g1, g2) else {
        return Err(ParamsFault::Unknown);
    };
    // 2 * 2^power - 1 points in the first group, 2^power in the second.
    let points = [(2_u64 << power) - 1, 1 << power];
    if [g1.1, g2.1] != [points[0] * G1_BYTES, points[1] * G2_BYTES] {
        return Err(ParamsFault::Unknown);
    }
    let evaluations = prepared.and_then(|(body, bytes)| (bytes >= g1.1).then_some(body));
    Ok(PointOffsets {
        k: power,
        g1: g1.0,
        g2: g2.0,
        form: Form::Ptau { evaluations },
    })
}

/// The curve's base field and the power.
fn header(file: &mut impl Read) -> Result<u32, ParamsFault> {
    let mut modulus = [0; 32];
    if number(file)? != 32 {
        return Err(ParamsFault::Curve);
    }
    file.read_exact(&mut modulus).map_err(at("read"))?;
    if modulus != MODULUS {
        return Err(ParamsFault::Curve);
    }
    match number(file)? {
        power @ 1..=POWER_MAX => Ok(power),
        _ => Err(ParamsFault::Unknown),
    }
}

fn number(file: &mut impl Read) -> Result<u32, ParamsFault> {
    let mut bytes = [0; 4];
    file.read_exact(&mut bytes).map_err(at("read"))?;
    Ok(u32::from_le_bytes(bytes))
}

/// BLAKE2b-512 of the whole file.
pub(super) fn hash(file: &mut (impl Read + Seek)) -> Result<String, ParamsFault> {
    file.seek(SeekFrom::Start(0)).map_err(at("read"))?;
    let mut state = blake2b_simd::State::new();
    let mut buffer = vec![0; HASH_BUFFER_BYTES];
    loop {
        let read = file.read(&mut buffer).map_err(at("read"))?;
        match buffer.get(..read) {
            Some(bytes) if read > 0 => state.update(bytes),
            _ => return Ok(state.finalize().to_hex().to_string()),
        };
    }
}
