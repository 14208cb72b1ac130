//! Labels and erased tasks, in SQLite and in PostgreSQL.

use aureole_ledger::Label;
use aureole_store::{ArchivePlace, ArchivedTask, Expiry, Order, TaskFilter};
use serde_json::json;

use super::{Database, all, limit, task};

/// Values that a pattern or a statement would treat in a special way.
const ORDERS: [&str; 3] = ["7%", "7_", "7' OR '1'='1"];

fn labelled(number: u32) -> ArchivedTask {
    let labels = json!({"order": ORDERS[number as usize % 3], "own": format!("planted-{number}")});
    ArchivedTask {
        document: json!({"labels": labels}),
        ..task(number)
    }
}

fn erased(number: u32) -> ArchivedTask {
    ArchivedTask {
        document: json!({"erased_at": "2026-01-31T12:00:00.000Z"}),
        ..task(number)
    }
}

fn with_label(name: &str, value: &str) -> TaskFilter {
    TaskFilter {
        label: Some(Label::new(name, value)),
        ..limit(2)
    }
}

#[tokio::test]
async fn the_pages_of_a_label_have_what_a_search_by_hand_finds() {
    for database in [Database::sqlite(), Database::postgres()] {
        let archive = database.open().await;
        let stored = Vec::from_iter((0..60).map(labelled));
        archive.put_tasks(&stored).await.unwrap();
        archive.put_tasks(&stored[..9]).await.unwrap();
        for order in ORDERS {
            let mut expected = stored.clone();
            expected.retain(|task| task.document["labels"]["order"] == order);
            let oldest = TaskFilter {
                order: Order::Oldest,
                ..with_label("order", order)
            };
            assert_eq!(all(&archive, oldest).await.0, expected);
            expected.reverse();
            expected.retain(|task| task.tenant == "default" && task.plugin == "range");
            expected.retain(|task| (1_005..1_025).contains(&task.submitted_at_ms));
            let narrowed = TaskFilter {
                tenant: Some("default".to_owned()),
                plugin: Some("range".to_owned()),
                since_ms: Some(1_005),
                until_ms: Some(1_025),
                ..with_label("order", order)
            };
            assert!(expected.len() > 2);
            assert_eq!(all(&archive, narrowed).await.0, expected);
        }
        assert_eq!(all(&archive, with_label("order", "7")).await.0, []);
    }
}

#[tokio::test]
async fn an_erased_task_stays_erased_whichever_form_arrives_first() {
    for database in [Database::sqlite(), Database::postgres()] {
        let archive = database.open().await;
        archive
            .put_tasks(&[labelled(1), labelled(3)])
            .await
            .unwrap();
        archive.put_tasks(&[erased(1), erased(2)]).await.unwrap();
        // As from a former leader, or from a copy that was behind.
        archive
            .put_tasks(&[labelled(1), labelled(2)])
            .await
            .unwrap();
        let expected = [labelled(3), erased(2), erased(1)];
        assert_eq!(all(&archive, limit(9)).await.0, expected);
        for (own, count) in [("planted-1", 0), ("planted-2", 0), ("planted-3", 1)] {
            assert_eq!(all(&archive, with_label("own", own)).await.0.len(), count);
        }
    }
}

#[tokio::test]
async fn an_expired_task_takes_its_labels_along() {
    for database in [Database::sqlite(), Database::postgres()] {
        let archive = database.open().await;
        archive.put_tasks(&[labelled(1)]).await.unwrap();
        let expiry = Expiry {
            finished_before_ms: 9_000,
            ..Expiry::default()
        };
        assert_eq!(archive.expire(&expiry, 9).await.unwrap(), 1);
        // A label that was left behind would lead to this row.
        archive.put_tasks(&[task(1)]).await.unwrap();
        assert_eq!(all(&archive, with_label("own", "planted-1")).await.0, []);
    }
}

#[tokio::test]
async fn the_files_of_sqlite_keep_no_bytes_of_an_erased_label() {
    let database = Database::sqlite();
    let ArchivePlace::File(path) = &database.place else {
        unreachable!()
    };
    let is_stored = |text: &str| {
        let mut files = std::fs::read_dir(path.parent().unwrap()).unwrap();
        files.any(|file| {
            let bytes = std::fs::read(file.unwrap().path()).unwrap();
            String::from_utf8_lossy(&bytes).contains(text)
        })
    };
    let archive = database.open().await;
    archive
        .put_tasks(&[labelled(1), labelled(2)])
        .await
        .unwrap();
    archive.put_tasks(&[erased(1)]).await.unwrap();
    assert!(!is_stored("planted-1") && is_stored("planted-2"));
}

#[tokio::test]
async fn an_archive_from_before_labels_keeps_its_tasks_and_takes_labelled_ones() {
    for database in [Database::sqlite(), Database::postgres()] {
        let archive = database.open().await;
        archive.put_tasks(&[task(1)]).await.unwrap();
        archive.close().await;
        database.execute("DROP TABLE task_labels").await;
        let unnoted = "DELETE FROM _sqlx_migrations WHERE description = 'labels'";
        database.execute(unnoted).await;
        let archive = database.open().await;
        archive.put_tasks(&[labelled(2)]).await.unwrap();
        assert_eq!(all(&archive, limit(9)).await.0, [labelled(2), task(1)]);
        let found = all(&archive, with_label("own", "planted-2")).await.0;
        assert_eq!(found, [labelled(2)]);
    }
}
