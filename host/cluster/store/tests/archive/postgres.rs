//! Specific to PostgreSQL: URLs, passwords, settings, and a server that is down or read-only.

use std::time::{Duration, Instant};

use aureole_store::{ArchiveError, ArchivePlace, PostgresConfig, migrate, open_archive};
use tokio::io::AsyncReadExt as _;

use super::{Database, limit, task};

/// More than a breaker rests and a server takes on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

fn at(url: &str) -> ArchivePlace {
    ArchivePlace::Postgres(PostgresConfig {
        url: url.to_owned(),
        password: Some("hunter2".to_owned()),
    })
}

#[tokio::test]
async fn an_invalid_url_is_refused_without_showing_its_password() {
    for url in ["", "mysql://u:hunter2@h/d", "postgres://u:hunter2@h:port/d"] {
        let error = open_archive(&at(url)).await.unwrap_err();
        assert!(matches!(error, ArchiveError::Address), "{error}");
        assert!(!format!("{error} {error:?}").contains("hunter2"));
    }
}

#[test]
fn a_password_is_in_no_form_of_the_configuration() {
    let place = at("postgres://aureole:secret@db.example:5433/history");
    for shown in [place.to_string(), format!("{place:?}")] {
        assert!(shown.contains("db.example:5433/history"), "{shown}");
        assert!(
            !shown.contains("secret") && !shown.contains("hunter2"),
            "{shown}"
        );
    }
    assert!(!format!("{:?}", at("postgres://u:secret@h:port/d")).contains("secret"));
}

#[tokio::test]
async fn a_server_that_is_not_there_is_an_outage_and_no_reason_not_to_start() {
    let port = aureole_servers::free_port().unwrap();
    let place = at(&format!("postgres://aureole@127.0.0.1:{port}/history"));
    let archive = open_archive(&place).await.unwrap();
    // The circuit breaker opens after several failed calls; later calls do not wait.
    let mut resting = false;
    for _ in 0..8 {
        let error = archive.put_tasks(&[task(1)]).await.unwrap_err();
        assert!(error.is_outage(), "{error}");
        resting |= matches!(
            error,
            ArchiveError::Resting {
                action: "store tasks"
            }
        );
    }
    assert!(resting, "a server that is not there is asked for ever");
}

#[tokio::test]
async fn a_server_that_says_nothing_is_given_up_in_time() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let place = at(&format!("postgres://aureole@127.0.0.1:{port}/history"));
    let begun = Instant::now();
    let archive = open_archive(&place).await.unwrap();
    let error = archive.task(task(1).id).await.unwrap_err();
    assert!(
        matches!(error, ArchiveError::Late { .. }) && error.is_outage(),
        "{error}"
    );
    assert!(begun.elapsed() < Duration::from_secs(20));
}

#[tokio::test]
async fn a_database_that_is_not_there_is_refused() {
    let database = Database::postgres();
    let ArchivePlace::Postgres(config) = &database.place else {
        unreachable!()
    };
    let error = open_archive(&at(&format!("{}_not", config.url)))
        .await
        .unwrap_err();
    assert!(!error.is_outage(), "{error}");
}

/// Has a server's database refuse writes from now on, as a standby does, or take them again.
async fn set_read_only(database: &Database, read_only: bool) {
    let statement = match read_only {
        true => {
            "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET default_transaction_read_only = on', \
             current_database()); END $$"
        }
        // The session itself is read-only by now.
        false => {
            "BEGIN READ WRITE; DO $$ BEGIN EXECUTE format('ALTER DATABASE %I RESET \
             default_transaction_read_only', current_database()); END $$; COMMIT"
        }
    };
    database.execute(statement).await;
}

#[tokio::test]
async fn a_server_that_takes_no_writes_is_an_outage_and_no_reason_not_to_start() {
    let database = Database::postgres();
    set_read_only(&database, true).await;
    let archive = database.open().await;
    let error = archive.put_tasks(&[task(1)]).await.unwrap_err();
    assert!(error.is_outage(), "{error:?}");

    set_read_only(&database, false).await;
    let begun = Instant::now();
    while let Err(error) = archive.put_tasks(&[task(1)]).await {
        assert!(begun.elapsed() < PATIENCE, "{error:?}");
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn history_is_read_from_a_server_that_takes_no_writes() {
    let database = Database::postgres();
    database.open().await.put_tasks(&[task(1)]).await.unwrap();
    set_read_only(&database, true).await;
    let standby = database.open().await;
    assert_eq!(standby.task(task(1).id).await.unwrap(), Some(task(1)));
    let error = standby.put_tasks(&[task(2)]).await.unwrap_err();
    assert!(error.is_outage(), "{error:?}");
}

#[tokio::test]
async fn a_column_that_a_later_program_adds_disturbs_no_running_one() {
    for database in [Database::sqlite(), Database::postgres()] {
        let archive = database.open().await;
        archive.put_tasks(&[task(1)]).await.unwrap();
        // Each connection has prepared the statement by then.
        for _ in 0..16 {
            archive.task(task(1).id).await.unwrap();
            archive.list(&limit(1)).await.unwrap();
        }
        database
            .execute("ALTER TABLE tasks ADD COLUMN later text")
            .await;
        assert_eq!(archive.task(task(1).id).await.unwrap(), Some(task(1)));
        assert_eq!(archive.list(&limit(1)).await.unwrap().tasks, [task(1)]);
        archive.put_tasks(&[task(2)]).await.unwrap();
    }
}

#[tokio::test]
async fn writes_use_synchronous_commit_whatever_the_databases_default() {
    let database = Database::postgres();
    database
        .execute(
            "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET synchronous_commit = off', \
             current_database()); END $$",
        )
        .await;
    let archive = database.open().await;
    database
        .execute(
            "CREATE TABLE seen (setting text); CREATE FUNCTION see() RETURNS trigger AS $$ BEGIN \
             INSERT INTO seen VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$ \
             LANGUAGE plpgsql; CREATE TRIGGER see AFTER INSERT ON tasks EXECUTE FUNCTION see()",
        )
        .await;
    archive.put_tasks(&[task(1)]).await.unwrap();
    let ArchivePlace::Postgres(config) = &database.place else {
        unreachable!()
    };
    let server = database.server.as_ref().unwrap();
    let seen = server.query(&config.url, "SELECT setting FROM seen");
    assert_eq!(seen.unwrap(), "on");
}

#[tokio::test]
async fn a_connection_asks_for_no_setting_that_a_pooler_refuses() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let place = at(&format!(
        "postgres://u@127.0.0.1:{port}/history?sslmode=disable"
    ));
    let asked = tokio::spawn(async move { migrate(&place).await });
    let (mut client, _) = listener.accept().await.unwrap();
    // Its length, the protocol's version, then names and values, each with a zero behind it.
    let length = client.read_u32().await.unwrap() as usize;
    let mut startup = vec![0; length - 4];
    client.read_exact(&mut startup).await.unwrap();
    let words: Vec<_> = startup[4..].split(|byte| *byte == 0).collect();
    let names = words.chunks(2).map(|pair| String::from_utf8_lossy(pair[0]));
    let others = names.filter(|name| {
        // Those that PgBouncer takes without being told to.
        ![
            "",
            "user",
            "database",
            "DateStyle",
            "client_encoding",
            "TimeZone",
            "application_name",
        ]
        .contains(&name.as_ref())
    });
    let others = others.collect::<Vec<_>>();
    assert!(others.is_empty(), "{others:?}");
    drop(client);
    assert!(asked.await.unwrap().unwrap_err().is_outage());
}

#[tokio::test]
async fn no_connection_stays_with_a_read_only_server_and_a_ping_says_what_it_is() {
    let database = Database::postgres();
    database.open().await.close().await;
    // The setting holds for the connections that are made now, as a standby does for its own.
    set_read_only(&database, true).await;
    let archive = database.open().await;
    let pings = futures::future::join_all((0..8).map(|_| archive.ping())).await;
    for ping in pings {
        assert!(matches!(ping, Err(ArchiveError::ReadOnly)), "{ping:?}");
    }
    set_read_only(&database, false).await;
    for number in 1..9 {
        archive.put_tasks(&[task(number)]).await.unwrap();
    }
    archive.ping().await.unwrap();
}

#[tokio::test]
async fn a_database_that_cannot_store_every_label_is_refused_with_the_command_for_a_right_one() {
    let server = aureole_servers::Postgres::shared().unwrap();
    let url = server.database().unwrap();
    let (host, name) = url.rsplit_once('/').unwrap();
    let create =
        format!("CREATE DATABASE {name}_latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0");
    server.query(&url, &create).unwrap();
    let error = open_archive(&at(&format!("{host}/{name}_latin")))
        .await
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("LATIN1") && error.contains("ENCODING 'UTF8'"),
        "{error}"
    );
}
