//! A verifier makes a key without holding up the proofs of other circuits.
#![cfg(feature = "evm")]

use std::fs::File;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use aureole_ir::{Backend, Field, Phases};
use aureole_prover::Verdict;
use aureole_store::{Digest, Secret};
use aureole_worker::{Error, Provers, ProversConfig};

use crate::fixture::Fixture;
use crate::keys::multiply;

fn verifiers(fixture: &Fixture, change: impl FnOnce(&mut ProversConfig)) -> Provers {
    let mut config = fixture.provers_config().for_verifying();
    config.ceremony_dir = fixture.path().to_owned();
    change(&mut config);
    Provers::new(config, fixture.depot.clone().into())
}

/// Stores a circuit for Ethereum. The file of its parameters is a pipe, so its key takes as long as the test wants.
async fn stalled(fixture: &Fixture) -> (Digest, PathBuf) {
    let pipe = fixture.path().join(format!("{}.params", "0".repeat(64)));
    assert!(
        Command::new("mkfifo")
            .arg(&pipe)
            .status()
            .unwrap()
            .success()
    );
    let (mut circuit, _) = aureole_handmade::multiply();
    circuit.field = Field::Bn254Scalar;
    circuit.backend = Backend::Halo2Kzg {
        compress_selectors: false,
        phases: Phases::ONE,
    };
    (fixture.depot.put(circuit.encode()).await.unwrap(), pipe)
}

#[tokio::test]
async fn a_verifier_serves_other_circuits_while_it_makes_a_key() {
    let fixture = Fixture::new("stalled-key");
    let small = multiply(&fixture, 4).await;
    let witness = Secret::new(aureole_handmade::multiply().1.encode());
    let proved = fixture.provers().prove(&small, &witness, |_| {}).await;
    let proved = proved.unwrap().unwrap();

    let (slow, pipe) = stalled(&fixture).await;
    let verifiers = verifiers(&fixture, |_| {});
    let asking = verifiers.clone();
    let key = tokio::spawn(async move { asking.verifying_key(&slow).await });
    // It opens when the verifier has begun to read.
    let writer = tokio::task::spawn_blocking(|| File::options().write(true).open(pipe));
    let writer = writer.await.unwrap().unwrap();

    // The first makes the small circuit's own key beside the stalled one, the second finds it.
    for _ in 0..2 {
        let verified = verifiers
            .verify(&small, &proved.public_inputs, &proved.proof)
            .await;
        assert_eq!(verified.unwrap().0, Verdict::Valid);
    }
    assert!(!key.is_finished());
    drop(writer);
    let error = key.await.unwrap().unwrap_err();
    assert!(error.to_string().contains("could not read"), "{error}");
}

#[tokio::test]
async fn a_key_that_never_ends_is_stopped_with_its_process() {
    let fixture = Fixture::new("endless-key");
    let (slow, _) = stalled(&fixture).await;
    let verifiers = verifiers(&fixture, |config| {
        config.keygen_timeout = Duration::from_millis(300);
    });
    verifiers.fill().await.unwrap();
    let process = fixture.children("prover");
    let error = verifiers.verifying_key(&slow).await.unwrap_err();
    assert!(matches!(error, Error::Timeout { .. }), "{error}");
    fixture.gone("prover", &process).await;
}
