//! Our key for one proof. It borrows stock's public columns, and takes no commitment and only three transforms.

use std::sync::Arc;

use aureole_ir::{Backend, CheckedCircuit, Field, Layout, Phases};
use aureole_kernels::{Affine, Arithmetic};
use aureole_openings::{Shplonk, library};
use aureole_plonk::{BorrowedKey, Generators, KeyPolynomials};
use halo2_axiom::{
    arithmetic::CurveAffine,
    halo2curves::{
        bn256::{Bn256, Fq, Fr, G1Affine},
        serde::SerdeObject as _,
    },
    plonk::{Error, ProvingKey},
    poly::{
        commitment::{CommitmentScheme, Params, ParamsProver},
        kzg::{commitment::KZGCommitmentScheme, multiopen::ProverSHPLONK},
    },
};

use super::{
    convert::{cast, invalid, is_same_type},
    record::record,
};

/// Written parameters are k, the generators for coefficients, those for values, and two points of the second group.
const K_BYTES: usize = 4;
const POINT_BYTES: usize = 64;
const TAIL_BYTES: usize = 256;

/// The key's circuit without its layout, or the reason to leave it to stock.
pub(crate) fn circuit<Scheme: CommitmentScheme, P>(
    pk: &ProvingKey<Scheme::Curve>,
) -> Result<CheckedCircuit, String> {
    if !is_same_type::<(Scheme, P), (KZGCommitmentScheme<Bn256>, ProverSHPLONK<'_, Bn256>)>() {
        return Err("the scheme is not SHPLONK over BN254".into());
    }
    checked(cast(pk))
}

fn checked(pk: &ProvingKey<G1Affine>) -> Result<CheckedCircuit, String> {
    let (stock, domain) = (pk.get_vk().cs(), pk.get_vk().get_domain());
    let phases = Phases::new(&stock.advice_column_phase(), &stock.challenge_phase());
    let backend = Backend::Halo2Kzg {
        compress_selectors: false,
        phases: phases.map_err(|refusal| refusal.to_string())?,
    };
    let mut system = record(stock);
    // In a key they are fixed columns already.
    system.selectors.clear();
    let circuit = library::check(
        (backend, Field::Bn254Scalar),
        domain.k(),
        system,
        Layout::default(),
    )?;
    let (degree, of_key) = (
        circuit.shape().degree as usize,
        domain.get_quotient_poly_degree() + 1,
    );
    if degree != of_key {
        return Err(format!(
            "the circuit has degree {degree} and its key {of_key}; check MAX_DEGREE"
        ));
    }
    if circuit.shape().blinding_factors as usize != stock.blinding_factors() {
        return Err("this halo2-axiom has another number of random rows".into());
    }
    Ok(circuit)
}

/// The generators for coefficients, and then those for values, of KZG's parameters over BN254.
pub(crate) fn points<'params, C: CurveAffine>(
    params: &impl Params<'params, C>,
) -> Result<Vec<Affine<Fq>>, Error> {
    // Stock shows the generators for values in no other way.
    let mut bytes =
        Vec::with_capacity(K_BYTES + 2 * params.n() as usize * POINT_BYTES + TAIL_BYTES);
    params.write(&mut bytes)?;
    Ok(read_points(&bytes[K_BYTES..bytes.len() - TAIL_BYTES]))
}

fn read_points(bytes: &[u8]) -> Vec<Affine<Fq>> {
    (bytes.chunks(POINT_BYTES))
        .map(G1Affine::from_raw_bytes_unchecked)
        .map(|G1Affine { x, y }| Affine { x, y })
        .collect()
}

/// The fixed columns and then the permutation's, each as its values and its coefficients.
pub(crate) fn polynomials(pk: &ProvingKey<G1Affine>) -> Vec<[&[Fr]; 2]> {
    let values = pk
        .fixed_values()
        .iter()
        .chain(pk.permutation().permutations());
    let coefficients = pk.fixed_polys().iter().chain(pk.permutation().polys());
    values
        .zip(coefficients)
        .map(|(values, coefficients)| [&values[..], &coefficients[..]])
        .collect()
}

pub(crate) fn borrow<'a, 'params, C: CurveAffine>(
    circuit: &CheckedCircuit,
    params: &impl ParamsProver<'params, C>,
    polynomials: KeyPolynomials<'a, Fr>,
    arithmetic: Arithmetic,
) -> Result<BorrowedKey<'a, Shplonk>, Error> {
    let (rows, points) = (circuit.shape().rows as usize, points(params)?);
    // `ParamsKZG::from_parts` takes longer lists too, of which stock uses the first points.
    let lists = points.split_at(params.get_g().len());
    if params.n() != rows as u64 || lists.0.len().min(lists.1.len()) < rows {
        return Err(invalid(
            "the parameters have another k than the proving key; pass those that `keygen_pk` got",
        ));
    }
    let generators = Generators::new(arithmetic, &lists.0[..rows], &lists.1[..rows]);
    drop(points);
    Shplonk::borrowed_key(circuit, Arc::new(generators), polynomials).ok_or_else(|| {
        invalid("the proving key's columns are not those of its circuit; make the key again")
    })
}
