//! Checks a member's tiles by reading all of them. Damage is reported only if a second reading
//! confirms it.
//!
//! A damaged log is deleted and fetched again, so a false alarm could destroy the last copy. A tile
//! that cannot be read, or that is missing because the log grew meanwhile, is not damage.

use std::error::Error;

use aureole_receipts::{AuditError, Checkpoint, CheckpointError, LogError, audit};
use aureole_store::{TileLog, TileLogError};
use thiserror::Error;

/// A problem that was found while the tiles were read.
#[derive(Debug, Error)]
pub(super) enum Finding {
    /// The size and root to check the tiles against are invalid.
    #[error("the log of proofs on this disk has no valid size and root")]
    Head(#[from] CheckpointError),
    /// The audit failed.
    #[error("the log of proofs on this disk failed its check")]
    Audit(#[from] AuditError<TileLogError>),
}

// === impl Finding ===

impl Finding {
    /// Returns whether the stored bytes are wrong, as opposed to missing or unreadable.
    pub(super) fn is_damage(&self) -> bool {
        match self {
            Self::Audit(error) => {
                matches!(
                    error,
                    AuditError::Rewritten { .. }
                        | AuditError::Reordered { .. }
                        | AuditError::Dropped { .. }
                        | AuditError::Surplus { .. }
                        | AuditError::NoLeaf { .. }
                        | AuditError::Tile { .. }
                        | AuditError::Root { .. }
                        | AuditError::Log(LogError::Malformed { .. } | LogError::Bundle { .. })
                )
            }
            Self::Head(_) => false,
        }
    }
}

/// The result of checking all tiles.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// The tiles are intact.
    Sound,
    /// Some could not be read, which proves nothing.
    Unread(String),
    /// Some stored bytes are wrong.
    Damaged(String),
}

/// Checks all tiles, and checks again if it finds damage.
pub(super) fn inspect(log: &TileLog) -> Verdict {
    twice(|| examine(log))
}

/// Reports damage only if two checks in a row find it.
fn twice(examine: impl Fn() -> Result<(), Finding>) -> Verdict {
    let mut found = Verdict::Sound;
    for _ in 0..2 {
        let Err(finding) = examine() else {
            return Verdict::Sound;
        };
        let damage = finding.is_damage();
        let error = &finding as &dyn Error;
        tracing::error!(
            error,
            damage,
            "the log of proofs on this disk failed its check"
        );
        let told = chain(error);
        if !damage {
            return Verdict::Unread(told);
        }
        found = Verdict::Damaged(told);
    }
    found
}

/// An error with its causes, for people.
pub(super) fn chain(error: &dyn Error) -> String {
    let mut told = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        told = format!("{told}: {error}");
        cause = error.source();
    }
    told
}

fn examine(log: &TileLog) -> Result<(), Finding> {
    let checkpoint = Checkpoint::new("audit", log.head())?;
    audit(log.folder(), &checkpoint, None)?;
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]
mod tests {
    use std::cell::Cell;
    use std::fs;

    use aureole_receipts::{Digest, Leaf, TaskId, Tile};
    use tempfile::TempDir;

    use super::*;

    fn is_damaged(log: &TileLog) -> bool {
        matches!(inspect(log), Verdict::Damaged(_))
    }

    fn grown(leaves: u8) -> (TempDir, TileLog) {
        let dir = tempfile::tempdir().unwrap();
        let log = TileLog::open(dir.path()).unwrap();
        for number in 0..leaves {
            let digest = Digest::of(&[number]);
            let leaf = Leaf {
                task: TaskId::from_bytes([number; 16]),
                circuit: digest,
                key: digest,
                public_inputs: digest,
                proof: digest,
                verifier: digest,
                submitted_ms: 1,
                finished_ms: 2,
            };
            log.append(number.into(), leaf);
        }
        log.settle().unwrap();
        (dir, log)
    }

    #[test]
    fn a_flipped_bit_or_a_truncated_tile_counts_as_damage() {
        for name in ["tile/0/000.p/9", "tile/entries/000.p/9"] {
            let (dir, log) = grown(9);
            assert!(!is_damaged(&log));
            let path = dir.path().join(name);
            let mut bytes = fs::read(&path).unwrap();
            bytes[100] ^= 1;
            fs::write(&path, &bytes).unwrap();
            assert!(is_damaged(&log), "{name}");
            bytes.pop();
            fs::write(&path, &bytes).unwrap();
            assert!(is_damaged(&log), "{name} cut");
        }
    }

    #[test]
    fn a_missing_or_unreadable_tile_does_not_count_as_damage() {
        for name in ["tile/0/000.p/9", "tile/entries/000.p/9"] {
            let (dir, log) = grown(9);
            let path = dir.path().join(name);
            fs::remove_file(&path).unwrap();
            let finding = examine(&log).unwrap_err();
            assert!(
                matches!(
                    finding,
                    Finding::Audit(AuditError::Log(LogError::Missing { .. }))
                ),
                "{finding:?}"
            );
            let verdict = inspect(&log);
            assert!(
                matches!(&verdict, Verdict::Unread(why) if why.contains("000")),
                "{name} is not there: {verdict:?}"
            );
            // A directory can be opened but not read, not even by root.
            fs::create_dir(&path).unwrap();
            let finding = examine(&log).unwrap_err();
            assert!(
                matches!(
                    finding,
                    Finding::Audit(AuditError::Log(LogError::Read { .. }))
                ),
                "{finding:?}"
            );
            assert!(!is_damaged(&log), "{name} cannot be read");
        }
    }

    #[test]
    fn a_duplicate_leaf_does_not_count_as_damage() {
        let (_dir, log) = grown(3);
        let again = log.leaf(1).unwrap();
        log.append(3, again);
        log.settle().unwrap();
        let finding = examine(&log).unwrap_err();
        assert!(
            matches!(finding, Finding::Audit(AuditError::Duplicated { .. })),
            "{finding:?}"
        );
        assert!(!is_damaged(&log));
    }

    #[test]
    fn damage_counts_only_if_a_second_read_confirms_it() {
        let found = || {
            let tile = Tile::hashes(0, 0, 9).unwrap();
            Err(Finding::Audit(AuditError::Tile { tile }))
        };
        let readings = Cell::new(0);
        let flickers = || {
            readings.set(readings.get() + 1);
            if readings.get() == 1 { found() } else { Ok(()) }
        };
        assert_eq!(twice(flickers), Verdict::Sound);
        assert_eq!(readings.get(), 2);
        assert!(matches!(twice(found), Verdict::Damaged(_)));
    }
}
