//! A user's program. It prints digests of its parameters and keys, the log, and whether each proof verifies.

mod circuit;

use std::{
    hash::{DefaultHasher, Hash, Hasher as _},
    sync::atomic::Ordering::Relaxed,
};

use halo2_axiom::{
    SerdeFormat::RawBytes,
    halo2curves::bn256::{Bn256, Fr, G1Affine},
    // The two functions are named, because `ipa::commitment` has others of the same names.
    plonk::{create_proof, verify_proof, *},
    poly::{
        VerificationStrategy as _,
        commitment::{Params as _, ParamsProver as _},
        ipa::{self, commitment::*, multiopen::*},
        kzg::{self, commitment::*, multiopen::*},
    },
    transcript::*,
};
use rand_core::{OsRng, RngCore};

use self::circuit::{CALLS, Power};

type Kzg = KZGCommitmentScheme<Bn256>;
type Ipa = IPACommitmentScheme<G1Affine>;

struct Printer;

impl log::Log for Printer {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, line: &log::Record<'_>) {
        if line.target() == "aureole" {
            println!("{} {}", line.level(), line.args());
        }
    }

    fn flush(&self) {}
}

/// Gives the same secret in each run.
struct Sevens;

impl RngCore for Sevens {
    fn next_u32(&mut self) -> u32 {
        7
    }

    fn next_u64(&mut self) -> u64 {
        7
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        bytes.fill(7);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        bytes.fill(7);
        Ok(())
    }
}

fn print(name: &str, value: impl Hash) {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    println!("{name} {:x}", hasher.finish());
}

macro_rules! prove {
    ($params:expr, $phases:literal, $exponent:literal, $module:ident, $scheme:ty, $prover:ident, $verifier:ident) => {{
        let (params, circuits) = (&$params, [Power::<$phases, $exponent>]);
        let public: &[&[&[Fr]]] = &[&[&[Fr::from(3_u64.pow($exponent))]]];
        let vk = keygen_vk(params, &circuits[0]).unwrap();
        let key = keygen_pk(params, vk, &circuits[0]).unwrap();
        print("key", key.to_bytes(RawBytes));
        // The proof's `configure` must not have the order of the verifying key's.
        CALLS.fetch_add(1, Relaxed);
        let mut proof = Blake2bWrite::<_, _, Challenge255<_>>::init(Vec::new());
        create_proof::<$scheme, $prover<_>, _, _, _, _>(
            params, &key, &circuits, public, OsRng, &mut proof,
        )
        .unwrap();
        let (proof, strategy) = (
            proof.finalize(),
            $module::strategy::SingleStrategy::new(params),
        );
        let mut read = Blake2bRead::<_, _, Challenge255<_>>::init(&proof[..]);
        let verdict = verify_proof::<$scheme, $verifier<_>, _, _, _>(
            params,
            key.get_vk(),
            strategy,
            public,
            &mut read,
        );
        let verdict = verdict.map_or("is refused", |_| "is valid");
        println!("a proof of {} bytes {verdict}", proof.len());
    }};
}

fn main() {
    log::set_logger(&Printer).unwrap();
    log::set_max_level(log::LevelFilter::Debug);
    let mut params = ParamsKZG::<Bn256>::setup(5, Sevens);
    let mut bytes = Vec::new();
    params.write(&mut bytes).unwrap();
    params.downsize(4);
    params.write(&mut bytes).unwrap();
    print("parameters", bytes);
    let key = keygen_pk2(&params, &Power::<1, 2>, true).unwrap();
    print("key with combined selectors", key.to_bytes(RawBytes));
    println!("{:?}", key.get_vk().transcript_repr());

    prove!(params, 1, 2, kzg, Kzg, ProverSHPLONK, VerifierSHPLONK);
    prove!(params, 2, 2, kzg, Kzg, ProverSHPLONK, VerifierSHPLONK);
    prove!(params, 1, 6, kzg, Kzg, ProverSHPLONK, VerifierSHPLONK);
    prove!(params, 1, 2, kzg, Kzg, ProverGWC, VerifierGWC);
    prove!(
        ParamsIPA::<G1Affine>::new(4),
        1,
        2,
        ipa,
        Ipa,
        ProverIPA,
        VerifierIPA
    );
    std::env::set_var("MAX_DEGREE", "7");
    prove!(params, 1, 6, kzg, Kzg, ProverSHPLONK, VerifierSHPLONK);
}
