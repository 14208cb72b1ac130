//! Records a new circuit, and decides from its estimate whether this attempt may make its keys.

use aureole_api::codes::circuit::COST;
use aureole_api::internal::v1::Allowance;
use aureole_store::Digest;

use super::Context;
use crate::error::Error;
use crate::message::Size;
use crate::problem::Problem;
use crate::sandboxes::Timed;
use crate::together;

/// Returns the bytes and the estimate of the circuit for `params`, which may have the marker of several inputs.
pub(super) async fn record(
    context: &Context,
    component: &Digest,
    params: &[u8],
    allowance: Option<Allowance>,
) -> Result<(Timed<Vec<u8>>, Size), Error> {
    let reserved = allowance.map_or(u64::MAX, |it| it.reserved_bytes);
    let allowed = allowance.and_then(|it| it.tenant_bytes).unwrap_or(u64::MAX);
    let (inputs, params) = together::split(params);
    let sandboxes = context.sandboxes.up_to(allowed);
    let first = sandboxes.circuit(component, params).await?;
    let value = together::mark(inputs, first.value.clone());
    let size = context.provers.load(&value).await?.size().await?;
    let needed = size.preparing_bytes;
    let need = format!(
        "parameters, keys and a proof of this circuit would need about {needed} bytes of memory"
    );
    if needed > allowed {
        let detail = format!("{need}, the tenant's limit is {allowed}");
        return Err(Error::Refused(Problem::new(COST.code, detail)));
    }
    if let Some(Allowance {
        tenant_seconds: Some(limit),
        unit_nanos,
        ..
    }) = allowance
    {
        let seconds = size.work.saturating_mul(unit_nanos).div_ceil(1_000_000_000);
        if seconds > limit {
            let detail = format!(
                "a proof of this circuit would take about {seconds} seconds of one core, the tenant's limit is {limit}"
            );
            return Err(Error::Refused(Problem::new(COST.code, detail)));
        }
    }
    if needed > reserved {
        let there = context.config.memory_bytes;
        let detail = format!("{need}, this worker has {there} and had set aside {reserved}");
        return Err(Error::TooSmall { detail, needed });
    }
    let took = sandboxes.confirmed(first, component, params).await?.took;
    Ok((Timed { value, took }, size))
}
