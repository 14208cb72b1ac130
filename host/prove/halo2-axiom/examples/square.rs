//! Proves knowledge of a square root of 9. Run it with `cargo run --release --example square`.
//!
//! Only the first `use` is Aureole's. The circuit, the keys' types, the transcript and the verifier are halo2-axiom's.
#![allow(clippy::print_stdout, reason = "an example shows its result")]

use aureole_halo2_axiom::{
    plonk::{create_proof, keygen_pk, keygen_vk},
    prover, setup,
};
use halo2_axiom::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    halo2curves::bn256::{Bn256, Fr},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Instance, Selector, verify_proof},
    poly::kzg::{
        commitment::KZGCommitmentScheme,
        multiopen::{ProverSHPLONK, VerifierSHPLONK},
        strategy::SingleStrategy,
    },
    transcript::{Blake2bRead, Blake2bWrite, TranscriptReadBuffer, TranscriptWriterBuffer},
};
use rand_core::OsRng;

type Kzg = KZGCommitmentScheme<Bn256>;

/// The public input is the square of this secret root.
struct Square(Value<Fr>);

impl Circuit<Fr> for Square {
    type Config = (Column<Advice>, Column<Instance>, Selector);
    type FloorPlanner = SimpleFloorPlanner;
    type Params = ();

    fn without_witnesses(&self) -> Self {
        Self(Value::unknown())
    }

    fn configure(meta: &mut ConstraintSystem<Fr>) -> Self::Config {
        let (advice, public, on) = (
            meta.advice_column(),
            meta.instance_column(),
            meta.selector(),
        );
        meta.enable_equality(advice);
        meta.enable_equality(public);
        meta.create_gate("square", |_| {
            [on.expr() * (advice.cur().square() - advice.next())]
        });
        (advice, public, on)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<Fr>,
    ) -> Result<(), Error> {
        let (advice, public, on) = config;
        let square = layouter.assign_region(
            || "square",
            |mut region| {
                on.enable(&mut region, 0)?;
                region.assign_advice(advice, 0, self.0);
                Ok(region.assign_advice(advice, 1, self.0 * self.0).cell())
            },
        )?;
        layouter.constrain_instance(square, public, 0);
        Ok(())
    }
}

fn main() -> Result<(), Error> {
    // These parameters are for tests. In production, read those of a ceremony with `ParamsKZG::read`.
    let params = setup(4, OsRng);
    let empty = Square(Value::unknown());
    let key = keygen_pk(&params, keygen_vk(&params, &empty)?, &empty)?;
    println!("prover: {}", prover::<Kzg, ProverSHPLONK<_>>(&key));

    let circuits = [Square(Value::known(Fr::from(3)))];
    let public: &[&[&[Fr]]] = &[&[&[Fr::from(9)]]];
    let mut transcript = Blake2bWrite::init(Vec::new());
    create_proof::<Kzg, ProverSHPLONK<_>, _, _, _, _>(
        &params,
        &key,
        &circuits,
        public,
        OsRng,
        &mut transcript,
    )?;
    let proof = transcript.finalize();

    let (strategy, mut transcript) = (SingleStrategy::new(&params), Blake2bRead::init(&proof[..]));
    verify_proof::<Kzg, VerifierSHPLONK<_>, _, _, _>(
        &params,
        key.get_vk(),
        strategy,
        public,
        &mut transcript,
    )?;
    println!(
        "halo2-axiom's verifier accepts the proof of {} bytes",
        proof.len()
    );
    Ok(())
}

#[test]
fn the_example_runs() -> Result<(), Error> {
    main()
}
