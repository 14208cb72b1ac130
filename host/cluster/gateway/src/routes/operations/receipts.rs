//! The operations for receipts, the log of proofs and verifying keys.

use aureole_api::{
    codes::{Code, log, node, quota, request, task, verifying_key},
    rest::{
        CircuitKey, LogProof, RevocationRequest, VerifyingKey, VerifyingKeyList,
        VerifyingKeyRequest,
    },
};
use aureole_verbs::{
    GetCircuitKey, GetReceipt, GetVerifyingKey, ListVerifyingKeys, PublishVerifyingKey, ReadLog,
    RevokeVerifyingKey,
};
use serde_json::json;

use super::{
    Route,
    operation::{Header, Operation, Shape},
    parameters,
    refusals::{OF_COMPONENTS, OF_TASKS, families, node_errors},
};
use crate::{access::of, routes};

const TAG: &str = "receipts";

/// The error codes of every read of the log.
const OF_LOG: [Code; 2] = [log::EMPTY, log::UNAVAILABLE];

const LOG_PART: &str = "The requested part of the log.";

pub(super) fn operations() -> Vec<Operation> {
    let mut all = vec![receipt()];
    all.extend(log_itself());
    all.extend(proofs());
    all.extend(names());
    all.extend(of_circuits());
    all
}

fn receipt() -> Operation {
    let path = "/api/v1/tasks/{task}/receipt";
    Route::get(TAG, "downloadReceipt", path)
        .handled_by(of::<GetReceipt>(), routes::log::receipt)
        .rpc("/aureole.v1.Receipts/GetReceipt")
        .says(
            "Downloads a task's receipt",
            "An `aureole-receipt/1`: the leaf, its inclusion proof, the signed checkpoint, and the \
             salt that opens the commitment to the public inputs. It verifies offline.",
        )
        .with(parameters::task())
        .replies(200, "application/json", Shape::Json, &[], "The receipt.")
        .refuses([task::UNKNOWN, task::NO_PROOF, log::UNAVAILABLE])
        .refuses([verifying_key::REVOKED])
        .refuses(families(OF_TASKS))
        .refuses(node_errors())
}

fn log_text(operation: Operation) -> Operation {
    let media = "text/plain; charset=utf-8";
    operation
        .with(parameters::if_none_match())
        .replies(200, media, Shape::Text, &[Header::Etag], LOG_PART)
        .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
        .refuses(OF_LOG)
        .refuses(node_errors())
}

fn log_itself() -> [Operation; 3] {
    [
        Route::get(TAG, "checkpoint", "/api/v1/log/checkpoint")
            .handled_by(of::<ReadLog>(), routes::log::checkpoint)
            .rpc("/aureole.v1.Receipts/GetCheckpoint")
            .like(log_text)
            .says(
                "Shows the newest checkpoint",
                "A C2SP checkpoint: a signed note of the log's size and root.",
            ),
        Route::get(TAG, "logKey", "/api/v1/log/key")
            .handled_by(of::<ReadLog>(), routes::log::key)
            .rpc("/aureole.v1.Receipts/GetLogKey")
            .like(log_text)
            .says(
                "Shows the key that verifies checkpoints",
                "In the verifier key format of C2SP signed notes.",
            ),
        Route::get(TAG, "tile", "/api/v1/log/tile/{*tile}")
            .handled_by(of::<ReadLog>(), routes::log::tile)
            .rpc("/aureole.v1.Receipts/GetTile")
            .downloads(LOG_PART)
            .refuses(OF_LOG)
            .refuses(node_errors())
            .says(
                "Downloads a tile, or a bundle of entries",
                "The path follows C2SP tlog-tiles. The content never changes.",
            )
            .with(parameters::tile())
            .refuses([log::TILE]),
    ]
}

fn proofs() -> [Operation; 2] {
    let log_proof = |operation: Operation| {
        operation
            .with(parameters::if_none_match())
            .answers::<LogProof>(
                200,
                &[Header::Etag],
                "The proof, and a checkpoint to check it against.",
            )
            .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
            .refuses(OF_LOG)
            .refuses([log::BEYOND])
            .refuses(node_errors())
    };
    let number = parameters::number;
    [
        Route::get(TAG, "inclusion", "/api/v1/log/inclusion")
            .handled_by(of::<ReadLog>(), routes::log::inclusion)
            .rpc("/aureole.v1.Receipts/ProveInclusion")
            .like(log_proof)
            .says(
                "Proves that the log contains a leaf",
                "RFC 9162, section 2.1.3.",
            )
            .with(number("index", "The index of the leaf.", true))
            .with(number(
                "size",
                "The size of the log to prove against. Default: the newest.",
                false,
            )),
        Route::get(TAG, "consistency", "/api/v1/log/consistency")
            .handled_by(of::<ReadLog>(), routes::log::consistency)
            .rpc("/aureole.v1.Receipts/ProveConsistency")
            .like(log_proof)
            .says(
                "Proves that the log only grew between two sizes",
                "RFC 9162, section 2.1.4.",
            )
            .with(number("from", "The earlier size of the log.", true))
            .with(number(
                "to",
                "The later size of the log. Default: the newest.",
                false,
            )),
    ]
}

fn names() -> [Operation; 3] {
    let one = "/api/v1/verifying-keys/{name}";
    [
        Route::get(TAG, "listVerifyingKeys", "/api/v1/verifying-keys")
            .performs(ListVerifyingKeys)
            .rpc("/aureole.v1.Keys/ListVerifyingKeys")
            .says(
                "Lists the names of published verifying keys",
                "Lists the names of the caller's tenant; an administrator sees all. Also lists the \
                 revocations of keys that the caller can use, which offline verifiers can store.",
            )
            .answers::<VerifyingKeyList>(200, &[], "Published names and revoked keys.")
            .refuses(node_errors()),
        Route::get(TAG, "showVerifyingKey", one)
            .handled_by(of::<GetVerifyingKey>(), routes::verifying_keys::show)
            .rpc("/aureole.v1.Keys/GetVerifyingKey")
            .says("Shows the keys under a name", "Newest first.")
            .with(parameters::name())
            .with(parameters::if_none_match())
            .answers::<VerifyingKey>(200, &[Header::Etag], "The keys.")
            .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
            .refuses([verifying_key::UNKNOWN])
            .refuses(node_errors()),
        Route::put(TAG, "publishVerifyingKey", one)
            .handled_by(of::<PublishVerifyingKey>(), routes::verifying_keys::publish)
            .rpc("/aureole.v1.Keys/PublishVerifyingKey")
            .says(
                "Publishes a circuit's key, or rotates to it",
                "The key becomes the current one under this name of the tenant. Earlier keys \
                 still verify their proofs. Repeating the request changes nothing.",
            )
            .with(parameters::name())
            .with(parameters::if_match())
            .with(parameters::if_not_exists())
            .takes::<VerifyingKeyRequest>("The circuit.")
            .example(
                "zero",
                json!({"circuit": "cir_00000000000000000000000000000000"}),
            )
            .answers::<VerifyingKey>(200, &[], "The keys under the name.")
            .refuses([verifying_key::NAME, quota::VERIFYING_KEYS])
            .refuses([verifying_key::REVOKED, verifying_key::UNKNOWN])
            .refuses(families(OF_COMPONENTS))
            .refuses([request::ID, request::PRECONDITION])
            .refuses(node_errors()),
    ]
}

fn of_circuits() -> [Operation; 2] {
    let on_circuit = |operation: Operation| {
        operation
            .with(parameters::circuit())
            .refuses(families(OF_COMPONENTS))
            .refuses([verifying_key::UNKNOWN])
            .refuses(node_errors())
    };
    [
        Route::get(TAG, "showCircuitKey", "/api/v1/circuits/{circuit}/key")
            .performs_on(|path| path.circuit().map(|circuit| GetCircuitKey { circuit }))
            .rpc("/aureole.v1.Keys/GetCircuitKey")
            .like(on_circuit)
            .says(
                "Shows a circuit's verifying key",
                "Returns the key's digest, its names and whether it is revoked. A verifier makes \
                 the key itself from the circuit's bytes.",
            )
            .answers::<CircuitKey>(200, &[], "The key."),
        Route::post(
            TAG,
            "revokeVerifyingKey",
            "/api/v1/circuits/{circuit}/revocation",
        )
        .handled_by(of::<RevokeVerifyingKey>(), routes::verifying_keys::revoke)
        .rpc("/aureole.v1.Keys/RevokeVerifyingKey")
        .like(on_circuit)
        .says(
            "Revokes a circuit's key",
            "This is permanent: all proofs under the key become invalid, and tasks that wait for \
             such a proof fail. It also covers circuits with the same halo2 key, including later \
             ones. Revoking it again is allowed and keeps the first reason.",
        )
        .takes::<RevocationRequest>("The reason.")
        .answers::<CircuitKey>(200, &[], "The revoked key.")
        .refuses([verifying_key::REASON, node::VERIFIER_FAILED]),
    ]
}
