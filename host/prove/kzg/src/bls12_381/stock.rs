//! The calls of `midnight-proofs` that make keys and proofs and verify them.

use aureole_ir::CheckedCircuit;
use halo2_axiom::halo2curves::{ff::Field as _, group::Curve as _};
use midnight_curves_03::{Bls12, Fq, G1Affine, G2Affine, serde::SerdeObject as _};
use midnight_proofs_08::{
    plonk::{
        ConstraintSystem, ProvingKey, VerifyingKey, create_proof, keygen_pk, keygen_vk_with_k,
        prepare,
    },
    poly::kzg::{
        KZGCommitmentScheme,
        msm::DualMSM,
        params::{ParamsKZG, ParamsVerifierKZG},
    },
    transcript::{self, Transcript as _},
    utils::SerdeFormat,
};
use rand_core::OsRng;

use super::{
    POINT_BYTES, Points,
    keccak::{Keccak, Transcript},
    points::{read_point, write_point},
    rebuild::{Rebuilt, configure},
};
use crate::{
    Error, ProofFormat,
    keys::Columns,
    rebuild::{guard, run},
    stock::Verifier,
    values,
};

type Kzg = KZGCommitmentScheme<Bls12>;

/// The first byte of a verifying key as stock writes it.
const KEY_VERSION: u8 = 3;

/// Stock's verifying key, with the points that its verifier reads.
pub(crate) struct Key {
    key: VerifyingKey<Fq, Kzg>,
    params: ParamsVerifierKZG<Bls12>,
    /// The generator and the secret's point of the second group.
    pub(crate) g2: [G2Affine; 2],
}

/// Stock's prover with its key.
pub(crate) struct StockProver {
    key: ProvingKey<Fq, Kzg>,
    params: ParamsKZG<Bls12>,
}

/// Refuses a circuit on whose proofs stock's verifier would panic, so that no contract accepts them either.
fn check_first_query(circuit: &CheckedCircuit) -> Result<(), Error> {
    match circuit.circuit().constraint_system.advice_queries.first() {
        Some(query) if query.rotation != 0 => Err(Error::Halo2 {
            during: "keygen_vk",
            source: "the first query of an advice column must be of the current row".into(),
        }),
        _ => Ok(()),
    }
}

fn made(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bls12>,
) -> Result<VerifyingKey<Fq, Kzg>, Error> {
    check_first_query(circuit)?;
    let rebuilt = Rebuilt {
        circuit,
        advice: None,
    };
    run("keygen_vk", || {
        keygen_vk_with_k(params, &rebuilt, circuit.shape().k)
    })
}

/// The instance columns of each witness, as stock takes them.
fn slices<'a>(instances: impl Iterator<Item = &'a Vec<Vec<Fq>>>) -> Vec<Vec<&'a [Fq]>> {
    instances
        .map(|columns| columns.iter().map(Vec::as_slice).collect())
        .collect()
}

// === impl Key ===

impl Key {
    pub(crate) fn new(circuit: &CheckedCircuit, points: &Points) -> Result<Self, Error> {
        Ok(Self::with(made(circuit, &points.for_stock())?, points))
    }

    fn with(key: VerifyingKey<Fq, Kzg>, points: &Points) -> Self {
        Self {
            key,
            params: points.for_verifying(points.k).for_stock().verifier_params(),
            g2: points.powers.g2,
        }
    }

    /// The key with the bytes of [`Key::commitments`], unless those are malformed.
    pub(crate) fn read(
        circuit: &CheckedCircuit,
        points: &Points,
        commitments: &[u8],
    ) -> Result<Option<Self>, Error> {
        check_first_query(circuit)?;
        let shape = circuit.shape();
        let read: Option<Vec<_>> = commitments.chunks(POINT_BYTES).map(read_point).collect();
        let count = (shape.fixed_columns + shape.permutation_columns) as usize;
        let Some(read) = read.filter(|read| read.len() == count) else {
            return Ok(None);
        };
        let mut bytes = vec![KEY_VERSION, shape.k as u8];
        bytes.extend(shape.fixed_columns.to_le_bytes());
        bytes.extend(read.iter().flat_map(G1Affine::to_raw_bytes));
        let key = run("reading a verifying key", || {
            let mut system = ConstraintSystem::default();
            configure(&mut system, &circuit.circuit().constraint_system);
            VerifyingKey::read_from_cs(&mut &*bytes, SerdeFormat::RawBytesUnchecked, system)
        })?;
        Ok(Some(Self::with(key, points)))
    }

    /// The commitments to the fixed columns, then to the permutation's.
    pub(crate) fn points(&self) -> Vec<G1Affine> {
        let points = self
            .key
            .fixed_commitments()
            .iter()
            .chain(self.key.permutation().commitments());
        points.map(|point| point.to_affine()).collect()
    }

    pub(crate) fn commitments(&self) -> Vec<u8> {
        self.points().iter().flat_map(write_point).collect()
    }

    /// The hash of the whole key, with which every transcript begins.
    pub(crate) fn hash(&self) -> Fq {
        self.key.transcript_repr()
    }
}

impl Verifier for (&CheckedCircuit, &Key) {
    type Equation = DualMSM<Bls12>;

    fn equation(
        self,
        public_inputs: &[&[u8]],
        proof: &[u8],
        _: ProofFormat,
    ) -> Result<Self::Equation, Error> {
        let (circuit, key) = self;
        let instances = public_inputs
            .iter()
            .map(|part| values::instance(circuit.circuit(), part));
        let instances = instances.collect::<Result<Vec<_>, _>>()?;
        let columns = slices(instances.iter());
        let columns = Vec::from_iter(columns.iter().map(Vec::as_slice));
        let read = guard("verify_proof", || {
            let mut transcript = Transcript::init_from_bytes(proof);
            let equation = prepare(&key.key, &columns, &mut transcript).ok()?;
            transcript.assert_empty().ok().map(|()| equation)
        });
        read?.ok_or(Error::Invalid)
    }

    fn all_hold(self, equations: &[&Self::Equation]) -> Result<bool, Error> {
        guard("verify_proof", || {
            let mut sum = DualMSM::init();
            for (index, equation) in equations.iter().enumerate() {
                let mut weighted = (*equation).clone();
                if index > 0 {
                    weighted.scale(Fq::random(OsRng));
                }
                sum.add_msm(weighted);
            }
            sum.check(&self.1.params)
        })
    }
}

// === impl StockProver ===

impl StockProver {
    pub(crate) fn new(circuit: &CheckedCircuit, points: &Points) -> Result<(Self, Key), Error> {
        let params = points.for_stock();
        let verifying = made(circuit, &params)?;
        let rebuilt = Rebuilt {
            circuit,
            advice: None,
        };
        let key = run("keygen_pk", || keygen_pk(verifying.clone(), &rebuilt))?;
        Ok((Self { key, params }, Key::with(verifying, points)))
    }

    pub(crate) fn prove(
        &self,
        circuit: &CheckedCircuit,
        witnesses: &[Columns<Fq>],
    ) -> Result<Vec<u8>, Error> {
        self.prove_into(Transcript::init(), circuit, witnesses)
    }

    pub(super) fn prove_into(
        &self,
        mut transcript: impl transcript::Transcript<Hash = Keccak>,
        circuit: &CheckedCircuit,
        witnesses: &[Columns<Fq>],
    ) -> Result<Vec<u8>, Error> {
        let circuits = Vec::from_iter(witnesses.iter().map(|it| Rebuilt {
            circuit,
            advice: Some(&it.advice),
        }));
        let columns = slices(witnesses.iter().map(|it| &it.instance));
        let columns = Vec::from_iter(columns.iter().map(Vec::as_slice));
        run("create_proof", || {
            create_proof(
                &self.params,
                &self.key,
                &circuits,
                &columns,
                &mut transcript,
                OsRng,
            )
        })?;
        Ok(transcript.finalize())
    }
}
