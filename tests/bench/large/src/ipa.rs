//! The row over Pasta, beside stock `halo2_proofs`.

use std::{fs::File, io::BufReader, slice};

use anyhow::Context as _;
use getrandom::{SysRng, rand_core::UnwrapErr};
use halo2_proofs::{
    pasta::EqAffine,
    plonk::{Circuit as _, SingleVerifier, create_proof, keygen_pk, keygen_vk, verify_proof},
    poly::commitment::Params,
    transcript::{Blake2bRead, Blake2bWrite, Challenge255},
};
use large_pasta::Cubes;
use serde_json::json;

use crate::{
    Measured, Run, SECRET,
    meter::{self, Figures, timed},
    node::Node,
};

pub fn cubes(run: &Run) -> anyhow::Result<Measured> {
    let (proof, node) =
        Node::start(run, "pasta", &json!({"k": run.k}))?.measure(&json!({"secret": SECRET}))?;

    // Making the parameters again would take longer than all the rest.
    let file = File::open(
        run.params
            .join(format!("halo2-ipa-vesta-k{}.params", run.k)),
    )?;
    let params = Params::<EqAffine>::read(&mut BufReader::new(file))?;
    meter::reset_peak()?;
    let ((circuit, result), building) = timed(|| Cubes::new(run.k, SECRET));
    let (key, verifying_key) = timed(|| keygen_vk(&params, &circuit.without_witnesses()));
    let (key, mut transcript) = (key?, Blake2bRead::<_, _, Challenge255<_>>::init(&proof[..]));
    verify_proof(
        &params,
        &key,
        SingleVerifier::new(&params),
        &[&[&[result]]],
        &mut transcript,
    )
    .context("stock halo2 refuses the node's proof")?;

    let mut stock = None;
    if !run.verify_only {
        let (key, proving_key) = timed(|| keygen_pk(&params, key, &circuit.without_witnesses()));
        let key = key?;
        let mut transcript = Blake2bWrite::<_, _, Challenge255<_>>::init(Vec::new());
        let (proved, proving) = timed(|| {
            create_proof(
                &params,
                &key,
                slice::from_ref(&circuit),
                &[&[&[result]]],
                UnwrapErr(SysRng),
                &mut transcript,
            )
        });
        proved?;
        stock = Some(Figures {
            keys: verifying_key + proving_key,
            proof: building + proving,
            memory: meter::peak(),
        });
    }
    Ok(Measured {
        cells: 3 << run.k,
        node,
        stock,
    })
}
