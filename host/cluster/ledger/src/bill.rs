//! What tenants can be billed for: their ended tasks, summed by day and plugin.
//!
//! A task is counted once, by the command that ends it. So the sums need no archive, and outlive
//! the task's record.

use std::collections::BTreeMap;
use std::ops::Range;

use minicbor::{Decode, Encode};

use crate::codec::is_default;
use crate::limits::{BILL_DAYS_MAX, BILL_ROWS_MAX};
use crate::state::CopyOnWrite;
use crate::{Digest, Millis, Stage, State, TaskId, TaskKind, TaskPhase, TenantId};

/// The level from which ended tasks are counted.
pub const BILL_LEVEL: u32 = 7;

/// A day of UTC, in milliseconds.
pub const DAY_MS: u64 = 24 * 60 * 60 * 1000;

/// A tenant and a plugin. Components that never became plugins share `None`, so that a tenant cannot
/// add rows by uploading garbage.
pub type BillKey = (TenantId, Option<Digest>);

/// Sums over ended tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct BillTotals {
    /// Proofs that were made.
    #[cbor(n(0), skip_if = "is_default")]
    pub proofs: u64,
    /// Inspections and preparations that succeeded.
    #[cbor(n(1), skip_if = "is_default")]
    pub preparations: u64,
    /// Tasks that failed.
    #[cbor(n(2), skip_if = "is_default")]
    pub failed: u64,
    /// Tasks that were cancelled.
    #[cbor(n(3), skip_if = "is_default")]
    pub cancelled: u64,
    /// Bytes of the inputs of all those tasks.
    #[cbor(n(4), skip_if = "is_default")]
    pub input_bytes: u64,
    /// Successful tasks whose processor time is known.
    #[cbor(n(5), skip_if = "is_default")]
    pub measured: u64,
    /// The processor time of those tasks.
    #[cbor(n(6), skip_if = "is_default")]
    pub processor_ms: u64,
    /// The processor time of the attempts with which tasks failed.
    #[cbor(n(7), skip_if = "is_default")]
    pub failed_processor_ms: u64,
    /// The proofs that a GPU has made.
    #[cbor(n(8), skip_if = "is_default")]
    pub gpu: GpuTotals,
}

/// Sums over the proofs that a GPU has made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub struct GpuTotals {
    /// Their number.
    #[n(0)]
    pub proofs: u64,
    /// The clock time of their stage `Prove`.
    #[n(1)]
    pub micros: u64,
}

/// The replicated part.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Bills {
    /// Every task that ended after this time is counted.
    #[n(0)]
    pub(crate) since: Millis,
    /// The sums of each day, numbered from the Unix epoch.
    #[n(1)]
    pub(crate) days: BTreeMap<u64, CopyOnWrite<BTreeMap<BillKey, BillTotals>>>,
}

/// The rows of some days.
#[derive(Debug)]
pub struct BilledDays {
    all: Vec<CopyOnWrite<BTreeMap<BillKey, BillTotals>>>,
}

// === impl BilledDays ===

impl BilledDays {
    /// Sums the days, for one tenant or all.
    pub fn sums(&self, tenant: Option<&TenantId>) -> BTreeMap<BillKey, BillTotals> {
        let mut sums = BTreeMap::<BillKey, BillTotals>::new();
        for rows in &self.all {
            let from_tenant = match tenant {
                Some(tenant) => rows.range((tenant.clone(), None)..),
                None => rows.range::<BillKey, _>(..),
            };
            let is_wanted = |key: &BillKey| tenant.is_none_or(|tenant| *tenant == key.0);
            for (key, totals) in from_tenant.take_while(|(key, _)| is_wanted(key)) {
                sums.entry(key.clone()).or_default().add(totals);
            }
        }
        sums
    }
}

// === impl BillTotals ===

impl BillTotals {
    fn add(&mut self, other: &Self) {
        for (sum, more) in [
            (&mut self.proofs, other.proofs),
            (&mut self.preparations, other.preparations),
            (&mut self.failed, other.failed),
            (&mut self.cancelled, other.cancelled),
            (&mut self.input_bytes, other.input_bytes),
            (&mut self.measured, other.measured),
            (&mut self.processor_ms, other.processor_ms),
            (&mut self.failed_processor_ms, other.failed_processor_ms),
            (&mut self.gpu.proofs, other.gpu.proofs),
            (&mut self.gpu.micros, other.gpu.micros),
        ] {
            *sum = sum.saturating_add(more);
        }
    }
}

// === impl Bills ===

impl Bills {
    fn add(&mut self, day: u64, key: BillKey, totals: &BillTotals) {
        let rows = self.days.entry(day);
        let rows = rows.or_insert_with(|| BTreeMap::new().into()).to_mut();
        let is_new = !rows.contains_key(&key);
        rows.entry(key).or_default().add(totals);
        // Whole days are dropped, so a day that is kept is complete. The limit counts days with
        // tasks, so a clock that jumps ahead drops nothing.
        while is_new && self.is_too_large() {
            if let Some((oldest, _)) = self.days.pop_first() {
                self.since = self.since.max((oldest + 1).saturating_mul(DAY_MS));
            }
        }
    }

    fn is_too_large(&self) -> bool {
        let rows: usize = self.days.values().map(|rows| rows.len()).sum();
        self.days.len() > BILL_DAYS_MAX || (self.days.len() > 1 && rows > BILL_ROWS_MAX)
    }
}

// === impl State ===

impl State {
    /// Sums the tasks that ended on some days, numbered from the Unix epoch, for one tenant or all.
    pub fn bill(
        &self,
        days: Range<u64>,
        tenant: Option<&TenantId>,
    ) -> BTreeMap<BillKey, BillTotals> {
        self.billed_days(days).sums(tenant)
    }

    /// Returns the rows of some days. It copies only a pointer for each day, so the caller can sum
    /// them after it has released the state.
    pub fn billed_days(&self, days: Range<u64>) -> BilledDays {
        let kept = self.facts().tenants.bills.days.iter();
        let wanted = kept.filter(|(day, _)| days.contains(day));
        BilledDays {
            all: wanted.map(|(_, rows)| rows.clone()).collect(),
        }
    }

    /// Returns the time after which every ended task is in [`State::bill`].
    pub const fn billed_since(&self) -> Millis {
        self.facts().tenants.bills.since
    }

    /// Returns the first day that has sums.
    pub fn first_billed_day(&self) -> Option<u64> {
        self.facts().tenants.bills.days.keys().next().copied()
    }

    /// Counts a task that has just ended.
    pub(crate) fn bill_end(&mut self, id: &TaskId) {
        let Some(task) = self.task(id) else {
            return;
        };
        let mut totals = BillTotals {
            input_bytes: task.input_bytes,
            ..BillTotals::default()
        };
        match (task.phase(), task.kind) {
            (TaskPhase::Done, TaskKind::Prove { .. }) => totals.proofs = 1,
            (TaskPhase::Done, _) => totals.preparations = 1,
            (TaskPhase::Cancelled, _) => totals.cancelled = 1,
            _ => totals.failed = 1,
        }
        if let Some(&micros) = task.timings.get(&Stage::Gpu) {
            totals.gpu = GpuTotals { proofs: 1, micros };
        }
        self.add_to_bill(id, &totals);
    }

    /// Counts the processor time of the attempt that has just ended, if the task ended with it.
    pub(crate) fn bill_time(&mut self, id: &TaskId, processor_ms: u64) {
        let Some(task) = self.task(id).filter(|task| task.is_finished()) else {
            return;
        };
        let mut totals = BillTotals::default();
        match task.phase() {
            TaskPhase::Done => (totals.measured, totals.processor_ms) = (1, processor_ms),
            _ => totals.failed_processor_ms = processor_ms,
        }
        if self.add_to_bill(id, &totals) {
            self.update_task(id, |task| task.processor_ms = Some(processor_ms));
        }
    }

    /// Adds to the row of an ended task. Returns `false` if the cluster does not count yet.
    fn add_to_bill(&mut self, id: &TaskId, totals: &BillTotals) -> bool {
        let Some(task) = self.task(id).filter(|_| self.level() >= BILL_LEVEL) else {
            return false;
        };
        let component = match task.kind {
            TaskKind::InspectPlugin { plugin } => Some(plugin),
            TaskKind::PrepareCircuit { circuit } | TaskKind::Prove { circuit, .. } => {
                self.circuit(&circuit).map(|record| record.plugin)
            }
        };
        let is_plugin = |it: &Digest| self.plugin(it).is_some_and(|it| it.facts.is_some());
        let key = (task.tenant.clone(), component.filter(is_plugin));
        let day = task.finished_at.unwrap_or_default() / DAY_MS;
        self.facts_mut().tenants.bills.add(day, key, totals);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::{BILL_DAYS_MAX, BILL_ROWS_MAX, BillTotals, Bills, DAY_MS, Digest, TenantId};

    #[test]
    fn the_oldest_days_are_dropped_whole_at_either_limit() {
        let mut bills = Bills::default();
        let mut add = |day: usize, plugin: usize| {
            let key = (TenantId::default(), Some(Digest::of(&plugin.to_le_bytes())));
            bills.add(day as u64, key, &BillTotals::default());
            (bills.days.len(), bills.since / DAY_MS)
        };
        assert_eq!(
            (0..BILL_DAYS_MAX).map(|day| add(day, 0)).max(),
            Some((BILL_DAYS_MAX, 0))
        );
        assert_eq!(add(BILL_DAYS_MAX, 0), (BILL_DAYS_MAX, 1));
        for plugin in 1..BILL_ROWS_MAX {
            add(BILL_DAYS_MAX, plugin);
        }
        assert_eq!(add(BILL_DAYS_MAX, BILL_ROWS_MAX), (1, BILL_DAYS_MAX as u64));
    }
}
