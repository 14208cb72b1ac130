//! The rows over BN254, beside stock halo2-axiom.

use std::slice;

use anyhow::{Context as _, anyhow, ensure};
use halo2_base::{
    gates::circuit::{BaseCircuitParams, builder::BaseCircuitBuilder},
    halo2_proofs::{
        SerdeFormat::RawBytes,
        halo2curves::bn256::{Bn256, Fr, G1Affine},
        plonk::{Circuit as _, VerifyingKey, create_proof, keygen_pk2, keygen_vk, verify_proof},
        poly::kzg::{
            commitment::KZGCommitmentScheme,
            multiopen::{ProverSHPLONK, VerifierSHPLONK},
            strategy::SingleStrategy,
        },
    },
};
use large_aggregation::{InnerProof, Input};
use large_base::Work;
use rand_core::OsRng;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use snark_verifier::{loader::native::NativeLoader, system::halo2::transcript::evm::EvmTranscript};
use snark_verifier_sdk::{CircuitExt as _, halo2::gen_snark_shplonk};

use crate::{
    Measured, Run, SECRET,
    meter::{self, Figures, timed},
    node::Node,
    setup,
};

type Builder = BaseCircuitBuilder<Fr>;
type Scheme = KZGCommitmentScheme<Bn256>;
type Transcript<S> = EvmTranscript<G1Affine, NativeLoader, S, Vec<u8>>;

/// What stock halo2-axiom makes of a circuit, without any code of ours.
#[derive(Serialize, Deserialize)]
pub struct Stock {
    columns: BaseCircuitParams,
    verifying_key: Vec<u8>,
    instance: Vec<Fr>,
    pub figures: Option<Figures>,
}

/// Also returns the parameters with the pinned break points.
pub fn stock_of(run: &Run, work: Work) -> anyhow::Result<(Stock, large_base::Params)> {
    run.stock("stock", || {
        let mut params = large_base::Params {
            work,
            k: run.k,
            pinning: None,
        };
        let stock = Stock::new(
            run,
            timed(|| params.circuit(None)),
            &mut |columns, break_points| {
                params.pinning = Some((columns, break_points));
                Ok(params.circuit(Some(SECRET)))
            },
        )?;
        Ok((stock, params))
    })
}

pub fn base(run: &Run, work: Work) -> anyhow::Result<Measured> {
    let (stock, params) = stock_of(run, work)?;
    stock.compare(
        run,
        &Node::start(run, "base", &json!(params))?,
        &json!({"secret": SECRET}),
    )
}

/// Also checks that the node refuses a false inner proof, and writes the contract.
pub fn aggregation(run: &Run) -> anyhow::Result<Measured> {
    let (stock, params, mut input) = run.stock("stock", || aggregate(run))?;
    let node = Node::start(run, "aggregation", &json!(params))?;
    let measured = stock.compare(run, &node, &json!(input))?;

    input.proofs[1].instances[0][0] += Fr::one();
    let refusal = node
        .prove(&json!(input))
        .err()
        .context("the node aggregated a false proof")?;
    ensure!(
        refusal.to_string().contains("its pairing check fails"),
        refusal
    );
    let line = "circuit contract large-aggregation --params params.json --foundry app --proof proof --nullifier inner --free accumulator";
    let contract = node.command(line.split(' '))?;
    eprintln!(
        "the aggregation's contract: {} bytes, about {} gas",
        contract["code_bytes"], contract["gas"]
    );
    Ok(measured)
}

/// Makes two inner proofs, and aggregates them with stock halo2-axiom.
fn aggregate(run: &Run) -> anyhow::Result<(Stock, large_aggregation::Params, Input)> {
    let inner = large_base::Params {
        work: Work::Chain(1),
        k: 10,
        pinning: None,
    };
    let setup = setup::forgeable(&run.params, inner.k)?;
    let key = keygen_pk2(&setup, &inner.circuit(None), false)?;
    let [sample, snarks @ ..] = [2, 3, 4]
        .map(|secret| gen_snark_shplonk(&setup, &key, inner.circuit(Some(secret)), None::<&str>));
    let input = Input {
        proofs: snarks.map(|snark| InnerProof {
            instances: snark.instances,
            proof: snark.proof,
        }),
    };

    let mut params = large_aggregation::Params {
        k: run.k,
        sample,
        pinning: None,
    };
    let stock = Stock::new(
        run,
        timed(|| params.circuit(None).builder),
        &mut |columns, break_points| {
            params.pinning = Some((
                columns.try_into().map_err(|error| anyhow!("{error}"))?,
                break_points,
            ));
            Ok(params.circuit(Some(input.clone())).builder)
        },
    )?;
    Ok((stock, params, input))
}

impl Stock {
    /// `shape` is the circuit for key generation, with the seconds that it took to build. `witness` gets its columns
    /// and break points.
    fn new(
        run: &Run,
        (shape, shaping): (Builder, f64),
        witness: &mut dyn FnMut(BaseCircuitParams, Vec<Vec<usize>>) -> anyhow::Result<Builder>,
    ) -> anyhow::Result<Self> {
        let setup = setup::forgeable(&run.params, run.k)?;
        meter::reset_peak()?;
        if run.verify_only {
            let key = keygen_vk(&setup, &shape)?;
            let instance = witness(shape.params(), shape.break_points())?
                .instances()
                .concat();
            return Ok(Self {
                columns: shape.params(),
                verifying_key: key.to_bytes(RawBytes),
                instance,
                figures: None,
            });
        }
        let (key, keys) = timed(|| keygen_pk2(&setup, &shape, false));
        let (key, columns, break_points) = (key?, shape.params(), shape.break_points());
        drop(shape);
        let (circuit, building) = timed(|| witness(columns.clone(), break_points));
        let circuit = circuit?;
        let instance = circuit.instances().concat();
        let mut transcript = Transcript::new(Vec::new());
        let (proved, proving) = timed(|| {
            create_proof::<Scheme, ProverSHPLONK<_>, _, _, _, _>(
                &setup,
                &key,
                slice::from_ref(&circuit),
                &[&[&instance]],
                OsRng,
                &mut transcript,
            )
        });
        proved?;
        let figures = Some(Figures {
            keys: shaping + keys,
            proof: building + proving,
            memory: meter::peak(),
        });
        Ok(Self {
            columns,
            verifying_key: key.get_vk().to_bytes(RawBytes),
            instance,
            figures,
        })
    }

    /// Has the node prove, and verifies that proof.
    fn compare(self, run: &Run, node: &Node<'_>, input: &Value) -> anyhow::Result<Measured> {
        let (proof, node) = node.measure(input)?;
        Ok(Measured {
            cells: self.verify(run, &proof)?,
            node,
            stock: self.figures,
        })
    }

    /// Verifies a proof with this key and these public inputs, and returns the circuit's advice cells.
    pub fn verify(&self, run: &Run, proof: &[u8]) -> anyhow::Result<usize> {
        let key = VerifyingKey::from_bytes::<Builder>(
            &self.verifying_key,
            RawBytes,
            self.columns.clone(),
        )?;
        let setup = setup::forgeable(&run.params, run.k)?;
        verify_proof::<Scheme, VerifierSHPLONK<_>, _, _, _>(
            &setup,
            &key,
            SingleStrategy::new(&setup),
            &[&[&self.instance]],
            &mut Transcript::new(proof),
        )
        .context("stock halo2-axiom refuses the node's proof")?;
        Ok(key.cs().num_advice_columns() << run.k)
    }
}
