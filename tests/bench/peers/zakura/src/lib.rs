//! Proves a recorded circuit with Zakura's fork of halo2, at its best settings.
//!
//! The product's own code is compiled here against the fork: what rebuilds a circuit, and the circuit
//! of the plugin `merkle`.
#![allow(
    dead_code,
    unexpected_cfgs,
    unused_imports,
    reason = "the product uses more of its code"
)]

// The plugin's circuit and tree find Zakura's own Poseidon under the name of ours.
extern crate self as aureole_poseidon;

pub mod author;

#[path = "../../../../../host/prove/ipa/src"]
mod product {
    pub(crate) mod rebuild;
}

#[path = "../../../../../plugins/merkle/src"]
mod merkle {
    pub(crate) mod circuit;
    pub(crate) mod limits;
    pub(crate) mod tree;
}

use std::{cell::Cell, sync::Arc};

use aureole_backend::{Error, values};
use aureole_ir::{CheckedCircuit, Witness};
use halo2_gadgets::poseidon::{Pow5Chip, Pow5Config};
use halo2_proofs::{
    plonk::{ProvingKey, create_proof, keygen_pk, keygen_vk},
    poly::commitment::Params,
    transcript::{Blake2bWrite, Challenge255},
};
use pasta_curves::{EqAffine, Fp};

use crate::{
    merkle::{limits, tree},
    product::rebuild::{Description, FixedLayout, Job, Rebuilt, run},
};

/// Public parameters, and a key once it is made.
pub struct Zakura {
    params: Params<EqAffine>,
    key: Option<(Arc<Description>, ProvingKey<EqAffine>)>,
}

impl Zakura {
    /// Reads stock halo2's parameters.
    pub fn new(mut params: &[u8]) -> std::io::Result<Self> {
        Ok(Self {
            params: Params::read(&mut params)?,
            key: None,
        })
    }

    /// Makes both keys.
    pub fn keygen(&mut self, circuit: &CheckedCircuit) -> Result<(), Error> {
        let description = Arc::new(Description::new(circuit.circuit())?);
        let job = || {
            let layout = Some(FixedLayout::new(&circuit.circuit().layout)?);
            Ok::<_, Error>(Job {
                description: Arc::clone(&description),
                layout,
                advice: Cell::default(),
            })
        };
        let key = run("keygen_vk", job()?, || keygen_vk(&self.params, &Rebuilt))?;
        let key = run("keygen_pk", job()?, || {
            keygen_pk(&self.params, key, &Rebuilt)
        })?;
        self.key = Some((description, key));
        Ok(())
    }

    /// Makes its tables. It declines from k = 13 on.
    pub fn make_tables(&self) {
        self.params.prepare_commitments();
    }

    /// One proof of so many copies of a witness.
    pub fn prove(
        &self,
        circuit: &CheckedCircuit,
        witness: &Witness,
        copies: usize,
    ) -> Result<Vec<u8>, Error> {
        let (description, key) = self.key.as_ref().expect("the key is made first");
        let instance = values::instance::<Fp>(circuit.circuit(), &witness.public_inputs)?;
        let columns: Vec<&[Fp]> = instance.iter().map(Vec::as_slice).collect();
        let advice = (0..copies)
            .map(|_| values::advice(witness))
            .collect::<Result<_, _>>()?;
        let job = Job {
            description: Arc::clone(description),
            layout: None,
            advice: Cell::new(advice),
        };
        let (circuits, instances) = (vec![Rebuilt; copies], vec![columns.as_slice(); copies]);
        let mut transcript = Blake2bWrite::<_, EqAffine, Challenge255<_>>::init(Vec::new());
        run("create_proof", job, || {
            create_proof(
                &self.params,
                key,
                &circuits,
                &instances,
                rand::rng(),
                &mut transcript,
            )
        })?;
        Ok(transcript.finalize())
    }
}

/// The fork's own hash, which the plugin's tree calls in place of ours.
fn hash<const N: usize>(message: [pasta_curves::Fp; N]) -> pasta_curves::Fp {
    use halo2_gadgets::poseidon::primitives::{ConstantLength, Hash, P128Pow5T3};
    Hash::<_, P128Pow5T3, ConstantLength<N>, 3, 2>::init().hash(message)
}
