//! The circuits. Each derives its private values from one secret, and returns its public cell.

use std::iter::successors;

use halo2_base::{
    AssignedValue, Context,
    gates::{
        GateInstructions as _, RangeChip, RangeInstructions as _,
        flex_gate::threads::SinglePhaseCoreManager,
    },
    halo2_proofs::halo2curves::{
        bn256::{Fr, G1Affine, G2Affine},
        ff::{Field as _, PrimeField as _},
        secp256k1::{Fp, Fq, Secp256k1Affine},
    },
    utils::{biguint_to_fe, fe_to_biguint, modulus},
};
use halo2_ecc::{
    bn254::{self, pairing::PairingChip},
    ecc::{EccChip, ecdsa::ecdsa_verify_no_pubkey_check},
    fields::FieldChip as _,
    secp256k1,
};

const LIMB_BITS: usize = 88;
const LIMBS: usize = 3;
const WINDOW_BITS: usize = 4;

/// Squares a number and adds a small one, until so many cells are used. Three of five cells are copies.
pub(crate) fn chain(
    ctx: &mut Context<Fr>,
    range: &RangeChip<Fr>,
    secret: u64,
    cells: usize,
) -> AssignedValue<Fr> {
    // Doubling these would waste half of the sandbox's 4 GiB.
    ctx.advice.reserve_exact(cells);
    let lookups = &range.lookup_manager()[0].cells_to_lookup;
    lookups
        .lock()
        .expect("no thread has panicked")
        .insert(ctx.tag(), Vec::with_capacity(cells / 5));
    if !ctx.witness_gen_only() {
        let mut copies = ctx.copy_manager.lock().expect("no thread has panicked");
        copies.assigned_advices.reserve(cells);
        copies.advice_equalities.reserve_exact(cells / 5 * 3);
    }
    let start = ctx.load_witness(Fr::from(secret));
    (1..cells as u64 / 5).fold(start, |value, step| {
        let small = ctx.load_witness(Fr::from(step * secret % (1 << range.lookup_bits())));
        range.range_check(ctx, small, range.lookup_bits());
        range.gate.mul_add(ctx, value, value, small)
    })
}

/// Verifies signatures by so many keys. The result is the sum of the signed hashes.
pub(crate) fn ecdsa(
    ctx: &mut Context<Fr>,
    range: &RangeChip<Fr>,
    secret: u64,
    count: u64,
) -> AssignedValue<Fr> {
    let coordinates = secp256k1::FpChip::new(range, LIMB_BITS, LIMBS);
    let scalars = secp256k1::FqChip::new(range, LIMB_BITS, LIMBS);
    let curve = EccChip::new(&coordinates);
    let mut hashes = Vec::new();
    for index in 0..count {
        let [key, nonce, hash] = [301, 401, 503].map(|power| Fq::from(secret + index).pow([power]));
        let [public, point] =
            [key, nonce].map(|by| Secp256k1Affine::from(Secp256k1Affine::generator() * by));
        let r: Fq = biguint_to_fe(&(fe_to_biguint(&point.x) % modulus::<Fq>()));
        let s = nonce.invert().unwrap_or(Fq::ZERO) * (hash + r * key);
        let [r, s, hash] = [r, s, hash].map(|value| scalars.load_private(ctx, value));
        hashes.push(*hash.native());
        let public = curve.load_private::<Secp256k1Affine>(ctx, (public.x, public.y));
        let valid = ecdsa_verify_no_pubkey_check::<_, Fp, Fq, Secp256k1Affine>(
            &curve,
            ctx,
            public,
            r,
            s,
            hash,
            WINDOW_BITS,
            WINDOW_BITS,
        );
        range.gate.assert_is_const(ctx, &valid, &Fr::ONE);
    }
    range.gate.sum(ctx, hashes)
}

/// The result is the first coefficient of the pairing of two points.
pub(crate) fn pairing(
    ctx: &mut Context<Fr>,
    range: &RangeChip<Fr>,
    secret: u64,
) -> AssignedValue<Fr> {
    let coordinates = bn254::FpChip::new(range, LIMB_BITS, LIMBS);
    let chip = PairingChip::new(&coordinates);
    let left =
        chip.load_private_g1_unchecked(ctx, (G1Affine::generator() * Fr::from(secret)).into());
    let right =
        chip.load_private_g2_unchecked(ctx, (G2Affine::generator() * Fr::from(secret)).into());
    *chip.pairing(ctx, &right, &left).0[0].native()
}

/// The result is the x of the sum.
pub(crate) fn msm(
    pool: &mut SinglePhaseCoreManager<Fr>,
    range: &RangeChip<Fr>,
    secret: u64,
    count: usize,
) -> AssignedValue<Fr> {
    let coordinates = bn254::FpChip::new(range, LIMB_BITS, LIMBS);
    let (curve, ctx) = (EccChip::new(&coordinates), pool.main());
    let numbers = successors(Some(Fr::from(secret).pow([301])), |last| {
        Some(last.square())
    });
    let terms = numbers.take(count).map(|number| {
        let point = G1Affine::from(G1Affine::generator() * number);
        (
            curve.load_private_unchecked(ctx, (point.x, point.y)),
            vec![ctx.load_witness(number.cube())],
        )
    });
    let (points, scalars): (Vec<_>, Vec<_>) = terms.unzip();
    let sum = curve.variable_base_msm_custom::<G1Affine>(
        pool,
        &points,
        scalars,
        Fr::NUM_BITS as usize,
        WINDOW_BITS,
    );
    *sum.x.native()
}
