//! The calls of halo2-axiom that make keys and proofs and verify them.
//!
//! No public function here is generic. So halo2-axiom's generic code is compiled once, in this crate and with its
//! optimisation, and not again in each crate that uses keys.

use std::sync::Arc;

use aureole_ir::{CheckedCircuit, Phases};
use halo2_axiom::{
    halo2curves::{
        bn256::{Bn256, Fr, G1Affine},
        serde::SerdeObject as _,
    },
    plonk::{
        Circuit as _, ConstraintSystem, ProvingKey, VerifyingKey, create_proof,
        create_proof_from_advice, keygen_pk2, keygen_vk_custom, verify_proof,
    },
    poly::{
        VerificationStrategy,
        kzg::{
            commitment::{KZGCommitmentScheme, ParamsKZG},
            msm::DualMSM,
            multiopen::{ProverSHPLONK, VerifierSHPLONK},
            strategy::AccumulatorStrategy,
        },
    },
    transcript::{
        Blake2bRead, Challenge255, EncodedChallenge, TranscriptRead, TranscriptReadBuffer,
    },
};
use rand_core::OsRng;
use snark_verifier::{loader::native::NativeLoader, system::halo2::transcript::evm::EvmTranscript};

use crate::{
    Curve, Error, ProofFormat, SecondPhase,
    inputs_first::InputsFirst,
    keys::{Columns, compresses_selectors},
    outline,
    phases::InPhases,
    rebuild::{Description, Rebuilt, guard, run},
    stock,
    transcript::{Writer, poseidon, written},
    values,
};

/// What a proof is made with.
#[derive(Clone, Copy)]
pub(crate) struct Prover<'a> {
    pub(crate) circuit: &'a CheckedCircuit,
    pub(crate) params: &'a ParamsKZG<Bn256>,
    pub(crate) key: &'a ProvingKey<G1Affine>,
}

/// What a proof is verified with.
#[derive(Clone, Copy)]
pub(crate) struct Verifier<'a> {
    pub(crate) circuit: &'a CheckedCircuit,
    pub(crate) params: &'a ParamsKZG<Bn256>,
    pub(crate) key: &'a VerifyingKey<G1Affine>,
}

/// The pairing equation that a proof's commitments must satisfy.
pub(crate) struct Equation<'a>(AccumulatorStrategy<'a, Bn256>);

pub(crate) fn verifying_key(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bn256>,
) -> Result<VerifyingKey<G1Affine>, Error> {
    let (rebuilt, compress) = rebuilt(circuit)?;
    run("keygen_vk", || keygen_vk_custom(params, &rebuilt, compress))
}

pub(crate) fn proving_key(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bn256>,
) -> Result<ProvingKey<G1Affine>, Error> {
    let (rebuilt, compress) = rebuilt(circuit)?;
    run("keygen_pk", || keygen_pk2(params, &rebuilt, compress))
}

/// The key with these commitments, unless they are malformed.
pub(crate) fn read_key(
    circuit: &CheckedCircuit,
    commitments: &[u8],
) -> Result<Option<VerifyingKey<G1Affine>>, Error> {
    let points = commitments.chunks(Curve::Bn254.facts().point_bytes);
    let Some(points) = points.map(G1Affine::from_raw_bytes).collect() else {
        return Ok(None);
    };
    let description = checked(circuit, Description::without_layout(circuit)?)?;
    guard("reading a verifying key", || {
        let mut system = ConstraintSystem::default();
        Rebuilt::<Fr>::configure_with_params(&mut system, description);
        outline::verifying_key(circuit, system, compresses_selectors(circuit), points)
    })
}

/// The circuit for halo2-axiom, and whether its selectors are combined.
pub(crate) fn rebuilt(circuit: &CheckedCircuit) -> Result<(Rebuilt<Fr>, bool), Error> {
    let description = checked(circuit, Description::new(circuit)?)?;
    Ok((Rebuilt(description), compresses_selectors(circuit)))
}

/// Returns the circuit's description, if halo2-axiom can make its key.
pub(crate) fn checked(
    circuit: &CheckedCircuit,
    description: Description<Fr>,
) -> Result<Arc<Description<Fr>>, Error> {
    let description = Arc::new(description);
    // halo2-axiom caps the degree by an environment variable, 5 without one, and says nothing.
    let most = guard("configure", || {
        let mut system = ConstraintSystem::default();
        Rebuilt::<Fr>::configure_with_params(&mut system, Arc::clone(&description));
        system.degree()
    })?;
    let most = u32::try_from(most).unwrap_or(u32::MAX);
    let needed = circuit.shape().degree;
    if most < needed {
        return Err(Error::MaxDegree {
            circuit: needed,
            most,
        });
    }
    Ok(description)
}

/// The instance columns of each witness, as halo2-axiom takes them.
fn slices(instances: &[Vec<Vec<Fr>>]) -> Vec<Vec<&[Fr]>> {
    let each = instances.iter();
    each.map(|columns| columns.iter().map(Vec::as_slice).collect())
        .collect()
}

// === impl Prover ===

impl Prover<'_> {
    pub(crate) fn prove(
        self,
        witnesses: Vec<Columns>,
        second: SecondPhase<'_>,
        format: ProofFormat,
    ) -> Result<Vec<u8>, Error> {
        written(format, |transcript| {
            self.prove_in(witnesses, second, transcript)
        })
    }

    fn prove_in(
        self,
        witnesses: Vec<Columns>,
        second: SecondPhase<'_>,
        transcript: Writer<'_>,
    ) -> Result<(), Error> {
        let (mut advice, instances): (Vec<_>, Vec<_>) = witnesses
            .into_iter()
            .map(|it| (it.advice, it.instance))
            .unzip();
        let columns = slices(&instances);
        let columns: Vec<&[&[Fr]]> = columns.iter().map(Vec::as_slice).collect();
        let (params, key) = (self.params, self.key);
        let mut ordered = InputsFirst {
            transcript,
            inputs: Some(instances.concat().concat()),
        };
        if let ([advice], Phases::ONE) = (advice.as_mut_slice(), self.circuit.circuit().phases()) {
            // This call needs less memory, but takes one witness of one phase.
            let advice = std::mem::take(advice);
            run("create_proof", || {
                create_proof_from_advice::<
                    KZGCommitmentScheme<Bn256>,
                    ProverSHPLONK<'_, Bn256>,
                    _,
                    _,
                    _,
                >(params, key, columns[0], advice, OsRng, &mut ordered)
            })?;
        } else {
            let mut second = Some(second);
            let circuit = |advice| InPhases::new(self.circuit, advice, second.take());
            let circuits: Vec<_> = advice.into_iter().map(circuit).collect::<Result<_, _>>()?;
            let proved = run("create_proof", || {
                create_proof::<KZGCommitmentScheme<Bn256>, ProverSHPLONK<'_, Bn256>, _, _, _, _>(
                    params,
                    key,
                    &Vec::from_iter(&circuits),
                    &columns,
                    OsRng,
                    &mut ordered,
                )
            });
            proved.map_err(|error| circuits.iter().find_map(InPhases::stopped).unwrap_or(error))?;
        }
        Ok(())
    }
}

// === impl Verifier ===

impl<'p> stock::Verifier for Verifier<'p> {
    type Equation = Equation<'p>;

    fn equation(
        self,
        public_inputs: &[&[u8]],
        proof: &[u8],
        format: ProofFormat,
    ) -> Result<Equation<'p>, Error> {
        let instance = public_inputs
            .iter()
            .map(|part| values::instance(self.circuit.circuit(), part));
        let instance = instance.collect::<Result<Vec<_>, _>>()?;
        match format {
            ProofFormat::Halo2 => {
                self.read(&instance, Blake2bRead::<_, _, Challenge255<_>>::init(proof))
            }
            ProofFormat::Evm => self.read(
                &instance,
                EvmTranscript::<_, NativeLoader, _, _>::init(proof),
            ),
            ProofFormat::Poseidon => self.read(&instance, poseidon(proof)),
        }
    }

    fn all_hold(self, equations: &[&Equation<'p>]) -> Result<bool, Error> {
        type Scheme = KZGCommitmentScheme<Bn256>;
        type Opening<'a> = VerifierSHPLONK<'a, Bn256>;
        guard("verify_proof", || {
            if let [one] = equations {
                return VerificationStrategy::<Scheme, Opening<'_>>::finalize(one.0.clone());
            }
            let (mut sum, mut added) = (DualMSM::new(self.params), 0);
            for equation in equations {
                // A strategy shows its terms only here, after it has multiplied them by a new random weight.
                let _ = VerificationStrategy::<Scheme, Opening<'_>>::process(
                    equation.0.clone(),
                    |weighted| {
                        sum.add_msm(weighted);
                        added += 1;
                        Err(halo2_axiom::plonk::Error::Opening)
                    },
                );
            }
            added == equations.len() && sum.check()
        })
    }
}

impl<'p> Verifier<'p> {
    fn read<T, E>(
        self,
        instances: &[Vec<Vec<Fr>>],
        mut transcript: T,
    ) -> Result<Equation<'p>, Error>
    where
        T: TranscriptRead<G1Affine, E>,
        E: EncodedChallenge<G1Affine>,
    {
        let columns = slices(instances);
        let instances: Vec<&[&[Fr]]> = columns.iter().map(Vec::as_slice).collect();
        let read = guard("verify_proof", || {
            verify_proof::<KZGCommitmentScheme<Bn256>, VerifierSHPLONK<_>, _, _, _>(
                self.params,
                self.key,
                AccumulatorStrategy::new(self.params),
                &instances,
                &mut transcript,
            )
        })?;
        read.map(Equation).map_err(|_| Error::Invalid)
    }
}
