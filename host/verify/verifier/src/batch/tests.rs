//! Kept keys and batches give each file the verdict that it gets alone.

#![allow(clippy::unwrap_used, reason = "a test stops at the first broken fact")]

use std::sync::Barrier;
use std::thread;

use rayon::prelude::*;

use super::*;
use crate::{Cause, Computed, Outcome, PastaParams, ReasonCode};

/// The usual parameters with two points swapped.
struct Swapped;

impl Parameters for Swapped {
    fn pasta(&self, circuit: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        let mut bytes = Vec::new();
        Computed.pasta(circuit)?.write(&mut bytes)?;
        let last_two = bytes.len() - 64;
        bytes[last_two..].rotate_left(32);
        Ok(Arc::new(PastaParams::read(&mut bytes.as_slice())?))
    }
}

struct Declining;

impl Parameters for Declining {
    fn pasta(&self, _: &CheckedCircuit) -> Result<Arc<PastaParams>, Cause> {
        Err("too large".into())
    }
}

fn vector(name: &str) -> ProofFile {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/vectors");
    ProofFile::read(&std::fs::read(format!("{folder}/{name}.json")).unwrap()).unwrap()
}

fn judge_all(
    keys: &Cache<Key>,
    files: &[ProofFile],
    parameters: &dyn Parameters,
) -> Vec<Result<Verdict, Error>> {
    let recipient = &Recipient::default();
    let options = &Options::default();
    let requests = files.iter().map(|file| Request {
        file,
        recipient,
        options,
    });
    in_groups(keys, &Vec::from_iter(requests), parameters)
}

fn judge(keys: &Cache<Key>, file: ProofFile, parameters: &dyn Parameters) -> Verdict {
    judge_all(keys, &[file], parameters).remove(0).unwrap()
}

#[test]
fn many_files_and_later_calls_make_one_key_for_each_circuit() {
    let keys = Cache::new(KEPT_KEYS_BYTES);
    let mut repacked = vector("range");
    repacked.circuit = CircuitBytes::plain(repacked.circuit.bytes().unwrap().into_owned());
    let files = [
        vector("range"),
        vector("look-alike-range"),
        repacked,
        vector("range"),
    ];
    for _ in 0..2 {
        let verdicts = judge_all(&keys, &files, &Computed);
        let holds = Vec::from_iter(verdicts.into_iter().map(|verdict| verdict.unwrap().holds()));
        assert_eq!(holds, [true, false, true, true]);
        assert_eq!(keys.made(), 2);
    }
}

#[test]
fn threads_that_need_the_same_key_make_it_once() {
    const THREADS: usize = 4;
    let keys = Cache::new(KEPT_KEYS_BYTES);
    let start = Barrier::new(THREADS);
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                let file = vector("range");
                start.wait();
                assert!(judge(&keys, file, &Computed).holds());
            });
        }
    });
    assert_eq!(keys.made(), 1);
}

#[test]
fn jobs_of_the_pool_that_halo2_uses_do_not_wait_for_each_other() {
    let keys = Cache::new(KEPT_KEYS_BYTES);
    let files = vec![vector("range"); 8].into_par_iter();
    assert!(files.all(|file| judge(&keys, file, &Computed).holds()));
}

#[test]
fn a_file_that_names_the_digest_of_a_kept_key_gets_the_key_of_its_own_circuit() {
    let keys = Cache::new(KEPT_KEYS_BYTES);
    assert!(judge(&keys, vector("range"), &Computed).holds());
    let mut file = vector("range");
    file.circuit = vector("look-alike-range").circuit;
    let verdict = judge(&keys, file, &Computed);
    assert_eq!(verdict.reason.unwrap().code, ReasonCode::KeyDigest);
    assert_eq!(keys.made(), 2);
}

#[test]
fn a_kept_key_serves_no_caller_with_other_parameters() {
    let keys = Cache::new(KEPT_KEYS_BYTES);
    assert!(judge(&keys, vector("range"), &Computed).holds());
    let swapped = judge(&keys, vector("range"), &Swapped);
    assert_eq!(swapped.outcome, Outcome::Invalid);
    let declined = judge_all(&keys, &[vector("range")], &Declining).remove(0);
    assert!(matches!(declined, Err(Error::Parameters(_))));
    assert!(judge(&keys, vector("range"), &Computed).holds());
    assert_eq!(keys.made(), 2);
}

#[test]
fn the_kept_keys_stay_within_their_limit_and_a_dropped_one_is_made_again() {
    let roomy = Cache::new(KEPT_KEYS_BYTES);
    let both = [vector("range"), vector("look-alike-range")];
    judge_all(&roomy, &both, &Computed);
    let bytes_max = roomy.bytes() - 1;
    let keys = Cache::new(bytes_max);
    for file in both {
        judge(&keys, file, &Computed);
        assert!((1..=bytes_max).contains(&keys.bytes()));
    }
    assert!(judge(&keys, vector("range"), &Computed).holds());
    assert_eq!(keys.made(), 3);
}
