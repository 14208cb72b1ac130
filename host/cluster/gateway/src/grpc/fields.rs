//! Counts the fields of a message before it is decoded.
//!
//! An empty message or string in a list takes two bytes on the wire and about fifty in memory. With
//! only a byte limit, a call could use many times that limit in memory.

use aureole_api::{Problem, codes::request};
use prost_reflect::{
    Kind, MessageDescriptor,
    prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field},
};

use crate::{
    budget::Reservation,
    limits::{MESSAGE_FIELDS_MAX, NESTED_FIELDS_MAX},
};

/// An empty string in a list takes 144 bytes of memory until the handler has converted it.
const FIELD_WEIGHT: u64 = 36;

/// Refuses a message with too many fields. Otherwise reserves memory for them.
pub(super) fn check(
    kind: &MessageDescriptor,
    message: &[u8],
    reservation: Option<&Reservation>,
) -> Result<(), Problem> {
    let (own, all) = count(kind, message);
    let (count, max) = match own > MESSAGE_FIELDS_MAX {
        true => (own, MESSAGE_FIELDS_MAX),
        false => (all, NESTED_FIELDS_MAX),
    };
    if count <= max {
        let weight = u64::from(all) * FIELD_WEIGHT;
        return reservation.map_or(Ok(()), |reservation| reservation.add_built(weight));
    }
    let detail = format!("the message has {count} fields; the limit is {max}");
    Err(Problem::new(request::BATCH, detail))
}

/// The number of a message's own fields, and the total including nested messages.
fn count(kind: &MessageDescriptor, mut rest: &[u8]) -> (u32, u32) {
    let (mut own, mut inside) = (0, 0);
    while let Ok((number, wire)) = decode_key(&mut rest) {
        own += 1;
        let field = rest;
        if skip_field(wire, number, &mut rest, DecodeContext::default()).is_err() {
            // The decoder explains what is malformed.
            break;
        }
        let kind = kind.get_field(number).map(|field| field.kind());
        if let (WireType::LengthDelimited, Some(Kind::Message(kind))) = (wire, kind) {
            let (mut message, _) = field.split_at(field.len() - rest.len());
            let _length = decode_varint(&mut message);
            inside += count(&kind, message).1;
        }
    }
    (own, own + inside)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use prost_reflect::prost::encoding::{encode_key, encode_varint};

    use super::*;
    use crate::grpc::convert;

    /// Checks a batch of `proofs` proofs, each with one public input of `texts` strings.
    fn check_batch(proofs: usize, texts: usize) -> Result<(), Problem> {
        let within = |number, message: &[u8]| {
            let mut field = Vec::new();
            encode_key(number, WireType::LengthDelimited, &mut field);
            encode_varint(message.len() as u64, &mut field);
            [&field[..], message].concat()
        };
        let elements = within(2, &within(1, &[]).repeat(texts));
        let proof = within(2, &within(1, &elements));
        let method = convert::method("/aureole.v1.Proofs/VerifyProofs").unwrap();
        check(&method.input(), &proof.repeat(proofs), None)
    }

    #[test]
    fn top_level_fields_and_nested_fields_are_both_limited() {
        let most = MESSAGE_FIELDS_MAX as usize;
        check_batch(most, 1).unwrap();
        assert!(check_batch(most + 1, 1).unwrap_err().is(request::BATCH));
        // A proof is a field, and has a map entry, its elements and their texts.
        let texts = NESTED_FIELDS_MAX as usize / 10 - 3;
        check_batch(10, texts).unwrap();
        assert!(check_batch(10, texts + 1).unwrap_err().is(request::BATCH));
    }

    #[test]
    fn a_malformed_message_is_left_to_the_decoder() {
        let kind = convert::method("/aureole.v1.Tasks/GetTask")
            .unwrap()
            .input();
        for malformed in [
            &[0x0b; 5000][..],
            &[0; 5000],
            &[0xff; 5000],
            &[0x0a, 0xff, 0x7f],
        ] {
            check(&kind, malformed, None).unwrap();
            assert!(convert::decode(kind.clone(), malformed.to_vec().into(), None).is_err());
        }
    }
}
