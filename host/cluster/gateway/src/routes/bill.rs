//! `/admin/bill`: what tenants used in a period, as JSON or CSV.

use aureole_api::{Problem, codes::request, rest::Timestamp};
use aureole_ledger::DAY_MS;
use aureole_verbs::GetBill;
use axum::{
    Json,
    extract::State,
    http::{HeaderMap, header},
    response::IntoResponse as _,
};
use serde::Deserialize;

use super::admin::tenant_id;
use crate::{Caller, answer::Answer, extract::StrictQuery, shared::Shared};

/// The query of a bill.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct BillQuery {
    since: Option<String>,
    before: Option<String>,
    tenant: Option<String>,
}

pub(super) async fn bill(
    State(shared): State<Shared>,
    caller: Caller,
    StrictQuery(query): StrictQuery<BillQuery>,
    headers: HeaderMap,
) -> Answer {
    let bill = shared.perform(&caller, query.parse()?).await?;
    let accept = headers.get(header::ACCEPT).map(|value| value.as_bytes());
    Ok(match accept.is_some_and(|it| it.starts_with(b"text/csv")) {
        true => {
            let media = [(header::CONTENT_TYPE, "text/csv; charset=utf-8")];
            (media, bill.to_csv()).into_response()
        }
        false => Json(bill).into_response(),
    })
}

// === impl BillQuery ===

impl BillQuery {
    fn parse(self) -> Result<GetBill, Problem> {
        let since = self.since.map(|text| day("since", &text)).transpose()?;
        let before = self.before.map(|text| day("before", &text)).transpose()?;
        if since.is_some() && before.is_some() && before <= since {
            let detail = "`before` must be later than `since`: it is the day after the last one";
            return Err(Problem::new(request::QUERY, detail));
        }
        Ok(GetBill {
            since,
            before,
            tenant: self.tenant.as_deref().map(tenant_id).transpose()?,
        })
    }
}

/// Parses a date into its number from the Unix epoch.
fn day(name: &str, text: &str) -> Result<u64, Problem> {
    let midnight = format!("{text}T00:00:00Z").parse::<Timestamp>().ok();
    let midnight = midnight.filter(|_| text.len() == "2026-11-01".len());
    midnight.map(|it| it.millis() / DAY_MS).ok_or_else(|| {
        let detail = format!("`{name}` must be a date from 1970 on, such as 2026-11-01");
        Problem::new(request::QUERY, detail)
    })
}
