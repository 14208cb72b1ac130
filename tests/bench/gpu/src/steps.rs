//! A driver that can time each of another driver's calls alone.

use std::{
    collections::BTreeMap,
    sync::Mutex,
    time::{Duration, Instant},
};

use aureole_gpu::{Driver, Fault, Launch};

/// For each kernel or kind of copy, its calls and their time.
pub type Steps = BTreeMap<&'static str, (usize, Duration)>;

#[derive(Debug)]
pub struct Timed {
    driver: &'static dyn Driver,
    steps: Mutex<Option<Steps>>,
}

impl Timed {
    pub fn new(driver: &'static dyn Driver) -> Self {
        let steps = Mutex::default();
        Self { driver, steps }
    }

    /// Does work, and waits for each of its steps. So each step's time includes one wait.
    pub fn steps_of(&self, work: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<Steps> {
        *self.steps.lock().unwrap() = Some(Steps::new());
        work()?;
        Ok(self.steps.lock().unwrap().take().unwrap_or_default())
    }

    fn step(
        &self,
        name: &'static str,
        call: impl FnOnce() -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        let mut guard = self.steps.lock().unwrap();
        let Some(steps) = guard.as_mut() else {
            drop(guard);
            return call();
        };
        self.driver.finish()?;
        let start = Instant::now();
        call().and_then(|()| self.driver.finish())?;
        let (calls, took) = steps.entry(name).or_default();
        (*calls, *took) = (*calls + 1, *took + start.elapsed());
        Ok(())
    }
}

// SAFETY: every call goes to the other driver unchanged.
unsafe impl Driver for Timed {
    fn name(&self) -> &str {
        self.driver.name()
    }

    fn free_bytes(&self) -> Result<u64, Fault> {
        self.driver.free_bytes()
    }

    fn allocate(&self, bytes: usize) -> Result<usize, Fault> {
        self.driver.allocate(bytes)
    }

    unsafe fn free(&self, address: usize, bytes: usize) {
        unsafe { self.driver.free(address, bytes) }
    }

    unsafe fn clear(&self, address: usize, bytes: usize) -> Result<(), Fault> {
        self.step("clear", || unsafe { self.driver.clear(address, bytes) })
    }

    unsafe fn write(
        &self,
        address: usize,
        words: usize,
        fill: &mut dyn FnMut(&mut [u64]),
    ) -> Result<(), Fault> {
        self.step("write", || unsafe {
            self.driver.write(address, words, fill)
        })
    }

    unsafe fn read(&self, address: usize, out: &mut [u8]) -> Result<(), Fault> {
        self.step("read", || unsafe { self.driver.read(address, out) })
    }

    unsafe fn launch(&self, launch: &Launch<'_>) -> Result<(), Fault> {
        self.step(launch.name, || unsafe { self.driver.launch(launch) })
    }

    fn finish(&self) -> Result<(), Fault> {
        self.driver.finish()
    }

    fn release(&self) {
        self.driver.release();
    }
}
