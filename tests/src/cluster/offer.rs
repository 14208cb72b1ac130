//! Sends a result under a worker's certificate at a moment that the test chooses, as a worker that
//! wakes up too late would.

use std::fs;

use anyhow::Context as _;
use aureole_protocol::internal::v1::{self, complete_request, workers_client::WorkersClient};
use aureole_store::{Digest, TaskId};
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity};

use super::Cluster;

/// The name that every coordinator's certificate bears.
const COORDINATOR: &str = "coordinator.aureole.internal";

impl Cluster {
    /// Sends the leader a result for a worker's attempt. Returns the error code of the refusal, or
    /// nothing if the result was accepted. The result's blobs do not exist, so a refusal that names
    /// a missing blob shows that the attempt itself passed the check.
    ///
    /// # Errors
    /// When the leader does not answer.
    pub async fn offer(
        &self,
        worker: &str,
        task: &str,
        attempt: u32,
    ) -> anyhow::Result<Option<String>> {
        let task: TaskId = task.parse()?;
        let proved = v1::Proved {
            proof: Digest::of(b"a proof that is nowhere").as_bytes().to_vec(),
            public_inputs: Digest::of(b"public inputs that are nowhere")
                .as_bytes()
                .to_vec(),
        };
        let request = v1::CompleteRequest {
            worker_id: worker.to_owned(),
            attempt: Some(v1::AttemptId {
                task_id: task.as_bytes().to_vec(),
                attempt,
            }),
            result: Some(complete_request::Result::Proved(proved)),
            ..v1::CompleteRequest::default()
        };
        let reply = self.as_worker(worker).await?.complete(request).await?;
        Ok(reply.into_inner().refused.map(|problem| problem.code))
    }

    /// Connects to the leader with a worker's certificate.
    ///
    /// # Errors
    /// When the leader does not answer.
    pub async fn as_worker(&self, worker: &str) -> anyhow::Result<WorkersClient<Channel>> {
        let leader = self.leader().await?;
        let address = self.server(&leader)?.internal.as_deref();
        let address = address.context("a leader without an address")?;
        let endpoint = Endpoint::from_shared(format!("https://{address}"))?;
        let channel = endpoint.tls_config(self.tls_of(worker)?)?.connect().await?;
        Ok(WorkersClient::new(channel))
    }

    /// What a worker shows to coordinators, and whom it trusts.
    pub(super) fn tls_of(&self, worker: &str) -> anyhow::Result<ClientTlsConfig> {
        let number = worker.trim_start_matches('w');
        self.tls_in(&format!("cluster/worker-{number}/tls"))
    }

    /// A client's TLS settings, with the certificate in a folder of the cluster.
    pub(super) fn tls_in(&self, folder: &str) -> anyhow::Result<ClientTlsConfig> {
        let folder = self.folder().join(folder);
        let read = |file: &str| fs::read(folder.join(file));
        Ok(ClientTlsConfig::new()
            .ca_certificate(Certificate::from_pem(read("ca.pem")?))
            .identity(Identity::from_pem(read("node.pem")?, read("node.key")?))
            .domain_name(COORDINATOR))
    }
}
