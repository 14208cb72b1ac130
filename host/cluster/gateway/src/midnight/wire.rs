//! The layout of Midnight's requests and answers. The gateway finds the parts; the plugin checks their values.

use aureole_api::Problem;

use super::{
    circuit::Circuit,
    preimage::Preimage,
    reader::{Reader, malformed, too_large},
};
use crate::limits::{
    KEY_LOCATION_MAX, MIDNIGHT_VERIFYING_KEY_MAX, PREIMAGE_ELEMENTS_MAX, ZKIR_MAX,
};

const PROVE_TAG: &str = "midnight:(proof-preimage-versioned,option(proving-data),option(fr-bls)):";
const CHECK_TAG: &str = "midnight:(proof-preimage-versioned,option(wrapped-ir)):";

/// The byte before a preimage or a proof of version 2.
const V2: u8 = 1;

/// Reads the body of `/prove`. The last value replaces the preimage's binding input.
pub(super) async fn prove_request(
    reader: &mut Reader,
) -> Result<(Preimage, Option<Circuit>), Problem> {
    let mut preimage = preimage(reader, PROVE_TAG).await?;
    let mut circuit = None;
    if reader.is_present("the proving data").await? {
        reader.skip_string("the proving key").await?;
        let key = reader.string("the verifying key", MIDNIGHT_VERIFYING_KEY_MAX);
        circuit = Some(Circuit {
            verifying_key: Some(key.await?),
            zkir: reader.string("the ZKIR", ZKIR_MAX).await?,
        });
    }
    let has_binding_input = reader.is_present("the binding input").await?;
    reader.take();
    if has_binding_input {
        reader.number("the binding input").await?;
        preimage.binding_input = reader.take();
    }
    reader.end().await?;
    Ok((preimage, circuit))
}

/// Reads the body of `/check`.
pub(super) async fn check_request(
    reader: &mut Reader,
) -> Result<(Preimage, Option<Circuit>), Problem> {
    let preimage = preimage(reader, CHECK_TAG).await?;
    let zkir = match reader.is_present("the ZKIR").await? {
        true => Some(reader.string("the ZKIR", ZKIR_MAX).await?),
        false => None,
    };
    reader.end().await?;
    Ok((preimage, zkir.map(Circuit::without_key)))
}

async fn preimage(reader: &mut Reader, tag: &str) -> Result<Preimage, Problem> {
    for expected in tag.bytes() {
        if reader.byte("the tag").await? != expected {
            return Err(malformed(&format!(
                "the body must begin with the tag `{tag}`"
            )));
        }
    }
    let part = "the preimage";
    if reader.byte(part).await? != V2 {
        return Err(malformed(
            "the preimage has an unknown version; this server takes V2",
        ));
    }
    reader.take();
    let (mut left, mut inputs) = (PREIMAGE_ELEMENTS_MAX, None);
    // The inputs, the private transcript, and the public transcript's inputs and outputs.
    for _ in 0..4 {
        let count = reader.number(part).await?;
        let over = || too_large(part, PREIMAGE_ELEMENTS_MAX, "field elements");
        left = left.checked_sub(count).ok_or_else(over)?;
        inputs = inputs.or(Some(count));
        for _ in 0..count {
            reader.number(part).await?;
        }
    }
    let lists = reader.take();
    reader.number("the preimage's binding input").await?;
    let binding_input = reader.take();
    let part = "the preimage's communications commitment";
    if reader.is_present(part).await? {
        reader.number(part).await?;
        reader.number(part).await?;
    }
    let commitment = reader.take();
    let key_location = reader.string("the preimage's key location", KEY_LOCATION_MAX);
    Ok(Preimage {
        inputs: inputs.unwrap_or(0),
        lists,
        binding_input,
        commitment,
        key_location: key_location.await?,
    })
}

/// The answer of `/prove`.
pub(super) fn proof(proof: &[u8]) -> Vec<u8> {
    let length = compact(proof.len() as u64);
    [&b"midnight:proof-versioned:"[..], &[V2], &length, proof].concat()
}

/// The answer of `/check`. The plugin gives 0 for public inputs that are used, and n + 1 for n skipped ones.
pub(super) fn skips(skips: &[u64]) -> Vec<u8> {
    let mut bytes = b"midnight:vec(option(u64)):".to_vec();
    bytes.extend(compact(skips.len() as u64));
    for skip in skips {
        bytes.push(u8::from(*skip > 0));
        bytes.extend(skip.checked_sub(1).into_iter().flat_map(compact));
    }
    bytes
}

/// Writes a SCALE compact integer.
pub(super) fn compact(number: u64) -> Vec<u8> {
    let wide = u128::from(number);
    let (encoded, bytes) = match u64::BITS - number.leading_zeros() {
        0..=6 => (wide << 2, 1),
        7..=14 => (wide << 2 | 1, 2),
        15..=30 => (wide << 2 | 2, 4),
        bits => {
            let bytes = bits.div_ceil(8);
            (wide << 8 | u128::from(bytes - 4) << 2 | 3, bytes + 1)
        }
    };
    encoded.to_le_bytes()[..bytes as usize].to_vec()
}
