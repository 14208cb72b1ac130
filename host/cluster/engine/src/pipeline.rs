//! The way from an input to a proof: witness, keys, check, proof.
//!
//! A worker takes it for each task, and the command line for each proof that it makes without a node.

use std::sync::Arc;
use std::time::Duration;

use aureole_prover::Values;
use aureole_store::{Digest, Secret};
use tracing::{Instrument as _, Span};

use crate::error::Error;
use crate::message::{Size, Stage};
use crate::phase::SecondPhase;
use crate::provers::{Proved, Provers, Session};
use crate::sandboxes::Sandboxes;
use crate::spans;
use crate::unsatisfied::Unsatisfied;
use crate::witness_handle::WitnessHandle;

/// A plugin's circuit, and the processes that prove it.
#[derive(Clone, Copy, Debug)]
pub struct Pipeline<'a> {
    /// Where the plugin runs.
    pub sandboxes: &'a Sandboxes,
    /// Where proofs are made.
    pub provers: &'a Provers,
    /// The plugin's component.
    pub component: Digest,
    /// The circuit's parameters, as JSON.
    pub params: &'a [u8],
    /// The circuit's canonical bytes in the provers' depot.
    pub circuit: Digest,
    /// Threads for keys and proof; 0 is all of a process's.
    pub threads: u32,
    /// Prove with stock halo2, whichever prover is configured.
    pub stock: bool,
}

/// The proof of an input. It is not verified yet.
#[derive(Debug)]
pub struct ProvedInput {
    /// The proof, with the times of the prover's stages.
    pub proved: Proved,
    /// Time for the witness.
    pub witness: Duration,
    /// Whether the keys were in memory.
    pub warm: bool,
    /// The circuit's estimate.
    pub size: Size,
}

// === impl Pipeline ===

impl Pipeline<'_> {
    /// Computes the witness of an input and proves it, or names the constraints that it breaks.
    ///
    /// # Errors
    /// [`Error::Refused`] if the plugin refuses the input, and the errors of child processes.
    ///
    /// # Cancel safety
    /// Dropping the call kills the processes that work for it.
    pub async fn prove(
        self,
        input: Secret,
        mut on_stage: impl FnMut(Stage) + Send,
    ) -> Result<Result<ProvedInput, Unsatisfied>, Error> {
        let mut session = self.provers.open(&self.circuit).await?;
        let size = session.size().await?;
        let sandboxes = &self.sandboxes.for_cells(size.advice_cells);
        let input = Arc::new(input);
        let second_phase = SecondPhase {
            sandboxes: sandboxes.clone(),
            component: self.component,
            params: self.params.to_vec(),
            input: Arc::clone(&input),
        };
        // Keys and witness are made at the same time. Both complete: a refused input must not kill a
        // prover that is making keys for all tasks of the circuit.
        let attempt = Span::current();
        let witness = sandboxes.witness_for_prover(&self.component, self.params, &input);
        let keys = async {
            let session = session.with_threads(self.threads).with_stock(self.stock);
            let mut session = session.with_second_phase(second_phase);
            let warming = session
                .warm()
                .instrument(spans::stage(&attempt, Stage::Keygen));
            let keygen = warming.await?;
            Ok::<_, Error>((session, keygen))
        };
        let (witness, keys) = tokio::join!(
            witness.instrument(spans::stage(&attempt, Stage::Witness)),
            keys
        );
        drop(input);
        let (witness, (mut session, keygen)) = (witness?, keys?);

        // The prover reports when it moves from the check to the proof.
        let mut stage_span = Span::none();
        let on_stage = |stage| {
            if stage == Stage::Prove {
                // The check passed, so the witness is not needed for a failure report.
                witness.value.forget();
            }
            on_stage(stage);
            stage_span = spans::stage(&attempt, stage);
        };
        let proving = session.prove(&witness.value, on_stage).await;
        drop(stage_span);
        Ok(match proving? {
            Ok(mut proved) => {
                proved.keygen += keygen;
                Ok(ProvedInput {
                    proved,
                    witness: witness.took,
                    warm: keygen.is_zero(),
                    size,
                })
            }
            Err(unsatisfied) => {
                let named = self.explain(&mut session, &witness.value).await;
                Err(named.unwrap_or(unsatisfied))
            }
        })
    }

    /// Reports a witness's failures by name. `None` if that fails too: the check has already given the
    /// gate and row.
    pub(crate) async fn explain(
        self,
        session: &mut Session,
        witness: &WitnessHandle,
    ) -> Option<Unsatisfied> {
        let names = async {
            let sandboxes = self.sandboxes.for_cells(session.size().await?.advice_cells);
            let annotations = sandboxes.annotate(&self.component, self.params).await?;
            session
                .diagnose(&annotations.value, witness, Values::Hidden)
                .await
        };
        match names.await {
            Ok(result) => result.err(),
            Err(error) => {
                tracing::debug!(%error, "an unsatisfied witness could not be explained by name");
                None
            }
        }
    }
}
