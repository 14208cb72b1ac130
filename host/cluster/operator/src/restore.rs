//! Keeps withdrawn what was withdrawn, through a restore.
//!
//! A backup lacks the revocations, erasures and other withdrawals that came after it. So a restored coordinator holds
//! every credential that is older than the restore, and sends no event, until an operator has repeated them.

mod finish;
mod hold;
mod list;
mod repeat;
mod revocations;
mod withdrawals;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use aureole_coordinator::Coordinator;
use aureole_desk::Desk;
use tokio_util::sync::CancellationToken;

pub use self::finish::{FinishError, FinishRequest, HeldCredential, RestoreReport, finish_restore};
pub use self::hold::{Hold, HoldGuard};
use self::list::WithdrawalFile;
pub use self::list::surviving_withdrawals;
pub use self::revocations::RevokedId;
pub use self::withdrawals::Withdrawal;

/// How often a coordinator looks for new withdrawals, and for an operator's request.
const LOOK_EVERY: Duration = Duration::from_millis(500);

/// Keeps the folder's list of withdrawals current, answers the operator, and ends the hold.
pub async fn run(
    coordinator: Coordinator,
    desk: Desk,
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
    let mut file = WithdrawalFile::open(&folder).await;
    while !stop.is_cancelled() {
        let round = async {
            hold.end_if_finished(&coordinator).await;
            finish::answer(&coordinator, &desk, &folder, &hold).await;
            tokio::time::sleep(LOOK_EVERY).await;
        };
        stop.run_until_cancelled(round).await;
        file.update(&coordinator, &desk, stop.is_cancelled()).await;
    }
}
