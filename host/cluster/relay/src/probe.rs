//! Probes the leader when a client asks for this process's health, and caches the result briefly.

use std::time::{Duration, Instant};

use aureole_api::rest::Check;
use aureole_desk::health::LeaderReport;
use aureole_verbs::{Gateway, GetChecks};
use tokio::sync::Mutex;

use super::Relay;

/// How long a result is reused, so that the probes of several load balancers cause one request a
/// second.
const ASK_EVERY: Duration = Duration::from_secs(1);

/// Timeout of one probe of the leader. Load balancers usually wait 5 s.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Caches the leader's last answer.
#[derive(Debug, Default)]
pub(super) struct LeaderProbe {
    state: Mutex<ProbeState>,
}

#[derive(Debug, Default)]
struct ProbeState {
    asked: Option<Instant>,
    answered: Option<Instant>,
    checks: Vec<Check>,
}

// === impl Relay ===

impl Relay {
    /// Returns the leader's last answer, after probing again if the last probe is too old.
    /// Concurrent requests share one probe.
    pub(super) async fn leader_report(&self) -> LeaderReport {
        let mut state = self.probe.state.lock().await;
        if state.asked.is_none_or(|asked| asked.elapsed() > ASK_EVERY) {
            let asked = self.at_leader(&Gateway, GetChecks);
            let answer = tokio::time::timeout(TIMEOUT, asked).await;
            state.asked = Some(Instant::now());
            if let Ok(Ok(checks)) = answer {
                state.answered = state.asked;
                state.checks = checks;
            }
        }
        LeaderReport {
            age: state.answered.map(|at| at.elapsed()),
            checks: state.checks.clone(),
        }
    }
}
