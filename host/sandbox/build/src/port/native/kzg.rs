//! Becomes a module of `aureole-axiom` in the native verifier. The author's halo2 gets the circuit without its wrapper.
#![allow(warnings)]

use std::{fs::File, io::BufReader, path::Path};

use aureole_sdk::{Keygen, Verifier, bn254};
use halo2_axiom::halo2curves::bn256::{Bn256, Fr};
use halo2_axiom::plonk::{Circuit, keygen_vk_custom, verify_proof};
use halo2_axiom::poly::commitment::Params as _;
use halo2_axiom::poly::kzg::{
    commitment::ParamsKZG, multiopen::VerifierSHPLONK, strategy::SingleStrategy,
};
use halo2_axiom::transcript::{Blake2bRead, Challenge255, TranscriptReadBuffer as _};

use crate::{Axiom, to_axiom};

impl<C: Circuit<Fr>> Keygen<bn254::Fr> for Axiom<C> {
    fn verifier(&self, _: u32, setup: &Path, combine_selectors: bool) -> Verifier<bn254::Fr> {
        let mut setup = BufReader::new(File::open(setup).unwrap());
        let params = ParamsKZG::<Bn256>::read(&mut setup).expect("the public parameters");
        let key = keygen_vk_custom(&params, &*self.0, combine_selectors).expect("keygen_vk");
        Box::new(move |instance, proof| {
            let converted = |column: &Vec<_>| Vec::from_iter(column.iter().copied().map(to_axiom));
            let instance = Vec::from_iter(instance.iter().map(converted));
            let columns = Vec::from_iter(instance.iter().map(Vec::as_slice));
            let read = &mut Blake2bRead::<_, _, Challenge255<_>>::init(proof);
            let one = SingleStrategy::new(&params);
            verify_proof::<_, VerifierSHPLONK<_>, _, _, _>(&params, &key, one, &[&columns], read)
                .map_err(|error| format!("{error:?}"))
        })
    }
}
