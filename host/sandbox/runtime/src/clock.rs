//! Moves an engine's epoch while a call runs. An idle sandbox wakes no core.

use std::{
    sync::{Arc, mpsc},
    thread,
};

use wasmtime::Engine;

use crate::{error::Error, limits::EPOCH_TICK};

/// The handle of the clock's thread, which ends when this is dropped.
pub(crate) struct Clock {
    /// Each running call has a clone.
    calls: Arc<()>,
    wake: mpsc::SyncSender<()>,
}

/// Keeps the clock ticking until it is dropped.
pub(crate) struct Ticking {
    _call: Arc<()>,
}

impl Clock {
    pub(crate) fn start(engine: &Engine) -> Result<Self, Error> {
        let (calls, (wake, woken)) = (Arc::new(()), mpsc::sync_channel(1));
        let (engine, holders) = (engine.weak(), Arc::downgrade(&calls));
        let tick = move || {
            for () in woken {
                while holders.strong_count() > 1 {
                    thread::sleep(EPOCH_TICK);
                    let Some(engine) = engine.upgrade() else {
                        return;
                    };
                    engine.increment_epoch();
                }
            }
        };
        let thread = thread::Builder::new().name("plugin-clock".to_owned());
        thread.spawn(tick).map_err(|error| Error::Sandbox {
            detail: format!("the clock does not start: {error}"),
        })?;
        Ok(Self { calls, wake })
    }

    pub(crate) fn begin_call(&self) -> Ticking {
        let ticking = Ticking {
            _call: Arc::clone(&self.calls),
        };
        // If the channel is full, the thread has yet to take a wake-up, and counts the calls after it.
        let _ = self.wake.try_send(());
        ticking
    }
}
