//! Applies a `[[tenant]]`: creates the tenant, and sets the values that the entry names.

use anyhow::ensure;
use aureole_client::codes::access::TENANT_UNKNOWN;
use aureole_client::rest::TenantRequest;
use aureole_ledger::{TenantId, limits::WEIGHT_MAX};

use super::file::{Quota, Tenant};
use super::{Changes, Run, found};

pub(super) async fn apply(run: &Run, entry: &Tenant) -> anyhow::Result<Changes> {
    let (client, name) = (&run.client, entry.name.to_string());
    ensure!(
        entry.weight.is_none_or(|it| (1..=WEIGHT_MAX).contains(&it)),
        "`weight` must be from 1 to {WEIGHT_MAX}"
    );
    ensure!(
        entry.suspended != Some(true) || entry.name != TenantId::default(),
        "the tenant `default` cannot be suspended"
    );
    let mut request = TenantRequest {
        weight: entry.weight,
        suspended: entry.suspended,
        quotas: None,
    };
    let mut changes = Changes::new();
    let mut current = found(client.tenant_tagged(&name).await, TENANT_UNKNOWN)?;
    let before = current.as_ref().map(|it| it.document.clone());
    if before.is_none() {
        changes.push("create".into());
        if !run.options.dry_run {
            // Only the node knows the default quotas of a new tenant.
            client.put_tenant(&name, &request).await?;
            current = Some(client.tenant_tagged(&name).await?);
        }
    }
    let mut compare = |key: &str, was: Option<String>, wanted: String| match was {
        Some(was) if was == wanted => {}
        Some(was) => changes.push(format!("set {key} from {was} to {wanted}")),
        None => changes.push(format!("set {key} to {wanted}")),
    };
    let before = before.as_ref();
    if let Some(weight) = entry.weight {
        compare(
            "weight",
            before.map(|it| it.weight.to_string()),
            weight.to_string(),
        );
    }
    if let Some(suspended) = entry.suspended {
        compare(
            "suspended",
            before.map(|it| it.suspended.to_string()),
            suspended.to_string(),
        );
    }
    let quotas = current.as_ref().map(|it| it.document.quotas);
    let (quotas, wanted) = (
        request.quotas.insert(quotas.unwrap_or_default()),
        &entry.quotas,
    );
    let text = |quota: Option<u64>| quota.map_or_else(|| "unlimited".into(), |it| it.to_string());
    for (key, quota, wanted) in [
        ("live_tasks", &mut quotas.live_tasks, wanted.live_tasks),
        (
            "queued_bytes",
            &mut quotas.queued_bytes,
            wanted.queued_bytes,
        ),
        (
            "core_seconds",
            &mut quotas.core_seconds,
            wanted.core_seconds,
        ),
        (
            "stored_bytes",
            &mut quotas.stored_bytes,
            wanted.stored_bytes,
        ),
    ] {
        if let Some(Quota(wanted)) = wanted {
            compare(key, before.map(|_| text(*quota)), text(wanted));
            *quota = wanted;
        }
    }
    if let Some(current) = current.filter(|_| !changes.is_empty() && !run.options.dry_run) {
        // The request has all quotas, so it must not overwrite another administrator's change.
        client.put_tenant_if(&name, &request, &current.tag).await?;
    }
    Ok(changes)
}
