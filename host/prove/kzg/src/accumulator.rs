//! Decides the accumulator that an aggregation circuit has among its public inputs.
//!
//! Such a circuit verifies other proofs except for their last step, a pairing check. halo2's `verify_proof` accepts
//! its proof even if the inner proofs are false.

use aureole_ir::{Accumulator, Circuit, Refusal};
use halo2_axiom::{
    halo2curves::bn256::{Bn256, G1Affine},
    poly::kzg::commitment::ParamsKZG,
};
use snark_verifier::{
    loader::native::NativeLoader,
    pcs::{
        AccumulationDecider, AccumulatorEncoding,
        kzg::{Bdfg21, KzgAs, KzgDecidingKey, LimbsEncoding},
    },
};

use crate::{Error, Origin, Params, values};

pub(crate) type Scheme = KzgAs<Bn256, Bdfg21>;
pub(crate) type Limbs = LimbsEncoding<{ Accumulator::LIMBS }, { Accumulator::LIMB_BITS }>;

pub(crate) fn deciding_key(params: &ParamsKZG<Bn256>) -> KzgDecidingKey<Bn256> {
    (G1Affine::generator(), params.g2(), params.s_g2()).into()
}

/// Instance column and row of each limb, if the circuit declares an accumulator.
pub(crate) fn cells(circuit: &Circuit) -> Option<Vec<(usize, usize)>> {
    let cells = circuit.accumulator?.cells;
    Some(
        cells
            .map(|(column, row)| (column as usize, row as usize))
            .to_vec(),
    )
}

/// Checks the accumulator in the public inputs of one witness, if the circuit declares one.
pub(crate) fn decide<O: Origin>(
    circuit: &Circuit,
    params: &Params<O>,
    public_inputs: &[u8],
) -> Result<(), Error> {
    // Only a circuit over BN254 can declare one.
    cells(circuit).map_or(Ok(()), |cells| {
        decide_at(&cells, circuit, params.halo2(), public_inputs)
    })
}

fn decide_at(
    cells: &[(usize, usize)],
    circuit: &Circuit,
    params: &ParamsKZG<Bn256>,
    public_inputs: &[u8],
) -> Result<(), Error> {
    let refusal = |detail: &str| {
        Error::Refused(Refusal {
            code: "witness.unsatisfied",
            item: "accumulator".to_owned(),
            detail: detail.to_owned(),
        })
    };
    let instance = values::instance(circuit, public_inputs)?;
    let limbs = cells
        .iter()
        .filter_map(|(column, row)| instance.get(*column)?.get(*row));
    let points =
        <Limbs as AccumulatorEncoding<G1Affine, NativeLoader>>::from_repr(&Vec::from_iter(limbs))
            .map_err(|_| {
            refusal("its public inputs are not two points of BN254 in limbs of 88 bits")
        })?;
    <Scheme as AccumulationDecider<G1Affine, NativeLoader>>::decide(&deciding_key(params), points).map_err(|_| {
        refusal("its pairing check fails: an aggregated proof is invalid, or was made with another ceremony's parameters")
    })
}
