//! The proof systems of a prover process. Each circuit names its proof system.

use std::path::PathBuf;

use aureole_ir::{CheckedCircuit, FieldElement, Witness};
use aureole_prover::{
    Backend as _, Contract, Error, Halo2Ipa, KeyFacts, ParamsDir, Proof, ThreadPool, Verdict,
    WarmKeys,
};

use super::process::wipe_witness;
use crate::lent::Received;
use crate::message::{Key, Setup};

/// Proof systems, and the keys that they keep in memory.
pub(super) struct Backends {
    ipa: Halo2Ipa,
    #[cfg(feature = "evm")]
    kzg: Kzg,
    /// Most bytes of all warm proving keys together.
    key_cache_bytes: u64,
}

/// The proof system for Ethereum, with a ceremony's parameters or with unsafe ones.
#[cfg(feature = "evm")]
enum Kzg {
    Ceremony(aureole_kzg::Halo2Kzg<aureole_kzg::ParamsDir>),
    Unsafe(aureole_kzg::Halo2Kzg<aureole_kzg::UnsafeSetup>),
}

/// Works with the proof system that a circuit is for. A build without `evm` gives all circuits to [`Halo2Ipa`], which
/// refuses those for Ethereum.
macro_rules! with_backend {
    ($backends:expr, $circuit:expr, |$backend:ident| $work:expr) => {
        match $circuit.circuit().backend {
            #[cfg(feature = "evm")]
            aureole_ir::Backend::Halo2Kzg { .. } => match &$backends.kzg {
                Kzg::Ceremony($backend) => $work,
                Kzg::Unsafe($backend) => $work,
            },
            _ => {
                let $backend = &$backends.ipa;
                $work
            }
        }
    };
}

// === impl Backends ===

impl Backends {
    #[cfg_attr(
        not(feature = "evm"),
        expect(unused_variables, reason = "only proofs for Ethereum need them")
    )]
    pub(super) fn new(
        [params_dir, ceremony_dir]: [PathBuf; 2],
        key_cache_bytes: u64,
        setup: Setup,
    ) -> Result<Self, String> {
        #[cfg(feature = "evm")]
        let kzg = match setup {
            Setup::Ceremony => {
                let params = aureole_kzg::ParamsDir::open(ceremony_dir);
                let params = params.map_err(|error| error.to_string())?;
                Kzg::Ceremony(aureole_kzg::Halo2Kzg::new(params, key_cache_bytes))
            }
            Setup::Unsafe => {
                let params = aureole_kzg::UnsafeSetup::default();
                Kzg::Unsafe(aureole_kzg::Halo2Kzg::new(params, key_cache_bytes))
            }
        };
        let params = ParamsDir::open(params_dir).map_err(|error| error.to_string())?;
        Ok(Self {
            ipa: Halo2Ipa::new(params, key_cache_bytes),
            #[cfg(feature = "evm")]
            kzg,
            key_cache_bytes,
        })
    }

    /// The public parameters that each machine generates itself.
    pub(super) fn made_params(&self) -> &ParamsDir {
        self.ipa.params()
    }

    /// Makes a circuit's keys, or its verifying key alone.
    pub(super) fn keys(&self, circuit: &CheckedCircuit, proving: bool) -> Result<KeyFacts, Error> {
        if !proving {
            return with_backend!(self, circuit, |backend| backend.verifying_key(circuit));
        }
        let facts = with_backend!(self, circuit, |backend| backend.keygen(circuit))?;
        // Each proof system enforces the limit on its own keys. This enforces it on their total.
        self.make_room(
            circuit,
            self.key_cache_bytes.saturating_sub(facts.memory_bytes),
        );
        Ok(facts)
    }

    /// Proves, and wipes the witness's bytes as soon as their values are read.
    pub(super) fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: &mut Witness<Received>,
        pool: Option<&ThreadPool>,
    ) -> Result<Proof, Error> {
        with_backend!(self, circuit, |backend| {
            let assigned = backend.assign(circuit, witness, pool)?;
            wipe_witness(witness);
            backend.prove_assigned(circuit, assigned, pool)
        })
    }

    /// Proves a circuit with challenges; `second` gets them and returns the second phase. Only KZG has such circuits.
    #[cfg_attr(
        not(feature = "evm"),
        expect(unused_variables, reason = "only proofs for Ethereum have phases")
    )]
    pub(super) fn prove_in_phases(
        &self,
        circuit: &CheckedCircuit,
        first: &Witness<Received>,
        second: impl FnOnce(&[FieldElement]) -> Option<Witness> + Send,
        pool: Option<&ThreadPool>,
    ) -> Result<Proof, Error> {
        #[cfg(feature = "evm")]
        return match &self.kzg {
            Kzg::Ceremony(kzg) => kzg.prove_in_phases(circuit, first, Box::new(second), pool),
            Kzg::Unsafe(kzg) => kzg.prove_in_phases(circuit, first, Box::new(second), pool),
        };
        #[cfg(not(feature = "evm"))]
        Err(Error::Backend {
            found: circuit.circuit().backend.name().to_owned(),
            expected: "halo2-ipa over pallas-base",
        })
    }

    /// Verifies proofs of one circuit together.
    pub(super) fn verify(
        &self,
        circuit: &CheckedCircuit,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        with_backend!(self, circuit, |backend| backend
            .verify_batch(circuit, proofs))
    }

    /// The contract that verifies a circuit's proofs, if a chain can.
    pub(super) fn contract(&self, circuit: &CheckedCircuit) -> Result<Option<Contract>, Error> {
        with_backend!(self, circuit, |backend| backend.contract(circuit))
    }

    /// Drops warm proving keys of other circuits until they take at most `others_max` bytes.
    pub(super) fn make_room(&self, circuit: &CheckedCircuit, mut others_max: u64) {
        for kept in self.kept() {
            kept.make_room(circuit, others_max);
            others_max = others_max.saturating_sub(kept.warm_bytes());
        }
    }

    /// Circuits whose proving keys are warm, and the bytes of those keys.
    pub(super) fn warm(&self) -> (Vec<Key>, u64) {
        let kept = self.kept();
        let warm = kept.iter().flat_map(|kept| kept.warm());
        let bytes = kept.iter().map(|kept| kept.warm_bytes());
        (warm.map(|digest| Key(digest.0)).collect(), bytes.sum())
    }

    /// The keys of each proof system.
    fn kept(&self) -> Vec<&dyn WarmKeys> {
        vec![
            &self.ipa,
            #[cfg(feature = "evm")]
            match &self.kzg {
                Kzg::Ceremony(kzg) => kzg,
                Kzg::Unsafe(kzg) => kzg,
            },
        ]
    }
}
