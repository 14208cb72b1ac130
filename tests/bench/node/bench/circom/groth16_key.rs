//! A Groth16 key in snarkjs's format with arbitrary points, because a real one needs a ceremony for each circuit.
//!
//! It has the size of a real key, and the point at infinity wherever that has it. So a proof takes the same time, but
//! does not verify.

use aureole_circom_check::R1cs;
use aureole_ir::Field;
use ff::{Field as _, PrimeField as _};
use halo2_axiom::halo2curves::bn256::{Fq, G1, G2};
use halo2_axiom::halo2curves::ff::{Field as _, PrimeField as _};
use halo2_axiom::halo2curves::group::Curve;
use halo2_axiom::halo2curves::serde::SerdeObject;

/// Different points of each group. The number is prime, so equal points rarely meet in a bucket.
const POOL: usize = 8191;

const GROTH16: u32 = 1;

/// The file for the bytes of an R1CS.
pub(super) fn for_timing(r1cs: Vec<u8>) -> anyhow::Result<Vec<u8>> {
    let r1cs = R1cs::read(r1cs)?;
    let wires = r1cs.wires() as usize;
    let public = r1cs.public_signals() as usize + 1;
    let domain = (r1cs.constraint_count as usize + public).next_power_of_two();

    // The file has each coefficient of A and B in Montgomery form twice over.
    let scale = aureole_sdk::bn254::Fr::from(2_u64).pow_vartime([512]);
    let mut entries = Vec::new();
    let mut is_used = [vec![false; wires], vec![false; wires]];
    let mut add = |matrix: usize, row: u32, (wire, coefficient): (u32, aureole_sdk::bn254::Fr)| {
        entries.push(
            [
                numbers(&[matrix as u32, row, wire]),
                (coefficient * scale).to_repr().into(),
            ]
            .concat(),
        );
        is_used[matrix][wire as usize] = true;
    };
    for (row, [a, b, _]) in (0..).zip(r1cs.constraints()) {
        a.terms().for_each(|term| add(0, row, term));
        b.terms().for_each(|term| add(1, row, term));
    }
    for wire in 0..public as u32 {
        add(0, r1cs.constraint_count + wire, (wire, 1_u64.into()));
    }

    let g1 = pool::<G1>();
    let g2 = pool::<G2>();
    let all = |count| points(&g1, &vec![true; count]);
    let mut base_modulus = (-Fq::ONE).to_repr();
    base_modulus[0] += 1;
    let header: [&[u8]; 11] = [
        &numbers(&[32]),
        &base_modulus,
        &numbers(&[32]),
        &Field::Bn254Scalar.modulus(),
        &numbers(&[wires as u32, public as u32 - 1, domain as u32]),
        &g1[0],
        &g1[1],
        &g2[0],
        &g2[1],
        &g1[2],
        &g2[2],
    ];
    let sections = [
        numbers(&[GROTH16]),
        header.concat(),
        all(public),
        [numbers(&[entries.len() as u32]), entries.concat()].concat(),
        points(&g1, &is_used[0]),
        points(&g1, &is_used[1]),
        points(&g2, &is_used[1]),
        all(wires - public),
        all(domain),
    ];
    let mut file = [b"zkey".to_vec(), numbers(&[1, sections.len() as u32])].concat();
    for (kind, section) in (1..).zip(sections) {
        file.extend(numbers(&[kind, u32::try_from(section.len())?, 0]));
        file.extend(section);
    }
    Ok(file)
}

fn numbers(numbers: &[u32]) -> Vec<u8> {
    numbers
        .iter()
        .flat_map(|number| number.to_le_bytes())
        .collect()
}

fn pool<G: Curve<AffineRepr: SerdeObject>>() -> Vec<Vec<u8>> {
    let points = std::iter::successors(Some(G::generator()), |point| {
        Some(point.double() + G::generator())
    });
    points
        .take(POOL)
        .map(|point| point.to_affine().to_raw_bytes())
        .collect()
}

fn points(pool: &[Vec<u8>], is_used: &[bool]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (point, &is_used) in pool.iter().cycle().zip(is_used) {
        bytes.extend(point.iter().map(|&byte| if is_used { byte } else { 0 }));
    }
    bytes
}
