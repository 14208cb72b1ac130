//! The parameters, keys, proofs and mistakes of one release.

use std::{fs, hash::Hash, io, mem, sync::atomic::Ordering::SeqCst};

use blake2b_simd::{State, blake2b};
use ff::{FromUniformBytes, PrimeField, WithSmallOrderMulGroup};
use rand_chacha::ChaCha20Rng;
use rand_core::{OsRng, SeedableRng as _};

use super::{
    circuit::{SHAPE, Sample, Shape},
    curves::{Bls12, Fq, G1Projective, bn256, serde::SerdeObject},
    proofs::{
        circuit::Value,
        plonk::*,
        poly::{
            commitment::{Guard as _, PolynomialCommitmentScheme},
            kzg::{KZGCommitmentScheme, params::ParamsKZG},
        },
        transcript::*,
        utils::SerdeFormat::{Processed, RawBytes},
    },
};

const SECRET: u64 = 0x5ec2_e7a1_9d03_44b7;

/// A transcript of the user's own, which skips every other challenge.
#[derive(Clone)]
struct Own(CircuitTranscript<State>);

impl Transcript for Own {
    type Hash = State;

    fn init() -> Self {
        Self(Transcript::init())
    }

    fn init_from_bytes(bytes: &[u8]) -> Self {
        Self(Transcript::init_from_bytes(bytes))
    }

    fn squeeze_challenge<T: Sampleable<State>>(&mut self) -> T {
        self.0.squeeze_challenge::<T>();
        self.0.squeeze_challenge()
    }

    fn common<T: Hashable<State>>(&mut self, input: &T) -> io::Result<()> {
        self.0.common(input)
    }

    fn read<T: Hashable<State>>(&mut self) -> io::Result<T> {
        self.0.read()
    }

    fn write<T: Hashable<State>>(&mut self, input: &T) -> io::Result<()> {
        self.0.write(input)
    }

    fn finalize(self) -> Vec<u8> {
        self.0.finalize()
    }

    fn assert_empty(&mut self) -> io::Result<()> {
        self.0.assert_empty()
    }
}

struct Keys<'a, F: PrimeField, CS: PolynomialCommitmentScheme<F>>(
    &'a CS::Parameters,
    ProvingKey<F, CS>,
);

type Bls<'a> = Keys<'a, Fq, KZGCommitmentScheme<Bls12>>;

fn sample<F: PrimeField>() -> Sample<F> {
    Sample {
        secret: Value::known(F::from(SECRET)),
        digit: 3,
        rows: 50,
    }
}

impl<'a, F, CS> Keys<'a, F, CS>
where
    F: WithSmallOrderMulGroup<3> + FromUniformBytes<64> + SerdeObject + Ord + Hash,
    F: Hashable<State> + Sampleable<State>,
    CS: PolynomialCommitmentScheme<F, Commitment: Hashable<State>>,
{
    fn new(params: &'a CS::Parameters, k: u32, shape: Shape) -> Self {
        SHAPE.set(shape);
        let vk = keygen_vk_with_k::<F, CS, _>(params, &sample::<F>(), k).unwrap();
        let key = keygen_pk(vk, &sample::<F>()).unwrap();
        for format in [Processed, RawBytes] {
            let digest = blake2b(&key.to_bytes(format));
            println!("{shape:?}: {} {digest:?}", key.bytes_length(format));
        }
        Self(params, key)
    }

    fn read(&self, bytes: &[u8]) -> io::Result<Self> {
        let key = ProvingKey::<F, CS>::from_bytes::<Sample<F>>(
            bytes,
            RawBytes,
            #[cfg(feature = "circuit-params")]
            (),
        )?;
        assert!(key.to_bytes(RawBytes) == bytes);
        Ok(Self(self.0, key))
    }

    /// Returns whether the patched program's proof is valid.
    fn prove(
        &self,
        name: &str,
        circuits: &[Sample<F>],
        committed: usize,
        columns: &[&[F]],
    ) -> Result<bool, Error> {
        let (Self(params, key), mut transcript) = (self, Own::init());
        let (first, second) = in_order!()(&mut transcript, OsRng);
        crate::IS_SECRET_FREED.store(false, SeqCst);
        let proved = create_proof::<F, CS, Own, _>(
            params,
            key,
            circuits,
            #[cfg(feature = "committed-instances")]
            committed,
            &vec![columns; circuits.len()],
            first,
            second,
        );
        let is_freed = crate::IS_SECRET_FREED.load(SeqCst);
        let has_cosets = format!("{key:?}").contains("cosets: [Polynomial");
        let log = mem::take(&mut *crate::LOG.lock().unwrap());
        println!("note on {name}: {log}; cosets: {has_cosets}; secret freed: {is_freed}");
        println!("{name}: {proved:?}");
        proved?;
        let file = format!("{} {name}", module_path!().replace(':', ""));
        if crate::is_patched() {
            fs::write(&file, transcript.finalize())?;
        }

        let (vk, mut proof) = (key.get_vk(), Own::init_from_bytes(&fs::read(file)?));
        let (hidden, public) = columns.split_at(committed);
        #[cfg(feature = "committed-instances")]
        let hidden = Vec::from_iter(
            hidden
                .iter()
                .map(|it| commit_to_instances::<F, CS>(params, vk.get_domain(), it)),
        );
        // The verifier tells commitments apart by their addresses.
        let _hidden = vec![hidden; circuits.len()];
        let guard = prepare::<F, CS, Own>(
            vk,
            #[cfg(feature = "committed-instances")]
            &Vec::from_iter(_hidden.iter().map(Vec::as_slice)),
            &vec![public; circuits.len()],
            &mut proof,
        )?;
        proof.assert_empty()?;
        Ok(guard.verify(&CS::get_verifier_params(params)).is_ok())
    }

    /// The same for so many circuits with a right witness.
    fn is_valid(&self, name: &str, circuits: usize, committed: usize) -> bool {
        let [public, hidden] = [1, SECRET].map(|first| [first, 3].map(F::from));
        let mut columns = vec![&public[..]; SHAPE.get().instances()];
        columns[..committed].fill(&hidden);
        self.prove(name, &vec![sample(); circuits], committed, &columns)
            .unwrap()
    }
}

fn mistakes(keys: &Bls<'_>) {
    let (good, column) = (sample::<Fq>(), [Fq::from(3); 64]);
    let (digit, rows, secret) = (4, 60, Value::unknown());
    for (name, circuit, columns, length) in [
        ("a failed lookup", Sample { digit, ..good }, 2, 2),
        ("too many rows", Sample { rows, ..good }, 2, 2),
        ("no witness", Sample { secret, ..good }, 2, 2),
        ("too few columns", good, 1, 2),
        ("a short column", good, 2, 1),
        ("a long column", good, 2, 64),
    ] {
        let columns = vec![&column[..length]; columns];
        keys.prove(name, &[circuit], 0, &columns).unwrap_err();
    }
    let columns = [&column[..2], &column[..1]];
    assert!(!keys.prove("a false gate", &[good], 0, &columns).unwrap());
    if cfg!(feature = "committed-instances") {
        keys.prove("3 of 2 committed", &[good], 3, &columns)
            .unwrap_err();
    }

    let mut bytes = keys.1.to_bytes(RawBytes);
    println!("{}", keys.read(&bytes[..bytes.len() - 1]).err().unwrap());
    // Upstream panics at a key whose k is not that of its columns.
    if crate::is_patched() {
        bytes[1] += 1;
        let error = keys.read(&bytes).err().unwrap();
        assert!(error.to_string().contains("make the key again"));
    }
}

pub fn run() {
    let secret = Fq::from(SECRET);
    crate::SECRET.get_or_init(|| [secret.to_repr(), secret.to_raw_bytes().try_into().unwrap()]);
    let seeded = || ChaCha20Rng::seed_from_u64(7);
    let large = ParamsKZG::<Bls12>::unsafe_setup(9, seeded());
    let (mut params, mut bytes) = (large.clone(), Vec::new());
    params.downsize(6);
    large.write_custom(&mut bytes, RawBytes).unwrap();
    params.write_custom(&mut bytes, RawBytes).unwrap();
    println!("parameters: {:?}", blake2b(&bytes));

    let one = usize::from(cfg!(feature = "committed-instances"));
    // With truncated challenges, the verifier of 0.8 panics at a committed column that is read on another row.
    let two = 2 * one - usize::from(cfg!(feature = "truncated-challenges"));
    for (columns, committed) in [(0, 0), (1, 0), (1, one), (3, two), (2, one)] {
        let keys = Bls::new(&params, 6, Shape::Instances(columns));
        assert!(keys.is_valid(&format!("{committed} of {columns} committed"), 1, committed));
    }
    let plain = Shape::Instances(2);
    let keys = Bls::new(&params, 6, plain);
    let read = keys.read(&keys.1.to_bytes(RawBytes)).unwrap();
    assert!(read.is_valid("two circuits with a read key", 2, 0));
    // Here upstream's prover hashes the instances in another order than its verifier.
    let is_valid = keys.is_valid("two circuits with both kinds of instance", 2, one);
    assert_eq!(is_valid, !cfg!(feature = "truncated-challenges"));
    mistakes(&keys);
    assert!(Bls::new(&params, 6, Shape::Wide).is_valid("wide", 1, one));

    for shape in [
        Shape::Challenge,
        Shape::SecondPhase,
        Shape::Unblinded,
        Shape::FarRotation,
    ] {
        let keys = Bls::new(&params, 6, shape);
        let read = keys.read(&keys.1.to_bytes(RawBytes)).unwrap();
        assert!(keys.is_valid(&format!("{shape:?}"), 1, one));
        if shape == Shape::Unblinded {
            assert!(keys.is_valid("Unblinded again", 1, one));
            assert!(read.is_valid("Unblinded with a read key", 1, one));
        }
    }
    let other = ParamsKZG::<bn256::Bn256>::unsafe_setup(6, seeded());
    let keys = Keys::<bn256::Fr, KZGCommitmentScheme<bn256::Bn256>>::new(&other, 6, plain);
    assert!(keys.is_valid("BN254", 1, one));

    // Only the choice of the prover is of interest here, so these proofs end early for lack of instance columns.
    let zeros = vec![G1Projective::default(); 64];
    let zeros = ParamsKZG::<Bls12>::from_parts(6, zeros, None, params.g2(), params.s_g2());
    for (name, params, k, shape) in [
        ("ManyAdditive", &large, 9, Shape::ManyAdditive),
        ("larger parameters", &large, 6, plain),
        ("parameters at infinity", &zeros, 6, plain),
    ] {
        let keys = Bls::new(params, k, shape);
        keys.prove(name, &[sample()], 0, &[]).unwrap_err();
    }
}
