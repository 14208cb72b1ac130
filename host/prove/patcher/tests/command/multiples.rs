//! Prints the witnesses of fixed-base multiplications, whose points the patch takes from a table.

use halo2_gadgets::{
    ecc::{EccInstructions as _, FixedPoints, chip::*},
    utilities::{UtilitiesInstructions as _, lookup_range_check::*},
};
use halo2_proofs::{
    arithmetic::CurveAffine as _,
    circuit::{Layouter, SimpleFloorPlanner, Value},
    dev::MockProver,
    pasta::{Ep, EpAffine, Fp, Fq, group::Group as _},
    plonk::*,
};

/// A base for full scalars (0), short ones (1) or elements of the base field (2).
#[derive(Clone, Debug, PartialEq, Eq)]
struct Base<const KIND: u8>;

/// The fixed columns are zero: they take minutes to find, and no point of the witness depends on them.
macro_rules! base {
    ($number:literal, $kind:ident) => {
        impl FixedPoint<EpAffine> for Base<$number> {
            type FixedScalarKind = $kind;

            fn generator(&self) -> EpAffine {
                EpAffine::from_xy(-Fp::one(), Fp::from(2)).unwrap()
            }

            fn u(&self) -> Vec<[[u8; 32]; H]> {
                vec![Default::default(); $kind::NUM_WINDOWS]
            }

            fn z(&self) -> Vec<u64> {
                vec![0; $kind::NUM_WINDOWS]
            }

            fn lagrange_coeffs(&self) -> Vec<[Fp; H]> {
                vec![Default::default(); $kind::NUM_WINDOWS]
            }
        }
    };
}

base!(0, FullScalar);
base!(1, ShortScalar);
base!(2, BaseFieldElem);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Multiples;

impl FixedPoints<EpAffine> for Multiples {
    type FullScalar = Base<0>;
    type ShortScalar = Base<1>;
    type Base = Base<2>;
}

impl Circuit<Fp> for Multiples {
    type Config = EccConfig<Self>;
    type FloorPlanner = SimpleFloorPlanner;

    fn without_witnesses(&self) -> Self {
        Self
    }

    fn configure(meta: &mut ConstraintSystem<Fp>) -> Self::Config {
        let advice = [(); 10].map(|()| meta.advice_column());
        let [constants, fixed @ ..] = [(); 9].map(|()| meta.fixed_column());
        meta.enable_constant(constants);
        let table = meta.lookup_table_column();
        let range = LookupRangeCheckConfig::configure(meta, advice[9], table);
        EccChip::<Self>::configure(meta, advice, fixed, range)
    }

    fn synthesize(&self, config: Self::Config, mut to: impl Layouter<Fp>) -> Result<(), Error> {
        let column = config.advices[0];
        let chip = EccChip::construct(config, CircuitVersion::AnchoredBase);
        let check = |product: EccPoint, scalar: Fq| {
            let expected = EpAffine::from(Ep::generator() * scalar);
            product.point().error_if_known_and(|it| *it != expected)
        };
        let largest = chip.witness_scalar_fixed(&mut to, Value::known(-Fq::one()))?;
        check(chip.mul_fixed(&mut to, &largest, &Base)?.0, -Fq::one())?;
        for short in [0, 0o7654_3210, u64::MAX] {
            let [size, sign] = [short, 1]
                .map(|it| chip.load_private(to.namespace(|| ""), column, Value::known(it.into())));
            let scalar = chip.scalar_fixed_from_signed_short(&mut to, (size?, sign?))?;
            check(
                chip.mul_fixed_short(&mut to, &scalar, &Base)?.0,
                short.into(),
            )?;
        }
        Ok(())
    }
}

pub(crate) fn print() {
    // Only `Debug` shows the cells in every release.
    let all = format!("{:?}", MockProver::run(8, &Multiples, Vec::new()).unwrap());
    let advice = &all[all.rfind(" advice: [[").unwrap()..all.rfind(" instance: [").unwrap()];
    assert!(advice.matches("Assigned(").count() > 4 * NUM_WINDOWS);
    println!("{advice}");
}
