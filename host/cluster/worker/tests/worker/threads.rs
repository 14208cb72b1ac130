//! The threads of a proof: how many it gets, what memory they take, and how they change while it runs.
#![cfg(target_os = "linux")]

use std::time::Duration;

use aureole_handmade::Constant;
use aureole_ledger::{MemoryNeed, ProvingSpeed};
use aureole_protocol::internal::v1::complete_request::Result as Outcome;
use aureole_prover::Verdict;
use aureole_sdk::ir::{Circuit, Witness};
use aureole_sdk::native;
use aureole_store::{Digest, Secret};
use aureole_worker::{Provers, ProversConfig, Session};
use aureole_workload::Workload;

use crate::coordinators::Coordinators;
use crate::fixture::{Fixture, eventually};
use crate::keys::multiply;
use crate::scene::{Scene, start_worker_with};

/// A prover process's main thread, and the one that reads requests.
const OTHER_THREADS: usize = 2;

fn workload(k: u32) -> (Circuit, Witness) {
    let params = format!(r#"{{"k":{k}}}"#);
    (
        native::circuit::<Workload>(&params).unwrap(),
        native::witness::<Workload>(&params, r#"{"start":7}"#).unwrap(),
    )
}

/// A default worker's settings on a machine with so many cores, without tables.
fn config(fixture: &Fixture, cores: u32) -> ProversConfig {
    ProversConfig {
        size: 2,
        cores,
        threads: cores,
        shares_cores: true,
        table_bytes: 0,
        ..fixture.provers_config()
    }
}

fn threads_of(process: i32) -> usize {
    let threads = std::fs::read_dir(format!("/proc/{process}/task"));
    threads.unwrap().count() - OTHER_THREADS
}

#[tokio::test]
async fn a_worker_with_64_threads_uses_those_that_its_proof_and_its_memory_allow() {
    let (circuit, witness) = workload(13);
    let plugin = Constant::new("squares", circuit.clone(), witness).build();
    let sizing = Fixture::new("sizing");
    let digest = sizing.depot.put(circuit.encode()).await.unwrap();
    let mut session = sizing.provers().open(&digest).await.unwrap();
    let size = session.size().await.unwrap();
    let useful = ProvingSpeed::useful_threads(size.work);
    assert!((13..64).contains(&useful), "{useful}");
    let need = |threads| size.memory_bytes + MemoryNeed::of_threads(size.memory_bytes, threads);

    for (memory_bytes, threads) in [(need(12), 12), (64 << 30, useful)] {
        let fixture = Fixture::new("64-threads");
        let (coordinators, heard, address) = Coordinators::start().await;
        coordinators.use_threads(64);
        let provers = config(&fixture, 64).within(memory_bytes);
        let provers = Provers::new(provers, fixture.depot.clone().into());
        let (depot, at) = (fixture.depot.clone().into(), [address]);
        let worker = start_worker_with(depot, provers, &fixture, 1, &at, Duration::ZERO);
        let mut scene = Scene {
            worker: worker.await,
            component: fixture.depot.put(plugin.clone()).await.unwrap(),
            fixture,
            coordinators,
            heard,
        };
        scene.heard.join().await;
        scene.prove(1, "0").await;
        let done = scene.heard.completion().await;
        assert!(matches!(done.result, Some(Outcome::Proved(_))));
        let (peak, most) = (done.peak_memory_bytes, need(threads));
        assert!(peak <= most, "{peak} of {most} bytes on {threads} threads");
        let most_threads = || scene.fixture.children("prover").into_iter().map(threads_of);
        eventually(|| most_threads().max() == Some(threads as usize)).await;
    }
}

/// Proves again and again, until the process has had so many threads. Every proof must be valid.
async fn prove_until(session: &mut Session, fixture: &Fixture, circuit: &Digest, threads: usize) {
    let (witness, verifiers) = (Secret::new(workload(14).1.encode()), Fixture::new("judge"));
    let verifiers = Provers::new(verifiers.provers_config(), fixture.depot.clone().into());
    let (processes, mut seen) = (fixture.children("prover"), Vec::new());
    for _ in 0..20 {
        let mut proving = std::pin::pin!(session.prove(&witness, |_| {}));
        let proved = loop {
            seen.extend(processes.iter().map(|process| threads_of(*process)));
            if let Ok(proved) = tokio::time::timeout(Duration::from_millis(5), &mut proving).await {
                break proved.unwrap().unwrap();
            }
        };
        let verdict = verifiers.verify(circuit, &proved.public_inputs, &proved.proof);
        assert_eq!(verdict.await.unwrap().0, Verdict::Valid);
        if seen.contains(&threads) {
            return;
        }
    }
    seen.dedup();
    panic!("no process had {threads} threads: {seen:?}");
}

#[tokio::test]
async fn a_running_proof_takes_free_cores_and_gives_them_to_a_later_task() {
    let fixture = Fixture::new("changing-threads");
    let provers = Provers::new(config(&fixture, 6), fixture.depot.clone().into());
    let circuit = fixture.depot.put(workload(14).0.encode()).await.unwrap();

    // A process keeps its first threads, which wait while the others work.
    let mut session = provers.open(&circuit).await.unwrap().with_threads(1);
    prove_until(&mut session, &fixture, &circuit, 1 + 6).await;

    let later = provers.open(&multiply(&fixture, 4).await).await.unwrap();
    let mut later = later.with_threads(1);
    later.warm().await.unwrap();
    prove_until(&mut session.with_threads(6), &fixture, &circuit, 6 + 3).await;
}
