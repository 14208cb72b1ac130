//! `gpu-peer CIRCUIT PARAMETERS`: makes the key with halo2-axiom-gpu, and then answers each line of its input with a proof.

use std::{
    env,
    fs::File,
    io::{self, BufReader},
    slice,
    time::Instant,
};

use anyhow::bail;
use gpu_circuits::{Answer, Case, Request, instance};
use halo2_axiom_gpu::{
    SerdeFormat,
    cuda::utils::HALO2_GPU_CTX,
    halo2curves::bn256::{Bn256, G1Affine},
    plonk::{Circuit as _, create_proof, create_proof_from_advice, keygen_pk2, synthesize_witness},
    poly::{
        DevicePolyExt as _,
        kzg::{
            commitment::{KZGCommitmentScheme, ParamsKZG},
            multiopen::ProverSHPLONK,
        },
    },
};
use openvm_cuda_common::copy::{MemCopyD2H as _, MemCopyH2D as _};
use rand_core::OsRng;
use snark_verifier::{loader::native::NativeLoader, system::halo2::transcript::evm::EvmTranscript};

#[global_allocator]
static ALLOCATOR: aureole_allocator::Allocator = aureole_allocator::Allocator;

type Scheme = KZGCommitmentScheme<Bn256>;
type Prover<'a> = ProverSHPLONK<'a, Bn256>;
type Transcript = EvmTranscript<G1Affine, NativeLoader, Vec<u8>, Vec<u8>>;

fn main() -> anyhow::Result<()> {
    let [_, name, params] = &Vec::from_iter(env::args())[..] else {
        bail!("use: gpu-peer CIRCUIT PARAMETERS");
    };
    let case: Case = name.parse()?;
    let mut file = BufReader::new(File::open(params)?);
    let params = ParamsKZG::<Bn256>::read_custom(&mut file, SerdeFormat::RawBytesUnchecked)?;
    let shape = case.circuit(None)?;
    let key = keygen_pk2(&params, &shape, false)?;
    let (pinning, public) = ((shape.params(), shape.break_points()), instance(&shape));
    drop(shape);

    let witness = || case.circuit(Some(pinning.clone()));
    let (_, mut advice, _) = synthesize_witness::<Scheme, Prover<'_>, _, _, _, _>(
        &params,
        &key,
        &[witness()?],
        &[&[&public]],
        OsRng,
        &mut Transcript::new(Vec::new()),
    )?;
    let columns = advice.remove(0).advice_values.into_iter();
    let advice = columns.map(|column| column.into_device_buf().to_host_on(&HALO2_GPU_CTX));
    let advice: Vec<_> = advice.collect::<Result<_, _>>()?;

    for line in io::stdin().lines() {
        let mut transcript = Transcript::new(Vec::new());
        let took = match serde_json::from_str(&line?)? {
            // Its call takes advice that is on the card, so its time begins after that upload.
            Request::Proof => {
                let advice = advice.iter().map(|it| it.to_device_on(&HALO2_GPU_CTX));
                let advice = advice.collect::<Result<_, _>>()?;
                HALO2_GPU_CTX.stream.synchronize()?;
                let start = Instant::now();
                create_proof_from_advice::<Scheme, Prover<'_>, _, _, _>(
                    &params,
                    &key,
                    &[&public],
                    advice,
                    OsRng,
                    &mut transcript,
                )?;
                start.elapsed()
            }
            Request::Task => {
                let start = Instant::now();
                let circuit = witness()?;
                create_proof::<Scheme, Prover<'_>, _, _, _, _>(
                    &params,
                    &key,
                    slice::from_ref(&circuit),
                    &[&[&public]],
                    OsRng,
                    &mut transcript,
                )?;
                start.elapsed()
            }
        };
        let answer = Answer {
            seconds: took.as_secs_f64(),
            public_inputs: public.iter().flat_map(|value| value.to_bytes()).collect(),
            proof: transcript.finalize(),
        };
        println!("{}", serde_json::to_string(&answer)?);
    }
    Ok(())
}
