//! The threads of a prover process. During long work it asks its parent how many it should have.

use std::sync::Arc;
use std::time::Instant;

use aureole_prover::Backends;
use rayon::{ThreadPool, ThreadPoolBuilder};

use super::process::Connection;
use crate::limits::{PROVER_STACK_BYTES, THREADS_ASKED_EVERY};
use crate::message::{Reply, Request};

pub(super) fn thread_pool(threads: usize) -> Result<ThreadPool, Reply> {
    let pool = ThreadPoolBuilder::new()
        .num_threads(threads)
        .stack_size(PROVER_STACK_BYTES);
    pool.build().map_err(|error| Reply::Failed {
        detail: format!("{threads} prover threads could not be started: {error}"),
    })
}

/// Does `work`, whose steps move to a pool of another size whenever the parent names one. The steps of stock halo2
/// stay on the pool that this is called in.
pub(super) fn with_share_of_cores<T>(mut parent: Connection, work: impl FnOnce() -> T) -> T {
    let first = rayon::current_num_threads();
    let (mut asked_at, mut other) = (Instant::now(), None::<Arc<ThreadPool>>);
    let next = move || {
        if asked_at.elapsed() >= THREADS_ASKED_EVERY {
            let present = other.as_ref().map_or(first, |it| it.current_num_threads());
            match ask(&mut parent).filter(|threads| *threads != present) {
                None => {}
                Some(threads) if threads == first => other = None,
                // If new threads cannot be started, the first ones go on.
                Some(threads) => other = thread_pool(threads).ok().map(Arc::new),
            }
            asked_at = Instant::now();
        }
        other.clone()
    };
    Backends::with_changing_pools(next, work)
}

fn ask(parent: &mut Connection) -> Option<usize> {
    parent.send(&Reply::NeedThreads, &[]).ok()?;
    match parent.next()? {
        (Request::Threads { threads }, _) => threads.map(|threads| threads as usize),
        _ => None,
    }
}
