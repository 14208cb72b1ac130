//! The plugin: JSON in, circuit out.

use std::fmt;

use aureole_sdk::{
    ELEMENT_PATTERN, Plugin, Problem, PublicInput, Reading, bn254::Fr, field_element,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    circuit::{LeanImtCircuit, Opening},
    tree::{self, DEPTH_MAX, TreeError},
};

/// Depth when the parameters give none: room for as many leaves as one input may list.
const DEPTH_DEFAULT: u32 = 16;

/// The plugin.
#[derive(Clone, Copy, Debug)]
pub struct LeanImt;

/// Which circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "LeanIMT parameters")]
pub struct Params {
    /// Proofs are for all trees of up to 2^depth leaves.
    #[serde(default = "default_depth")]
    #[schemars(range(min = 1, max = 32))]
    pub depth: u32,
}

/// What one proof is made from.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(title = "LeanIMT input")]
pub struct Input {
    /// The tree's leaves in order, at most 2^depth: each a string of decimal digits, or `0x` and up
    /// to 64 hex digits, below
    /// 0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001.
    #[schemars(
        length(min = 1, max = 65_536),
        inner(regex(pattern = ELEMENT_PATTERN))
    )]
    pub leaves: Vec<String>,
    /// Which leaf the proof is about, counted from 0; below the number of leaves.
    #[schemars(range(min = 0, max = 65_535))]
    pub leaf_index: u64,
}

// Over `Fr` in place of the field that `Plugin` alone means.
impl Plugin<Fr> for LeanImt {
    const NAME: &'static str = "lean-imt";
    const VERSION: &'static str = env!("CARGO_PKG_VERSION");
    const SUMMARY: &'static str =
        "Proves that a value is a leaf of a Merkle tree that Ethereum contracts keep.";
    const PUBLIC_INPUTS: &'static [(&'static str, &'static str)] = &[
        ("root", "root of the tree"),
        (
            "last_index",
            "index of the tree's last leaf: its size less 1",
        ),
        ("leaf", "the leaf"),
    ];
    const CLAIM: Option<&'static str> =
        Some("{leaf} is a leaf of the tree with the root {root} and the last index {last_index}.");
    const READINGS: &'static [(&'static str, Reading)] = &[
        ("root", Reading::Bytes),
        ("last_index", Reading::Number),
        ("leaf", Reading::Bytes),
    ];
    const EXAMPLES: &'static [&'static str] = &[include_str!("example.json")];

    type Params = Params;
    type Input = Input;
    type Circuit = LeanImtCircuit;

    fn default_params() -> Option<Params> {
        Some(Params {
            depth: DEPTH_DEFAULT,
        })
    }

    fn validate(params: &Params) -> Result<(), Problem> {
        match params.depth {
            1..=DEPTH_MAX => Ok(()),
            _ => Err(Problem::new(
                "/depth",
                format!("must be between 1 and {DEPTH_MAX}"),
            )),
        }
    }

    fn public_inputs(_params: &Params) -> Vec<PublicInput> {
        let names = ["root", "last_index", "leaf"];
        names.map(|name| PublicInput::new(name, 0, 1)).into()
    }

    fn shape(params: &Params) -> LeanImtCircuit {
        LeanImtCircuit::new(params.depth)
    }

    fn assign(params: &Params, input: Input) -> Result<(LeanImtCircuit, Vec<Fr>), Problem> {
        let leaves = input.leaves.iter().enumerate();
        let leaves: Vec<Fr> = leaves
            .map(|(index, leaf)| field_element(&format!("/leaves/{index}"), leaf))
            .collect::<Result<_, _>>()?;
        // An index beyond 32 bits is beyond every tree, and refused as such.
        let index = u32::try_from(input.leaf_index).unwrap_or(u32::MAX);
        let siblings = tree::siblings(&leaves, index, params.depth).map_err(problem)?;
        let no_leaves = || problem(TreeError::NoLeaves);
        let root = tree::root(&leaves).ok_or_else(no_leaves)?;
        let opening = Opening {
            leaf: leaves[index as usize],
            index,
            // The tree's limit is far below.
            last: leaves.len() as u32 - 1,
            siblings: siblings
                .into_iter()
                .map(Option::unwrap_or_default)
                .collect(),
        };
        let public = vec![root, u64::from(opening.last).into(), opening.leaf];
        Ok((Self::shape(params).with_opening(&opening), public))
    }
}

aureole_sdk::export!(Over<LeanImt, Fr>);

// An input is private: its debug form shows none of it.
impl fmt::Debug for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Input")
            .field("leaves", &self.leaves.len())
            .finish_non_exhaustive()
    }
}

fn default_depth() -> u32 {
    DEPTH_DEFAULT
}

/// Says where in the input a tree's problem lies.
fn problem(error: TreeError) -> Problem {
    let path = match error {
        TreeError::NoLeaves | TreeError::TooManyLeaves { .. } => "/leaves",
        TreeError::Index { .. } => "/leaf_index",
    };
    Problem::new(path, error.to_string())
}
