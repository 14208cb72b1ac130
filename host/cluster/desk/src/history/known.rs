//! Checks that the configured archive is the one that holds the cluster's history.
//!
//! The proofs of archived tasks are in the depots, and are deleted once the archive no longer
//! refers to them. An empty database, a different one or an older copy refers to too few. With such
//! a database nothing is collected, archived or expired, until the right one is back or an operator
//! accepts this one.

use std::sync::Arc;

use async_trait::async_trait;
use aureole_coordinator::blobs::{ArchivedBlobs, ArchivedPage, Roots, RootsError};
use aureole_coordinator::{ClaimError, Coordinator};
use aureole_ledger::{ArchiveId, ArchiveMark, Digest, State};
use aureole_store::{
    ARCHIVE_PAGE_MAX, ActFilter, ArchiveError, ArchivedTask, Cursor, DigestFilter, Order,
    SharedArchive, TaskFilter,
};

use super::COPY_PATIENCE;
use super::claim::own_claim;
use crate::archivist::Copies;

/// Why the configured archive cannot be used as the cluster's.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages explain the fields")]
pub enum UnusableArchive {
    /// The query failed.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// It is a different database.
    #[error("history is in the archive {known}, but the configured database is {found}")]
    Another { known: ArchiveId, found: ArchiveId },
    /// It is an older copy of the database.
    #[error(
        "the configured database is an older copy: its count of batches is {found}, and the \
         cluster's is {known}"
    )]
    Older { known: u64, found: u64 },
    /// It lacks audit entries that were archived before archives had marks.
    #[error(
        "the configured database lacks history: it has {found} of the {known} administrative acts that were \
         moved there"
    )]
    Lacking { known: u64, found: u64 },
    /// This coordinator's copy is behind, or its configuration lacks the cluster's database.
    #[error(
        "history is in the archive {known}, and this coordinator's archive.sqlite lacks some of it or is damaged: \
         wait while it is copied from the other coordinators, or set archive.url if they have one"
    )]
    Behind { known: ArchiveId },
    /// Another copy of the cluster writes to it.
    #[error(
        "the database in archive.url belongs to another copy of this cluster, as after a restore: give \
         this copy a database of its own, or run `aureole cluster archive --accept` once the other \
         copy is gone for good"
    )]
    Claimed,
    /// Its claim cannot be judged or renewed now.
    #[error("the claim on the database could not be checked")]
    Claim(#[from] ClaimError),
}

/// The archive as a source of references: the blobs that it refers to are kept, and fetched if they
/// are missing.
#[derive(Debug)]
pub struct ArchiveRoots {
    pub(crate) archive: SharedArchive,
    pub(crate) coordinator: Coordinator,
    copies: Option<Copies>,
}

/// The roots if an operator accepts the configured archive. Blobs that only the previous archive
/// refers to are not kept.
#[derive(Debug)]
pub struct AcceptedRoots(pub SharedArchive);

/// Checks that an archive is the cluster's, and returns its mark.
///
/// # Errors
/// [`UnusableArchive`] if it is the wrong one or cannot be queried.
pub async fn recognise(
    coordinator: &Coordinator,
    archive: &SharedArchive,
) -> Result<ArchiveMark, UnusableArchive> {
    // Read the ledger first, because the database's mark is raised before the ledger's.
    let (known, acts) = coordinator.read(|state| (state.archive(), state.archived_entries()));
    let found = archive.mark().await?;
    let has_fault = archive.as_file().is_some_and(|file| file.fault().is_some());
    match known {
        Some(known) if is_copy(coordinator, archive) && (has_fault || !found.includes(known)) => {
            let known = known.archive;
            return Err(UnusableArchive::Behind { known });
        }
        Some(known) => compare(known, found)?,
        // No mark yet: this is the first archive, or the cluster is older than marks.
        None if acts > 0 => {
            let newest = ActFilter {
                limit: 1,
                ..ActFilter::default()
            };
            let newest = archive.acts(&newest).await?;
            let newest = newest.first().map_or(0, |act| act.number);
            if newest < acts {
                return Err(UnusableArchive::Lacking {
                    known: acts,
                    found: newest,
                });
            }
        }
        None => {}
    }
    own_claim(coordinator, archive).await?;
    Ok(found)
}

fn is_copy(coordinator: &Coordinator, archive: &SharedArchive) -> bool {
    archive.as_file().is_some() && coordinator.member_count() > 1
}

/// Waits until this coordinator's copy has every task that the ledger has forgotten. Call it before
/// a read: a check afterwards could pass on rows that the read missed. Returns false at once for an
/// archive without copies.
///
/// # Errors
/// [`UnusableArchive`] if the copy stays behind or cannot be queried.
pub async fn wait_for_copy(
    coordinator: &Coordinator,
    archive: &SharedArchive,
) -> Result<bool, UnusableArchive> {
    let (Some(file), Some(known)) = (archive.as_file(), coordinator.read(State::archive)) else {
        return Ok(false);
    };
    if !is_copy(coordinator, archive) {
        return Ok(false);
    }
    match file.reaches(known, COPY_PATIENCE).await? {
        true => Ok(true),
        false => Err(UnusableArchive::Behind {
            known: known.archive,
        }),
    }
}

fn compare(known: ArchiveMark, found: ArchiveMark) -> Result<(), UnusableArchive> {
    if found.archive != known.archive {
        return Err(UnusableArchive::Another {
            known: known.archive,
            found: found.archive,
        });
    }
    if found.through < known.through {
        return Err(UnusableArchive::Older {
            known: known.through,
            found: found.through,
        });
    }
    Ok(())
}

// === impl ArchiveRoots ===

impl ArchiveRoots {
    /// Takes the coordinator, whose ledger records the cluster's archive, and the configured
    /// archive.
    pub fn shared(coordinator: &Coordinator, archive: &SharedArchive) -> Arc<Self> {
        Self::with_copies(coordinator, archive, None)
    }

    /// As [`Self::shared`]. If the archive is this member's copy, a collection also audits it and tidies it.
    pub fn with_copies(
        coordinator: &Coordinator,
        archive: &SharedArchive,
        copies: Option<&Copies>,
    ) -> Arc<Self> {
        Arc::new(Self {
            copies: archive.as_file().and(copies).cloned(),
            archive: Arc::clone(archive),
            coordinator: coordinator.clone(),
        })
    }
}

#[async_trait]
impl Roots for ArchiveRoots {
    async fn add_roots(&self, referenced: &mut DigestFilter) -> Result<(), RootsError> {
        let is_whole = wait_for_copy(&self.coordinator, &self.archive).await?;
        let check = (!is_whole).then_some(&self.coordinator);
        add_digests(&self.archive, check, referenced).await
    }

    async fn audit(&self) -> Result<(), RootsError> {
        match &self.copies {
            Some(copies) => Ok(Box::pin(copies.audit()).await?),
            None => Ok(()),
        }
    }

    async fn tidy(&self) -> Result<(), RootsError> {
        match &self.copies {
            Some(copies) => Ok(copies.tidy(true).await?),
            None => Ok(()),
        }
    }
}

/// Reads the whole archive, page by page. With a coordinator, it must be the cluster's archive.
async fn add_digests(
    archive: &SharedArchive,
    coordinator: Option<&Coordinator>,
    referenced: &mut DigestFilter,
) -> Result<(), RootsError> {
    let mut after = None;
    loop {
        let page = archive.digests(after).await?;
        // Check after each read, to detect a database that was swapped meanwhile.
        if let Some(coordinator) = coordinator {
            recognise(coordinator, archive).await?;
        }
        referenced.extend(page.digests);
        after = page.next;
        if after.is_none() {
            return Ok(());
        }
    }
}

#[async_trait]
impl ArchivedBlobs for ArchiveRoots {
    async fn page(&self, after: Option<Cursor>) -> Result<ArchivedPage, RootsError> {
        let archive = &self.archive;
        let is_whole = wait_for_copy(&self.coordinator, archive).await?;
        let filter = TaskFilter {
            order: Order::Ended,
            after,
            limit: ARCHIVE_PAGE_MAX,
            ..TaskFilter::default()
        };
        let page = archive.list(&filter).await?;
        if !is_whole {
            recognise(&self.coordinator, archive).await?;
        }
        Ok(ArchivedPage {
            blobs: page.tasks.iter().flat_map(blobs_of).collect(),
            next: page.next,
        })
    }
}

/// The blobs that an archived task needs. Garbage collection keeps whatever looks like a digest, but
/// an id or a public input must not count as a missing blob.
fn blobs_of(task: &ArchivedTask) -> impl Iterator<Item = (u64, Digest)> {
    let places = ["/proof/digest", "/receipt/public_inputs_digest"];
    places.into_iter().filter_map(|place| {
        let digest = task.document.pointer(place)?.as_str()?.parse().ok()?;
        Some((task.finished_at_ms, digest))
    })
}

// === impl AcceptedRoots ===

#[async_trait]
impl Roots for AcceptedRoots {
    async fn add_roots(&self, referenced: &mut DigestFilter) -> Result<(), RootsError> {
        add_digests(&self.0, None, referenced).await
    }
}

#[cfg(test)]
mod tests {
    //! Which database is accepted as the cluster's.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::{ArchiveEntries, MarkArchive};
    use aureole_ledger::{AuditAction, Outcome};
    use aureole_store::{ArchivePlace, ArchivedAct, open_archive};

    use super::*;
    use crate::single::SingleCoordinator;

    #[tokio::test]
    async fn garbage_collection_takes_roots_only_from_the_archive_that_the_ledger_records() {
        let (alone, folder) = (SingleCoordinator::new().await, tempfile::tempdir().unwrap());
        let coordinator = &alone.coordinator;
        let place = |name: &str| ArchivePlace::File(folder.path().join(name));
        let own = open_archive(&place("own")).await.unwrap();
        let other = open_archive(&place("other")).await.unwrap();
        let refused = async |archive: &SharedArchive| {
            let roots = ArchiveRoots::shared(coordinator, archive);
            let told = roots.add_roots(&mut DigestFilter::default()).await;
            told.err().map(|why| why.to_string()).unwrap_or_default()
        };
        // The ledger records no archive yet.
        for archive in [&own, &other] {
            assert_eq!(refused(archive).await, "");
        }
        let new = own.mark().await.unwrap();
        let mark = own.raise_mark(new).await.unwrap().unwrap();
        let noted = coordinator.propose(MarkArchive { mark }).await;
        assert_eq!(noted.unwrap(), Outcome::ArchiveMarked { noted: true });
        assert_eq!(refused(&own).await, "");
        // A leader raised the mark and was lost before the ledger recorded it. The next leader
        // continues.
        assert!(own.raise_mark(mark).await.unwrap().is_some());
        assert_eq!(refused(&own).await, "");
        assert!(own.raise_mark(mark).await.unwrap().is_some());
        let why = refused(&other).await;
        assert!(why.contains(&mark.archive.to_string()), "{why}");
        own.close().await;
        other.close().await;
    }

    #[tokio::test]
    async fn an_archive_from_before_there_were_marks_is_known_by_its_acts() {
        let (alone, folder) = (SingleCoordinator::new().await, tempfile::tempdir().unwrap());
        let coordinator = &alone.coordinator;
        let place = ArchivePlace::File(folder.path().join("archive"));
        let archive = open_archive(&place).await.unwrap();
        let act = AuditAction::BlobsCollected {
            blobs: 0,
            bytes: 0,
            failed: 0,
        };
        coordinator.record(act, "operator").await;
        let moved = coordinator.propose(ArchiveEntries { through: 1 });
        assert_eq!(moved.await.unwrap(), Outcome::EntriesArchived);
        let lacking = recognise(coordinator, &archive).await;
        assert!(
            matches!(
                lacking,
                Err(UnusableArchive::Lacking { known: 1, found: 0 })
            ),
            "{lacking:?}"
        );
        let act = ArchivedAct {
            number: 1,
            tenant: "default".to_owned(),
            document: serde_json::Value::Null,
        };
        archive.put_acts(&[act]).await.unwrap();
        let known = recognise(coordinator, &archive).await;
        assert!(known.is_ok(), "{known:?}");
        archive.close().await;
    }

    #[test]
    fn another_archive_and_an_older_copy_are_told_apart() {
        let mark = |archive, through| ArchiveMark {
            archive: ArchiveId::from_bytes([archive; 16]),
            through,
        };
        let known = mark(1, 7);
        assert!(compare(known, known).is_ok());
        // The ledger was restored from a backup, or the leader was lost between the two writes.
        assert!(compare(known, mark(1, 9)).is_ok());
        let older = compare(known, mark(1, 6));
        assert!(
            matches!(older, Err(UnusableArchive::Older { known: 7, found: 6 })),
            "{older:?}"
        );
        // A different archive is refused even if its mark is higher.
        let another = compare(known, mark(2, 100));
        assert!(
            matches!(another, Err(UnusableArchive::Another { .. })),
            "{another:?}"
        );
    }
}
