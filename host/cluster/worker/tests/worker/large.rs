//! What large circuits get: stored keys and larger sandboxes. Low limits make small circuits large here.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

use aureole_ir::{Backend, Circuit, Field, Phases};
use aureole_prover::Verdict;
use aureole_store::{Digest, Secret};
use aureole_worker::{Proved, Provers, ProversConfig, Sandboxes, Setup};

use crate::fixture::{Fixture, component_with, upload};

/// New processes, for which every circuit is large.
fn provers(fixture: &Fixture, change: impl FnOnce(&mut ProversConfig)) -> Provers {
    let mut config = fixture.provers_config();
    config.limits.large_key_cells = 0;
    config.setup = Setup::Unsafe;
    (config.keys_dir, config.key_files_bytes) = (fixture.path().join("keys"), 1 << 20);
    change(&mut config);
    Provers::new(config, fixture.depot.clone().into())
}

fn for_pasta() -> Circuit {
    aureole_handmade::multiply().0
}

fn for_ethereum(compress_selectors: bool) -> Circuit {
    Circuit {
        field: Field::Bn254Scalar,
        backend: Backend::Halo2Kzg {
            compress_selectors,
            phases: Phases::ONE,
        },
        ..for_pasta()
    }
}

async fn prove(provers: &Provers, circuit: &Digest) -> Proved {
    let witness = Secret::new(aureole_handmade::multiply().1.encode());
    provers
        .prove(circuit, &witness, |_| {})
        .await
        .unwrap()
        .unwrap()
}

fn key_files(fixture: &Fixture) -> Vec<PathBuf> {
    let files = fs::read_dir(fixture.path().join("keys"))
        .into_iter()
        .flatten();
    files.map(|file| file.unwrap().path()).collect()
}

#[tokio::test]
async fn a_new_process_proves_from_the_key_file_and_replaces_a_damaged_one() {
    for circuit in [for_pasta(), for_ethereum(true)]
        .iter()
        .take(aureole_prover::BACKENDS.len())
    {
        let fixture = Fixture::new("key-file");
        let circuit = fixture.depot.put(circuit.encode()).await.unwrap();
        let proves_anew = async || {
            let provers = provers(&fixture, |_| {});
            let proved = prove(&provers, &circuit).await;
            let verified = provers
                .verify(&circuit, &proved.public_inputs, &proved.proof)
                .await;
            assert_eq!(verified.unwrap().0, Verdict::Valid);
        };
        proves_anew().await;
        let [file] = key_files(&fixture).try_into().unwrap();
        let (whole, inode) = (fs::read(&file).unwrap(), file.metadata().unwrap().ino());
        proves_anew().await;
        assert_eq!(file.metadata().unwrap().ino(), inode, "it was made again");

        let mut flipped = whole.clone();
        flipped[whole.len() / 2] ^= 1;
        for damaged in [&flipped[..], &whole[..100], &[]] {
            fs::write(&file, damaged).unwrap();
            proves_anew().await;
            assert!(fs::read(&file).unwrap() == whole);
        }
    }
}

#[tokio::test]
async fn a_circuit_of_several_parts_reaches_the_verifier_from_the_depot() {
    let fixture = Fixture::new("circuit-parts");
    let mut circuit = for_pasta();
    circuit.layout.copies = vec![circuit.layout.copies[0]; 600_000];
    let bytes = circuit.encode();
    assert!(bytes.len() > 8 << 20);
    let digest = fixture.depot.put(bytes).await.unwrap();
    // The process answers only for bytes that have this digest.
    let crates = fixture.provers().crates(&digest).await.unwrap();
    assert_eq!(crates, aureole_prover::CRATES);
}

#[tokio::test]
async fn key_files_stay_within_their_budget_and_small_circuits_get_none() {
    let fixture = Fixture::new("key-budget");
    let of_k = |k| Circuit { k, ..for_pasta() }.encode();
    provers(&fixture, |config| config.limits.large_key_cells = 1 << 20)
        .prepare(&of_k(5))
        .await
        .unwrap();
    assert!(key_files(&fixture).is_empty());

    provers(&fixture, |_| {}).prepare(&of_k(5)).await.unwrap();
    let [first] = key_files(&fixture).try_into().unwrap();
    let tight = provers(&fixture, |config| {
        config.key_files_bytes = first.metadata().unwrap().len()
    });
    tight.prepare(&of_k(6)).await.unwrap();
    assert_eq!(key_files(&fixture), [first.as_path()]);
    tight.prepare(&of_k(4)).await.unwrap();
    assert!(key_files(&fixture).len() == 1 && !first.exists());
}

#[cfg(feature = "evm")]
#[tokio::test]
async fn a_verifier_reads_a_stored_key_and_refuses_one_that_was_changed() {
    for compress_selectors in [false, true] {
        let fixture = Fixture::new("stored-key");
        let bytes = for_ethereum(compress_selectors).encode();
        let prover = provers(&fixture, |_| {});
        let report = prover
            .prepare_with(&Digest::of(&bytes), &bytes, 0)
            .await
            .unwrap()
            .report;
        let circuit = fixture.depot.put(bytes).await.unwrap();
        let Proved {
            mut public_inputs,
            proof,
            ..
        } = prove(&prover, &circuit).await;
        let verifier = provers(&fixture, |config| config.verifies_only = true);
        let of_stock = verifier.contract(&circuit).await.unwrap();
        let store = async |key: &str| {
            let stored = serde_json::json!({"verifying_key": key}).to_string();
            let stored = fixture.depot.put(stored.into_bytes()).await.unwrap();
            verifier.expect_key(circuit, Digest::from_bytes(report.key_digest.0), stored);
        };
        let key = report.verifying_key.as_deref().unwrap();
        let (head, points) = key.split_at(2 * (32 + 128));
        for (changed, said) in [
            (
                [head, &points[128..], &points[..128]].concat(),
                "key digest",
            ),
            (
                [&head[..64], &"0".repeat(256), points].concat(),
                "another ceremony",
            ),
            ([head, &points[128..]].concat(), "malformed"),
            ("no digits".to_owned(), "malformed"),
        ] {
            store(&changed).await;
            let error = verifier
                .verify(&circuit, &public_inputs, &proof)
                .await
                .unwrap_err();
            assert!(error.to_string().contains(said), "{error}");
        }
        store(key).await;
        for is_valid in [true, false] {
            let verified = verifier.verify(&circuit, &public_inputs, &proof).await;
            assert_eq!(verified.unwrap().0.is_valid(), is_valid);
            public_inputs[0] ^= 1;
        }
        assert_eq!(verifier.contract(&circuit).await.unwrap(), of_stock);
    }
}

#[cfg(feature = "evm")]
#[tokio::test]
async fn stock_halo2_confirms_the_key_that_it_would_make_and_none_with_a_wrong_commitment() {
    let fixture = Fixture::new("wrong-key");
    let circuit = for_ethereum(true)
        .check(&aureole_ir::Limits::default())
        .unwrap();
    let bytes = circuit.circuit().encode();
    let digest = fixture.depot.put(bytes.clone()).await.unwrap();
    let prepare = async || {
        provers(&fixture, |_| {})
            .prepare_with(&digest, &bytes, 0)
            .await
    };
    let ours = prepare().await.unwrap().report.verifying_key.unwrap();
    let stock = provers(&fixture, |_| {})
        .key_for_file(&digest)
        .await
        .unwrap()
        .unwrap();
    assert_eq!(ours, hex::encode(&stock));

    // The file begins with two lists of points, for the fixed columns and the permutation's, and ends with a checksum.
    let whole = fs::read(&key_files(&fixture)[0]).unwrap();
    let (fixed, permuted) = (4, 8 + 32 * usize::from(whole[0]));
    let files = aureole_prover::KeyFiles {
        dir: fixture.path().join("keys"),
        bytes_max: 1 << 20,
        cells_min: 0,
    };
    for moves in [
        &[(fixed, permuted)][..],
        &[(permuted, fixed)],
        &[(fixed, permuted), (permuted, fixed)],
    ] {
        let mut forged = whole[..whole.len() - 32].to_vec();
        for (from, to) in moves {
            forged[*to..][..64].copy_from_slice(&whole[*from..][..64]);
        }
        files
            .of(&circuit, &stock[..32])
            .write(0, |to| to.write_all(&forged));
        let error = prepare().await.unwrap_err().to_string();
        assert!(error.contains("differs from that of stock"), "{error}");
    }
}

#[tokio::test]
async fn the_witnesses_of_a_large_circuit_share_one_process() {
    let fixture = Fixture::new("large-process");
    let (sandboxes, component) = (fixture.sandboxes(), upload(&fixture.depot).await);
    let processes = async || {
        let input = Secret::new(b"0".to_vec());
        sandboxes
            .for_cells(1 << 20)
            .witness(&component, b"{}", &input)
            .await
            .unwrap();
        fixture.children("sandbox")
    };
    let first = processes().await;
    assert_eq!((first.len(), processes().await), (1, first));
}

#[tokio::test]
async fn a_plugin_gets_the_memory_that_its_circuit_explains_and_its_worker_has() {
    let fixture = Fixture::new("large-sandbox");
    let takes_4_mib = "(func $grow (drop (memory.grow (i32.const 62)))) (start $grow)";
    let component = component_with(takes_4_mib, "i32.const 1024", "i32.const 1920");
    let component = fixture.depot.put(component).await.unwrap();
    let of_worker = |memory_bytes| {
        let mut config = fixture.sandboxes_config().within(memory_bytes);
        config.limits.memory_bytes = 1 << 20;
        Sandboxes::new(config, fixture.depot.clone().into()).unwrap()
    };
    let (large, small, input) = (
        of_worker(24 << 20),
        of_worker(6 << 20),
        Secret::new(b"0".to_vec()),
    );

    large.circuit(&component, b"{}").await.unwrap();
    large
        .for_cells(10_000)
        .witness(&component, b"{}", &input)
        .await
        .unwrap();
    for cells in [32, 5_000] {
        let error = large
            .for_cells(cells)
            .witness(&component, b"{}", &input)
            .await
            .unwrap_err();
        assert_eq!(error.to_problem().0.code, "plugin.memory_limit");
    }
    let error = small.circuit(&component, b"{}").await.unwrap_err();
    assert_eq!(error.needed_memory(), Some(12 << 20), "{error}");
}

#[cfg(feature = "evm")]
#[test]
fn a_checker_keeps_only_tables_that_depend_on_neither_the_witness_nor_a_challenge() {
    use aureole_ir::{Expression, FieldElement, Limits};
    use aureole_prover::{Checker, check_drawn};

    // The factor `a` is looked up among 0 to 3, in the column of `b` (node 2), or in a challenge (node 11).
    for table in [None, Some(2), Some(11)] {
        let mut circuit = for_ethereum(false);
        if let Backend::Halo2Kzg { phases, .. } = &mut circuit.backend {
            *phases = Phases::new(&[], &[0]).unwrap();
        }
        let system = &mut circuit.constraint_system;
        if let Some(node) = table {
            if node == 11 {
                system.expressions.extend([
                    Expression::Constant(Phases::placeholder(0)),
                    Expression::Product(8, 10),
                ]);
            }
            system.lookups[0].table.clear();
            system.lookups[0].computed_table = vec![node];
        }
        let circuit = circuit.check(&Limits::default()).unwrap();
        let (checker, mut passed) = (Checker::new(&circuit), 0);
        for [a, b] in [[2, 2], [3, 3], [2, 3], [9, 1]] {
            let number = |value| FieldElement::from_limbs([value, 0, 0, 0]);
            let witness = aureole_ir::Witness {
                advice_rows: vec![1; 3],
                advice_values: [a, b, a * b].map(|it| number(it).0).concat(),
                denominators: Vec::new(),
                public_inputs: number(a * b).0.to_vec(),
            };
            let kept = checker.check(&circuit, &witness, Some(&[number(b)]));
            assert_eq!(kept, check_drawn(&circuit, &witness, &[number(b)]));
            passed += u32::from(kept.is_ok());
        }
        assert_eq!(passed, if table.is_some() { 2 } else { 3 });
    }
}
