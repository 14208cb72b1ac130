//! The circuits of the GPU's bench, and what its two programs tell each other.

use std::str::FromStr;

use anyhow::{Context as _, anyhow, bail};
use halo2_base::{
    gates::circuit::{BaseCircuitParams, CircuitBuilderStage, builder::BaseCircuitBuilder},
    halo2_proofs::{halo2curves::bn256::Fr, plonk::keygen_pk2, poly::kzg::commitment::ParamsKZG},
};
use large_aggregation::{InnerProof, Input};
use large_base::Work;
use rand_chacha::{ChaCha8Rng, rand_core::SeedableRng as _};
use serde::{Deserialize, Serialize};
use snark_verifier_sdk::{Snark, halo2::gen_snark_shplonk};

/// The private input of every proof.
pub const SECRET: u32 = 3;

pub type Builder = BaseCircuitBuilder<Fr>;

/// halo2-base's columns and break points from key generation. They make witnesses faster.
pub type Pinning = (BaseCircuitParams, Vec<Vec<usize>>);

/// A circuit, named by its kind and its k, such as `ecdsa-18`.
pub struct Case {
    pub k: u32,
    kind: Kind,
}

enum Kind {
    Hashes(usize),
    Base(Work),
    /// A sample of the inner proofs, and the two that are aggregated.
    Aggregation(Box<Snark>, Input),
}

/// What the peer is asked for, one line at a time.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Request {
    /// A proof of advice that is ready.
    Proof,
    /// A witness and its proof.
    Task,
}

/// The peer's proof, with its public inputs and its seconds.
#[derive(Serialize, Deserialize)]
pub struct Answer {
    pub seconds: f64,
    pub public_inputs: Vec<u8>,
    pub proof: Vec<u8>,
}

impl FromStr for Case {
    type Err = anyhow::Error;

    /// Each kind fills the same columns at every k.
    fn from_str(name: &str) -> anyhow::Result<Self> {
        let (kind, k) = name.rsplit_once('-').context("a circuit is named KIND-K")?;
        let k: u32 = k.parse()?;
        let scaled = |at_18: usize| (at_18 << k >> 18).max(1);
        let kind = match kind {
            "hashes" => Kind::Hashes(scaled(220)),
            "ecdsa" => Kind::Base(Work::Ecdsa(scaled(8) as u64)),
            "base" => Kind::Base(Work::Chain(4)),
            "aggregation" => inner_proofs()?,
            _ => bail!("there is no circuit {kind}: take hashes, ecdsa, base or aggregation"),
        };
        Ok(Self { k, kind })
    }
}

/// Both programs get the same inner key, and so the same outer circuit.
fn inner_proofs() -> anyhow::Result<Kind> {
    let inner = large_base::Params {
        work: Work::Chain(1),
        k: 10,
        pinning: None,
    };
    let setup = ParamsKZG::setup(inner.k, ChaCha8Rng::seed_from_u64(0));
    let key = keygen_pk2(&setup, &inner.circuit(None), false)?;
    let [sample, snarks @ ..] = [2, 3, 4]
        .map(|secret| gen_snark_shplonk(&setup, &key, inner.circuit(Some(secret)), None::<&str>));
    let proofs = snarks.map(|snark| InnerProof {
        instances: snark.instances,
        proof: snark.proof,
    });
    Ok(Kind::Aggregation(Box::new(sample), Input { proofs }))
}

impl Case {
    /// What the plugin `large-base` calls it.
    pub fn work(&self) -> Option<Work> {
        match self.kind {
            Kind::Base(work) => Some(work),
            _ => None,
        }
    }

    /// The circuit with its witness. Without a pinning it also has all that key generation needs.
    pub fn circuit(&self, pinning: Option<Pinning>) -> anyhow::Result<Builder> {
        let k = self.k;
        Ok(match &self.kind {
            Kind::Hashes(count) => aureole_base::Work::Hashes.sized(
                CircuitBuilderStage::Mock,
                SECRET.into(),
                k,
                *count,
            ),
            &Kind::Base(work) => large_base::Params { work, k, pinning }.circuit(Some(SECRET)),
            Kind::Aggregation(sample, input) => {
                let pinning = pinning.map(|(columns, breaks)| Ok((columns.try_into()?, breaks)));
                let params = large_aggregation::Params {
                    k,
                    sample: (**sample).clone(),
                    pinning: pinning.transpose().map_err(|error: &str| anyhow!(error))?,
                };
                params.circuit(Some(input.clone())).builder
            }
        })
    }
}

/// The public inputs of a circuit with its witness. All are in its one instance column.
pub fn instance(circuit: &Builder) -> Vec<Fr> {
    let cells = circuit.assigned_instances.iter().flatten();
    cells.map(|cell| *cell.value()).collect()
}
