//! The table of known circuits is that of the bundled plugins.
//!
//! `AUREOLE_BLESS=1` writes the table, and the vectors that are missing. `AUREOLE_CEREMONY` names a
//! file of the default ceremony, with which keys for Ethereum are made for circuits that have none.

use std::path::Path;
use std::{env, fs};

use aureole_backend::{Backend, JobWitness, ProofJob, circuit_limits};
use aureole_ipa::Halo2Ipa;
use aureole_ir::{CheckedCircuit, FieldElement, Witness};
use aureole_kzg::{Halo2Kzg, UnsafeSetup};
use aureole_proof_file::{Bytes, CircuitBytes, Presentation, ProofFile, PublicInput};
use aureole_runtime::{Limits, Plugin, Sandbox, Trusted, compile};
use aureole_verify::{KnownCircuit, KnownPlugin, known_plugins};
use serde_json::{Map, Value, json};

use crate::{has_high_degrees, path};

/// An integer parameter with more values is known with its default only.
const VALUES_MAX: u64 = 128;

#[test]
fn the_table_has_the_circuits_and_claims_of_the_bundled_plugins() {
    if !has_high_degrees() {
        return;
    }
    let bless = env::var_os("AUREOLE_BLESS").is_some();
    let folder = tempfile::tempdir().unwrap();
    let ceremony = aureole_kzg::ParamsDir::open(folder.path()).unwrap();
    let file = env::var_os("AUREOLE_CEREMONY");
    let file = file.map_or(
        path("../../prove/kzg/tests/data/powersOfTau28_hez_final_08.ptau"),
        Into::into,
    );
    ceremony.import(&file, None).unwrap();
    let kzg = Halo2Kzg::new(ceremony, 0);
    let sandbox = Sandbox::new(Limits::default()).unwrap();

    let root = env::var_os("AUREOLE_MODULES").map_or(path("../../.."), Into::into);
    let components = fs::read_dir(root.join("plugins/bundled")).unwrap();
    let mut components = Vec::from_iter(components.map(|entry| entry.unwrap().path()));
    // Its circuits come with the requests.
    components.retain(|path| path.file_stem().unwrap() != "zkir");
    components.sort();
    components.extend(
        ["member", "member-evm"]
            .map(|name| path(&format!("../../../plugins/earlier/{name}-0.1.5.wasm"))),
    );
    let mut table = Vec::new();
    for component in components {
        let code = compile(&fs::read(component).unwrap(), sandbox.limits()).unwrap();
        let plugin = sandbox.load(&Trusted::vouch([0; 32], &code)).unwrap();
        let description = plugin.describe().unwrap().value;
        let circuits = parameter_sets(&description.params_schema).into_iter();
        let circuits = circuits.filter_map(|params| known(&plugin, params, &kzg));
        table.push(KnownPlugin {
            presentation: Presentation::of_schema(&description.params_schema),
            circuits: circuits.collect(),
            name: description.name,
        });
        if bless {
            write_vectors(&plugin, &kzg, folder.path());
        }
    }
    if bless {
        let json = serde_json::to_string(&table).unwrap();
        let lines = json.replace("{\"params\"", "\n{\"params\"");
        return fs::write(path("src/known.json"), lines + "\n").unwrap();
    }
    assert!(
        table == known_plugins(),
        "see host/verify/verifier/README.md"
    );
}

/// Every combination of booleans and small integers, with the defaults of other parameters.
fn parameter_sets(schema: &Value) -> Vec<Value> {
    let mut sets = vec![Map::new()];
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        let values = match (property["minimum"].as_u64(), property["maximum"].as_u64()) {
            (Some(min), Some(max)) if max - min < VALUES_MAX => {
                (min..=max).map(Value::from).collect()
            }
            _ if property["type"] == "boolean" => vec![json!(false), json!(true)],
            _ => vec![property["default"].clone()],
        };
        let with = |set: &Map<String, Value>, value: &Value| {
            let mut set = set.clone();
            set.insert(name.clone(), value.clone());
            set
        };
        let each = sets.iter();
        let each = each.flat_map(|set| values.iter().map(move |value| with(set, value)));
        sets = each.collect();
    }
    sets.into_iter().map(Value::Object).collect()
}

fn known(plugin: &Plugin, params: Value, kzg: &dyn Backend) -> Option<KnownCircuit> {
    let recorded = plugin.circuit(&params.to_string()).ok()?.value;
    let checked = recorded.check(&circuit_limits(24)).unwrap();
    let circuit = checked.digest().to_string();
    // The repository has a ceremony's file only for small circuits, so the others keep their key.
    let mut committed = known_plugins().iter().flat_map(|plugin| &plugin.circuits);
    let kept = committed.find(|it| it.circuit == circuit);
    let is_for_ethereum = checked.circuit().backend != aureole_ir::Backend::Halo2Ipa;
    let made = is_for_ethereum.then(|| kzg.export_key(&checked).ok().flatten());
    let made = made.flatten().map(|key| key.digest.to_string());
    Some(KnownCircuit {
        key: made.or(kept.and_then(|it| it.key.clone())),
        params,
        circuit,
    })
}

fn write_vectors(plugin: &Plugin, kzg: &dyn Backend, folder: &Path) {
    let description = plugin.describe().unwrap().value;
    let name = description.name.as_str();
    let leaves = [1, 2].map(|leaf| format!("0x{leaf:064x}"));
    let input = match name {
        "range" => json!({"value": 42, "lo": 18, "hi": 99, "blinding": leaves[0]}),
        "merkle" => json!({"leaves": leaves, "leaf_index": 1}),
        "preimage-evm" => json!({"message": leaves}),
        "liabilities" => description.input_schema["examples"][0].clone(),
        _ => return,
    };
    let write = |vector: &str, backend: &dyn Backend, circuit: &CheckedCircuit, all: &[Witness]| {
        let path = path(&format!("../tests/vectors/{vector}.json"));
        if !path.exists() {
            let mut file = prove(name, backend, circuit, all);
            file.presentation = Presentation::of_schema(&description.params_schema);
            fs::write(path, file.write().unwrap()).unwrap();
        }
    };
    let recorded = plugin.circuit("{}").unwrap().value;
    let circuit = recorded.clone().check(&circuit_limits(24)).unwrap();
    let witness = || plugin.witness("{}", &input.to_string()).unwrap().value;
    let ipa = Halo2Ipa::new(aureole_ipa::ParamsDir::open(folder.join("ipa")).unwrap(), 0);
    let backend = if name == "preimage-evm" { kzg } else { &ipa };
    write(name, backend, &circuit, &[witness()]);
    // Without its copies, nothing constrains the public inputs.
    let (mut loose, mut false_claim) = (recorded, witness());
    loose.layout.copies.clear();
    match name {
        "range" => {
            write("together", &ipa, &circuit, &[witness(), witness()]);
            let (lo, hi) = false_claim.public_inputs[32..].split_at_mut(32);
            lo.swap_with_slice(hi);
        }
        "preimage-evm" => {
            let forgeable = Halo2Kzg::new(UnsafeSetup::default(), 0);
            write("forgeable", &forgeable, &circuit, &[witness()]);
            false_claim.public_inputs[0] ^= 1;
        }
        "liabilities" => false_claim.public_inputs[2 * 32 + 3] = 1,
        _ => return,
    }
    let loose = loose.check(&circuit_limits(24)).unwrap();
    write(
        &format!("look-alike-{name}"),
        backend,
        &loose,
        &[false_claim],
    );
}

fn prove(
    name: &str,
    backend: &dyn Backend,
    circuit: &CheckedCircuit,
    all: &[Witness],
) -> ProofFile {
    let job = ProofJob::new(all.iter().map(JobWitness::borrowed));
    let proof = backend.create_proof(circuit, job).unwrap();
    let declared = &circuit.circuit().public_inputs;
    let mut named = Vec::from_iter(declared.iter().map(|it| PublicInput {
        name: it.name.clone(),
        values: Vec::new(),
    }));
    for witness in all {
        let mut elements = witness.public_inputs.as_chunks::<32>().0.iter();
        for (named, declared) in named.iter_mut().zip(declared) {
            let own = elements.by_ref().take(declared.rows as usize);
            named
                .values
                .extend(own.map(|it| FieldElement(*it).to_hex()));
        }
    }
    let stored = backend.export_key(circuit).unwrap();
    let key = backend
        .verifying_key(circuit)
        .unwrap()
        .key_digest
        .to_string();
    let bytes = CircuitBytes::plain(circuit.circuit().encode());
    ProofFile {
        inputs: (all.len() > 1).then_some(all.len() as u32),
        verifying_key: stored.map(|key| Bytes(key.bytes)),
        ..ProofFile::new(name.to_owned(), key, bytes, named, proof.bytes)
    }
}
