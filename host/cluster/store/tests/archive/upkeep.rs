//! The SQLite file gives its room back, keeps no erased bytes, and knows when it is damaged.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use aureole_store::{
    Archive as _, ArchiveError, ArchivedTask, CopyFault, Expiry, Space, SqliteArchive,
};
use serde_json::json;
use sqlx::Connection as _;

use super::task;

const ROOMY: Space = Space {
    total: 1 << 40,
    free: 1 << 40,
    reserve: 0,
    inodes: None,
};

/// A file of 3,000 tasks. Their labels come in no order, so SQLite moves them between pages.
async fn filled(folder: &Path) -> SqliteArchive {
    let archive = SqliteArchive::open(&folder.join("archive.sqlite"))
        .await
        .unwrap();
    let labelled = |number: u32| ArchivedTask {
        document: json!({"labels": {"holder": format!("{:x}-planted", number.wrapping_mul(0x9e37_79b9))}}),
        ..task(number)
    };
    archive
        .put_tasks(&Vec::from_iter((0..3_000).map(labelled)))
        .await
        .unwrap();
    archive
}

async fn erase_all(archive: &SqliteArchive) {
    let erased = |number| ArchivedTask {
        document: json!({"erased_at": "2026-01-31T12:00:00.000Z"}),
        ..task(number)
    };
    archive
        .put_tasks(&Vec::from_iter((0..3_000).map(erased)))
        .await
        .unwrap();
}

fn bytes_in(folder: &Path) -> Vec<u8> {
    let files = folder.read_dir().unwrap();
    files
        .flat_map(|file| fs::read(file.unwrap().path()).unwrap())
        .collect()
}

fn has_label(folder: &Path) -> bool {
    bytes_in(folder).windows(7).any(|it| it == b"planted")
}

#[tokio::test]
async fn an_open_reader_delays_the_end_of_erased_bytes_and_that_is_an_error() {
    let folder = tempfile::tempdir().unwrap();
    let archive = filled(folder.path()).await;
    let options =
        sqlx::sqlite::SqliteConnectOptions::new().filename(folder.path().join("archive.sqlite"));
    let mut reader = sqlx::SqliteConnection::connect_with(&options)
        .await
        .unwrap();
    sqlx::query("BEGIN; SELECT count(*) FROM tasks")
        .execute(&mut reader)
        .await
        .unwrap();
    erase_all(&archive).await;
    let error = archive.tidy(ROOMY, true).await.unwrap_err();
    assert!(
        matches!(error, ArchiveError::InUse) && has_label(folder.path()),
        "{error}"
    );
    reader.close().await.unwrap();
    archive.tidy(ROOMY, true).await.unwrap();
    assert!(!has_label(folder.path()));
    assert!(archive.task(task(7).id).await.unwrap().unwrap().is_erased());
}

#[tokio::test]
async fn a_restart_does_not_forget_that_erased_bytes_may_remain() {
    let folder = tempfile::tempdir().unwrap();
    let archive = filled(folder.path()).await;
    erase_all(&archive).await;
    archive.close().await;
    let archive = SqliteArchive::open(&folder.path().join("archive.sqlite"))
        .await
        .unwrap();
    let full = Space {
        free: 100,
        reserve: 1 << 20,
        ..ROOMY
    };
    let error = archive.tidy(full, true).await.unwrap_err();
    assert!(matches!(error, ArchiveError::NoRoom { .. }), "{error}");
    archive.tidy(ROOMY, true).await.unwrap();
    assert!(!has_label(folder.path()));
}

#[tokio::test]
async fn expired_tasks_give_their_room_back_even_on_a_full_disk() {
    let folder = tempfile::tempdir().unwrap();
    let archive = filled(folder.path()).await;
    let before = bytes_in(folder.path()).len();
    let all = Expiry {
        finished_before_ms: 1 << 60,
        ..Expiry::default()
    };
    while archive.expire(&all, 1_000).await.unwrap() > 0 {}
    let _not_rewritten = archive
        .tidy(
            Space {
                free: 0,
                reserve: 1 << 20,
                ..ROOMY
            },
            false,
        )
        .await;
    let after = bytes_in(folder.path()).len();
    assert!(after < before / 5, "{before} bytes became {after}");
}

#[tokio::test]
async fn a_check_finds_a_damaged_page_that_no_read_has_touched() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("archive.sqlite");
    filled(folder.path()).await.close().await;
    let file = fs::File::options().write(true).open(&path).unwrap();
    file.write_all_at(&[0; 8192], file.metadata().unwrap().len() / 2)
        .unwrap();
    let archive = SqliteArchive::open(&path).await.unwrap();
    assert!(archive.check().await.is_err());
    assert_eq!(archive.fault(), Some(CopyFault::Damaged));
    archive.set_aside().await.unwrap();
    assert!(folder.path().join("archive.sqlite.damaged").exists());
    archive.check().await.unwrap();
}
