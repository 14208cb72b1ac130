//! The public parameters in this user's cache, as the verifier asks for them.

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeSet;
use std::sync::Arc;

use anyhow::ensure;
use aureole_ir::{CheckedCircuit, CircuitDigest};
use aureole_prover::{LARGE_KEY_CELLS, ParamsDir, key_cells, verifying_bytes};
use aureole_verify::{Cause, Parameters, PastaParams};

use crate::bundle::Kzg;
use crate::cache::{or_temporary, params_dir};
#[cfg(feature = "evm")]
use crate::commands::evm;
use crate::print;

/// The parameters for bundles that say the same about their key.
pub(super) struct UserParameters<'a> {
    pub(super) folder: &'a FolderKey,
    pub(super) loaded: &'a Loaded,
}

/// What a bundle's folder says about its key. A proof file has none of this.
#[derive(Default, PartialEq)]
pub(super) struct FolderKey {
    /// Its ceremony's parameters.
    pub(super) made_with: Option<Kzg>,
    pub(super) has_stored_key: bool,
}

/// What all bundles of a command share.
#[derive(Default)]
pub(super) struct Loaded {
    pasta: OnceCell<ParamsDir>,
    /// The large circuits that the user has been told about.
    announced: RefCell<BTreeSet<CircuitDigest>>,
}

/// Refuses a verifying key that this machine cannot hold.
fn check_memory(needed: u64) -> anyhow::Result<()> {
    let there = aureole_worker_engine::memory_bytes();
    ensure!(
        needed <= there,
        "the circuit's verifying key needs about {needed} bytes of memory, this machine has {there}: use --on-node"
    );
    Ok(())
}

// === impl UserParameters ===

impl UserParameters<'_> {
    /// Checks that this machine can make the verifying key, and says if that takes long.
    fn announce_keygen(&self, circuit: &CheckedCircuit) -> anyhow::Result<()> {
        let needed = verifying_bytes(circuit.shape());
        check_memory(needed)?;
        if key_cells(circuit.shape()) >= LARGE_KEY_CELLS
            && self.loaded.announced.borrow_mut().insert(circuit.digest())
        {
            let faster = match self.folder.has_stored_key {
                true => "--key with a digest that you trust, or --on-node,",
                false => "--on-node",
            };
            print::remark(format_args!(
                "the bundle's circuit has 2^{} rows: making its verifying key takes up to {} MiB and may take minutes, or \
                 hours if its parameters have to be computed first; {faster} is faster",
                circuit.shape().k,
                needed >> 20
            ));
        }
        Ok(())
    }
}

impl Parameters for UserParameters<'_> {
    fn has_pasta(&self, k: u32) -> bool {
        params_dir().is_ok_and(|dir| ParamsDir::open(dir).is_ok_and(|it| !it.lacks(k..=k)))
    }

    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        self.announce_keygen(circuit)?;
        let opened = ParamsDir::open(or_temporary(params_dir())?)?;
        let dir = self.loaded.pasta.get_or_init(|| opened);
        Ok(dir.get(circuit.shape().k)?)
    }

    #[cfg(feature = "evm")]
    fn ceremony(&self, circuit: &CheckedCircuit) -> Result<Arc<aureole_kzg::Params>, Cause> {
        let lacking = "the proof is for Ethereum, and has neither a verifying key nor the digest of \
                       its ceremony's parameters: get it from the node again";
        let made_with = self.folder.made_with.as_ref().ok_or(lacking)?;
        self.announce_keygen(circuit)?;
        Ok(evm::params_of_bundle(circuit, made_with)?)
    }

    #[cfg(feature = "evm")]
    fn admit_stored_key(&self, circuit: &CheckedCircuit) -> Result<(), Cause> {
        Ok(check_memory(evm::stored_key_bytes(circuit)?)?)
    }
}
