//! snarkjs' `.ptau` files: a header, then numbered sections, each with its length before it.
//!
//! Section 1 names the field and the power, section 2 has the powers of the secret in the first group,
//! section 3 in the second. Section 12 of a prepared file has the points for evaluations on 1, 2, 4 and more
//! rows. The rest serves other proof systems. Coordinates are little-endian, in Montgomery form.

use std::io::{Read, Seek, SeekFrom};

use aureole_kernels::Coordinate as _;

use super::{
    at,
    file::{Form, PointOffsets},
    pairing::{Pairing, on_curve},
};
use crate::{
    Curve, ParamsFault,
    limits::{HASH_BUFFER_BYTES, SECTIONS_MAX},
};

/// "ptau", version, number of sections.
const HEADER_BYTES: u64 = 12;
/// Number and length of a section.
const SECTION_HEADER_BYTES: u64 = 12;
/// Powers that snarkjs makes files for, at most.
const POWER_MAX: u32 = 28;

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
    let (Some((curve, power)), Some(g1), Some(g2)) = (power, g1, g2) else {
        return Err(ParamsFault::Unknown);
    };
    // 2 * 2^power - 1 points in the first group, 2^power in the second.
    let points = [(2_u64 << power) - 1, 1 << power];
    let each = curve.facts().point_bytes as u64;
    if [g1.1, g2.1] != [points[0] * each, points[1] * 2 * each] {
        return Err(ParamsFault::Unknown);
    }
    let evaluations = prepared.and_then(|(body, bytes)| (bytes >= g1.1).then_some(body));
    Ok(PointOffsets {
        curve,
        k: power,
        g1: g1.0,
        g2: g2.0,
        form: Form::Ptau { evaluations },
    })
}

/// The curve, which its base field names, and the power.
fn header(file: &mut impl Read) -> Result<(Curve, u32), ParamsFault> {
    let bytes = number(file)? as usize;
    let mut curves = Curve::ALL.iter().copied();
    let curve = curves
        .find(|it| it.facts().point_bytes / 2 == bytes)
        .ok_or(ParamsFault::Curve)?;
    let mut found = vec![0; bytes];
    file.read_exact(&mut found).map_err(at("read"))?;
    if !on_curve!(curve, modulus()).starts_with(&found) {
        return Err(ParamsFault::Curve);
    }
    match number(file)? {
        power @ 1..=POWER_MAX => Ok((curve, power)),
        _ => Err(ParamsFault::Unknown),
    }
}

/// The modulus of a curve's base field, little-endian.
fn modulus<E: Pairing>() -> Vec<u8> {
    let words = <E::Kernels as aureole_kernels::Curve>::Base::ORDER;
    words.map(u64::to_le_bytes).concat()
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
