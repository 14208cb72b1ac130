//! The client behind the `aureole cluster` commands: status, membership changes and upkeep.
//!
//! Given several coordinators, it uses the first that knows a leader. Connecting is not enough: a
//! hung coordinator accepts connections but never replies, and a new one belongs to no group yet.

mod certificates;
mod changes;
mod denylist;

use std::error::Error;
use std::time::Duration;

use aureole_protocol::internal::v1::member_collected::Outcome;
use aureole_protocol::internal::v1::members_client::MembersClient;
use aureole_protocol::internal::v1::upkeep_client::UpkeepClient;
use aureole_protocol::internal::v1::{
    ArchiveRequest, ClusterStatus, CollectRequest, MemberCollected, MembersRequest,
    MoveBlobsRequest, TransferLeaderRequest,
};
use serde::Serialize;
use tonic::transport::Channel;
use tonic::{Code, Response, Status};

pub use self::certificates::{CertificateReport, CertificatesReport, RevokeTarget};
pub use self::changes::Change;
use aureole_authority::{
    Identity, IdentityError, Role, Transport, TransportError, explain, lazy_channel, resolve,
};
use aureole_config::{Config, ConfigError};

/// Timeout for the first answer of a coordinator. A handshake takes a second while provers use
/// every core.
const PING_TIMEOUT: Duration = Duration::from_secs(4);

/// How long a status may take: the leader is asked for two seconds, then each member for two.
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a change or a collection may take: a new member catches up within three minutes.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(300);

/// A client of one coordinator, which forwards to the leader where needed.
#[derive(Clone, Debug)]
pub struct Operator {
    address: String,
    members: MembersClient<Channel>,
    upkeep: UpkeepClient<Channel>,
    channel: Channel,
}

/// The status of a cluster.
#[derive(Clone, Debug, Serialize)]
pub struct ClusterReport {
    /// Name of the cluster.
    pub cluster: String,
    /// The member that answered.
    pub member: u64,
    /// The leader, as far as that member knows.
    pub leader: Option<u64>,
    /// The term.
    pub term: u64,
    /// Index of the last entry of its log.
    pub last_log: Option<u64>,
    /// Index of the last entry it applied.
    pub applied: Option<u64>,
    /// Index of the last entry in its snapshot.
    pub snapshot: Option<u64>,
    /// Every member.
    pub members: Vec<MemberReport>,
    /// Digest of the ledger's state after the entry `applied`, in hexadecimal. It is equal on
    /// members that applied the same entries.
    pub state_digest: Option<String>,
    /// The cluster's level: the highest that every member's build supports.
    pub level: u32,
    /// After a change with `--accept-loss`: what the voters lacked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepted_loss: Option<String>,
}

/// One member.
#[derive(Clone, Debug, Serialize)]
pub struct MemberReport {
    /// Its id.
    pub id: u64,
    /// Its internal address.
    pub address: String,
    /// Whether it votes.
    pub voter: bool,
    /// Whether it will vote after the membership change in progress, if that change concerns it.
    pub will_vote: Option<bool>,
    /// Whether it is the leader.
    pub leader: bool,
    /// How many of the leader's entries it lacks, if the leader answered.
    pub lag: Option<u64>,
    /// How many referenced blobs its disk lacks, if it has checked and answered. Until this is 0,
    /// no other coordinator should be stopped or removed.
    pub missing_blobs: Option<u64>,
    /// How many of those no member has. `None` beside a number of missing blobs means that the
    /// member's build does not count the blobs of archived tasks.
    pub lost_blobs: Option<u64>,
    /// The level of its build, if it answered.
    pub level: Option<u32>,
}

/// What a garbage collection removed, or would remove.
#[derive(Clone, Debug, Serialize)]
pub struct Collection {
    /// Whether this was a dry run, which removes nothing.
    pub dry_run: bool,
    /// Every member that was asked.
    pub members: Vec<MemberCollection>,
}

/// The status of a coordinator's configured archive.
#[derive(Clone, Debug, Serialize)]
pub struct ArchiveReport {
    /// The archive's id; `None` if the coordinator has no archive.
    pub archive: Option<String>,
    /// Why it is not the cluster's archive, or was not before it was accepted.
    pub trouble: Option<String>,
    /// Whether it was accepted just now.
    pub accepted: bool,
    /// If `trouble` is set: how many blobs of archived tasks the coordinator removes once this
    /// archive is accepted.
    pub lost_blobs: u64,
    /// The total size of those blobs, in bytes.
    pub lost_bytes: u64,
}

/// How far the blobs have moved to the object store.
#[derive(Clone, Debug, Serialize)]
pub struct MoveReport {
    /// The store.
    pub url: String,
    /// The blobs in use.
    pub referenced: u64,
    /// Those that the store still lacks.
    pub missing: u64,
    /// Missing ones of which no coordinator has a copy.
    pub lost: u64,
    /// The blobs that were copied.
    pub copied: u64,
    /// Their total size, in bytes.
    pub copied_bytes: u64,
    /// Whether this cluster removes unused blobs from the store. A restored one must take it over.
    pub collects: bool,
}

/// The blobs that one member removed, or would remove.
#[derive(Clone, Debug, Serialize)]
pub struct MemberCollection {
    /// The member.
    pub member: u64,
    /// The number of blobs.
    pub count: u64,
    /// Their total size, in bytes.
    pub bytes: u64,
    /// Blobs that stay because something refers to them.
    pub referenced: u64,
    /// Blobs that stay because they are too new to be judged unused.
    pub young: u64,
    /// The first of the removed blobs: digests in hexadecimal.
    pub blobs: Vec<String>,
    /// Why its collection failed or did not finish.
    pub failure: Option<String>,
}

/// Why an operator's request failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum OperatorError {
    /// The address or the TLS settings are invalid.
    #[error(transparent)]
    Transport(#[from] TransportError),
    /// The configuration has no usable address.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The certificate cannot be used.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// None of the given coordinators answers.
    #[error("no coordinator answers:\n  {}", .reasons.join("\n  "))]
    Silent {
        /// Each address, with the reason why it failed.
        reasons: Vec<String>,
    },
    /// The coordinator did not answer, or refused the request.
    #[error("the coordinator at {address}: {reason}")]
    Refused {
        /// The coordinator's address.
        address: String,
        /// Its answer, or why it was not reached.
        reason: String,
    },
}

// === impl Operator ===

impl Operator {
    /// Creates a client of a coordinator. It connects with the first request.
    ///
    /// # Errors
    /// [`OperatorError::Transport`].
    pub fn new(address: &str, transport: &Transport) -> Result<Self, OperatorError> {
        let channel = lazy_channel(&transport.endpoint(address)?);
        Ok(Self {
            address: address.to_owned(),
            members: MembersClient::new(channel.clone()),
            upkeep: UpkeepClient::new(channel.clone()),
            channel,
        })
    }

    /// Returns a client of the first coordinator that knows a leader. If none does, it takes the
    /// first that belongs to a group, or else the first that answers.
    ///
    /// # Errors
    /// [`OperatorError::Transport`]. If no coordinator answers: [`OperatorError::Refused`] for a
    /// single address, [`OperatorError::Silent`] for several.
    pub async fn reach(addresses: &[&str], transport: &Transport) -> Result<Self, OperatorError> {
        let (mut failures, mut leaderless) = (Vec::new(), Vec::new());
        for address in addresses {
            let operator = Self::new(address, transport)?;
            resolve(&transport.endpoint(address)?).await;
            match operator.ping().await {
                Ok(status) if status.leader.is_some() => return Ok(operator),
                Ok(status) => leaderless.push((status.members.is_empty(), operator)),
                Err(failure) => failures.push(failure),
            }
        }
        if let Some((_, operator)) = leaderless.into_iter().min_by_key(|(is_new, _)| *is_new) {
            return Ok(operator);
        }
        let reasons = failures.iter().map(ToString::to_string).collect();
        Err(match failures.pop() {
            Some(only) if failures.is_empty() => only,
            _ => OperatorError::Silent { reasons },
        })
    }

    /// Checks that the coordinator answers, with the cheapest request.
    async fn ping(&self) -> Result<ClusterStatus, OperatorError> {
        let request = MembersRequest {
            forwarded: true,
            brief: true,
            recount: None,
        };
        let mut members = self.members.clone();
        self.within(PING_TIMEOUT, members.status(request)).await
    }

    /// Waits for an answer, with a timeout.
    async fn within<T>(
        &self,
        patience: Duration,
        answer: impl Future<Output = Result<Response<T>, Status>>,
    ) -> Result<T, OperatorError> {
        let refused = |reason| OperatorError::Refused {
            address: self.address.clone(),
            reason,
        };
        let late = |_| {
            let seconds = patience.as_secs();
            refused(format!(
                "no answer within {seconds} s: the process or its disk hangs; ask another coordinator"
            ))
        };
        let answer = tokio::time::timeout(patience, answer).await.map_err(late)?;
        let answer = answer.map_err(|status| refused(reason(&status)))?;
        Ok(answer.into_inner())
    }

    /// Creates a client of the coordinator in a configuration, using that coordinator's
    /// certificate.
    ///
    /// # Errors
    /// [`OperatorError`]: the configuration is not a coordinator's, or its certificate cannot be
    /// used.
    pub fn beside(config: &Config) -> Result<Self, OperatorError> {
        let address = config.cluster.advertised()?.unwrap_or_default();
        let transport = match config.tls.enabled {
            true => {
                let identity = Identity::load(&config.tls_dir(), Role::Coordinator)?;
                Transport::tls(identity)
            }
            false => Transport::Plain,
        };
        Self::new(&address, &transport.confined_to(&config.cluster.routes))
    }

    /// The cluster's status as the leader sees it or, with `local`, as the asked member does.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn status(&self, local: bool) -> Result<ClusterReport, OperatorError> {
        // A member answers a forwarded request from its own state.
        let request = MembersRequest {
            forwarded: local,
            brief: false,
            recount: None,
        };
        let mut members = self.members.clone();
        let answer = self.within(STATUS_TIMEOUT, members.status(request));
        answer.await.map(read)
    }

    /// Hands leadership to a member.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn transfer(&self, id: u64) -> Result<ClusterReport, OperatorError> {
        let request = TransferLeaderRequest {
            id,
            ..TransferLeaderRequest::default()
        };
        let mut members = self.members.clone();
        let answer = self.within(CHANGE_TIMEOUT, members.transfer(request));
        answer.await.map(read)
    }

    /// Makes every member remove its unreferenced blobs, or only report them in a dry run.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn collect(&self, dry_run: bool) -> Result<Collection, OperatorError> {
        let mut upkeep = self.upkeep.clone();
        let answer = upkeep.collect(CollectRequest { dry_run });
        let reply = self.within(CHANGE_TIMEOUT, answer).await?;
        Ok(Collection {
            dry_run,
            members: reply.members.into_iter().map(collection).collect(),
        })
    }

    /// Copies blobs to the object store for some seconds.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn move_blobs(&self, take_over: bool) -> Result<MoveReport, OperatorError> {
        let mut upkeep = self.upkeep.clone();
        let answer = upkeep.move_blobs(MoveBlobsRequest { take_over });
        let reply = self.within(CHANGE_TIMEOUT, answer).await?;
        Ok(MoveReport {
            url: reply.url,
            referenced: reply.referenced,
            missing: reply.missing,
            lost: reply.lost,
            copied: reply.copied,
            copied_bytes: reply.copied_bytes,
            collects: reply.collects,
        })
    }

    /// Checks whether the member's configured archive is the cluster's. With `accept`, makes it the
    /// cluster's archive, regardless of what the previous one held.
    ///
    /// # Errors
    /// [`OperatorError::Refused`].
    pub async fn archive(&self, accept: bool) -> Result<ArchiveReport, OperatorError> {
        let mut upkeep = self.upkeep.clone();
        let answer = upkeep.archive(ArchiveRequest { accept });
        let reply = self.within(CHANGE_TIMEOUT, answer).await?;
        let lost = reply.lost.unwrap_or_default();
        Ok(ArchiveReport {
            archive: reply.archive,
            trouble: reply.trouble,
            accepted: reply.accepted,
            lost_blobs: lost.count,
            lost_bytes: lost.bytes,
        })
    }
}

/// Describes a failed call: the explanation of a known TLS error, else the message and its root
/// cause.
fn reason(status: &Status) -> String {
    if let Some(known) = explain(status) {
        return known;
    }
    // A server that lacks a whole service sends no message.
    if status.code() == Code::Unimplemented && status.message().is_empty() {
        return "it runs an earlier release, which lacks this command: upgrade every coordinator"
            .to_owned();
    }
    let mut cause: &dyn Error = status;
    while let Some(below) = cause.source() {
        cause = below;
    }
    let (text, cause) = (status.message(), cause.to_string());
    match status.source() {
        Some(_) if !text.contains(&cause) => format!("{text}: {cause}"),
        _ => text.to_owned(),
    }
}

fn read(status: ClusterStatus) -> ClusterReport {
    let members = status.members.into_iter().map(|member| MemberReport {
        id: member.id,
        address: member.address,
        voter: member.voter,
        will_vote: member.will_vote,
        leader: member.leader,
        lag: member.lag,
        missing_blobs: member.missing_blobs,
        lost_blobs: member.lost_blobs,
        level: member.level,
    });
    ClusterReport {
        cluster: status.cluster,
        member: status.member,
        leader: status.leader,
        term: status.term,
        last_log: status.last_log,
        applied: status.applied,
        snapshot: status.snapshot,
        members: members.collect(),
        state_digest: status.state_digest.map(hex::encode),
        level: status.level,
        accepted_loss: status.accepted_loss,
    }
}

fn collection(member: MemberCollected) -> MemberCollection {
    let (collected, failure) = match member.outcome {
        Some(Outcome::Collected(collected)) => (collected, None),
        Some(Outcome::Failure(why)) => (Default::default(), Some(why)),
        None => (
            Default::default(),
            Some("the member sent no result".to_owned()),
        ),
    };
    MemberCollection {
        member: member.member,
        count: collected.count,
        bytes: collected.bytes,
        referenced: collected.referenced,
        young: collected.young,
        blobs: collected
            .blobs
            .iter()
            .map(|blob| hex::encode(&blob.digest))
            .collect(),
        failure,
    }
}

#[cfg(test)]
mod tests {
    //! Coordinators that do not answer.

    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use tokio::net::TcpListener;

    use super::Operator;
    use aureole_authority::Transport;

    #[tokio::test]
    async fn a_hung_coordinator_times_out_and_is_named_like_one_that_is_down() {
        let listener = async || {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap().to_string();
            (listener, address)
        };
        // The kernel accepts connections even if the process never does.
        let (_hung, still) = listener().await;
        let (closed, down) = listener().await;
        drop(closed);
        let reached = Operator::reach(&[&still, &down], &Transport::Plain).await;
        let told = reached.unwrap_err().to_string();
        let [of_still, of_down] = [&still, &down].map(|address| {
            let mut lines = told.lines();
            lines.find(|line| line.contains(address.as_str())).unwrap()
        });
        assert!(of_still.contains("no answer within"), "{told}");
        assert!(of_down.contains("refused"), "{told}");
    }
}
