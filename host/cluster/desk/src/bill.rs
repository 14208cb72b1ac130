//! What tenants used in a period.

use aureole_api::{Problem, codes, rest};
use aureole_ledger::{BillKey, BillTotals, DAY_MS};
use aureole_verbs::{Caller, GetBill};

use super::{Desk, Handle, blocking};

/// Most lines of a bill. They fit into the 4 MiB that gRPC clients accept by default.
const LINES_MAX: usize = 10_000;

// === impl Desk ===

impl Handle<GetBill> for Desk {
    async fn handle(&self, _: &Caller, get: GetBill) -> Result<rest::Bill, Problem> {
        if let Some(tenant) = &get.tenant {
            self.tenant(tenant)?;
        }
        let days = get.since.unwrap_or(0)..get.before.unwrap_or(u64::MAX);
        let end = days.end.saturating_mul(DAY_MS).min(self.coordinator.now());
        let (start, days) = self.coordinator.read(|state| {
            let first = get.since.or_else(|| state.first_billed_day());
            let start = first.map_or(end, |day| day.saturating_mul(DAY_MS));
            let start = start.max(state.billed_since());
            (start, state.billed_days(days))
        });
        let sums = blocking(move || days.sums(get.tenant.as_ref())).await?;
        if sums.len() > LINES_MAX {
            let detail = format!(
                "the bill has {} lines, the limit is {LINES_MAX}: ask for one tenant at a time",
                sums.len()
            );
            return Err(Problem::new(codes::request::QUERY, detail));
        }
        Ok(rest::Bill {
            start: rest::Timestamp::from_millis(start.min(end)),
            end: rest::Timestamp::from_millis(end),
            lines: sums
                .iter()
                .map(|(key, sum)| self.bill_line(key, sum))
                .collect(),
        })
    }
}

impl Desk {
    fn bill_line(&self, (tenant, component): &BillKey, sum: &BillTotals) -> rest::BillLine {
        rest::BillLine {
            tenant: tenant.to_string(),
            plugin: component.map(|component| self.plugin_label(&component)),
            component: component.map(|component| component.to_string()),
            proofs: sum.proofs,
            preparations: sum.preparations,
            failed: sum.failed,
            cancelled: sum.cancelled,
            input_bytes: sum.input_bytes,
            processor_ms: sum.processor_ms,
            failed_processor_ms: sum.failed_processor_ms,
            unmeasured: (sum.proofs + sum.preparations).saturating_sub(sum.measured),
            gpu_proofs: sum.gpu.proofs,
            gpu_ms: sum.gpu.micros / 1000,
        }
    }
}
