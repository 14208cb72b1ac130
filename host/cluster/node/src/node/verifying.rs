//! Sets up the child processes that verify callers' proofs. Each starts at its first use.

use aureole_relay::{CircuitFiles, GatewayVerifier, Local};
use aureole_store::{Depot, DepotConfig, SharedBlobs};
use aureole_telemetry::VerifyMeters;
use aureole_worker_engine::{Provers, ProversConfig, cores};

use super::{StartError, provers_config};
use aureole_config::{Config, NodeRole};
use aureole_desk::verdicts::Verifications;
use aureole_desk::verifier::ChildVerifier;

/// A child gets the usual key cache divided by this. Callers rarely use many circuits, and rebuilding a verifying key
/// takes about as long as a proof.
const CACHE_DIVISOR: u64 = 4;

/// Each of a gateway's two children gets the memory divided by this, because it makes keys beside those that it keeps.
const GATEWAY_MEMORY_DIVISOR: u64 = 3;

/// The most threads of a gateway's child. A batch has no use for more, and a pod may see all cores of its machine.
const GATEWAY_THREADS_MAX: u32 = 8;

/// A gateway has no Raft log that needs room on its disk.
const GATEWAY_RESERVE_BYTES: u64 = 16 << 20;

pub(super) fn verifications(
    config: &Config,
    blobs: &SharedBlobs,
    meters: VerifyMeters,
) -> Result<Verifications, StartError> {
    let mut child = ProversConfig {
        size: 1,
        threads: cores(),
        ..provers_config(config)?.for_verifying()
    };
    child.key_cache_bytes /= CACHE_DIVISOR;
    if !config.is(NodeRole::Coordinator) {
        child.limits.memory_bytes /= GATEWAY_MEMORY_DIVISOR;
        child.threads = child.threads.min(GATEWAY_THREADS_MAX);
    }
    let provers = |nice| {
        Provers::new(
            ProversConfig {
                nice,
                ..child.clone()
            },
            blobs.clone(),
        )
    };
    // Lone requests go before batches. Where the process has tasks to work on, those must keep a fair part.
    let has_tasks = config.is(NodeRole::Coordinator) || config.is(NodeRole::Worker);
    let express = provers(if has_tasks { child.nice / 2 } else { 1 });
    let verifier = ChildVerifier::new(provers(child.nice)).with_large(provers(child.nice));
    Ok(Verifications::new(verifier, express, meters))
}

/// The gateway's verifier, if it is turned on. Beside a coordinator, it uses that coordinator's children and files.
pub(super) fn of_gateway(
    config: &Config,
    local: Option<&Local>,
    meters: VerifyMeters,
) -> Result<Option<GatewayVerifier>, StartError> {
    if !config.http.verify || !config.is(NodeRole::Gateway) {
        return Ok(None);
    }
    if let Some(local) = local {
        return Ok(Some(GatewayVerifier::new(
            local.desk.verifications.clone(),
            None,
        )));
    }
    let room = DepotConfig {
        reserve_bytes: Some(GATEWAY_RESERVE_BYTES),
        ..DepotConfig::default()
    };
    let depot = Depot::open_with(&config.data_dir.join("circuits"), room)?;
    let verifications = verifications(config, &depot.clone().into(), meters)?;
    let files = CircuitFiles::new(depot, config.ceremony_dir());
    Ok(Some(GatewayVerifier::new(verifications, Some(files))))
}
