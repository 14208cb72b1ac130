//! The operations for circuits.

use aureole_api::{
    codes::{circuit, node, plugin, request},
    rest::{
        CheckReport, CheckRequest, Circuit, CircuitRequest, Contract, Drawing,
        TogetherCircuitRequest,
    },
};
use aureole_verbs::{
    CheckInput, DownloadCircuit, DownloadSetup, DrawCircuit, GetCircuit, GetContract, PutCircuit,
    PutTogetherCircuit,
};
use serde_json::json;

use super::{
    Route,
    operation::{Header, Operation, Shape},
    parameters,
    refusals::{OF_COMPONENTS, families, node_errors, storage_errors},
    tasks::input,
};
use crate::{access::of, routes};

const TAG: &str = "circuits";

pub(super) fn operations() -> Vec<Operation> {
    vec![
        put(),
        together(),
        show(),
        ir(),
        setup(),
        drawing(),
        contract(),
        check(),
    ]
}

fn put() -> Operation {
    Route::post(TAG, "putCircuit", "/api/v1/circuits")
        .handled_by(of::<PutCircuit>(), routes::circuits::put)
        .rpc("/aureole.v1.Circuits/PutCircuit")
        .says(
            "Registers a circuit",
            "A circuit is a plugin with parameters. A worker builds it and makes its keys. Its \
             id is computed from the plugin and the parameters, so registering it again changes \
             nothing.",
        )
        .with(parameters::wait("30 s"))
        .with(parameters::idempotency_key(parameters::KEY_OF_CONTENT))
        .takes::<CircuitRequest>("The plugin and its parameters.")
        .example(
            "merkle",
            json!({"plugin": "merkle", "params": {"depth": 8}}),
        )
        .answers::<Circuit>(
            200,
            &[Header::Location],
            "The circuit already existed and is ready.",
        )
        .answers::<Circuit>(201, &[Header::Location], "The circuit is new and ready.")
        .answers::<Circuit>(
            202,
            &[Header::Location],
            "The circuit is still being prepared.",
        )
        .refuses(families(OF_COMPONENTS))
        .refuses(families(&["task"]))
        .refuses(node_errors())
        .refuses(storage_errors())
        .refuses([node::NO_WORKER])
        .leads_to("showCircuit", "circuit", "$response.body#/id")
        .leads_to("downloadCircuit", "circuit", "$response.body#/id")
        .leads_to("checkInput", "circuit", "$response.body#/id")
}

fn together() -> Operation {
    Route::post(
        TAG,
        "createTogetherCircuit",
        "/api/v1/circuits/{circuit}/together",
    )
    .handled_by(of::<PutTogetherCircuit>(), routes::circuits::put_together)
    .rpc("/aureole.v1.Circuits/PutTogetherCircuit")
    .says(
        "Registers a circuit for several inputs",
        "Each proof of the new circuit covers this many inputs of the given one. It has the same \
         key, and its own id, proof size, estimate and contract. `submitTogether` registers it \
         too.",
    )
    .with(parameters::circuit())
    .with(parameters::wait("30 s"))
    .takes::<TogetherCircuitRequest>("The number of inputs.")
    .example("two", json!({"inputs": 2}))
    .answers::<Circuit>(
        200,
        &[Header::Location],
        "The circuit already existed and is ready.",
    )
    .answers::<Circuit>(201, &[Header::Location], "The circuit is new and ready.")
    .answers::<Circuit>(
        202,
        &[Header::Location],
        "The circuit is still being prepared.",
    )
    .refuses(families(OF_COMPONENTS))
    .refuses(families(&["task"]))
    .refuses(node_errors())
    .refuses(storage_errors())
    .leads_to("showCircuit", "circuit", "$response.body#/id")
}

fn show() -> Operation {
    Route::get(TAG, "showCircuit", "/api/v1/circuits/{circuit}")
        .handled_by(of::<GetCircuit>(), routes::circuits::show)
        .rpc("/aureole.v1.Circuits/GetCircuit")
        .says(
            "Shows a circuit",
            "Shape, digests and lints are included once the circuit is ready. Use `wait` to wait \
             for that.",
        )
        .with(parameters::circuit())
        .with(parameters::wait("no wait"))
        .with(parameters::if_none_match())
        .answers::<Circuit>(200, &[Header::Etag], "The circuit.")
        .replies(304, "", Shape::Empty, &[Header::Etag], "Not modified.")
        .refuses([circuit::UNKNOWN])
        .refuses(node_errors())
}

fn ir() -> Operation {
    Route::get(TAG, "downloadCircuit", "/api/v1/circuits/{circuit}/ir")
        .handled_by(of::<DownloadCircuit>(), routes::circuits::ir)
        .rpc("/aureole.v1.Circuits/DownloadCircuit")
        .says(
            "Downloads a circuit",
            "Returns the circuit's canonical bytes. With them, a proof and its public inputs can \
             be verified offline.",
        )
        .with(parameters::circuit())
        .downloads("The canonical bytes.")
        .refuses([circuit::UNKNOWN, circuit::NOT_READY, circuit::REJECTED])
        .refuses(families(OF_COMPONENTS))
        .refuses(node_errors())
}

fn setup() -> Operation {
    Route::get(TAG, "downloadSetup", "/api/v1/circuits/{circuit}/setup")
        .handled_by(of::<DownloadSetup>(), routes::downloads::setup)
        .rpc("/aureole.v1.Circuits/DownloadSetup")
        .says(
            "Downloads a circuit's public parameters",
            "With them and the plugin's component, a browser makes the circuit's proofs itself. A \
             node serves them up to k = 18, except for Midnight's own circuits.",
        )
        .with(parameters::circuit())
        .downloads("The parameters in halo2's own form. The ETag is their SHA-256.")
        .refuses([circuit::UNKNOWN, circuit::NOT_READY, circuit::NO_SETUP])
        .refuses(families(OF_COMPONENTS))
        .refuses(node_errors())
        .refuses(storage_errors())
}

fn drawing() -> Operation {
    let path = "/api/v1/circuits/{circuit}/drawing";
    Route::get(TAG, "drawCircuit", path)
        .performs_on(|path| path.circuit().map(|circuit| DrawCircuit { circuit }))
        .rpc("/aureole.v1.Circuits/DrawCircuit")
        .says(
            "Draws a circuit",
            "A picture of its layout, and its first 200 constraints and lookups as formulas. A \
             prover makes them, so the request may wait for one. The picture of a retired \
             plugin's circuit has no regions.",
        )
        .with(parameters::circuit())
        .answers::<Drawing>(200, &[], "The picture and the formulas.")
        .refuses([circuit::UNKNOWN, circuit::NOT_READY, circuit::REJECTED])
        .refuses(families(&["task", "node"]))
        .refuses(families(OF_COMPONENTS))
}

fn contract() -> Operation {
    Route::get(TAG, "getContract", "/api/v1/circuits/{circuit}/contract")
        .performs_on(|path| path.circuit().map(|circuit| GetContract { circuit }))
        .rpc("/aureole.v1.Circuits/GetContract")
        .says(
            "Returns a circuit's verifier contract",
            "The contract verifies the circuit's proofs on Ethereum and compatible chains. Only \
             circuits over BN254, and circom's over BLS12-381, have one.",
        )
        .with(parameters::circuit())
        .answers::<Contract>(200, &[], "The contract and its cost on the chain.")
        .refuses([aureole_api::codes::verifying_key::REVOKED])
        .refuses([
            circuit::UNKNOWN,
            circuit::NOT_READY,
            circuit::REJECTED,
            circuit::NO_CONTRACT,
        ])
        .refuses(families(OF_COMPONENTS))
        .refuses(node_errors())
}

fn check() -> Operation {
    Route::post(TAG, "checkInput", "/api/v1/circuits/{circuit}/check")
        .handled_by(of::<CheckInput>(), routes::circuits::check)
        .rpc("/aureole.v1.Circuits/CheckInput")
        .says(
            "Checks an input",
            "Checks whether the input satisfies the circuit, and returns its public inputs if it \
             does. No task is created, and neither the input nor the cell values are stored.",
        )
        .with(parameters::circuit())
        .takes::<CheckRequest>("The input, and whether the report includes cell values.")
        .example("merkle", json!({"input": input()}))
        .answers::<CheckReport>(200, &[], "The result, with the failed constraints.")
        .refuses([
            circuit::UNKNOWN,
            circuit::NOT_READY,
            circuit::REJECTED,
            plugin::RETIRED,
        ])
        .refuses([request::BODY])
        .refuses(families(&["input", "witness", "task", "node"]))
        .refuses(families(OF_COMPONENTS))
}
