//! The operations for verifying proofs.

use aureole_api::{
    codes::{node, proof, request, verifying_key},
    rest::{
        FileVerdict, Verdict, VerifyBatchReport, VerifyBatchRequest, VerifyFileRequest,
        VerifyRequest,
    },
};
use aureole_verbs::{VerifyFile, VerifyProof, VerifyProofs};
use serde_json::json;

use super::{
    Route,
    operation::Operation,
    refusals::{OF_COMPONENTS, families, node_errors},
};
use crate::{access::of, routes};

const TAG: &str = "proofs";

pub(super) fn operations() -> Vec<Operation> {
    let refused = |operation: Operation| {
        operation
            .refuses([node::VERIFIER_FAILED, proof::ENCODING, request::ID])
            .refuses(families(OF_COMPONENTS))
            .refuses(families(&["public_inputs"]))
            .refuses(node_errors())
    };
    let one = Route::post(TAG, "verifyProof", "/api/v1/proofs/verify")
        .handled_by(of::<VerifyProof>(), routes::proofs::verify)
        .rpc("/aureole.v1.Proofs/VerifyProof")
        .says(
            "Verifies a proof",
            "Verifies the proof with the circuit's key and exactly these public inputs. An \
             invalid proof gives 200 with `valid: false`; a malformed one gives an error.",
        )
        .takes::<VerifyRequest>("The circuit, the public inputs and the proof.")
        .example(
            "zero",
            json!({
                "circuit": "cir_00000000000000000000000000000000",
                "public_inputs": {"root": format!("0x{}", "0".repeat(64))},
                "proof": "AAAA",
            }),
        )
        .answers::<Verdict>(200, &[], "The verdict.");
    let many = Route::post(TAG, "verifyProofs", "/api/v1/proofs/verify:batch")
        .handled_by(of::<VerifyProofs>(), routes::proofs::verify_batch)
        .rpc("/aureole.v1.Proofs/VerifyProofs")
        .says(
            "Verifies many proofs of one circuit",
            "Each proof gets its own verdict, whatever the others are. The node also batches \
             single requests that arrive together.",
        )
        .takes::<VerifyBatchRequest>("The circuit, and each proof with its public inputs.")
        .answers::<VerifyBatchReport>(200, &[], "The verdicts, in the order given.");
    let file = Route::post(TAG, "verifyProofFile", "/api/v1/proofs/verify:file")
        .handled_by(of::<VerifyFile>(), routes::proofs::verify_file)
        .rpc("/aureole.v1.Proofs/VerifyFile")
        .says(
            "Verifies a proof file",
            "Verifies the file's proof under the circuit or a key that the request names, and \
             returns its public inputs. A proof for another key or other public inputs gives 200 \
             with `valid: false`.",
        )
        .takes::<VerifyFileRequest>("The file, and what the caller expects of it.")
        .answers::<FileVerdict>(200, &[], "The verdict.");
    let of_files = [
        proof::FILE,
        proof::EXPECTED_KEY,
        verifying_key::UNKNOWN,
        node::UPGRADING,
    ];
    vec![
        refused(one),
        refused(many).refuses([request::BATCH]),
        refused(file).refuses(of_files),
    ]
}
