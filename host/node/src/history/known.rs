//! Whether the archive at hand is the one that the cluster's history is in.
//!
//! The proofs of history lie in the depots, and go when history names them no more. An empty database, another
//! one, or an older copy names too few: by it nothing is collected, nothing is moved there, and nothing expires,
//! until the right one is back or an operator accepts this one.

use std::sync::Arc;

use async_trait::async_trait;
use aureole_coordinator::Coordinator;
use aureole_coordinator::blobs::{Roots, RootsError};
use aureole_ledger::{ArchiveId, ArchiveMark, Digest, State};
use aureole_store::{ActFilter, ArchiveError, SharedArchive};

/// Why the archive at hand is not taken for the cluster's.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unknown {
    /// It cannot be asked.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// Its database is another.
    #[error("history is in the archive {known}, and the database at hand is {found}")]
    Another { known: ArchiveId, found: ArchiveId },
    /// Its database is an older copy.
    #[error(
        "the database at hand is an older copy: it has {found} of the {known} portions of history that \
         were moved there"
    )]
    Older { known: u64, found: u64 },
    /// Its database lacks acts that were moved there before archives had marks.
    #[error(
        "the database at hand lacks history: it has {found} of the {known} administrative acts that were \
         moved there"
    )]
    Lacking { known: u64, found: u64 },
    /// This coordinator has no archive.
    #[error("history is in the archive {known}, and this coordinator has none: see archive.url")]
    Missing { known: ArchiveId },
}

/// History as a root of collection: what it shows stays.
#[derive(Debug)]
pub(crate) struct ArchiveRoots {
    pub(crate) archive: Option<SharedArchive>,
    pub(crate) coordinator: Coordinator,
}

/// The same as if the archive at hand were the cluster's: what is lost with the other is not referred to.
#[derive(Debug)]
pub(crate) struct AcceptedRoots(pub(crate) Option<SharedArchive>);

/// Looks whether an archive is the cluster's, and returns its mark.
///
/// # Errors
/// [`Unknown`]: it is not, or does not say.
pub(crate) async fn recognise(
    coordinator: &Coordinator,
    archive: &SharedArchive,
) -> Result<ArchiveMark, Unknown> {
    // In this order: the database's mark is raised before the ledger's.
    let (known, acts) = coordinator.read(|state| (state.archive(), state.archived_acts()));
    let found = archive.mark().await?;
    match known {
        Some(known) => compare(known, found)?,
        // The first that is seen, or that of a cluster from before there were marks.
        None if acts > 0 => {
            let newest = ActFilter {
                limit: 1,
                ..ActFilter::default()
            };
            let newest = archive.acts(&newest).await?;
            let newest = newest.first().map_or(0, |act| act.number);
            if newest < acts {
                return Err(Unknown::Lacking {
                    known: acts,
                    found: newest,
                });
            }
        }
        None => {}
    }
    Ok(found)
}

/// Why a coordinator without an archive does not know what history names: history is in one.
pub(crate) fn missing(coordinator: &Coordinator) -> Option<Unknown> {
    let ArchiveMark { archive, .. } = coordinator.read(State::archive)?;
    Some(Unknown::Missing { known: archive })
}

fn compare(known: ArchiveMark, found: ArchiveMark) -> Result<(), Unknown> {
    if found.archive != known.archive {
        return Err(Unknown::Another {
            known: known.archive,
            found: found.archive,
        });
    }
    if found.through < known.through {
        return Err(Unknown::Older {
            known: known.through,
            found: found.through,
        });
    }
    Ok(())
}

// === impl ArchiveRoots ===

impl ArchiveRoots {
    /// Takes the coordinator, whose ledger knows the archive, and the archive at hand.
    pub(crate) fn shared(coordinator: &Coordinator, archive: Option<&SharedArchive>) -> Arc<Self> {
        Arc::new(Self {
            archive: archive.cloned(),
            coordinator: coordinator.clone(),
        })
    }
}

#[async_trait]
impl Roots for ArchiveRoots {
    async fn roots(&self) -> Result<Vec<Digest>, RootsError> {
        let Some(archive) = &self.archive else {
            return match missing(&self.coordinator) {
                Some(missing) => Err(missing.into()),
                None => Ok(Vec::new()),
            };
        };
        let digests = archive.digests().await?;
        // Afterwards: a database that was exchanged meanwhile is found out.
        recognise(&self.coordinator, archive).await?;
        Ok(digests)
    }
}

// === impl AcceptedRoots ===

#[async_trait]
impl Roots for AcceptedRoots {
    async fn roots(&self) -> Result<Vec<Digest>, RootsError> {
        match &self.0 {
            Some(archive) => Ok(archive.digests().await?),
            None => Ok(Vec::new()),
        }
    }
}

#[cfg(test)]
mod tests {
    //! Which database is taken for the cluster's.
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_ledger::commands::{ArchiveActs, MarkArchive};
    use aureole_ledger::{Act, Outcome};
    use aureole_store::{ArchivePlace, ArchivedAct, open_archive};

    use super::*;
    use crate::enrol::tests::Alone;

    #[tokio::test]
    async fn what_is_collected_is_told_by_the_archive_that_the_ledger_knows_and_by_no_other() {
        let (alone, folder) = (Alone::new().await, tempfile::tempdir().unwrap());
        let coordinator = &alone.coordinator;
        let place = |name: &str| ArchivePlace::File(folder.path().join(name));
        let own = open_archive(&place("own")).await.unwrap();
        let other = open_archive(&place("other")).await.unwrap();
        let refused = async |archive: Option<&SharedArchive>| {
            let roots = ArchiveRoots::shared(coordinator, archive);
            let told = roots.roots().await;
            told.err().map(|why| why.to_string()).unwrap_or_default()
        };
        // History is in none yet.
        for archive in [Some(&own), Some(&other), None] {
            assert_eq!(refused(archive).await, "");
        }
        let new = own.mark().await.unwrap();
        let mark = own.raise_mark(new).await.unwrap().unwrap();
        let noted = coordinator.propose(MarkArchive { mark }).await;
        assert_eq!(noted.unwrap(), Outcome::ArchiveMarked { noted: true });
        assert_eq!(refused(Some(&own)).await, "");
        // A leader was lost after it had raised the mark, and before the ledger noted it: the next one goes on.
        assert!(own.raise_mark(mark).await.unwrap().is_some());
        assert_eq!(refused(Some(&own)).await, "");
        assert!(own.raise_mark(mark).await.unwrap().is_some());
        let why = refused(Some(&other)).await;
        assert!(why.contains(&mark.archive.to_string()), "{why}");
        let why = refused(None).await;
        assert!(why.contains("archive.url"), "{why}");
        own.close().await;
        other.close().await;
    }

    #[tokio::test]
    async fn an_archive_from_before_there_were_marks_is_known_by_its_acts() {
        let (alone, folder) = (Alone::new().await, tempfile::tempdir().unwrap());
        let coordinator = &alone.coordinator;
        let place = ArchivePlace::File(folder.path().join("archive"));
        let archive = open_archive(&place).await.unwrap();
        let act = Act::BlobsCollected {
            blobs: 0,
            bytes: 0,
            failed: 0,
        };
        coordinator.record(act, "operator").await;
        let moved = coordinator.propose(ArchiveActs { through: 1 });
        assert_eq!(moved.await.unwrap(), Outcome::ActsArchived);
        let lacking = recognise(coordinator, &archive).await;
        assert!(
            matches!(lacking, Err(Unknown::Lacking { known: 1, found: 0 })),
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
        // The ledger was put back from a backup, or the leader was lost in between.
        assert!(compare(known, mark(1, 9)).is_ok());
        let older = compare(known, mark(1, 6));
        assert!(
            matches!(older, Err(Unknown::Older { known: 7, found: 6 })),
            "{older:?}"
        );
        // However much is in it.
        let another = compare(known, mark(2, 100));
        assert!(
            matches!(another, Err(Unknown::Another { .. })),
            "{another:?}"
        );
    }
}
