//! How many fields a message has, counted before it is decoded.
//!
//! An empty message or text in a list takes two bytes on the wire and some fifty in memory. So a limit on bytes alone
//! would let a call take a multiple of them.

use aureole_api::{Problem, codes::request, json::VALUES_MAX};
use prost_reflect::{
    Kind, MessageDescriptor,
    prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field},
};

use crate::{
    budget::{Taken, Weight},
    limits::MESSAGE_FIELDS_MAX,
};

/// Refuses a message with too many fields, and takes the memory for the others from the budget.
pub(super) fn check(
    kind: &MessageDescriptor,
    message: &[u8],
    taken: Option<&Taken>,
) -> Result<(), Problem> {
    let (own, all) = count(kind, message);
    let (count, max) = match own > MESSAGE_FIELDS_MAX {
        true => (own, MESSAGE_FIELDS_MAX),
        false => (all, VALUES_MAX),
    };
    if count <= max {
        let weight = Weight::default().of_json(message).with_fields(all);
        return taken.map_or(Ok(()), |taken| taken.reach(weight));
    }
    let detail = format!("the message has {count} fields; the limit is {max}");
    Err(Problem::new(request::BATCH, detail))
}

/// The fields of a message, and the same with those of all messages inside it.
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

    /// What a batch of verifications is told that has so many proofs, each with one public input of so many texts.
    fn told(proofs: usize, texts: usize) -> Result<(), Problem> {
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
    fn a_message_has_so_many_fields_and_so_many_with_those_inside() {
        let most = MESSAGE_FIELDS_MAX as usize;
        told(most, 1).unwrap();
        assert!(told(most + 1, 1).unwrap_err().is(request::BATCH));
        // A proof is a field, and has a map entry, its elements and their texts.
        let texts = VALUES_MAX as usize / 10 - 3;
        told(10, texts).unwrap();
        assert!(told(10, texts + 1).unwrap_err().is(request::BATCH));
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
