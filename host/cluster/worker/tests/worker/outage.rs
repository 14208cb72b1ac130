//! A proof that ends while the coordinators have no majority.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_protocol::internal::v1::complete_request::Result as Outcome;
use aureole_store::{BlobSource, Blobs, Depot, DepotError, Digest};
use bytes::Bytes;
use parking_lot::Mutex;

use crate::coordinators::Coordinators;
use crate::fixture::{Fixture, upload};
use crate::scene::{Scene, start_worker_at};

/// A depot whose other members are away for some puts.
#[derive(Debug)]
struct Lonely {
    depot: Depot,
    refusals: Mutex<u32>,
}

#[async_trait]
impl Blobs for Lonely {
    async fn put(&self, bytes: Bytes) -> Result<Digest, DepotError> {
        {
            let mut refusals = self.refusals.lock();
            if *refusals > 0 {
                *refusals -= 1;
                return Err(DepotError::NoMajority {
                    stored: 1,
                    needed: 2,
                    members: 3,
                });
            }
        }
        self.depot.put(bytes).await
    }

    async fn put_stream(&self, source: BlobSource, max: u64) -> Result<(Digest, u64), DepotError> {
        self.depot.put_stream(source, max).await
    }

    async fn get(&self, digest: &Digest, max: u64) -> Result<Bytes, DepotError> {
        self.depot.get(digest, max).await
    }

    async fn file(&self, digest: &Digest) -> Result<aureole_store::BlobFile, DepotError> {
        self.depot.file(digest).await
    }

    async fn contains(&self, digest: &Digest) -> Result<bool, DepotError> {
        self.depot.contains(digest).await
    }

    async fn remove(&self, digest: &Digest) -> Result<bool, DepotError> {
        self.depot.remove(digest).await
    }
}

#[tokio::test]
async fn a_proof_outlives_the_time_without_a_majority() {
    let (coordinators, mut heard, at) = Coordinators::start().await;
    let fixture = Fixture::new("outage");
    let depot = Arc::new(Lonely {
        depot: fixture.depot.clone(),
        refusals: Mutex::default(),
    });
    let drain = Duration::from_millis(200);
    let worker = start_worker_at(depot.clone(), &fixture, 1, &[at], drain).await;
    heard.join().await;
    let component = upload(&fixture.depot).await;
    let mut scene = Scene {
        fixture,
        coordinators,
        heard,
        worker,
        component,
    };
    let inspected = scene.inspect().await;
    *depot.refusals.lock() = 3;
    scene.prove_more(1, "{}", &inspected).await;
    let done = scene.heard.completion().await;
    assert!(matches!(done.result, Some(Outcome::Proved(_))));
    assert_eq!(*depot.refusals.lock(), 0);
}
