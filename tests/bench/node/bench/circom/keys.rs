//! Files in snarkjs's formats with arbitrary points, because real ones need a ceremony.
//!
//! Each has the size of a real file, and the point at infinity wherever that has it. So a proof takes the same time, but
//! does not verify.

use aureole_circom_check::{R1cs, Scalar};
use aureole_ir::{Field, FieldElement};
use halo2_axiom::halo2curves::bn256;
use halo2_axiom::halo2curves::ff::PrimeField;
use halo2_axiom::halo2curves::group::Curve;
use halo2_axiom::halo2curves::serde::SerdeObject;
use midnight_curves_03::{self as bls, serde::SerdeObject as _};

/// Different points of each group. The number is prime, so equal points rarely meet in a bucket.
const POOL: usize = 8191;

const GROTH16: u32 = 1;

/// The modulus of a curve's coordinates, and points of both groups in Montgomery form.
struct Points {
    modulus: Vec<u8>,
    g1: Vec<Vec<u8>>,
    g2: Vec<Vec<u8>>,
}

impl Points {
    fn over(field: Field) -> Self {
        match field {
            Field::Bls12381Scalar => Self {
                modulus: modulus::<bls::Fp>(),
                g1: pool::<bls::G1Projective>(bls::G1Affine::to_raw_bytes),
                g2: pool::<bls::G2Projective>(bls::G2Affine::to_raw_bytes),
            },
            _ => Self {
                modulus: modulus::<bn256::Fq>(),
                g1: pool::<bn256::G1>(SerdeObject::to_raw_bytes),
                g2: pool::<bn256::G2>(SerdeObject::to_raw_bytes),
            },
        }
    }
}

/// What `snarkjs plonk setup` reads of a ceremony for 2^k gates.
pub(super) fn ceremony(field: Field, k: u32) -> anyhow::Result<Vec<u8>> {
    let Points { modulus, g1, g2 } = Points::over(field);
    let header = [numbers(&[modulus.len() as u32]), modulus, numbers(&[k, k])];
    let powers = points(&g1, &vec![true; 2 << k]);
    file(
        b"ptau",
        [
            (1, header.concat()),
            (2, powers.clone()),
            (3, g2[..2].concat()),
            (12, powers),
        ]
        .into(),
    )
}

/// The Groth16 key for the bytes of an R1CS.
pub(super) fn groth16(r1cs: Vec<u8>) -> anyhow::Result<Vec<u8>> {
    let r1cs = R1cs::read(r1cs)?;
    match r1cs.field {
        Field::Bls12381Scalar => groth16_over::<bls12_381::Scalar>(&r1cs),
        _ => groth16_over::<aureole_sdk::bn254::Fr>(&r1cs),
    }
}

fn groth16_over<F: Scalar>(r1cs: &R1cs) -> anyhow::Result<Vec<u8>> {
    let wires = r1cs.wires() as usize;
    let public = r1cs.public_signals() as usize + 1;
    let domain = (r1cs.constraint_count as usize + public).next_power_of_two();

    // The file has each coefficient of A and B in Montgomery form twice over.
    let scale = F::from(2_u64).pow_vartime([512]);
    let mut entries = Vec::new();
    let mut is_used = [vec![false; wires], vec![false; wires]];
    let mut add = |matrix: usize, row: u32, (wire, coefficient): (u32, FieldElement)| {
        entries.push(
            [
                numbers(&[matrix as u32, row, wire]),
                (F::of(&coefficient) * scale).to_repr().into(),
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
        add(
            0,
            r1cs.constraint_count + wire,
            (wire, FieldElement::from_limbs([1, 0, 0, 0])),
        );
    }

    let Points { modulus, g1, g2 } = Points::over(F::FIELD);
    let all = |count| points(&g1, &vec![true; count]);
    let header: [&[u8]; 11] = [
        &numbers(&[modulus.len() as u32]),
        &modulus,
        &numbers(&[32]),
        &F::FIELD.modulus(),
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
    file(b"zkey", (1..).zip(sections).collect())
}

fn file(magic: &[u8], sections: Vec<(u32, Vec<u8>)>) -> anyhow::Result<Vec<u8>> {
    let mut file = [magic.to_vec(), numbers(&[1, sections.len() as u32])].concat();
    for (kind, section) in sections {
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

/// Little-endian.
fn modulus<F: PrimeField>() -> Vec<u8> {
    let mut bytes = (-F::ONE).to_repr().as_ref().to_vec();
    bytes[0] += 1;
    bytes
}

fn pool<G: Curve>(bytes: fn(&G::AffineRepr) -> Vec<u8>) -> Vec<Vec<u8>> {
    let points = std::iter::successors(Some(G::generator()), |point| {
        Some(point.double() + G::generator())
    });
    points
        .take(POOL)
        .map(|point| bytes(&point.to_affine()))
        .collect()
}

fn points(pool: &[Vec<u8>], is_used: &[bool]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (point, &is_used) in pool.iter().cycle().zip(is_used) {
        bytes.extend(point.iter().map(|&byte| if is_used { byte } else { 0 }));
    }
    bytes
}
