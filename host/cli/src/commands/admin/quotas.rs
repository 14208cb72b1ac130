//! Changes a tenant's quotas: all four at once, or only those that are named.

use aureole_client::codes::{access, request};
use aureole_client::rest::{self, TenantRequest};

use crate::arguments::{Limit, QuotaChanges, Quotas};
use crate::context::Context;
use crate::print;

/// How often a change is tried again after another administrator has changed the tenant.
const RETRIES_MAX: u32 = 5;

/// `aureole admin quota`: replaces all quotas, and says which ones it lifted.
pub(super) async fn replace(context: &Context, tenant: &str, given: Quotas) -> anyhow::Result<()> {
    let client = context.client()?;
    let before = match client.tenant(tenant).await {
        Ok(before) => before.quotas,
        Err(error) if error.is(access::TENANT_UNKNOWN) => rest::Quotas::default(),
        Err(error) => return Err(error.into()),
    };
    let quotas = rest::Quotas {
        live_tasks: given.live_tasks,
        queued_bytes: given.queued_bytes,
        core_seconds: given.core_seconds,
        stored_bytes: given.stored_bytes,
    };
    let change = TenantRequest {
        quotas: Some(quotas),
        ..TenantRequest::default()
    };
    let changed = client.put_tenant(tenant, &change).await?;
    print::result(context.output, &changed, print::tenant)?;
    let lifted = flags(&before).into_iter().zip(flags(&quotas));
    let lifted: Vec<String> = lifted
        .filter(|(_, (_, now))| now.is_none())
        .filter_map(|((flag, was), _)| Some(format!("{flag} {}", was?)))
        .collect();
    if !lifted.is_empty() {
        let lifted = lifted.join(" ");
        print::remark(format_args!(
            "warning: the quotas that were not given are lifted. To restore them, run `aureole \
             admin tenant set {tenant} {lifted}`, which changes only what it names"
        ));
    }
    Ok(())
}

/// `aureole admin tenant set`: creates a tenant or changes it. Quotas that are not named stay.
pub(super) async fn set(
    context: &Context,
    tenant: &str,
    weight: Option<u32>,
    changes: QuotaChanges,
) -> anyhow::Result<rest::Tenant> {
    let client = context.client()?;
    let mut change = TenantRequest {
        weight,
        ..TenantRequest::default()
    };
    if changes == QuotaChanges::default() {
        return Ok(client.put_tenant(tenant, &change).await?);
    }
    let mut retries = 0;
    loop {
        let current = match client.tenant_tagged(tenant).await {
            Err(error) if error.is(access::TENANT_UNKNOWN) => {
                // Only the node knows the default quotas of a new tenant.
                client.put_tenant(tenant, &change).await?;
                client.tenant_tagged(tenant).await?
            }
            current => current?,
        };
        let was = current.document.quotas;
        let quota = |change: Option<Limit>, was| change.map_or(was, |Limit(limit)| limit);
        change.quotas = Some(rest::Quotas {
            live_tasks: quota(changes.live_tasks, was.live_tasks),
            queued_bytes: quota(changes.queued_bytes, was.queued_bytes),
            core_seconds: quota(changes.core_seconds, was.core_seconds),
            stored_bytes: quota(changes.stored_bytes, was.stored_bytes),
        });
        match client.put_tenant_if(tenant, &change, &current.tag).await {
            Err(error) if error.is(request::PRECONDITION) && retries < RETRIES_MAX => {
                retries += 1;
            }
            changed => return Ok(changed?),
        }
    }
}

fn flags(quotas: &rest::Quotas) -> [(&'static str, Option<u64>); 4] {
    [
        ("--live-tasks", quotas.live_tasks),
        ("--queued-bytes", quotas.queued_bytes),
        ("--core-seconds", quotas.core_seconds),
        ("--stored-bytes", quotas.stored_bytes),
    ]
}
