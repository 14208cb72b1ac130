//! Proves knowledge of a square root of 9 with our prover, and verifies the proof with upstream's verifier.
#![allow(clippy::print_stdout, reason = "an example shows its result")]

use aureole_halo2_03::plonk::{create_proof, keygen_pk, keygen_vk};
use aureole_halo2_03::poly::commitment::Params;
use halo2_proofs::{
    circuit::{Layouter, SimpleFloorPlanner, Value},
    pasta::{EqAffine, Fp},
    plonk::{Advice, Circuit, Column, ConstraintSystem, Error, Instance, Selector},
    plonk::{SingleVerifier, verify_proof},
    poly::Rotation,
    transcript::{Blake2bRead, Blake2bWrite, Challenge255},
};

/// The public input is the square of this secret root.
struct Square(Value<Fp>);

impl Circuit<Fp> for Square {
    type Config = (Column<Advice>, Column<Instance>, Selector);
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self(Value::unknown())
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        let (advice, public, on) = (
            meta.advice_column(),
            meta.instance_column(),
            meta.selector(),
        );
        meta.enable_equality(advice);
        meta.enable_equality(public);
        meta.create_gate("square", |meta| {
            let root = meta.query_advice(advice, Rotation::cur());
            let square = meta.query_advice(advice, Rotation::next());
            [meta.query_selector(on) * (root.square() - square)]
        });
        (advice, public, on)
    }

    fn synthesize(
        &self,
        config: Self::Config,
        mut layouter: impl Layouter<Fp>,
    ) -> Result<(), Error> {
        let (advice, public, on) = config;
        layouter.assign_region(
            || "square",
            |mut region| {
                on.enable(&mut region, 0)?;
                region.assign_advice(|| "root", advice, 0, || self.0)?;
                region.assign_advice_from_instance(|| "square", public, 0, advice, 1)?;
                Ok(())
            },
        )
    }
}

fn main() -> Result<(), Error> {
    let params = Params::<EqAffine>::new(4);
    let empty = Square(Value::unknown());
    let key = keygen_pk(&params, keygen_vk(&params, &empty)?, &empty)?;
    println!("prover: {}", key.prover());

    let circuit = Square(Value::known(Fp::from(3)));
    let public: &[&[&[Fp]]] = &[&[&[Fp::from(9)]]];
    let mut transcript = Blake2bWrite::<_, _, Challenge255<_>>::init(Vec::new());
    create_proof(
        &params,
        &key,
        &[circuit],
        public,
        rand::thread_rng(),
        &mut transcript,
    )?;
    let proof = transcript.finalize();

    // This is upstream's verifier.
    let mut transcript = Blake2bRead::<_, _, Challenge255<_>>::init(&proof[..]);
    verify_proof(
        &params,
        key.get_vk(),
        SingleVerifier::new(&params),
        public,
        &mut transcript,
    )
}
