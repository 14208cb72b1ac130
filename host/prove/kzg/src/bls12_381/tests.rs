//! Our prover beside stock's on random circuits, and a prover who cheats with encodings.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod random;

use std::{io, sync::Arc};

use aureole_backend::{JobWitness, Options, ProverKind};
use aureole_ir::Field;
use halo2_axiom::halo2curves::group::{Curve as _, Group as _, GroupEncoding};
use midnight_curves_03::{Bls12, G1Affine, G1Projective};
use midnight_proofs_08::transcript::{self, Hashable, Sampleable, TranscriptHash as _};

pub(crate) use self::random::Random;
use super::{POINT_BYTES, StockProver, keccak::Keccak, write_point};
use crate::{
    Curve, Error, Forgeable, Params, ProofFormat, ProvingKeys, VerifyingKeys, keys,
    params::{Pairing as _, Points},
};

/// A transcript that hashes and writes one value in another form, so that all later challenges fit that form.
#[derive(Clone)]
struct Cheat {
    hash: Keccak,
    /// All values so far but the key's hash and the numbers of inputs. That is the calldata of one witness.
    calldata: Vec<u8>,
    /// The values that are left out of it.
    skip: usize,
    /// Where the changed value begins.
    at: usize,
}

impl Random {
    pub(crate) fn keys(&self, prover: ProverKind) -> ProvingKeys<Forgeable> {
        let params = Params::make_forgeable_over(Curve::Bls12381, self.circuit.shape().k).unwrap();
        let options = Options {
            prover,
            ..Options::new(0)
        };
        ProvingKeys::with_options(Arc::clone(&self.circuit), Arc::new(params), options).unwrap()
    }

    /// The public inputs of so many witnesses, and their proof.
    pub(crate) fn proof(&self, keys: &ProvingKeys<Forgeable>, count: u32) -> (Vec<u8>, Vec<u8>) {
        let witnesses = Vec::from_iter((0..count).map(|seed| self.witness(seed.into())));
        let jobs = witnesses.iter().map(JobWitness::borrowed).collect();
        let proof = keys
            .prove_all(jobs, Box::new(|_| None), ProofFormat::Evm, None)
            .unwrap();
        (
            witnesses
                .iter()
                .flat_map(|it| it.public_inputs.clone())
                .collect(),
            proof.bytes,
        )
    }

    /// For each value of the calldata of one witness, calldata that is right but for that value's form. A scalar has
    /// the modulus added, and a point leaves the subgroup.
    pub(crate) fn cheats(&self, keys: &VerifyingKeys<Forgeable>) -> Vec<Vec<u8>> {
        let Points::Bls12381(points) = &keys.params.points else {
            unreachable!("the circuit is over this curve");
        };
        let (prover, _) = StockProver::new(&self.circuit, points).unwrap();
        let witness = [keys::columns(&self.circuit, &self.witness(0)).unwrap()];
        let (mut all, mut at) = (Vec::<Vec<u8>>::new(), 0);
        while all.first().is_none_or(|first| at < first.len()) {
            let skip = 1 + self.circuit.shape().instance_columns as usize;
            let cheat = Cheat {
                at,
                skip,
                ..transcript::Transcript::init()
            };
            all.push(prover.prove_into(cheat, &self.circuit, &witness).unwrap());
            let is_point = all[all.len() - 1]
                .get(at..at + POINT_BYTES)
                .and_then(Bls12::read_g1)
                .is_some();
            at += if is_point { POINT_BYTES } else { 32 };
        }
        all
    }
}

fn in_another_form(value: &[u8]) -> Vec<u8> {
    if let Some(point) = Bls12::read_g1(value) {
        // The group's order times a point of the curve leaves a part that no pairing sees.
        let mut of_the_curve = (4_u8..).filter_map(|x| {
            let mut compressed = <G1Affine as GroupEncoding>::Repr::default();
            (compressed.as_mut()[0], compressed.as_mut()[47]) = (0x80, x);
            G1Affine::from_bytes_unchecked(&compressed).into_option()
        });
        let outside = G1Projective::from(of_the_curve.next().unwrap());
        let bits = Field::Bls12381Scalar
            .modulus()
            .into_iter()
            .rev()
            .flat_map(|byte| (0..8).rev().map(move |bit| byte >> bit & 1));
        let unseen = bits.fold(G1Projective::identity(), |sum, bit| {
            if bit == 1 {
                sum.double() + outside
            } else {
                sum.double()
            }
        });
        assert!(!bool::from(unseen.is_identity()));
        return write_point(&(G1Projective::from(point) + unseen).to_affine()).into();
    }
    let mut carry = 0;
    let sum = value
        .iter()
        .rev()
        .zip(Field::Bls12381Scalar.modulus())
        .map(|(a, b)| {
            carry = (carry >> 8) + u16::from(*a) + u16::from(b);
            carry.to_le_bytes()[0]
        });
    Vec::from_iter(sum).into_iter().rev().collect()
}

impl transcript::Transcript for Cheat {
    type Hash = Keccak;

    fn init() -> Self {
        Self {
            hash: Keccak::init(),
            calldata: Vec::new(),
            skip: 0,
            at: 0,
        }
    }

    fn squeeze_challenge<T: Sampleable<Keccak>>(&mut self) -> T {
        T::sample(self.hash.squeeze())
    }

    fn common<T: Hashable<Keccak>>(&mut self, input: &T) -> io::Result<()> {
        let mut bytes = input.to_bytes();
        if self.skip > 0 {
            self.skip -= 1;
        } else {
            if self.calldata.len() == self.at {
                bytes = in_another_form(&bytes);
            }
            self.calldata.extend(&bytes);
        }
        self.hash.absorb(&bytes.into());
        Ok(())
    }

    fn write<T: Hashable<Keccak>>(&mut self, input: &T) -> io::Result<()> {
        self.common(input)
    }

    fn finalize(self) -> Vec<u8> {
        self.calldata
    }

    fn init_from_bytes(_: &[u8]) -> Self {
        unreachable!("a prover reads nothing")
    }

    fn read<T: Hashable<Keccak>>(&mut self) -> io::Result<T> {
        unreachable!("a prover reads nothing")
    }

    fn assert_empty(&mut self) -> io::Result<()> {
        unreachable!("a prover reads nothing")
    }
}

#[test]
fn stock_makes_the_same_key_and_accepts_the_proofs_of_both_provers() {
    for seed in 0..12 {
        let (random, count) = (Random::new(seed, seed as u32 % 4), 1 + seed as u32 % 3);
        let [own, stock] =
            [ProverKind::Aureole, ProverKind::Stock].map(|prover| random.keys(prover));
        assert_eq!(own.digest(), stock.digest(), "seed {seed}");
        for keys in [&own, &stock] {
            let (inputs, proof) = random.proof(keys, count);
            let verdicts =
                stock
                    .verifying()
                    .verify_batch_of(count, &[(&inputs, &proof)], ProofFormat::Evm);
            assert!(
                matches!(verdicts[..], [Ok(())]),
                "seed {seed}: {verdicts:?}"
            );
        }
    }
}

#[test]
fn a_batch_names_the_proof_of_a_witness_that_breaks_the_gate() {
    let random = Random::new(1, 2);
    let keys = random.keys(ProverKind::Aureole);
    let mut witnesses = Vec::from_iter((0..4).map(|seed| random.witness(seed)));
    witnesses[2].public_inputs[0] ^= 1;
    let proofs = Vec::from_iter(
        witnesses
            .iter()
            .map(|it| keys.prove(it, ProofFormat::Evm).unwrap()),
    );
    let batch = Vec::from_iter(
        witnesses
            .iter()
            .zip(&proofs)
            .map(|(it, proof)| (&*it.public_inputs, &**proof)),
    );
    let verdicts = keys.verifying().verify_batch(&batch, ProofFormat::Evm);
    assert!(
        matches!(verdicts[..], [Ok(()), Ok(()), Err(Error::Invalid), Ok(())]),
        "{verdicts:?}"
    );
}

#[test]
fn a_circuit_that_stocks_verifier_cannot_read_gets_no_key() {
    let mut circuit = Random::new(0, 0).circuit.circuit().clone();
    let queries = &mut circuit.constraint_system.advice_queries;
    let next = queries.iter().position(|it| it.rotation == 1);
    queries.swap(0, next.unwrap());
    let params = Arc::new(Params::make_forgeable_over(Curve::Bls12381, circuit.k).unwrap());
    let circuit = Arc::new(circuit.check(&aureole_ir::Limits::default()).unwrap());
    assert!(matches!(
        ProvingKeys::new(Arc::clone(&circuit), Arc::clone(&params)),
        Err(Error::Halo2 { .. })
    ));
    assert!(matches!(
        VerifyingKeys::new(circuit, params),
        Err(Error::Halo2 { .. })
    ));
}
