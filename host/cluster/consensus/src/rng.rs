//! Random numbers for Raft's election timeout, from the system or, in a simulation, from a seed.
//!
//! openraft gets random numbers from its asynchronous runtime through a function without arguments.
//! Apart from that and from its [`watch`] channels, this runtime is the same as tokio.

mod watch;

use std::cell::RefCell;
use std::future::Future;
use std::time::Duration;

use openraft::{AsyncRuntime, OptionalSend};
use openraft_rt_tokio::TokioRuntime;
use rand::SeedableRng as _;
use rand::rngs::SmallRng;

tokio::task_local! {
    /// Where a task of a member in a simulation gets its seeds.
    static SEEDS: RefCell<SmallRng>;
}

/// Tokio, with random numbers that can be seeded.
#[derive(Debug)]
pub(crate) struct Tokio(TokioRuntime);

/// Runs a future whose random numbers come from a seed, as do those of the tasks that openraft starts in it.
pub(crate) async fn seeded<F: Future>(seed: u64, future: F) -> F::Output {
    let seeds = RefCell::new(SmallRng::seed_from_u64(seed));
    SEEDS.scope(seeds, future).await
}

fn next_seeded() -> Option<SmallRng> {
    let next = |seeds: &RefCell<SmallRng>| SmallRng::from_rng(&mut *seeds.borrow_mut());
    SEEDS.try_with(next).ok()
}

impl AsyncRuntime for Tokio {
    type JoinError = <TokioRuntime as AsyncRuntime>::JoinError;
    type JoinHandle<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::JoinHandle<T>;
    type Sleep = <TokioRuntime as AsyncRuntime>::Sleep;
    type Instant = <TokioRuntime as AsyncRuntime>::Instant;
    type TimeoutError = <TokioRuntime as AsyncRuntime>::TimeoutError;
    type Timeout<R, F: Future<Output = R> + OptionalSend> =
        <TokioRuntime as AsyncRuntime>::Timeout<R, F>;
    type ThreadLocalRng = SmallRng;
    type Mpsc = <TokioRuntime as AsyncRuntime>::Mpsc;
    type Watch = watch::InOrder;
    type Oneshot = <TokioRuntime as AsyncRuntime>::Oneshot;
    type Mutex<T: OptionalSend + 'static> = <TokioRuntime as AsyncRuntime>::Mutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + OptionalSend + 'static,
        T::Output: OptionalSend + 'static,
    {
        match next_seeded() {
            Some(seeds) => TokioRuntime::spawn(SEEDS.scope(RefCell::new(seeds), future)),
            None => TokioRuntime::spawn(future),
        }
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        TokioRuntime::sleep(duration)
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        TokioRuntime::sleep_until(deadline)
    }

    fn timeout<R, F: Future<Output = R> + OptionalSend>(
        duration: Duration,
        future: F,
    ) -> Self::Timeout<R, F> {
        TokioRuntime::timeout(duration, future)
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

    fn thread_rng() -> SmallRng {
        next_seeded().unwrap_or_else(rand::make_rng)
    }

    fn new(threads: usize) -> Self {
        Self(TokioRuntime::new(threads))
    }

    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T {
        self.0.block_on(future)
    }
}

#[cfg(test)]
mod tests {
    //! The same seed gives the same numbers each time; unseeded numbers differ.

    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use rand::Rng as _;

    use super::*;

    /// Two numbers from a task of its own, as the core of openraft draws them.
    async fn draw() -> [u64; 2] {
        let numbers = async { [(); 2].map(|()| Tokio::thread_rng().next_u64()) };
        Tokio::spawn(numbers).await.unwrap()
    }

    #[test]
    fn the_runtime_passes_openrafts_suite() {
        openraft::testing::runtime::Suite::<Tokio>::test_all();
    }

    #[tokio::test]
    async fn only_a_seeded_member_repeats_its_numbers() {
        assert_ne!(draw().await, draw().await);
        let first = seeded(7, draw()).await;
        assert_ne!(first[0], first[1]);
        assert_eq!(seeded(7, draw()).await, first);
        assert_ne!(seeded(8, draw()).await, first);
    }
}
