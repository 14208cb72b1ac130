//! Upstream's verifiers in a bare process. Only the verifying keys come from our crates.

use std::path::Path;
use std::process::{self, Command};
use std::time::Duration;

use anyhow::{Context as _, ensure};
use aureole_ir::{CheckedCircuit, Circuit, FieldElement};
use aureole_proof_file::ProofFile;
use aureole_tests::processor_time;
use serde_json::json;

/// The first argument of that process.
pub(crate) const NAME: &str = "verify-upstream";

/// The least processor time of a measurement. Linux counts it in hundredths of a second.
const MEASURED: Duration = Duration::from_secs(1);

/// A proof, after its only public input.
type Claim = ([u8; 32], Vec<u8>);

/// Returns the processor's milliseconds for a proof in a batch, and for one alone. `files` has a list of proof files.
pub(super) fn measure(files: &Path) -> anyhow::Result<[f64; 2]> {
    let mut bare = Command::new(std::env::current_exe()?);
    let output = bare
        .arg(NAME)
        .arg(files)
        .env("MAX_DEGREE", "129")
        // Splitting a sum among threads adds work, so one thread takes the least processor time.
        .env("RAYON_NUM_THREADS", "1")
        .output()?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(serde_json::from_slice(&output.stdout)?)
}

pub(crate) fn run(mut arguments: impl Iterator<Item = String>) -> anyhow::Result<()> {
    let files = std::fs::read(arguments.next().context("name the list of proof files")?)?;
    let files: Vec<ProofFile> = serde_json::from_slice(&files)?;
    let circuit = Circuit::decode(&files[0].circuit.bytes()?)?;
    let circuit = circuit.check(&aureole_prover::circuit_limits(aureole_prover::K_MAX))?;
    let claims = files.iter().map(|file| {
        let input = FieldElement::from_hex(&file.public_inputs[0].values[0])?;
        Some((input.0, file.proof.0.clone()))
    });
    let claims: Vec<Claim> = claims
        .collect::<Option<_>>()
        .context("a malformed public input")?;
    let times = match &files[0].verifying_key {
        Some(key) => bn254(&circuit, &key.0, &claims)?,
        None => pasta(&circuit, &claims)?,
    };
    println!("{}", json!(times));
    Ok(())
}

/// Times `all_valid` with the best of three sizes of a batch, and with one proof at a time.
fn timed(claims: &[Claim], all_valid: impl Fn(&[Claim]) -> bool) -> anyhow::Result<[f64; 2]> {
    let time = |size: usize| {
        let (begun, mut proofs) = (processor_time(process::id())?, 0);
        loop {
            ensure!(
                claims.chunks(size).all(&all_valid),
                "upstream refuses a proof"
            );
            proofs += claims.len();
            let took = processor_time(process::id())? - begun;
            if took >= MEASURED {
                return anyhow::Ok(took.as_secs_f64() * 1000.0 / proofs as f64);
            }
        }
    };
    // `AccumulatorStrategy` scales all earlier terms for each proof, so a smaller batch can be cheaper.
    let batch = time(16)?.min(time(32)?).min(time(claims.len())?);
    Ok([batch, time(1)?])
}

fn pasta(circuit: &CheckedCircuit, claims: &[Claim]) -> anyhow::Result<[f64; 2]> {
    use ff::PrimeField as _;
    use halo2_proofs::plonk::{BatchVerifier, SingleVerifier, verify_proof};
    use halo2_proofs::transcript::{Blake2bRead, Challenge255};
    use pasta_curves::Fp;

    let keys =
        aureole_prover::VerifyingKeys::new(circuit, aureole_tests::params(circuit.shape().k)?)?;
    let (params, key) = (keys.params(), keys.halo2());
    let element = |bytes: &[u8; 32]| Fp::from_repr(*bytes).unwrap_or(Fp::from(0));
    timed(claims, |claims| {
        if let [(input, proof)] = claims {
            let mut transcript = Blake2bRead::<_, _, Challenge255<_>>::init(proof.as_slice());
            let alone = SingleVerifier::new(params);
            return verify_proof(params, key, alone, &[&[&[element(input)]]], &mut transcript)
                .is_ok();
        }
        let mut batch = BatchVerifier::new();
        for (input, proof) in claims {
            batch.add_proof(vec![vec![vec![element(input)]]], proof.clone());
        }
        batch.finalize(params, key)
    })
}

fn bn254(circuit: &CheckedCircuit, key: &[u8], claims: &[Claim]) -> anyhow::Result<[f64; 2]> {
    use halo2_axiom::halo2curves::bn256::{Bn256, Fr};
    use halo2_axiom::plonk::verify_proof;
    use halo2_axiom::poly::VerificationStrategy;
    use halo2_axiom::poly::kzg::{
        commitment::KZGCommitmentScheme, multiopen::VerifierSHPLONK, strategy::AccumulatorStrategy,
    };
    use halo2_axiom::transcript::TranscriptReadBuffer as _;
    use snark_verifier::{
        loader::native::NativeLoader, system::halo2::transcript::evm::EvmTranscript,
    };
    type Scheme = KZGCommitmentScheme<Bn256>;

    let keys = aureole_kzg::VerifyingKeys::from_stored(circuit, key)?;
    let (params, key) = (keys.params().halo2(), keys.halo2());
    timed(claims, |claims| {
        let sum =
            claims
                .iter()
                .try_fold(AccumulatorStrategy::new(params), |sum, (input, proof)| {
                    let input = Fr::from_bytes(input).unwrap_or(Fr::from(0));
                    let mut transcript =
                        EvmTranscript::<_, NativeLoader, _, _>::init(proof.as_slice());
                    verify_proof::<Scheme, VerifierSHPLONK<_>, _, _, _>(
                        params,
                        key,
                        sum,
                        &[&[&[input]]],
                        &mut transcript,
                    )
                });
        sum.is_ok_and(VerificationStrategy::<Scheme, VerifierSHPLONK<'_, Bn256>>::finalize)
    })
}
