//! The circuit: the owner of a secret is in a group, and has one nullifier in a scope.
//!
//! ```text
//!   commitment = H(secret, 0)        a leaf of the LeanIMT with the public last index
//!   root       = that tree's root + last index + 1
//!   nullifier  = H(scope, secret)
//! ```
//!
//! - The secret is witnessed once, and both hashes copy it. A second cell would let a member choose a new
//!   nullifier for each proof.
//! - The root contains the last index, because that fixes the height of each leaf. Otherwise a member could join with
//!   the root of a tree of many commitments, and an outsider could open the node above a removed member's 0.
//! - The message takes no part in a hash. It is a public input, so the proof holds for no other message.

use std::fmt;

use aureole_gadgets::{Cell, Poseidon};
use aureole_sdk::lean_imt::{Path, PathConfig};
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    plonk::{
        Advice, Circuit, Column, ConstraintSystem, Constraints, Error, Expression, Instance,
        Selector,
    },
    poly::Rotation,
};

/// Rows of the instance column. Root, last index and nullifier come before them.
const SCOPE_ROW: usize = 3;
const MESSAGE_ROW: usize = 4;

/// What the prover knows.
#[derive(Clone)]
pub struct Opening<F> {
    /// The member's secret.
    pub secret: F,
    /// The scope, equal to the public one.
    pub scope: F,
    /// The message, equal to the public one.
    pub message: F,
    /// The index of the member's commitment.
    pub index: u32,
    /// The index of the group's last commitment.
    pub last: u32,
    /// The node beside the path at each height, from the leaves up. At a height without one, any value.
    pub siblings: Vec<F>,
}

/// A member of a group sends a message in a scope.
#[derive(Clone)]
pub struct MemberCircuit<F> {
    secret: Value<F>,
    scope: Value<F>,
    message: Value<F>,
    path: Path<F>,
}

/// The columns and gates of [`MemberCircuit`].
#[derive(Clone, Debug)]
pub struct MemberConfig<F: Poseidon> {
    columns: [Column<Advice>; 4],
    is_public: Selector,
    adds_size: Selector,
    poseidon: F::Chip,
    path: PathConfig,
    public: Column<Instance>,
}

// === impl MemberCircuit ===

impl<F: Poseidon> MemberCircuit<F> {
    /// The circuit without a witness, for groups of up to 2^depth members.
    #[must_use]
    pub fn new(depth: u32) -> Self {
        Self {
            secret: Value::unknown(),
            scope: Value::unknown(),
            message: Value::unknown(),
            path: Path::unknown(depth),
        }
    }

    /// The same circuit with a witness; it is not checked here, the constraints do that.
    #[must_use]
    pub fn with_opening(self, opening: &Opening<F>) -> Self {
        Self {
            secret: Value::known(opening.secret),
            scope: Value::known(opening.scope),
            message: Value::known(opening.message),
            path: self
                .path
                .with_values(opening.index, opening.last, &opening.siblings),
        }
    }
}

impl<F: Poseidon> Circuit<F> for MemberCircuit<F> {
    type Config = MemberConfig<F>;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self::new(self.path.depth())
    }

    fn configure(meta: &mut ConstraintSystem<F>) -> MemberConfig<F> {
        let columns = [(); 4].map(|()| meta.advice_column());
        let [inputs, ..] = columns;
        let public = meta.instance_column();
        meta.enable_equality(public);

        let is_public = meta.selector();
        meta.create_gate("public", |meta| {
            let selector = meta.query_selector(is_public);
            let cell = meta.query_advice(inputs, Rotation::cur());
            let public = meta.query_instance(public, Rotation::cur());
            Constraints::with_selector(selector, [("the cell is the public input", cell - public)])
        });

        let adds_size = meta.selector();
        meta.create_gate("root", |meta| {
            let selector = meta.query_selector(adds_size);
            let [tree_root, last, root] =
                [0, 1, 2].map(|at| meta.query_advice(columns[at], Rotation::cur()));
            let sum = tree_root + last + Expression::Constant(F::ONE);
            Constraints::with_selector(selector, [("the root contains the size", sum - root)])
        });

        MemberConfig {
            columns,
            is_public,
            adds_size,
            poseidon: F::chip(meta, columns),
            path: PathConfig::new(meta, columns),
            public,
        }
    }

    fn synthesize(
        &self,
        config: MemberConfig<F>,
        mut layouter: impl Layouter<F>,
    ) -> Result<(), Error> {
        // This region must stay the first: its rows are then those of the instance column.
        let [secret, zero, scope] = layouter.assign_region(
            || "inputs",
            |mut region| {
                let [column, ..] = config.columns;
                config.is_public.enable(&mut region, SCOPE_ROW)?;
                config.is_public.enable(&mut region, MESSAGE_ROW)?;
                region.assign_advice(|| "message", column, MESSAGE_ROW, || self.message)?;
                Ok([
                    region.assign_advice(|| "secret", column, 0, || self.secret)?,
                    region.assign_advice_from_constant(|| "zero", column, 1, F::ZERO)?,
                    region.assign_advice(|| "scope", column, SCOPE_ROW, || self.scope)?,
                ])
            },
        )?;
        let commitment = F::hash_cells(&config.poseidon, &mut layouter, [&secret, &zero])?;
        let nullifier = F::hash_cells(&config.poseidon, &mut layouter, [&scope, &secret])?;

        let path = self.path.assign(&config.path, &mut layouter)?;
        let tree_root = path.root(&mut layouter, &commitment, |layouter, pair| {
            F::hash_cells(&config.poseidon, layouter, pair)
        })?;
        let root = config.group_root(&mut layouter, &tree_root, path.last_index())?;
        for (row, cell) in [&root, path.last_index(), &nullifier]
            .into_iter()
            .enumerate()
        {
            layouter.constrain_instance(cell.cell(), config.public, row)?;
        }
        Ok(())
    }
}

// === impl MemberConfig ===

impl<F: Poseidon> MemberConfig<F> {
    fn group_root(
        &self,
        layouter: &mut impl Layouter<F>,
        tree_root: &Cell<F>,
        last: &Cell<F>,
    ) -> Result<Cell<F>, Error> {
        let [first, second, third, _] = self.columns;
        let values = tree_root.value().zip(last.value());
        let root = values.map(|(tree_root, last)| *tree_root + *last + F::ONE);
        layouter.assign_region(
            || "root",
            |mut region| {
                self.adds_size.enable(&mut region, 0)?;
                tree_root.copy_advice(|| "tree's root", &mut region, first, 0)?;
                last.copy_advice(|| "last index", &mut region, second, 0)?;
                region.assign_advice(|| "root", third, 0, || root)
            },
        )
    }
}

// A witness is private: the debug forms show none of it.
impl<F> fmt::Debug for Opening<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opening").finish_non_exhaustive()
    }
}

impl<F> fmt::Debug for MemberCircuit<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MemberCircuit").finish_non_exhaustive()
    }
}
