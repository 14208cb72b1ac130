//! Verifies proofs with stock halo2, after a look at their lengths and encodings.

use aureole_backend::{Reason, Sieve, Verdict, split_public_inputs};
use aureole_ir::CheckedCircuit;
use halo2_proofs::{
    plonk::{BatchVerifier, SingleVerifier, verify_proof},
    transcript::{Blake2bRead, Challenge255},
};
use pasta_curves::{EqAffine, Fp};

use crate::{Error, VerifyingKeys, limits::BATCH_MAX, rebuild::guard, values};

/// Shared by all batches, because the next one is likely to have as many invalid proofs as the last.
static SIEVE: Sieve = Sieve::new();

/// A proof whose lengths are right, on its way into halo2.
struct Item<'a> {
    index: usize,
    /// The instance columns of each witness.
    instances: Vec<Vec<Vec<Fp>>>,
    proof: &'a [u8],
}

impl VerifyingKeys {
    /// Verifies one proof of so many witnesses. The circuit is the one that the key was made of.
    ///
    /// # Errors
    /// When halo2 panics. A bad proof is a verdict.
    pub fn verify(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        public_inputs: &[u8],
        proof: &[u8],
    ) -> Result<Verdict, Error> {
        match item(circuit, self, witnesses, 0, (public_inputs, proof))? {
            Ok(item) => verify_one(self, &item),
            Err(reason) => Ok(Verdict::Invalid { reason }),
        }
    }

    /// Verifies proofs of so many witnesses each, sharing the one large MSM. A pair has the public inputs and the proof.
    ///
    /// # Errors
    /// As [`VerifyingKeys::verify`].
    pub fn verify_batch(
        &self,
        circuit: &CheckedCircuit,
        witnesses: u32,
        proofs: &[(&[u8], &[u8])],
    ) -> Result<Vec<Verdict>, Error> {
        let mut verdicts = vec![Verdict::Valid; proofs.len()];
        let mut items = Vec::with_capacity(proofs.len());
        for (index, claim) in proofs.iter().enumerate() {
            match item(circuit, self, witnesses, index, *claim)? {
                Ok(item) => items.push(item),
                Err(reason) => set(&mut verdicts, index, Verdict::Invalid { reason }),
            }
        }
        for batch in items.chunks(BATCH_MAX) {
            let valid = SIEVE.sift(batch.len(), |group| match &batch[group] {
                [item] => verify_one(self, item).map(|verdict| verdict.is_valid()),
                group => all_valid(self, group),
            })?;
            for (item, _) in batch.iter().zip(valid).filter(|(_, valid)| !valid) {
                let reason = Reason::Proof;
                set(&mut verdicts, item.index, Verdict::Invalid { reason });
            }
        }
        Ok(verdicts)
    }
}

/// Passes the instance columns of several witnesses in the form that halo2 takes.
pub(crate) fn with_slices<T>(instances: &[Vec<Vec<Fp>>], work: impl FnOnce(&[&[&[Fp]]]) -> T) -> T {
    let columns: Vec<Vec<&[Fp]>> = instances
        .iter()
        .map(|columns| columns.iter().map(Vec::as_slice).collect())
        .collect();
    work(&columns.iter().map(Vec::as_slice).collect::<Vec<_>>())
}

/// Looks at lengths and encodings, before anything is computed.
fn item<'a>(
    circuit: &CheckedCircuit,
    keys: &VerifyingKeys,
    witnesses: u32,
    index: usize,
    (public_inputs, proof): (&[u8], &'a [u8]),
) -> Result<Result<Item<'a>, Reason>, Error> {
    let expected = keys.facts().proof_bytes_of(witnesses);
    let found = proof.len().try_into().unwrap_or(u64::MAX);
    if found != expected {
        return Ok(Err(Reason::ProofLength { expected, found }));
    }
    let parts = match split_public_inputs(circuit, witnesses, public_inputs) {
        Ok(parts) => parts.into_iter(),
        Err(refusal) => return Ok(Err(refusal.into())),
    };
    let instances = parts.map(|part| values::instance(circuit.circuit(), part));
    Ok(Ok(Item {
        index,
        instances: instances.collect::<Result<_, _>>()?,
        proof,
    }))
}

fn verify_one(keys: &VerifyingKeys, item: &Item<'_>) -> Result<Verdict, Error> {
    let result = guard("verify_proof", || {
        let strategy = SingleVerifier::new(&keys.params);
        let mut transcript = Blake2bRead::<_, EqAffine, Challenge255<_>>::init(item.proof);
        with_slices(&item.instances, |instances| {
            verify_proof(
                &keys.params,
                &keys.key,
                strategy,
                instances,
                &mut transcript,
            )
        })
    })?;
    Ok(match result {
        Ok(()) => Verdict::Valid,
        Err(error) => {
            tracing::debug!(%error, "a proof does not verify");
            Verdict::Invalid {
                reason: Reason::Proof,
            }
        }
    })
}

fn all_valid(keys: &VerifyingKeys, batch: &[Item<'_>]) -> Result<bool, Error> {
    let mut verifier = BatchVerifier::<EqAffine>::new();
    for item in batch {
        verifier.add_proof(item.instances.clone(), item.proof.to_vec());
    }
    guard("batch verification", || {
        verifier.finalize(&keys.params, &keys.key)
    })
}

fn set(verdicts: &mut [Verdict], index: usize, verdict: Verdict) {
    if let Some(slot) = verdicts.get_mut(index) {
        *slot = verdict;
    }
}
