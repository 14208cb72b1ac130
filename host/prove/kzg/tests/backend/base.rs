//! Circuits of halo2-base and halo2-ecc, as people build them: recorded as plugins, they have the keys of stock halo2-axiom, and
//! proofs verify both ways.

use std::sync::Arc;

use aureole_axiom::{Axiom, from_axiom};
use aureole_base::Work as Fixture;
use aureole_check::check;
use aureole_ir::{Limits, PublicInput};
use aureole_kzg::{Params, ProofFormat, ProvingKeys};
use aureole_sdk::record;
use halo2_axiom::halo2curves::bn256::{Fr, G1Affine};
use halo2_base::{
    AssignedValue, Context,
    gates::{
        GateInstructions as _, RangeChip, RangeInstructions as _,
        circuit::{CircuitBuilderStage, builder::BaseCircuitBuilder},
    },
    poseidon::hasher::{PoseidonHasher, spec::OptimizedPoseidonSpec},
};
use halo2_ecc::{bn254::FpChip, ecc::EccChip};

use crate::stock::Stock;

/// Rows are 2^k, and its lookup table has a quarter of them.
const K: u32 = 10;
const LOOKUP_BITS: usize = 8;

/// Computes what the circuit makes public.
type Work = fn(&mut Context<Fr>, &RangeChip<Fr>) -> AssignedValue<Fr>;

fn built(work: Work) -> BaseCircuitBuilder<Fr> {
    let mut builder = BaseCircuitBuilder::from_stage(CircuitBuilderStage::Mock)
        .use_k(K as usize)
        .use_lookup_bits(LOOKUP_BITS)
        .use_instance_columns(1);
    let chip = builder.range_chip();
    let public = work(builder.main(0), &chip);
    builder.assigned_instances[0] = vec![public];
    builder.calculate_params(Some(9));
    builder
}

fn compare(work: Work) {
    compare_built(K, || built(work));
}

fn compare_built(k: u32, built: impl Fn() -> BaseCircuitBuilder<Fr>) {
    let public = built().assigned_instances.remove(0);
    let instance = vec![public.iter().map(|cell| *cell.value()).collect::<Vec<_>>()];
    let inputs = vec![PublicInput::new("result", 0, public.len() as u32)];
    let circuit =
        record::circuit_over(&Axiom::new(built()), aureole_sdk::K::Fixed(k), inputs).unwrap();
    let values = vec![instance[0].iter().copied().map(from_axiom).collect()];
    let witness = record::witness_over(&Axiom::new(built()), &circuit, &values).unwrap();
    let circuit = Arc::new(circuit.check(&Limits::default()).unwrap());
    check(&circuit, &witness).unwrap();

    let params = Arc::new(Params::make_forgeable(k).unwrap());
    crate::gpu::compare(&circuit, &params, &witness);
    let stock = Stock::new(params.halo2(), &built(), true);
    let keys = ProvingKeys::new(circuit, Arc::clone(&params)).unwrap();
    let verifying = keys.verifying();
    assert_eq!(
        format!("{:?}", verifying.halo2().pinned()),
        format!("{:?}", stock.key().pinned())
    );
    let ours = keys.prove(&witness, ProofFormat::Halo2).unwrap();
    assert!(stock.verifies(&instance, &ours));
    assert!(stock.verifies_the_library(built(), &instance));
    let theirs = stock.prove(built(), &instance).unwrap();
    let verified = verifying.verify(&witness.public_inputs, &theirs, ProofFormat::Halo2);
    verified.unwrap();
}

#[test]
fn a_range_check() {
    compare(|ctx, chip| {
        let value = ctx.load_witness(Fr::from(0x1234_5678_9abc));
        chip.range_check(ctx, value, 48);
        value
    });
}

#[test]
fn a_comparison() {
    compare(|ctx, chip| {
        let [less, more] = [7, 5_000_000].map(|value| ctx.load_witness(Fr::from(value)));
        chip.is_less_than(ctx, less, more, 32)
    });
}

#[test]
fn a_division() {
    compare(|ctx, chip| {
        let value = ctx.load_witness(Fr::from(1_000_003));
        chip.div_mod(ctx, value, 97_u64, 32).1
    });
}

#[test]
fn an_inner_product() {
    compare(|ctx, chip| {
        let left: Vec<_> = (1..9)
            .map(|value| ctx.load_witness(Fr::from(value)))
            .collect();
        let right = (1..9).map(|value| halo2_base::QuantumCell::Witness(Fr::from(value * value)));
        chip.gate().inner_product(ctx, left, right)
    });
}

#[test]
fn the_bits_of_a_number() {
    compare(|ctx, chip| {
        let value = ctx.load_witness(Fr::from(0b1011_0110));
        let bits = chip.gate().num_to_bits(ctx, value, 8);
        chip.gate().sum(ctx, bits)
    });
}

#[test]
fn a_poseidon_hash() {
    compare(|ctx, chip| {
        let spec = OptimizedPoseidonSpec::<Fr, 3, 2>::new::<8, 57, 0>();
        let mut hasher = PoseidonHasher::new(spec);
        hasher.initialize_consts(ctx, chip.gate());
        let message = [1, 2].map(|value| ctx.load_witness(Fr::from(value)));
        hasher.hash_fix_len_array(ctx, chip.gate(), &message)
    });
}

#[test]
fn a_scalar_multiplication() {
    compare(|ctx, chip| {
        let coordinates = FpChip::new(chip, 88, 3);
        let curve = EccChip::new(&coordinates);
        let point = curve.assign_point(ctx, G1Affine::generator());
        let scalar = vec![ctx.load_witness(Fr::from(0b1011))];
        let product = curve.scalar_mult::<G1Affine>(ctx, point, scalar, 4, 2);
        product.x().limbs()[0]
    });
}

mod suite_circuits {
    use super::*;

    #[test]
    fn an_ecdsa_signature() {
        compare_built(Fixture::K, || {
            Fixture::Ecdsa.circuit(CircuitBuilderStage::Mock, 7)
        });
    }
}
