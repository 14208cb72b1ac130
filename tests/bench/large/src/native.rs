//! A witness as upstream's provers collect it, without the keys that they would need.
//!
//! They fill their columns with zeros first, which is not timed, and then store each advice value and ignore all else.

use anyhow::Context as _;
use halo2_base::halo2_proofs::{
    circuit::Value as AxiomValue, halo2curves::bn256::Fr, plonk as axiom,
};
use halo2_proofs::{circuit::Value, pasta::Fp, plonk as zcash};
use large_pasta::Cubes;

use crate::meter::timed;

/// Returns the seconds of a circuit's `synthesize`, and its advice cells.
pub fn over_bn254<C: axiom::Circuit<Fr>>(circuit: &C, k: u32) -> anyhow::Result<(f64, usize)> {
    use axiom::FloorPlanner as _;
    let mut system = axiom::ConstraintSystem::default();
    let config = C::configure_with_params(&mut system, circuit.params());
    let mut columns = OverBn254(vec![
        vec![axiom::Assigned::Zero; 1 << k];
        system.num_advice_columns()
    ]);
    let constants = system.constants().clone();
    let (done, seconds) =
        timed(|| C::FloorPlanner::synthesize(&mut columns, circuit, config, constants));
    done.context("the circuit cannot be laid out")?;
    Ok((seconds, std::hint::black_box(columns).0.len() << k))
}

/// As [`over_bn254`].
pub fn over_pasta(circuit: &Cubes, k: u32) -> anyhow::Result<(f64, usize)> {
    use zcash::{Circuit, FloorPlanner as _};
    let config = Cubes::configure(&mut zcash::ConstraintSystem::default());
    let mut columns = OverPasta(config.0.map(|it| (it, vec![zcash::Assigned::Zero; 1 << k])));
    let (done, seconds) = timed(|| {
        <Cubes as Circuit<Fp>>::FloorPlanner::synthesize(&mut columns, circuit, config, Vec::new())
    });
    done.context("the circuit cannot be laid out")?;
    Ok((seconds, std::hint::black_box(columns).0.len() << k))
}

struct OverBn254(Vec<Vec<axiom::Assigned<Fr>>>);

impl axiom::Assignment<Fr> for OverBn254 {
    fn assign_advice<'v>(
        &mut self,
        column: axiom::Column<axiom::Advice>,
        row: usize,
        to: AxiomValue<axiom::Assigned<Fr>>,
    ) -> AxiomValue<&'v axiom::Assigned<Fr>> {
        to.map(|value| self.0[column.index()][row] = value);
        AxiomValue::unknown()
    }

    fn enter_region<NR, N>(&mut self, _: N) {}
    fn annotate_column<A, AR>(&mut self, _: A, _: axiom::Column<axiom::Any>) {}
    fn exit_region(&mut self) {}
    fn enable_selector<A, AR>(
        &mut self,
        _: A,
        _: &axiom::Selector,
        _: usize,
    ) -> Result<(), axiom::Error> {
        Ok(())
    }
    fn query_instance(
        &self,
        _: axiom::Column<axiom::Instance>,
        _: usize,
    ) -> Result<AxiomValue<Fr>, axiom::Error> {
        Err(axiom::Error::Synthesis)
    }
    fn assign_fixed(&mut self, _: axiom::Column<axiom::Fixed>, _: usize, _: axiom::Assigned<Fr>) {}
    fn copy(
        &mut self,
        _: axiom::Column<axiom::Any>,
        _: usize,
        _: axiom::Column<axiom::Any>,
        _: usize,
    ) {
    }
    fn fill_from_row(
        &mut self,
        _: axiom::Column<axiom::Fixed>,
        _: usize,
        _: AxiomValue<axiom::Assigned<Fr>>,
    ) -> Result<(), axiom::Error> {
        Ok(())
    }
    fn get_challenge(&self, _: axiom::Challenge) -> AxiomValue<Fr> {
        AxiomValue::unknown()
    }
    fn push_namespace<NR, N>(&mut self, _: N) {}
    fn pop_namespace(&mut self, _: Option<String>) {}
}

/// The number of a column is private here.
struct OverPasta([(zcash::Column<zcash::Advice>, Vec<zcash::Assigned<Fp>>); 3]);

type Done = Result<(), zcash::Error>;

impl zcash::Assignment<Fp> for OverPasta {
    fn assign_advice<V, VR, A, AR>(
        &mut self,
        _: A,
        column: zcash::Column<zcash::Advice>,
        row: usize,
        to: V,
    ) -> Done
    where
        V: FnOnce() -> Value<VR>,
        VR: Into<zcash::Assigned<Fp>>,
    {
        let found = self.0.iter_mut().find(|it| it.0 == column);
        let (_, values) = found.ok_or(zcash::Error::BoundsFailure)?;
        to().map(|value| values[row] = value.into());
        Ok(())
    }

    fn enter_region<NR, N>(&mut self, _: N) {}
    fn exit_region(&mut self) {}
    fn enable_selector<A, AR>(&mut self, _: A, _: &zcash::Selector, _: usize) -> Done {
        Ok(())
    }
    fn query_instance(
        &self,
        _: zcash::Column<zcash::Instance>,
        _: usize,
    ) -> Result<Value<Fp>, zcash::Error> {
        Err(zcash::Error::Synthesis)
    }
    fn assign_fixed<V, VR, A, AR>(
        &mut self,
        _: A,
        _: zcash::Column<zcash::Fixed>,
        _: usize,
        _: V,
    ) -> Done {
        Ok(())
    }
    fn copy(
        &mut self,
        _: zcash::Column<zcash::Any>,
        _: usize,
        _: zcash::Column<zcash::Any>,
        _: usize,
    ) -> Done {
        Ok(())
    }
    fn fill_from_row(
        &mut self,
        _: zcash::Column<zcash::Fixed>,
        _: usize,
        _: Value<zcash::Assigned<Fp>>,
    ) -> Done {
        Ok(())
    }
    fn push_namespace<NR, N>(&mut self, _: N) {}
    fn pop_namespace(&mut self, _: Option<String>) {}
}
