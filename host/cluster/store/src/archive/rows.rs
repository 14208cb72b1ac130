//! Rows and statements that both databases share.

use std::str::FromStr;

use aureole_ledger::{ArchiveId, ArchiveMark, Digest, TaskId};
use sqlx::{ColumnIndex, Database, Decode, Encode, QueryBuilder, Row, Type};

use super::{
    ActFilter, ArchiveError, ArchivedAct, ArchivedTask, Cursor, DigestPage, Expiry, Order, Page,
    TaskFilter,
};
use crate::limits::ARCHIVE_PAGE_MAX;

/// The columns, in the order in which they are written. Statements name them: a later program may add one
/// while this one runs, and PostgreSQL refuses a statement whose rows have changed since it was prepared.
pub(super) const COLUMNS: &str = "id, tenant, kind, plugin, circuit, state, code, \
                                  submitted_at_ms, finished_at_ms, document";

/// Builds the statement that selects the ids of the tasks that are past their time, between two texts. `condition`
/// narrows it further.
pub(super) fn expired_query<DB>(
    [start, condition, end]: [&str; 3],
    expiry: &Expiry,
    limit: u32,
) -> Result<QueryBuilder<DB>, ArchiveError>
where
    DB: Database,
    String: for<'q> Encode<'q, DB> + Type<DB>,
    i64: for<'q> Encode<'q, DB> + Type<DB>,
{
    let mut query = QueryBuilder::<DB>::new(start);
    query.push("SELECT id FROM tasks WHERE finished_at_ms < ");
    query.push_bind(stored_time(expiry.finished_before_ms)?);
    for (condition, value) in [
        (" AND tenant = ", &expiry.tenant),
        (" AND state = ", &expiry.state),
    ] {
        if let Some(value) = value {
            query.push(condition).push_bind(value.clone());
        }
    }
    for (condition, values) in [
        (" AND tenant NOT IN (", &expiry.other_tenants),
        (" AND state NOT IN (", &expiry.other_states),
    ] {
        if values.is_empty() {
            continue;
        }
        query.push(condition);
        let mut listed = query.separated(", ");
        for value in values {
            listed.push_bind(value.clone());
        }
        query.push(")");
    }
    query
        .push(condition)
        .push(" ORDER BY finished_at_ms LIMIT ")
        .push_bind(i64::from(limit))
        .push(end);
    Ok(query)
}

/// Builds the statement of a page of acts.
pub(super) fn acts_query<DB>(filter: &ActFilter) -> QueryBuilder<DB>
where
    DB: Database,
    String: for<'q> Encode<'q, DB> + Type<DB>,
    i64: for<'q> Encode<'q, DB> + Type<DB>,
{
    let mut query = QueryBuilder::<DB>::new("SELECT number, tenant, document FROM acts WHERE TRUE");
    if let Some(tenant) = &filter.tenant {
        query.push(" AND tenant = ").push_bind(tenant.clone());
    }
    if let Some(before) = filter.before {
        let before = i64::try_from(before).unwrap_or(i64::MAX);
        query.push(" AND number < ").push_bind(before);
    }
    query
        .push(" ORDER BY number DESC LIMIT ")
        .push_bind(i64::from(filter.limit.clamp(1, ARCHIVE_PAGE_MAX)));
    query
}

/// Reads an act's row.
pub(super) fn read_act<R>(row: &R) -> Result<ArchivedAct, ArchiveError>
where
    R: Row,
    for<'c> &'c str: ColumnIndex<R>,
    String: for<'r> Decode<'r, R::Database> + Type<R::Database>,
    i64: for<'r> Decode<'r, R::Database> + Type<R::Database>,
{
    let number = row.try_get::<i64, _>("number").ok();
    let number = number.and_then(|number| u64::try_from(number).ok());
    let id = || number.map_or("(unreadable)".to_owned(), |number| number.to_string());
    let bad = |column| ArchiveError::BadRow { id: id(), column };
    let text = |column| row.try_get::<String, _>(column).map_err(|_| bad(column));
    Ok(ArchivedAct {
        number: number.ok_or_else(|| bad("number"))?,
        tenant: text("tenant")?,
        document: serde_json::from_str(&text("document")?).map_err(|_| bad("document"))?,
    })
}

/// Makes a page of its rows and the one after them. `bound` is the last row that the query could visit.
pub(super) fn page<R>(
    rows: &[R],
    filter: &TaskFilter,
    bound: Option<Cursor>,
) -> Result<Page, ArchiveError>
where
    R: Row,
    for<'c> &'c str: ColumnIndex<R>,
    String: for<'r> Decode<'r, R::Database> + Type<R::Database>,
    i64: for<'r> Decode<'r, R::Database> + Type<R::Database>,
{
    let limit = page_limit(filter) as usize;
    let mut tasks = rows.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    let more = tasks.len() > limit;
    tasks.truncate(limit);
    let next = tasks.last().filter(|_| more).map(|task| Cursor {
        at_ms: match filter.order {
            Order::Newest | Order::Oldest => task.submitted_at_ms,
            Order::Ended => task.finished_at_ms,
        },
        id: task.id,
    });
    Ok(Page {
        tasks,
        next: next.or(bound),
    })
}

/// Reads the answer to [`super::pages::bound_query`].
pub(super) fn read_bound(row: Option<(i64, String)>) -> Result<Option<Cursor>, ArchiveError> {
    let read = |(at_ms, id): (i64, String)| {
        let cursor = u64::try_from(at_ms).ok().zip(id.parse().ok());
        let cursor = cursor.map(|(at_ms, id)| Cursor { at_ms, id });
        cursor.ok_or(ArchiveError::BadRow { id, column: "id" })
    };
    row.map(read).transpose()
}

/// Reads a row.
pub(super) fn read<R>(row: &R) -> Result<ArchivedTask, ArchiveError>
where
    R: Row,
    for<'c> &'c str: ColumnIndex<R>,
    String: for<'r> Decode<'r, R::Database> + Type<R::Database>,
    i64: for<'r> Decode<'r, R::Database> + Type<R::Database>,
{
    let id: String = row.try_get("id").map_err(|_| ArchiveError::BadRow {
        id: "(unreadable)".to_owned(),
        column: "id",
    })?;
    let bad = |column| ArchiveError::BadRow {
        id: id.clone(),
        column,
    };
    let text = |column| row.try_get::<String, _>(column).map_err(|_| bad(column));
    let optional = |column| {
        row.try_get::<Option<String>, _>(column)
            .map_err(|_| bad(column))
    };
    let time = |column| {
        let stored: i64 = row.try_get(column).map_err(|_| bad(column))?;
        u64::try_from(stored).map_err(|_| bad(column))
    };
    Ok(ArchivedTask {
        id: TaskId::from_str(&id).map_err(|_| bad("id"))?,
        tenant: text("tenant")?,
        kind: text("kind")?,
        plugin: text("plugin")?,
        circuit: optional("circuit")?,
        state: text("state")?,
        code: optional("code")?,
        submitted_at_ms: time("submitted_at_ms")?,
        finished_at_ms: time("finished_at_ms")?,
        document: serde_json::from_str(&text("document")?).map_err(|_| bad("document"))?,
    })
}

/// Reads which archive a database is.
pub(super) fn read_mark((id, through): (String, i64)) -> Result<ArchiveMark, ArchiveError> {
    let archive = ArchiveId::from_str(&id).map_err(|_| ArchiveError::Nameless)?;
    let through = u64::try_from(through).map_err(|_| ArchiveError::Nameless)?;
    Ok(ArchiveMark { archive, through })
}

/// The filter for the page of digests after a cursor.
pub(super) fn digest_filter(after: Option<Cursor>) -> TaskFilter {
    TaskFilter {
        order: Order::Ended,
        after,
        limit: ARCHIVE_PAGE_MAX,
        ..TaskFilter::default()
    }
}

/// Finds the digests in the rows of [`digest_filter`]. It does not parse the documents, so the blobs
/// of a damaged one are kept too.
pub(super) fn digest_page<R>(rows: &[R]) -> Result<DigestPage, ArchiveError>
where
    R: Row,
    for<'c> &'c str: ColumnIndex<R>,
    String: for<'r> Decode<'r, R::Database> + Type<R::Database>,
    i64: for<'r> Decode<'r, R::Database> + Type<R::Database>,
{
    let bad = |row: &R, column| ArchiveError::BadRow {
        id: row.try_get::<String, _>("id").unwrap_or_default(),
        column,
    };
    let text = |row: &R, column: &'static str| {
        let text = row.try_get::<String, _>(column);
        text.map_err(|_| bad(row, column))
    };
    let mut digests = Vec::new();
    for row in rows {
        digests.extend(digests_in(&text(row, "document")?));
    }
    // The query returns one more row than the limit if there may be a next page.
    let next = match rows.get(ARCHIVE_PAGE_MAX as usize) {
        None => None,
        Some(last) => {
            let ended = last.try_get::<i64, _>("finished_at_ms").ok();
            let ended = ended.and_then(|ended| u64::try_from(ended).ok());
            Some(Cursor {
                at_ms: ended.ok_or_else(|| bad(last, "finished_at_ms"))?,
                id: text(last, "id")?.parse().map_err(|_| bad(last, "id"))?,
            })
        }
    };
    Ok(DigestPage { digests, next })
}

/// The digests that a document names: the runs of exactly 64 hex digits. Each collection reads all of
/// history, so this tests a possible run from its end, and skips most other bytes.
fn digests_in(document: &str) -> Vec<Digest> {
    const DIGITS: usize = 64;
    let (bytes, mut found, mut start) = (document.as_bytes(), Vec::new(), 0);
    let is_digit = |at: usize| at < bytes.len() && bytes[at].is_ascii_hexdigit();
    while start + DIGITS <= bytes.len() {
        let (mut first, mut end) = (start + DIGITS, start + DIGITS);
        while first > start && is_digit(first - 1) {
            first -= 1;
        }
        if first > start {
            start = first;
            continue;
        }
        while is_digit(end) {
            end += 1;
        }
        found.extend(document[start..end].parse::<Digest>().ok());
        start = end;
    }
    found
}

/// A text as both databases take it. PostgreSQL refuses NUL, and one code that a worker made up must
/// not keep everything that ended with it out of history.
pub(super) fn stored_text(text: &str) -> String {
    text.replace('\0', "\u{fffd}")
}

pub(super) fn stored_time(ms: u64) -> Result<i64, ArchiveError> {
    i64::try_from(ms).map_err(|_| ArchiveError::BadTime { ms })
}

pub(super) fn page_limit(filter: &TaskFilter) -> u32 {
    filter.limit.clamp(1, ARCHIVE_PAGE_MAX)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn every_run_of_exactly_64_hex_digits_is_found(
            document in "(([0-9a-f]{0,5}|[0-9a-f]{62,66}|[0-9a-f]{128})[\"xé]{0,2}){0,12}",
        ) {
            let words = document.split(|c: char| !c.is_ascii_hexdigit());
            let expected: Vec<Digest> = words.filter_map(|word| word.parse().ok()).collect();
            prop_assert_eq!(digests_in(&document), expected);
        }
    }
}
