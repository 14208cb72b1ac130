//! Turns a snapshot into metric families. Units are seconds and bytes, as is usual for Prometheus.

use aureole_coordinator::blobs::Upkeep;
use aureole_store::{Inodes, RequestCounts};
use aureole_telemetry::limits::{MEMBERS_MAX, OTHER, TENANTS_MAX, WORKERS_MAX};
use aureole_telemetry::{Kind::Counter, Kind::Gauge, MeterError, Sheet};

use super::facts::{Facts, LeaderFacts, MemberFacts, WorkerFacts};

type SheetResult = Result<(), MeterError>;

/// Renders all values of a snapshot.
pub(super) fn of(facts: &Facts) -> Result<Sheet, MeterError> {
    let mut sheet = Sheet::default();
    process(&mut sheet, facts)?;
    speed(&mut sheet, facts)?;
    if let Some(member) = &facts.member {
        raft(&mut sheet, member)?;
        clock(&mut sheet, member.clock_off_ms)?;
        disk(&mut sheet, member)?;
        object_store(&mut sheet, member)?;
        if let Some(leader) = &member.leader {
            queue(&mut sheet, leader)?;
            history(&mut sheet, leader)?;
            workers(&mut sheet, leader)?;
            tenants(&mut sheet, leader)?;
        }
    }
    if let Some(facts) = &facts.worker {
        worker(&mut sheet, facts)?;
    }
    Ok(sheet)
}

fn process(sheet: &mut Sheet, facts: &Facts) -> SheetResult {
    let version = env!("CARGO_PKG_VERSION").to_owned();
    sheet.family(
        Gauge,
        (
            "aureole_build_info",
            "Version and roles of the process; always 1.",
        ),
        &["version", "roles"],
        [(vec![version, facts.roles.clone()], 1.0)],
    )?;
    sheet.figure(
        Gauge,
        "process_start_time_seconds",
        "When the process started, in seconds since 1970.",
        figure(facts.started_at),
    )?;
    sheet.figure(
        Counter,
        "aureole_log_lines_dropped_total",
        "Log lines that were dropped because standard error was not read.",
        figure(aureole_telemetry::dropped_log_lines()),
    )?;
    if let Some(ends) = facts.certificate_ends {
        sheet.figure(
            Gauge,
            "aureole_certificate_expiry_timestamp_seconds",
            "When the first of the process's certificates expires, in seconds since 1970.",
            figure(ends),
        )?;
    }
    if let Some(ready) = facts.ready {
        let help = "Whether the process is ready, as /health/ready reports.";
        sheet.figure(Gauge, "aureole_ready", help, flag(ready))?;
    }
    let checks = facts.checks.iter();
    sheet.family(
        Gauge,
        (
            "aureole_health_check",
            "Whether a check of /health/ready passes.",
        ),
        &["check"],
        checks.map(|(name, ok)| (vec![name.clone()], flag(*ok))),
    )
}

fn speed(sheet: &mut Sheet, facts: &Facts) -> SheetResult {
    let help = "How long a slow part of a coordinator, or of this worker, takes. Absent while the part is fast.";
    let slow = facts.slow.iter().map(|slow| {
        let member = slow
            .member
            .map_or_else(|| "worker".to_owned(), |id| id.to_string());
        let labels = vec![member, slow.part.label().to_owned()];
        (labels, slow.takes.as_secs_f64())
    });
    let name = "aureole_slow_part_seconds";
    sheet.family(Gauge, (name, help), &["member", "part"], slow)
}

fn raft(sheet: &mut Sheet, member: &MemberFacts) -> SheetResult {
    let standing = &member.standing;
    let leads = standing.leader == Some(standing.member);
    let index = |index: Option<u64>| figure(index.unwrap_or(0));
    for (name, help, value) in [
        (
            "term",
            "This member's current Raft term.",
            figure(standing.term),
        ),
        (
            "is_leader",
            "Whether this member is the leader.",
            flag(leads),
        ),
        (
            "has_leader",
            "Whether this member knows the current leader.",
            flag(standing.leader.is_some()),
        ),
        (
            "members",
            "Members of the group.",
            figure(standing.members.len() as u64),
        ),
        (
            "last_log_index",
            "Index of the last entry in this member's log.",
            index(standing.last_log),
        ),
        (
            "applied_index",
            "Index of the last entry that this member applied.",
            index(standing.applied),
        ),
        (
            "snapshot_index",
            "Index of the last entry in this member's snapshot.",
            index(standing.snapshot),
        ),
        (
            "log_bytes",
            "Bytes of this member's log.",
            figure(member.disk_use.log_bytes),
        ),
        (
            "snapshot_bytes",
            "Bytes of this member's snapshot.",
            figure(member.disk_use.snapshot_bytes),
        ),
    ] {
        sheet.figure(Gauge, &format!("aureole_raft_{name}"), help, value)?;
    }
    let members = standing.members.iter().take(MEMBERS_MAX as usize);
    let lags = members.filter_map(|other| {
        // A silent member with an unknown lag may lack the whole log, and the alert must see it.
        let lag = other.lag.or(other.answers.and(standing.last_log))?;
        Some((vec![other.id.to_string()], figure(lag)))
    });
    sheet.family(
        Gauge,
        (
            "aureole_raft_lag_entries",
            "Log entries by which a member is behind, as seen by the leader.",
        ),
        &["member"],
        lags,
    )
}

fn clock(sheet: &mut Sheet, off_ms: u64) -> SheetResult {
    let help = "Absolute difference between this machine's clock and the cluster's time.";
    let name = "aureole_clock_difference_seconds";
    sheet.figure(Gauge, name, help, seconds(off_ms))
}

fn disk(sheet: &mut Sheet, member: &MemberFacts) -> SheetResult {
    if let Some(space) = member.space {
        for (name, help, value) in [
            (
                "total",
                "Size of the file system that holds the data folder.",
                space.total,
            ),
            (
                "free",
                "Free bytes on the file system that holds the data folder.",
                space.free,
            ),
            (
                "reserve",
                "Bytes of free space that are reserved for the Raft log.",
                space.reserve,
            ),
        ] {
            sheet.figure(
                Gauge,
                &format!("aureole_disk_{name}_bytes"),
                help,
                figure(value),
            )?;
        }
    }
    if let Some(counts) = member.space.and_then(|space| space.inodes) {
        inodes(sheet, counts)?;
    }
    blobs(sheet, member.upkeep)?;
    let help = "Leaves of the log of proofs on this member's disk.";
    sheet.figure(
        Gauge,
        "aureole_receipts_stored",
        help,
        figure(member.leaves),
    )
}

fn inodes(sheet: &mut Sheet, inodes: Inodes) -> SheetResult {
    for (name, help, value) in [
        (
            "aureole_disk_total_inodes",
            "Inodes of the file system that holds the data folder. Absent if it has no fixed number.",
            inodes.total,
        ),
        (
            "aureole_disk_free_inodes",
            "Free inodes on the file system that holds the data folder.",
            inodes.free,
        ),
        (
            "aureole_disk_reserve_inodes",
            "Free inodes that are reserved for the Raft log and its snapshots.",
            inodes.reserve,
        ),
    ] {
        sheet.figure(Gauge, name, help, figure(value))?;
    }
    Ok(())
}

fn object_store(sheet: &mut Sheet, member: &MemberFacts) -> SheetResult {
    let mut write = |name: &str, help: &str, of: fn(&RequestCounts) -> f64| {
        let rows = member.store.iter();
        let rows = rows.map(|(operation, counts)| (vec![(*operation).to_owned()], of(counts)));
        sheet.family(Counter, (name, help), &["operation"], rows)
    };
    write(
        "aureole_store_requests_total",
        "Requests to the object store, each with its retries.",
        |counts| figure(counts.total),
    )?;
    write(
        "aureole_store_failures_total",
        "Requests that the object store refused or did not answer.",
        |counts| figure(counts.failed),
    )?;
    write(
        "aureole_store_request_seconds_total",
        "Time spent waiting for the object store's answers.",
        |counts| counts.time.as_secs_f64(),
    )
}

fn blobs(sheet: &mut Sheet, upkeep: Upkeep) -> SheetResult {
    // Omitted until the first check, because 0 would mean that no blob is missing.
    if let Some(missing) = upkeep.lacks() {
        let help = "Blobs and keys of inputs that the ledger or the archive refers to and this member's disk lacks.";
        sheet.figure(Gauge, "aureole_blobs_missing", help, figure(missing))?;
    }
    if let Some(lost) = upkeep.lost() {
        let help = "Blobs that this member lacks and of which no other has an intact copy.";
        sheet.figure(Gauge, "aureole_blobs_lost", help, figure(lost))?;
    }
    for (name, help, value) in [
        (
            "aureole_blobs_pulled_total",
            "Missing blobs that this member fetched from another member.",
            upkeep.pulled,
        ),
        (
            "aureole_blobs_rotten_total",
            "Corrupt blobs found on this member's disk.",
            upkeep.rotten,
        ),
    ] {
        sheet.figure(Counter, name, help, figure(value))?;
    }
    Ok(())
}

fn queue(sheet: &mut Sheet, leader: &LeaderFacts) -> SheetResult {
    let depths = &leader.backlog.depths;
    let labels = |row: &aureole_ledger::QueueDepth| (row.tenant.to_string(), row.priority.level());
    let tasks = top(depths.iter().map(|row| (labels(row), row.tasks)), |a, b| {
        a + b
    });
    let age = |row: &aureole_ledger::QueueDepth| leader.now.saturating_sub(row.oldest_at);
    let ages = top(depths.iter().map(|row| (labels(row), age(row))), u64::max);
    sheet.family(
        Gauge,
        ("aureole_queue_tasks", "Queued tasks, back-offs included."),
        &["tenant", "priority"],
        tasks
            .into_iter()
            .map(|(labels, tasks)| (labels, figure(tasks))),
    )?;
    sheet.family(
        Gauge,
        (
            "aureole_queue_oldest_age_seconds",
            "Time since the oldest queued task was submitted.",
        ),
        &["tenant", "priority"],
        ages.into_iter().map(|(labels, ms)| (labels, seconds(ms))),
    )?;
    // Reported at zero too: an autoscaler does not scale down while its metric is missing.
    let work = leader.backlog.work_ms.iter();
    let mut work: Vec<_> = work.map(|(tenant, ms)| (tenant.to_string(), *ms)).collect();
    if work.is_empty() {
        work.push((aureole_ledger::TenantId::default().to_string(), 0));
    }
    sheet.family(
        Gauge,
        (
            "aureole_queue_seconds",
            "Estimated seconds that one worker would need for all queued tasks.",
        ),
        &["tenant"],
        top_tenants(work)
            .into_iter()
            .map(|(tenant, ms)| (vec![tenant], seconds(ms))),
    )?;
    for (name, help, value) in [
        (
            "aureole_tasks_waiting",
            "Tasks that wait for their circuit.",
            leader.waiting,
        ),
        (
            "aureole_tasks_running",
            "Tasks that are leased to workers.",
            leader.running,
        ),
        (
            "aureole_tasks_unfinished",
            "Tasks that are queued, running or waiting for their circuit. At 0 no worker is needed.",
            leader.unfinished,
        ),
        (
            "aureole_leases",
            "Leases that joined workers hold.",
            leader.leases,
        ),
    ] {
        sheet.figure(Gauge, name, help, figure(value))?;
    }
    Ok(())
}

fn history(sheet: &mut Sheet, leader: &LeaderFacts) -> SheetResult {
    let archive = leader.archive;
    for (name, help, value) in [
        (
            "aureole_archive_waiting_tasks",
            "Finished tasks in the ledger that are not archived yet.",
            figure(archive.waiting),
        ),
        (
            "aureole_archive_waiting_tasks_max",
            "Most finished tasks that the ledger may hold.",
            figure(archive.waiting_max),
        ),
        (
            "aureole_archive_lag_seconds",
            "How long the oldest finished task is overdue for archiving.",
            seconds(archive.lag_ms),
        ),
    ] {
        sheet.figure(Gauge, name, help, value)?;
    }
    let help = "Accepted proofs in the log of proofs.";
    sheet.figure(
        Counter,
        "aureole_receipts_total",
        help,
        figure(leader.receipts),
    )
}

fn workers(sheet: &mut Sheet, leader: &LeaderFacts) -> SheetResult {
    let count = |which: fn(&super::facts::JoinedWorker) -> bool| {
        leader.workers.iter().filter(|worker| which(worker)).count() as u64
    };
    for (name, help, value) in [
        (
            "aureole_workers_joined",
            "Workers connected to the leader.",
            count(|_| true),
        ),
        (
            "aureole_workers_available",
            "Joined workers that can get tasks: not draining, set aside or in quarantine.",
            count(|worker| worker.available),
        ),
        (
            "aureole_workers_busy",
            "Joined workers that hold a lease.",
            leader.busy_workers,
        ),
        (
            "aureole_workers_draining",
            "Joined workers that take no more tasks.",
            count(|worker| worker.draining),
        ),
        (
            "aureole_workers_quarantined",
            "Joined workers in quarantine for invalid proofs.",
            count(|worker| worker.quarantined),
        ),
        (
            "aureole_workers_set_aside",
            "Joined workers that are set aside because their attempts keep failing.",
            count(|worker| worker.set_aside),
        ),
    ] {
        sheet.figure(Gauge, name, help, figure(value))?;
    }
    let named = leader.workers.iter().take(WORKERS_MAX as usize);
    sheet.family(
        Gauge,
        (
            "aureole_worker_joined_slots",
            "Attempts that a joined worker runs at a time.",
        ),
        &["worker"],
        named.map(|worker| (vec![worker.name.clone()], figure(worker.slots.into()))),
    )
}

/// Usage of the tenants that used the most. The rest get no combined series: its set of tenants
/// would change, so its counters could decrease.
fn tenants(sheet: &mut Sheet, leader: &LeaderFacts) -> SheetResult {
    let mut tenants: Vec<_> = leader.tenants.iter().collect();
    tenants.sort_by_key(|(id, usage)| (std::cmp::Reverse(usage.core_ms), id.to_string()));
    tenants.truncate(TENANTS_MAX as usize);
    let mut write = |name: &str, help: &str, of: fn(&aureole_ledger::Usage) -> f64| {
        let rows = tenants.iter();
        let rows = rows.map(|(id, usage)| (vec![id.to_string()], of(usage)));
        sheet.family(Counter, (name, help), &["tenant"], rows)
    };
    write(
        "aureole_tenant_tasks_total",
        "Tasks accepted from a tenant.",
        |usage| figure(usage.tasks),
    )?;
    write(
        "aureole_tenant_proofs_total",
        "Proofs that were made for a tenant.",
        |usage| figure(usage.proofs),
    )?;
    write(
        "aureole_tenant_failed_total",
        "Tasks of a tenant that failed.",
        |usage| figure(usage.failed),
    )?;
    write(
        "aureole_tenant_core_seconds_total",
        "Core-seconds that a tenant's finished attempts used.",
        |usage| seconds(usage.core_ms),
    )?;
    write(
        "aureole_tenant_input_bytes_total",
        "Bytes of a tenant's inputs.",
        |usage| figure(usage.input_bytes),
    )
}

fn worker(sheet: &mut Sheet, worker: &WorkerFacts) -> SheetResult {
    for (name, help, value) in [
        (
            "joined",
            "Whether this worker has joined a leader.",
            flag(worker.joined),
        ),
        (
            "slots",
            "Attempts that this worker runs at a time.",
            figure(worker.slots.into()),
        ),
        (
            "running",
            "Attempts that run on this worker.",
            figure(worker.running),
        ),
        (
            "warm_keys",
            "Circuits whose proving keys this worker has in memory.",
            figure(worker.warm_keys),
        ),
    ] {
        sheet.figure(Gauge, &format!("aureole_worker_{name}"), help, value)?;
    }
    sheet.family(
        Gauge,
        (
            "aureole_worker_arithmetic_info",
            "The instructions that this worker's provers compute with; always 1.",
        ),
        &["arithmetic"],
        [(vec![aureole_prover::arithmetic().to_owned()], 1.0)],
    )?;
    let blobs = worker.blob_bytes.map(|bytes| ("blobs", bytes));
    let caches = [("keys", worker.key_bytes), ("code", worker.code_bytes)];
    let caches = caches.into_iter().chain(blobs);
    sheet.family(
        Gauge,
        (
            "aureole_worker_cache_bytes",
            "Bytes in this worker's caches: keys in memory, code and blobs on disk.",
        ),
        &["cache"],
        caches.map(|(cache, bytes)| (vec![cache.to_owned()], figure(bytes))),
    )
}

/// Keeps the rows of the largest tenants, ranked over all priorities, and merges the rest under one
/// label.
fn top(
    rows: impl Iterator<Item = ((String, u8), u64)>,
    join: fn(u64, u64) -> u64,
) -> Vec<(Vec<String>, u64)> {
    let rows: Vec<_> = rows.collect();
    let mut weights = std::collections::BTreeMap::<&str, u64>::new();
    for ((tenant, _), value) in &rows {
        let weight = weights.entry(tenant).or_default();
        *weight = join(*weight, *value);
    }
    let mut order: Vec<_> = weights.into_iter().collect();
    order.sort_by_key(|(tenant, weight)| (std::cmp::Reverse(*weight), *tenant));
    order.truncate(TENANTS_MAX as usize);
    let named: std::collections::BTreeSet<&str> =
        order.into_iter().map(|(tenant, _)| tenant).collect();
    let mut told = std::collections::BTreeMap::<(&str, u8), u64>::new();
    for ((tenant, priority), value) in &rows {
        let tenant = named.get(tenant.as_str()).copied().unwrap_or(OTHER);
        let sum = told.entry((tenant, *priority)).or_default();
        *sum = join(*sum, *value);
    }
    let told = told.into_iter();
    told.map(|((tenant, priority), value)| (vec![tenant.to_owned(), priority.to_string()], value))
        .collect()
}

/// Like [`top`], for values without a priority.
fn top_tenants(rows: Vec<(String, u64)>) -> Vec<(String, u64)> {
    let rows = rows.into_iter().map(|(tenant, value)| ((tenant, 0), value));
    let told = top(rows, |a, b| a.saturating_add(b)).into_iter();
    told.filter_map(|(labels, value)| Some((labels.into_iter().next()?, value)))
        .collect()
}

fn seconds(ms: u64) -> f64 {
    figure(ms) / 1000.0
}

/// Prometheus has only floats. The precision lost above 2^53 does not show on a graph.
fn figure(value: u64) -> f64 {
    value as f64
}

fn flag(holds: bool) -> f64 {
    if holds { 1.0 } else { 0.0 }
}

#[cfg(test)]
mod tests;
