//! The arithmetic of BN254's scalar field.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use aureole_sdk::bn254::{Fr, poseidon};
use aureole_sdk::ff::{
    Field, FromUniformBytes, PrimeField, PrimeFieldBits, WithSmallOrderMulGroup,
};
use aureole_sdk::ir::{self, FieldElement};

/// The element of `0x` and 64 hex digits.
fn element(hex: &str) -> Fr {
    Fr::from_repr(FieldElement::from_hex(hex).unwrap().0).unwrap()
}

/// Elements that are the same in every run: the edges, then ones without a pattern.
fn samples() -> Vec<Fr> {
    let edges = [Fr::ZERO, Fr::ONE, -Fr::ONE, Fr::TWO_INV, Fr::from(u64::MAX)];
    let mut bytes = [0_u8; 64];
    let mut state = 1_u64;
    let random = std::iter::repeat_with(|| {
        for byte in &mut bytes {
            // The generator of Knuth's MMIX.
            state = state
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            *byte = (state >> 56) as u8;
        }
        Fr::from_uniform_bytes(&bytes)
    });
    edges.into_iter().chain(random.take(60)).collect()
}

/// The product as a sum, bit by bit: it takes additions only.
fn product(left: Fr, right: Fr) -> Fr {
    let bits = right.to_le_bits();
    bits.iter().rev().fold(Fr::ZERO, |sum, bit| {
        let doubled = sum + sum;
        if *bit { doubled + left } else { doubled }
    })
}

#[test]
fn results_are_those_of_another_program() {
    let a = element("0x1234567890abcdef1234567890abcdef1234567890abcdef1234567890abcdef");
    let b = element("0x0fedcba0987654321fedcba0987654321fedcba0987654321fedcba098765432");
    for (result, expected) in [
        (
            a + b,
            "0x2222221929222221322222192922222132222219292222213222221929222221",
        ),
        (
            a - b,
            "0x02468ad7f83579bcf2468ad7f83579bcf2468ad7f83579bcf2468ad7f83579bd",
        ),
        (
            b - a,
            "0x2e1dc39ae8fc266cc609bade894bdea035ed5d708183f6d4519b6abbf7ca8644",
        ),
        (
            a * b,
            "0x29b8ff278166b00f53af9cd27019dc749c4cf49131ce82eee321344688bd16ba",
        ),
        (
            a.invert().unwrap(),
            "0x2bb13c11312079eabcc30b313613a9e013db48335cbdb86b9b83ed107fcaea83",
        ),
        (
            Fr::from_uniform_bytes(&[0xff; 64]),
            "0x0216d0b17f4e44a58c49833d53bb808553fe3ab1e35c59e31bb8e645ae216da6",
        ),
    ] {
        assert_eq!(format!("{result:?}"), expected);
    }
}

#[test]
fn the_laws_of_a_field_hold() {
    let samples = samples();
    for (index, a) in samples.iter().copied().enumerate() {
        let b = samples[(index * 7 + 3) % samples.len()];
        let c = samples[(index * 11 + 5) % samples.len()];
        assert_eq!(a * b, product(a, b));
        assert_eq!(a.square(), product(a, a));
        assert_eq!(a * (b + c), a * b + a * c);
        assert_eq!((a - b) + b, a);
        assert_eq!(a + -a, Fr::ZERO);
        assert_eq!(a.double(), a + a);
        match Option::<Fr>::from(a.invert()) {
            Some(inverse) => assert_eq!(a * inverse, Fr::ONE),
            None => assert_eq!(a, Fr::ZERO),
        }
        let root = a.square().sqrt().unwrap();
        assert!(root == a || root == -a);
        // Exactly one of an element and its product with a non-square has a root.
        let other = a * Fr::MULTIPLICATIVE_GENERATOR;
        assert_eq!(
            bool::from(a.sqrt().is_some() ^ other.sqrt().is_some()),
            a != Fr::ZERO
        );
    }
}

#[test]
fn an_element_has_one_encoding() {
    for a in samples() {
        assert_eq!(Fr::from_repr(a.to_repr()).unwrap(), a);
        let integer = FieldElement(a.to_repr());
        assert!(integer.is_canonical(ir::Field::Bn254Scalar));
        assert_eq!(format!("{a:?}"), integer.to_hex());
        assert_eq!(bool::from(a.is_odd()), a.to_repr()[0] & 1 == 1);
    }
    let modulus = ir::Field::Bn254Scalar.modulus();
    assert_eq!(FieldElement(modulus).to_hex(), Fr::MODULUS);
    assert!(bool::from(Fr::from_repr(modulus).is_none()));
    assert!(bool::from(Fr::from_repr([0xff; 32]).is_none()));
    assert!(Fr::from(2) < Fr::from(3) && Fr::ONE < -Fr::ONE);
}

#[test]
fn the_constants_are_what_their_names_say() {
    assert_eq!(Fr::TWO_INV.double(), Fr::ONE);
    assert_eq!(Fr::ROOT_OF_UNITY * Fr::ROOT_OF_UNITY_INV, Fr::ONE);
    let half = Fr::ROOT_OF_UNITY.pow_vartime([1 << (Fr::S - 1)]);
    assert_eq!(half, -Fr::ONE);
    assert_eq!(
        Fr::MULTIPLICATIVE_GENERATOR.pow_vartime([1 << Fr::S]),
        Fr::DELTA
    );
    let zeta = <Fr as WithSmallOrderMulGroup<3>>::ZETA;
    assert!(zeta != Fr::ONE && zeta.cube() == Fr::ONE);
    assert!(bool::from(Fr::MULTIPLICATIVE_GENERATOR.sqrt().is_none()));
    assert_eq!(Fr::S, ir::Field::Bn254Scalar.two_adicity());
}

#[test]
fn poseidon_is_that_of_circomlib() {
    // Printed by `poseidon2` of the npm package `poseidon-lite` 0.3.0.
    let hash = poseidon([Fr::from(1), Fr::from(2)]);
    assert_eq!(
        format!("{hash:?}"),
        "0x115cc0f5e7d690413df64c6b9662e9cf2a3617f2743245519e19607a4417189a"
    );
}
