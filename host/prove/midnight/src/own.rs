//! Proofs by our prover, written into Midnight's transcript.

use std::io;

use aureole_backend::{Error, JobWitness};
use aureole_ir::CheckedCircuit;
use aureole_kernels::{Affine, Bls12381};
use aureole_openings::Midnight;
use aureole_plonk::{Assignment, ProvingKey, Randomness};
use midnight_curves::{CurveAffine as _, Fp, Fq, G1Affine, G1Projective};
use midnight_proofs::transcript::Transcript as _;

use crate::{Transcript, failed, verifying::VerifyingKey};

struct Writer(Transcript);

/// (0, 0) is the point at infinity.
pub(crate) fn point(Affine { x, y }: Affine<Fp>) -> G1Projective {
    G1Affine::from_xy(x, y)
        .into_option()
        .unwrap_or_default()
        .into()
}

pub(crate) fn prove(
    key: &ProvingKey<Midnight>,
    verifying: &VerifyingKey,
    circuit: &CheckedCircuit,
    witness: JobWitness<'_>,
    randomness: &mut dyn Randomness,
) -> Result<Vec<u8>, Error> {
    let prove = || {
        let assignment = Assignment::new(key.arithmetic(), circuit, witness.get())?;
        drop(witness);
        let mut writer = Writer(Transcript::init());
        verifying.key.vk().hash_into(&mut writer.0)?;
        Midnight::prove(
            key,
            vec![assignment],
            &mut |_| Ok(Vec::new()),
            &mut writer,
            randomness,
        )?;
        Ok(writer.0.finalize())
    };
    prove().map_err(|error| match error {
        aureole_plonk::Error::Refused(refusal) => refusal.into(),
        other => failed("create_proof")(other),
    })
}

impl aureole_plonk::Transcript<Bls12381> for Writer {
    fn common_point(&mut self, at: Affine<Fp>) -> io::Result<()> {
        self.0.common(&point(at))
    }

    fn common_scalar(&mut self, scalar: Fq) -> io::Result<()> {
        self.0.common(&scalar)
    }

    fn write_point(&mut self, at: Affine<Fp>) -> io::Result<()> {
        self.0.write(&point(at))
    }

    fn write_scalar(&mut self, scalar: Fq) -> io::Result<()> {
        self.0.write(&scalar)
    }

    fn challenge(&mut self) -> Fq {
        self.0.squeeze_challenge()
    }
}
