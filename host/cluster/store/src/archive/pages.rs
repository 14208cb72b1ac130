//! The statements for a page of tasks, which visit a bounded number of rows.
//!
//! A page walks one index, and checks the other filters row by row. A first statement reads only that index, to find
//! the last row that the walk may visit. The index begins with the tenant, so no cursor names another tenant's task.

use sqlx::{Database, Encode, QueryBuilder, Type};

use super::rows::{COLUMNS, page_limit, stored_text, stored_time};
use super::{ArchiveError, Cursor, Order, TaskFilter};
use crate::limits::LIST_VISITS_MAX;

/// The names of the columns that order a page, in the table whose index it walks.
struct Walk {
    tenant: &'static str,
    submitted: &'static str,
    time: &'static str,
    id: &'static str,
}

impl Walk {
    const fn of(filter: &TaskFilter) -> Self {
        let [tenant, submitted, id] = match filter.label {
            Some(_) => ["owner", "at_ms", "task"],
            None => ["tenant", "submitted_at_ms", "id"],
        };
        let time = match filter.order {
            Order::Newest | Order::Oldest => submitted,
            Order::Ended => "finished_at_ms",
        };
        Self {
            tenant,
            submitted,
            time,
            id,
        }
    }
}

fn is_sqlite<DB: Database>() -> bool {
    DB::NAME == <sqlx::Sqlite as Database>::NAME
}

/// Returns the column whose index the page walks, beside the tenant and the label. The most selective comes first.
fn indexed_column<DB: Database>(filter: &TaskFilter) -> Option<&'static str> {
    let of_all = filter.tenant.is_none();
    // Only SQLite has indexes of the tenant together with another column.
    if filter.label.is_some() || filter.order == Order::Ended || !(of_all || is_sqlite::<DB>()) {
        return None;
    }
    let state = filter.state.as_deref();
    let candidates = [
        ("code", of_all && filter.code.is_some()),
        ("circuit", of_all && filter.circuit.is_some()),
        ("state", state.is_some_and(|state| state != "done")),
        ("plugin", filter.plugin.is_some()),
        ("state", state.is_some()),
    ];
    let mut usable = candidates.into_iter().filter(|(_, is_usable)| *is_usable);
    usable.next().map(|(column, _)| column)
}

/// Builds the statement that finds the time and the id of the last row that a page may visit.
pub(super) fn bound_query<DB>(filter: &TaskFilter) -> Result<QueryBuilder<DB>, ArchiveError>
where
    DB: Database,
    String: for<'q> Encode<'q, DB> + Type<DB>,
    i64: for<'q> Encode<'q, DB> + Type<DB>,
{
    let Walk { time, id, .. } = Walk::of(filter);
    let mut query = ordered::<DB>(&format!("{time}, {id}"), filter, false, None)?;
    query.push(format_args!(" LIMIT 1 OFFSET {}", LIST_VISITS_MAX - 1));
    Ok(query)
}

/// Builds the statement of a page: one row more than asked for, which tells whether there is a next page.
pub(super) fn page_query<DB>(
    filter: &TaskFilter,
    bound: Option<Cursor>,
) -> Result<QueryBuilder<DB>, ArchiveError>
where
    DB: Database,
    String: for<'q> Encode<'q, DB> + Type<DB>,
    i64: for<'q> Encode<'q, DB> + Type<DB>,
{
    let mut query = ordered::<DB>(COLUMNS, filter, true, bound)?;
    query
        .push(" LIMIT ")
        .push_bind(i64::from(page_limit(filter)) + 1);
    Ok(query)
}

/// Selects rows in the page's order. Without `checks_rows`, it has only the conditions that the index answers.
fn ordered<DB>(
    columns: &str,
    filter: &TaskFilter,
    checks_rows: bool,
    bound: Option<Cursor>,
) -> Result<QueryBuilder<DB>, ArchiveError>
where
    DB: Database,
    String: for<'q> Encode<'q, DB> + Type<DB>,
    i64: for<'q> Encode<'q, DB> + Type<DB>,
{
    let Walk {
        tenant,
        submitted,
        time,
        id,
    } = Walk::of(filter);
    let is_by_end = filter.order == Order::Ended;
    let mut query = QueryBuilder::<DB>::new(format!("SELECT {columns} FROM "));
    query.push(match filter.label {
        // CROSS JOIN makes SQLite begin with the labels.
        Some(_) if checks_rows || is_by_end => "task_labels CROSS JOIN tasks WHERE id = task",
        Some(_) => "task_labels WHERE TRUE",
        None => "tasks WHERE TRUE",
    });
    // A plus sign keeps SQLite from choosing that column's index.
    let unindexed = if is_sqlite::<DB>() { "+" } else { "" };
    let prefix = |is_indexed| match is_indexed {
        true => Some(""),
        false => checks_rows.then_some(unindexed),
    };
    let label = filter.label.as_ref().map(|it| stored_text(it.as_str()));
    let indexed = [Some("label"), Some(tenant), indexed_column::<DB>(filter)];
    for (column, value) in [
        ("label", &label),
        (tenant, &filter.tenant),
        ("kind", &filter.kind),
        ("state", &filter.state),
        ("plugin", &filter.plugin),
        ("circuit", &filter.circuit),
        ("code", &filter.code),
    ] {
        if let (Some(value), Some(prefix)) = (value, prefix(indexed.contains(&Some(column)))) {
            query.push(format_args!(" AND {prefix}{column} = "));
            query.push_bind(value.clone());
        }
    }
    let (past, within, direction) = match filter.order {
        Order::Newest | Order::Ended => ("<", ">=", " DESC"),
        Order::Oldest => (">", "<=", ""),
    };
    // The cursors come before the times, because SQLite begins its walk at the first bound that it finds.
    for (comparison, cursor) in [(past, filter.after), (within, bound)] {
        if let Some(cursor) = cursor {
            query
                .push(format_args!(" AND ({time}, {id}) {comparison} ("))
                .push_bind(stored_time(cursor.at_ms)?)
                .push(", ")
                .push_bind(cursor.id.to_string())
                .push(")");
        }
    }
    for (comparison, at) in [(">=", filter.since_ms), ("<", filter.until_ms)] {
        if let (Some(at), Some(prefix)) = (at, prefix(!is_by_end)) {
            query.push(format_args!(" AND {prefix}{submitted} {comparison} "));
            query.push_bind(stored_time(at)?);
        }
    }
    query.push(format_args!(" ORDER BY {time}{direction}, {id}{direction}"));
    Ok(query)
}
