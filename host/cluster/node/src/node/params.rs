//! Generates missing public parameters in the background at startup, so that requests need not wait
//! for them. Only the first-party plugins of a new node go first.

use std::ops::RangeInclusive;

use aureole_prover::ParamsDir;
use aureole_store::SharedBlobs;
use aureole_worker_engine::{Provers, ProversConfig, cores};
use tokio_util::sync::CancellationToken;

use super::{StartError, provers_config};
use crate::first_party::Registration;
use aureole_config::Config;

/// The lowest allowed `limits.k_max`. Parameters for a smaller k take almost no time.
const K_MIN: u32 = 4;

/// Parameters for a larger k take minutes, and are made when a circuit needs them.
const K_AHEAD_MAX: u32 = 14;

/// Added to the process's niceness. It is the maximum, so that proofs go first.
const NICE: i32 = 19;

/// Starts a temporary child that generates the missing parameters for the usual circuit sizes,
/// smallest first. A request that needs a size earlier generates that size itself.
pub(super) fn make_missing(
    config: &Config,
    blobs: SharedBlobs,
    first_party: Registration,
    stop: &CancellationToken,
) -> Result<(), StartError> {
    let making = ProversConfig {
        size: 1,
        threads: cores(),
        nice: NICE,
        ..provers_config(config)?
    };
    let sizes = K_MIN..=config.limits.k_max.min(K_AHEAD_MAX);
    // A problem with the folder is reported later, by the task that needs the parameters.
    let lacks = ParamsDir::open(&making.params_dir).is_ok_and(|dir| dir.lacks(sizes.clone()));
    if lacks {
        let provers = Provers::new(making, blobs);
        tokio::spawn(make(provers, sizes, first_party, stop.clone()));
    }
    Ok(())
}

async fn make(
    provers: Provers,
    sizes: RangeInclusive<u32>,
    first_party: Registration,
    stop: CancellationToken,
) {
    // The plugins compile at the same low priority, and the first proof waits for them.
    first_party.await;
    let tell = |k: u32| tracing::info!(k, "making public parameters, once for this folder");
    let made = tokio::select! {
        () = stop.cancelled() => return,
        made = provers.generate_params(*sizes.start(), *sizes.end(), tell) => made,
    };
    if let Err(error) = made {
        tracing::warn!(
            error = &error as &dyn std::error::Error,
            "public parameters are missing; the first proof of their size waits for them"
        );
    }
}
