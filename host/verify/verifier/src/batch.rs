//! Verifies files in groups. The files of a group have one circuit and one key, and their proofs are checked together.

#[cfg(test)]
mod tests;

use std::cell::OnceCell;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, LazyLock};

use aureole_backend::circuit_limits;
use aureole_ipa::K_MAX;
use aureole_ir::{CheckedCircuit, Circuit};
use aureole_proof_file::{Bytes, CircuitBytes, KeyFile, ProofFile};

use crate::cache::Cache;
use crate::check::{Case, Stage};
use crate::keys::{Fault, Key};
use crate::limits::KEPT_KEYS_BYTES;
use crate::{Error, Options, Parameters, Recipient, Verdict, work};

static KEYS: LazyLock<Cache<Key>> = LazyLock::new(|| Cache::new(KEPT_KEYS_BYTES));

/// One file of [`verify_many`], with the arguments of [`verify_with`].
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// The sender's file.
    pub file: &'a ProofFile,
    /// What the recipient trusts and expects.
    pub recipient: &'a Recipient,
    /// The recipient's further demands.
    pub options: &'a Options,
}

/// The bytes that decide a file's circuit and key.
#[derive(PartialEq, Eq, Hash)]
enum KeySource<'a> {
    KeyFile(&'a KeyFile),
    ProofFile {
        circuit: &'a CircuitBytes,
        verifying_key: Option<&'a Bytes>,
    },
}

/// What the files with one [`KeySource`] and one number of inputs share. The first file that needs a part fills it in.
pub(crate) struct Group<'a> {
    keys: &'a Cache<Key>,
    pub(crate) parameters: &'a dyn Parameters,
    circuit: OnceCell<ReadCircuit>,
    key: OnceCell<Arc<Key>>,
}

struct ReadCircuit {
    checked: CheckedCircuit,
    /// The estimated nanoseconds of reading it.
    work: u128,
}

/// Verifies a file. Accept its proof only if the verdict's outcome is [`Verified`](crate::Outcome::Verified).
///
/// The process [keeps the key](KEPT_KEYS_BYTES), so a later file of the same circuit takes much less time.
///
/// For a circuit over BN254 of a degree above 5, halo2-axiom needs `MAX_DEGREE=129` in the environment.
///
/// # Errors
/// When the file cannot be checked: it is malformed or too much work, its parameters cannot be had, or an
/// expectation cannot be read.
pub fn verify(
    file: &ProofFile,
    recipient: &Recipient,
    parameters: &dyn Parameters,
) -> Result<Verdict, Error> {
    verify_with(file, recipient, &Options::default(), parameters)
}

/// As [`verify`], with a published file, key files, a key of the recipient's own, or another limit on the work.
///
/// # Errors
/// As [`verify`].
pub fn verify_with(
    file: &ProofFile,
    recipient: &Recipient,
    options: &Options,
    parameters: &dyn Parameters,
) -> Result<Verdict, Error> {
    let request = Request {
        file,
        recipient,
        options,
    };
    let mut results = Group::new(&KEYS, parameters).verify(&[request]);
    results.pop().unwrap_or_else(no_result)
}

/// Returns what [`verify_with`] would for each request, in order. The proofs of one circuit are checked together and on
/// all cores, which takes a fraction of the time. Only one circuit is unpacked at a time.
#[must_use]
pub fn verify_many(
    requests: &[Request<'_>],
    parameters: &dyn Parameters,
) -> Vec<Result<Verdict, Error>> {
    in_groups(&KEYS, requests, parameters)
}

fn in_groups(
    keys: &Cache<Key>,
    requests: &[Request<'_>],
    parameters: &dyn Parameters,
) -> Vec<Result<Verdict, Error>> {
    let mut groups = HashMap::<_, Vec<usize>>::new();
    for (index, request) in requests.iter().enumerate() {
        let shared = (request.key_source(), request.file.inputs);
        groups.entry(shared).or_default().push(index);
    }
    // The caller's `Parameters` get the same calls in every run.
    let mut groups = Vec::from_iter(groups.into_values());
    groups.sort_unstable();

    let mut results = BTreeMap::new();
    for indices in groups {
        let members = Vec::from_iter(indices.iter().map(|&index| requests[index]));
        let verdicts = Group::new(keys, parameters).verify(&members);
        results.extend(indices.into_iter().zip(verdicts));
    }
    results.into_values().collect()
}

/// A proof without a result must never pass.
fn no_result<T>() -> Result<T, Error> {
    Err(Error::key("the proof system returned no result"))
}

// === impl Request ===

impl<'a> Request<'a> {
    /// The file's digest only picks among the recipient's keys. The proof is then verified under that key.
    pub(crate) fn key_file(&self) -> Option<&'a KeyFile> {
        let mut key_files = self.options.key_files.as_deref()?.iter();
        key_files.find(|key| key.key_digest == self.file.key_digest)
    }

    fn key_source(&self) -> KeySource<'a> {
        match self.key_file() {
            Some(key_file) => KeySource::KeyFile(key_file),
            None => KeySource::ProofFile {
                circuit: &self.file.circuit,
                verifying_key: self.file.verifying_key.as_ref(),
            },
        }
    }
}

// === impl Group ===

impl<'a> Group<'a> {
    fn new(keys: &'a Cache<Key>, parameters: &'a dyn Parameters) -> Self {
        Self {
            keys,
            parameters,
            circuit: OnceCell::new(),
            key: OnceCell::new(),
        }
    }

    fn verify(&self, requests: &[Request<'_>]) -> Vec<Result<Verdict, Error>> {
        let stages = Vec::from_iter(requests.iter().map(|&request| Stage::of(request, self)));
        let awaiting = stages.iter().filter_map(|stage| match stage {
            Ok(Stage::AwaitsProof(case)) => Some(&**case),
            _ => None,
        });
        let mut faults = self.check_proofs(&Vec::from_iter(awaiting)).into_iter();
        let conclude = |stage: Result<Stage<'_>, Error>| match stage? {
            Stage::Refused(verdict) => Ok(*verdict),
            Stage::AwaitsProof(case) => case.conclude(faults.next().unwrap_or_else(no_result)?),
        };
        stages.into_iter().map(conclude).collect()
    }

    fn check_proofs(&self, cases: &[&Case<'_>]) -> Vec<Result<Fault, Error>> {
        let (Some(key), Some(first)) = (self.key.get(), cases.first()) else {
            return Vec::new();
        };
        let claims = Vec::from_iter(cases.iter().map(|case| case.statement.claim()));
        key.verify(first.statement.circuit, first.statement.witnesses, &claims)
    }

    /// The group's circuit, if reading it is within this recipient's limit on work.
    pub(crate) fn circuit(
        &self,
        bytes: &CircuitBytes,
        max_work: u64,
    ) -> Result<&CheckedCircuit, Error> {
        if let Some(read) = self.circuit.get() {
            work::admit(read.work, max_work)?;
            return Ok(&read.checked);
        }
        let bytes = bytes.bytes()?;
        let work = work::of_reading(&bytes);
        work::admit(work, max_work)?;
        let circuit = Circuit::decode(&bytes)?;
        drop(bytes);
        let checked = circuit.check(&circuit_limits(K_MAX))?;
        let read = self.circuit.get_or_init(|| ReadCircuit { checked, work });
        Ok(&read.checked)
    }

    /// The group's key, which `find` takes from the kept ones or adds to them.
    pub(crate) fn key(
        &self,
        find: impl FnOnce(&Cache<Key>) -> Result<Arc<Key>, Error>,
    ) -> Result<&Key, Error> {
        if let Some(key) = self.key.get() {
            return Ok(key);
        }
        let key = find(self.keys)?;
        Ok(self.key.get_or_init(|| key))
    }
}
