//! The device that is measured, and its memory.

use anyhow::Context as _;
use aureole_gpu::{Cuda, Driver, Emulated, Gpu, self_test};
use aureole_kernels::Arithmetic;

use crate::steps::Timed;

pub struct Card {
    pub timed: &'static Timed,
    pub arithmetic: Arithmetic,
    /// The card's memory that this process takes without any key. The peer's figure includes that part too.
    pub idle_bytes: u64,
}

impl Card {
    /// Opens the first card, and tests each kernel on it.
    pub fn open(is_emulated: bool) -> anyhow::Result<Self> {
        let cuda = (!is_emulated).then(|| Cuda::open(0)).transpose()?;
        let cuda = cuda.map(|cuda| &*Box::leak(Box::new(cuda)));
        let driver = cuda.map_or(&Emulated as &dyn Driver, |cuda| cuda);
        let timed = Box::leak(Box::new(Timed::new(driver)));
        let arithmetic = Gpu::arithmetic(timed);
        for k in [5, 8, 13] {
            self_test(arithmetic, k).context("the card fails its test")?;
        }
        driver.release();
        Ok(Self {
            timed,
            arithmetic,
            idle_bytes: cuda.map_or(Ok(0), Cuda::used_bytes)?,
        })
    }

    pub fn name(&self) -> &str {
        self.timed.name()
    }

    /// Neither prover gives memory back by itself, so this is the least that was free during their proofs.
    pub fn free_bytes(&self) -> anyhow::Result<u64> {
        Ok(self.timed.free_bytes()?)
    }

    /// The same after our prover has given back what it no longer uses.
    pub fn free_after_release(&self) -> anyhow::Result<u64> {
        self.timed.release();
        self.free_bytes()
    }
}
