//! A client of another member's depot and vault.

use std::time::Duration;

use async_trait::async_trait;
use aureole_channels::Channel;
use aureole_ledger::{Digest, TaskId};
use aureole_protocol::internal::v1;
use aureole_protocol::internal::v1::replica_uploads_client::ReplicaUploadsClient;
use aureole_protocol::internal::v1::replicas_client::ReplicasClient;
use aureole_protocol::transfer;
use aureole_store::{Holder, HolderError, IdleTimer, InputKey, Part, Upload, unseen_time};
use bytes::Bytes;
use thiserror::Error;
use tokio::time::{error::Elapsed, timeout};
use tonic::{Code, Status};

use super::limits::CALL_PATIENCE;
use super::peers::{Membership, Peers};
use crate::DialError;

/// A call to another member failed.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum PeerError {
    /// The member's address or the TLS settings are unusable.
    #[error("cannot connect to member {member}")]
    Dial {
        /// The member.
        member: u64,
        /// The cause.
        source: DialError,
    },
    /// The member answered with an error, or the connection broke.
    #[error(
        "member {member} at {address} refused the request or closed the connection: {}",
        source.message()
    )]
    Call {
        /// The member.
        member: u64,
        /// Its address.
        address: String,
        /// The gRPC status.
        source: Box<Status>,
    },
    /// The member did not answer in time.
    #[error("member {member} at {address} did not answer within {} ms", patience.as_millis())]
    Silent {
        /// The member.
        member: u64,
        /// Its address.
        address: String,
        /// The timeout.
        patience: Duration,
    },
    /// The member's answer is malformed.
    #[error("member {member} at {address} sent an invalid answer: {what}")]
    Nonsense {
        /// The member.
        member: u64,
        /// Its address.
        address: String,
        /// What is wrong with the answer.
        what: &'static str,
    },
}

// === impl PeerError ===

impl PeerError {
    /// Whether a retry may succeed.
    pub(super) fn is_transient(&self) -> bool {
        match self {
            // A broken connection has several codes, so list the deliberate refusals instead.
            Self::Call { source, .. } => !matches!(
                source.code(),
                Code::ResourceExhausted
                    | Code::InvalidArgument
                    | Code::OutOfRange
                    | Code::Unimplemented
                    | Code::PermissionDenied
                    | Code::Unauthenticated
            ),
            Self::Silent { .. } => true,
            Self::Dial { .. } | Self::Nonsense { .. } => false,
        }
    }
}

/// One peer.
#[derive(Clone, Debug)]
pub(super) struct Peer {
    pub(super) member: u64,
    address: String,
    client: ReplicasClient<Channel>,
    uploads: ReplicaUploadsClient<Channel>,
}

/// Returns clients for the other members, in the order of their ids. A member with an unusable
/// address is logged and skipped: the operator must correct the address.
pub(super) fn peers_of(peers: &dyn Peers, group: &Membership) -> Vec<Peer> {
    let dialled = group.others().filter_map(|(member, address)| {
        let peer = Peer::dial(peers, member, address);
        peer.inspect_err(|error| {
            tracing::warn!(
                error = error as &dyn std::error::Error,
                "skipping a member: cannot connect to it"
            );
        })
        .ok()
    });
    dialled.collect()
}

// === impl Peer ===

impl Peer {
    fn dial(peers: &dyn Peers, member: u64, address: &str) -> Result<Self, PeerError> {
        let channel = peers
            .channel(member, address)
            .map_err(|source| PeerError::Dial { member, source })?;
        Ok(Self {
            member,
            address: address.to_owned(),
            client: ReplicasClient::new(channel.clone()),
            uploads: ReplicaUploadsClient::new(channel),
        })
    }

    /// Stores a blob at the peer; it is on its disk when this returns.
    pub(super) async fn put(&self, upload: &Upload, patience: Duration) -> Result<(), PeerError> {
        if upload.total > transfer::CHUNK_BYTES as u64 {
            let sent = upload.send(|offset, part| self.put_part(upload, offset, part, patience));
            return self.answer(patience, Ok(sent.await.map(tonic::Response::new)));
        }
        let (mut client, timer) = (self.client.clone(), IdleTimer::default());
        let messages = transfer::put_parts(upload.digest.as_bytes(), upload.total, upload.whole());
        let (put, silence) = (
            client.put(timer.watch(messages)),
            patience + unseen_time(upload.total),
        );
        self.answer(silence, timer.run(silence, put).await)?;
        Ok(())
    }

    async fn put_part(
        &self,
        upload: &Upload,
        offset: u64,
        part: Bytes,
        patience: Duration,
    ) -> Result<u64, Status> {
        let patience = patience + upload.storing_time(offset, &part);
        let part = transfer::put_part(
            &upload.id,
            upload.digest.as_bytes(),
            upload.total,
            offset,
            part,
        );
        let reply = timeout(patience, self.uploads.clone().put_part(part)).await;
        let reply = reply.map_err(|_| Status::deadline_exceeded("no answer in time"))??;
        Ok(reply.into_inner().received)
    }

    /// Returns which of the blobs the peer has. Takes at most `HAS_DIGESTS_MAX` digests.
    pub(super) async fn has(&self, digests: &[Digest]) -> Result<Vec<bool>, PeerError> {
        let request = v1::HasBlobsRequest {
            digests: digests.iter().map(|one| one.as_bytes().to_vec()).collect(),
        };
        let mut client = self.client.clone();
        let has = self.within(CALL_PATIENCE, client.has(request)).await?.has;
        if has.len() != digests.len() {
            return Err(self.nonsense("the number of answers is wrong"));
        }
        Ok(has)
    }

    /// Stores a key at the peer; it is on its disk when this returns.
    pub(super) async fn put_key(
        &self,
        task: TaskId,
        input: &Digest,
        key: &InputKey,
    ) -> Result<(), PeerError> {
        let request = v1::PutKeyRequest {
            task_id: task.as_bytes().to_vec(),
            input: input.as_bytes().to_vec(),
            key: key.expose().to_vec(),
        };
        let mut client = self.client.clone();
        self.within(CALL_PATIENCE, client.put_key(request)).await?;
        Ok(())
    }

    /// Asks the peer for a key.
    pub(super) async fn key(
        &self,
        task: TaskId,
        input: &Digest,
    ) -> Result<Option<InputKey>, PeerError> {
        let request = v1::GetKeyRequest {
            task_id: task.as_bytes().to_vec(),
            input: input.as_bytes().to_vec(),
        };
        let mut client = self.client.clone();
        let reply = self.within(CALL_PATIENCE, client.get_key(request)).await?;
        let Some(key) = reply.key else {
            return Ok(None);
        };
        let key = InputKey::from_bytes(key);
        key.map(Some)
            .ok_or_else(|| self.nonsense("the key is malformed"))
    }

    /// Asks the peer to remove its unused blobs.
    pub(super) async fn collect(
        &self,
        dry_run: bool,
        patience: Duration,
    ) -> Result<v1::CollectReply, PeerError> {
        let mut client = self.client.clone();
        let request = v1::CollectRequest { dry_run };
        self.within(patience, client.collect(request)).await
    }

    pub(super) fn nonsense(&self, what: &'static str) -> PeerError {
        PeerError::Nonsense {
            member: self.member,
            address: self.address.clone(),
            what,
        }
    }

    async fn within<T>(
        &self,
        patience: Duration,
        call: impl Future<Output = Result<tonic::Response<T>, Status>>,
    ) -> Result<T, PeerError> {
        self.answer(patience, timeout(patience, call).await)
    }

    fn answer<T>(
        &self,
        patience: Duration,
        answer: Result<Result<tonic::Response<T>, Status>, Elapsed>,
    ) -> Result<T, PeerError> {
        let (member, address) = (self.member, || self.address.clone());
        match answer {
            Ok(Ok(reply)) => Ok(reply.into_inner()),
            Ok(Err(status)) => Err(PeerError::Call {
                member,
                address: address(),
                source: Box::new(status),
            }),
            Err(_) => Err(PeerError::Silent {
                member,
                address: address(),
                patience,
            }),
        }
    }
}

#[async_trait]
impl Holder for Peer {
    fn name(&self) -> String {
        format!("member {} at {}", self.member, self.address)
    }

    async fn part(
        &self,
        digest: &Digest,
        offset: u64,
        length: u64,
    ) -> Result<Option<Part>, HolderError> {
        let request = v1::GetBlobRequest {
            digest: digest.as_bytes().to_vec(),
            offset,
            length,
        };
        let mut client = self.client.clone();
        let timer = IdleTimer::default();
        let read = async {
            let mut stream = timer.watch(client.get(request).await?.into_inner());
            transfer::read_part(&mut stream, length).await
        };
        match timer.run(CALL_PATIENCE, read).await {
            Ok(Ok((total, bytes))) => Ok(Some(Part { total, bytes })),
            // A damaged copy is a definite answer too: a retry cannot get the blob there.
            Ok(Err(status)) if matches!(status.code(), Code::NotFound | Code::DataLoss) => Ok(None),
            Ok(Err(status)) => Err(HolderError {
                reason: status.to_string(),
            }),
            Err(_) => Err(HolderError {
                reason: format!("no answer within {} ms", CALL_PATIENCE.as_millis()),
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use std::collections::BTreeMap;

    use aureole_protocol::internal::v1::replicas_server::{Replicas, ReplicasServer};
    use tokio::net::TcpListener;
    use tokio_stream::wrappers::TcpListenerStream;
    use tonic::transport::{Endpoint, Server};
    use tonic::{Request, Response, Streaming};

    use super::*;

    /// A peer that sends invalid answers, errors, or no answer.
    struct FaultyPeer;

    #[tonic::async_trait]
    impl Replicas for FaultyPeer {
        type GetStream = tokio_stream::Empty<Result<v1::BlobChunk, Status>>;

        async fn get(
            &self,
            _request: Request<v1::GetBlobRequest>,
        ) -> Result<Response<Self::GetStream>, Status> {
            Ok(Response::new(tokio_stream::empty()))
        }

        async fn put(
            &self,
            _request: Request<Streaming<v1::PutBlobRequest>>,
        ) -> Result<Response<v1::PutBlobReply>, Status> {
            std::future::pending().await
        }

        async fn has(
            &self,
            _request: Request<v1::HasBlobsRequest>,
        ) -> Result<Response<v1::HasBlobsReply>, Status> {
            Ok(Response::new(v1::HasBlobsReply::default()))
        }

        async fn put_key(
            &self,
            _request: Request<v1::PutKeyRequest>,
        ) -> Result<Response<v1::PutKeyReply>, Status> {
            Err(Status::permission_denied("not you"))
        }

        async fn get_key(
            &self,
            _request: Request<v1::GetKeyRequest>,
        ) -> Result<Response<v1::GetKeyReply>, Status> {
            let key = Some(vec![7; 31]);
            Ok(Response::new(v1::GetKeyReply { key }))
        }

        async fn collect(
            &self,
            _request: Request<v1::CollectRequest>,
        ) -> Result<Response<v1::CollectReply>, Status> {
            Err(Status::unavailable("busy"))
        }
    }

    /// Connects lazily to any well-formed address.
    #[derive(Debug)]
    struct Dialling(Membership);

    impl Peers for Dialling {
        fn group(&self) -> Membership {
            self.0.clone()
        }

        fn channel(&self, member: u64, address: &str) -> Result<Channel, DialError> {
            let dial = |address: &str| {
                let endpoint = Endpoint::from_shared(format!("http://{address}"));
                endpoint
                    .map(|endpoint| endpoint.connect_lazy())
                    .map_err(|error| DialError {
                        address: address.to_owned(),
                        reason: error.to_string(),
                    })
            };
            aureole_channels::Channels::new(std::sync::Arc::new(dial)).to_member(member, address)
        }
    }

    async fn faulty_peer() -> Peer {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let server = Server::builder().add_service(ReplicasServer::new(FaultyPeer));
        let incoming = TcpListenerStream::new(listener);
        tokio::spawn(server.serve_with_incoming(incoming));
        let group = Membership {
            me: 1,
            voters: Vec::new(),
            addresses: BTreeMap::from([(1, String::new()), (2, address), (3, "a b".to_owned())]),
        };
        let mut peers = peers_of(&Dialling(group.clone()), &group);
        assert_eq!(peers.len(), 1, "what cannot be dialled is left out");
        let error = Peer::dial(&Dialling(group), 3, "a b").unwrap_err();
        assert!(
            matches!(error, PeerError::Dial { member: 3, .. }),
            "{error}"
        );
        peers.remove(0)
    }

    #[tokio::test]
    async fn a_malformed_response_from_a_peer_is_an_error() {
        let (peer, digest) = (faulty_peer().await, Digest::of(b"x"));
        let task = TaskId::from_bytes([1; 16]);
        let few = peer.has(&[digest]).await.unwrap_err();
        assert!(
            matches!(few, PeerError::Nonsense { member: 2, .. }),
            "{few}"
        );
        let short = peer.key(task, &digest).await.unwrap_err();
        assert!(matches!(short, PeerError::Nonsense { .. }), "{short}");
        assert!(!short.is_transient());
        let empty = peer.part(&digest, 0, 1).await.unwrap_err();
        assert!(empty.reason.contains("without bytes"), "{empty}");
    }

    #[tokio::test]
    async fn silence_and_refusals_are_told_apart() {
        let (peer, digest) = (faulty_peer().await, Digest::of(b"x"));
        let patience = Duration::from_millis(50);
        let silent = peer
            .put(&Upload::of_bytes(digest, Bytes::new()), patience)
            .await
            .unwrap_err();
        assert!(matches!(silent, PeerError::Silent { .. }), "{silent}");
        assert!(silent.is_transient());
        let key = InputKey::from_bytes(vec![7; 32]).unwrap();
        let task = TaskId::from_bytes([1; 16]);
        let refused = peer.put_key(task, &digest, &key).await.unwrap_err();
        assert!(matches!(refused, PeerError::Call { .. }) && !refused.is_transient());
        assert!(refused.to_string().contains("not you"), "{refused}");
        let busy = peer.collect(true, patience).await.unwrap_err();
        assert!(busy.is_transient(), "{busy}");
    }
}
