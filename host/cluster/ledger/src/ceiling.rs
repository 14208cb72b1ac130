//! The limits that an operator sets on each proof of a tenant.

use serde::{Deserialize, Serialize};

use crate::codes;
use crate::{CircuitId, Problem, State, TaskKind};

/// The most that one proof of a tenant may take. Without a figure, only the workers' memory limits it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Ceiling {
    /// Estimated memory of a proof with its parameters and keys.
    pub memory_bytes: Option<u64>,
    /// Estimated seconds of a proof on one core.
    pub proof_seconds: Option<u64>,
}

impl Ceiling {
    /// Refuses a proof that is estimated to take more. A circuit has no estimate until it has a key.
    ///
    /// # Errors
    /// `limits.cost`, with the estimate and the limit.
    pub fn admit(self, state: &State, circuit: &CircuitId) -> Result<(), Problem> {
        let Some((_, facts)) = state.provable_circuit(circuit) else {
            return Ok(());
        };
        let kind = TaskKind::Prove {
            circuit: *circuit,
            input: facts.circuit_digest,
        };
        for (needed, limit, unit) in [
            (facts.memory_bytes, self.memory_bytes, "bytes of memory"),
            (
                state.charge_of(&kind).div_ceil(1000),
                self.proof_seconds,
                "seconds of one core",
            ),
        ] {
            if let Some(limit) = limit.filter(|limit| needed > *limit) {
                let detail = format!(
                    "a proof of circuit {circuit} takes about {needed} {unit}, the tenant's limit is {limit}"
                );
                return Err(Problem::new(codes::circuit::COST, detail));
            }
        }
        Ok(())
    }
}
