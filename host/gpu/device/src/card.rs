//! The card of one prover process. It is opened and tested when the first large circuit comes.

use std::sync::{
    OnceLock,
    atomic::{AtomicBool, Ordering::Relaxed},
};

use aureole_backend::{Card, Gpus};
use aureole_kernels::Arithmetic;
use parking_lot::Mutex;

use crate::{Cuda, Driver, Emulated, Fault, Gpu, self_test};

/// The size of a card's test. It has every kind of pass of a transform, and takes milliseconds.
const TEST_K: u32 = 8;

/// A new key's tables may take the card's free memory divided by this. The rest is for proofs and other processes.
const TABLES_PART: u64 = 2;

/// A process's choice among the machine's cards.
#[derive(Debug)]
pub struct ChosenCard {
    gpus: Gpus,
    k_min: u32,
    /// Set by the one call that opens the card. No caller waits for it, because the test runs on the caller's threads.
    is_opening: AtomicBool,
    open: OnceLock<OpenCard>,
    has_failed: AtomicBool,
    problems: Mutex<Vec<String>>,
}

#[derive(Debug)]
struct OpenCard {
    driver: &'static dyn Driver,
    arithmetic: Arithmetic,
}

impl ChosenCard {
    /// One of these cards, for circuits of at least 2^`k_min` rows. It does not load the driver yet.
    #[must_use]
    pub fn new(gpus: Gpus, k_min: u32) -> Self {
        Self {
            gpus,
            k_min,
            is_opening: AtomicBool::new(false),
            open: OnceLock::new(),
            has_failed: AtomicBool::new(false),
            problems: Mutex::default(),
        }
    }

    /// A card that is open already, and takes circuits of any size.
    #[must_use]
    pub fn of_driver(driver: &'static dyn Driver) -> Self {
        Self {
            is_opening: AtomicBool::new(true),
            open: OnceLock::from(OpenCard::new(driver)),
            ..Self::new(Gpus::None, 0)
        }
    }

    /// The driver's numbers for the cards among which it chooses.
    #[must_use]
    pub fn numbers(&self) -> Vec<usize> {
        match &self.gpus {
            Gpus::None => Vec::new(),
            Gpus::Emulated => vec![0],
            Gpus::Numbered(numbers) => numbers.clone(),
            Gpus::All => {
                Vec::from_iter(0..self.noted("no GPU is used", Cuda::count()).unwrap_or(0))
            }
        }
    }

    /// Opens the card, if one passes its test.
    #[must_use]
    pub fn name_and_free_bytes(&self) -> Option<(String, u64)> {
        let card = self.opened()?;
        // What this process's earlier proofs have left counts as free.
        card.driver.release();
        let free = card
            .driver
            .free_bytes()
            .inspect_err(|it| self.after_fault(it));
        Some((card.driver.name().to_owned(), free.ok()?))
    }

    fn opened(&self) -> Option<&OpenCard> {
        if !self.is_opening.swap(true, Relaxed) {
            let _ = self.open.set(self.find()?);
        }
        self.open.get()
    }

    /// The first card that passes its test. Processes begin at different cards, so that they spread over them.
    fn find(&self) -> Option<OpenCard> {
        if self.gpus == Gpus::Emulated {
            return Some(OpenCard::new(&Emulated));
        }
        let mut numbers = self.numbers();
        let first = (std::process::id() as usize).checked_rem(numbers.len())?;
        numbers.rotate_left(first);
        numbers.into_iter().find_map(|number| {
            let tested = Cuda::open(number).and_then(|cuda| {
                let card = OpenCard::new(Box::leak(Box::new(cuda)));
                self_test(card.arithmetic, TEST_K).map(|()| card)
            });
            self.noted(&format!("GPU {number} is not used"), tested)
        })
    }

    fn noted<T>(&self, outcome: &str, result: Result<T, Fault>) -> Option<T> {
        let note = |fault| self.problems.lock().push(format!("{outcome}: {fault}"));
        result.map_err(note).ok()
    }
}

impl Default for ChosenCard {
    /// Any of the machine's cards, for the circuits that gain from one.
    fn default() -> Self {
        Self::new(Gpus::All, Gpus::K_MIN)
    }
}

impl OpenCard {
    fn new(driver: &'static dyn Driver) -> Self {
        let arithmetic = Gpu::arithmetic(driver);
        Self { driver, arithmetic }
    }
}

impl Card for ChosenCard {
    fn offer(&self, k: u32) -> Option<(Arithmetic, u64)> {
        if k < self.k_min || self.has_failed.load(Relaxed) {
            return None;
        }
        let (_, free) = self.name_and_free_bytes()?;
        Some((self.opened()?.arithmetic, free / TABLES_PART))
    }

    fn after_fault(&self, fault: &Fault) {
        let Some(card) = self.open.get() else { return };
        card.driver.release();
        let name = card.driver.name();
        self.problems.lock().push(match fault {
            Fault::Full => format!(
                "the memory of {name} is full, so a circuit goes on with fewer keys and tables there, or on the processor"
            ),
            Fault::Broken(reason) => {
                self.has_failed.store(true, Relaxed);
                format!("{name} has failed, and this prover goes on with the processor: {reason}")
            }
        });
    }

    fn take_problems(&self) -> Vec<String> {
        std::mem::take(&mut self.problems.lock())
    }
}
