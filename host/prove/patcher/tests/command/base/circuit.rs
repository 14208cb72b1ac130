//! Seeded random circuits with every call of halo2-base that our edits change.

use halo2_base::{
    QuantumCell::{Constant, Existing, Witness},
    gates::{
        GateInstructions as _, RangeInstructions as _,
        circuit::{CircuitBuilderStage, builder::BaseCircuitBuilder},
    },
    halo2_proofs::{
        dev::MockProver,
        halo2curves::{bn256::Fr, ff::PrimeField as _},
    },
    utils::{bigint_to_fe, biguint_to_fe, decompose, fe_to_bigint, fe_to_biguint},
};

pub const K: u32 = 8;

/// The seed is also the number of steps. Few steps fit one column, whose lookups then have a selector.
pub fn fill(builder: &mut BaseCircuitBuilder<Fr>, seed: u64) {
    let mut state = seed;
    let mut below = |limit: usize| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (state >> 33) as usize % limit
    };
    let (range, one) = (builder.range_chip(), Fr::one());
    let edges = [
        Fr::zero(),
        one,
        -one,
        Fr::TWO_INV,
        Fr::TWO_INV - one,
        Fr::DELTA,
    ];
    let (gate, mut cells) = (&range.gate, builder.main(0).assign_witnesses(edges));
    for step in 0..seed {
        while below(20) == 0 {
            builder.new_thread(0);
        }
        let (ctx, old) = (builder.main(0), cells[below(cells.len())]);
        let any @ [a, b, c, ..] = [(); 8].map(|()| match below(5) {
            0 => Constant(edges[below(edges.len())]),
            1 => Constant(Fr::DELTA * Fr::from(below(1000) as u64)),
            2 => Witness(*old.value()),
            _ => Existing(cells[below(cells.len())]),
        });
        let (left, right) = (any[..1 + below(4)].to_vec(), any[4..][..below(5)].to_vec());
        cells.push(match step % 12 {
            0 => {
                let bits = below(31);
                let small = ctx.load_witness(Fr::from(below(1 << bits) as u64));
                range.range_check(ctx, small, bits + below(2) * 70);
                small
            }
            1 => gate.add(ctx, a, b),
            2 => gate.sub(ctx, a, b),
            3 => gate.mul(ctx, a, b),
            4 => gate.mul_add(ctx, a, b, c),
            5 => gate.inner_product(ctx, left, right),
            6 => gate.inner_product(ctx, left, [vec![Constant(one)], right].concat()),
            7 => gate.select_from_idx(ctx, right, Witness(Fr::from(below(5) as u64))),
            8 => gate.select(ctx, a, b, Constant(one)),
            9 => {
                let signed = fe_to_bigint(a.value());
                let same = ctx.load_witness(bigint_to_fe(&signed));
                gate.assert_is_const(ctx, &same, a.value());
                ctx.load_constant(biguint_to_fe(&(signed.magnitude() >> 1)))
            }
            10 => gate.sum(
                ctx,
                decompose(old.value(), 3, 86 + below(40))
                    .into_iter()
                    .map(Witness),
            ),
            _ => {
                let same = ctx.load_witness(biguint_to_fe(&fe_to_biguint(old.value())));
                ctx.constrain_equal(&old, &same);
                same
            }
        });
    }
    builder.assigned_instances[0].extend(cells.last());
}

pub fn circuit(stage: CircuitBuilderStage, seed: u64) -> BaseCircuitBuilder<Fr> {
    let builder = BaseCircuitBuilder::from_stage(stage).use_k(K as usize);
    let mut builder = builder.use_lookup_bits(5).use_instance_columns(1);
    fill(&mut builder, seed);
    builder.calculate_params(Some(20));
    // halo2-base counts the blinding rows as room for constants.
    builder.config_params.num_fixed += 1;
    builder
}

/// Checks the circuit, and returns all that its key is made from.
pub fn layout(builder: &BaseCircuitBuilder<Fr>) -> String {
    let public = vec![vec![*builder.assigned_instances[0][0].value()]];
    let mock = MockProver::run(K, builder, public).unwrap();
    mock.assert_satisfied();
    format!(
        "{:?}",
        (&builder.config_params, mock.fixed(), mock.permutation())
    )
}
