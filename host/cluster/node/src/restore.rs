//! Keeps revoked credentials revoked through a restore.
//!
//! A backup lacks the revocations that came after it. So a restored coordinator holds every credential that is older
//! than the restore, until an operator has repeated those revocations.

mod finish;
mod hold;
mod revocations;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use aureole_coordinator::Coordinator;
use tokio_util::sync::CancellationToken;

pub use self::finish::{FinishError, FinishRequest, HeldCredential, RestoreReport, finish_restore};
pub(crate) use self::hold::{Hold, HoldGuard};
use self::revocations::RevocationFile;
pub use self::revocations::{RevokedId, surviving_revocations};

/// How often a coordinator looks for new revocations, and for an operator's request.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Keeps the folder's list of revocations current, answers the operator, and ends the hold.
pub(crate) async fn run(
    coordinator: Coordinator,
    folder: PathBuf,
    hold: Arc<Hold>,
    stop: CancellationToken,
) {
    // Until then, the ledger may show an old snapshot.
    let caught_up = async {
        while coordinator.caught_up().await.is_err() {
            tokio::time::sleep(LOOK_EVERY).await;
        }
    };
    if stop.run_until_cancelled(caught_up).await.is_none() {
        return;
    }
    let mut file = RevocationFile::open(&folder).await;
    while !stop.is_cancelled() {
        let round = async {
            hold.end_if_finished(&coordinator).await;
            finish::answer(&coordinator, &folder, &hold).await;
            tokio::time::sleep(LOOK_EVERY).await;
        };
        stop.run_until_cancelled(round).await;
        file.update(&coordinator).await;
    }
}
