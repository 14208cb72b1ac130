//! Runs a program of ZKIR 2 on a preimage.
//!
//! Midnight's own interpreter keeps its results private, and its errors quote values. Here a fault is a constant text.

use std::slice::Iter;

use group::{cofactor::CofactorGroup as _, ff::Field as _};
use midnight_base_crypto::{hash::persistent_hash, repr::BinaryHashRepr as _};
use midnight_curves::{Fq, JubjubAffine, JubjubExtended};
use midnight_transient_crypto::{
    curve::{EmbeddedGroupAffine as Point, Fr},
    fab::{AlignmentExt as _, ValueReprAlignedValue},
    hash::{hash_to_curve, transient_commit, transient_hash},
    proofs::ProofPreimage,
    repr::FieldRepr as _,
};
use midnight_zkir::{Instruction as I, IrSource, Preprocessed};

use crate::{Problem, request::PREIMAGE};

/// Bits of the modulus.
pub(crate) const FIELD_BITS: u32 = 255;

const ZERO: Fr = Fr(Fq::ZERO);

type Checked<T> = Result<T, &'static str>;

struct Machine<'a> {
    memory: Vec<Fr>,
    statement: Vec<Fr>,
    skips: Vec<Option<usize>>,
    /// The inputs and then the outputs, which the communications commitment binds.
    communicated: Vec<Fr>,
    /// How many public inputs were declared and not skipped.
    declared: usize,
    expected: &'a [Fr],
    public: Iter<'a, Fr>,
    private: Iter<'a, Fr>,
}

pub(crate) fn run(program: &IrSource, preimage: &ProofPreimage) -> Result<Preprocessed, Problem> {
    let refuse = |message: &str| Err(Problem::new(PREIMAGE, message));
    if preimage.inputs.len() != program.num_inputs as usize {
        return refuse(&format!(
            "the preimage has {} inputs, and the circuit takes {}",
            preimage.inputs.len(),
            program.num_inputs
        ));
    }
    let commitment = match preimage.communications_commitment {
        _ if !program.do_communications_commitment => None,
        None => {
            return refuse(
                "the circuit needs a communications commitment, and the preimage has none",
            );
        }
        given => given,
    };
    let mut machine = Machine {
        memory: preimage.inputs.clone(),
        statement: vec![preimage.binding_input],
        skips: Vec::new(),
        communicated: preimage.inputs.clone(),
        declared: 0,
        expected: &preimage.public_transcript_inputs,
        public: preimage.public_transcript_outputs.iter(),
        private: preimage.private_transcript.iter(),
    };
    machine.statement.extend(commitment.map(|(value, _)| value));
    for (index, instruction) in program.instructions.iter().enumerate() {
        if let Err(fault) = machine.step(instruction) {
            return refuse(&format!(
                "the preimage fails at instruction {index}: {fault}"
            ));
        }
    }
    if machine.declared != machine.expected.len()
        || machine.public.len() + machine.private.len() > 0
    {
        return refuse("a transcript of the preimage has another length than the circuit uses");
    }
    if commitment.is_some_and(|(value, opening)| {
        value != transient_commit(&machine.communicated[..], opening)
    }) {
        return refuse("the communications commitment is not that of the inputs and outputs");
    }
    let plain = |values: Vec<Fr>| values.into_iter().map(|value| value.0).collect();
    Ok(Preprocessed {
        memory: plain(machine.memory),
        pis: plain(machine.statement),
        pi_skips: machine.skips,
        binding_input: preimage.binding_input.0,
        comm_comm: commitment.map(|(value, opening)| (value.0, opening.0)),
    })
}

impl Machine<'_> {
    fn step(&mut self, instruction: &I) -> Checked<()> {
        match *instruction {
            I::Assert { cond } => require(self.bit(cond)?, "an assertion is false")?,
            I::ConstrainEq { a, b } => {
                require(self.at(a)? == self.at(b)?, "two values must be equal")?
            }
            I::ConstrainToBoolean { var } => _ = self.bit(var)?,
            I::ConstrainBits { var, bits } => _ = self.bounded(var, bits)?,
            I::LoadImm { imm } => self.put(imm),
            I::Copy { var } => self.put(self.at(var)?),
            I::Add { a, b } => self.put(self.at(a)? + self.at(b)?),
            I::Mul { a, b } => self.put(self.at(a)? * self.at(b)?),
            I::Neg { a } => self.put(-self.at(a)?),
            I::Not { a } => self.put(!self.bit(a)?),
            I::TestEq { a, b } => self.put(self.at(a)? == self.at(b)?),
            I::LessThan { a, b, bits } => self.put(self.bounded(a, bits)? < self.bounded(b, bits)?),
            I::CondSelect { bit, a, b } => {
                self.put([self.at(b)?, self.at(a)?][usize::from(self.bit(bit)?)])
            }
            I::DivModPowerOfTwo { var, bits } => self.memory.extend(divide(self.at(var)?, bits)?),
            I::ReconstituteField {
                divisor,
                modulus,
                bits,
            } => {
                let parts = [
                    self.bounded(divisor, FIELD_BITS.saturating_sub(bits))?,
                    self.bounded(modulus, bits)?,
                ];
                let joined = parts[0] * Fr(Fq::from(2).pow_vartime([u64::from(bits)])) + parts[1];
                require(
                    divide(joined, bits)? == parts,
                    "the joined value is not below the field's modulus",
                )?;
                self.put(joined);
            }
            I::TransientHash { ref inputs } => self.put(transient_hash(&self.all(inputs)?)),
            I::PersistentHash {
                ref alignment,
                ref inputs,
            } => {
                let value = alignment
                    .parse_field_repr(&self.all(inputs)?)
                    .ok_or("the values do not fit the hash's alignment")?;
                let mut bytes = Vec::new();
                ValueReprAlignedValue(value).binary_repr(&mut bytes);
                self.memory.extend(persistent_hash(&bytes).field_vec());
            }
            I::HashToCurve { ref inputs } => self.put_point(hash_to_curve(&self.all(inputs)?)),
            I::EcAdd { a_x, a_y, b_x, b_y } => {
                self.put_point(self.point(a_x, a_y)? + self.point(b_x, b_y)?)
            }
            I::EcMul { a_x, a_y, scalar } => {
                self.put_point(self.point(a_x, a_y)? * self.at(scalar)?)
            }
            I::EcMulGenerator { scalar } => self.put_point(Point::generator() * self.at(scalar)?),
            I::PublicInput { guard } | I::PrivateInput { guard } if !self.is_on(guard)? => {
                self.put(ZERO)
            }
            I::PublicInput { .. } => self.memory.push(
                *self
                    .public
                    .next()
                    .ok_or("the public transcript has too few outputs")?,
            ),
            I::PrivateInput { .. } => self.memory.push(
                *self
                    .private
                    .next()
                    .ok_or("the private transcript is too short")?,
            ),
            I::Output { var } => self.communicated.push(self.at(var)?),
            I::DeclarePubInput { var } => {
                self.statement.push(self.at(var)?);
                self.declared += 1;
            }
            I::PiSkip { guard, count } => self.close_group(self.is_on(guard)?, count as usize)?,
        }
        Ok(())
    }

    /// The last `count` public inputs must be in the transcript, unless their branch was not taken.
    fn close_group(&mut self, is_taken: bool, count: usize) -> Checked<()> {
        let start = self
            .declared
            .checked_sub(count)
            .ok_or("it counts more public inputs than were declared")?;
        self.skips.push((!is_taken).then_some(count));
        if !is_taken || count == 0 {
            self.declared = start;
            return Ok(());
        }
        let expected = self.expected.get(start..self.declared);
        require(
            expected.is_some_and(|group| self.statement.ends_with(group)),
            "the public transcript has other inputs than the circuit computes",
        )
    }

    fn put(&mut self, value: impl Into<Fr>) {
        self.memory.push(value.into());
    }

    fn put_point(&mut self, point: Point) {
        let point = JubjubAffine::from(JubjubExtended::from(point.0));
        self.memory.extend([Fr(point.get_u()), Fr(point.get_v())]);
    }

    fn at(&self, index: u32) -> Checked<Fr> {
        self.memory
            .get(index as usize)
            .copied()
            .ok_or("it reads a value that does not exist yet")
    }

    fn all(&self, indices: &[u32]) -> Checked<Vec<Fr>> {
        indices.iter().map(|index| self.at(*index)).collect()
    }

    fn bit(&self, index: u32) -> Checked<bool> {
        let value = self.at(index)?;
        require(
            value == ZERO || value.0 == Fq::ONE,
            "a value must be 0 or 1",
        )?;
        Ok(value != ZERO)
    }

    fn is_on(&self, guard: Option<u32>) -> Checked<bool> {
        guard.map_or(Ok(true), |guard| self.bit(guard))
    }

    fn bounded(&self, index: u32, bits: u32) -> Checked<Fr> {
        require(bits < FIELD_BITS, "a bound may have at most 254 bits")?;
        let value = self.at(index)?;
        require(
            bits_of(value, 0, bits) == value,
            "a value has more bits than its bound",
        )?;
        Ok(value)
    }

    fn point(&self, x: u32, y: u32) -> Checked<Point> {
        let claimed = JubjubAffine::from_raw_unchecked(self.at(x)?.0, self.at(y)?.0);
        // Decompression gives the same point only if it is on the curve.
        let on_curve = JubjubAffine::from_bytes(claimed.to_bytes())
            .into_option()
            .filter(|point| *point == claimed);
        let point =
            on_curve.and_then(|point| JubjubExtended::from(point).into_subgroup().into_option());
        point
            .map(Point)
            .ok_or("two values are not a point of the curve's subgroup")
    }
}

fn require(holds: bool, fault: &'static str) -> Checked<()> {
    if holds { Ok(()) } else { Err(fault) }
}

/// The quotient and the remainder of a division by 2^bits.
fn divide(value: Fr, bits: u32) -> Checked<[Fr; 2]> {
    require(bits <= 248, "a remainder may have at most 248 bits")?;
    Ok([bits_of(value, bits, FIELD_BITS), bits_of(value, 0, bits)])
}

/// The number that the bits `from..to` of a value make.
fn bits_of(value: Fr, from: u32, to: u32) -> Fr {
    let (bytes, mut part) = (value.0.to_bytes_le(), [0; 32]);
    for (place, bit) in (from as usize..to as usize).enumerate() {
        part[place / 8] |= (bytes[bit / 8] >> (bit % 8) & 1) << (place % 8);
    }
    Fr(Fq::from_bytes_le(&part).expect("a part is at most the value"))
}
