//! Has the kernel map the new pages of a large witness call on a second thread, before the plugin touches them.
//!
//! Page faults would take about a third of such a call. The pages are the ones that those faults would bring: zeroed,
//! inside the memory that the limit has granted, and given back when the call ends. No byte is read or written.
//!
//! wasmtime does not tell where a component's memory is, except to an argument that is being copied into it. As in
//! `handover`, this file implements the traits behind wasmtime's derive macros.
#![expect(unsafe_code, reason = "an argument that writes itself, and `madvise`")]

use std::{
    mem::MaybeUninit,
    ops::Range,
    sync::{
        Arc, OnceLock,
        mpsc::{self, Receiver, RecvTimeoutError, Sender},
    },
    thread::{self, JoinHandle},
    time::Duration,
};

use wasmtime::{
    Result,
    component::{
        __internal::{CanonicalAbiInfo, InstanceType, InterfaceType, LowerContext},
        ComponentType, Lower,
    },
};

/// A plugin would touch a shorter step of growth before the thread has woken up.
const GROWTH_MIN: usize = 2 << 20;

/// Bytes of one system call, during which the memory cannot grow: a fifth of a millisecond.
const CHUNK_BYTES: usize = 256 << 10;

/// The limiter hears of a growth just before it happens, so the first try can come too early.
const RETRY_AFTER: Duration = Duration::from_millis(1);

/// Failed tries in a row after which the thread ends, as it does before Linux 5.14.
const FAILURES_MAX: u32 = 100;

/// Prepares the pages of one call. Its thread starts when it is first needed, and ends when this is dropped.
#[derive(Default)]
pub(super) struct Prefault {
    base: Arc<OnceLock<usize>>,
    thread: Option<(Sender<Range<usize>>, JoinHandle<()>)>,
}

/// A string argument that notes the address of the plugin's memory.
pub(super) struct Locator<'a> {
    text: &'a str,
    base: Arc<OnceLock<usize>>,
}

// === impl Prefault ===

impl Prefault {
    /// Nothing is prepared until this has been passed to the plugin.
    pub(super) fn locator<'a>(&self, text: &'a str) -> Locator<'a> {
        let base = Arc::clone(&self.base);
        Locator { text, base }
    }

    /// The memory is about to get these bytes.
    pub(super) fn grows(&mut self, new: Range<usize>) {
        let Some(base) = self.base.get().filter(|_| new.len() >= GROWTH_MIN) else {
            return;
        };
        if self.thread.is_none() && thread::available_parallelism().is_ok_and(|it| it.get() > 1) {
            let (sender, ranges) = mpsc::channel();
            let thread = thread::Builder::new().name("plugin-pages".to_owned());
            self.thread = thread
                .spawn(move || prepare(&ranges))
                .ok()
                .map(|it| (sender, it));
        }
        if let Some((sender, _)) = &self.thread {
            // Without the thread, the plugin takes its page faults itself.
            let _ = sender.send(base + new.start..base + new.end);
        }
    }
}

impl Drop for Prefault {
    fn drop(&mut self) {
        if let Some((sender, thread)) = self.thread.take() {
            drop(sender);
            // The thread returns no result.
            let _ = thread.join();
        }
    }
}

/// Takes the newest range first, because the end of an older one is often room that a vector never uses.
fn prepare(ranges: &Receiver<Range<usize>>) {
    let (mut open, mut failures) = (Vec::new(), 0);
    while failures < FAILURES_MAX {
        let wait = match failures {
            _ if open.is_empty() => Duration::MAX,
            0 => Duration::ZERO,
            _ => RETRY_AFTER,
        };
        match ranges.recv_timeout(wait) {
            Ok(range) => open.push(range),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        if let Some(mut range) = open.pop() {
            let bytes = range.len().min(CHUNK_BYTES);
            if populate(range.start, bytes) {
                (range.start, failures) = (range.start + bytes, 0);
            } else {
                failures += 1;
            }
            open.extend((!range.is_empty()).then_some(range));
        }
    }
}

#[cfg(target_os = "linux")]
fn populate(address: usize, bytes: usize) -> bool {
    use rustix::mm::{Advice, madvise};
    // SAFETY: this advice changes no contents and no protection, and fails for pages that are not writable.
    unsafe { madvise(address as *mut _, bytes, Advice::LinuxPopulateWrite) }.is_ok()
}

#[cfg(not(target_os = "linux"))]
fn populate(_: usize, _: usize) -> bool {
    false
}

// === impl Locator ===

// SAFETY: in the plugin's memory it is a string.
unsafe impl ComponentType for Locator<'_> {
    type Lower = <str as ComponentType>::Lower;

    const ABI: CanonicalAbiInfo = <str as ComponentType>::ABI;

    fn typecheck(ty: &InterfaceType, types: &InstanceType<'_>) -> Result<()> {
        <str as ComponentType>::typecheck(ty, types)
    }
}

// SAFETY: wasmtime's own implementation does the writing.
unsafe impl Lower for Locator<'_> {
    fn linear_lower_to_flat<T>(
        &self,
        cx: &mut LowerContext<'_, T>,
        ty: InterfaceType,
        dst: &mut MaybeUninit<Self::Lower>,
    ) -> Result<()> {
        // The engine never moves a memory.
        self.base.get_or_init(|| cx.as_slice_mut().as_ptr().addr());
        self.text.linear_lower_to_flat(cx, ty, dst)
    }

    fn linear_lower_to_memory<T>(
        &self,
        cx: &mut LowerContext<'_, T>,
        ty: InterfaceType,
        offset: usize,
    ) -> Result<()> {
        self.text.linear_lower_to_memory(cx, ty, offset)
    }
}
