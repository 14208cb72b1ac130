//! Calculates the time of a piece of work on more cores than the machine has. Only the bench is built with this.
//!
//! The work is cut as for so many threads, but runs on one. Each stretch between two forks or joins is timed, and the
//! graph of stretches is replayed. The model has no shared caches and no limit of memory bandwidth.

use std::{
    cell::RefCell,
    cmp::Reverse,
    collections::BinaryHeap,
    time::{Duration, Instant},
};

/// What the replay charges at each fork and each join, for waking a thread.
const HAND_OVER: Duration = Duration::from_micros(20);

thread_local! {
    static RECORDING: RefCell<Option<Graph>> = const { RefCell::new(None) };
}

/// The times of a piece of work that was cut for some number of cores.
#[derive(Clone, Copy, Debug)]
pub struct Forecast {
    /// Of all its jobs together. Measured.
    pub work: Duration,
    /// Of the longest chain of jobs that wait for each other.
    pub critical_path: Duration,
    /// On those cores.
    pub time: Duration,
}

struct Graph {
    threads: usize,
    /// The last one is running.
    stretches: Vec<Stretch>,
    since: Instant,
}

#[derive(Clone, Default)]
struct Stretch {
    time: Duration,
    waits_for: usize,
    followers: Vec<usize>,
}

impl Forecast {
    /// Runs `work` on this thread. Call it in a pool of one thread: what forks elsewhere then counts as serial.
    pub fn of<T>(cores: usize, work: impl FnOnce() -> T) -> (Self, T) {
        RECORDING.set(Some(Graph {
            threads: cores,
            stretches: vec![Stretch::default()],
            since: Instant::now(),
        }));
        let result = work();
        end();
        let stretches = RECORDING.take().map_or(Vec::new(), |graph| graph.stretches);
        let forecast = Self {
            work: stretches.iter().map(|stretch| stretch.time).sum(),
            critical_path: replay(stretches.clone(), stretches.len()),
            time: replay(stretches, cores),
        };
        (forecast, result)
    }
}

fn with_graph<T>(change: impl FnOnce(&mut Graph) -> T) -> Option<T> {
    RECORDING.with_borrow_mut(|graph| graph.as_mut().map(change))
}

/// The threads to cut for, while this thread records.
pub(crate) fn threads() -> Option<usize> {
    with_graph(|graph| graph.threads)
}

/// Runs the jobs of a fork one after another.
pub(crate) fn record(count: usize, job: &dyn Fn(usize)) {
    let (fork, mut ends) = (end(), Vec::new());
    for index in 0..count {
        begin(fork.as_slice());
        job(index);
        ends.extend(end());
    }
    begin(&ends);
}

fn begin(after: &[usize]) {
    with_graph(|graph| {
        let new = graph.stretches.len();
        for earlier in after {
            graph.stretches[*earlier].followers.push(new);
        }
        graph.stretches.push(Stretch {
            waits_for: after.len(),
            ..Stretch::default()
        });
        graph.since = Instant::now();
    });
}

/// Ends the running stretch, and returns its number.
fn end() -> Option<usize> {
    with_graph(|graph| {
        let last = graph.stretches.len() - 1;
        graph.stretches[last].time = graph.since.elapsed();
        last
    })
}

/// The core that is free first takes the stretch that was ready first.
fn replay(mut stretches: Vec<Stretch>, cores: usize) -> Duration {
    let hand_over = HAND_OVER * u32::from(cores > 1);
    let mut free = BinaryHeap::from(vec![Reverse(Duration::ZERO); cores]);
    let mut ready = BinaryHeap::from([Reverse((Duration::ZERO, 0))]);
    let (mut ready_at, mut end) = (vec![Duration::ZERO; stretches.len()], Duration::ZERO);
    while let (Some(Reverse((since, next))), Some(Reverse(core))) = (ready.pop(), free.pop()) {
        end = since.max(core) + stretches[next].time;
        free.push(Reverse(end));
        for follower in std::mem::take(&mut stretches[next].followers) {
            ready_at[follower] = ready_at[follower].max(end + hand_over);
            stretches[follower].waits_for -= 1;
            if stretches[follower].waits_for == 0 {
                ready.push(Reverse((ready_at[follower], follower)));
            }
        }
    }
    end
}
