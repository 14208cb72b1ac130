//! Random numbers for Raft's election timeout, from the system or, in a simulation, from a seed.
//!
//! openraft gets random numbers from its asynchronous runtime through a function without arguments.
//! Apart from that and from [`Tokio::timeout`], this runtime is the same as tokio.

use std::future::Future;
use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

use openraft::{AsyncRuntime, OptionalSend, TokioRuntime};
use rand_core::{RngCore, impls};

tokio::task_local! {
    /// The seed for a member that is being started in a simulation.
    static SEED: u64;
}

/// Tokio, with random numbers that can be seeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tokio;

/// The random number generator `SplitMix64`. It is never used for secrets.
#[derive(Debug)]
pub(crate) struct SplitMix64(u64);

/// Runs a future whose random numbers come from a seed.
pub(crate) async fn seeded<F: Future>(seed: u64, future: F) -> F::Output {
    SEED.scope(seed, future).await
}

// === impl SplitMix64 ===

impl SplitMix64 {
    fn start() -> Self {
        // The standard library's hashers are seeded by the system, each differently.
        let system = |_| RandomState::new().hash_one(0_u8);
        Self(SEED.try_with(|seed| *seed).unwrap_or_else(system))
    }
}

impl RngCore for SplitMix64 {
    fn next_u32(&mut self) -> u32 {
        // The upper half has the better quality.
        u32::try_from(self.next_u64() >> 32).unwrap_or(u32::MAX)
    }

    fn next_u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        impls::fill_bytes_via_next(self, bytes);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}

impl AsyncRuntime for Tokio {
    type JoinError = <TokioRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = <TokioRuntime as AsyncRuntime>::Instant;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, F: Future<Output = R> + OptionalSend> =
        <TokioRuntime as AsyncRuntime>::Timeout<R, F>;
    type ThreadLocalRng = SplitMix64;
    type OneshotSender<T: OptionalSend> = <TokioRuntime as AsyncRuntime>::OneshotSender<T>;
    type OneshotReceiver<T: OptionalSend> = <TokioRuntime as AsyncRuntime>::OneshotReceiver<T>;
    type OneshotReceiverError = <TokioRuntime as AsyncRuntime>::OneshotReceiverError;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        TokioRuntime::spawn(future)
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        TokioRuntime::sleep_until(deadline)
    }

    /// Waits 15 times as long. openraft gives a call to another member one heartbeat, and has no setting for that.
    /// A slow disk or link needs longer, so `network.rs` sets the timeout, and openraft's must not come first.
    fn timeout<R, F: Future<Output = R> + OptionalSend>(
        duration: Duration,
        future: F,
    ) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration * 15, future)
    }

    fn timeout_at<R, F: Future<Output = R> + OptionalSend>(
        deadline: Self::Instant,
        future: F,
    ) -> Self::Timeout<R, F> {
        TokioRuntime::timeout_at(deadline, future)
    }

    fn is_panic(join_error: &Self::JoinError) -> bool {
        TokioRuntime::is_panic(join_error)
    }

    fn thread_rng() -> SplitMix64 {
        SplitMix64::start()
    }

    fn oneshot<T: OptionalSend>() -> (Self::OneshotSender<T>, Self::OneshotReceiver<T>) {
        TokioRuntime::oneshot()
    }
}

#[cfg(test)]
mod tests {
    //! The same seed gives the same numbers each time; unseeded numbers differ.

    use super::*;

    fn draw() -> u64 {
        Tokio::thread_rng().next_u64()
    }

    #[tokio::test]
    async fn only_a_seeded_rng_repeats_its_numbers() {
        assert_ne!(draw(), draw());
        let first = seeded(7, async { draw() }).await;
        assert_eq!(seeded(7, async { draw() }).await, first);
        assert_ne!(seeded(8, async { draw() }).await, first);
    }

    #[test]
    fn fill_bytes_and_next_u32_agree_with_next_u64() {
        let mut bytes = [0; 8];
        SplitMix64(3).fill_bytes(&mut bytes);
        assert_eq!(u64::from_le_bytes(bytes), SplitMix64(3).next_u64());
        assert!(SplitMix64(3).try_fill_bytes(&mut bytes).is_ok());
        assert_eq!(
            u64::from(SplitMix64(3).next_u32()),
            SplitMix64(3).next_u64() >> 32
        );
    }
}
