//! The circuit: a public value is a leaf of the tree that has a public root and a public last index.
//!
//! The gates are those of the SDK's [`Path`], with circomlib's Poseidon.

use std::fmt;

use aureole_sdk::bn254::{Fr, PoseidonConfig};
use aureole_sdk::lean_imt::{Path, PathConfig};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Instance},
};

/// What the prover knows.
#[derive(Clone)]
pub struct Opening {
    /// The leaf.
    pub leaf: Fr,
    /// Its index.
    pub index: u32,
    /// The index of the tree's last leaf.
    pub last: u32,
    /// The node beside the path at each height, from the leaves up. At a height without one, any value.
    pub siblings: Vec<Fr>,
}

/// A public value is a leaf of a tree.
#[derive(Clone)]
pub struct LeanImtCircuit {
    leaf: Value<Fr>,
    path: Path<Fr>,
}

/// The columns and gates of [`LeanImtCircuit`].
#[derive(Clone, Debug)]
pub struct LeanImtConfig {
    leaf: Column<Advice>,
    poseidon: PoseidonConfig,
    path: PathConfig,
    public: Column<Instance>,
}

// === impl LeanImtCircuit ===

impl LeanImtCircuit {
    /// The circuit without a witness, for trees of up to 2^depth leaves.
    #[must_use]
    pub fn new(depth: u32) -> Self {
        Self {
            leaf: Value::unknown(),
            path: Path::unknown(depth),
        }
    }

    /// The same circuit with a witness; it is not checked here, the constraints do that.
    #[must_use]
    pub fn with_opening(self, opening: &Opening) -> Self {
        Self {
            leaf: Value::known(opening.leaf),
            path: self
                .path
                .with_values(opening.index, opening.last, &opening.siblings),
        }
    }
}

// A witness is private: the debug forms show none of it.
impl fmt::Debug for Opening {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opening").finish_non_exhaustive()
    }
}

impl fmt::Debug for LeanImtCircuit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LeanImtCircuit")
            .field("depth", &self.path.depth())
            .finish_non_exhaustive()
    }
}

impl Circuit<Fr> for LeanImtCircuit {
    type Config = LeanImtConfig;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self::new(self.path.depth())
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> LeanImtConfig {
        let columns = [(); 4].map(|()| meta.advice_column());
        for column in columns {
            meta.enable_equality(column);
        }
        let constants = meta.fixed_column();
        meta.enable_constant(constants);
        let public = meta.instance_column();
        meta.enable_equality(public);
        let [first, second, third, _] = columns;
        let poseidon = PoseidonConfig::new(meta, [first, second, third]);

        LeanImtConfig {
            leaf: first,
            poseidon,
            path: PathConfig::new(meta, columns),
            public,
        }
    }

    fn synthesize(
        &self,
        config: LeanImtConfig,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let path = self.path.assign(&config.path, &mut layouter)?;
        let leaf = layouter.assign_region(
            || "leaf",
            |mut region| region.assign_advice(|| "leaf", config.leaf, 0, || self.leaf),
        )?;
        let root = path.root(&mut layouter, &leaf, |layouter, pair| {
            config.poseidon.hash(layouter, pair)
        })?;
        for (row, cell) in [&root, path.last_index(), &leaf].into_iter().enumerate() {
            layouter.constrain_instance(cell.cell(), config.public, row)?;
        }
        Ok(())
    }
}
