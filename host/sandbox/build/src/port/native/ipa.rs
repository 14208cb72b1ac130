//! As `kzg.rs`, for a wrapped circuit over Pasta.
#![allow(warnings)]

use std::path::Path;

use aureole_sdk::{Fp, Keygen, Verifier};
use halo2_axiom::halo2curves::pasta::{self, EqAffine};
use halo2_axiom::plonk::{Circuit, keygen_vk_custom, verify_proof};
use halo2_axiom::poly::ipa::{
    commitment::ParamsIPA, multiopen::VerifierIPA, strategy::SingleStrategy,
};
use halo2_axiom::poly::{VerificationStrategy as _, commitment::ParamsProver as _};
use halo2_axiom::transcript::{Blake2bRead, Challenge255, TranscriptReadBuffer as _};

use crate::{Axiom, to_axiom};

impl<C: Circuit<pasta::Fp>> Keygen<Fp> for Axiom<C> {
    fn verifier(&self, k: u32, _: &Path, combine_selectors: bool) -> Verifier<Fp> {
        let params = ParamsIPA::<EqAffine>::new(k);
        let key = keygen_vk_custom(&params, &*self.0, combine_selectors).expect("keygen_vk");
        Box::new(move |instance, proof| {
            let converted = |column: &Vec<_>| Vec::from_iter(column.iter().copied().map(to_axiom));
            let instance = Vec::from_iter(instance.iter().map(converted));
            let columns = Vec::from_iter(instance.iter().map(Vec::as_slice));
            let read = &mut Blake2bRead::<_, _, Challenge255<_>>::init(proof);
            let one = SingleStrategy::new(&params);
            verify_proof::<_, VerifierIPA<_>, _, _, _>(&params, &key, one, &[&columns], read)
                .map_err(|error| format!("{error:?}"))
        })
    }
}
