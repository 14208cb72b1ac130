//! How many proving keys the provers keep in memory.

use aureole_store::Digest;
use aureole_worker::{Provers, ProversConfig};

use crate::fixture::{Fixture, eventually};

/// Stores a small circuit of 2^k rows.
pub async fn multiply(fixture: &Fixture, k: u32) -> Digest {
    let (mut circuit, _) = aureole_handmade::multiply();
    circuit.k = k;
    fixture.depot.put(circuit.encode()).await.unwrap()
}

#[tokio::test]
async fn a_key_above_a_process_s_share_stays_warm_alone_and_idle_processes_keep_within_their_limit()
{
    let fixture = Fixture::new("idle-keys");
    let circuits = [multiply(&fixture, 4).await, multiply(&fixture, 5).await];
    let config = ProversConfig {
        size: 2,
        shared_key_bytes: 1,
        idle_key_bytes: 1,
        ..fixture.provers_config()
    };
    let provers = Provers::new(config, fixture.depot.clone().into());
    // One after the other in one process.
    for circuit in &circuits {
        provers.open(circuit).await.unwrap().warm().await.unwrap();
        assert_eq!(provers.warm(), [*circuit]);
    }
    // At the same time in two.
    let mut first = provers.open(&circuits[1]).await.unwrap();
    let mut second = provers.open(&circuits[0]).await.unwrap();
    first.warm().await.unwrap();
    second.warm().await.unwrap();
    assert_eq!(provers.warm().len(), 2);
    drop((first, second));
    assert_eq!(provers.warm(), [circuits[0]]);
    eventually(|| fixture.children("prover").len() == 1).await;
}
