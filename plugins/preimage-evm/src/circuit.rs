//! The circuit: the hash of two private field elements equals one public one.

use std::fmt;

use aureole_sdk::bn254::{Fr, PoseidonConfig};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Instance},
};

/// Knowledge of a message with a public hash. `Default` is the circuit without a witness.
#[derive(Clone, Default)]
pub struct PreimageCircuit {
    message: [Value<Fr>; 2],
}

/// The columns and gates of [`PreimageCircuit`].
#[derive(Clone, Debug)]
pub struct PreimageConfig {
    poseidon: PoseidonConfig,
    message: [Column<Advice>; 2],
    public: Column<Instance>,
}

// === impl PreimageCircuit ===

impl PreimageCircuit {
    /// The circuit with its witness.
    #[must_use]
    pub fn new(message: [Fr; 2]) -> Self {
        Self {
            message: message.map(Value::known),
        }
    }
}

// `Value` prints what it holds; a witness is private.
impl fmt::Debug for PreimageCircuit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PreimageCircuit").finish_non_exhaustive()
    }
}

impl Circuit<Fr> for PreimageCircuit {
    type Config = PreimageConfig;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self::default()
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> PreimageConfig {
        let state = [(); 3].map(|()| meta.advice_column());
        let constants = meta.fixed_column();
        meta.enable_constant(constants);
        let public = meta.instance_column();
        meta.enable_equality(public);
        let [first, second, _] = state;
        PreimageConfig {
            poseidon: PoseidonConfig::new(meta, state),
            message: [first, second],
            public,
        }
    }

    fn synthesize(
        &self,
        config: PreimageConfig,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let [first, second] = layouter.assign_region(
            || "message",
            |mut region| {
                let [first, second] = config.message;
                Ok([
                    region.assign_advice(|| "message 0", first, 0, || self.message[0])?,
                    region.assign_advice(|| "message 1", second, 0, || self.message[1])?,
                ])
            },
        )?;
        let hash = config.poseidon.hash(&mut layouter, [&first, &second])?;
        layouter.constrain_instance(hash.cell(), config.public, 0)
    }
}
