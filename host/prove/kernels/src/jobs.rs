//! Runs the independent pieces of a step side by side, on the rayon pool that the call is made in.
//!
//! The prover forks only here. So the bench can record the graph of a proof's jobs, and rayon's generic code is compiled
//! once. Results stand in the order of the pieces: no result depends on the number of threads.

use std::{
    cell::Cell,
    ops::Range,
    sync::{Arc, Mutex, PoisonError},
};

use rayon::{ThreadPool, prelude::*};

/// Returns the pool for the next step, or `None` for the pool that the work was started in.
type NextPool = Box<dyn FnMut() -> Option<Arc<ThreadPool>>>;

thread_local! {
    static NEXT_POOL: Cell<Option<NextPool>> = const { Cell::new(None) };
}

/// Does `work`, and runs each step that this thread forks on the pool that `next` returns at that moment. With `None`
/// a step stays on the caller's pool. So a long proof can take cores that become free, and give them back.
///
/// A rayon pool cannot change its size, and a step ends on the pool that it began in. `next` is called thousands of
/// times in a proof, so it should be cheap.
pub fn with_changing_pools<T>(
    next: impl FnMut() -> Option<Arc<ThreadPool>> + 'static,
    work: impl FnOnce() -> T,
) -> T {
    /// Puts the thread's earlier function back, also after a panic.
    struct Earlier(Option<NextPool>);
    impl Drop for Earlier {
        fn drop(&mut self) {
            NEXT_POOL.set(self.0.take());
        }
    }
    let _earlier = Earlier(NEXT_POOL.replace(Some(Box::new(next))));
    work()
}

fn next_pool() -> Option<Arc<ThreadPool>> {
    let mut next = NEXT_POOL.take()?;
    let pool = next();
    NEXT_POOL.set(Some(next));
    pool
}

/// The threads that work is cut for. Two calls can differ, so a step must ask only once.
#[must_use]
pub fn threads() -> usize {
    #[cfg(feature = "count")]
    if let Some(threads) = crate::forecast::threads() {
        return threads;
    }
    next_pool().map_or_else(rayon::current_num_threads, |pool| {
        pool.current_num_threads()
    })
}

/// One thread's part of `count` items, rounded up to a multiple of `unit`.
pub(crate) fn share(count: usize, unit: usize) -> usize {
    count.div_ceil(threads()).max(1).next_multiple_of(unit)
}

/// `0..count` in ranges of `size`.
pub(crate) fn ranges(count: usize, size: usize) -> impl Iterator<Item = Range<usize>> {
    (0..count.div_ceil(size)).map(move |job| job * size..count.min((job + 1) * size))
}

/// Takes the parts of some slices that were cut alike. Returns the first part of every slice, then the second, and so on.
pub(crate) fn across<T>(slices: impl Iterator<Item = impl Iterator<Item = T>>) -> Vec<Vec<T>> {
    let mut ranges: Vec<Vec<T>> = Vec::new();
    for (index, part) in slices.flat_map(Iterator::enumerate) {
        match ranges.get_mut(index) {
            Some(range) => range.push(part),
            None => ranges.push(vec![part]),
        }
    }
    ranges
}

fn run(count: usize, job: &(dyn Fn(usize) + Sync)) {
    let job = &|index| crate::rounding::to_nearest(|| job(index));
    if count < 2 {
        return (0..count).for_each(job);
    }
    #[cfg(feature = "count")]
    if crate::forecast::threads().is_some() {
        return crate::forecast::record(count, job);
    }
    let fork = || (0..count).into_par_iter().with_max_len(1).for_each(job);
    match next_pool() {
        Some(pool) => pool.install(fork),
        None => fork(),
    }
}

/// Works on each item in a job of its own.
pub fn each<T: Send>(items: impl IntoIterator<Item = T>, work: impl Fn(T) + Sync) {
    let items: Vec<_> = items.into_iter().map(|it| Mutex::new(Some(it))).collect();
    run(items.len(), &|index| {
        let mut item = items[index].lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(item) = item.take() {
            work(item);
        }
    });
}

/// As [`each`], and collects the results.
pub fn map<T: Send, R: Send, C: FromIterator<R>>(
    items: impl IntoIterator<Item = T>,
    work: impl Fn(T) -> R + Sync,
) -> C {
    let items: Vec<_> = items.into_iter().collect();
    let mut results: Vec<_> = items.iter().map(|_| None).collect();
    each(items.into_iter().zip(&mut results), |(item, result)| {
        *result = Some(work(item));
    });
    results.into_iter().flatten().collect()
}

/// The values for `0..count`, in jobs of `size`. Each job is the first to write its memory.
#[allow(
    unsafe_code,
    reason = "one thread would take longer to clear the memory than many take to fill it"
)]
pub fn tabulate<T: Send>(count: usize, size: usize, value: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let mut values = Vec::with_capacity(count);
    let places = values.spare_capacity_mut()[..count].chunks_mut(size);
    each(places.enumerate(), |(job, places)| {
        for (index, place) in (job * size..).zip(places) {
            place.write(value(index));
        }
    });
    // SAFETY: `each` returns only after every job has written all its places.
    unsafe { values.set_len(count) };
    values
}
