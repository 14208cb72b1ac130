//! Proves a circuit of halo2-base through snark-verifier-sdk, which verifies each proof that it makes.
//! Stock's proofs cannot be repeated, so this prints their lengths.

use rand::{SeedableRng as _, rngs::StdRng};
use snark_verifier_sdk::{
    CircuitExt as _,
    evm::gen_evm_proof_shplonk,
    gen_pk,
    halo2::gen_snark_shplonk,
    snark_verifier::halo2_base::{
        gates::{
            GateInstructions as _, RangeInstructions as _, circuit::builder::BaseCircuitBuilder,
        },
        halo2_proofs::{halo2curves::bn256::Fr, poly::kzg::commitment::ParamsKZG},
    },
};

const K: usize = 14;

/// Range checks, and products of full size.
fn fill(mut builder: BaseCircuitBuilder<Fr>) -> BaseCircuitBuilder<Fr> {
    let chip = builder.range_chip();
    let cells = builder.main(0);
    let mut state = cells.load_witness(Fr::from(3));
    for index in 0..2500_u64 {
        let word = cells.load_witness(Fr::from(index.wrapping_mul(0x9e37_79b9_7f4a_7c15)));
        chip.range_check(cells, word, 64);
        state = chip.gate().mul_add(cells, state, state, word);
    }
    builder.assigned_instances[0].push(state);
    builder
}

fn main() {
    let params = ParamsKZG::setup(K as u32, StdRng::seed_from_u64(7));
    let mut layout = fill(
        BaseCircuitBuilder::new(false)
            .use_k(K)
            .use_lookup_bits(K - 1)
            .use_instance_columns(1),
    );
    let shape = layout.calculate_params(Some(20));
    let key = measure::call("key", 0, || gen_pk(&params, &layout, None));
    let witness = || {
        fill(BaseCircuitBuilder::prover(
            shape.clone(),
            layout.break_points(),
        ))
    };
    let snark = measure::call("gen_snark_shplonk", 1, || {
        gen_snark_shplonk(&params, &key, witness(), None::<&str>)
    });
    let proof = measure::call("gen_evm_proof_shplonk", 1, || {
        gen_evm_proof_shplonk(&params, &key, witness(), layout.instances())
    });
    println!("{} {}", snark.proof.len(), proof.len());
}
