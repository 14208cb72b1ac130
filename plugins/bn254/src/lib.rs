//! The scalar field of BN254, for circuits whose proofs Ethereum checks.
//!
//! [`Fr`] has every trait that zcash's `halo2_proofs` and `halo2_gadgets` ask of a field, so circuits and
//! gadgets that are generic over the field work with it unchanged.

mod limbs;
mod operators;

use std::cmp::Ordering;
use std::fmt;

use ff::helpers::{sqrt_ratio_generic, sqrt_tonelli_shanks};
use ff::{Field, FieldBits, FromUniformBytes, PrimeField, PrimeFieldBits, WithSmallOrderMulGroup};
use subtle::{Choice, ConditionallySelectable, ConstantTimeEq, CtOption};

use limbs::{Limbs, MODULUS};

// What `MockProver` asks of a field. Only halo2_proofs 0.4 asks for more than `Field`.
#[cfg(feature = "no-vartime")]
#[doc(hidden)]
pub use ff::Field as VartimeField;
#[cfg(not(feature = "no-vartime"))]
#[doc(hidden)]
pub use pasta_curves::arithmetic::VartimeField;

/// An element of BN254's scalar field.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Fr(
    /// In Montgomery form, always below the modulus.
    Limbs,
);

// === impl Fr ===

impl Fr {
    /// The element of an integer, the lowest 64 bits first. It must be below the modulus.
    #[must_use]
    pub const fn from_canonical(value: [u64; 4]) -> Self {
        Self(limbs::multiply(limbs::R2, value))
    }

    /// The element whose Montgomery form has these bytes, as halo2curves keeps it. `None` if they are not below
    /// the modulus.
    #[must_use]
    #[inline]
    pub fn from_montgomery(bytes: &[u8; 32]) -> Option<Self> {
        let value = limbs::read(bytes);
        limbs::is_below_modulus(value).then_some(Self(value))
    }

    /// The canonical integer.
    const fn canonical(&self) -> Limbs {
        limbs::from_montgomery(self.0)
    }
}

/// The form in which halo2 prints elements of its own fields; the recorder reads it.
impl fmt::Debug for Fr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("0x")?;
        let mut limbs = self.canonical().into_iter().rev();
        limbs.try_for_each(|limb| write!(f, "{limb:016x}"))
    }
}

impl From<u64> for Fr {
    fn from(value: u64) -> Self {
        Self::from_canonical([value, 0, 0, 0])
    }
}

impl From<bool> for Fr {
    fn from(bit: bool) -> Self {
        if bit { Self::ONE } else { Self::ZERO }
    }
}

/// The order of the canonical integers.
impl Ord for Fr {
    fn cmp(&self, other: &Self) -> Ordering {
        let (left, right) = (self.canonical(), other.canonical());
        left.iter().rev().cmp(right.iter().rev())
    }
}

impl PartialOrd for Fr {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl ConstantTimeEq for Fr {
    fn ct_eq(&self, other: &Self) -> Choice {
        self.0.ct_eq(&other.0)
    }
}

impl ConditionallySelectable for Fr {
    fn conditional_select(a: &Self, b: &Self, choice: Choice) -> Self {
        let limb = |index: usize| u64::conditional_select(&a.0[index], &b.0[index], choice);
        Self(std::array::from_fn(limb))
    }
}

impl Field for Fr {
    const ZERO: Self = Self([0; 4]);
    const ONE: Self = Self::from_canonical([1, 0, 0, 0]);

    #[cfg(feature = "ff-13")]
    fn random(mut rng: impl rand_core_06::RngCore) -> Self {
        let mut bytes = [0; 64];
        rng.fill_bytes(&mut bytes);
        Self::from_uniform_bytes(&bytes)
    }

    #[cfg(not(feature = "ff-13"))]
    fn try_random<R: rand_core::TryRng + ?Sized>(rng: &mut R) -> Result<Self, R::Error> {
        let mut bytes = [0; 64];
        rng.try_fill_bytes(&mut bytes)?;
        Ok(Self::from_uniform_bytes(&bytes))
    }

    fn square(&self) -> Self {
        *self * self
    }

    fn double(&self) -> Self {
        *self + self
    }

    /// To the power of the modulus less 2.
    fn invert(&self) -> CtOption<Self> {
        let [lowest, second, third, highest] = MODULUS;
        let inverse = self.pow_vartime([lowest - 2, second, third, highest]);
        CtOption::new(inverse, !self.is_zero())
    }

    fn sqrt_ratio(num: &Self, div: &Self) -> (Choice, Self) {
        sqrt_ratio_generic(num, div)
    }

    fn sqrt(&self) -> CtOption<Self> {
        // (t - 1) / 2, where the modulus is t * 2^S + 1 with an odd t.
        let exponent = [
            0xcdcb_848a_1f0f_ac9f,
            0x0c0a_c2e9_419f_4243,
            0x098d_014d_c282_2db4,
            0x0000_0001_8322_7397,
        ];
        sqrt_tonelli_shanks(self, exponent)
    }
}

#[cfg(not(feature = "no-vartime"))]
impl VartimeField for Fr {}

impl PrimeField for Fr {
    type Repr = [u8; 32];

    const MODULUS: &'static str =
        "0x30644e72e131a029b85045b68181585d2833e84879b9709143e1f593f0000001";
    const NUM_BITS: u32 = 254;
    const CAPACITY: u32 = Self::NUM_BITS - 1;
    const TWO_INV: Self = Self::from_canonical([
        0xa1f0_fac9_f800_0001,
        0x9419_f424_3cdc_b848,
        0xdc28_22db_40c0_ac2e,
        0x1832_2739_7098_d014,
    ]);
    const MULTIPLICATIVE_GENERATOR: Self = Self::from_canonical([7, 0, 0, 0]);
    const S: u32 = 28;
    const ROOT_OF_UNITY: Self = Self::from_canonical([
        0xd34f_1ed9_60c3_7c9c,
        0x3215_cf6d_d393_29c8,
        0x9886_5ea9_3dd3_1f74,
        0x03dd_b9f5_166d_18b7,
    ]);
    const ROOT_OF_UNITY_INV: Self = Self::from_canonical([
        0x0ed3_e50a_414e_6dba,
        0xb226_25f5_9115_aba7,
        0x1bbe_5871_80f3_4361,
        0x0481_2717_4daa_bc26,
    ]);
    const DELTA: Self = Self::from_canonical([
        0x870e_56bb_e533_e9a2,
        0x5b5f_898e_5e96_3f25,
        0x64ec_26aa_d4c8_6e71,
        0x0922_6b6e_22c6_f0ca,
    ]);

    fn from_repr(repr: [u8; 32]) -> CtOption<Self> {
        let value = limbs::read(&repr);
        let is_canonical = limbs::is_below_modulus(value);
        CtOption::new(
            Self::from_canonical(value),
            Choice::from(u8::from(is_canonical)),
        )
    }

    fn to_repr(&self) -> [u8; 32] {
        limbs::write(self.canonical())
    }

    fn is_odd(&self) -> Choice {
        let [lowest, ..] = self.to_repr();
        Choice::from(lowest & 1)
    }
}

impl PrimeFieldBits for Fr {
    // Words that every target has: those of 64 bits are missing in the sandbox.
    type ReprBits = [u32; 8];

    fn to_le_bits(&self) -> FieldBits<Self::ReprBits> {
        FieldBits::new(words(self.canonical()))
    }

    fn char_le_bits() -> FieldBits<Self::ReprBits> {
        FieldBits::new(words(MODULUS))
    }
}

fn words(limbs: Limbs) -> [u32; 8] {
    let mut words = [0; 8];
    for (pair, limb) in words.as_chunks_mut::<2>().0.iter_mut().zip(limbs) {
        *pair = [limb as u32, (limb >> 32) as u32];
    }
    words
}

impl WithSmallOrderMulGroup<3> for Fr {
    const ZETA: Self = Self::from_canonical([
        0xb8ca_0b2d_3663_6f23,
        0xcc37_a73f_ec2b_c5e9,
        0x048b_6e19_3fd8_4104,
        0x3064_4e72_e131_a029,
    ]);
}

impl FromUniformBytes<64> for Fr {
    fn from_uniform_bytes(bytes: &[u8; 64]) -> Self {
        let (halves, _) = bytes.as_chunks::<32>();
        // In Montgomery form the upper half's 2^256 is one more factor R.
        let factors = [limbs::R2, limbs::R3];
        let terms = halves.iter().zip(factors);
        terms
            .map(|(half, factor)| Self(limbs::multiply(factor, limbs::read(half))))
            .sum()
    }
}
