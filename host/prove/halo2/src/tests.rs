//! The library beside stock: equal bytes, equal errors, and the fallback.
#![allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]

mod circuit;
mod powers;

use std::marker::PhantomData;

use ff::FromUniformBytes;
use halo2_proofs::{
    arithmetic::CurveAffine,
    circuit::{Value, floor_planner::V1},
    plonk as stock,
    poly::commitment::Params,
    transcript::Blake2bWrite,
};
use pasta_curves::{EpAffine, EqAffine, Fp};
use rand::{SeedableRng as _, rngs::StdRng};

use self::circuit::Square;
use crate::{
    Prover, convert,
    library::{key::written, params},
    plonk, points,
};

struct Keys<C: CurveAffine> {
    params: Params<C>,
    ours: plonk::ProvingKey<C>,
    stock: stock::ProvingKey<C>,
}

impl<C: CurveAffine<ScalarExt: FromUniformBytes<64>>> Keys<C> {
    fn new() -> Self {
        let (params, circuit) = (Params::new(4), Square::of(0));
        let vk = plonk::keygen_vk(&params, &circuit).unwrap();
        Self {
            ours: plonk::keygen_pk(&params, vk.clone(), &circuit).unwrap(),
            stock: stock::keygen_pk(&params, vk, &circuit).unwrap(),
            params,
        }
    }

    /// Both provers must end alike: with one error, or with one proof and their generators in one state.
    fn compare(&self, circuits: &[Square], instances: &[&[&[C::ScalarExt]]]) -> Result<(), String> {
        let [ours, stock] = [true, false].map(|is_ours| {
            let (mut rng, mut proof) = (StdRng::seed_from_u64(7), Blake2bWrite::init(Vec::new()));
            let result = match is_ours {
                true => plonk::create_proof(
                    &self.params,
                    &self.ours,
                    circuits,
                    instances,
                    &mut rng,
                    &mut proof,
                ),
                false => stock::create_proof(
                    &self.params,
                    &self.stock,
                    circuits,
                    instances,
                    &mut rng,
                    &mut proof,
                ),
            };
            result
                .map(|()| (proof.finalize(), rng))
                .map_err(|error| format!("{error:?}"))
        });
        assert_eq!(ours, stock);
        ours.map(drop)
    }
}

#[test]
fn proofs_are_stocks_byte_for_byte_with_tables_within_each_keys_own_budget() {
    for budget in [1 << 20, 4096, 0] {
        let keys = Keys::<EqAffine>::new();
        assert_eq!(keys.ours.prover(), Prover::Aureole);
        keys.ours.limit_tables(budget);
        keys.compare(&[Square::of(3)], &[&[&[9.into()]]]).unwrap();
        assert_eq!(keys.ours.table_bytes(), 0);
        keys.compare(
            &[2, 7].map(Square::of),
            &[&[&[4.into()]], &[&[49.into(); 10]]],
        )
        .unwrap();
        assert!((budget.min(1)..=budget).contains(&keys.ours.table_bytes()));
    }
}

#[test]
fn a_proof_of_no_circuit_is_stocks() {
    Keys::<EqAffine>::new().compare(&[], &[]).unwrap();
}

#[test]
fn mistakes_give_stocks_errors() {
    let (keys, right, nine) = (Keys::<EqAffine>::new(), Square::of(3), Fp::from(9));
    let error = |circuit, instances: &[&[&[Fp]]]| keys.compare(&[circuit], instances).unwrap_err();
    assert_eq!(error(right, &[]), "InvalidInstances");
    assert_eq!(error(right, &[&[]]), "InvalidInstances");
    assert_eq!(error(right, &[&[&[]]]), "BoundsFailure");
    assert_eq!(error(right, &[&[&[nine; 11]]]), "InstanceTooLarge");
    for (root, spare_row, expected) in [
        (None, 2, "Synthesis"),
        (Some(8), 2, "ConstraintSystemFailure"),
        (Some(3), 10, "NotEnoughRowsAvailable { current_k: 4 }"),
    ] {
        assert_eq!(error(Square { root, spare_row }, &[&[&[nine]]]), expected);
    }
    let key = plonk::keygen_pk(&Params::new(3), keys.ours.get_vk().clone(), &right);
    assert!(matches!(
        key,
        Err(stock::Error::NotEnoughRowsAvailable { current_k: 3 })
    ));
}

#[test]
fn other_parameters_and_a_full_buffer_are_errors() {
    let keys = Keys::<EqAffine>::new();
    for (k, expected) in [(3, "InvalidInput"), (4, "WriteZero")] {
        let mut buffer = [0; 100];
        let (rng, mut proof) = (
            StdRng::seed_from_u64(7),
            Blake2bWrite::init(&mut buffer[..]),
        );
        let result = plonk::create_proof(
            &Params::new(k),
            &keys.ours,
            &[Square::of(3)],
            &[&[&[9.into()]]],
            rng,
            &mut proof,
        );
        assert!(format!("{result:?}").contains(expected), "{result:?}");
    }
}

#[test]
fn another_curve_goes_to_stock_and_the_key_says_so() {
    let keys = Keys::<EpAffine>::new();
    assert_eq!(
        keys.ours.prover().to_string(),
        "stock (the curve is not Vesta)"
    );
    keys.compare(&[Square::of(3)], &[&[&[9.into()]]]).unwrap();
}

#[test]
fn gates_in_another_order_than_the_verifying_keys_go_to_stock_and_the_key_says_so() {
    let (params, circuit) = (
        Params::<EqAffine>::new(4),
        powers::Powers::<V1> {
            root: Value::unknown(),
            spare_regions: 0,
            planner: PhantomData,
        },
    );
    let vk = plonk::keygen_vk(&params, &circuit).unwrap();
    // The circuit has three orders. A key for stock calls `configure` twice, and ours once.
    let provers = [(); 2].map(|()| {
        plonk::keygen_pk(&params, vk.clone(), &circuit)
            .unwrap()
            .prover()
    });
    assert!(provers[0].to_string().contains("other gates or lookups"));
    assert_eq!(provers[1], Prover::Aureole);
}

#[test]
fn the_key_crosses_threads_and_foreign_calls_as_stocks_does() {
    fn shared(_: &(impl Clone + Send + Sync + std::panic::UnwindSafe + std::panic::RefUnwindSafe)) {
    }
    shared(&None::<plonk::ProvingKey<EqAffine>>);
}

#[test]
fn parameters_are_stocks_over_both_curves() {
    fn compare<C: CurveAffine>(k: u32) {
        assert_eq!(
            written(&params::Params::<C>::new(k)),
            written(&Params::<C>::new(k))
        );
    }
    [1, 2, 5, 11].into_iter().for_each(compare::<EqAffine>);
    compare::<EpAffine>(2);
    assert!([3, 11].iter().all(|k| points::of::<EqAffine>(*k).is_some()));
}

#[test]
fn the_points_that_a_batch_finds_together_are_those_that_stock_reads() {
    use pasta_curves::{
        Fq,
        group::{GroupEncoding as _, ff::PrimeField as _},
    };

    for count in [0, 1, 8, 2500] {
        let xs = Vec::from_iter((0..count).map(|x| -Fq::from(x)));
        let ours = Vec::from_iter(xs.iter().map(convert::element));
        let points = aureole_openings::Ipa::points_at(&ours);
        assert_eq!(points.len(), xs.len());
        for (x, ours) in xs.iter().zip(points) {
            // With the sign, zero does not stand for the point at infinity.
            let mut bytes = x.to_repr();
            bytes[31] |= 0x80;
            let stock = Option::<EqAffine>::from(EqAffine::from_bytes(&bytes));
            let ours = ours.map(|it| convert::stock_point::<EqAffine>(it).unwrap());
            assert!(ours == stock || ours.map(|it| -it) == stock, "{x:?}");
        }
    }
}
