//! Proves circuits of halo2-base and halo2-ecc through their own calls and those of snark-verifier-sdk, which
//! verifies each proof that it makes. Stock's proofs cannot be repeated, so this prints their lengths and keys.

use halo2_base::{
    gates::{
        GateInstructions as _, RangeInstructions as _,
        circuit::{CircuitBuilderStage, builder::BaseCircuitBuilder},
    },
    halo2_proofs::{
        halo2curves::{
            bn256::{Bn256, Fr, G1Affine},
            ff::Field as _,
            secp256k1::{Fp, Fq, Secp256k1Affine},
        },
        plonk::ProvingKey,
        poly::kzg::commitment::ParamsKZG,
    },
    utils::{
        fs::gen_srs,
        testing::{check_proof_with_instances, gen_proof_with_instances},
    },
};
use halo2_ecc::{
    ecc::{EccChip, ecdsa::ecdsa_verify_no_pubkey_check},
    fields::FieldChip as _,
    secp256k1::{FpChip, FqChip},
};
use rand::{SeedableRng as _, rngs::StdRng};
use snark_verifier_sdk::{
    CircuitExt as _, SHPLONK, Snark,
    evm::{evm_verify, gen_evm_proof_shplonk, gen_evm_verifier_shplonk},
    gen_pk,
    halo2::{
        aggregation::{AggregationCircuit, AggregationConfigParams, VerifierUniversality},
        gen_snark_shplonk,
    },
};

type Builder = BaseCircuitBuilder<Fr>;

/// A circuit with its key.
struct Keyed<'a> {
    params: &'a ParamsKZG<Bn256>,
    key: ProvingKey<G1Affine>,
    witness: Box<dyn Fn() -> Builder>,
    public: Vec<Vec<Fr>>,
}

impl<'a> Keyed<'a> {
    fn new(params: &'a ParamsKZG<Bn256>, k: usize, fill: fn(&mut Builder)) -> Self {
        let mut layout = Builder::new(false)
            .use_k(k)
            .use_lookup_bits(k - 1)
            .use_instance_columns(1);
        fill(&mut layout);
        let shape = layout.calculate_params(Some(10));
        let key = gen_pk(params, &layout, None);
        println!("same: {:?}", key.get_vk().transcript_repr());
        let (public, breaks) = (layout.instances(), layout.break_points());
        let witness = Box::new(move || {
            let mut builder = Builder::prover(shape.clone(), breaks.clone());
            fill(&mut builder);
            builder
        });
        Self {
            params,
            key,
            witness,
            public,
        }
    }

    /// As the tests of halo2-base and halo2-ecc prove.
    fn proof(&self) -> Vec<u8> {
        gen_proof_with_instances(self.params, &self.key, (self.witness)(), &[&self.public[0]])
    }

    fn check(&self, proof: &[u8]) {
        check_proof_with_instances(
            self.params,
            self.key.get_vk(),
            proof,
            &[&self.public[0]],
            true,
        );
        println!("same: {}", proof.len());
    }

    fn snark(&self) -> Snark {
        gen_snark_shplonk(self.params, &self.key, (self.witness)(), None::<&str>)
    }
}

/// Range checks, and products of full size.
fn products(builder: &mut Builder, count: u64, bits: usize) {
    let (chip, cells) = (builder.range_chip(), builder.main(0));
    let mut state = cells.load_witness(Fr::from(3));
    for index in 1..=count {
        let word = cells.load_witness(Fr::from(
            index.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - bits),
        ));
        chip.range_check(cells, word, bits);
        state = chip.gate().mul_add(cells, state, state, word);
    }
    builder.assigned_instances[0].push(state);
}

/// Publishes the verdict on a random signature, which costs as much as a valid one.
fn ecdsa(builder: &mut Builder) {
    let (range, cells, mut rng) = (
        builder.range_chip(),
        builder.main(0),
        StdRng::seed_from_u64(7),
    );
    let (base, scalars) = (FpChip::new(&range, 90, 3), FqChip::new(&range, 90, 3));
    let [r, s, hash] = [(); 3].map(|()| scalars.load_private(cells, Fq::random(&mut rng)));
    let (curve, signer) = (EccChip::new(&base), Secp256k1Affine::random(rng));
    let signer = curve.load_private_unchecked(cells, (signer.x, signer.y));
    let verdict = ecdsa_verify_no_pubkey_check::<_, Fp, Fq, Secp256k1Affine>(
        &curve, cells, signer, r, s, hash, 4, 4,
    );
    builder.assigned_instances[0].push(verdict);
}

fn first_proof<'a>(name: &str, keyed: impl FnOnce() -> Keyed<'a>) -> Keyed<'a> {
    let (proof, circuit) = measure::call(&format!("{name}, key and first proof"), 1, || {
        let circuit = keyed();
        (measure::call(name, 1, || circuit.proof()), circuit)
    });
    circuit.check(&proof);
    circuit
}

fn both_transcripts(circuit: &Keyed<'_>) {
    let Keyed {
        params,
        key,
        witness,
        public,
    } = circuit;
    let snark = measure::call("gen_snark_shplonk", 1, || circuit.snark());
    let proof = measure::call("gen_evm_proof_shplonk", 1, || {
        gen_evm_proof_shplonk(params, key, witness(), public.clone())
    });
    println!("same: {} {}", snark.proof.len(), proof.len());
    let contract = gen_evm_verifier_shplonk::<Builder>(params, key.get_vk(), vec![1], None);
    evm_verify(contract.clone(), public.clone(), proof.clone()).unwrap();
    evm_verify(contract, vec![vec![Fr::ONE]], proof).unwrap_err();
}

fn aggregate(snark: &Snark) {
    let params = gen_srs(16);
    let circuit = |stage, shape| {
        AggregationCircuit::new::<SHPLONK>(
            stage,
            shape,
            &params,
            [snark.clone()],
            VerifierUniversality::None,
        )
    };
    let shape = AggregationConfigParams {
        degree: 16,
        lookup_bits: 15,
        ..Default::default()
    };
    let outer = measure::call("aggregation, key and first proof", 1, || {
        let mut layout = circuit(CircuitBuilderStage::Keygen, shape);
        let shape = layout.calculate_params(Some(10));
        let (key, breaks) = (gen_pk(&params, &layout, None), layout.break_points());
        drop(layout);
        measure::call("aggregation", 1, || {
            let witness = circuit(CircuitBuilderStage::Prover, shape).use_break_points(breaks);
            gen_snark_shplonk(&params, &key, witness, None::<&str>)
        })
    });
    println!("same: {}", outer.proof.len());
}

fn main() {
    let params = gen_srs(5);
    let tiny = Keyed::new(&params, 5, |builder| products(builder, 1, 8));
    if measure::has_argument("flat") {
        return measure::memory_is_flat(|| tiny.proof());
    }
    // By rising memory, because a process has one peak.
    let params = gen_srs(14);
    both_transcripts(&first_proof("halo2-base", || {
        Keyed::new(&params, 14, |builder| products(builder, 2500, 64))
    }));
    let params = gen_srs(15);
    first_proof("halo2-ecc", || Keyed::new(&params, 15, ecdsa));
    aggregate(&tiny.snark());
}
