//! Whatever goes wrong on the card, the caller gets a valid proof.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex,
        atomic::{AtomicUsize, Ordering::Relaxed},
    },
};

use aureole_backend::{Backend as _, Card as _, Gpus};
use aureole_gpu::{ChosenCard, Driver, Emulated, Fault, Gpu, Launch, self_test};
use aureole_kzg::{Halo2Kzg, UnsafeSetup};

use crate::circuits::Case;

/// The emulated device with a limit on its memory, a call that fails, or a kernel that does nothing.
#[derive(Debug, Default)]
pub(crate) struct Unreliable {
    bytes_max: Option<usize>,
    has_no_room_for_tables: bool,
    /// Counted from one, among allocations and launches.
    failing_call: usize,
    skipped_kernel: &'static str,
    calls: AtomicUsize,
    /// The bytes of each allocation, by its address.
    live: Mutex<BTreeMap<usize, usize>>,
    unwiped: AtomicUsize,
}

impl Unreliable {
    /// A device whose call with this number fails. None has the number 0.
    pub(crate) fn failing_at(failing_call: usize) -> &'static Self {
        Box::leak(Box::new(Self {
            failing_call,
            ..Self::default()
        }))
    }

    pub(crate) fn calls(&self) -> usize {
        self.calls.load(Relaxed)
    }

    fn call(&self, fault: Fault) -> Result<(), Fault> {
        match self.calls.fetch_add(1, Relaxed) + 1 == self.failing_call {
            true => Err(fault),
            false => Ok(()),
        }
    }

    fn backend(self) -> (&'static Self, Arc<ChosenCard>, Halo2Kzg<UnsafeSetup>) {
        let driver: &'static Self = Box::leak(Box::new(self));
        let (card, mut backend) = (Arc::new(ChosenCard::of_driver(driver)), processor());
        backend.use_card(card.clone());
        (driver, card, backend)
    }
}

// SAFETY: the emulated device has the memory.
unsafe impl Driver for Unreliable {
    fn name(&self) -> &str {
        "unreliable GPU"
    }

    fn free_bytes(&self) -> Result<u64, Fault> {
        Emulated.free_bytes()
    }

    fn allocate(&self, bytes: usize) -> Result<usize, Fault> {
        self.call(Fault::Full)?;
        let mut live = self.live.lock().unwrap();
        let needed = live.values().sum::<usize>() + bytes;
        if self.bytes_max.is_some_and(|most| needed > most) {
            return Err(Fault::Full);
        }
        let address = Emulated.allocate(bytes)?;
        live.insert(address, bytes);
        Ok(address)
    }

    unsafe fn free(&self, address: usize, bytes: usize) {
        let mut left = vec![0; bytes];
        unsafe { Emulated.read(address, &mut left).unwrap() };
        (self.unwiped).fetch_add(usize::from(left.iter().any(|byte| *byte != 0)), Relaxed);
        assert_eq!(self.live.lock().unwrap().remove(&address), Some(bytes));
        unsafe { Emulated.free(address, bytes) };
    }

    unsafe fn clear(&self, address: usize, bytes: usize) -> Result<(), Fault> {
        unsafe { Emulated.clear(address, bytes) }
    }

    unsafe fn write(
        &self,
        address: usize,
        words: usize,
        fill: &mut dyn FnMut(&mut [u64]),
    ) -> Result<(), Fault> {
        unsafe { Emulated.write(address, words, fill) }
    }

    unsafe fn read(&self, address: usize, out: &mut [u8]) -> Result<(), Fault> {
        unsafe { Emulated.read(address, out) }
    }

    unsafe fn launch(&self, launch: &Launch<'_>) -> Result<(), Fault> {
        self.call(Fault::Broken("it fell off the bus".to_owned()))?;
        if self.has_no_room_for_tables && launch.name == "msm_table" {
            return Err(Fault::Full);
        }
        match launch.name == self.skipped_kernel {
            true => Ok(()),
            false => unsafe { Emulated.launch(launch) },
        }
    }
}

fn processor() -> Halo2Kzg<UnsafeSetup> {
    Halo2Kzg::new(UnsafeSetup::default(), 1 << 30)
}

/// Lets every so many of the calls of a key and its first proof fail, each in a run of its own.
fn fail_calls(case: &Case, step: usize) {
    let (judge, (driver, _, backend)) = (processor(), Unreliable::default().backend());
    case.prove(&backend).unwrap();
    for failing_call in (1..=driver.calls.load(Relaxed)).rev().step_by(step) {
        let unreliable = Unreliable {
            failing_call,
            ..Unreliable::default()
        };
        let (driver, card, backend) = unreliable.backend();
        let proof = case.prove(&backend).unwrap();
        assert!(case.is_valid(&judge, &proof), "call {failing_call}");
        let problems = card.take_problems();
        let [problem] = &problems[..] else {
            panic!("call {failing_call}: {problems:?}");
        };
        // A card that was full once still works.
        assert_eq!(
            backend.is_on_card(&case.circuit),
            problem.contains("is full")
        );
        drop(backend);
        assert!(
            driver.live.lock().unwrap().is_empty(),
            "call {failing_call}"
        );
    }
}

#[test]
fn a_proof_survives_the_failure_of_an_allocation_or_a_launch() {
    fail_calls(&Case::lookup(), 37);
}

#[test]
fn a_proof_of_two_phases_survives_it_although_its_second_phase_comes_only_once() {
    fail_calls(&Case::two_phases(), 37);
}

/// Whether each of these proofs is made on the card, and how often the card was full.
fn places(unreliable: Unreliable, cases: &[&Case]) -> (Vec<bool>, usize) {
    let (judge, (_, card, backend)) = (processor(), unreliable.backend());
    let place = |case: &&Case| {
        assert!(case.is_valid(&judge, &case.prove(&backend).unwrap()));
        backend.is_on_card(&case.circuit)
    };
    let places = cases.iter().map(place).collect();
    let problems = card.take_problems();
    assert!(
        problems.iter().all(|it| it.contains("is full")),
        "{problems:?}"
    );
    (places, problems.len())
}

#[test]
fn a_circuit_whose_tables_do_not_fit_stays_on_the_card_without_them() {
    let unreliable = Unreliable {
        has_no_room_for_tables: true,
        ..Unreliable::default()
    };
    assert_eq!(
        places(unreliable, &[&Case::lookup(); 4]),
        (vec![true; 4], 1)
    );
}

#[test]
fn the_keys_of_other_circuits_go_before_a_circuits_tables() {
    let unreliable = Unreliable {
        has_no_room_for_tables: true,
        ..Unreliable::default()
    };
    let (other, own) = (&Case::two_phases(), &Case::lookup());
    // The first fault takes the other key, and the circuit's new key tries its tables once more.
    assert_eq!(
        places(unreliable, &[other, own, own, own, own, own]),
        (vec![true; 6], 2)
    );
}

#[test]
fn a_circuit_that_does_not_fit_at_all_goes_to_the_processor() {
    let unreliable = Unreliable {
        bytes_max: Some(16 << 10),
        ..Unreliable::default()
    };
    assert_eq!(
        places(unreliable, &[&Case::lookup(); 2]),
        (vec![false; 2], 2)
    );
}

#[test]
fn all_memory_of_keys_and_proofs_is_wiped_before_it_is_freed() {
    let (case, (driver, _, backend)) = (Case::lookup(), Unreliable::default().backend());
    (0..2).for_each(|_| drop(case.prove(&backend).unwrap()));
    assert!(backend.is_on_card(&case.circuit));
    drop(backend);
    assert!(driver.live.lock().unwrap().is_empty());
    assert_eq!(driver.unwiped.load(Relaxed), 0);
}

#[test]
fn a_card_that_computes_wrongly_fails_its_test() {
    for (skipped_kernel, wrong) in [
        ("horner_down", "columns"),
        ("msm_halve", "commitments"),
        ("lookup_expand", "lookups"),
    ] {
        let (driver, ..) = Unreliable {
            skipped_kernel,
            ..Unreliable::default()
        }
        .backend();
        let fault = Fault::Broken(format!("it computes wrong {wrong}"));
        assert_eq!(self_test(Gpu::arithmetic(driver), 5), Err(fault));
    }
}

#[test]
fn a_small_circuit_stays_on_the_processor_and_a_missing_card_is_reported_once() {
    let case = Case::lookup();
    let k = case.circuit.shape().k;
    for (gpus, k_min, is_on_card, problems) in [
        (Gpus::Emulated, k, true, 0),
        (Gpus::Emulated, k + 1, false, 0),
        (Gpus::Numbered(vec![99]), k, false, 1),
        (Gpus::Numbered(Vec::new()), k, false, 0),
    ] {
        let (card, mut backend) = (Arc::new(ChosenCard::new(gpus, k_min)), processor());
        backend.use_card(card.clone());
        assert!(case.is_valid(&processor(), &case.prove(&backend).unwrap()));
        assert_eq!(backend.is_on_card(&case.circuit), is_on_card);
        assert_eq!(card.offer(k).is_some(), is_on_card);
        assert_eq!(card.take_problems().len(), problems);
    }
}

mod suite_gpu {
    use super::*;

    #[test]
    fn each_allocation_and_each_launch_can_fail() {
        fail_calls(&Case::lookup(), 1);
        fail_calls(&Case::two_phases(), 1);
    }
}
