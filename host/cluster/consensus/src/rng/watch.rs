//! tokio's watch channel, with its receivers woken in the order in which they began to wait.
//!
//! tokio wakes them in a random order, and several of openraft's tasks wait for one value. A simulation must repeat.

use std::sync::Arc;

use futures::FutureExt as _;
use openraft::rt::watch::{RecvError, SendError, Watch, WatchReceiver, WatchSender};
use tokio::sync::{Notify, watch};
use tokio::task::coop;

pub(crate) struct InOrder;

pub(crate) struct Sender<T> {
    value: watch::Sender<T>,
    /// Dropped after `value`, so that the receivers then find the channel closed.
    wake: WakeOnDrop,
}

pub(crate) struct Receiver<T> {
    value: watch::Receiver<T>,
    wake: Arc<Notify>,
}

#[derive(Clone)]
struct WakeOnDrop(Arc<Notify>);

impl Drop for WakeOnDrop {
    fn drop(&mut self) {
        self.0.notify_waiters();
    }
}

impl Watch for InOrder {
    type Sender<T: Send + Sync> = Sender<T>;
    type Receiver<T: Send + Sync> = Receiver<T>;
    type Ref<'a, T: Send + 'a> = watch::Ref<'a, T>;

    fn channel<T: Send + Sync>(first: T) -> (Sender<T>, Receiver<T>) {
        let (value, wake) = (watch::Sender::new(first), WakeOnDrop(Arc::default()));
        let sender = Sender { value, wake };
        let receiver = sender.subscribe();
        (sender, receiver)
    }
}

// === impl Sender ===

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        let (value, wake) = (self.value.clone(), self.wake.clone());
        Self { value, wake }
    }
}

impl<T: Send + Sync> WatchSender<InOrder, T> for Sender<T> {
    fn send(&self, value: T) -> Result<(), SendError<T>> {
        self.value.send(value).map_err(|error| SendError(error.0))?;
        self.wake.0.notify_waiters();
        Ok(())
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        let is_modified = self.value.send_if_modified(modify);
        if is_modified {
            self.wake.0.notify_waiters();
        }
        is_modified
    }

    fn borrow_watched(&self) -> <InOrder as Watch>::Ref<'_, T> {
        self.value.borrow()
    }

    fn subscribe(&self) -> Receiver<T> {
        let (value, wake) = (self.value.subscribe(), Arc::clone(&self.wake.0));
        Receiver { value, wake }
    }
}

// === impl Receiver ===

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        let (value, wake) = (self.value.clone(), Arc::clone(&self.wake));
        Self { value, wake }
    }
}

impl<T: Send + Sync> WatchReceiver<InOrder, T> for Receiver<T> {
    async fn changed(&mut self) -> Result<(), RecvError> {
        let changed = async {
            loop {
                // Made before the look at the value, so that it misses no later change.
                let woken = self.wake.notified();
                if let Some(changed) = coop::unconstrained(self.value.changed()).now_or_never() {
                    return changed.map_err(|_| RecvError(()));
                }
                woken.await;
            }
        };
        coop::cooperative(changed).await
    }

    fn borrow_watched(&self) -> <InOrder as Watch>::Ref<'_, T> {
        self.value.borrow()
    }

    fn borrow_and_update(&mut self) -> <InOrder as Watch>::Ref<'_, T> {
        self.value.borrow_and_update()
    }
}
