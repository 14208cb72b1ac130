//! A circuit's verifying key, and the verdict of Midnight's verifier.

use std::collections::{BTreeMap, BTreeSet};

use aureole_backend::{Error, KeyDigest, KeyFacts, Reason};
use aureole_ir::{self as ir, CheckedCircuit, Refusal};
use midnight_curves::{Bls12, Fq, G1Affine, G1Projective};
use midnight_proofs::{
    plonk::{ConstraintSystem, prepare},
    poly::{commitment::Guard, kzg::params::ParamsVerifierKZG},
    transcript::Transcript as _,
    utils::{SerdeFormat, helpers::ProcessedSerdeObject as _},
};
use midnight_zk_stdlib::{MidnightVK, ZkStdLib, ZkStdLibArch};
use sha2::{Digest as _, Sha256};

use crate::{Kzg, ParamsDir, Transcript, cost, failed, guard, stock::elements, system};

/// The first part of every key's digest. Digests are stored and signed, so it stays when the crates change.
const KEY_LABEL: &[u8] = b"aureole key of midnight, 1";

/// The verifying key that a circuit names.
#[derive(Debug)]
pub(crate) struct VerifyingKey {
    pub(crate) key: MidnightVK,
    /// As Midnight writes it, without a tag.
    pub(crate) bytes: Vec<u8>,
    pub(crate) facts: KeyFacts,
    params: ParamsVerifierKZG<Bls12>,
}

/// Refuses a circuit of another proof system.
pub(crate) fn settings(circuit: &CheckedCircuit) -> Result<ir::Midnight, Error> {
    match circuit.circuit().backend {
        ir::Backend::Midnight(settings) => Ok(settings),
        other => Err(Error::Backend {
            found: format!("{} over {}", other.name(), circuit.circuit().field.name()),
            expected: "midnight over bls12-381-scalar",
        }),
    }
}

/// The chips that a key names. ZKIR 2 chooses among the first three.
pub(crate) fn chips(key_header: [u8; 17]) -> Result<ZkStdLibArch, Error> {
    let chips = ZkStdLibArch::read(&mut &key_header[..]).ok();
    let others = |chips: &ZkStdLibArch| ZkStdLibArch {
        jubjub: false,
        poseidon: false,
        sha2_256: false,
        ..*chips
    };
    chips
        .filter(|chips| others(chips) == ZkStdLibArch::default())
        .ok_or_else(|| refusal("it names chips that ZKIR 2 does not have".into()))
}

/// The constraint system that a verifying key with this header has, and its number of trash arguments.
///
/// # Errors
/// If the header is not one of ZKIR 2.
pub fn constraint_system(key_header: [u8; 17]) -> Result<(ir::ConstraintSystem, u8), Error> {
    let mut system = ConstraintSystem::default();
    ZkStdLib::configure(&mut system, chips(key_header)?);
    Ok(system::describe(&system))
}

/// The verifier takes its gates from the key's header. With other gates, a plugin could have honest workers blamed
/// for invalid proofs.
pub(crate) fn check_gates(circuit: &CheckedCircuit) -> Result<(), Error> {
    let settings = settings(circuit)?;
    let (system, trash) = constraint_system(settings.key_header)?;
    match system == circuit.circuit().constraint_system && trash == settings.trash_arguments {
        true => Ok(()),
        false => Err(refusal(
            "its chips have another constraint system than the circuit".into(),
        )),
    }
}

fn refusal(detail: String) -> Error {
    Error::Refused(Refusal {
        code: "circuit.backend",
        item: "verifying key".into(),
        detail,
    })
}

impl VerifyingKey {
    /// The key with these commitments to the fixed and the permuted columns.
    pub(crate) fn with_commitments(
        circuit: &CheckedCircuit,
        params: &ParamsDir,
        fixed: &[G1Projective],
        permuted: &[G1Projective],
    ) -> Result<Self, Error> {
        const VERSION: u8 = 3;
        let (shape, mut bytes) = (circuit.shape(), settings(circuit)?.key_header.to_vec());
        bytes.extend(shape.instance_lengths.iter().sum::<u32>().to_le_bytes());
        bytes.extend([VERSION, shape.k as u8]);
        bytes.extend((fixed.len() as u32).to_le_bytes());
        for point in fixed.iter().chain(permuted) {
            point
                .write(&mut bytes, SerdeFormat::Processed)
                .map_err(failed("keygen_vk"))?;
        }
        Self::read(circuit, params, bytes)
    }

    /// Refuses any other key than the one that the circuit names.
    pub(crate) fn read(
        circuit: &CheckedCircuit,
        params: &ParamsDir,
        bytes: Vec<u8>,
    ) -> Result<Self, Error> {
        let (given, made): (_, [u8; 32]) =
            (settings(circuit)?.key_digest, Sha256::digest(&bytes).into());
        if given != made {
            let advice = match params.is_forgeable {
                true => "the unsafe setup cannot make keys of Midnight's ceremony",
                false => "send the key that was compiled with this ZKIR",
            };
            let [given, made] = [given, made].map(hex::encode);
            return Err(refusal(format!(
                "it has SHA-256 {given}, and the circuit's own key has {made}; {advice}"
            )));
        }
        let key = MidnightVK::read(&mut &bytes[..], SerdeFormat::Processed)
            .map_err(failed("keygen_vk"))?;
        let identity = [
            KEY_LABEL,
            &[params.is_forgeable.into()],
            &circuit.digest().0,
        ];
        let facts = KeyFacts {
            key_digest: KeyDigest(Sha256::digest(identity.concat()).into()),
            pinned_sha256: made,
            proof_bytes: proof_bytes(circuit),
            witness_bytes: 0,
            memory_bytes: 0,
            verifying_bytes: cost::verifying_key_bytes(circuit.shape()),
        };
        Ok(Self {
            key,
            bytes,
            facts,
            params: params.for_verifying()?,
        })
    }

    pub(crate) fn verify(
        &self,
        circuit: &CheckedCircuit,
        public_inputs: &[u8],
        proof: &[u8],
    ) -> Result<(), Reason> {
        circuit.check_public_inputs(public_inputs)?;
        let (expected, found) = (self.facts.proof_bytes, proof.len() as u64);
        if expected != found {
            return Err(Reason::ProofLength { expected, found });
        }
        const DURING: &str = "verify_proof";
        let verified = guard(DURING, || {
            let mut transcript = Transcript::init_from_bytes(proof);
            // The ledger leaves the committed instance column empty.
            let empty = G1Projective::from(G1Affine::default());
            let pairing = prepare(
                self.key.vk(),
                &[&[empty]],
                &[&[&elements(public_inputs)]],
                &mut transcript,
            )
            .map_err(failed(DURING))?;
            Ok(transcript.assert_empty().is_ok()
                && Guard::<Fq, Kzg>::verify(pairing, &self.params).is_ok())
        });
        verified.unwrap_or(false).then_some(()).ok_or(Reason::Proof)
    }
}

/// The one length of a circuit's proofs. Every circuit of the standard library has a lookup and several products.
fn proof_bytes(circuit: &CheckedCircuit) -> u64 {
    let (shape, system) = (circuit.shape(), &circuit.circuit().constraint_system);
    let trash = circuit.circuit().trash().len() as u32;
    let products = shape.permutation_columns.div_ceil(shape.degree - 2);
    // The opening has an evaluation for each set of rotations. Lookups and products give these four.
    let last = -1 - shape.blinding_factors as i32;
    let mut sets =
        BTreeSet::from([[0; 3], [0, 0, 1], [0, 0, -1], [0, 1, last]].map(BTreeSet::from));
    for queries in [&system.advice_queries, &system.fixed_queries] {
        let mut columns = BTreeMap::<u32, BTreeSet<i32>>::new();
        for query in queries {
            columns
                .entry(query.column)
                .or_default()
                .insert(query.rotation);
        }
        sets.extend(columns.into_values());
    }
    // The mask and the quotient's pieces are `degree` points, and the opening has two.
    let points = shape.advice_columns + 3 * shape.lookups + products + trash + shape.degree + 2;
    let of_key = shape.fixed_queries + shape.selectors + shape.permutation_columns;
    let of_witness = shape.advice_queries + 5 * shape.lookups + (3 * products - 1) + trash;
    // The committed instance column and the mask are evaluated once each.
    (48 * points + 32 * (of_key + of_witness + 2 + sets.len() as u32)).into()
}
