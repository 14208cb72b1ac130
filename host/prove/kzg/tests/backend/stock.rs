//! Stock halo2-axiom, which judges our keys and proofs.

use halo2_axiom::{
    halo2curves::bn256::{Bn256, Fr, G1Affine},
    plonk::{
        Circuit, Error, ProvingKey, VerifyingKey, create_proof, keygen_pk, keygen_vk_custom,
        verify_proof,
    },
    poly::kzg::{
        commitment::{KZGCommitmentScheme, ParamsKZG},
        multiopen::{ProverSHPLONK, VerifierSHPLONK},
        strategy::SingleStrategy,
    },
    transcript::{
        Blake2bRead, Blake2bWrite, Challenge255, TranscriptReadBuffer as _,
        TranscriptWriterBuffer as _,
    },
};
use rand_core::OsRng;

/// The keys that halo2-axiom makes of an author's circuit.
pub(crate) struct Stock<'a> {
    params: &'a ParamsKZG<Bn256>,
    key: ProvingKey<G1Affine>,
}

// === impl Stock ===

impl<'a> Stock<'a> {
    pub(crate) fn new<C: Circuit<Fr>>(
        params: &'a ParamsKZG<Bn256>,
        circuit: &C,
        compress_selectors: bool,
    ) -> Self {
        let key = keygen_vk_custom(params, circuit, compress_selectors).unwrap();
        let key = keygen_pk(params, key, circuit).unwrap();
        Self { params, key }
    }

    pub(crate) fn key(&self) -> &VerifyingKey<G1Affine> {
        self.key.get_vk()
    }

    pub(crate) fn prove<C: Circuit<Fr>>(
        &self,
        circuit: C,
        instance: &[Vec<Fr>],
    ) -> Result<Vec<u8>, Error> {
        let columns: Vec<&[Fr]> = instance.iter().map(Vec::as_slice).collect();
        let mut transcript = Blake2bWrite::<_, G1Affine, Challenge255<_>>::init(Vec::new());
        create_proof::<KZGCommitmentScheme<Bn256>, ProverSHPLONK<_>, _, _, _, _>(
            self.params,
            &self.key,
            &[circuit],
            &[&columns],
            OsRng,
            &mut transcript,
        )?;
        Ok(transcript.finalize())
    }

    /// Whether it accepts the proof that our library makes with its key.
    pub(crate) fn verifies_the_library(
        &self,
        circuit: impl Circuit<Fr>,
        instance: &[Vec<Fr>],
    ) -> bool {
        use aureole_halo2_axiom::{Prover, plonk::create_proof, prover};

        // The library may leave a circuit of nothing but copies to stock.
        let system = self.key.get_vk().cs();
        if !system.gates().is_empty() || !system.lookups().is_empty() {
            assert_eq!(
                prover::<_, ProverSHPLONK<Bn256>>(&self.key),
                Prover::Aureole
            );
        }
        let (columns, mut proof) = (
            Vec::from_iter(instance.iter().map(Vec::as_slice)),
            Blake2bWrite::init(Vec::new()),
        );
        create_proof::<_, ProverSHPLONK<Bn256>, _, _, _, _>(
            self.params,
            &self.key,
            &[circuit],
            &[&columns],
            OsRng,
            &mut proof,
        )
        .unwrap();
        self.verifies(instance, &proof.finalize())
    }

    pub(crate) fn verifies(&self, instance: &[Vec<Fr>], proof: &[u8]) -> bool {
        let columns: Vec<&[Fr]> = instance.iter().map(Vec::as_slice).collect();
        let mut transcript = Blake2bRead::<_, G1Affine, Challenge255<_>>::init(proof);
        verify_proof::<KZGCommitmentScheme<Bn256>, VerifierSHPLONK<_>, _, _, _>(
            self.params,
            self.key(),
            SingleStrategy::new(self.params),
            &[&columns],
            &mut transcript,
        )
        .is_ok()
    }
}
