//! Hostile gRPC against every method. The list comes from the route table and the descriptors, so
//! new methods are covered automatically.

use aureole_gateway::{Access, limits, table};
use prost_types::field_descriptor_proto::Type;
use tokio::time::timeout;

use crate::{
    descriptors::{Messages, api, name_of},
    frames::{framed, send, send_as, status},
    grpc::{ROLES, admit_all},
    house::KEY,
    wire::{PATIENCE, Server, server},
};

/// What the head of a call says of its body.
const KIND: (&str, &str) = ("content-type", "application/grpc");

/// The service that reads its messages in a task of its own, and ends without a word when one does not read:
/// tonic's reflection.
const SILENT: &str = "/grpc.reflection.v1";

/// Text that does harm where it is taken for something else.
const TEXTS: [&str; 6] = [
    "",
    "\0",
    "../../etc/passwd",
    "' OR 1=1 --",
    "\u{1b}[2J\u{202e}\r\nx: y",
    "\u{10ffff}",
];

/// Every method with whom it is for.
fn methods() -> Vec<(&'static str, Access)> {
    let rows = table().filter(|(_, path, _)| path.contains(".v1"));
    let methods: Vec<_> = rows.map(|(_, path, access)| (path, access)).collect();
    assert!(methods.len() > 45, "{}", methods.len());
    methods
}

/// What a call is answered with, in time.
async fn answered(
    server: &Server,
    key: Option<&str>,
    path: &str,
    head: &[(&str, &str)],
    body: &[u8],
) -> (u32, String) {
    let answer = async { status(send_as(server, key, path, head, body.to_vec()).await).await };
    let answer = timeout(PATIENCE, answer).await;
    answer.unwrap_or_else(|_| panic!("{path}: no answer"))
}

#[tokio::test]
async fn every_method_is_closed_to_no_key_a_wrong_key_and_every_other_role() {
    let server = server().await;
    admit_all(&server);
    let unknown = "aur_0000000000000000_7e577e577e577e577e577e577e577e577e577e57";
    // Not a valid message: a handler that gets as far as decoding it reports that.
    let junk = framed(&[0x0f]);
    for (path, access) in methods() {
        let Access::Roles(roles) = access else {
            let (number, code) = answered(&server, None, path, &[KIND], &junk).await;
            assert!(
                path.starts_with(SILENT) || (number, &*code) == (3, "request.message"),
                "{path}: {number} {code}"
            );
            // Without a key, the length that a frame claims must not reserve any memory.
            let over = u32::try_from(limits::OPEN_MESSAGE_MAX).unwrap() + 1;
            let claim = [&[0][..], &over.to_be_bytes()].concat();
            let (number, code) = answered(&server, None, path, &[KIND], &claim).await;
            assert!(
                path.starts_with(SILENT) || (number, &*code) == (8, "request.too_large"),
                "{path}: {number} {code}"
            );
            continue;
        };
        for key in [None, Some(unknown), Some("nonsense")] {
            let answer = answered(&server, key, path, &[KIND], &junk).await;
            let wanted = (16, "access.unauthenticated".to_owned());
            assert_eq!(answer, wanted, "{path} with {key:?}");
        }
        for (role, key, _) in ROLES {
            let answer = answered(&server, Some(key), path, &[KIND], &junk).await;
            let wanted = if roles.contains(&role) {
                (3, "request.message".to_owned())
            } else {
                (7, "access.forbidden".to_owned())
            };
            assert_eq!(answer, wanted, "{path} for a {role}");
        }
    }
}

#[tokio::test]
async fn every_grpc_method_rejects_malformed_calls_with_their_codes() {
    let server = server().await;
    let junk = framed(&[0x0f]);
    let heads = [
        (
            "an unknown compression",
            ("grpc-encoding", "zstd"),
            (12, "request.content_encoding"),
        ),
        (
            "a deadline in a million years",
            ("grpc-timeout", "9999999999H"),
            (3, "request.wait"),
        ),
        (
            "a deadline before now",
            ("grpc-timeout", "-1S"),
            (3, "request.wait"),
        ),
    ];
    let bodies: [(&str, &[u8], (u32, &str)); 5] = [
        ("no message", &[], (3, "request.message")),
        ("bytes that are none", &junk, (3, "request.message")),
        (
            "a frame that ends early",
            &[0, 0, 0, 0, 9, 1],
            (3, "request.message"),
        ),
        (
            "a frame of 4 GiB",
            &[0, 255, 255, 255, 255],
            (8, "request.too_large"),
        ),
        (
            "a compressed frame without a codec",
            &[1, 0, 0, 0, 1, 0],
            (3, "request.message"),
        ),
    ];
    for (path, _) in methods() {
        for (what, field, (number, code)) in heads {
            let answer = answered(&server, Some(KEY), path, &[KIND, field], &junk).await;
            assert_eq!(answer, (number, code.to_owned()), "{path}: {what}");
        }
        if path.starts_with(SILENT) {
            continue;
        }
        for (what, body, (number, code)) in bodies {
            let answer = answered(&server, Some(KEY), path, &[KIND], body).await;
            assert_eq!(answer, (number, code.to_owned()), "{path}: {what}");
        }
    }
    server.assert_alive().await;
}

/// A number as protobuf writes it.
fn varint(mut number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number > 127 {
        bytes.push((number & 127) as u8 | 128);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}

/// A message whose every text is this one and whose every number is the greatest, and so those inside it.
fn hostile(messages: &Messages, name: &str, text: &str) -> Vec<u8> {
    let mut message = Vec::new();
    for field in &messages[name].field {
        let (wire, value) = match field.r#type() {
            Type::String | Type::Bytes => (2, text.as_bytes().to_vec()),
            Type::Message => {
                let inner = name_of(field.type_name());
                (2, hostile(messages, &inner, text))
            }
            Type::Double => (1, f64::NAN.to_le_bytes().to_vec()),
            _ => (0, varint(u64::MAX)),
        };
        let tag = u64::try_from(field.number()).unwrap() << 3 | wire;
        message.extend(varint(tag));
        if wire == 2 {
            message.extend(varint(value.len() as u64));
        }
        message.extend(value);
    }
    message
}

#[tokio::test]
async fn no_value_of_any_field_is_a_fault_of_the_gateways() {
    let server = server().await;
    let (messages, methods) = api();
    for method in &methods {
        let path = format!("/{}", method.path);
        for text in TEXTS {
            let body = framed(&hostile(&messages, &method.takes, text));
            let answer = send(&server, &path, &[KIND], body).await;
            let (number, code) = timeout(PATIENCE, status(answer)).await.unwrap();
            // Unknown, internal and data loss: whatever a caller sends, none of them is its doing.
            assert!(
                ![2, 13, 15].contains(&number),
                "{path} {text:?}: {number} {code}"
            );
            assert_eq!(number == 0, code.is_empty(), "{path} {text:?}: {code}");
        }
    }
    server.assert_alive().await;
}
