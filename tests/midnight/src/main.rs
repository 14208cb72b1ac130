//! `aureole-midnight-peer VERB FOLDER REQUEST`: does with Midnight's crates what their server and chain do.
//!
//! FOLDER has the built-in circuits and `bls_midnight_2p14`. REQUEST is a body of `/prove` for one of them. Those in
//! `requests/` hold valid preimages of made-up coins.
//!
//! - `judge` verifies the answer on standard input, and `judge-forgeable` does so with the forgeable parameters.
//! - `check` writes the answer of `/check`.
//! - `k` writes the answer of `/k`.
//! - `keys` writes the parameters and keys that `prove` needs. Above k = 14 they are forgeable.
//! - `prove` reads lines `WORKERS PROOFS`, and writes a line when each worker has made so many proofs.

use std::io::{self, Read as _, Write as _};
use std::path::PathBuf;
use std::{fs, thread};

use anyhow::{Context as _, Result, bail, ensure};
use futures::executor::block_on;
use midnight_curves::Bls12;
use midnight_proofs::{poly::kzg::params::ParamsKZG, utils::SerdeFormat};
use midnight_serialize::{Deserializable, tagged_deserialize, tagged_serialize};
use midnight_transient_crypto::curve::Fr;
use midnight_transient_crypto::proofs::{
    KeyLocation, PARAMS_VERIFIER, ParamsProver, ParamsProverProvider, ParamsVerifier, Proof,
    ProofPreimage, ProvingKeyMaterial, Resolver, VerifierKey, Zkir as _,
};
use midnight_zkir::{Instruction, IrSource};
use rand::{SeedableRng as _, rngs::OsRng};
use rand_chacha::ChaCha20Rng;

const REQUEST: &[u8] =
    b"midnight:(proof-preimage-versioned,option(proving-data),option(fr-bls)):\x01";
const ANSWER: &[u8] = b"midnight:proof-versioned:\x01";

/// The largest k of the parameters that their crates ship.
const SHIPPED_K: u8 = 14;

/// One circuit's files. As in their server, each request reads them, and their crate caches the parsed key.
struct Files {
    folder: PathBuf,
    name: String,
}

fn main() -> Result<()> {
    let [_, verb, folder, request] = &std::env::args().collect::<Vec<_>>()[..] else {
        bail!("give a verb, a folder and a request");
    };
    let (mut preimage, _, binding): (ProofPreimage, Option<ProvingKeyMaterial>, Option<Fr>) =
        decode(REQUEST, &fs::read(request)?)?;
    preimage.binding_input = binding.unwrap_or(preimage.binding_input);
    let files = Files {
        folder: folder.into(),
        name: preimage
            .key_location
            .0
            .replace("midnight/", "")
            .replace('/', "-"),
    };
    let ir: IrSource = tagged_deserialize(&fs::read(files.path("bzkir"))?[..])?;
    match verb.as_str() {
        "judge" => judge(&files, &ir, &preimage, &PARAMS_VERIFIER),
        "judge-forgeable" => {
            let params = ParamsVerifier::read(&encode(&forge(1))?[..])?;
            judge(&files, &ir, &preimage, &params)
        }
        "check" => {
            let skips = ir.check(&preimage)?.into_iter();
            let skips: Vec<_> = skips.map(|skip| Some(skip? as u64)).collect();
            Ok(tagged_serialize(&skips, &mut io::stdout())?)
        }
        "k" => Ok(write!(io::stdout(), "{}", ir.k())?),
        "keys" => keys(&files, &ir),
        "prove" => prove(&files, &preimage),
        _ => bail!("there is no verb {verb}"),
    }
}

fn decode<T: Deserializable>(tag: &[u8], bytes: &[u8]) -> Result<T> {
    let mut rest = bytes.strip_prefix(tag).context("wrong tag")?;
    let value = T::deserialize(&mut rest, 0)?;
    ensure!(rest.is_empty(), "bytes follow the value");
    Ok(value)
}

/// The statement is the binding input, a contract's communications commitment, and the public transcript with zeros
/// for the branches that were not taken.
fn judge(
    files: &Files,
    ir: &IrSource,
    preimage: &ProofPreimage,
    params: &ParamsVerifier,
) -> Result<()> {
    let mut answer = Vec::new();
    io::stdin().read_to_end(&mut answer)?;
    let proof: Proof = decode(ANSWER, &answer)?;
    let counts = ir.instructions.iter().filter_map(|it| match it {
        Instruction::PiSkip { count, .. } => Some(*count as usize),
        _ => None,
    });
    let mut transcript = preimage.public_transcript_inputs.iter().copied();
    let mut statement = vec![preimage.binding_input];
    if ir.do_communications_commitment {
        statement.extend(preimage.communications_commitment.map(|(it, _)| it));
    }
    for (count, skip) in counts.zip(ir.check(preimage)?) {
        match skip {
            Some(_) => statement.extend(vec![Fr::from(0); count]),
            None => statement.extend(transcript.by_ref().take(count)),
        }
    }
    let key: VerifierKey = tagged_deserialize(&fs::read(files.path("verifier"))?[..])?;
    key.verify(params, &proof, statement.into_iter())
}

/// The same parameters as those of `--unsafe-setup`.
fn forge(k: u8) -> ParamsKZG<Bls12> {
    ParamsKZG::unsafe_setup(k.into(), ChaCha20Rng::seed_from_u64(0))
}

fn encode(params: &ParamsKZG<Bls12>) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    params.write_custom(&mut bytes, SerdeFormat::RawBytesUnchecked)?;
    Ok(bytes)
}

fn keys(files: &Files, ir: &IrSource) -> Result<()> {
    let k = ir.k();
    if !files.params(k).exists() {
        let params = if k < SHIPPED_K {
            let mut params = (*block_on(files.get_params(SHIPPED_K))?.0).clone();
            params.downsize(k.into());
            params
        } else {
            forge(k)
        };
        fs::write(files.params(k), encode(&params)?)?;
    }
    let (proving, verifying) = block_on(ir.keygen(files))?;
    tagged_serialize(&verifying, &mut fs::File::create(files.path("verifier"))?)?;
    let mut bytes = Vec::new();
    tagged_serialize(&proving, &mut bytes)?;
    Ok(fs::write(files.path("prover"), bytes)?)
}

fn prove(files: &Files, preimage: &ProofPreimage) -> Result<()> {
    for line in io::stdin().lines() {
        let line = line?;
        let (workers, proofs) = line.split_once(' ').context("give two numbers")?;
        let (workers, proofs): (u32, u32) = (workers.parse()?, proofs.parse()?);
        let one = |_| block_on(preimage.prove::<IrSource>(OsRng, files, files)).map(drop);
        thread::scope(|scope| {
            for _ in 0..workers {
                scope.spawn(|| (0..proofs).try_for_each(one).expect("their prover failed"));
            }
        });
        println!("done");
    }
    Ok(())
}

impl Files {
    fn path(&self, kind: &str) -> PathBuf {
        self.folder.join(&self.name).with_extension(kind)
    }

    fn params(&self, k: u8) -> PathBuf {
        self.folder.join(format!("bls_midnight_2p{k}"))
    }
}

impl ParamsProverProvider for Files {
    async fn get_params(&self, k: u8) -> io::Result<ParamsProver> {
        ParamsProver::read(&fs::read(self.params(k))?[..])
    }
}

impl Resolver for Files {
    async fn resolve_key(&self, _: KeyLocation) -> io::Result<Option<ProvingKeyMaterial>> {
        Ok(Some(ProvingKeyMaterial {
            prover_key: fs::read(self.path("prover"))?,
            verifier_key: fs::read(self.path("verifier"))?,
            ir_source: fs::read(self.path("bzkir"))?,
        }))
    }
}
