//! The server side of `aureole cluster gc`, `archive` and `move-blobs`. They belong together
//! because the archive decides which blobs are still referenced.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use aureole_coordinator::blobs::{
    CollectedReport, Collector, MemberCollected, Replicated, collect_everywhere, move_blobs,
};
use aureole_coordinator::{Coordinator, Requester};
use aureole_ledger::commands::SharedService;
use aureole_ledger::{ArchiveMark, AuditAction, State};
use aureole_protocol::internal::v1::upkeep_server::{self, UpkeepServer};
use aureole_protocol::internal::v1::{self, member_collected::Outcome};
use aureole_store::SharedArchive;
use aureole_telemetry::causes;
use tonic::{Request, Response, Status};

use aureole_desk::archivist::Copies;
use aureole_desk::history::{AcceptedRoots, ArchiveRoots, UnusableArchive, recognise};

/// How long this member may take to apply what the leader has committed, and the polling interval.
const APPLY_TIMEOUT: Duration = Duration::from_secs(5);
const APPLY_PAUSE: Duration = Duration::from_millis(50);

/// How long a question waits for history that is being copied from a coordinator's file. The copying
/// starts within five seconds.
const COPY_TIMEOUT: Duration = Duration::from_secs(12);

/// An archive with a younger claim is in use. A leader renews its claim every five seconds, or every
/// twenty after failures.
const CLAIM_LASTS: Duration = Duration::from_secs(30);

/// The `Upkeep` gRPC service for operators.
#[derive(Debug)]
pub struct UpkeepService {
    replicated: Replicated,
    collector: Collector,
    coordinator: Coordinator,
    archive: SharedArchive,
    copies: Option<Copies>,
}

// === impl UpkeepService ===

impl UpkeepService {
    /// Makes the gRPC service.
    pub fn server(
        replicated: Replicated,
        collector: Collector,
        coordinator: Coordinator,
        archive: SharedArchive,
        copies: Option<Copies>,
    ) -> UpkeepServer<Self> {
        UpkeepServer::new(Self {
            replicated,
            collector,
            coordinator,
            archive,
            copies,
        })
    }

    /// The mark of the configured archive, and why it is not the cluster's archive, if so.
    async fn configured_archive(&self) -> Result<(ArchiveMark, Option<UnusableArchive>), Status> {
        let away = |error: &dyn Error| Status::unavailable(causes(error));
        let archive = &self.archive;
        let mark = archive.mark().await.map_err(|error| away(&error))?;
        match recognise(&self.coordinator, archive).await {
            Ok(mark) => Ok((mark, None)),
            Err(UnusableArchive::Archive(error)) => Err(away(&error)),
            Err(UnusableArchive::Claim(error)) => Err(away(&error)),
            Err(unknown) => Ok((mark, Some(unknown))),
        }
    }

    /// The blobs that this member would remove if the configured archive were accepted.
    async fn losses(&self) -> Result<v1::CollectReply, Status> {
        let lost = Collector::unused(
            &self.replicated,
            vec![
                Arc::new(self.coordinator.clone()),
                Arc::new(AcceptedRoots(self.archive.clone())),
            ],
        );
        let lost = lost.await;
        let lost = lost.map_err(|error| Status::unavailable(causes(&error)))?;
        Ok(v1::CollectReply {
            blobs: Vec::new(),
            count: lost.removed.len() as u64,
            bytes: lost.bytes(),
            referenced: lost.referenced,
            young: lost.young,
        })
    }

    /// Removes another cluster's claim from the configured archive, unless that cluster runs.
    async fn remove_foreign_claim(&self) -> Result<(), Status> {
        let away = |error: &dyn Error| Status::unavailable(causes(error));
        let archive = &self.archive;
        let Some(found) = archive.claim().await.map_err(|error| away(&error))? else {
            return Ok(());
        };
        let foreign = self
            .coordinator
            .foreign_claims(SharedService::Archive, &[found.claim])
            .await;
        if foreign.map_err(|error| away(&error))?.is_empty() {
            return Ok(());
        }
        if found.age >= CLAIM_LASTS {
            let removed = archive.replace_claim(Some(found.claim), None).await;
            if removed.map_err(|error| away(&error))? {
                return Ok(());
            }
        }
        Err(Status::failed_precondition(format!(
            "the database in archive.url is in use: another cluster wrote to it within the last {} s. \
             Give this cluster a database of its own, or stop the other one and wait that long",
            CLAIM_LASTS.as_secs()
        )))
    }

    /// Makes the configured archive the cluster's. Works on a follower too.
    async fn accept(&self, mark: ArchiveMark, actor: &str) -> Result<(), Status> {
        let act = AuditAction::ArchiveAccepted { mark: Some(mark) };
        let permitted = self.coordinator.permits(act.level());
        permitted.map_err(|why| Status::failed_precondition(why.to_string()))?;
        self.remove_foreign_claim().await?;
        self.coordinator.record(act, actor).await;
        match tokio::time::timeout(APPLY_TIMEOUT, self.recognised()).await {
            Ok(applied) => applied,
            Err(_) => Err(Status::unavailable(
                "the cluster did not confirm the change in time: check with \
                 `aureole cluster archive` before you repeat it",
            )),
        }
    }

    /// Waits until the configured archive is the cluster's.
    async fn recognised(&self) -> Result<(), Status> {
        while self.configured_archive().await?.1.is_some() {
            tokio::time::sleep(APPLY_PAUSE).await;
        }
        Ok(())
    }

    /// Returns the configured archive's mark, and why it lacks history for good, if it does. History
    /// that a coordinator's file still has arrives by itself, and must not be given up.
    async fn judge(&self) -> Result<(ArchiveMark, Option<UnusableArchive>), Status> {
        let (mark, unknown) = self.configured_archive().await?;
        let known = self.coordinator.read(State::archive);
        let (Some(copies), Some(known), Some(_)) = (&self.copies, known, &unknown) else {
            return Ok((mark, unknown));
        };
        if !copies.any_reaches(known).await {
            return Ok((mark, unknown));
        }
        let copied = tokio::time::timeout(COPY_TIMEOUT, self.recognised()).await;
        copied.map_err(|_| {
            Status::failed_precondition(
                "there is nothing to accept: a coordinator's archive.sqlite has the whole history, \
                 and it is copied from there by itself. Ask again later. A move to PostgreSQL needs \
                 an empty database, and archive.url on the leader",
            )
        })??;
        Ok((self.configured_archive().await?.0, None))
    }
}

#[async_trait]
impl upkeep_server::Upkeep for UpkeepService {
    async fn collect(
        &self,
        request: Request<v1::CollectRequest>,
    ) -> Result<Response<v1::CollectedReply>, Status> {
        let asker = Requester::of(&request);
        let dry_run = request.into_inner().dry_run;
        let (replicated, collector) = (self.replicated.clone(), self.collector.clone());
        let coordinator = self.coordinator.clone();
        // Spawned, so that the collection finishes and is recorded even if the caller disconnects.
        let collected = tokio::spawn(async move {
            let members = collect_everywhere(&replicated, &collector, dry_run).await;
            if !dry_run {
                coordinator.record(act(&members), &asker.name).await;
            }
            members
        });
        let collected = collected.await;
        let mut members = collected.map_err(|error| Status::internal(error.to_string()))?;
        members.sort_by_key(|member| member.member);
        let members = members.into_iter().map(member_reply).collect();
        Ok(Response::new(v1::CollectedReply { members }))
    }

    async fn move_blobs(
        &self,
        request: Request<v1::MoveBlobsRequest>,
    ) -> Result<Response<v1::MoveBlobsReply>, Status> {
        let take_over = request.into_inner().take_over;
        let archived = ArchiveRoots::shared(&self.coordinator, &self.archive);
        let moved = move_blobs(&self.coordinator, &self.replicated, &*archived, take_over);
        let moved = moved
            .await
            .map_err(|error| Status::unavailable(causes(&error)));
        moved.map(Response::new)
    }

    async fn archive(
        &self,
        request: Request<v1::ArchiveRequest>,
    ) -> Result<Response<v1::ArchiveReply>, Status> {
        let asker = Requester::of(&request);
        let accept = request.into_inner().accept;
        // A member that is behind may not know yet which archive is the cluster's.
        let caught_up = self.coordinator.caught_up().await;
        caught_up.map_err(|behind| Status::unavailable(causes(&behind)))?;
        let (mark, unknown) = self.judge().await?;
        let lost = match &unknown {
            Some(_) => Some(self.losses().await?),
            None => None,
        };
        let accepted = accept && unknown.is_some();
        if accepted {
            self.accept(mark, &asker.name).await?;
        }
        Ok(Response::new(v1::ArchiveReply {
            archive: Some(mark.archive.to_string()),
            trouble: unknown.map(|unknown| unknown.to_string()),
            lost,
            accepted,
        }))
    }
}

/// The trail's record of a garbage collection.
fn act(members: &[MemberCollected]) -> AuditAction {
    let (mut blobs, mut bytes, mut failed) = (0, 0, 0);
    for member in members {
        match &member.outcome {
            Ok(report) => {
                blobs += report.count;
                bytes += report.bytes;
            }
            Err(_) => failed += 1,
        }
    }
    AuditAction::BlobsCollected {
        blobs,
        bytes,
        failed,
    }
}

fn member_reply(member: MemberCollected) -> v1::MemberCollected {
    let outcome = match member.outcome {
        Ok(report) => Outcome::Collected(reply(report)),
        Err(error) => Outcome::Failure(causes(&error)),
    };
    v1::MemberCollected {
        member: member.member,
        outcome: Some(outcome),
    }
}

fn reply(report: CollectedReport) -> v1::CollectReply {
    let blobs = report.blobs.into_iter();
    v1::CollectReply {
        blobs: blobs
            .map(|(digest, bytes)| v1::CollectedBlob {
                digest: digest.as_bytes().to_vec(),
                bytes,
            })
            .collect(),
        count: report.count,
        bytes: report.bytes,
        referenced: report.referenced,
        young: report.young,
    }
}

#[cfg(test)]
mod tests {
    //! Collection reports and failures, and which members may judge an archive.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_coordinator::NoDialer;
    use aureole_coordinator::blobs::{CollectError, Links};
    use aureole_ledger::Digest;
    use aureole_store::{ArchivePlace, Depot, open_archive};
    use tonic::Code;

    use super::upkeep_server::Upkeep as _;
    use super::*;
    use crate::enrol::tests::SingleCoordinator;

    #[tokio::test]
    async fn a_member_that_may_be_behind_judges_no_archive() {
        let (alone, folder) = (SingleCoordinator::new().await, tempfile::tempdir().unwrap());
        let links = Arc::new(Links::new(Arc::new(NoDialer)));
        let replicated = Replicated::new(Depot::open(folder.path()).unwrap(), links);
        let service = UpkeepService {
            collector: Collector::new(replicated.local().clone(), Vec::new()),
            replicated,
            coordinator: alone.coordinator.clone(),
            archive: open_archive(&ArchivePlace::File(folder.path().join("archive")))
                .await
                .unwrap(),
            copies: None,
        };
        let ask = async || {
            let request = Request::new(v1::ArchiveRequest { accept: false });
            let told = service.archive(request).await.map(Response::into_inner);
            told.map_err(|refused| (refused.code(), refused.message().to_owned()))
        };
        let told = ask().await.unwrap();
        assert_eq!((told.trouble, told.accepted), (None, false));
        // From now on the member cannot confirm that it is up to date.
        alone.coordinator.shutdown().await;
        let (code, why) = ask().await.unwrap_err();
        assert_eq!(code, Code::Unavailable, "{why}");
        assert!(why.contains("may be behind the leader"), "{why}");
    }

    #[test]
    fn a_report_and_a_failure_are_told_with_their_member() {
        let report = CollectedReport {
            blobs: vec![(Digest::from_bytes([7; 32]), 9)],
            count: 1,
            bytes: 9,
            referenced: 3,
            young: 2,
        };
        let member = member_reply(MemberCollected {
            member: 2,
            outcome: Ok(report),
        });
        let Some(Outcome::Collected(reply)) = member.outcome else {
            unreachable!("a report is no failure: {member:?}");
        };
        assert_eq!((member.member, reply.count, reply.young), (2, 1, 2));
        let member = member_reply(MemberCollected {
            member: 3,
            outcome: Err(CollectError::Roots("far behind".into())),
        });
        let Some(Outcome::Failure(why)) = member.outcome else {
            unreachable!("a failure is no report: {member:?}");
        };
        assert!(
            why.ends_with("could not be determined: far behind"),
            "{why}"
        );
    }

    #[test]
    fn the_trail_has_what_all_members_removed_and_how_many_did_not() {
        let removed = |member, count| MemberCollected {
            member,
            outcome: Ok(CollectedReport {
                count,
                bytes: 100 * count,
                ..CollectedReport::default()
            }),
        };
        let failed = MemberCollected {
            member: 3,
            outcome: Err(CollectError::Roots("far behind".into())),
        };
        let expected = AuditAction::BlobsCollected {
            blobs: 5,
            bytes: 500,
            failed: 1,
        };
        assert_eq!(act(&[removed(1, 2), removed(2, 3), failed]), expected);
    }
}
