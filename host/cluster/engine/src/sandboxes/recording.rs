//! Records a circuit in two runs at once, and compares them.
//!
//! ```text
//! first run:   circuit ──────────▸ the caller makes keys
//! second run:  names of regions, circuit ──────────▸ compared
//! ```
//!
//! The second run makes both calls in one instance, because new instances all behave alike and would always agree.

use std::time::Duration;

use aureole_ledger::codes;
use aureole_store::Digest;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tracing::Instrument as _;

use super::{Sandboxes, Timed, Turn, show};
use crate::error::Error;
use crate::limits::ACTIVITY_EVERY;
use crate::message::{Key, Reply, Request};
use crate::problem::Problem;
use crate::{activity, processor_time};

const RECORDING: &str = "recording the circuit";

/// The regions as JSON, and the circuit.
type Again = Result<[Vec<u8>; 2], Error>;

/// The second run of a recording. Dropping it ends the run.
#[derive(Debug)]
#[must_use = "a circuit counts only when its second run has confirmed it"]
pub struct SecondRun(JoinSet<(Again, u64)>);

// === impl Sandboxes ===

impl Sandboxes {
    /// The canonical bytes of a plugin's circuit for parameters, from one run and not checked yet.
    ///
    /// # Errors
    /// [`Error::Refused`], and the errors of a child process.
    pub async fn circuit(
        &self,
        component: &Digest,
        params: &[u8],
    ) -> Result<Timed<Vec<u8>>, Error> {
        self.run_first(component, params, Turn::Any).await
    }

    /// As [`Sandboxes::circuit`], with a second run that goes on in the background.
    ///
    /// # Errors
    /// As [`Sandboxes::circuit`].
    pub async fn record(
        &self,
        component: &Digest,
        params: &[u8],
    ) -> Result<(Timed<Vec<u8>>, SecondRun), Error> {
        let (signal, first) = oneshot::channel();
        let again = self
            .clone()
            .run_second(*component, params.to_vec(), Turn::Second(first));
        let mut second = JoinSet::new();
        second.spawn(processor_time::measure(Box::pin(again)).in_current_span());
        let circuit = self.run_first(component, params, Turn::First { _signal: signal });
        Ok((circuit.await?, SecondRun(second)))
    }

    async fn run_first(
        &self,
        component: &Digest,
        params: &[u8],
        turn: Turn,
    ) -> Result<Timed<Vec<u8>>, Error> {
        let request = Request::Circuit {
            component: Key(*component.as_bytes()),
        };
        let ([value], took) = self.run(component, &request, params, turn).await?;
        Ok(Timed { value, took })
    }

    async fn run_second(self, component: Digest, params: Vec<u8>, turn: Turn) -> Again {
        let key = Key(*component.as_bytes());
        match self
            .run(
                &component,
                &Request::CircuitAgain { component: key },
                &params,
                turn,
            )
            .await
        {
            Ok((both, _)) => return Ok(both),
            Err(error) => {
                tracing::debug!(%component, %error, "one instance could not name and record a circuit")
            }
        }
        // Each call alone may be within the limits, and a plugin that does not name its regions can still prove.
        let circuit = self.circuit(&component, &params).await?.value;
        let named = self
            .run(
                &component,
                &Request::Regions { component: key },
                &params,
                Turn::Any,
            )
            .await;
        Ok([
            named.map_or_else(|_| Vec::new(), |([regions], _)| regions),
            circuit,
        ])
    }

    async fn run<const N: usize>(
        &self,
        component: &Digest,
        request: &Request,
        params: &[u8],
        turn: Turn,
    ) -> Result<([Vec<u8>; N], Duration), Error> {
        let (mut called, reply, blobs) = self
            .growing()
            .call_in_turn(component, (request, &[params]), RECORDING, turn)
            .await?;
        match (reply, blobs.try_into()) {
            (Reply::Made { log, micros }, Ok(blobs)) => {
                show(component, &log);
                Ok((blobs, Duration::from_micros(micros)))
            }
            _ => Err(called.lease.unexpected(RECORDING)),
        }
    }
}

// === impl SecondRun ===

impl SecondRun {
    /// Waits for the run, and compares its circuit with the first. Returns the named regions with their rows, or null.
    ///
    /// # Errors
    /// [`Error::Refused`] with `plugin.nondeterministic`, and as [`Sandboxes::circuit`].
    pub async fn confirm(mut self, first: &[u8]) -> Result<serde_json::Value, Error> {
        let ended = loop {
            match timeout(ACTIVITY_EVERY, self.0.join_next()).await {
                Ok(ended) => break ended,
                // The run ends by itself if its process hangs.
                Err(_) => activity::note_work(),
            }
        };
        let (again, millis) = ended.and_then(Result::ok).ok_or(Error::Stopped)?;
        processor_time::add(millis.saturating_mul(1000));
        let [regions, second] = again?;
        if first == second {
            return Ok(serde_json::from_slice(&regions).unwrap_or_default());
        }
        let detail = "the circuit's layout changes from call to call, so no proof fits its key: it may follow the \
                      order of a `HashMap` or `HashSet`, or a value that outlives the circuit; use a `BTreeMap` or a `Vec`";
        Err(Error::Refused(Problem::new(
            codes::plugin::NONDETERMINISTIC,
            detail,
        )))
    }
}
