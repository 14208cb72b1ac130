//! The lowest level at which a cluster serves callers.
//!
//! The desk has no code for lower levels. Restored data has the level of its release, and a new cluster has none.
//! The leader raises either within seconds, unless a coordinator is silent or too old.

use std::time::Duration;

use aureole_api::{Problem, codes};
use aureole_coordinator::Coordinator;
use aureole_ledger::SERVING_LEVEL;
use tokio::time::{Instant, sleep};

/// How long a request waits for that level. The leader tries to raise it every 2 s, and the relay waits for 7 s.
pub(crate) const LEVEL_WAIT: Duration = Duration::from_secs(4);

/// How often a waiting request looks at the level.
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// Waits until the cluster has [`SERVING_LEVEL`]. The problem names the coordinator that holds the level back.
pub(crate) async fn wait_for_level(
    coordinator: &Coordinator,
    limit: Duration,
) -> Result<(), Problem> {
    let deadline = Instant::now() + limit;
    while let Err(error) = coordinator.permits(SERVING_LEVEL) {
        if Instant::now() >= deadline {
            let detail = format!(
                "the cluster serves no requests until every coordinator has answered with version 0.2.0 or \
                 later ({error}); start, upgrade or remove that coordinator"
            );
            return Err(Problem::new(codes::node::UPGRADING, detail));
        }
        sleep(LOOK_EVERY).await;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

    use aureole_coordinator::Founding;

    use super::*;
    use crate::single::SingleCoordinator;

    #[tokio::test]
    async fn a_single_node_serves_as_soon_as_it_has_started() {
        let alone = SingleCoordinator::new().await;
        assert_eq!(
            wait_for_level(&alone.coordinator, Duration::ZERO).await,
            Ok(())
        );
    }

    #[tokio::test]
    async fn a_ledger_below_the_level_is_refused_with_the_version_to_upgrade_to() {
        let empty = SingleCoordinator::founded_by(Founding::Join).await;
        let problem = wait_for_level(&empty.coordinator, Duration::ZERO)
            .await
            .unwrap_err();
        assert!(problem.is(codes::node::UPGRADING), "{problem}");
        assert!(problem.detail().contains("version 0.2.0"), "{problem}");
        assert!(problem.detail().contains("has level 0"), "{problem}");
    }
}
