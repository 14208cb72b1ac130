//! What the author of `merkle` would run without a platform: the circuit itself, with the fork's gadgets and prover.

use halo2_proofs::{
    plonk::{ProvingKey, create_proof, keygen_pk, keygen_vk},
    poly::commitment::Params,
    transcript::{Blake2bWrite, Challenge255},
};
use pasta_curves::EqAffine;

use crate::{
    merkle::circuit::{MerkleCircuit, Opening, Shape},
    tree,
};

/// The keys of the circuit for one depth, with the fork's tables.
pub struct Author {
    shape: Shape,
    params: Params<EqAffine>,
    key: ProvingKey<EqAffine>,
}

impl Author {
    pub fn new(depth: u32, k: u32) -> anyhow::Result<Self> {
        let shape = Shape {
            depth,
            public_leaf: false,
            public_index: false,
        };
        let (params, circuit) = (Params::new(k), MerkleCircuit::new(shape));
        let key = keygen_pk(&params, keygen_vk(&params, &circuit)?, &circuit)?;
        params.prepare_commitments();
        Ok(Self { shape, params, key })
    }

    /// Proves that the first of two leaves is in their tree.
    pub fn prove(&self) -> anyhow::Result<Vec<u8>> {
        let leaves = [[0x12; 32], [0xfe; 32]];
        let path = tree::path(&leaves, self.shape.depth, 0)?;
        let opening = Opening {
            halves: tree::leaf_halves(&leaves[0]),
            index: 0,
            siblings: path.siblings,
        };
        let public = self.shape.public_values(path.root, opening.halves, 0);
        let circuits = [MerkleCircuit::new(self.shape).with_opening(&opening)];
        let mut transcript = Blake2bWrite::<_, EqAffine, Challenge255<_>>::init(Vec::new());
        create_proof(
            &self.params,
            &self.key,
            &circuits,
            &[&[&public]],
            rand::rng(),
            &mut transcript,
        )?;
        Ok(transcript.finalize())
    }
}
