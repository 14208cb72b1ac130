//! The calls of halo2-axiom that make keys and proofs and verify them.
//!
//! No public function here is generic. So halo2-axiom's generic code is compiled once, in this crate and with its
//! optimisation, and not again in each crate that uses keys.

use std::sync::Arc;

use aureole_ir::{CheckedCircuit, Phases};
use halo2_axiom::{
    halo2curves::bn256::{Bn256, Fr, G1Affine},
    plonk::{
        Circuit as _, ConstraintSystem, ProvingKey, VerifyingKey, create_proof,
        create_proof_from_advice, keygen_pk2, keygen_vk_custom, verify_proof,
    },
    poly::{
        VerificationStrategy,
        commitment::Params as _,
        kzg::{
            commitment::{KZGCommitmentScheme, ParamsKZG},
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
    Error, ProofFormat, SecondPhase,
    inputs_first::InputsFirst,
    keys::{Columns, compresses_selectors},
    phases::InPhases,
    rebuild::{Description, Rebuilt, guard, run},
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

pub(crate) fn verifying_key(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bn256>,
) -> Result<VerifyingKey<G1Affine>, Error> {
    let (rebuilt, compress) = rebuilt(circuit, params)?;
    run("keygen_vk", || keygen_vk_custom(params, &rebuilt, compress))
}

pub(crate) fn proving_key(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bn256>,
) -> Result<ProvingKey<G1Affine>, Error> {
    let (rebuilt, compress) = rebuilt(circuit, params)?;
    run("keygen_pk", || keygen_pk2(params, &rebuilt, compress))
}

/// The circuit for halo2-axiom, and whether its selectors are combined.
pub(crate) fn rebuilt(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bn256>,
) -> Result<(Rebuilt<Fr>, bool), Error> {
    let compress_selectors = compresses_selectors(circuit)?;
    let description = checked(circuit, params, Description::new(circuit)?)?;
    Ok((Rebuilt(description), compress_selectors))
}

/// Returns the circuit's description, if halo2-axiom can make its key with these parameters.
pub(crate) fn checked(
    circuit: &CheckedCircuit,
    params: &ParamsKZG<Bn256>,
    description: Description<Fr>,
) -> Result<Arc<Description<Fr>>, Error> {
    if circuit.shape().k != params.k() {
        return Err(Error::ParamsSize {
            circuit: circuit.shape().k,
            params: params.k(),
        });
    }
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

impl<'p> Verifier<'p> {
    /// Returns whether all proofs are valid; their lengths were checked. The equations of their commitments are added
    /// with random weights. Each proof comes with the public inputs of each of its witnesses.
    pub(crate) fn verify(
        self,
        proofs: &[(Vec<&[u8]>, &[u8])],
        format: ProofFormat,
    ) -> Result<(), Error> {
        if proofs.is_empty() {
            return Ok(());
        }
        let mut sum = AccumulatorStrategy::new(self.params);
        for (public_inputs, proof) in proofs {
            let instance = public_inputs
                .iter()
                .map(|part| values::instance(self.circuit.circuit(), part));
            let instance = instance.collect::<Result<Vec<_>, _>>()?;
            sum = match format {
                ProofFormat::Halo2 => self.read(
                    &instance,
                    Blake2bRead::<_, _, Challenge255<_>>::init(*proof),
                    sum,
                ),
                ProofFormat::Evm => self.read(
                    &instance,
                    EvmTranscript::<_, NativeLoader, _, _>::init(*proof),
                    sum,
                ),
                ProofFormat::Poseidon => self.read(&instance, poseidon(*proof), sum),
            }?;
        }
        let holds = guard("verify_proof", || {
            VerificationStrategy::<KZGCommitmentScheme<Bn256>, VerifierSHPLONK<'_, Bn256>>::finalize(
                sum,
            )
        })?;
        holds.then_some(()).ok_or(Error::Invalid)
    }

    /// Reads a proof, and adds the equation that its commitments must satisfy.
    fn read<T, E>(
        self,
        instances: &[Vec<Vec<Fr>>],
        mut transcript: T,
        sum: AccumulatorStrategy<'p, Bn256>,
    ) -> Result<AccumulatorStrategy<'p, Bn256>, Error>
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
                sum,
                &instances,
                &mut transcript,
            )
        })?;
        read.map_err(|_| Error::Invalid)
    }
}
