//! The engine that plugins run in: its slots and its one import.

use std::{
    sync::{Arc, Condvar, Mutex, OnceLock, PoisonError},
    time::Duration,
};

use rustix::time::{ClockId, clock_gettime};
use wasmtime::{
    Engine, Store, UpdateDeadline,
    component::{Component, Linker, WasmStr},
};

use crate::{
    cache::Trusted,
    clock::Clock,
    engine,
    error::Error,
    growth::Growth,
    limits::{EPOCH_TICK, Limits, MEMORY_RESERVATION},
    plugin::{Host, Level, Plugin, classify},
    text,
};

/// Where plugins are loaded and run. Cheap to clone.
#[derive(Clone)]
pub struct Sandbox {
    inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) engine: Engine,
    pub(crate) limits: Limits,
    linker: Linker<Host>,
    slots: Slots,
    growth: OnceLock<Arc<Growth>>,
    clock: Clock,
}

/// A semaphore: how many calls run at the same time.
struct Slots {
    free: Mutex<u32>,
    freed: Condvar,
}

/// A slot in use.
pub(crate) struct Slot<'a>(&'a Slots);

// === impl Sandbox ===

impl Sandbox {
    /// An engine with these limits, and a thread that moves its clock.
    ///
    /// Reserves address space for [`Limits::slots`] linear memories, none of which can be larger
    /// than [`MEMORY_RESERVATION`], whatever the limits say.
    ///
    /// # Errors
    /// [`Error::Sandbox`] if the machine does not give what is asked.
    pub fn new(mut limits: Limits) -> Result<Self, Error> {
        limits.memory_bytes = limits.memory_bytes.min(MEMORY_RESERVATION);
        let engine = engine::runner(&limits)?;
        let linker = linker(&engine).map_err(|error| Error::Sandbox {
            detail: format!("the log cannot be linked: {}", error.root_cause()),
        })?;
        let clock = Clock::start(&engine)?;
        let slots = Slots {
            free: Mutex::new(limits.slots.max(1)),
            freed: Condvar::new(),
        };
        Ok(Self {
            inner: Arc::new(Inner {
                engine,
                limits,
                linker,
                slots,
                growth: OnceLock::new(),
                clock,
            }),
        })
    }

    /// Makes a plugin of compiled code: maps it, links it, instantiates it once, and compares
    /// every function's type with the contract's.
    ///
    /// # Errors
    /// [`Error::Artifact`] if the code is for another engine, [`Error::World`] if it is not a
    /// plugin, and whatever its start function runs into.
    pub fn load(&self, trusted: &Trusted) -> Result<Plugin, Error> {
        let component = deserialize(&self.inner.engine, trusted)?;
        let pre = self
            .inner
            .linker
            .instantiate_pre(&component)
            .map_err(|error| Error::World {
                detail: shown(&error),
            })?;
        Plugin::load(Arc::clone(&self.inner), &pre)
    }

    /// Holds later calls to the time of `small`, and to results of its size or that of the plugin's memory. A plugin that
    /// needs more memory than `small` has pauses until `wait` returns. From then on the sandbox's own limits hold.
    /// A second use of this method has no effect.
    pub fn begin_small(&self, small: Limits, wait: impl Fn() + Send + Sync + 'static) {
        let growth = Growth::new(small, self.inner.limits.clone(), Box::new(wait));
        self.inner.growth.get_or_init(|| Arc::new(growth));
    }

    /// The limits it was made with.
    #[must_use]
    pub fn limits(&self) -> &Limits {
        &self.inner.limits
    }
}

impl std::fmt::Debug for Sandbox {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Sandbox")
            .field("limits", &self.inner.limits)
            .finish_non_exhaustive()
    }
}

/// Compiled code is taken for what it says it is. Other unsafe code is in `plugin/`.
#[expect(unsafe_code, reason = "there is no safe way to load compiled code")]
fn deserialize(engine: &Engine, trusted: &Trusted) -> Result<Component, Error> {
    // SAFETY: a `Trusted` comes from `CodeCache` only: it was compiled by this node, and read
    // back under a MAC with the node's own secret.
    unsafe { Component::deserialize(engine, trusted.code()) }.map_err(|_| Error::Artifact)
}

pub(crate) fn shown(error: &wasmtime::Error) -> String {
    text::sanitise_to(&error.root_cause().to_string(), 256)
}

fn linker(engine: &Engine) -> wasmtime::Result<Linker<Host>> {
    let mut linker = Linker::new(engine);
    // Not the generated binding: that one copies the whole message before it can be cut.
    linker.instance("aureole:circuit/log@0.1.0")?.func_wrap(
        "write",
        |mut store, (level, message): (Level, WasmStr)| {
            let host: &mut Host = store.data_mut();
            host.log.count_call()?;
            let room = host.log.room();
            let message = message.to_str(&store)?;
            let kept = text::sanitise_to(&message, room);
            let bytes = u64::try_from(message.len()).unwrap_or(u64::MAX);
            store.data_mut().log.push(level, kept, bytes);
            Ok(())
        },
    )?;
    Ok(linker)
}

// === impl Inner ===

impl Inner {
    /// Waits until a slot is free.
    pub(crate) fn slot(&self) -> Slot<'_> {
        let mut free = self
            .slots
            .free
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        while *free == 0 {
            free = self
                .slots
                .freed
                .wait(free)
                .unwrap_or_else(PoisonError::into_inner);
        }
        *free -= 1;
        Slot(&self.slots)
    }

    /// A store with nothing in it and all limits set.
    pub(crate) fn store(&self) -> Result<Store<Host>, Error> {
        let limits = &self.limits;
        let mut store = Store::try_new(&self.engine, Host::new(limits, self.clock.begin_call()))
            .map_err(|error| classify(&error, limits))?;
        let size = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        store.limiter(|host| &mut host.limiter);
        store.set_hostcall_fuel(size(limits.output_bytes));
        store.set_max_component_handles(size(limits.handles.into()));
        let end = processor_time().saturating_add(limits.call_time);
        store.set_epoch_deadline(ticks(limits.call_time));
        store.epoch_deadline_callback(move |_| {
            // On a busy machine the call had less of a core than the clock says.
            Ok(match end.saturating_sub(processor_time()) {
                Duration::ZERO => UpdateDeadline::Interrupt,
                left => UpdateDeadline::Continue(ticks(left)),
            })
        });
        if let Some(growth) = self.growth.get() {
            growth.limit(&mut store);
        }
        Ok(store)
    }

    /// The limits that hold now: see [`Sandbox::begin_small`].
    pub(crate) fn current_limits(&self) -> Limits {
        let growth = self.growth.get();
        growth.map_or_else(|| self.limits.clone(), |it| it.current())
    }
}

/// The processor time that this thread has used. A call makes its store and runs in one thread.
pub(crate) fn processor_time() -> Duration {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    // It counts from zero up.
    time.try_into().unwrap_or_default()
}

/// The epochs that a time takes at the least, and one more.
fn ticks(time: Duration) -> u64 {
    let ticks = time.as_nanos().div_ceil(EPOCH_TICK.as_nanos());
    // Within u32, so that no sum with the current epoch overflows: 497 days.
    u64::from(u32::try_from(ticks).unwrap_or(u32::MAX)) + 1
}

impl std::fmt::Debug for Inner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Inner").finish_non_exhaustive()
    }
}

// === impl Slot ===

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        *self.0.free.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        self.0.freed.notify_one();
    }
}
