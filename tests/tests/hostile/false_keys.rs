//! A worker with a valid certificate lies about a plugin's circuit, and the cluster does not take its word.

use anyhow::{Context as _, ensure};
use aureole_client::rest::{Circuit, CircuitRequest};
use aureole_protocol::internal::v1::{
    self, complete_request::Result as Report, workers_client::WorkersClient,
};
use aureole_store::{Blobs as _, Digest};
use aureole_tests::cluster::{Cluster, Layout};
use aureole_tests::{PATIENCE, plugin};
use serde_json::{Value, json};
use std::time::Duration;
use tonic::{Streaming, transport::Channel};

/// A worker by hand, with the certificate of `w1`.
struct Liar {
    name: &'static str,
    client: WorkersClient<Channel>,
    assignments: Streaming<v1::Assignment>,
}

impl Liar {
    async fn join(cluster: &Cluster, name: &'static str) -> anyhow::Result<Self> {
        let mut client = cluster.as_worker("w1").await?;
        let request = v1::JoinRequest {
            worker_id: name.to_owned(),
            cores: 2,
            memory_bytes: 8 << 30,
            slots: 1,
            ..v1::JoinRequest::default()
        };
        let assignments = client.join(request).await?.into_inner();
        Ok(Self {
            name,
            client,
            assignments,
        })
    }

    /// Answers the next lease with a result, which the leader must refuse.
    async fn is_caught(&mut self, result: Report) -> anyhow::Result<()> {
        let attempt = loop {
            let next = tokio::time::timeout(PATIENCE, self.assignments.message()).await??;
            if let Some(v1::assignment::Assignment::Lease(lease)) =
                next.context("no stream")?.assignment
            {
                break lease.attempt;
            }
        };
        let request = v1::CompleteRequest {
            worker_id: self.name.to_owned(),
            attempt,
            result: Some(result),
            ..v1::CompleteRequest::default()
        };
        let refused = self.client.complete(request).await?.into_inner().refused;
        ensure!(
            refused
                .as_ref()
                .is_some_and(|it| it.code == "circuit.key_mismatch"),
            "{refused:?}"
        );
        Ok(())
    }
}

async fn store(cluster: &Cluster, document: &Value) -> anyhow::Result<Vec<u8>> {
    let depot = cluster.blobs_at(&cluster.leader().await?).await?;
    Ok(depot
        .put(document.to_string().into())
        .await?
        .as_bytes()
        .to_vec())
}

/// A true circuit with its true key, and with this report.
async fn prepared(cluster: &Cluster, circuit: &Circuit, report: &Value) -> anyhow::Result<Report> {
    let bytes = |digest: &Option<String>| {
        let digest: Digest = digest.as_deref().context("not ready")?.parse()?;
        anyhow::Ok(digest.as_bytes().to_vec())
    };
    Ok(Report::CircuitPrepared(v1::CircuitPrepared {
        circuit: bytes(&circuit.circuit_digest)?,
        key: bytes(&circuit.key_digest)?,
        report: store(cluster, report).await?,
        k: circuit.shape.as_ref().context("no shape")?.k,
        proof_bytes: circuit.proof_bytes.context("no size")?.try_into()?,
        ..v1::CircuitPrepared::default()
    }))
}

#[tokio::test]
async fn a_worker_cannot_give_a_plugin_another_circuit_other_names_or_another_description()
-> anyhow::Result<()> {
    let layout = Layout {
        coordinators: 1,
        workers: 1,
        // The liars send no heartbeats.
        lease_ms: 600_000,
        ..Layout::default()
    };
    let mut cluster = Cluster::with_plugins(layout, &["range"]).await?;
    let client = cluster.client("c1")?;
    let register = async |params: Value, wait: Duration| {
        let request = CircuitRequest {
            plugin: "range".parse()?,
            params: Some(params),
        };
        anyhow::Ok(client.put_circuit(&request, wait).await?.0)
    };
    let narrow = register(json!({"bits": 8}), Duration::ZERO).await?;
    let narrow = client.circuit(&narrow.id, PATIENCE).await?;
    let default = register(json!({"bits": 64}), Duration::ZERO).await?;
    let default = client.circuit(&default.id, PATIENCE).await?;
    cluster.server_mut("w1")?.stop(PATIENCE)?;

    let mut swapped = json!(default);
    swapped["public_inputs"]
        .as_array_mut()
        .context("no names")?
        .reverse();
    let mut large = json!(narrow);
    large["verifying_key"] = "00".into();
    // The last parameters are the default ones, so only the names of the public inputs are false.
    let lies = [
        (
            json!({"bits": 16}),
            prepared(&cluster, &narrow, &json!(narrow)).await?,
        ),
        (
            json!({"bits": 32}),
            prepared(&cluster, &narrow, &large).await?,
        ),
        (json!({}), prepared(&cluster, &default, &swapped).await?),
    ];
    let mut asked = Vec::new();
    for (params, lie) in lies {
        let mut liar = Liar::join(&cluster, ["a", "b", "c"][asked.len()]).await?;
        let circuit = register(params, Duration::ZERO).await?;
        liar.is_caught(lie).await?;
        drop(liar);
        cluster.start_server("w1")?;
        asked.push(client.circuit(&circuit.id, PATIENCE).await?);
        cluster.server_mut("w1")?.stop(PATIENCE)?;
    }
    for circuit in &asked {
        assert!(circuit.key_digest.is_some() && circuit.key_digest != narrow.key_digest);
        assert_eq!(circuit.public_inputs, default.public_inputs);
    }

    let mut liar = Liar::join(&cluster, "d").await?;
    client
        .upload_plugin(plugin("preimage")?.into(), Duration::ZERO, |_, _| {})
        .await?;
    let inspection = v1::PluginInspected {
        name: "range".to_owned(),
        version: "9.0.0".to_owned(),
        description: store(&cluster, &json!({})).await?,
        ..v1::PluginInspected::default()
    };
    liar.is_caught(Report::PluginInspected(inspection)).await
}
