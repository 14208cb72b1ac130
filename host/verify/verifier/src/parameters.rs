//! Where a verifier gets public parameters. They never come from the proof's file.

use std::sync::{Arc, LazyLock};

use aureole_ipa::{PastaParams, params_in_memory};
use aureole_ir::CheckedCircuit;

use crate::Cause;
use crate::cache::Cache;
use crate::keys::params_bytes;

/// Largest k that [`Computed`] accepts. A sender chooses k, and each step doubles the work.
const COMPUTED_K_MAX: u32 = 16;

/// Bytes of the parameters that [`Computed`] keeps: room for all sizes, which halve with each step of k.
const COMPUTED_BYTES_MAX: u64 = 16 << 20;

/// The caller's source of public parameters. One method is called just before a key is made or taken from the kept
/// ones, so it can also decline a circuit. Keep the parameters in memory, because a later file asks for them again.
pub trait Parameters {
    /// The parameters of a circuit over Pasta.
    ///
    /// # Errors
    /// When they cannot be had, or the circuit is too large.
    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause>;

    /// Whether those for 2^k rows are at hand. If not, computing them counts as the file's work.
    fn has_pasta(&self, _k: u32) -> bool {
        false
    }

    /// The parameters of a circuit's ceremony, for a file without a verifying key.
    ///
    /// # Errors
    /// As [`Parameters::pasta`].
    #[cfg(feature = "evm")]
    fn ceremony(&self, _circuit: &CheckedCircuit) -> Result<Arc<aureole_kzg::Params>, Cause> {
        Err(
            "this proof for Ethereum has no `verifying_key`: get its file from the node again"
                .into(),
        )
    }

    /// Allows reading the file's verifying key, which needs no parameters.
    ///
    /// # Errors
    /// When the circuit is too large.
    fn admit_stored_key(&self, _circuit: &CheckedCircuit) -> Result<(), Cause> {
        Ok(())
    }
}

/// Computes the parameters over Pasta for up to 2^16 rows. The process keeps each size.
#[derive(Clone, Copy, Debug, Default)]
pub struct Computed;

impl Parameters for Computed {
    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        static KEPT: LazyLock<Cache<PastaParams>> =
            LazyLock::new(|| Cache::new(COMPUTED_BYTES_MAX));
        match circuit.shape().k {
            k @ ..=COMPUTED_K_MAX => KEPT.get_or([k as u8; 32], || {
                Ok((params_in_memory(k, &[])?, params_bytes(circuit)))
            }),
            k => Err(format!(
                "the circuit has 2^{k} rows, and the limit here is 2^{COMPUTED_K_MAX}: use `aureole verify`"
            )
            .into()),
        }
    }
}
