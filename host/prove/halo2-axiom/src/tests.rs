//! Stock's verifier judges the library's proofs, which are made with keys that were read from bytes.
#![allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]

mod keys;

use halo2_axiom::{
    SerdeFormat,
    circuit::{Layouter, SimpleFloorPlanner, Value},
    halo2curves::bn256::{Bn256, Fr, G1Affine},
    poly::{
        commitment,
        kzg::{
            commitment::{KZGCommitmentScheme, ParamsKZG},
            multiopen::{ProverGWC, ProverSHPLONK, VerifierGWC, VerifierSHPLONK},
            strategy::SingleStrategy,
        },
    },
    transcript::{
        Blake2bRead, Blake2bWrite, TranscriptReadBuffer as _, TranscriptWriterBuffer as _,
    },
};
use rand_core::OsRng;

use crate::{Prover, plonk::*, prover};

type Kzg = KZGCommitmentScheme<Bn256>;
type Instances<'a> = &'a [&'a [&'a [Fr]]];

#[derive(Clone, Copy, Default, PartialEq)]
enum Phasing {
    #[default]
    One,
    NextPhase,
    RunTwice,
}

/// The public input is the square of a root below 8. A second phase multiplies the root by a challenge.
#[derive(Clone, Copy)]
struct Square(Option<u64>, Phasing);

impl Circuit<Fr> for Square {
    type Config = (
        [Column<Advice>; 2],
        Column<Instance>,
        Column<Fixed>,
        Selector,
        Option<(Column<Advice>, Challenge)>,
    );
    type FloorPlanner = SimpleFloorPlanner;
    type Params = Phasing;

    fn without_witnesses(&self) -> Self {
        Self(None, self.1)
    }

    fn params(&self) -> Phasing {
        self.1
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Self::Config {
        Self::configure_with_params(meta, Phasing::One)
    }

    fn configure_with_params(meta: &mut ConstraintSystem<Fr>, phasing: Phasing) -> Self::Config {
        let root = meta.advice_column();
        let second = (phasing != Phasing::One).then(|| {
            (
                meta.advice_column_in(SecondPhase),
                meta.challenge_usable_after(FirstPhase),
            )
        });
        let (square, public) = (meta.advice_column(), meta.instance_column());
        let (table, on) = (meta.fixed_column(), meta.selector());
        meta.enable_equality(square);
        meta.enable_equality(public);
        meta.create_gate("square\n", |_| {
            [on.expr() * (root.cur().square() - square.next())]
        });
        // Only the key has a polynomial with these rotations, so it is opened in a set of its own.
        meta.create_gate("", |_| {
            [on.expr() * (table.rot::<Fr>(2) - table.next() - table.next())]
        });
        meta.lookup_any("", |_| vec![(root.cur(), table.cur())]);
        if let Some((product, challenge)) = second {
            meta.create_gate("", |_| {
                [on.expr() * (root.cur::<Fr>() * challenge.expr() - product.cur())]
            });
        }
        ([root, square], public, table, on, second)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let ([root, square], public, table, on, second) = config;
        let cell = layouter.assign_region(
            || "",
            |mut region| {
                on.enable(&mut region, 0)?;
                for row in 0..8 {
                    region.assign_fixed(table, row, Fr::from(row as u64));
                }
                let fraction =
                    |root: u64| Value::known(Assigned::Rational(Fr::from(5 * root), Fr::from(5)));
                let root = region.assign_advice(root, 0, self.0.map_or(Value::unknown(), fraction));
                let root = || root.value().map(|root| root.evaluate());
                let square = region.assign_advice(square, 1, root() * root());
                if self.1 == Phasing::NextPhase {
                    region.next_phase();
                }
                if let Some((product, challenge)) = second {
                    let value = region.get_challenge(challenge) * root();
                    value.map(|value| region.assign_advice(product, 0, Value::known(value)));
                }
                Ok(square.cell())
            },
        )?;
        layouter.constrain_instance(cell, public, 0);
        Ok(())
    }
}

struct Keys(ParamsKZG<Bn256>, ProvingKey<G1Affine>);

impl Keys {
    fn new(phasing: Phasing, compress: bool) -> Self {
        let (params, format) = (ParamsKZG::setup(4, OsRng), SerdeFormat::RawBytes);
        let key = keygen_pk2(&params, &Square(None, phasing), compress).unwrap();
        let key = ProvingKey::from_bytes::<Square>(&key.to_bytes(format), format, phasing).unwrap();
        assert_eq!(prover::<Kzg, ProverSHPLONK<_>>(&key), Prover::Aureole);
        Self(params, key)
    }

    fn prove_by<'a, P: commitment::Prover<'a, Kzg>>(
        &'a self,
        circuits: &[Square],
        instances: Instances<'_>,
    ) -> Result<Vec<u8>, Error> {
        let mut proof = Blake2bWrite::init(Vec::new());
        create_proof::<Kzg, P, _, _, _, _>(
            &self.0, &self.1, circuits, instances, OsRng, &mut proof,
        )?;
        Ok(proof.finalize())
    }

    fn prove(&self, circuits: &[Square], instances: Instances<'_>) -> Result<Vec<u8>, Error> {
        self.prove_by::<ProverSHPLONK<_>>(circuits, instances)
    }

    fn verifies(&self, proof: &[u8], instances: Instances<'_>) -> bool {
        let (strategy, mut proof) = (SingleStrategy::new(&self.0), Blake2bRead::init(proof));
        verify_proof::<Kzg, VerifierSHPLONK<_>, _, _, _>(
            &self.0,
            self.1.get_vk(),
            strategy,
            instances,
            &mut proof,
        )
        .is_ok()
    }
}

const NINE: Instances<'_> = &[&[&[Fr::from_raw([9, 0, 0, 0])]]];

fn square(root: u64) -> Square {
    Square(Some(root), Phasing::One)
}

#[test]
fn proofs_of_one_and_two_phases_verify_and_each_is_blinded_anew() {
    for (phasing, compress) in [
        (Phasing::One, false),
        (Phasing::NextPhase, true),
        (Phasing::RunTwice, false),
    ] {
        let keys = Keys::new(phasing, compress);
        let [first, second, wrong] =
            [3, 3, 2].map(|root| keys.prove(&[Square(Some(root), phasing)], NINE).unwrap());
        assert!(keys.verifies(&first, NINE) && !keys.verifies(&wrong, NINE));
        assert!(first.chunks(32).zip(second.chunks(32)).all(|(a, b)| a != b));
    }
}

#[test]
fn one_proof_of_two_circuits_verifies() {
    let keys = Keys::new(Phasing::One, true);
    let instances: Instances<'_> = &[NINE[0], &[&[4.into()]]];
    assert!(keys.verifies(
        &keys.prove(&[3, 2].map(square), instances).unwrap(),
        instances
    ));
}

#[test]
fn given_advice_of_the_right_size_is_proved() {
    let keys = Keys::new(Phasing::One, false);
    let prove = |rows| {
        let (mut advice, mut proof) = (
            vec![vec![Fr::zero(); rows]; 2],
            Blake2bWrite::init(Vec::new()),
        );
        (advice[0][0], advice[1][1]) = (3.into(), 9.into());
        create_proof_from_advice::<Kzg, ProverSHPLONK<_>, _, _, _>(
            &keys.0, &keys.1, NINE[0], advice, OsRng, &mut proof,
        )
        .map(|()| proof.finalize())
    };
    assert!(keys.verifies(&prove(16).unwrap(), NINE));
    assert!(
        prove(15)
            .unwrap_err()
            .to_string()
            .contains("2 columns of 16 values")
    );
}

#[test]
fn an_input_that_is_not_in_its_table_gives_an_invalid_proof_as_under_stock() {
    let keys = Keys::new(Phasing::One, false);
    let instances: Instances<'_> = &[&[&[64.into()]]];
    let stock = keys.prove_by::<ProverGWC<_>>(&[square(8)], instances);
    let ours = keys.prove(&[square(8)], instances).unwrap();
    assert!(stock.is_ok() && !keys.verifies(&ours, instances));
}

#[test]
fn mistakes_are_errors() {
    let mut keys = Keys::new(Phasing::One, false);
    let error = |circuits: &[Square], instances: Instances<'_>| {
        format!("{:?}", keys.prove(circuits, instances).unwrap_err())
    };
    assert_eq!(error(&[], &[]), "InvalidInstances");
    assert_eq!(error(&[square(3)], &[&[]]), "InvalidInstances");
    assert_eq!(
        error(&[square(3)], &[&[&[Fr::zero(); 11]]]),
        "InstanceTooLarge"
    );
    assert_eq!(error(&[square(3).without_witnesses()], NINE), "Synthesis");
    assert_eq!(
        error(&[Square(Some(3), Phasing::NextPhase)], NINE),
        "BoundsFailure"
    );
    keys.0 = ParamsKZG::setup(3, OsRng);
    assert!(
        keys.prove(&[square(3)], NINE)
            .unwrap_err()
            .to_string()
            .contains("another k")
    );
}

#[test]
fn gwc_goes_to_stock() {
    let keys = Keys::new(Phasing::One, false);
    assert!(matches!(
        prover::<Kzg, ProverGWC<_>>(&keys.1),
        Prover::Stock(_)
    ));
    let proof = keys.prove_by::<ProverGWC<_>>(&[square(3)], NINE).unwrap();
    let (strategy, mut proof) = (SingleStrategy::new(&keys.0), Blake2bRead::init(&proof[..]));
    verify_proof::<Kzg, VerifierGWC<_>, _, _, _>(
        &keys.0,
        keys.1.get_vk(),
        strategy,
        NINE,
        &mut proof,
    )
    .unwrap();
}
