//! Becomes a module of the SDK in the native verifier, where `halo2_proofs` is the author's.
#![allow(warnings)]

use std::path::Path;

use halo2_proofs::pasta::{EqAffine, Fp};
use halo2_proofs::plonk::{Circuit, SingleVerifier, keygen_vk, verify_proof};
use halo2_proofs::poly::commitment::Params;
use halo2_proofs::transcript::{Blake2bRead, Challenge255};

use crate::{Keygen, Verifier};

impl<C: Circuit<Fp>> Keygen<Fp> for C {
    fn verifier(&self, k: u32, _: &Path, _: bool) -> Verifier<Fp> {
        let params = Params::<EqAffine>::new(k);
        let key = keygen_vk(&params, self).expect("keygen_vk");
        Box::new(move |instance, proof| {
            let columns = Vec::from_iter(instance.iter().map(Vec::as_slice));
            let mut transcript = Blake2bRead::<_, _, Challenge255<_>>::init(proof);
            verify_proof(
                &params,
                &key,
                SingleVerifier::new(&params),
                &[&columns],
                &mut transcript,
            )
            .map_err(|error| format!("{error:?}"))
        })
    }
}
